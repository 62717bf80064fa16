/** Coerces values to SQL types. */

import { Decimal, setField } from '@ottla/base'
import { MASKED } from '@ottla/schema'
import { readVariableDecimal } from '@ottla/schema/type-mapping'
import { BadRecord, SqlError } from '../errors.ts'
import { describeValue } from '../functions/comparisons.ts'
import type { Numeric } from '../functions/define.ts'
import { isNumber, roundTo, simplify, withSqlErrors } from '../functions/numbers.ts'
import { asText } from '../functions/text.ts'
import { DAY_MS, parseDatabaseTime, Time, timeOf } from '../functions/time.ts'
import type { Value } from '../language/syntax.ts'
import { LossError } from '../losses.ts'
import { isObject, type JsonObject } from '../plan/row.ts'
import { digitsOf, type Field, type SqlType, STRING, typeText } from './type.ts'

/** Replaces a format's own representation of a value. It is applied at every level that may need a conversion. */
export type Unwrap = (value: Value, type: SqlType, path: string) => Value

/** Accepts numeric strings as numbers, JSON as a string, and a mask as any type. Throws BadRecord. */
export function coerce(given: Value, type: SqlType, path: string, unwrap?: Unwrap): Value {
  if (isExactPrimitive(given, type)) return given
  const value = unwrap === undefined ? given : unwrap(given, type, path)
  if (value === null || value === MASKED) return value
  try {
    const result = convert(value, type, path, unwrap)
    if (result !== null) return result
  } catch (error) {
    // For example, a number has too many digits.
    if (
      error instanceof BadRecord ||
      error instanceof LossError ||
      !(error instanceof SqlError || error instanceof RangeError)
    ) {
      throw error
    }
  }
  throw new BadRecord(`${path} is ${describeValue(value)}, which is not a valid ${typeText(type)}`)
}

function isExactPrimitive(value: Value, { kind }: SqlType): boolean {
  if (typeof value === 'string') return kind === 'STRING'
  if (typeof value !== 'number') return false
  return (
    kind === 'DOUBLE' || (kind === 'BIGINT' ? Number.isSafeInteger(value) : kind === 'INTEGER' && (value | 0) === value)
  )
}

/** Coerces an object's fields, matching names case-insensitively. Missing fields become null. */
export function coerceFields(value: JsonObject, fields: readonly Field[], path = '', unwrap?: Unwrap): JsonObject {
  const positions = positionsOf(fields, Object.keys(value))
  const values = Object.values(value)
  const result: Record<string, Value> = {}
  for (let at = 0; at < fields.length; at++) {
    const { name, type } = fields[at]!
    const position = positions[at]
    setField(
      result,
      name,
      coerce(position === undefined ? null : (values[position] ?? null), type, path + name, unwrap),
    )
  }
  return result
}

type Positions = readonly (number | undefined)[]

/** The total length of the names that a list of fields remembers. */
const MAX_MATCH_LENGTH = 4096
const lastMatches = new WeakMap<
  readonly Field[],
  { readonly names: readonly string[]; readonly positions: Positions }
>()

/** The index of each field in `names`. Consecutive records usually have the same names, so the last result is kept. */
function positionsOf(fields: readonly Field[], names: readonly string[]): Positions {
  const last = lastMatches.get(fields)
  if (last?.names.length === names.length && last.names.every((name, index) => name === names[index])) {
    return last.positions
  }
  const exact = new Map<string, number>()
  const similar = new Map<string, number>()
  let length = 0
  for (const [at, name] of names.entries()) {
    exact.set(name, at)
    similar.set(upperCase(name), at)
    length += name.length
  }
  const positions = fields.map(({ name }) => exact.get(name) ?? similar.get(upperCase(name)))
  if (length <= MAX_MATCH_LENGTH) lastMatches.set(fields, { names, positions })
  return positions
}

const MAX_CACHED_NAMES = 10_000
const MAX_CACHED_NAME_LENGTH = 100
const upperCaseNames = new Map<string, string>()

/** Cached, because records repeat their field names, and `toUpperCase` creates a string that must be hashed again. */
function upperCase(name: string): string {
  const cached = upperCaseNames.get(name)
  if (cached !== undefined) return cached
  const upper = name.toUpperCase()
  if (upperCaseNames.size >= MAX_CACHED_NAMES) upperCaseNames.clear()
  if (name.length <= MAX_CACHED_NAME_LENGTH) upperCaseNames.set(name, upper)
  return upper
}

