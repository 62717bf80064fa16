import { SqlError } from '../errors.ts'
import type { Value } from '../language/syntax.ts'
import { define, type SqlFunction } from './define.ts'
import { jsonText, shortest } from './json.ts'
import { asText } from './text.ts'
import { isoTime, timeOf } from './times.ts'

/** Comparisons, and changes of the type. A text that is not a number becomes null. */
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
  'cast number': define(['any'], numberOf),
  'cast integer': define(['any'], (value) => {
    const number = numberOf(value)
    return typeof number === 'number' ? Math.trunc(number) : number
  }),
  'cast text': define(['any'], asText),
  'cast boolean': define(['any'], (value) => {
    if (typeof value === 'boolean') return value
    const text = asText(value).toLowerCase()
    return text === 'true' || text === '1' ? true : text === 'false' || text === '0' ? false : null
  }),
  'cast timestamp': define(['any'], (value) => {
    const ms = timeOf(value)
    return ms === null ? null : isoTime(ms)
  }),
}

function numberOf(value: Value): number | bigint | null {
  if (typeof value === 'number' || typeof value === 'bigint') return value
  if (typeof value === 'boolean') return value ? 1 : 0
  if (typeof value === 'string' && /^\s*-?\d+\s*$/.test(value)) return shortest(BigInt(value))
  const number = typeof value === 'string' && value.trim() !== '' ? Number(value) : Number.NaN
  return Number.isFinite(number) ? number : null
}

function isIn(value: Value, list: readonly Value[]): boolean | null {
  if (value === null) return null
  if (list.some((one) => one !== null && order(value, one) === 0)) return true
  return list.includes(null) ? null : false
}

/** Less than 0 if `left` comes first. */
export function order(left: Value, right: Value): number {
  if (typeof left !== typeof right && !(isNumber(left) && isNumber(right))) {
    throw new SqlError(
      `${described(left)} cannot be compared with ${described(right)}. Write for example cast(... as text)`,
    )
  }
  if (typeof left === 'object') return jsonText(left) === jsonText(right) ? 0 : 1
  return left! < right! ? -1 : left! > right! ? 1 : 0
}

export function isNumber(value: Value): value is number | bigint {
  return typeof value === 'number' || typeof value === 'bigint'
}

export function described(value: Value): string {
  if (typeof value === 'string') return `the text '${value.length > 40 ? `${value.slice(0, 40)}…` : value}'`
  if (isNumber(value)) return `the number ${value}`
  if (Array.isArray(value)) return 'a list'
  return typeof value === 'object' ? 'an object' : String(value)
}
