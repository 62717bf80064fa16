/** Reads the times that PostgreSQL writes with `DateStyle` ISO and `IntervalStyle` iso_8601, in µs. */
import { DataError } from '../../errors.ts'

const SECOND_US = 1_000_000n
export const DAY_US: bigint = 86_400n * SECOND_US
/** 365.25 / 12 days. */
const MONTH_US = (DAY_US * 487n) / 16n
/** The calendar repeats every 400 years, which allows computing years outside the range of a Date. */
const ERA_US = DAY_US * 146_097n

const TIMESTAMP_PATTERN =
  /^(?<year>\d+)-(?<month>\d\d)-(?<day>\d\d)(?: (?<clock>[\d:.]+))?(?<zone>[+-]\d\d(?::\d\d)*)?(?<bc> BC)?$/
const INTERVAL_PATTERN =
  /^P(?:(-?\d+)Y)?(?:(-?\d+)M)?(?:(-?\d+)D)?(?:T(?:(-?\d+)H)?(?:(-?\d+)M)?(?:(-?)(\d+)(?:\.(\d+))?S)?)?$/

/** The values that PostgreSQL's JDBC driver uses. */
const INFINITY_US = 9_223_372_036_825_200_000n
const MINUS_INFINITY_US = -9_223_372_036_832_400_000n

/** In days since the epoch. Infinity maps to the maximum int32. */
export function parseEpochDay(text: string): bigint {
  if (text === 'infinity') return 2n ** 31n - 1n
  return text === '-infinity' ? -(2n ** 31n) : parseEpochMicros(text) / DAY_US
}

/** Parses a date or timestamp to epoch microseconds. */
export function parseEpochMicros(text: string): bigint {
  if (text === 'infinity') return INFINITY_US
  if (text === '-infinity') return MINUS_INFINITY_US
  const found = TIMESTAMP_PATTERN.exec(text)?.groups
  if (found === undefined) throw new DataError('a value is not a valid time')
  const { year, month, day, clock = '00:00:00', zone = '', bc } = found
  const years = bc === undefined ? Number(year) : 1 - Number(year)
  const eras = Math.floor(years / 400) - 5
  const ms = Date.UTC(years - eras * 400, Number(month) - 1, Number(day))
  return BigInt(eras) * ERA_US + BigInt(ms) * 1000n + timeUs(clock) - parseUtcOffsetUs(zone)
}

/** Parses a time such as `12:34:56.5`. */
export function timeUs(text: string): bigint {
  const [hours, minutes, seconds = '0'] = text.split(':')
  const [whole, fraction = ''] = seconds.split('.')
  return (
    (BigInt(hours!) * 3600n + BigInt(minutes!) * 60n + BigInt(whole!)) * SECOND_US + BigInt(fraction.padEnd(6, '0'))
  )
}

/** Parses a UTC offset such as `+05:30`. */
function parseUtcOffsetUs(text: string): bigint {
  if (text === '') return 0n
  const us = timeUs(`${text.slice(1)}:00`)
  return text.startsWith('-') ? -us : us
}

export function floorDiv(value: bigint, by: bigint): bigint {
  return value / by - (value % by < 0n ? 1n : 0n)
}

/** Formats the date like Java: years with more than four digits are signed. */
export function isoDate(us: bigint): string {
  const eras = floorDiv(us, ERA_US)
  const date = new Date(Number((us - eras * ERA_US) / 1000n))
  const year = date.getUTCFullYear() + Number(eras) * 400
  const sign = year < 0 ? '-' : year > 9999 ? '+' : ''
  return `${sign}${String(Math.abs(year)).padStart(4, '0')}${date.toISOString().slice(4, 10)}`
}

/** The time of day, with `digits` fractional-second digits. 0: as many as needed. */
export function isoTimeOfDay(us: bigint, digits: number = 0): string {
  const inDay = us - floorDiv(us, DAY_US) * DAY_US
  const all = String(inDay % SECOND_US).padStart(6, '0')
  const fraction = digits === 0 ? all.replace(/0+$/, '') : all.slice(0, digits)
  return `${new Date(Number(inDay / 1000n)).toISOString().slice(11, 19)}${fraction === '' ? '' : '.'}${fraction}`
}

/** Converts a timestamp such as `2026-02-03 12:34:56.123+00` to ISO 8601. */
export function isoTimestamp(text: string, digits: number): string {
  if (text.endsWith('infinity')) return text
  const us = parseEpochMicros(text)
  return `${isoDate(us)}T${isoTimeOfDay(us, digits)}Z`
}

/** `12:34:56.5+02` becomes `10:34:56.5Z`. */
export function isoTime(text: string): string {
  if (text === '24:00:00+00') return '24:00:00Z'
  const at = text.search(/[+-]/)
  return `${isoTimeOfDay(timeUs(text.slice(0, at)) - parseUtcOffsetUs(text.slice(at)))}Z`
}

/** Parses an interval such as `P1Y2M3DT4H5M6.5S`. */
export function parseDurationUs(text: string): bigint {
  const found = INTERVAL_PATTERN.exec(text)
  if (found === null) throw new DataError('a value is not a valid interval')
  const [years, months, days, hours, minutes] = found.slice(1, 6).map((part) => BigInt(part ?? 0)) as [
    bigint,
    bigint,
    bigint,
    bigint,
    bigint,
  ]
  const [sign, seconds = '0', fraction = ''] = found.slice(6)
  const rest = BigInt(seconds) * SECOND_US + BigInt(fraction.padEnd(6, '0'))
  const whole = (years * 12n + months) * MONTH_US + days * DAY_US + (hours * 3600n + minutes * 60n) * SECOND_US
  return sign === '-' ? whole - rest : whole + rest
}

/** `P1YT2.5S` becomes `P1Y0M0DT0H0M2.5S`. */
export function isoDuration(text: string): string {
  const found = INTERVAL_PATTERN.exec(text)
  if (found === null) throw new DataError('a value is not a valid interval')
  const [, years = 0, months = 0, days = 0, hours = 0, minutes = 0, sign = '', seconds = 0, fraction] = found
  return `P${years}Y${months}M${days}DT${hours}H${minutes}M${sign}${seconds}${fraction === undefined ? '' : `.${fraction}`}S`
}
