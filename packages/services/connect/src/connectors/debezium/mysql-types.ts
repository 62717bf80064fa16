/** The types of MySQL and MariaDB, with the schemas and values that Debezium gives them. */
import { exactNumber } from '../../converters/simple.ts'
import { decimalSchema, type Schema } from '../../data/schema.ts'
import { ConfigError } from '../../errors.ts'
import { BINARY_TEXTS } from './mariadb-binary-texts.ts'
import { microsOf, timeUs } from './times.ts'
import { binaryType, type ColumnType, type TypeModes, temporalType } from './types.ts'

export interface MySqlColumn {
  readonly name: string
  /** Such as `int`. */
  readonly type: string
  /** Such as `int(10) unsigned` or `enum('a','b')`. */
  readonly full: string
  readonly charset: string | null
  readonly size: number | null
  readonly precision: number | null
  readonly scale: number | null
  /** The digits after the second. */
  readonly digits: number | null
}

/** The type of each size, and the one for unsigned numbers. */
const INTEGERS: Readonly<Record<string, readonly [bits: number, Schema['type'], unsigned: Schema['type']]>> = {
  tinyint: [8, 'int8', 'int16'],
  smallint: [16, 'int16', 'int32'],
  mediumint: [24, 'int32', 'int32'],
  int: [32, 'int32', 'int64'],
  bigint: [64, 'int64', 'int64'],
}

/** The names of character sets for `TextDecoder`. */
const CHARSETS: Readonly<Record<string, string>> = {
  utf8mb4: 'utf-8',
  utf8mb3: 'utf-8',
  utf8: 'utf-8',
  ascii: 'utf-8',
  latin1: 'windows-1252',
  latin2: 'iso-8859-2',
  latin5: 'iso-8859-9',
  latin7: 'iso-8859-13',
  greek: 'iso-8859-7',
  hebrew: 'iso-8859-8',
  koi8r: 'koi8-r',
  tis620: 'windows-874',
  macroman: 'macintosh',
  cp1250: 'windows-1250',
  cp1251: 'windows-1251',
  cp1256: 'windows-1256',
  cp1257: 'windows-1257',
  ucs2: 'utf-16be',
  utf16: 'utf-16be',
  utf16le: 'utf-16le',
  sjis: 'shift_jis',
  gbk: 'gbk',
  big5: 'big5',
  euckr: 'euc-kr',
}

const named = (type: Schema['type'], name: string): Schema => ({ type, name, version: 1 })
const bytesOf = (text: string): Buffer => Buffer.from(text, 'latin1')

/** Values are strings with one character for each byte. */
export function typeOf(column: MySqlColumn, modes: TypeModes): ColumnType {
  const { type, full, charset, size, digits } = column
  const integer = INTEGERS[type]
  if (integer !== undefined) return integerOf(integer, full.includes('unsigned'))
  switch (type) {
    case 'float':
    case 'double':
      return { schema: { type }, read: Number }
    case 'decimal':
      return decimal(column, modes['decimal.handling.mode'])
    case 'year':
      return { schema: named('int32', 'io.debezium.time.Year'), read: Number }
    case 'date':
    case 'time':
    case 'datetime':
      return time(type, digits ?? 0, modes['time.precision.mode'])
    case 'timestamp':
      return {
        schema: named('string', 'io.debezium.time.ZonedTimestamp'),
        read: (text) => `${text.replace(' ', 'T')}Z`,
      }
    case 'enum':
      return labelled('io.debezium.data.Enum', full, (labels, text) => labels[Number(text) - 1] ?? '')
    case 'set':
      return labelled('io.debezium.data.EnumSet', full, (labels, text) =>
        labels.filter((_label, at) => ((BigInt(text) >> BigInt(at)) & 1n) === 1n).join(','),
      )
    case 'json':
      return { schema: named('string', 'io.debezium.data.Json'), read: (text) => bytesOf(text).toString() }
    case 'bit':
      return bits(column.precision ?? 1)
    default:
      break
  }
  const binary = BINARY_TEXTS[type]
  if (binary !== undefined) {
    const bytes = padded(binary.size)
    return { schema: { type: 'string' }, read: (text) => binary.read(bytes(text)) }
  }
  if (charset === null) return binaryType(type === 'binary' ? padded(size ?? 0) : bytesOf, modes)
  const encoding = CHARSETS[charset]
  if (encoding === undefined) {
    throw new ConfigError(
      `the column ${column.name} has the character set ${charset}, which the connector cannot read. Leave it out with column.exclude.list`,
    )
  }
  const decoder = new TextDecoder(encoding, { ignoreBOM: true })
  return { schema: { type: 'string' }, read: (text) => decoder.decode(bytesOf(text)) }
}

/** The log has all numbers without a sign. Numbers beyond 2^63 become negative, as in Debezium. */
function integerOf([bits, signed, unsigned]: (typeof INTEGERS)[string], isUnsigned: boolean): ColumnType {
  const isWide = bits === 64
  const read = (text: string): number | bigint => {
    const value = BigInt(text)
    return exactNumber(isUnsigned && !isWide ? value : BigInt.asIntN(bits, value))
  }
  return { schema: { type: isUnsigned ? unsigned : signed }, read }
}

function decimal({ precision, scale }: MySqlColumn, mode: string): ColumnType {
  if (mode === 'string') return { schema: { type: 'string' }, read: String }
  if (mode === 'double') return { schema: { type: 'double' }, read: Number }
  const parameters = { scale: String(scale), 'connect.decimal.precision': String(precision) }
  return { schema: { ...decimalSchema(scale ?? 0), parameters }, read: String }
}

/** The servers allow the date 0000-00-00, which becomes null. */
const orNull =
  (read: (text: string) => unknown) =>
  (text: string): unknown =>
    text.startsWith('0000') ? null : read(text)

function time(type: 'date' | 'time' | 'datetime', digits: number, mode: string): ColumnType {
  const clock = (text: string): bigint => (text.startsWith('-') ? -timeUs(text.slice(1)) : timeUs(text))
  const micros = type === 'time' ? clock : microsOf
  // A time of MySQL can be too long for an int32 in ms.
  const wide = mode === 'adaptive' ? 'adaptive_time_microseconds' : mode
  const { schema, read } = temporalType(type === 'datetime' ? 'timestamp' : type, digits, wide, micros)
  return { schema, read: orNull(read) }
}

/** `enum('a','b')` */
function labelled(name: string, full: string, choose: (labels: readonly string[], text: string) => string): ColumnType {
  const labels = [...full.matchAll(/'((?:[^']|'')*)'/g)].map(([, label]) => label!.replaceAll("''", "'"))
  const schema = { ...named('string', name), parameters: { allowed: labels.join(',') } }
  return { schema, read: (text) => choose(labels, text) }
}

/** The last bit is in the first byte. Zeros before the first 1 have no bytes. */
function bits(length: number): ColumnType {
  if (length === 1) return { schema: { type: 'boolean' }, read: (text) => text !== '\0' }
  const schema = { ...named('bytes', 'io.debezium.data.Bits'), parameters: { length: String(length) } }
  return { schema, read: (text) => bytesOf(text.replace(/^\0+/, '')).reverse() }
}

function padded(size: number): (text: string) => Buffer {
  return (text) => bytesOf(text.padEnd(size, '\0'))
}
