import type { Value } from '../language/syntax.ts'
import { define, defineOpen, type SqlFunction } from './define.ts'
import { identityOf, jsonText } from './json.ts'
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

/** The key for a value in a topic. A string is its own key, so that a query can join it. */
export function keyText(value: Value): string {
  return typeof value === 'string' || value instanceof Time ? String(value) : identityOf(value)
}
