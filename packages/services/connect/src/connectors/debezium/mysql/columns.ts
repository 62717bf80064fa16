/** The columns of MySQL and MariaDB in records and in queries. */

import type { Schema } from '../../../data/schema.ts'
import { DataError } from '../../../errors.ts'
import { quoteIdentifier } from '../../jdbc/database.ts'
import type { CapturedColumn } from '../envelope.ts'
import type { ColumnType } from '../types.ts'
import { BINARY_TYPE_FORMATS } from './binlog/mariadb-types.ts'
import type { Literal, MySqlColumn } from './ddl/table.ts'
import { type MySqlModes, resolveColumnType } from './types.ts'

export function capturedColumn(column: MySqlColumn, modes: MySqlModes): CapturedColumn {
  const type = resolveColumnType(column, modes)
  const isRequired = column.isRequired === true
  const fallback = column.default === undefined ? null : parseDefault(column, column.default, type)
  const schema: Schema = {
    ...type.schema,
    ...(isRequired ? {} : { optional: true }),
    ...(fallback === null ? {} : { default: fallback }),
  }
  const read = isRequired ? (text: string): unknown => type.read(text) ?? fallback ?? type.empty : type.read
  const declared = { type: declaredType(column), length: column.length ?? null, scale: column.scale ?? null }
  return { name: column.name, schema, declared, read, unavailable: null, empty: null }
}

/** For table mode, which never replaces a value. BOOLEAN is an alias that the server reports as TINYINT. */
export function exactColumn(column: MySqlColumn, modes: MySqlModes): CapturedColumn {
  const captured = capturedColumn(
    { ...column, type: column.type === 'boolean' ? 'tinyint' : column.type, isRequired: false },
    modes,
  )
  if (column.isUnsigned === true && column.type.endsWith('int')) {
    const widest = capturedColumn({ ...column, type: 'bigint', isRequired: false }, modes)
    // The log omits signedness, so only the column's own type can interpret its bits.
    return { ...captured, widest: { ...widest, read: (text) => widest.read(String(captured.read(text))) } }
  }
  if (!DATE_TYPES.test(column.type)) return captured
  const read = (text: string): unknown => {
    const value = captured.read(text)
    if (value !== null) return value
    throw new DataError(
      'the value is a zero date. To send null instead, set event.converting.failure.handling.mode=warn',
    )
  }
  return { ...captured, read }
}

export function declaredType({ type, isUnsigned }: MySqlColumn): string {
  return isUnsigned === true && type !== 'year' ? `${type} unsigned` : type
}

const NUMERIC_TYPES = /int$|^(?:boolean|float|double|decimal|year|enum|set)$/
const DATE_TYPES = /^(?:date|datetime|timestamp)$/

/** null: no default. A default that the connector does not understand is omitted, because it could replace NULL. */
function parseDefault(column: MySqlColumn, literal: Literal, { read, empty }: ColumnType): unknown {
  const { type, labels, charset } = column
  const { kind, text } = literal
  try {
    if (labels !== undefined) {
      return kind === 'string' ? (labels.find((label) => label.toLowerCase() === text.toLowerCase()) ?? text) : null
    }
    if (charset !== undefined && kind !== 'bytes') return kind === 'now' ? null : text
    if (type in BINARY_TYPE_FORMATS) return kind === 'string' ? text : null
    const stored = storedText(column, literal)
    if (stored === null) return null
    return read(stored) ?? (column.isRequired === true ? empty : null)
  } catch {
    return null
  }
}

/** Converts a literal to the form in which the log would carry the value. */
function storedText({ type, length = 0, scale = 0 }: MySqlColumn, { kind, text }: Literal): string | null {
  if (DATE_TYPES.test(type)) return storedDate(type, length, { kind, text })
  if (kind === 'now') return null
  if (type === 'time') return /^-?\d+:\d\d(?::[\d.]+)?$/.test(text) ? text : null
  if (type === 'bit' && kind === 'number') {
    return Buffer.from(
      BigInt(text)
        .toString(16)
        .padStart(length === 1 ? 2 : 16, '0'),
      'hex',
    ).toString('latin1')
  }
  if (!NUMERIC_TYPES.test(type)) return kind === 'bytes' ? text : Buffer.from(text).toString('latin1')
  const number = kind === 'bytes' ? String(BigInt(`0x0${Buffer.from(text, 'latin1').toString('hex')}`)) : text.trim()
  return type === 'float' || type === 'double' ? number : roundDecimal(number, type === 'decimal' ? scale : 0)
}

function storedDate(type: string, length: number, { kind, text }: Literal): string | null {
  // As in Debezium, CURRENT_TIMESTAMP maps to the epoch.
  const given = kind === 'now' ? '1970-01-01' : text === '0' ? '0000-00-00' : text
  const [, day, clock = '00:00:00', digits = ''] =
    /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d:\d\d)(?:\.(\d+))?)?$/.exec(given) ?? []
  if (day === undefined || type === 'date') return day ?? null
  return `${day} ${clock}${kind === 'now' || length === 0 ? '' : `.${digits.padEnd(length, '0').slice(0, length)}`}`
}

/** The servers round a half away from zero. */
function roundDecimal(text: string, scale: number): string | null {
  const [, sign, whole, fraction = ''] = /^([+-]?)(\d*)(?:\.(\d*))?$/.exec(text) ?? []
  if (whole === undefined) return null
  const size = (BigInt(`${whole}${fraction.padEnd(scale + 1, '0').slice(0, scale + 1)}`) + 5n) / 10n
  const digits = String(size).padStart(scale + 1, '0')
  const point = digits.length - scale
  return `${sign === '-' && size > 0n ? '-' : ''}${digits.slice(0, point)}${scale === 0 ? '' : '.'}${digits.slice(point)}`
}

/** The SELECT expression that yields the same string as the log. */
export function selectExpression({ name, type, charset }: MySqlColumn): string {
  const column = quoteIdentifier(name)
  const size = BINARY_TYPE_FORMATS[type]?.size
  // The log strips trailing zeros from fixed-size values.
  if (size !== undefined) return `TRIM(TRAILING x'00' FROM CAST(${column} AS BINARY(${size})))`
  if (type === 'binary') return `TRIM(TRAILING x'00' FROM ${column})`
  if (charset !== undefined) return `CAST(${column} AS BINARY)`
  // The server would print only six digits of a float, and pad ZEROFILL columns.
  if (type === 'float' || type === 'double') return `${column} + 0e0`
  if (type === 'set') return `CAST(${column} AS UNSIGNED)`
  return type === 'enum' || type === 'decimal' ? `${column} + 0` : column
}

/** Formats a selected value as an SQL literal. */
export function formatSqlLiteral({ type, charset, length = 0 }: MySqlColumn, text: string): string {
  const hex = (bytes: string): string => `x'${Buffer.from(bytes, 'latin1').toString('hex')}'`
  const binary = BINARY_TYPE_FORMATS[type]
  if (binary !== undefined) return `'${binary.read(Buffer.from(text.padEnd(binary.size, '\0'), 'latin1'))}'`
  if (charset !== undefined) return `_${charset} ${hex(text)}`
  if (type === 'bit') return String(BigInt(`0x0${hex(text).slice(2, -1)}`))
  if (NUMERIC_TYPES.test(type) && /^[\d.e+-]+$/.test(text)) return text
  if (/date|time/.test(type) && /^[\d.: -]+$/.test(text)) return `'${text}'`
  return hex(type === 'binary' ? text.padEnd(length, '\0') : text)
}
