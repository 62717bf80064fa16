import { SqlError } from '../errors.ts'
import type { Value } from '../language/syntax.ts'
import { define, defineOpen, type SqlFunction } from './define.ts'
import { identityOf } from './json.ts'
import { compareNumbers, isNumber } from './numbers.ts'
import { Time, timeOf } from './time.ts'

/** Comparisons, and functions for null. */
export const otherFunctions: Readonly<Record<string, SqlFunction>> = {
  '=': define(['any', 'any'], (left, right) => order(left, right) === 0),
  '<>': define(['any', 'any'], (left, right) => order(left, right) !== 0),
  '<': define(['any', 'any'], (left, right) => order(left, right) < 0),
  '<=': define(['any', 'any'], (left, right) => order(left, right) <= 0),
  '>': define(['any', 'any'], (left, right) => order(left, right) > 0),
  '>=': define(['any', 'any'], (left, right) => order(left, right) >= 0),
  in: define(['any', 'any'], (value, ...list: readonly Value[]) => isIn(value, list), {
    isOpen: true,
    takesNull: true,
  }),
  not: define(['boolean'], (value) => !value),
  'is null': define(['any'], (value) => value === null, { takesNull: true }),
  coalesce: define(['any'], (...values) => (values as readonly Value[]).find((value) => value !== null) ?? null, {
    isOpen: true,
    takesNull: true,
  }),
  nullif: define(
    ['any', 'any'],
    (value, other) => (value !== null && other !== null && order(value, other) === 0 ? null : value),
    {
      takesNull: true,
    },
  ),
  greatest: defineOpen('any', (...values) => values.reduce((one, other) => (order(other, one) > 0 ? other : one))),
  least: defineOpen('any', (...values) => values.reduce((one, other) => (order(other, one) < 0 ? other : one))),
}

function isIn(value: Value, list: readonly Value[]): boolean | null {
  if (value === null) return null
  if (list.some((one) => one !== null && order(value, one) === 0)) return true
  return list.includes(null) ? null : false
}

/** Less than 0 if `left` comes first. JSON has no type for times, so two strings with times are compared as times. */
export function order(left: Value, right: Value): number {
  if (isNumber(left) && isNumber(right)) return compareNumbers(left, right)
  const isTime = left instanceof Time || right instanceof Time
  const times = isTime || (looksLikeDate(left) && looksLikeDate(right)) ? compareTimes(left, right) : null
  if (times !== null) return times
  // Some binary keys of a topic look like strings.
  if (Buffer.isBuffer(left) && isBytes(right)) return left.compare(Buffer.from(right))
  if (Buffer.isBuffer(right) && isBytes(left)) return Buffer.from(left).compare(right)
  if (isTime || typeof left !== typeof right || isNumber(left) || isNumber(right)) {
    const advice = isTime ? "Write a time like '2026-03-01 10:00:00'" : 'Write for example cast(... as text)'
    throw new SqlError(`${described(left)} cannot be compared with ${described(right)}. ${advice}`)
  }
  if (typeof left === 'object') return identityOf(left) === identityOf(right) ? 0 : 1
  return left < right! ? -1 : left > right! ? 1 : 0
}

function isBytes(value: Value): value is string | Buffer {
  return typeof value === 'string' || Buffer.isBuffer(value)
}

function looksLikeDate(value: Value): boolean {
  return typeof value === 'string' && value[4] === '-' && value[7] === '-'
}

/** null if one side is no time, or only one side is a time of day. A number counts as a timestamp in ms. */
function compareTimes(left: Value, right: Value): number | null {
  const [one, other] = [timeOf(left), timeOf(right)]
  if (one === null || other === null) return null
  const needsSameKind = one.kind === 'time' || other.kind === 'time' || isNumber(left) || isNumber(right)
  return needsSameKind && one.kind !== other.kind ? null : Math.sign(Number(one.nanos - other.nanos))
}

export function described(value: Value): string {
  if (typeof value === 'string') return `the text '${value.length > 40 ? `${value.slice(0, 40)}…` : value}'`
  if (isNumber(value)) return `the number ${String(value)}`
  if (value instanceof Time) return `the ${value.kind} ${String(value)}`
  if (Buffer.isBuffer(value)) return `${value.length} bytes`
  if (Array.isArray(value)) return 'a list'
  return typeof value === 'object' ? 'an object' : String(value)
}
