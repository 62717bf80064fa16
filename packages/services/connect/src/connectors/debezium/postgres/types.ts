/** The types of PostgreSQL, with the schemas and values that Debezium gives them. */
import { exactNumber } from '../../../converters/simple.ts'
import { decimalToBytes, decimalToText } from '../../../data/decimal.ts'
import { decimalSchema, optional, type Schema, struct } from '../../../data/schema.ts'
import { DataError } from '../../../errors.ts'
import {
  DAY_US,
  isoDuration,
  isoTime,
  isoTimestamp,
  parseDurationUs,
  parseEpochDay,
  parseEpochMicros,
  timeUs,
} from '../times.ts'
import { binaryType, type ColumnType, integerOf, NotFiniteError, type TypeModes, temporalType } from '../types.ts'
import { GEOMETRY_TYPES } from './geometry.ts'

/** A type with its domains resolved. */
export interface TypeName {
  /** The name in `pg_type`, such as `int4`. null for a type that a user has defined. */
  readonly name: string | null
  /** The type modifier (`atttypmod`), such as a varchar's length, or -1. */
  readonly modifier: number
  /** The values of an enum. */
  readonly labels: readonly string[] | null
  /** The type of the elements of an array. */
  readonly element: TypeName | null
}

export interface PostgresModes extends TypeModes {
  readonly 'ottla.table.mode'?: boolean
  readonly 'hstore.handling.mode': string
  readonly 'interval.handling.mode': string
  readonly 'money.fraction.digits': number
  readonly 'include.unknown.datatypes': boolean
  /** The digits after the point that the server's locale gives to `money`. */
  readonly moneyScale: number
}

const STRING_TYPE: ColumnType = { schema: { type: 'string' }, read: (text) => text }
const numberType = (type: 'int16' | 'int32' | 'float' | 'double'): ColumnType => ({ schema: { type }, read: Number })
const withName = (schema: Schema, name: string): Schema => ({ ...schema, name: `io.debezium.${name}`, version: 1 })
const textType = (name: string, read = (value: string): unknown => value, empty: string = ''): ColumnType => ({
  schema: withName({ type: 'string' }, name),
  read,
  empty,
})
const LONG_TYPE: ColumnType = { schema: { type: 'int64' }, read: (value) => exactNumber(BigInt(value)) }
/** `[1,2.5]` of the extension pgvector. */
const vectorType = (type: 'float' | 'double', name: string): ColumnType => ({
  schema: withName({ type: 'array', items: { type } }, name),
  read: (value) => value.slice(1, -1).split(',').map(Number),
})

const STRING_TYPE_NAMES = `text varchar bpchar char name citext isbn inet cidr macaddr macaddr8
  int4range int8range numrange tsrange tstzrange daterange`.split(/\s+/)

const TYPES_BY_NAME: ReadonlyMap<string, ColumnType> = new Map(
  Object.entries({
    ...Object.fromEntries(STRING_TYPE_NAMES.map((name) => [name, STRING_TYPE])),
    ...GEOMETRY_TYPES,
    bool: { schema: { type: 'boolean' }, read: (value) => value === 't' },
    int2: numberType('int16'),
    int4: numberType('int32'),
    int8: LONG_TYPE,
    oid: LONG_TYPE,
    float4: numberType('float'),
    float8: numberType('double'),
    uuid: textType('data.Uuid'),
    json: textType('data.Json'),
    jsonb: textType('data.Json'),
    xml: textType('data.Xml'),
    ltree: textType('data.Ltree'),
    tsvector: textType('data.Tsvector'),
    timetz: textType('time.ZonedTime', isoTime, '00:00:00Z'),
    vector: vectorType('double', 'data.DoubleVector'),
    halfvec: vectorType('float', 'data.FloatVector'),
  } satisfies Record<string, ColumnType>),
)

/** Debezium's representations lose the length or the offset, or are not valid input for the same type. */
const TEXT_IN_TABLE_MODE: ReadonlySet<string | null> = new Set(['varbit', 'timetz', 'point'])

/** null if the connector does not know this type, and leaves it out. */
export function resolveColumnType(type: TypeName, modes: PostgresModes): ColumnType | null {
  const { element } = type
  if (element !== null) return arrayType(resolveColumnType(element, modes), element.name === 'box' ? ';' : ',')
  if (modes['ottla.table.mode'] === true) {
    return (TEXT_IN_TABLE_MODE.has(type.name) ? null : knownType(type, modes)) ?? STRING_TYPE
  }
  const unknown = modes['include.unknown.datatypes'] ? binaryType((value) => Buffer.from(value), modes) : null
  return knownType(type, modes) ?? unknown
}

