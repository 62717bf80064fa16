/** The calendar fields that pattern letters stand for, in Java's US locale. A `Date` holds a local time as UTC. */
import { DAY_MS } from './time-zone.ts'

/** Field values by pattern letter. */
export type Fields = Partial<Record<string, number>>

export const FIELD_GETTERS: Readonly<Record<string, (date: Date) => number>> = {
  G: (date) => Number(date.getUTCFullYear() > 0),
  // The year of the era: the ISO year 0 is 1 BC.
  y: (date) => Math.max(date.getUTCFullYear(), 1 - date.getUTCFullYear()),
  Y: (date) => endOfWeek(date).getUTCFullYear(),
  M: (date) => date.getUTCMonth() + 1,
  w: (date) => Math.ceil(dayOfYear(endOfWeek(date)) / 7),
  D: dayOfYear,
  d: (date) => date.getUTCDate(),
  E: (date) => date.getUTCDay(),
  e: (date) => date.getUTCDay() + 1,
  u: (date) => date.getUTCDay() || 7,
  a: (date) => Number(date.getUTCHours() >= 12),
  H: (date) => date.getUTCHours(),
  k: (date) => date.getUTCHours() || 24,
  K: (date) => date.getUTCHours() % 12,
  h: (date) => date.getUTCHours() % 12 || 12,
  m: (date) => date.getUTCMinutes(),
  s: (date) => date.getUTCSeconds(),
}

/** Indexed by the value of the field. */
export const FIELD_VALUE_NAMES: Readonly<Record<string, readonly string[]>> = {
  G: ['BC', 'AD'],
  M: ['', ...'January February March April May June July August September October November December'.split(' ')],
  E: 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' '),
  a: ['AM', 'PM'],
}

/** These must read back unchanged, which rejects February 30 and minute 60. */
const ROUND_TRIP_FIELDS = Array.from('YMwDdHkKms')

/** The local time in milliseconds, or null if the fields are invalid. Missing fields are those of 1970-01-01 00:00. */
export function resolveFields(fields: Fields): number | null {
  const { a = 0, h = 0, K = h % 12, k = K + 12 * a, H = k % 24, m = 0, s = 0 } = fields
  const date = new Date(resolveDay(fields) + ((H * 60 + m) * 60 + s) * 1000)
  const isValid = ROUND_TRIP_FIELDS.every(
    (letter) => fields[letter] === undefined || fields[letter] === FIELD_GETTERS[letter]!(date),
  )
  return isValid && h <= 12 && !Number.isNaN(date.getTime()) ? date.getTime() : null
}

function resolveDay(fields: Fields): number {
  const { G, Y, y = Y ?? 1970, M = 1, w, D, d, e = 1, u = e - 1, E = u % 7 } = fields
  const year = G === 0 ? 1 - y : y
  if (D !== undefined) return midnight(year, 1, D)
  if (d !== undefined || w === undefined) return midnight(year, M, d ?? 1)
  const firstSunday = 1 - new Date(midnight(year, 1, 1)).getUTCDay()
  return midnight(year, 1, firstSunday + 7 * (w - 1) + E)
}

/** `Date.UTC` would move the years 0 to 99 into the 20th century. */
function midnight(year: number, month: number, day: number): number {
  return new Date(0).setUTCFullYear(year, month - 1, day)
}

function dayOfYear(date: Date): number {
  return Math.floor((date.getTime() - midnight(date.getUTCFullYear(), 1, 0)) / DAY_MS)
}

/** Week 1 contains January 1, so a week belongs to the year of its Saturday. */
function endOfWeek(date: Date): Date {
  return new Date(date.getTime() + (6 - date.getUTCDay()) * DAY_MS)
}
