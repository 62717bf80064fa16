import { TimeZone } from '@ottla/base/dates'
import { SqlError } from '../errors.ts'
import { unitMs } from '../language/durations.ts'
import { BIGINT, DATE, INTEGER, NUMBER, type SqlType, STRING, TIME, TIMESTAMP } from '../types/type.ts'
import { define, type Functions, type SqlFunction, withLiteralCheck } from './define.ts'
import { withSqlErrors } from './numbers.ts'
import { DAY_MS, NANOS_PER_MS, Time } from './time.ts'
import { datePattern, formatTime, parseWithPattern } from './time-patterns.ts'

const kindOf = (type: SqlType): Time['kind'] => type.kind.toLowerCase() as Time['kind']
const addMs = ({ nanos }: Time, ms: number): Time => new Time('timestamp', nanos + Time.ofMs(ms).nanos)

function shiftUnitMs(unit: string): number {
  const ms = unitMs(unit)
  if (ms === undefined) {
    throw new SqlError(`unknown time unit ${unit}. Use milliseconds, seconds, minutes, hours or days`)
  }
  return ms
}

const defineShift = (type: SqlType, sign: number): SqlFunction =>
  withLiteralCheck(
    0,
    shiftUnitMs,
    define(['text', 'number', 'time'], type, (unit, count, time) =>
      addMs(time, sign * Number(count) * shiftUnitMs(unit)).as(kindOf(type)),
    ),
  )

const withPattern = (definition: SqlFunction): SqlFunction => withLiteralCheck(1, datePattern, definition)

/** For a function of a unit and up to two times. A trial run validates the unit. */
const withUnit = (definition: SqlFunction): SqlFunction =>
  withLiteralCheck(0, (unit) => definition.run(unit, Time.ofMs(0), Time.ofMs(0)), definition)

const formatFunction = define(['time', 'text'], STRING, formatTime)
const defineParser = (type: SqlType): SqlFunction =>
  define(['text', 'text'], type, (text, pattern) => parseWithPattern(text, pattern).as(kindOf(type)))

export const timeFunctions: Functions = {
  'add time': define(
    ['time', 'number'],
    ([type]) => (type?.kind === 'TIME' ? TIME : TIMESTAMP),
    (time, ms) => addMs(time, Number(ms)).as(time.kind === 'time' ? 'time' : 'timestamp'),
  ),
  timestampadd: defineShift(TIMESTAMP, 1),
  timestampsub: defineShift(TIMESTAMP, -1),
  dateadd: defineShift(DATE, 1),
  datesub: defineShift(DATE, -1),
  timeadd: defineShift(TIME, 1),
  timesub: defineShift(TIME, -1),
  format_timestamp: withPattern(define(['time', 'text', 'text?'], STRING, formatTime)),
  format_date: withPattern(formatFunction),
  format_time: withPattern(formatFunction),
  parse_timestamp: withPattern(define(['text', 'text', 'text?'], TIMESTAMP, parseWithPattern)),
  parse_date: withPattern(defineParser(DATE)),
  parse_time: withPattern(defineParser(TIME)),
  stringtotimestamp: withPattern(define(['text', 'text', 'text?'], BIGINT, (...args) => parseWithPattern(...args).ms)),
  stringtodate: withPattern(
    define(['text', 'text'], INTEGER, (...args) => Math.floor(parseWithPattern(...args).ms / DAY_MS)),
  ),
  datetostring: withPattern(
    define(['number', 'text'], STRING, (days, pattern) => formatTime(Time.ofMs(Number(days) * DAY_MS), pattern)),
  ),
  from_unixtime: define(['number'], TIMESTAMP, (ms) => Time.ofMs(Number(ms))),
  from_days: define(['number'], DATE, (days) => Time.ofMs(Number(days) * DAY_MS).as('date')),
  unix_timestamp: define(['time'], BIGINT, (time) => time.ms),
  unix_date: define(['time'], INTEGER, (time) => Math.floor(time.ms / DAY_MS)),
  convert_tz: define(['time', 'text', 'text'], TIMESTAMP, (time, from, to) => {
    const localMs = withSqlErrors(() => TimeZone.of(to).toLocal(TimeZone.of(from).fromLocal(time.date.getTime())))
    return addMs(time, localMs - time.ms)
  }),
  date_trunc: withUnit(
    define(
      ['text', 'time'],
      ([, type]) => (type?.kind === 'DATE' || type?.kind === 'TIME' ? type : TIMESTAMP),
      (unit, time) => truncate(unit.toLowerCase(), time.date).as(time.kind),
    ),
  ),
  date_part: withUnit(define(['text', 'time'], NUMBER, datePart)),
  date_diff: withUnit(
    define(['text', 'time', 'time'], BIGINT, (unit, from, to) => {
      const ms = unitMs(unit)
      if (ms === undefined) throw new SqlError(`unknown unit '${unit}' for date_diff. ${UNITS_HINT}`)
      return Number((to.nanos - from.nanos) / (BigInt(ms) * NANOS_PER_MS))
    }),
  ),
}

const UNITS_HINT = "For example, use 'second', 'minute', 'hour' or 'day'"

function truncate(unit: string, date: Date): Time {
  const floorTo = (step: number): number => Math.floor(date.getTime() / step) * step
  if (unit === 'year' || unit === 'month') {
    return Time.ofMs(new Date(0).setUTCFullYear(date.getUTCFullYear(), unit === 'year' ? 0 : date.getUTCMonth()))
  }
  if (unit === 'week') return Time.ofMs(floorTo(DAY_MS) - ((date.getUTCDay() + 6) % 7) * DAY_MS)
  if (['day', 'hour', 'minute', 'second'].includes(unit)) return Time.ofMs(floorTo(unitMs(unit)!))
  throw new SqlError(`unknown unit '${unit}' for date_trunc. ${UNITS_HINT}`)
}

const DATE_PARTS: Readonly<Record<string, (date: Date) => number>> = {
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

function datePart(unit: string, time: Time): number {
  const read = Object.hasOwn(DATE_PARTS, unit.toLowerCase()) ? DATE_PARTS[unit.toLowerCase()] : undefined
  if (read === undefined) {
    throw new SqlError(`unknown field '${unit}' for date_part. Valid fields: ${Object.keys(DATE_PARTS).join(', ')}`)
  }
  return read(time.date)
}
