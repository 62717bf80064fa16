/** The patterns of Java's `DateTimeFormatter`, such as `yyyy-MM-dd'T'HH:mm:ssX`. */

import { LruCache } from '@ottla/base'
import { SqlError } from '../errors.ts'
import { described } from './other.ts'
import { NANOS_PER_MS, Time } from './time.ts'

const MONTHS = 'January February March April May June July August September October November December'.split(' ')
const DAYS = 'Sunday Monday Tuesday Wednesday Thursday Friday Saturday'.split(' ')
const LETTERS = 'yuMdHhmsSaEXxZ'
const MAX_KNOWN = 1000
const MAX_PATTERN = 100

/** `letter` is null for a literal text. */
interface Part {
  readonly letter: string | null
  readonly text: string
}

function cached<T>(make: (key: string) => T): (key: string) => T {
  const cache = new LruCache<string, T>({ maxSize: MAX_KNOWN })
  return (key) => cache.getOrCompute(key, make)
}

/** Throws SqlError for a letter that is not supported. */
export const partsOf: (pattern: string) => readonly Part[] = cached((pattern) => {
  if (pattern.length > MAX_PATTERN) throw new SqlError(`the pattern of a time has at most ${MAX_PATTERN} characters`)
  return Array.from(pattern.matchAll(/''|'((?:[^']|'')*)'|([a-zA-Z])\2*|./gs), ([text, quoted, letter]): Part => {
    if (letter === undefined ? '[]'.includes(text) || text === "'" : !LETTERS.includes(letter))
      throw new SqlError(
        `the pattern '${pattern}' has ${text}. It can have ${Array.from(LETTERS).join(' ')}, and texts in quotes`,
      )
    return { letter: letter ?? null, text: (quoted ?? text).replaceAll("''", "'") }
  })
})

const zoneFormat = cached((timeZone) => {
  try {
    return new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' })
  } catch {
    throw new SqlError(`there is no time zone '${timeZone}'. Write for example 'UTC', 'Europe/Berlin' or '+02:00'`)
  }
})

/** How many ms the clocks of the zone are ahead of UTC at this time. */
export function offsetAt(zone: string, ms: number): number {
  if (zone === 'UTC' || zone === 'Z') return 0
  return offsetOf(/^(?:GMT|UTC)?([+-][\d:]+)$/.exec(zone)?.[1] ?? zoneFormat(zone).format(ms).split('GMT')[1]!)
}

function offsetOf(text: string): number {
  const [, sign, hours = '0', minutes = '0'] = /^([+-])(\d\d?):?(\d\d)?/.exec(text) ?? []
  return (sign === '-' ? -60_000 : 60_000) * (Number(hours) * 60 + Number(minutes))
}

/** The time at which the clocks of the zone show `localMs`. */
export function fromLocal(localMs: number, zone: string): number {
  const [before, after] = [offsetAt(zone, localMs - 86_400_000), offsetAt(zone, localMs + 86_400_000)]
  // As in Java, an hour that is missing or that comes twice has the offset from before the change.
  const fits = (offset: number): boolean => offsetAt(zone, localMs - offset) === offset
  return localMs - (fits(before) || !fits(after) ? before : after)
}

