/** Parses a position in a partition. Users write `start`, `end`, an offset, or a time. */

import { parseDuration } from '@ottla/base'
import type { OffsetPosition } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { withUsageErrors } from '../input/key-values.ts'

export const POSITION_HELP =
  'start, end, an offset, or a time: @-1h, @2026-02-14, @2026-02-14T08:00:00Z, @1700000000000'

/** Throws CliError. `now` in ms. */
export function parsePosition(
  text: string,
  now: number,
): { readonly offset: number } | { readonly to: OffsetPosition } {
  if (text === 'start' || text === 'end') return { to: text }
  if (text.startsWith('@')) return { to: parseTime(text.slice(1), now) }
  const offset = Number(text)
  if (/^\d+$/.test(text) && Number.isSafeInteger(offset)) return { offset }
  throw new CliError(`"${text}" is not a position. Write ${POSITION_HELP}`, { exitCode: 2 })
}

/** Dates without a time zone are in UTC. The text may also be a number of seconds or milliseconds since 1970. */
export function parseTime(text: string, now: number): Date {
  const ago = /^-(.+)$/.exec(text)
  if (ago !== null) return new Date(now - durationOf(ago[1]!))
  if (/^\d{13}$/.test(text)) return new Date(Number(text))
  if (/^\d{10}$/.test(text)) return new Date(Number(text) * 1000)
  const date = new Date(/T.*\d$/.test(text) && !/[+-]\d\d:?\d\d$/.test(text) ? `${text}Z` : text)
  if (!/^\d{4}-\d\d-\d\d/.test(text) || Number.isNaN(date.getTime())) {
    throw new CliError(`"${text}" is not a time. Write -1h, 2026-02-14, 2026-02-14T08:00:00Z or 1700000000000`, {
      exitCode: 2,
    })
  }
  return date
}

/** Converts a text like `90s`, `1h30m` or `2d` to ms. Throws CliError. */
export function durationOf(text: string): number {
  return withUsageErrors(() => parseDuration(text))
}
