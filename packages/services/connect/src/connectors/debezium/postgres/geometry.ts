/** The geometric types of PostgreSQL and PostGIS. Most of them become WKB (well-known binary). */
import { optional, type Schema, struct } from '../../../data/schema.ts'
import type { ColumnType } from '../types.ts'

const DOUBLE: Schema = { type: 'double' }
const BYTES: Schema = { type: 'bytes' }
const TEXT: Schema = { type: 'string' }
const SRID: Schema = { type: 'int32', optional: true }

const shape = (name: string, doc: string, fields: Readonly<Record<string, Schema>>, version: number = 1): Schema =>
  struct(fields, { name: `io.debezium.data.geometry.${name}`, version, doc })

export const POINT: Schema = shape('Point', 'Geometry (POINT)', {
  x: DOUBLE,
  y: DOUBLE,
  wkb: optional(BYTES),
  srid: SRID,
})
const CIRCLE = optional(shape('Circle', 'Geometry (CIRCLE)', { center: POINT, radius: DOUBLE }))
const LINE = optional(shape('Line', 'Geometry (LINE)', { a: DOUBLE, b: DOUBLE, c: DOUBLE }))
const GEOGRAPHY = shape('Geography', 'Geography', { wkb: BYTES, srid: SRID })
const EXTENSIONS: Schema = { type: 'map', keys: TEXT, values: TEXT, optional: true }
export const GEOMETRY: Schema = optional(
  shape('Geometry', 'Geometry', { wkb: BYTES, srid: SRID, extensions: EXTENSIONS }, 2),
)

/** `read` receives the coordinates parsed from a string such as `((1,2),(3,4))`. */
function coordinateType(schema: Schema, read: (numbers: number[], text: string) => unknown): ColumnType {
  return { schema, read: (text) => read((text.match(/[^()[\]{}<>,]+/g) ?? []).map(Number), text) }
}

const geometry = (wkb: Buffer, extensions: object): unknown => ({ wkb, srid: null, extensions })

export const GEOMETRIES: Readonly<Record<string, ColumnType>> = {
  point: { ...coordinateType(POINT, point), empty: point([0, 0]) },
  circle: coordinateType(CIRCLE, ([x, y, radius]) => ({ center: point([x!, y!]), radius })),
  line: coordinateType(LINE, ([a, b, c]) => ({ a, b, c })),
  lseg: coordinateType(GEOMETRY, (ends) => geometry(lineString(ends), { type: 'lseg' })),
  path: coordinateType(GEOMETRY, (points, text) =>
    geometry(lineString(points), { type: 'path', closed: String(text.startsWith('(')) }),
  ),
  box: coordinateType(GEOMETRY, ([x1, y1, x2, y2]) =>
    geometry(polygon([x1!, y1!, x1!, y2!, x2!, y2!, x2!, y1!, x1!, y1!]), { type: 'box' }),
  ),
  polygon: coordinateType(GEOMETRY, (ring) => {
    const isClosed = ring[0] === ring.at(-2) && ring[1] === ring.at(-1)
    return geometry(polygon(isClosed ? ring : [...ring, ring[0]!, ring[1]!]), { type: 'polygon' })
  }),
  geometry: { schema: GEOMETRY, read: (text) => ({ ...parseExtendedWkb(text), extensions: null }) },
  // An empty collection.
  geography: { schema: GEOGRAPHY, read: parseExtendedWkb, empty: parseExtendedWkb('010700000000000000') },
}

function point([x, y]: number[]): unknown {
  return { x, y, wkb: encodeWkb([1], [x!, y!]), srid: null }
}

function lineString(coordinates: readonly number[]): Buffer {
  return encodeWkb([2, coordinates.length / 2], coordinates)
}

function polygon(ring: readonly number[]): Buffer {
  return encodeWkb([3, 1, ring.length / 2], ring)
}

/** The first byte marks little-endian. `header` holds the type and the counts. */
function encodeWkb(header: readonly number[], coordinates: readonly number[]): Buffer {
  const wkb = Buffer.alloc(1 + header.length * 4 + coordinates.length * 8)
  let at = wkb.writeUInt8(1)
  for (const count of header) at = wkb.writeUInt32LE(count, at)
  for (const coordinate of coordinates) at = wkb.writeDoubleLE(coordinate, at)
  return wkb
}

/** PostGIS writes WKB in hex. A flag in the type says whether the SRID follows. */
function parseExtendedWkb(hex: string): object {
  const wkb = Buffer.from(hex, 'hex')
  const int = (position: number): number => (wkb[0] === 1 ? wkb.readInt32LE(position) : wkb.readInt32BE(position))
  return { wkb, srid: (int(1) & 0x2000_0000) === 0 ? null : int(5) }
}
