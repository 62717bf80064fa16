/** Reads the times that PostgreSQL writes with `DateStyle` ISO and `IntervalStyle` iso_8601, in µs. */
import { DataError } from '../../errors.ts'

const SECOND = 1_000_000n
const DAY = 86_400n * SECOND
/** 365.25 / 12 days. */
const MONTH = (DAY * 487n) / 16n

const TIMESTAMP =
  /^(?<year>\d+)-(?<month>\d\d)-(?<day>\d\d)(?: (?<clock>[\d:.]+))?(?<zone>[+-]\d\d(?::\d\d)*)?(?<bc> BC)?$/
const INTERVAL = /^P(?:(-?\d+)Y)?(?:(-?\d+)M)?(?:(-?\d+)D)?(?:T(?:(-?\d+)H)?(?:(-?\d+)M)?(?:(-?)(\d+)(?:\.(\d+))?S)?)?$/

/** The numbers of PostgreSQL's Java driver. */
const INFINITY_US = 9_223_372_036_825_200_000n
const MINUS_INFINITY_US = -9_223_372_036_832_400_000n

/** In days since 1970. Infinity is the largest number of an int32. */
export function dayOf(text: string): bigint {
  if (text === 'infinity') return 2n ** 31n - 1n
  return text === '-infinity' ? -(2n ** 31n) : microsOf(text) / DAY
}

/** A date or timestamp. */
export function microsOf(text: string): bigint {
  if (text === 'infinity') return INFINITY_US
  if (text === '-infinity') return MINUS_INFINITY_US
  const found = TIMESTAMP.exec(text)?.groups
  if (found === undefined) throw new DataError(`${JSON.stringify(text)} is not a time`)
  const { year, month, day, clock = '00:00:00', zone = '', bc } = found
  const date = new Date(0)
  date.setUTCFullYear(bc === undefined ? Number(year) : 1 - Number(year), Number(month) - 1, Number(day))
  return BigInt(date.getTime()) * 1000n + timeUs(clock) - zoneUs(zone)
}

/** `12:34:56.5` */
export function timeUs(text: string): bigint {
  const [hours, minutes, seconds = '0'] = text.split(':')
  const [whole, fraction = ''] = seconds.split('.')
  return (BigInt(hours!) * 3600n + BigInt(minutes!) * 60n + BigInt(whole!)) * SECOND + BigInt(fraction.padEnd(6, '0'))
}

/** `+05:30` */
function zoneUs(text: string): bigint {
  if (text === '') return 0n
  const us = timeUs(`${text.slice(1)}:00`)
  return text.startsWith('-') ? -us : us
}

/** `2026-02-03 12:34:56.123+00` */
export function isoTimestamp(text: string): string {
  if (text.endsWith('infinity')) return text
  const us = microsOf(text)
  const fraction = ((us % SECOND) + SECOND) % SECOND
  return `${new Date(Number((us - fraction) / 1000n)).toISOString().slice(0, -4)}${String(fraction).padStart(6, '0')}Z`
}

/** `12:34:56.5+02` becomes `10:34:56.5Z`. */
export function isoTime(text: string): string {
  const at = text.search(/[+-]/)
  const us = (((timeUs(text.slice(0, at)) - zoneUs(text.slice(at))) % DAY) + DAY) % DAY
  const [time, fraction] = [new Date(Number(us / 1000n)).toISOString().slice(11, 19), String(us % SECOND)]
  const shown = fraction === '0' ? '' : `.${fraction.padStart(6, '0').replace(/0+$/, '')}`
  return `${time}${shown}Z`
}

/** `P1Y2M3DT4H5M6.5S` */
export function durationUs(text: string): bigint {
  const found = INTERVAL.exec(text)
  if (found === null) throw new DataError(`${JSON.stringify(text)} is not an interval`)
  const [years, months, days, hours, minutes] = found.slice(1, 6).map((part) => BigInt(part ?? 0)) as [
    bigint,
    bigint,
    bigint,
    bigint,
    bigint,
  ]
  const [sign, seconds = '0', fraction = ''] = found.slice(6)
  const rest = BigInt(seconds) * SECOND + BigInt(fraction.padEnd(6, '0'))
  const whole = (years * 12n + months) * MONTH + days * DAY + (hours * 3600n + minutes * 60n) * SECOND
  return sign === '-' ? whole - rest : whole + rest
}
