/** Finds the values that a column would reject or silently round, after their source column was widened. */
import { LogicalType, type Schema } from '../../data/schema.ts'
import { type DeclaredColumn, SqlType } from './database.ts'

const INTEGER_BITS: Readonly<Record<string, number>> = { tinyint: 8, smallint: 16, mediumint: 24, int: 32, integer: 32 }
const MYSQL_MAX_PRECISION = 65
/** Longer columns might exceed the maximum size of an index key or a row. */
const MYSQL_MAX_VARCHAR = 768

/** See `Database.widerType`. `value` is not null. */
export function widerType(
  dialect: 'postgres' | 'mysql',
  column: DeclaredColumn,
  schema: Schema,
  value: unknown,
): string | null {
  const { type, fullType } = column
  if (Object.hasOwn(INTEGER_BITS, type)) {
    const limit = 2 ** (INTEGER_BITS[type]! - (fullType.includes('unsigned') ? 0 : 1))
    const isInteger = typeof value === 'bigint' || Number.isInteger(value)
    if (isInteger) return Number(value) >= limit || Number(value) < -limit ? 'BIGINT' : null
  }
  if (type === 'real' || type === 'float') {
    return schema.type === 'double' && !Object.is(Math.fround(Number(value)), value) ? 'DOUBLE PRECISION' : null
  }
  if (/^(?:time|datetime)/.test(type)) return widerTime(dialect, column, value)
  if (typeof value !== 'string') return null
  if (type === 'varchar' || type === 'character varying') return widerText(dialect, column, value)
  const isDecimal = schema.name === LogicalType.decimal || schema.name === SqlType.decimal
  return isDecimal ? widerDecimal(dialect, column, value) : null
}

function modifiersOf({ fullType }: DeclaredColumn): number[] {
  return /\((.*)\)/.exec(fullType)?.[1]!.split(',').map(Number) ?? []
}

function fractionDigits(text: string): number {
  return /\.(\d*[1-9])/.exec(text)?.[1]!.length ?? 0
}

function widerTime(dialect: string, column: DeclaredColumn, value: unknown): string | null {
  const [digits = dialect === 'postgres' ? 6 : 0] = modifiersOf(column)
  if (digits === 6 || fractionDigits(String(value instanceof Date ? value.toJSON() : value)) <= digits) return null
  return dialect === 'postgres' ? column.type : `${column.type}(6)`
}

function widerText(dialect: string, column: DeclaredColumn, text: string): string | null {
  const [limit = Infinity] = modifiersOf(column)
  if (text.length <= limit || Array.from(text).length <= limit) return null
  if (dialect === 'postgres') return 'TEXT'
  return text.length > MYSQL_MAX_VARCHAR ? 'LONGTEXT' : `VARCHAR(${Math.min(text.length * 2, MYSQL_MAX_VARCHAR)})`
}

function widerDecimal(dialect: string, column: DeclaredColumn, text: string): string | null {
  const isInteger = column.type === 'bigint' || Object.hasOwn(INTEGER_BITS, column.type)
  if (!isInteger && column.type !== 'numeric' && column.type !== 'decimal') return null
  const [precision, scale = 0] = isInteger ? [20] : modifiersOf(column)
  if (precision === undefined) return null
  const integerDigits = /^-?0*(\d*)/.exec(text)![1]!.length
  if (fractionDigits(text) <= scale && integerDigits <= precision - scale) return null
  return dialect === 'postgres'
    ? 'NUMERIC'
    : `DECIMAL(${MYSQL_MAX_PRECISION}, ${Math.max(scale, fractionDigits(text))})`
}
