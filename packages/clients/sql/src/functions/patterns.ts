/** Regular expressions in RE2's syntax, and URLs. */

import { LruCache } from '@ottla/base'
import { Pattern } from '@ottla/base/pattern'
import { SqlError } from '../errors.ts'
import { arrayOf, INTEGER, STRING } from '../types/type.ts'
import { define, type Functions, type SqlFunction } from './define.ts'
import { checkLength } from './strings.ts'
import { spendSteps } from './work.ts'

const MAX_CACHED_PATTERNS = 100
const cache = new LruCache<string, Pattern>({ maxSize: MAX_CACHED_PATTERNS })

export const urlPart = (read: (url: URL) => string | null): SqlFunction =>
  define(['text'], STRING, (text) => (isUrl(text) ? read(new URL(text)) || null : null))

export const patternFunctions: Functions = {
  regexp_extract: define(
    ['text', 'text', 'number?'],
    STRING,
    (pattern, text, group = 0) => search(compileCachedPattern(pattern), text)?.groups[Number(group)] ?? null,
  ),
  regexp_extract_all: define(['text', 'text', 'number?'], arrayOf(STRING), (pattern, text, group = 0) =>
    matches(pattern, text).map(({ groups }) => groups[Number(group)] ?? null),
  ),
  regexp_replace: define(['text', 'text', 'text'], STRING, (text, pattern, by) => {
    // The matches total at most the input length, and each `$` can copy them once.
    checkLength(text.length * by.split('$').length + matches(pattern, text).length * by.length)
    return withSqlErrors(() => compileCachedPattern(pattern).replaceAll(text, by))
  }),
  regexp_split_to_array: define(['text', 'text'], arrayOf(STRING), (text, pattern) => {
    const parts: string[] = []
    let from = 0
    for (const { index, groups } of matches(pattern, text)) {
      if (groups[0] === '' && (index === 0 || index === text.length)) continue
      parts.push(text.slice(from, index))
      from = index + groups[0]!.length
    }
    return [...parts, text.slice(from)]
  }),
  url_extract_protocol: urlPart((url) => url.protocol.slice(0, -1)),
  url_extract_host: urlPart((url) => url.hostname),
  url_extract_path: define(['text'], STRING, (text) => {
    if (!isUrl(text)) return null
    // `URL` turns an empty path into a slash.
    return /^[^/]*\/\/[^/?#]*(?:[?#]|$)/.test(text) ? '' : urlDecode(new URL(text).pathname)
  }),
  url_extract_query: urlPart((url) => urlDecode(url.search.slice(1))),
  url_extract_fragment: urlPart((url) => urlDecode(url.hash.slice(1))),
  // `URL` hides a port that is the default of its protocol.
  url_extract_port: define(['text'], INTEGER, (text) => {
    const port = /^[^/]*\/\/[^/?#]*:(\d+)(?:[/?#]|$)/.exec(text)?.[1]
    return port === undefined ? null : Number(port)
  }),
  url_extract_parameter: define(['text', 'text'], STRING, (text, name) =>
    isUrl(text) ? new URL(text).searchParams.get(name) : null,
  ),
  url_encode_param: define(['text'], STRING, (text) => new URLSearchParams({ '': text }).toString().slice(1)),
  url_decode_param: define(['text'], STRING, (text) => urlDecode(text.replaceAll('+', ' '))),
}

export const urlDecode = (text: string): string => withSqlErrors(() => decodeURIComponent(text))

/** Converting an international host name to or from Punycode is quadratic. */
function isUrl(text: string): boolean {
  spendSteps(text.length ** 2 / 256)
  return URL.canParse(text)
}

function compileCachedPattern(source: string): Pattern {
  const cached = cache.get(source)
  if (cached !== undefined) return cached
  // An invalid pattern is compiled again for each use.
  spendSteps(source.length * 200)
  const pattern = withSqlErrors(() => Pattern.ofConfig(source))
  cache.set(source, pattern)
  spendSteps(pattern.instructions * 20)
  return pattern
}

function search(pattern: Pattern, text: string): ReturnType<Pattern['find']> {
  spendSteps((text.length * pattern.instructions) / 8)
  return pattern.find(text, 0)
}

function matches(source: string, text: string): NonNullable<ReturnType<Pattern['find']>>[] {
  const [pattern, all] = [compileCachedPattern(source), []] as [Pattern, ReturnType<typeof matches>]
  // With alternation, each match can scan the entire remaining input.
  const mayRescan = /\||\)[?*+{]/.test(source) && /[*+{]/.test(source)
  for (let found = search(pattern, text); found !== null;) {
    spendSteps(8 + found.groups.length + (mayRescan ? ((text.length - found.index) * pattern.instructions) / 8 : 0))
    all.push(found)
    found = pattern.find(text, found.index + Math.max(1, found.groups[0]!.length))
  }
  return all
}

function withSqlErrors<T>(work: () => T): T {
  try {
    return work()
  } catch (error) {
    throw new SqlError((error as Error).message)
  }
}
