import { parseDuration } from '@ottla/base'

/** A number of ms, or a string with units, such as `'30s'`, `'1h30m'` or `'7d'`. */
export type Duration = number | string

/** Throws RangeError. */
export function durationToMs(duration: Duration): number {
  if (typeof duration === 'string') return parseDuration(duration)
  if (Number.isSafeInteger(Math.ceil(duration)) && duration >= 0) return Math.ceil(duration)
  throw new RangeError(`invalid duration ${duration}. Use a non-negative number of ms, or a string such as '7d'`)
}
