import { SqlError } from '../errors.ts'
import { unitMs } from '../language/durations.ts'
import { define, type SqlFunction } from './define.ts'

/**
 * Times are strings such as `2026-02-14T08:00:00.000Z`, as in JSON. So they can be compared and stored like all others.
 */
export const timeFunctions: Readonly<Record<string, SqlFunction>> = {
  'add time': define(['time', 'number'], (time, ms) => isoTime(Number(time) + Number(ms))),
  date_trunc: define(['text', 'time'], truncated),
  date_part: define(['text', 'time'], part),
  date_diff: define(['text', 'time', 'time'], (unit, from, to) => {
    const ms = unitMs(unit)
    if (ms === undefined) throw new SqlError(`date_diff does not know the unit '${unit}'. ${UNITS}`)
    return Math.trunc((to - from) / ms)
  }),
}

const UNITS = "Write for example 'second', 'minute', 'hour' or 'day'"

export function isoTime(ms: number): string | null {
  const date = new Date(ms)
  return Number.isNaN(date.getTime()) ? null : date.toISOString()
}

/** Reads a time in the form of JSON, or ms since 1970. Without a time zone, it is in UTC. null if it is not a time. */
export function timeOf(value: unknown): number | null {
  if (typeof value === 'number' || typeof value === 'bigint') return Number(value)
  if (typeof value !== 'string' || !/^\d{4}-\d\d/.test(value)) return null
  const text = value.replace(' ', 'T')
  const ms = Date.parse(/T.*\d$/.test(text) && !/[+-]\d\d:?\d\d$/.test(text) ? `${text}Z` : text)
  return Number.isNaN(ms) ? null : ms
}

const LENGTHS: Readonly<Record<string, number>> = { year: 4, month: 7, day: 10, hour: 13, minute: 16, second: 19 }

function truncated(unit: string, time: number): string | null {
  const iso = isoTime(time)
  if (iso === null) return null
  if (unit.toLowerCase() === 'week') {
    const sinceMonday = (new Date(time).getUTCDay() + 6) % 7
    return truncated('day', time - sinceMonday * 86_400_000)
  }
  const length = Object.hasOwn(LENGTHS, unit.toLowerCase()) ? LENGTHS[unit.toLowerCase()] : undefined
  if (length === undefined) throw new SqlError(`date_trunc does not know the unit '${unit}'. ${UNITS}`)
  return iso.slice(0, length) + '0000-01-01T00:00:00.000Z'.slice(length)
}

const PARTS: Readonly<Record<string, (date: Date) => number>> = {
  year: (date) => date.getUTCFullYear(),
  month: (date) => date.getUTCMonth() + 1,
  day: (date) => date.getUTCDate(),
  /** Sunday is 0. */
  dow: (date) => date.getUTCDay(),
  hour: (date) => date.getUTCHours(),
  minute: (date) => date.getUTCMinutes(),
  second: (date) => date.getUTCSeconds(),
  /** Seconds since 1970. */
  epoch: (date) => date.getTime() / 1000,
}

function part(unit: string, time: number): number {
  const read = Object.hasOwn(PARTS, unit.toLowerCase()) ? PARTS[unit.toLowerCase()] : undefined
  if (read === undefined)
    throw new SqlError(`date_part does not know '${unit}'. It knows ${Object.keys(PARTS).join(', ')}`)
  return read(new Date(time))
}