function knownType({ name, modifier, labels }: TypeName, modes: PostgresModes): ColumnType | null {
  if (labels !== null) {
    return { ...STRING_TYPE, schema: { ...textType('data.Enum').schema, parameters: { allowed: labels.join(',') } } }
  }
  const digits = modifier < 0 ? 6 : modifier
  switch (name) {
    case null:
      return null
    case 'numeric':
      return numericType(modifier, modes['decimal.handling.mode'])
    case 'money':
      return moneyType(modes)
    case 'date':
      return temporalType(name, 0, modes['time.precision.mode'], (value) => parseEpochDay(value) * DAY_US)
    case 'time':
      return temporalType(name, digits, modes['time.precision.mode'], timeUs)
    case 'timestamp':
      return timestampType(digits, modes['time.precision.mode'])
    case 'timestamptz':
      return textType('time.ZonedTimestamp', (value) => isoTimestamp(value, digits), '1970-01-01T00:00:00Z')
    case 'interval':
      return intervalType(modes['interval.handling.mode'])
    case 'bit':
    case 'varbit':
      return bitsType(modifier)
    case 'bytea':
      return binaryType((value) => Buffer.from(value.slice(2), 'hex'), modes)
    case 'hstore':
      return hstoreType(modes['hstore.handling.mode'])
    default:
      return TYPES_BY_NAME.get(name) ?? null
  }
}

/** The scale is a signed 11-bit field. Returns null for an unconstrained NUMERIC. */
export function digitsOfNumeric(modifier: number): { precision: number; scale: number } | null {
  return modifier < 4 ? null : { precision: (modifier - 4) >> 16, scale: ((modifier - 4) << 21) >> 21 }
}

const NON_FINITE_VALUES: ReadonlyMap<string, string> = new Map([
  ['NaN', 'NAN'],
  ['Infinity', 'POSITIVE_INFINITY'],
  ['-Infinity', 'NEGATIVE_INFINITY'],
])

function requireFinite(value: string): string {
  if (NON_FINITE_VALUES.has(value)) throw new NotFiniteError(`${value} requires decimal.handling.mode=string or double`)
  return value
}

export const VARIABLE_DECIMAL: ColumnType = {
  schema: struct(
    { scale: { type: 'int32' }, value: { type: 'bytes' } },
    { name: 'io.debezium.data.VariableScaleDecimal', version: 1, doc: 'Variable scaled decimal' },
  ),
  read: (value) => {
    const [whole, fraction = ''] = requireFinite(value).split('.')
    let scale = fraction.length
    while (fraction[scale - 1] === '0') scale--
    return { scale, value: decimalToBytes(whole! + fraction.slice(0, scale), 0) }
  },
  empty: { scale: 0, value: Buffer.alloc(1) },
}

function numericType(modifier: number, mode: string): ColumnType {
  const digits = digitsOfNumeric(modifier)
  const empty = decimalToText(Buffer.alloc(1), digits?.scale ?? 0)
  if (mode === 'string') return { ...STRING_TYPE, read: (value) => NON_FINITE_VALUES.get(value) ?? value, empty }
  if (mode === 'double') return numberType('double')
  if (digits === null) return VARIABLE_DECIMAL
  const parameters = { scale: String(digits.scale), 'connect.decimal.precision': String(digits.precision) }
  return { schema: { ...decimalSchema(digits.scale), parameters }, read: requireFinite, empty }
}

/** Symbols depend on the locale, so only the digits and sign of `-$1,234.50` or `(1.234,50 €)` are used. */
function moneyType({
  moneyScale,
  'money.fraction.digits': scale,
  'decimal.handling.mode': mode,
}: PostgresModes): ColumnType {
  const read = (value: string): string => {
    const units = `${/[-(−]/.test(value) ? '-' : ''}${value.replaceAll(/\D/g, '')}`
    return decimalToText(decimalToBytes(units, 0), moneyScale)
  }
  if (mode === 'double') return { schema: { type: 'double' }, read: (value) => Number(read(value)) }
  return { schema: mode === 'string' ? STRING_TYPE.schema : decimalSchema(scale), read, empty: read('0') }
}

