/** Type casts. */
import { SqlError } from '../errors.ts'
import type { Value } from '../language/syntax.ts'
import { isObject } from '../plan/row.ts'
import { coerce, isNotFinite, numberOf } from '../types/coerce.ts'
import { ANY, findByName, isNested, isNumeric, isTime, itemOf, type SqlType, typeText } from '../types/type.ts'
import { describeValue } from './comparisons.ts'
import { isNumber } from './numbers.ts'
import { asText } from './text.ts'
import { Time, timeOf } from './time.ts'
import { WorkLimitError } from './work.ts'

type Cast = (value: Value, from: SqlType, to: SqlType) => Value

/** Throws SqlError if the value, or one of its items, cannot be converted. */
export function cast(value: Value, from: SqlType, to: SqlType): Value {
  const result = convert(value, from, to, cast)
  if (result !== null || value === null) return result
  throw new SqlError(
    `${describeValue(value)} cannot be cast to ${typeText(to).toLowerCase()}. To get null for such values, use try_cast`,
  )
}

/** A value or item that cannot be converted becomes null. */
export function tryCast(value: Value, from: SqlType, to: SqlType): Value {
  try {
    return convert(value, from, to, tryCast)
  } catch (error) {
    if (!(error instanceof SqlError) || error instanceof WorkLimitError) throw error
    return null
  }
}

/** Returns null for a value of another form. Throws SqlError if a number is too large for the type. */
function convert(value: Value, from: SqlType, to: SqlType, castItem: Cast): Value {
  if (value === null) return null
  if (to.kind === 'DOUBLE' && isNotFinite(value)) return Number(value)
  if (isNumeric(to)) return castToNumber(typeof value === 'boolean' ? Number(value) : numberOf(value), to)
  if (isTime(to)) {
    const time = timeOf(value)
    return time === null || (time.kind === 'time' && to.kind !== 'TIME') ? null : coerce(time, to, '')
  }
  if (to.kind === 'STRING') return shortTextOf(value, from)
  if (to.kind === 'BOOLEAN') return booleanOf(value)
  if (to.kind === 'ARRAY') {
    return Array.isArray(value) ? value.map((value: Value) => castItem(value, itemOf(from), to.item)) : null
  }
  if (to.kind === 'BYTES') return Buffer.isBuffer(value) ? value : null
  if (!isObject(value)) return null
  const entries = Object.entries(value)
  if (to.kind !== 'STRUCT') {
    return Object.fromEntries(entries.map(([key, item]) => [key, castItem(item, itemOf(from), itemOf(to))]))
  }
  const given = entries.map(([name, item]) => ({ name, item }))
  const fields = from.kind === 'STRUCT' ? from.fields : []
  return Object.fromEntries(
    to.fields.map(({ name, type }) => [
      name,
      castItem(findByName(given, name)?.item ?? null, findByName(fields, name)?.type ?? ANY, type),
    ]),
  )
}

/** Throws SqlError for a cast to or from a nested type or bytes that would fail for every value. */
export function checkCast(from: SqlType, to: SqlType, position: number): void {
  const shapeOf = (type: SqlType): string =>
    type.kind === 'ARRAY' || type.kind === 'BYTES' ? type.kind : isNested(type) ? 'object' : 'scalar'
  if (from.kind === 'ANY' || to.kind === 'STRING' || shapeOf(from) === shapeOf(to)) return
  const advice = to.kind === 'BYTES' ? '. Use to_bytes' : '. To parse JSON, use json_items or json_records'
  throw new SqlError(
    `${typeText(from)} cannot be cast to ${typeText(to)}${from.kind === 'STRING' ? advice : ''}`,
    position,
  )
}

function castToNumber(value: Value, to: SqlType): Value {
  try {
    return coerce(value, to, '')
  } catch {
    throw new SqlError(`${describeValue(value)} is out of range for ${typeText(to).toLowerCase()}`)
  }
}

function booleanOf(value: Value): boolean | null {
  const text = asText(value).toLowerCase()
  return ['true', 'yes', '1'].includes(text) ? true : ['false', 'no', '0'].includes(text) ? false : null
}

/** Formats values as ksqlDB does, following Java's `toString`. */
export function textOf(value: Value, from: SqlType): string {
  if (value instanceof Time) return String(value).replace(/Z$/, '')
  if (from.kind === 'DOUBLE' && typeof value === 'number') return doubleText(value)
  if (from.kind === 'DECIMAL' && from.precision !== undefined && isNumber(value)) return asText(coerce(value, from, ''))
  return asText(value)
}

/** Also omits the zero fraction and zero seconds of a time of day, as Java's `LocalTime` does. */
function shortTextOf(value: Value, from: SqlType): string {
  const text = textOf(value, from)
  return value instanceof Time && value.kind === 'time' ? text.replace(/(?::00)?\.000$/, '') : text
}

function doubleText(value: number): string {
  if (!Number.isFinite(value)) return String(value)
  const size = Math.abs(value)
  const [digits, exponent] = (size === 0 || (size >= 1e-3 && size < 1e7) ? String(value) : value.toExponential()).split(
    'e',
  )
  return `${digits}${digits!.includes('.') ? '' : '.0'}${exponent === undefined ? '' : `E${Number(exponent)}`}`
}
