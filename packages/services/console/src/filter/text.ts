/** Case-insensitive substring search in the key, value and headers. */
import type { CandidateRecord } from './fields.ts'

export function substringFilter(text: string): (record: CandidateRecord) => boolean {
  const requested = text.toLowerCase()
  const pairs = compilePairPatterns(requested)
  const has = (bytes: Buffer | null): boolean => {
    if (bytes === null) return false
    const all = unescapeUnicode(bytes).toLowerCase()
    return all.includes(requested) || (pairs.length > 0 && pairs.every((pair) => pair.test(all)))
  }
  return ({ key, value, headers }) =>
    has(value) ||
    has(key) ||
    headers.some((header) => header.key.toLowerCase().includes(requested) || has(header.value))
}

export function hasFieldPairs(text: string): boolean {
  return compilePairPatterns(text).length > 0
}

const ESCAPE = /\\u([\da-f]{4})/gi
const CHUNK_LENGTH = 64 * 1024

/** JSON may write a letter as `\u00fc`. */
function unescapeUnicode(bytes: Buffer): string {
  const text = bytes.toString()
  if (!text.includes('\\u')) return text
  // `replace` keeps all matches in memory, so process the string in chunks. No chunk ends inside an escape.
  const chunks: string[] = []
  for (let at = 0; at < text.length;) {
    const next = text.indexOf('\\u', at + CHUNK_LENGTH)
    const end = next < 0 ? text.length : next
    chunks.push(
      text.slice(at, end).replace(ESCAPE, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16))),
    )
    at = end
  }
  return chunks.join('')
}

/** A name, a colon or an equals sign, and a value. An object or a list as the value has its own pairs. */
const FIELD_PAIR_PATTERN =
  /(?:\s+and\s)?[\s,{}[\]]*(?:"([^"]*)"|([\p{L}\p{N}_$-]+))\s*[:=]\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,"{}[\]]+)|(?=[{[]))/guy

/**
 * Users paste `id:7 currency:"EUR"` from the list or `"currency": "EUR"` from JSON, or type `id=7 and currency=EUR`.
 * Returns a whitespace-tolerant pattern for each pair, or none if the text contains anything else.
 */
function compilePairPatterns(text: string): RegExp[] {
  if (!/^[\s,{}[\]]*$/.test(text.replace(FIELD_PAIR_PATTERN, ''))) return []
  return Array.from(text.matchAll(FIELD_PAIR_PATTERN), ([, quotedName, name, quotedValue, word]) => {
    const value = quotedValue ?? word
    const rest = value === undefined ? '[{[]' : `(?:"${RegExp.escape(value)}"|${RegExp.escape(value)}\\s*[,}])`
    return new RegExp(`"${RegExp.escape(quotedName ?? name!)}"\\s*:\\s*${rest}`)
  })
}
