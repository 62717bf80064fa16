/** Finds the values that a column would reject or silently round, after their source column was widened. */
import { Decimal } from '@ottla/base'
import { LogicalType, type Schema } from '../../data/schema.ts'
import { type DeclaredColumn, SqlType } from './database.ts'

const INTEGER_BITS: Readonly<Record<string, number>> = { tinyint: 8, smallint: 16, mediumint: 24, int: 32, integer: 32 }
const MYSQL_MAX_PRECISION = 65
/** Longer columns might exceed the maximum size of an index key or a row. */
const MYSQL_MAX_VARCHAR = 768

export const EXACT_TYPES: RegExp = /^(?:(?:tiny|small|medium|big)?int|integer|numeric|decimal)$/
export const FLOAT_TYPES: RegExp = /^(?:real|float|double|double precision)$/
/** The strings that a column of another kind stores without changing their meaning. */
const TEXT_FORMS: readonly (readonly [types: RegExp, text: RegExp])[] = [
  [/^(?:(?:tiny|small|medium|big)?int|integer)$/, /^(?:0|-?[1-9]\d*)$/],
  [/^(?:numeric|decimal|real|float|double precision|double)$/, /^-?(?:0|[1-9]\d*)(?:\.\d+)?$/],
  [/^date$/, /^\d{4}-\d\d-\d\d$/],
  [/^(?:datetime|timestamp)(?: with.* zone)?$/, /^\d{4}-\d\d-\d\d/],
  [/^time(?: with.* zone)?$/, /^-?\d+:\d\d/],
  [/^boolean$/, /^(?:true|false)$/],
  [/^uuid$/, /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/i],
]

/** See `Database.widerType`. `value` is not null. */
export function widerType(
  dialect: 'postgres' | 'mysql',
  column: DeclaredColumn,
  schema: Schema,
  value: unknown,
): string | null {
  const { type } = column
  const otherKind = typeForOtherKind(dialect, column, schema, value)
  if (otherKind !== null) return otherKind
  if (Object.hasOwn(INTEGER_BITS, type)) {
    const limit = integerLimitOf(column)
    const isInteger = typeof value === 'bigint' || Number.isInteger(value)
    if (isInteger) return Number(value) >= limit || Number(value) < -limit ? 'BIGINT' : null
  }
  if (type === 'real' || type === 'float') {
    return schema.type === 'double' && !Object.is(Math.fround(Number(value)), value) ? 'DOUBLE PRECISION' : null
  }
  if (/^(?:time|datetime)/.test(type)) return widerTime(dialect, column, value)
  if (typeof value !== 'string') return null
  if (type === 'varchar' || type === 'character varying') return widerText(dialect, column, value)
  const isDecimal = schema.name === undefined || schema.name === LogicalType.decimal || schema.name === SqlType.decimal
  return isDecimal ? widerDecimal(dialect, column, value) : null
}

/** Databases convert between kinds without complaint: 2.5 to an integer, a timestamp to a date, or '007' to 7. */
function typeForOtherKind(dialect: string, column: DeclaredColumn, schema: Schema, value: unknown): string | null {
  const { type } = column
  const isPostgres = dialect === 'postgres'
  if (schema.type === 'string' && schema.name === undefined) {
    const pattern = TEXT_FORMS.find(([types]) => types.test(type))?.[1]
    return pattern?.test(value as string) === false ? (isPostgres ? 'TEXT' : 'LONGTEXT') : null
  }
  if (type === 'date') {
    const hasTimeOfDay = /\d[T ][\d:.]*[1-9]/.test(String(value instanceof Date ? value.toJSON() : value))
    return hasTimeOfDay ? (isPostgres ? 'TIMESTAMP' : 'DATETIME(6)') : null
  }
  if (schema.type === 'float' || schema.type === 'double') {
    if (!EXACT_TYPES.test(type) || column.fullType === 'numeric') return null
    const fits = !/[a-z]/i.test(String(value)) && widerDecimal(dialect, column, String(value)) === null
    return fits ? null : 'DOUBLE PRECISION'
  }
  return FLOAT_TYPES.test(type) ? exactTypeFor(dialect, type, String(value)) : null
}

/** null if a floating-point column returns the same digits. */
function exactTypeFor(dialect: string, type: string, text: string): string | null {
  if (!/^-?[\d.]+$/.test(text)) return null
  const digits = String(Decimal.of(text).trimmed().unscaled).replace('-', '').length
  if (digits <= (type.startsWith('double') ? 15 : 6)) return null
  return dialect === 'postgres' ? 'NUMERIC' : `DECIMAL(${MYSQL_MAX_PRECISION}, ${text.split('.')[1]?.length ?? 0})`
}

function integerLimitOf({ type, fullType }: DeclaredColumn): number {
  return 2 ** ((INTEGER_BITS[type] ?? 64) - (fullType.includes('unsigned') ? 0 : 1))
}

export function modifiersOf({ fullType }: DeclaredColumn): number[] {
  return /\((.*)\)/.exec(fullType)?.[1]!.split(',').map(Number) ?? []
}

export function fractionDigits(text: string): number {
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
  if (isInteger && fractionDigits(text) === 0 && Math.abs(Number(text)) < integerLimitOf(column)) return null
  const [precision, scale = 0] = isInteger ? [0] : modifiersOf(column)
  if (precision === undefined) return null
  const integerDigits = /^-?0*(\d*)/.exec(text)![1]!.length
  if (fractionDigits(text) <= scale && integerDigits <= precision - scale) return null
  return dialect === 'postgres'
    ? 'NUMERIC'
    : `DECIMAL(${MYSQL_MAX_PRECISION}, ${Math.max(scale, fractionDigits(text))})`
}
