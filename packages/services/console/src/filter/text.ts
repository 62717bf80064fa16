/** Case-insensitive substring search in the key, value and headers. */
import type { Candidate } from './fields.ts'

export function containing(text: string): (record: Candidate) => boolean {
  const wanted = text.toLowerCase()
  const pairs = pairsOf(wanted)
  const has = (bytes: Buffer | null): boolean => {
    if (bytes === null) return false
    const all = readable(bytes).toLowerCase()
    return all.includes(wanted) || (pairs.length > 0 && pairs.every((pair) => pair.test(all)))
  }
  return ({ key, value, headers }) =>
    has(value) || has(key) || headers.some((header) => header.key.toLowerCase().includes(wanted) || has(header.value))
}

const ESCAPE = /\\u([\da-f]{4})/gi
const PIECE_LENGTH = 64 * 1024

/** JSON may write a letter as `\u00fc`. */
function readable(bytes: Buffer): string {
  const text = bytes.toString()
  if (!text.includes('\\u')) return text
  // `replace` keeps all matches in memory, so process the string in chunks. No chunk ends inside an escape.
  const pieces: string[] = []
  for (let at = 0; at < text.length; ) {
    const next = text.indexOf('\\u', at + PIECE_LENGTH)
    const end = next < 0 ? text.length : next
    pieces.push(
      text.slice(at, end).replace(ESCAPE, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16))),
    )
    at = end
  }
  return pieces.join('')
}

/** A name, a colon and a value. An object or a list as the value has its own pairs. */
const PAIR = /[\s,{}[\]]*(?:"([^"]*)"|([\p{L}\p{N}_$-]+))\s*:\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,"{}[\]]+)|(?=[{[]))/guy

/**
 * Users paste `id:7 currency:"EUR"` from the list, or `"currency": "EUR"` from JSON. Returns a whitespace-tolerant
 * pattern for each pair, or none if the text contains anything else.
 */
function pairsOf(text: string): RegExp[] {
  if (!/^[\s,{}[\]]*$/.test(text.replace(PAIR, ''))) return []
  return Array.from(text.matchAll(PAIR), ([, quotedName, name, quotedValue, word]) => {
    const value = quotedValue ?? word
    const rest = value === undefined ? '[{[]' : `(?:"${escaped(value)}"|${escaped(value)}\\s*[,}])`
    return new RegExp(`"${escaped(quotedName ?? name!)}"\\s*:\\s*${rest}`)
  })
}

function escaped(text: string): string {
  return text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')
}
