/** Parses and extends filter text. Shared with the browser application. */

/** A filter with one of these is a condition. All others are strings to search for. */
const OPERATORS =
  /[<>]|[!=]=|\s=\s|=\s*""|&&|\si?like\s+""|\sis\s+(?:not\s+)?(?:null|distinct)\b|\sin\s*\(|\sbetween\s+[\d"-]|\b(?:starts_with|array_contains)\(/i
/** Search strings use JSON escapes. */
const SEARCH_PATTERN = /^("(?:[^"\\]|\\.)*")(?:\s+and\s+(.+))?$/is
const QUOTED_PATTERN = /"(?:[^"\\]|\\.)*"|'(?:[^']|'')*'|`[^`]*`/g

export function withoutStrings(text: string): string {
  return text.replace(QUOTED_PATTERN, '""')
}

/** A filter is a string to search for, a condition of SQL, or `"string" and condition`. A missing part is empty. */
export function splitFilter(filter: string): { readonly text: string; readonly condition: string } {
  const requested = filter.trim()
  const [, quoted, condition = ''] = SEARCH_PATTERN.exec(requested) ?? []
  if (quoted !== undefined) return { text: unquote(quoted), condition }
  const bare = withoutStrings(requested)
  if (bare === '""' && requested.startsWith("'")) {
    return { text: requested.slice(1, -1).replaceAll("''", "'"), condition }
  }
  return OPERATORS.test(bare) ? { text: '', condition: requested } : { text: requested, condition }
}

function unquote(text: string): string {
  try {
    return JSON.parse(text) as string
  } catch {
    return text.slice(1, -1)
  }
}

/** Returns the conjunction of `filter` and `comparison`. */
export function addCondition(filter: string, comparison: string): string {
  const { text, condition } = splitFilter(filter)
  let outside = withoutStrings(condition)
  while (/\([^()]*\)/.test(outside)) outside = outside.replace(/\([^()]*\)/g, ' ')
  const parts = [text && JSON.stringify(text), /\bor\b/i.test(outside) ? `(${condition})` : condition, comparison]
  return parts.filter((part) => part !== '').join(' and ')
}

export function sqlString(text: string): string {
  return `'${text.replaceAll("'", "''")}'`
}

/** SQL keywords and built-in record columns. */
const RESERVED_WORDS =
  /^(?:_.*|row(?:time|partition|offset)|window(?:start|end)|and|array|as|by|case|else|end|false|from|in|interval|is|not|null|on|or|select|then|true|when|where)$/i

/** The path of a field, or of an array item whose `name` is its zero-based index. The root `path` is empty. */
export function pathTo(path: string, name: string, isItem: boolean): string {
  const start = path === '' ? '_value' : path
  if (isItem) return `${start}[${Number(name) + 1}]`
  if (!/^[\p{L}_][\p{L}\p{N}_$]*$/u.test(name)) return `${start}[${sqlString(name)}]`
  return path === '' && !RESERVED_WORDS.test(name) ? name : `${start}.${name}`
}

/** `_time` with the literals that follow it, or a literal before it. The last alternatives skip all other strings. */
const TIME_COMPARISON =
  /((?<![\w.])(?<!->)(?:_|row)time\s*(?:[<>=!]+\s*(?:timestamp\s*)?'[^']*'|(?:not\s+)?(?:between(?:(?:\s+and)?(?:\s+timestamp)?\s*'[^']*'){2}|in\s*\([^)]*\)))|'[^']*'\s*[<>=!]+\s*(?:_|row)time\b)|"(?:[^"\\]|\\.)*"|'[^']*'|`[^`]*`/gi
const ZONELESS_TIME = /'(\d{4}-\d\d)(-\d\d)?(?:[T ](\d\d:\d\d(?::\d\d(?:\.\d+)?)?))?'/gi

/**
 * Adds a UTC offset to each time that is compared with `_time` and has none. Without one, a time is in UTC. With one,
 * a link or a saved filter means the same in every zone. `toEpochMs` reads `2026-02-14T12:00` in the intended zone.
 */
export function withUtcOffsets(filter: string, toEpochMs: (dateTime: string) => number): string {
  if (splitFilter(filter).condition === '') return filter
  const withOffset = (literal: string, month: string, day = '-01', clock = '00:00'): string => {
    const dateTime = `${month}${day}T${clock}`
    const minutes = Math.round((Date.parse(`${dateTime}Z`) - toEpochMs(dateTime)) / 60_000)
    if (Number.isNaN(minutes)) return literal
    const offset = `${minutes < 0 ? '-' : '+'}${new Date(Math.abs(minutes) * 60_000).toISOString().slice(11, 16)}`
    return `'${month}${day} ${clock}${minutes === 0 ? 'Z' : offset}'`
  }
  return filter.replace(
    TIME_COMPARISON,
    (all, comparison?: string) => comparison?.replace(ZONELESS_TIME, withOffset) ?? all,
  )
}
