/** The schema of a PostgreSQL column: its type, its default, and placeholders for missing values. */
import { createHash } from 'node:crypto'
import { decimalToBytes, decimalToText, scaleOf } from '../../../data/decimal.ts'
import { LogicalType, optional, type Schema, type SchemaType } from '../../../data/schema.ts'
import { MS_PER_DAY } from '../../../data/values.ts'
import type { CapturedColumn } from '../envelope.ts'
import type { ColumnType } from '../types.ts'
import { digitsOfNumeric, type TypeName } from './types.ts'

export interface PostgresColumn {
  readonly name: string
  readonly type: TypeName
  /** The name of the column's own type, which may be a domain. */
  readonly typeName: string
  readonly isRequired: boolean
  /** The default value as an SQL expression. */
  readonly default: string | null
  readonly lacksOldValue: boolean
}

export function capturedColumn(column: PostgresColumn, type: ColumnType, placeholder: string): CapturedColumn {
  const schema = column.isRequired ? type.schema : optional(type.schema)
  const fallback = parseDefault(column, type)
  const marker = unavailablePlaceholder(schema, placeholder)
  const isHstore = (column.type.element ?? column.type).name === 'hstore'
  const pair = `${JSON.stringify(placeholder)}=>${JSON.stringify(placeholder)}`
  return {
    name: column.name,
    schema: fallback === undefined ? schema : { ...schema, default: fallback },
    declared: declaredType(column),
    read: type.read,
    unavailable: isHstore ? type.read(column.type.element === null ? pair : `{${JSON.stringify(pair)}}`) : marker,
    empty: 'empty' in type ? type.empty : EMPTY_VALUES[schema.type],
    lacksOldValue: column.lacksOldValue,
  }
}

const EMPTY_VALUES: Readonly<Partial<Record<SchemaType, unknown>>> = {
  string: '',
  boolean: false,
  bytes: Buffer.alloc(0),
  array: [],
  int16: 0,
  int32: 0,
  int64: 0,
  float: 0,
  double: 0,
}

/** Only the database can evaluate a function default, so it maps to zero. Debezium has no defaults for other types. */
const ZERO_LITERALS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    '': 'bpchar varchar text xml',
    '0': 'int2 int4 int8 float4 float8 numeric bit varbit',
    f: 'bool',
    '{}': 'json jsonb',
    '00000000-0000-0000-0000-000000000000': 'uuid',
    '1970-01-01': 'date timestamp timestamptz',
    '00:00:00': 'time',
    PT0S: 'interval',
  }).flatMap(([zero, types]) => types.split(' ').map((type) => [type, zero] as const)),
)

