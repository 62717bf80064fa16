import type { Serde } from '@ottla/client'
import type { Value } from '../language/syntax.ts'
import { define, defineOpen, type SqlFunction } from './define.ts'
import { identityOf, jsonText, marked, unmarked } from './json.ts'
import { isLike } from './like.ts'
import { Time } from './time.ts'

export const textFunctions: Readonly<Record<string, SqlFunction>> = {
  upper: define(['text'], (text) => text.toUpperCase()),
  lower: define(['text'], (text) => text.toLowerCase()),
  trim: define(['text'], (text) => text.trim()),
  length: define(['any'], (value) => (Array.isArray(value) ? value.length : Array.from(asText(value)).length)),
  replace: define(['text', 'text', 'text'], (text, old, by) => text.replaceAll(old, () => by)),
  /** The first character is 1, as everywhere in SQL. */
  substring: define(['text', 'number', 'number?'], (text, from, count) => {
    const start = Number(from) - 1
    return Array.from(text)
      .slice(Math.max(0, start), count === undefined ? undefined : Math.max(0, start + Number(count)))
      .join('')
  }),
  split_part: define(['text', 'text', 'number'], (text, by, part) => text.split(by).at(Number(part) - 1) ?? ''),
  starts_with: define(['text', 'text'], (text, start) => text.startsWith(start)),
  concat: defineOpen('any', (...parts) => parts.map((part) => (part === null ? '' : asText(part))).join(''), {
    takesNull: true,
  }),
  '||': define(['any', 'any'], (left, right) => asText(left) + asText(right)),
  like: define(['text', 'text'], isLike),
  ilike: define(['text', 'text'], (text, pattern) => isLike(folded(text), folded(pattern))),
}

/** The lower case of a whole word depends on the place of a letter, and can have more characters. */
function folded(text: string): string {
  return text.replaceAll(/./gsu, (character) => {
    const lower = character.toLowerCase()
    return lower.length === character.length ? lower : character
  })
}

export function asText(value: Value): string {
  return typeof value === 'string' || value instanceof Time ? String(value) : jsonText(value)
}

/** Keys have no type. Bytes count as a string if they are UTF-8 without the byte 0. */
export function stringOrBytes(bytes: Buffer): string | Buffer {
  const text = bytes.toString()
  const isUtf8 = !text.includes('\uFFFD') || Buffer.from(text).equals(bytes)
  return isUtf8 && !bytes.includes(0) ? text : Buffer.from(bytes)
}

/** The key for a value inside a query. Strings and bytes are their own keys, so that a query can join them. */
export function keyText(value: Value): string {
  if (typeof value === 'string') return value.includes('\0') ? keyText(Buffer.from(value)) : value
  if (Buffer.isBuffer(value)) return marked(stringOrBytes(value)) as string
  return value instanceof Time ? String(value) : identityOf(value)
}

/** Writes a key from `keyText` to the topic of a result. */
export const resultKey: Serde<string> = {
  serialize: (key) => unmarked(key) as string | Buffer,
  deserialize: keyText,
}
