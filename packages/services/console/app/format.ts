/** Compact, human-readable numbers and times. The exact value belongs in the element's title. */
import { type Signal, signal } from '@preact/signals'
import type { Int64 } from '../src/api-types.ts'

const INTEGER_FORMAT = new Intl.NumberFormat('en', { maximumFractionDigits: 0 })
const SECOND = 1000
const MINUTE = 60 * SECOND
const HOUR = 60 * MINUTE
const DAY = 24 * HOUR
export const UNKNOWN = '–'
const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']

/** `1,819`, `86.1 M` */
export function formatCount(value: Int64 | number | null): string {
  if (value === null) return UNKNOWN
  const number = Number(value)
  if (number < 1e6) return INTEGER_FORMAT.format(number)
  const [size, unit] = number < 1e9 ? [1e6, 'M'] : number < 1e12 ? [1e9, 'B'] : [1e12, 'T']
  return `${toThreeDigits(number / size)} ${unit}`
}

export function formatExact(value: Int64 | number | null): string {
  return value === null ? 'unknown' : INTEGER_FORMAT.format(typeof value === 'number' ? value : BigInt(value))
}

export function formatExactBytes(value: Int64 | number | null): string {
  return value === null ? 'unknown' : `${formatExact(value)} bytes`
}

/** `9.8 GB` */
export function formatBytes(value: Int64 | number | null): string {
  if (value === null) return UNKNOWN
  let number = Number(value)
  const units = ['B', 'KB', 'MB', 'GB', 'TB', 'PB']
  let unit = 0
  for (; number >= 999.5 && unit < units.length - 1; unit++) number /= 1000
  return `${unit === 0 ? number : toThreeDigits(number)} ${units[unit]!}`
}

/** `0.3`, `142` */
export function formatRate(perSecond: number | null): string {
  if (perSecond === null) return UNKNOWN
  if (perSecond === 0) return '0'
  return perSecond < 0.05 ? '<0.1' : perSecond < 10 ? toThreeDigits(perSecond) : formatCount(perSecond)
}

/** `0.4 s`, `38 s`, `5 min`, `7 days` */
export function formatDuration(ms: number | null): string {
  if (ms === null) return UNKNOWN
  if (ms < 10 * SECOND) return `${(ms / SECOND).toFixed(1).replace('.0', '')} s`
  if (ms === MINUTE) return '1 min'
  if (ms === HOUR) return '1 h'
  if (ms === DAY) return '1 day'
  if (ms < 2 * MINUTE) return `${Math.round(ms / SECOND)} s`
  if (ms < 2 * HOUR) return `${Math.round(ms / MINUTE)} min`
  if (ms < 2 * DAY) return `${Math.round(ms / HOUR)} h`
  return `${INTEGER_FORMAT.format(Math.round(ms / DAY))} days`
}

/** `9 min 12.31 s`, `1 day 2 h` */
export function formatExactDuration(ms: number | null): string {
  if (ms === null) return 'unknown'
  const whole = Math.round(ms)
  const [days, hours, minutes] = [whole / DAY, (whole % DAY) / HOUR, (whole % HOUR) / MINUTE].map(Math.floor)
  const parts = [plural(days!, 'day'), `${hours!} h`, `${minutes!} min`, `${(whole % MINUTE) / SECOND} s`]
  return parts.filter((part) => !part.startsWith('0 ')).join(' ') || '0 s'
}

export function formatAgo(time: number | null, now: number): string {
  if (time === null) return UNKNOWN
  return now - time < 3 * SECOND ? 'now' : `${formatDuration(Math.max(0, now - time)).replace(/\.\d/, '')} ago`
}

/** True if the pages show times in UTC. Otherwise they use the zone of the browser. */
export const isUtc: Signal<boolean> = signal(false)

/** The selected time zone's offset from UTC at this time. */
export function zoneOffsetMs(time: number): number {
  return isUtc.value ? 0 : -new Date(time).getTimezoneOffset() * MINUTE
}

/** A date whose UTC fields are those of the chosen zone. */
function inZone(time: number): Date {
  return new Date(time + zoneOffsetMs(time))
}

/** `2026-02-14T12:03:44`, the value format of a date-time input. */
export function toDateTimeInput(time: number): string {
  return inZone(time).toISOString().slice(0, 19)
}

/** The inverse of `toDateTimeInput`. NaN for invalid input. */
export function parseDateTimeInput(text: string): number {
  return new Date(isUtc.value ? `${text}Z` : text).getTime()
}

/** `12:03`, or `12:03:44` */
export function timeOfDay(time: number, hasSeconds = false): string {
  return inZone(time)
    .toUTCString()
    .slice(-12, hasSeconds ? -4 : -7)
}

/** `12:03:44.300`, or `14 Feb 12:03:44` if it was not today. */
export function formatTimestamp(time: number | null): string {
  if (time === null) return UNKNOWN
  const date = inZone(time)
  // A record's timestamp can exceed the range of `Date`.
  if (Number.isNaN(date.getTime())) return String(time)
  const clock = timeOfDay(time, true)
  if (Math.floor(date.getTime() / DAY) !== Math.floor(inZone(Date.now()).getTime() / DAY)) {
    return `${formatDay(time)} ${clock}`
  }
  return `${clock}.${String(date.getUTCMilliseconds()).padStart(3, '0')}`
}

/** The number of characters that a column needs for `formatTimestamp` of all these times. */
export function timestampChars(times: readonly (number | null)[]): number {
  const known = times.filter((time) => time !== null).sort((a, b) => a - b)
  const longest = Math.max(formatTimestamp(known[0] ?? null).length, formatTimestamp(known.at(-1) ?? null).length)
  // A time between the extremes can have one more digit in its day.
  return Math.max('14 Feb 12:03:44'.length, longest) + 1
}

/** `14 Feb`, with the year if it is not this one. */
export function formatDay(time: number): string {
  const date = inZone(time)
  const year = date.getUTCFullYear() === inZone(Date.now()).getUTCFullYear() ? '' : ` ${date.getUTCFullYear()}`
  return `${date.getUTCDate()} ${MONTHS[date.getUTCMonth()]!}${year}`
}

export function plural(amount: number, singular: string, many: string = `${singular}s`): string {
  return `${formatCount(amount)} ${amount === 1 ? singular : many}`
}

/** Rounds to three significant digits: `1.71`, `86.1`, `248`. */
function toThreeDigits(value: number): string {
  const digits = value < 9.995 ? (value < 1 ? 1 : 2) : value < 99.95 ? 1 : 0
  return value
    .toFixed(digits)
    .replace(/(\.\d)0$/, '$1')
    .replace(/\.0$/, '')
}

export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}