function convert(value: Exclude<Value, null>, type: SqlType, path: string, unwrap?: Unwrap): Value {
  switch (type.kind) {
    case 'ANY':
      return value
    case 'BOOLEAN':
      return typeof value === 'boolean' ? value : null
    case 'STRING':
      return Buffer.isBuffer(value) ? value.toString('base64') : asText(value)
    case 'INTEGER':
    case 'BIGINT':
      return integerOf(value, type.kind === 'INTEGER' ? 2 ** 31 : 2 ** 63)
    case 'DOUBLE': {
      const number = isNotFinite(value) ? value : numberOf(value)
      return number === null ? null : Number(number)
    }
    case 'DECIMAL':
      return decimalOf(numberOf(value), type.precision, type.scale)
    case 'BYTES':
      return bytesOf(value)
    case 'DATE':
      return timeAs(isNumber(value) ? Number(value) * DAY_MS : value, 'date')
    case 'TIME':
      return timeAs(value, 'time')
    case 'TIMESTAMP':
      return timeAs(value, 'timestamp')
    case 'ARRAY':
      return Array.isArray(value)
        ? value.map((value: Value) => coerce(value, type.item, `an item of ${path}`, unwrap))
        : null
    case 'MAP': {
      const entries = mapEntries(value, unwrap)
      return (
        entries &&
        Object.fromEntries(entries.map(([key, item]) => [key, coerce(item, type.item, `a value of ${path}`, unwrap)]))
      )
    }
    case 'STRUCT':
      if (!isObject(value)) return null
      return type.isOpen === true ? value : coerceFields(value, type.fields, `${path}->`, unwrap)
  }
}

/** ksqlDB and Kafka Connect write a map as a list of `key` and `value` pairs. */
function mapEntries(value: Value, unwrap: Unwrap = (key) => key): [string, Value][] | null {
  if (isObject(value)) return Object.entries(value)
  const isEntry = (item: Value): item is JsonObject => isObject(item) && Object.hasOwn(item, 'key')
  if (!Array.isArray(value) || !value.every(isEntry)) return null
  return value.map((entry) => [asText(unwrap(entry['key']!, STRING, 'a map key')), entry['value'] ?? null])
}

export function isNotFinite(value: Value): boolean {
  return value === 'NaN' || value === 'Infinity' || value === '-Infinity'
}

/** Converts a number, a numeric string, Debezium's decimal struct or a time (as ms). Returns null for other values. */
export function numberOf(value: Value): Numeric | null {
  if (isNumber(value)) return value
  if (value instanceof Time) return simplify(new Decimal(value.nanos, 6))
  if (isObject(value)) return withSqlErrors(() => readVariableDecimal(value))
  const isNumeric = typeof value === 'string' && /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i.test(value.trim())
  return isNumeric ? withSqlErrors(() => simplify(Decimal.of(value.trim()))) : null
}

/** True if `coerce` would round this value itself, as opposed to its items or fields. */
export function losesDigits(value: Value, type: SqlType): boolean {
  if (value === null || Number.isInteger(value)) return false
  if (type.kind === 'DOUBLE') return isInexactAsDouble(value)
  const scale = digitsOf(type)?.[1]
  if (scale === undefined || (value instanceof Decimal && value.scale <= scale)) return false
  try {
    return Decimal.of(numberOf(value) ?? 0).trimmed().scale > scale
  } catch {
    // `coerce` rejects this value.
    return false
  }
}

/** Choosing `DOUBLE` accepts approximate fractions, but not that two 64-bit ids become equal. */
function isInexactAsDouble(value: Value): boolean {
  const integer = typeof value === 'string' && /^-?\d{16,300}$/.test(value) ? BigInt(value) : value
  if (typeof integer !== 'bigint') return false
  const double = Number(integer)
  return (
    !Number.isFinite(double) || (BigInt(double) !== integer && Decimal.of(double).compare(Decimal.of(integer)) !== 0)
  )
}

/** Reports each value that `coerce` would round. */
export function reportingRounding(onRounded: (problem: string) => void, unwrap?: Unwrap): Unwrap {
  return (given, type, path) => {
    const value = unwrap === undefined ? given : unwrap(given, type, path)
    if (losesDigits(value, type)) {
      onRounded(`${path} has more ${type.kind === 'DOUBLE' ? '' : 'fractional '}digits than ${typeText(type)}`)
    }
    return value
  }
}

function integerOf(value: Value, limit: number): Value {
  const number = numberOf(value)
  const whole = number === null ? null : roundTo(number, 0, 'down')
  if (whole === null || (typeof whole === 'number' && !Number.isFinite(whole))) return null
  if ((whole as number) < -limit || (whole as number) >= limit) return null
  // Otherwise it would be treated as floating-point.
  return typeof whole === 'number' && !Number.isSafeInteger(whole) ? BigInt(whole) : whole
}

function decimalOf(number: Numeric | null, precision: number | undefined, scale = 0): Value {
  if (number === null || precision === undefined) return number
  const result = withSqlErrors(() => Decimal.of(number).withScale(scale, 'half up'))
  return result.precision <= precision ? result : null
}

function bytesOf(value: Value): Value {
  if (Buffer.isBuffer(value)) return value
  const text = isObject(value) ? value['base64'] : value
  return typeof text === 'string' && /^[\w+/-]*={0,2}$/.test(text) ? Buffer.from(text, 'base64') : null
}

function timeAs(value: Value, kind: Time['kind']): Value {
  const time = timeOf(value) ?? (typeof value === 'string' ? parseDatabaseTime(value, kind) : null)
  // A database's time can be 24:00:00 or a duration, which must not wrap around.
  if (time?.kind === 'time' && kind === 'time') return time
  return time === null || (time.kind === 'time' && kind !== 'time') ? null : time.as(kind)
}
