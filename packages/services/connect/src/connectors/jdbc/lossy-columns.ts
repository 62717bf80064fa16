/**
 * Finds the values that a column would accept but change, and for which the sink does not widen it. Another notation
 * of the same value, such as normalized JSON or a padded `char`, is no change.
 */
import { Decimal } from '@ottla/base'
import { LogicalType, type Schema } from '../../data/schema.ts'
import { type DeclaredColumn, SqlType } from './database.ts'
import { EXACT_TYPES, FLOAT_TYPES, fractionDigits, modifiersOf, widerType } from './widening.ts'

const MAX_TIME_DIGITS = 6
const MAX_FLOAT_DIGITS = 9
const NUMBER = /^-?\d+(?:\.\d+)?(?:e[+-]?\d{1,3})?$/i
const MONEY_SCALE = 2
const MAX_NAME_BYTES = 63
/** An offset or a zone name after a time. Sessions are in UTC, so a column without a zone loses only other zones. */
const ZONE_SUFFIX = /:[\d.]+ ?(?:[AP]M ?)?([+-][\d:]+|[a-z][\w/+-]*)$/i
const HARMLESS_SUFFIX = /^(?:[+-][0:]+|Z|UTC|GMT|BC|[AP]M)$/i

type Rule = (text: string, column: DeclaredColumn, schema: Schema) => boolean

/** By column type. */
const RULES: ReadonlyMap<string, Rule> = new Map<string, Rule>([
  ['real', roundsFloat],
  ['float', roundsFloat],
  ['double', roundsFloat],
  ['double precision', roundsFloat],
  ['time without time zone', changesTime],
  ['time with time zone', changesTime],
  ['timestamp without time zone', changesTime],
  ['timestamp with time zone', changesTime],
  ['time', changesTime],
  ['datetime', changesTime],
  ['timestamp', changesTime],
  ['interval', (text, column) => fractionDigits(text) > (modifiersOf(column)[0] ?? MAX_TIME_DIGITS)],
  ['money', (text) => exceedsScale(text, MONEY_SCALE)],
  ['name', (text) => Buffer.byteLength(text) > MAX_NAME_BYTES],
  // MySQL adds a century to a short year, and takes a number as the index of a label.
  ['year', (text) => !/^(?:0|\d{4})$/.test(text)],
  ['enum', isLabelIndex],
  ['set', isLabelIndex],
])

export function changesValue(column: DeclaredColumn, schema: Schema, value: unknown): boolean {
  if (Array.isArray(value)) {
    return column.type.endsWith('[]') && value.some((item) => changesElement(column, schema.items!, item))
  }
  if (typeof value !== 'string' && typeof value !== 'number' && typeof value !== 'bigint') return false
  return RULES.get(column.type)?.(String(value), column, schema) === true
}

/** Whether the column has too few digits for a number or a time. Other conversions are left to the database. */
export function roundsValue(column: DeclaredColumn, schema: Schema | null, value: unknown): boolean {
  if (EXACT_TYPES.test(column.type) || FLOAT_TYPES.test(column.type)) {
    const isFloat = typeof value === 'number' && schema?.type === 'float'
    const text = isFloat ? shortestFloat(value) : String(value)
    return NUMBER.test(text) && roundsNumber(column, text, typeof value === 'number')
  }
  const time = value instanceof Date ? value.toJSON() : value
  if (!/^(?:date|time)/.test(column.type) || typeof time !== 'string') return false
  if (column.type === 'date') return schema?.name !== LogicalType.date && /\d[T ][\d:.]*[1-9]/.test(time)
  // Only PostgreSQL's types mention a zone, and have microseconds by default.
  return fractionDigits(time) > (modifiersOf(column)[0] ?? (column.type.endsWith('zone') ? MAX_TIME_DIGITS : 0))
}

function roundsNumber(column: DeclaredColumn, text: string, isDouble: boolean): boolean {
  const exact = Decimal.of(text).trimmed()
  if (EXACT_TYPES.test(column.type)) return column.fullType !== 'numeric' && exact.scale > (modifiersOf(column)[1] ?? 0)
  const number = Number(text)
  if (isDouble && Math.fround(number) === number) return false
  const stored = column.type.startsWith('double') ? String(number) : shortestFloat(number)
  return NUMBER.test(stored) && String(Decimal.of(stored).trimmed()) !== String(exact)
}

/** The digits that a single-precision column returns for a number. */
function shortestFloat(value: number): string {
  const float = Math.fround(value)
  let digits = 1
  while (digits < MAX_FLOAT_DIGITS && Math.fround(Number(float.toPrecision(digits))) !== float) digits++
  return float.toPrecision(digits)
}

/** Only PostgreSQL has arrays, and they are never widened. */
function changesElement(array: DeclaredColumn, schema: Schema, value: unknown): boolean {
  if (value === null || Array.isArray(value)) return changesValue(array, schema, value)
  const column = { ...array, type: array.type.replace('[]', ''), fullType: array.fullType.replace('[]', '') }
  return widerType('postgres', column, schema, value) !== null || changesValue(column, schema, value)
}

function roundsFloat(text: string, column: DeclaredColumn, schema: Schema): boolean {
  // MySQL's FLOAT(M, D) and DOUBLE(M, D) round to D digits.
  const [, scale] = modifiersOf(column)
  if (scale !== undefined && exceedsScale(text, scale, schema.type === 'float' ? Math.fround : Number)) return true
  if (schema.type !== 'string' || schema.name !== undefined) return false
  const isShortestDouble = column.type.startsWith('double') && String(Number(text)) === text
  return !isShortestDouble && widerType('postgres', column, { ...schema, name: SqlType.decimal }, text) !== null
}

function exceedsScale(text: string, scale: number, round: (value: number) => number = Number): boolean {
  const value = Number(text)
  return Number.isFinite(value) && round(Number(value.toFixed(scale))) !== round(value)
}

/** The sink formats values of temporal types itself. */
function changesTime(text: string, { hasZone }: DeclaredColumn, schema: Schema): boolean {
  if (schema.name !== undefined) return false
  const zone = hasZone ? undefined : ZONE_SUFFIX.exec(text)?.[1]
  return fractionDigits(text) > MAX_TIME_DIGITS || (zone !== undefined && !HARMLESS_SUFFIX.test(zone))
}

function isLabelIndex(text: string, { fullType }: DeclaredColumn, schema: Schema): boolean {
  return schema.type !== 'string' || (/^\d+$/.test(text) && !fullType.includes(`'${text}'`))
}
