/**
 * A column converts a text key to its own type, so that 42, 042, 42.0 and 4.2e1 would all replace or delete one row.
 * Each value therefore has one permitted form: the text in which the column returns it.
 */
import { Decimal } from '@ottla/base'
import { LogicalType } from '../../data/schema.ts'
import { type DeclaredColumn, SqlType } from './database.ts'
import type { Cell } from './sink-row.ts'
import { EXACT_TYPES, FLOAT_TYPES, modifiersOf } from './widening.ts'

const DECIMAL = /^(?!-0(?:\.0*)?$)-?(?:0|[1-9]\d*)(?:\.(\d+))?$/
/** The text that a numeric column of SQLite converts. It stores other text unchanged. */
const SQLITE_NUMBER = /^\s*[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?\s*$/i
/** By column type. */
const TEXT_FORMS: ReadonlyMap<string, RegExp> = new Map([
  ['uuid', /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/],
  ['boolean', /^(?:true|false)$/],
  ['date', /^\d{4}-\d\d-\d\d$/],
])
/** Their strings stand for a typed value, and the sink or its source has formatted them. */
const TYPED_STRINGS: ReadonlySet<unknown> = new Set([LogicalType.decimal, ...Object.values(SqlType)])

/** Whether the column would treat this key as equal to a different one. */
export function mergesKeys(column: DeclaredColumn, { schema, value }: Cell, isSqlite: boolean): boolean {
  if (TYPED_STRINGS.has(schema?.name)) return false
  if (isSqlite) {
    const mayChange = typeof value === 'string' || typeof value === 'bigint' || value instanceof Decimal
    return mayChange && sqliteChanges(column.type, String(value))
  }
  if (typeof value !== 'string') return false
  if (FLOAT_TYPES.test(column.type)) return String(Number(value)) !== value
  if (!EXACT_TYPES.test(column.type)) return TEXT_FORMS.get(column.type)?.test(value) === false
  const match = DECIMAL.exec(value)
  if (match === null) return true
  const fraction = match[1] ?? ''
  return column.fullType === 'numeric' ? fraction.endsWith('0') : fraction.length !== (modifiersOf(column)[1] ?? 0)
}

/** Follows SQLite's rules for type affinity, under which even DATE and UUID are numeric. */
function sqliteChanges(type: string, text: string): boolean {
  const isInteger = /INT/i.test(type)
  if ((!isInteger && /^$|CHAR|CLOB|TEXT|BLOB/i.test(type)) || !SQLITE_NUMBER.test(text)) return false
  const storesIntegers = isInteger || !/REAL|FLOA|DOUB/i.test(type)
  const integer = storesIntegers && /^-?\d{1,19}$/.test(text) ? BigInt(text) : null
  return String(integer !== null && integer === BigInt.asIntN(64, integer) ? integer : Number(text)) !== text
}
