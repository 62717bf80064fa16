/** The geometric types of PostgreSQL and PostGIS. Most of them become WKB (well-known binary). */
import { optional, type Schema, struct } from '../../../data/schema.ts'
import type { ColumnType } from '../types.ts'

const DOUBLE_SCHEMA: Schema = { type: 'double' }
const BYTES_SCHEMA: Schema = { type: 'bytes' }
const TEXT_SCHEMA: Schema = { type: 'string' }
const SRID_SCHEMA: Schema = { type: 'int32', optional: true }

const shapeSchema = (
  name: string,
  doc: string,
  fields: Readonly<Record<string, Schema>>,
  version: number = 1,
): Schema => struct(fields, { name: `io.debezium.data.geometry.${name}`, version, doc })

export const POINT_SCHEMA: Schema = shapeSchema('Point', 'Geometry (POINT)', {
  x: DOUBLE_SCHEMA,
  y: DOUBLE_SCHEMA,
  wkb: optional(BYTES_SCHEMA),
  srid: SRID_SCHEMA,
})
const CIRCLE_SCHEMA = optional(
  shapeSchema('Circle', 'Geometry (CIRCLE)', { center: POINT_SCHEMA, radius: DOUBLE_SCHEMA }),
)
const LINE_SCHEMA = optional(
  shapeSchema('Line', 'Geometry (LINE)', { a: DOUBLE_SCHEMA, b: DOUBLE_SCHEMA, c: DOUBLE_SCHEMA }),
)
const GEOGRAPHY_SCHEMA = shapeSchema('Geography', 'Geography', { wkb: BYTES_SCHEMA, srid: SRID_SCHEMA })
const EXTENSIONS_SCHEMA: Schema = { type: 'map', keys: TEXT_SCHEMA, values: TEXT_SCHEMA, optional: true }
export const GEOMETRY_SCHEMA: Schema = optional(
  shapeSchema('Geometry', 'Geometry', { wkb: BYTES_SCHEMA, srid: SRID_SCHEMA, extensions: EXTENSIONS_SCHEMA }, 2),
)

/** `read` receives the coordinates parsed from a string such as `((1,2),(3,4))`. */
function coordinateType(schema: Schema, read: (numbers: number[], text: string) => unknown): ColumnType {
  return { schema, read: (text) => read((text.match(/[^()[\]{}<>,]+/g) ?? []).map(Number), text) }
}

const geometryValue = (wkb: Buffer, extensions: object): unknown => ({ wkb, srid: null, extensions })

export const GEOMETRY_TYPES: Readonly<Record<string, ColumnType>> = {
  point: { ...coordinateType(POINT_SCHEMA, pointValue), empty: pointValue([0, 0]) },
  circle: coordinateType(CIRCLE_SCHEMA, ([x, y, radius]) => ({ center: pointValue([x!, y!]), radius })),
  line: coordinateType(LINE_SCHEMA, ([a, b, c]) => ({ a, b, c })),
  lseg: coordinateType(GEOMETRY_SCHEMA, (ends) => geometryValue(encodeLineString(ends), { type: 'lseg' })),
  path: coordinateType(GEOMETRY_SCHEMA, (points, text) =>
    geometryValue(encodeLineString(points), { type: 'path', closed: String(text.startsWith('(')) }),
  ),
  box: coordinateType(GEOMETRY_SCHEMA, ([x1, y1, x2, y2]) =>
    geometryValue(encodePolygon([x1!, y1!, x1!, y2!, x2!, y2!, x2!, y1!, x1!, y1!]), { type: 'box' }),
  ),
  polygon: coordinateType(GEOMETRY_SCHEMA, (ring) => {
    const isClosed = ring[0] === ring.at(-2) && ring[1] === ring.at(-1)
    return geometryValue(encodePolygon(isClosed ? ring : [...ring, ring[0]!, ring[1]!]), { type: 'polygon' })
  }),
  geometry: { schema: GEOMETRY_SCHEMA, read: (text) => ({ ...parseExtendedWkb(text), extensions: null }) },
  // An empty collection.
  geography: { schema: GEOGRAPHY_SCHEMA, read: parseExtendedWkb, empty: parseExtendedWkb('010700000000000000') },
}

function pointValue([x, y]: number[]): unknown {
  return { x, y, wkb: encodeWkb([1], [x!, y!]), srid: null }
}

function encodeLineString(coordinates: readonly number[]): Buffer {
  return encodeWkb([2, coordinates.length / 2], coordinates)
}

function encodePolygon(ring: readonly number[]): Buffer {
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
