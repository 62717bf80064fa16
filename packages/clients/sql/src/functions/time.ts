/** Temporal values, in nanoseconds so that no format loses precision. */
import { Decimal } from '@ottla/base'
import type { TimeKind } from '@ottla/schema'
import { readTimeNanos } from '@ottla/schema/type-mapping'
import { SqlError } from '../errors.ts'

export const NANOS_PER_MS = 1_000_000n
export const DAY_MS = 86_400_000
const NANOS_PER_DAY = 86_400_000n * NANOS_PER_MS
/** The range of a Date. */
const MAX_DATE_MS = 8.64e15

const modulo = (nanos: bigint, unit: bigint): bigint => ((nanos % unit) + unit) % unit

export class Time {
  readonly kind: TimeKind
  /** Since 1970 in UTC. For the kind `time`: since midnight. */
  readonly nanos: bigint

  constructor(kind: TimeKind, nanos: bigint) {
    this.kind = kind
    this.nanos = nanos
  }

  static ofMs(ms: number): Time {
    const whole = Math.floor(ms)
    return new Time('timestamp', BigInt(whole) * NANOS_PER_MS + BigInt(Math.round((ms - whole) * 1000)) * 1000n)
  }

  /** Whole ms, rounded down. */
  get ms(): number {
    return Number((this.nanos - modulo(this.nanos, NANOS_PER_MS)) / NANOS_PER_MS)
  }

  /** Throws SqlError if the time is beyond the year 275760. */
  get date(): Date {
    if (Math.abs(this.ms) > MAX_DATE_MS) throw new SqlError(`the time ${this.toString()} is out of range for a date`)
    return new Date(this.ms)
  }

  as(kind: TimeKind): Time {
    const ofDay = modulo(this.nanos, NANOS_PER_DAY)
    return new Time(kind, kind === 'date' ? this.nanos - ofDay : kind === 'time' ? ofDay : this.nanos)
  }

  /** ISO 8601 with 3, 6 or 9 digits for the fraction. Databases store `infinity` as the largest integer. */
  toString(): string {
    if (Math.abs(this.ms) > MAX_DATE_MS) return this.nanos < 0n ? '-infinity' : 'infinity'
    if (this.kind === 'time' && this.nanos < 0n) return `-${String(new Time('time', -this.nanos))}`
    const [day, clock] = new Date(this.ms).toISOString().slice(0, -1).split('T')
    if (this.kind === 'date') return day!
    const rest = String(modulo(this.nanos, NANOS_PER_MS))
      .padStart(6, '0')
      .replace(/(?:000)+$/, '')
    if (this.kind === 'timestamp') return `${day}T${clock}${rest}Z`
    // Hours can exceed 23: PostgreSQL allows 24:00:00, and MySQL's TIME ranges from -838 to 838 hours.
    return String(Math.floor(this.ms / 3_600_000)).padStart(2, '0') + clock!.slice(2) + rest
  }

  toJSON(): string {
    return this.toString()
  }
}

const TIME_PATTERN = /^([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:[.,](\d{1,9})\d*)?)?$/
const TIMESTAMP_PATTERN =
  /^((?:\d{4}|[+-]\d{6})-\d\d)(-\d\d)?(?:[T ]([\d:.,]{5,40}) ?(?:Z|UTC|([+-])(\d\d)(?::?(\d\d))?)?)?$/i

/** Reads a date, a timestamp or a time of day in ISO 8601. Without a time zone, it is in UTC. */
export function parseTime(text: string): Time | null {
  const [, month, day = '-01', clock, sign, hours = '0', minutes = '0'] = TIMESTAMP_PATTERN.exec(text) ?? []
  if (month === undefined) return timeOfDay(text)
  const midnight = new Date(month + day)
  // Date turns February 30 into a day in March.
  if (midnight.getUTCDate() !== Number(day.slice(1))) return null
  const nanos = BigInt(midnight.getTime()) * NANOS_PER_MS
  if (clock === undefined) return new Time('date', nanos)
  const offsetMs = (sign === '-' ? -60_000 : 60_000) * (Number(hours) * 60 + Number(minutes))
  const ofDay = timeOfDay(clock)
  return ofDay && new Time('timestamp', nanos + ofDay.nanos - BigInt(offsetMs) * NANOS_PER_MS)
}

function timeOfDay(text: string): Time | null {
  const [, hours, minutes, seconds = '0', fraction = ''] = TIME_PATTERN.exec(text) ?? []
  if (hours === undefined) return null
  const whole = Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds)
  return new Time('time', BigInt(whole) * 1000n * NANOS_PER_MS + BigInt(fraction.padEnd(9, '0')))
}

/** Reads the values beyond `parseTime` that databases have, in the forms of Debezium and of `Time.toString`. */
export function parseDatabaseTime(text: string, kind: TimeKind): Time | null {
  if (kind === 'time') {
    const [, sign, hours, rest] = /^(-?)(\d{2,3})(:\d\d:\d\d(?:\.\d+|(?=Z)))Z?$/.exec(text) ?? []
    const withinHour = hours === undefined ? null : timeOfDay(`00${rest}`)
    if (withinHour === null) return null
    const nanos = BigInt(hours!) * 3_600_000n * NANOS_PER_MS + withinHour.nanos
    return new Time(kind, sign === '-' ? -nanos : nanos)
  }
  if (kind === 'date' && /^-?infinity$/.test(text)) {
    return new Time(kind, (text === 'infinity' ? 2n ** 31n - 1n : -(2n ** 31n)) * NANOS_PER_DAY)
  }
  const nanos = text[2] === ':' ? null : readTimeNanos({}, text)
  return nanos === null ? null : new Time(kind, nanos)
}

/** Takes a time, a string for `parseTime`, or ms since 1970. null if it is none of them. */
export function timeOf(value: unknown): Time | null {
  if (value instanceof Time) return value
  if (typeof value === 'string') return parseTime(value)
  if (value instanceof Decimal) return new Time('timestamp', value.withScale(6, 'floor').unscaled)
  if (typeof value === 'bigint' || Number.isInteger(value)) {
    return new Time('timestamp', BigInt(value as number | bigint) * NANOS_PER_MS)
  }
  return Number.isFinite(value) ? Time.ofMs(value as number) : null
}
