/** The types of PostgreSQL, with the schemas and values that Debezium gives them. */
import { exactNumber } from '../../converters/simple.ts'
import { decimalToBytes } from '../../data/decimal.ts'
import { decimalSchema, LogicalType, type Schema, struct } from '../../data/schema.ts'
import { DataError } from '../../errors.ts'
import { dayOf, durationUs, isoTime, isoTimestamp, microsOf, timeUs } from './times.ts'
import type { ColumnType, TypeModes } from './types.ts'

export interface TypeName {
  /** The name in `pg_type`, such as `int4`. */
  readonly name: string
  /** Such as the length of a varchar. -1: none. */
  readonly modifier: number
  /** The values of an enum. */
  readonly labels: readonly string[] | null
  /** The type of the elements of an array. */
  readonly element: string | null
}

const STRING: ColumnType = { schema: { type: 'string' }, read: (text) => text }
const number = (type: 'int16' | 'int32' | 'float' | 'double'): ColumnType => ({ schema: { type }, read: Number })
const named = (schema: Schema, name: string): Schema => ({ ...schema, name, version: 1 })
const text = (name: string, read = (value: string): unknown => value, empty: string = ''): ColumnType => ({
  schema: named({ type: 'string' }, name),
  read,
  empty,
})
const long = (name: string, read: (value: string) => bigint): ColumnType => ({
  schema: named({ type: 'int64' }, name),
  read: (value) => exactNumber(read(value)),
})
const LONG: ColumnType = { schema: { type: 'int64' }, read: (value) => exactNumber(BigInt(value)) }

const TYPES: Readonly<Record<string, ColumnType>> = {
  bool: { schema: { type: 'boolean' }, read: (value) => value === 't' },
  int2: number('int16'),
  int4: number('int32'),
  int8: LONG,
  oid: LONG,
  float4: number('float'),
  float8: number('double'),
  uuid: text('io.debezium.data.Uuid'),
  json: text('io.debezium.data.Json'),
  jsonb: text('io.debezium.data.Json'),
  xml: text('io.debezium.data.Xml'),
  bytea: { schema: { type: 'bytes' }, read: (value) => Buffer.from(value.slice(2), 'hex') },
  timestamptz: text('io.debezium.time.ZonedTimestamp', (value) => isoTimestamp(value, 6), '1970-01-01T00:00:00Z'),
  timetz: text('io.debezium.time.ZonedTime', isoTime, '00:00:00Z'),
  interval: long('io.debezium.time.MicroDuration', durationUs),
  point: {
    schema: struct(
      {
        x: { type: 'double' },
        y: { type: 'double' },
        wkb: { type: 'bytes', optional: true },
        srid: { type: 'int32', optional: true },
      },
      { name: 'io.debezium.data.geometry.Point', version: 1, doc: 'Geometry (POINT)' },
    ),
    read: point,
    empty: point('(0,0)'),
  },
}

const VARIABLE_DECIMAL: ColumnType = {
  schema: struct(
    { scale: { type: 'int32' }, value: { type: 'bytes' } },
    { name: 'io.debezium.data.VariableScaleDecimal', version: 1, doc: 'Variable scaled decimal' },
  ),
  read: (value) => {
    const scale = value.includes('.') ? value.length - value.indexOf('.') - 1 : 0
    return { scale, value: decimalToBytes(value, scale) }
  },
  empty: { scale: 0, value: Buffer.alloc(1) },
}

/** Types that are not in the list become texts. */
export function typeOf({ name, modifier, labels, element }: TypeName, modes: TypeModes): ColumnType {
  if (element !== null) return arrayOf(typeOf({ name: element, modifier, labels, element: null }, modes))
  if (labels !== null) {
    return { ...STRING, schema: { ...text('io.debezium.data.Enum').schema, parameters: { allowed: labels.join(',') } } }
  }
  switch (name) {
    case 'numeric':
    case 'money':
      return decimal(name, modifier, modes['decimal.handling.mode'])
    case 'date':
    case 'time':
    case 'timestamp':
      return time(name, modifier, modes['time.precision.mode'])
    case 'bit':
    case 'varbit':
      return bits(name, modifier)
    default:
      return TYPES[name] ?? STRING
  }
}