export function formatted(time: Time, pattern: string, zone = 'UTC'): string {
  const offset = offsetAt(zone, time.date.getTime())
  const date = new Date(time.ms + offset)
  const fraction = String(((time.nanos % 1_000_000_000n) + 1_000_000_000n) % 1_000_000_000n).padStart(9, '0')
  const textOf = ({ letter, text }: Part): string => {
    const { length } = text
    const digits = (number: number): string => String(number).padStart(length, '0')
    const name = (whole: string): string => (length < 4 ? whole.slice(0, 3) : whole)
    if (letter === null) return text
    if (letter === 'y' || letter === 'u') return digits(date.getUTCFullYear() % (length === 2 ? 100 : 1e9))
    if (letter === 'M') return length < 3 ? digits(date.getUTCMonth() + 1) : name(MONTHS[date.getUTCMonth()]!)
    if (letter === 'd') return digits(date.getUTCDate())
    if (letter === 'H') return digits(date.getUTCHours())
    if (letter === 'h') return digits(date.getUTCHours() % 12 || 12)
    if (letter === 'm') return digits(date.getUTCMinutes())
    if (letter === 's') return digits(date.getUTCSeconds())
    if (letter === 'S') return fraction.slice(0, length)
    if (letter === 'a') return date.getUTCHours() < 12 ? 'AM' : 'PM'
    return letter === 'E' ? name(DAYS[date.getUTCDay()]!) : offsetText(offset, letter, length)
  }
  return partsOf(pattern).map(textOf).join('')
}

function offsetText(offset: number, letter: string, length: number): string {
  const isIso = letter === 'X' || (letter === 'Z' && length === 5)
  if (offset === 0 && isIso) return 'Z'
  const [hours, minutes] = new Date(Math.abs(offset)).toISOString().slice(11, 16).split(':') as [string, string]
  const hasColon = length === 5 || (length === 3 && letter !== 'Z')
  const isShort = length === 1 && letter !== 'Z' && minutes === '00'
  return (offset < 0 ? '-' : '+') + hours + (isShort ? '' : (hasColon ? ':' : '') + minutes)
}

function expressionOf({ letter, text }: Part): RegExp {
  if (letter === 'a') return /[AP]M/iy
  if (letter === 'E' || (letter === 'M' && text.length > 2)) return /[a-z]+/iy
  if ('XxZ'.includes(letter!)) return /Z|[+-]\d\d(?::?\d\d)?/y
  return new RegExp(
    text.length === 1 && letter !== 'S' ? `\\d{1,${'yu'.includes(letter!) ? 4 : 2}}` : `\\d{${text.length}}`,
    'y',
  )
}

const readersOf = cached((pattern) =>
  partsOf(pattern).map((part) => ({ ...part, reader: part.letter && expressionOf(part) })),
)

/** An offset in the text counts more than `zone`. Throws SqlError. */
export function parsedTime(text: string, pattern: string, zone = 'UTC'): Time {
  const misfit = (): SqlError => new SqlError(`${described(text)} does not fit the pattern '${pattern}'`)
  const found: Record<string, string | undefined> = {}
  let at = 0
  for (const { letter, text: literal, reader } of readersOf(pattern)) {
    if (reader) reader.lastIndex = at
    const part = reader ? reader.exec(text)?.[0] : text.startsWith(literal, at) ? literal : undefined
    if (part === undefined) throw misfit()
    if (letter !== null) found[letter] = part
    at += part.length
  }
  const { y = found['u'] ?? '1970', M = '1', d = '1', H, h = '0', m = '0', s = '0', S = '', a = 'AM' } = found
  const isMonth = (name: string): boolean =>
    [name, name.slice(0, 3)].some((one) => one.toLowerCase() === M.toLowerCase())
  const month = /^\d/.test(M) ? Number(M) - 1 : MONTHS.findIndex(isMonth)
  const date = new Date(0)
  date.setUTCFullYear(Number(y) + (y.length === 2 ? 2000 : 0), month, Number(d))
  const hours = H === undefined ? (Number(h) % 12) + (/^p/i.test(a) ? 12 : 0) : Number(H)
  const isValid = date.getUTCMonth() === month && hours < 24 && Number(h) <= 12 && Number(m) < 60 && Number(s) < 60
  if (at < text.length || !isValid) throw misfit()
  const local = date.setUTCHours(hours, Number(m), Number(s))
  const offset = found['X'] ?? found['x'] ?? found['Z']
  const ms = offset === undefined ? fromLocal(local, zone) : local - offsetOf(offset)
  return new Time('timestamp', BigInt(ms) * NANOS_PER_MS + BigInt(S.padEnd(9, '0').slice(0, 9)))
}
