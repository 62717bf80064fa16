/** Adapts date patterns and time zones to SQL values and SqlError. */
import { LruCache } from '@ottla/base'
import { DatePattern, TimeZone } from '@ottla/base/dates'
import { SqlError } from '../errors.ts'
import { describeValue } from './comparisons.ts'
import { withSqlErrors } from './numbers.ts'
import { NANOS_PER_MS, Time } from './time.ts'

const MAX_PATTERN_LENGTH = 100
const patterns = new LruCache<string, DatePattern>({ maxSize: 1000 })

export function datePattern(pattern: string): DatePattern {
  if (pattern.length > MAX_PATTERN_LENGTH) {
    throw new SqlError(`a date-time pattern must not exceed ${MAX_PATTERN_LENGTH} characters`)
  }
  return patterns.getOrCompute(pattern, () => withSqlErrors(() => new DatePattern(pattern, 'DateTimeFormatter')))
}

export function formatTime(time: Time, pattern: string, zone = 'UTC'): string {
  const epochMs = time.date.getTime()
  const nanos = Number(time.nanos - BigInt(epochMs) * NANOS_PER_MS)
  return withSqlErrors(() => datePattern(pattern).format({ epochMs, nanos }, TimeZone.of(zone)))
}

/** An offset in the text overrides `zone`. */
export function parseWithPattern(text: string, pattern: string, zone = 'UTC'): Time {
  const instant = withSqlErrors(() => datePattern(pattern).parse(text, TimeZone.of(zone)))
  if (instant === null) throw new SqlError(`${describeValue(text)} does not match the pattern '${pattern}'`)
  return new Time('timestamp', BigInt(instant.epochMs) * NANOS_PER_MS + BigInt(instant.nanos))
}