function decimal(name: 'numeric' | 'money', modifier: number, mode: string): ColumnType {
  const plain = name === 'money' ? (value: string): string => value.replaceAll(/[^\d.-]/g, '') : String
  if (mode === 'string') return { schema: { type: 'string' }, read: plain }
  if (mode === 'double') return { schema: { type: 'double' }, read: (value) => Number(plain(value)) }
  if (name === 'money') return { schema: decimalSchema(2), read: plain, empty: '0' }
  if (modifier < 4) return VARIABLE_DECIMAL
  const [precision, scale] = [(modifier - 4) >> 16, (modifier - 4) & 0x7ff]
  const parameters = { scale: String(scale), 'connect.decimal.precision': String(precision) }
  return { schema: { ...decimalSchema(scale), parameters }, read: plain, empty: '0' }
}

/** `modifier` is the number of digits after the second. Without it, there are six. */
function time(name: 'date' | 'time' | 'timestamp', modifier: number, mode: string): ColumnType {
  const micros = name === 'time' ? timeUs : microsOf
  const date = (value: string): Date => new Date(Number(micros(value) / 1000n))
  if (mode === 'connect') {
    const type = name === 'date' ? 'int32' : name === 'time' ? 'int32' : 'int64'
    return { schema: named({ type }, LogicalType[name]), read: date, empty: new Date(0) }
  }
  if (name === 'date') {
    const day = (value: string): number => Number(dayOf(value))
    return { schema: named({ type: 'int32' }, 'io.debezium.time.Date'), read: day }
  }
  const isShort = modifier >= 0 && modifier <= 3 && (name === 'timestamp' || mode === 'adaptive')
  if (!isShort) return long(`io.debezium.time.Micro${name === 'time' ? 'Time' : 'Timestamp'}`, micros)
  if (name === 'timestamp') return long('io.debezium.time.Timestamp', (value) => micros(value) / 1000n)
  return {
    schema: named({ type: 'int32' }, 'io.debezium.time.Time'),
    read: (value) => Number(micros(value) / 1000n),
  }
}

/** The last bit is in the first byte. Zeros before the first 1 have no bytes. */
function bits(name: 'bit' | 'varbit', length: number): ColumnType {
  if (name === 'bit' && length === 1) return { schema: { type: 'boolean' }, read: (value) => value === '1' }
  const schema = named({ type: 'bytes' }, 'io.debezium.data.Bits')
  const read = (value: string): Buffer => {
    const hex = value.includes('1') ? BigInt(`0b${value}`).toString(16) : ''
    return Buffer.from(hex.padStart(hex.length + (hex.length % 2), '0'), 'hex').reverse()
  }
  return { schema: { ...schema, parameters: { length: String(length < 0 ? 2 ** 31 - 1 : length) } }, read }
}

function arrayOf({ schema, read }: ColumnType): ColumnType {
  return {
    schema: { type: 'array', items: { ...schema, optional: true } },
    read: (value) => elementsOf(value).map((one) => (one === null ? null : read(one))),
  }
}

/** `{1,NULL,"a \"b\""}` */
function elementsOf(array: string): (string | null)[] {
  const inside = array.slice(array.indexOf('{') + 1, -1)
  if (inside.startsWith('{')) {
    throw new DataError(
      'an array has more than one dimension, which the connector cannot read. Leave the column out with column.exclude.list',
    )
  }
  return [...inside.matchAll(/"((?:[^"\\]|\\.)*)"|[^,]+/gs)].map(([plain, quoted]) => {
    if (quoted !== undefined) return quoted.replaceAll(/\\(.)/gs, '$1')
    return plain === 'NULL' ? null : plain
  })
}

/** `(1.5,-2)`, with the same as WKB: the byte order, the type and both numbers. */
function point(value: string): unknown {
  const [x, y] = value.slice(1, -1).split(',').map(Number) as [number, number]
  const wkb = Buffer.alloc(21)
  wkb.writeUInt8(1)
  wkb.writeUInt32LE(1, 1)
  wkb.writeDoubleLE(x, 5)
  wkb.writeDoubleLE(y, 13)
  return { x, y, wkb, srid: null }
}
