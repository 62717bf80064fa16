import { SqlError } from '../errors.ts'
import { unitMs } from '../language/durations.ts'
import { define, type SqlFunction } from './define.ts'
import { NANOS_PER_MS, Time } from './time.ts'

export const timeFunctions: Readonly<Record<string, SqlFunction>> = {
  'add time': define(['time', 'number'], ({ kind, nanos }, ms) =>
    new Time('timestamp', nanos + Time.ofMs(Number(ms)).nanos).as(kind === 'time' ? 'time' : 'timestamp'),
  ),
  date_trunc: define(['text', 'time'], (unit, time) => truncated(unit.toLowerCase(), time.date).as(time.kind)),
  date_part: define(['text', 'time'], part),
  date_diff: define(['text', 'time', 'time'], (unit, from, to) => {
    const ms = unitMs(unit)
    if (ms === undefined) throw new SqlError(`date_diff does not know the unit '${unit}'. ${UNITS}`)
    return Number((to.nanos - from.nanos) / (BigInt(ms) * NANOS_PER_MS))
  }),
}

const UNITS = "Write for example 'second', 'minute', 'hour' or 'day'"
const DAY_MS = 86_400_000

function truncated(unit: string, date: Date): Time {
  const down = (step: number): number => Math.floor(date.getTime() / step) * step
  if (unit === 'year' || unit === 'month') {
    return Time.ofMs(new Date(0).setUTCFullYear(date.getUTCFullYear(), unit === 'year' ? 0 : date.getUTCMonth()))
  }
  if (unit === 'week') return Time.ofMs(down(DAY_MS) - ((date.getUTCDay() + 6) % 7) * DAY_MS)
  if (['day', 'hour', 'minute', 'second'].includes(unit)) return Time.ofMs(down(unitMs(unit)!))
  throw new SqlError(`date_trunc does not know the unit '${unit}'. ${UNITS}`)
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

function part(unit: string, time: Time): number {
  const read = Object.hasOwn(PARTS, unit.toLowerCase()) ? PARTS[unit.toLowerCase()] : undefined
  if (read === undefined)
    throw new SqlError(`date_part does not know '${unit}'. It knows ${Object.keys(PARTS).join(', ')}`)
  return read(time.date)
}
