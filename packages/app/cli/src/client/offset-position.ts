/** Parses a position in a partition. Users write `start`, `end`, an offset, or a time. */
import type { OffsetPosition } from '@ottla/client'
import { CliError } from '@ottla/host/process'

export const POSITION_HELP =
  'start, end, an offset, or a time: @-1h, @2026-02-14, @2026-02-14T08:00:00Z, @1700000000000'

/** Throws CliError. `now` in ms. */
export function positionOf(text: string, now: number): { readonly offset: number } | { readonly to: OffsetPosition } {
  if (text === 'start' || text === 'end') return { to: text }
  if (text.startsWith('@')) return { to: timeOf(text.slice(1), now) }
  const offset = Number(text)
  if (/^\d+$/.test(text) && Number.isSafeInteger(offset)) return { offset }
  throw new CliError(`"${text}" is not a position. Write ${POSITION_HELP}`, { exitCode: 2 })
}

/** Dates without a time zone are in UTC. The text may also be a number of seconds or milliseconds since 1970. */
export function timeOf(text: string, now: number): Date {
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

const UNITS: Readonly<Record<string, number>> = {
  ms: 1,
  s: 1000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
  w: 604_800_000,
}

/** Converts a text like `90s`, `1h30m` or `2d` to ms. Throws CliError. */
export function durationOf(text: string): number {
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?)(ms|[smhdw])/g)]
  if (parts.length === 0 || parts.map(([part]) => part).join('') !== text) {
    throw new CliError(`"${text}" is not a duration. Write for example 30s, 15m, 1h30m or 2d`, { exitCode: 2 })
  }
  return parts.reduce((sum, [, count, unit]) => sum + Number(count) * UNITS[unit!]!, 0)
}