/** Debezium's values for infinity and -infinity. In ms and µs, they are the numbers of PostgreSQL's JDBC driver. */
const INFINITIES: Readonly<Record<string, readonly [unknown, unknown]>> = {
  'io.debezium.time.Timestamp': [parseEpochMicros('infinity'), parseEpochMicros('-infinity')],
  'io.debezium.time.NanoTimestamp': [2n ** 63n - 1n, -(2n ** 63n)],
  'io.debezium.time.IsoTimestamp': ['+292278994-08-16T23:00:00Z', '-292275055-05-16T23:00:00Z'],
}

function timestampType(digits: number, mode: string): ColumnType {
  const type = temporalType('timestamp', digits, mode, parseEpochMicros)
  const ends = INFINITIES[type.schema.name!]
  return { ...type, read: (value) => ends?.[['infinity', '-infinity'].indexOf(value)] ?? type.read(value) }
}

function intervalType(mode: string): ColumnType {
  if (mode === 'string') return textType('time.Interval', isoDuration, isoDuration('P'))
  return {
    schema: withName({ type: 'int64' }, 'time.MicroDuration'),
    read: (value) => integerOf(parseDurationUs(value), 64),
  }
}

/** Little-endian, without leading zero bytes. */
function bitsType(length: number): ColumnType {
  if (length === 1) return { schema: { type: 'boolean' }, read: (value) => value === '1' }
  const schema = withName({ type: 'bytes' }, 'data.Bits')
  const read = (value: string): Buffer => {
    const hex = value.includes('1') ? BigInt(`0b${value}`).toString(16) : ''
    return Buffer.from(hex.padStart(hex.length + (hex.length % 2), '0'), 'hex').reverse()
  }
  return { schema: { ...schema, parameters: { length: String(length < 0 ? 2 ** 31 - 1 : length) } }, read }
}

/** Parses values such as `"a"=>"1", "b"=>NULL`. */
function hstoreType(mode: string): ColumnType {
  const pairs = (value: string): (readonly [string, string | null])[] => {
    const parts = splitElements(value, '=>, ')
    return parts.flatMap((key, index) => (index % 2 === 0 ? [[key!, parts[index + 1] ?? null] as const] : []))
  }
  const json = (value: string): string => {
    const members = inJavaOrder(pairs(value)).map((pair) => pair.map((part) => JSON.stringify(part)).join(':'))
    return `{${members.join(',')}}`
  }
  if (mode === 'json') return textType('data.Json', json, '{}')
  const schema: Schema = { type: 'map', keys: STRING_TYPE.schema, values: optional(STRING_TYPE.schema) }
  return { schema, read: (value) => Object.fromEntries(pairs(value)), empty: {} }
}

/** The order of a HashMap, so that the string is the same as Debezium's. */
function inJavaOrder<P extends readonly [string, unknown]>(pairs: readonly P[]): P[] {
  const buckets = Math.max(16, 2 ** Math.ceil(Math.log2(pairs.length / 0.75)))
  const placed = pairs.map((pair) => {
    const hash = pair[0].split('').reduce((sum, unit) => (Math.imul(sum, 31) + unit.charCodeAt(0)) | 0, 0)
    return { pair, bucket: (hash ^ (hash >>> 16)) & (buckets - 1) }
  })
  return placed.sort((a, b) => a.bucket - b.bucket).map(({ pair }) => pair)
}

/** Parses values such as `{1,NULL,"a \"b\""}`. */
function arrayType(element: ColumnType | null, delimiter: string): ColumnType | null {
  if (element === null) return null
  const read = (array: string): unknown[] => {
    const inside = array.slice(array.indexOf('{') + 1, -1)
    if (inside.startsWith('{')) {
      throw new DataError(
        'an array has more than one dimension, which the connector cannot read. Exclude the column with column.exclude.list',
      )
    }
    return splitElements(inside, delimiter).map((item) => (item === null ? null : element.read(item)))
  }
  return { schema: { type: 'array', items: optional(element.schema) }, read }
}

/** A word may be in quotes, with `\` before special characters. Without quotes, NULL is null. */
function splitElements(list: string, separators: string): (string | null)[] {
  const words: (string | null)[] = []
  for (let at = 0; at < list.length; at++) {
    const start = at
    if (list[at] === '"') {
      for (at++; at < list.length && list[at] !== '"'; at++) {
        if (list[at] === '\\') at++
      }
      words.push(list.slice(start + 1, at).replaceAll(/\\(.)/gs, '$1'))
    } else if (!separators.includes(list[at]!)) {
      while (at < list.length && !separators.includes(list[at]!)) at++
      const word = list.slice(start, at)
      words.push(word === 'NULL' ? null : word)
    }
  }
  return words
}
