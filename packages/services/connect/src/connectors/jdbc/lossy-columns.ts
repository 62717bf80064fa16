/**
 * Finds the values that a column would accept but change, and for which the sink does not widen it. Another notation
 * of the same value, such as normalized JSON or a padded `char`, is no change.
 */
import type { Schema } from '../../data/schema.ts'
import { type DeclaredColumn, SqlType } from './database.ts'
import { fractionDigits, modifiersOf, widerType } from './widening.ts'

const MAX_TIME_DIGITS = 6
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