const LITERAL_PATTERN = /^(?:'((?:[^']|'')*)'|\(?(-?[\d.]+)\)?|(true|false))(?:::[^']*)?$/s
const FUNCTION_PATTERN = /^(?:\(?[\w.]+\(|(?:current_(?:date|time|timestamp)|localtime|localtimestamp)$)/i

/** The value of an expression such as `'none'::text`. undefined: no default. */
function parseDefault({ default: expression, type, typeName }: PostgresColumn, { schema, read }: ColumnType): unknown {
  const zero = ZERO_LITERALS.get(typeName)
  if (expression === null || schema.type === 'struct' || (zero === undefined && type.labels === null)) return undefined
  const [, quoted, number, boolean] = LITERAL_PATTERN.exec(expression) ?? []
  const literal = quoted?.replaceAll("''", "'") ?? number ?? boolean?.charAt(0)
  const text = literal ?? (FUNCTION_PATTERN.test(expression) ? zero : undefined)
  if (text === undefined || (typeName.startsWith('int') && text.includes('.') && schema.name === undefined)) {
    return undefined
  }
  const scale = typeName === 'numeric' ? digitsOfNumeric(type.modifier)?.scale : undefined
  try {
    return read(scale === undefined ? text : decimalToText(decimalToBytes(text, scale), scale))
  } catch {
    // The schema cannot represent a default such as NaN. Rows with that value are handled as usual.
    return undefined
  }
}

/** The placeholder for an unchanged TOAST value, in a form that the type can hold. null would look like real data. */
export function unavailablePlaceholder(schema: Schema, placeholder: string): unknown {
  const bytes = Buffer.from(placeholder)
  const { type, name } = schema
  if (type === 'string') return name === 'io.debezium.data.Uuid' ? uuidOf(bytes) : placeholder
  if (type === 'bytes') return name === LogicalType.decimal ? decimalToText(bytes, scaleOf(schema)) : bytes
  if (type === 'array') return itemPlaceholders(schema.items!, placeholder)
  if (type !== 'struct') return type === 'double' ? Number.NaN : 0
  const of = (field: Schema): unknown =>
    field.optional === true && field.type !== 'bytes' ? null : unavailablePlaceholder(field, placeholder)
  return Object.fromEntries(schema.fields!.map((field) => [field.name, of(field.schema)]))
}

function itemPlaceholders(item: Schema, placeholder: string): unknown[] {
  if (!/^(?:int|float|double|boolean)/.test(item.type)) return [unavailablePlaceholder(item, placeholder)]
  const bytes = [...Buffer.from(placeholder)]
  if (item.type === 'boolean') {
    return bytes.flatMap((byte) => [7, 6, 5, 4, 3, 2, 1, 0].map((bit) => ((byte >> bit) & 1) === 1))
  }
  if (item.name === LogicalType.date) return bytes.map((byte) => new Date(byte * MS_PER_DAY))
  return item.name === LogicalType.time || item.name === LogicalType.timestamp
    ? bytes.map((byte) => new Date(byte))
    : bytes
}

/** A UUID of version 3. */
function uuidOf(name: Buffer): string {
  const hash = createHash('md5').update(name).digest()
  hash[6] = (hash[6]! & 0x0f) | 0x30
  hash[8] = (hash[8]! & 0x3f) | 0x80
  return hash.toString('hex').replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
}

/** The length and scale that PostgreSQL's JDBC driver reports. */
const JDBC_SIZES: ReadonlyMap<string | null, readonly [length: number, scale: number]> = new Map([
  ['bool', [1, 0]],
  ['char', [1, 0]],
  ['int2', [5, 0]],
  ['int4', [10, 0]],
  ['oid', [10, 0]],
  ['int8', [19, 0]],
  ['float4', [8, 8]],
  ['float8', [17, 17]],
  ['date', [13, 0]],
])
/** Excluding fractional seconds. */
const TIME_LENGTHS: ReadonlyMap<string | null, number> = new Map([
  ['time', 8],
  ['timetz', 14],
  ['timestamp', 22],
  ['timestamptz', 28],
])
const SERIAL_TYPES: ReadonlyMap<string, string> = new Map([
  ['int2', 'smallserial'],
  ['int4', 'serial'],
  ['int8', 'bigserial'],
])

function declaredType({ type, typeName, default: expression }: PostgresColumn): CapturedColumn['declared'] {
  const [length, scale] = lengthAndScaleOf(type.element ?? type)
  const serial = expression?.startsWith('nextval(') === true ? SERIAL_TYPES.get(typeName) : undefined
  return { type: serial ?? typeName, length, scale }
}

function lengthAndScaleOf({ name, modifier }: TypeName): readonly [length: number, scale: number] {
  const time = TIME_LENGTHS.get(name)
  const digits = modifier < 0 ? 6 : modifier
  if (time !== undefined) return [time + (digits === 0 ? 0 : digits + 1), digits]
  if (name === 'interval') return [49, modifier < 0 ? 6 : modifier & 0xffff]
  if (name === 'numeric') {
    return [digitsOfNumeric(modifier)?.precision ?? 131_089, digitsOfNumeric(modifier)?.scale ?? 0]
  }
  if (modifier >= 0 && (name === 'varchar' || name === 'bpchar')) return [modifier - 4, 0]
  if (modifier >= 0 && (name === 'bit' || name === 'varbit')) return [modifier, 0]
  return JDBC_SIZES.get(name) ?? [2 ** 31 - 1, 0]
}
