/** A JSON Schema key is stored as its text, so another field order, spacing or escaping makes it another key. */
import { isJson } from '../json/json.ts'
import type { SchemaPayload } from './frame.ts'
import type { KnownSchema } from './registry-client.ts'

const OBJECT_START = /^\s*\{\s*"/
// The closing quote is optional, because otherwise each quote in an unterminated string would start another scan.
const STRING_OR_WHITESPACE = /("(?:[^"\\]|\\.)*"?)|\s+/g
const STRING_OR_SEPARATOR = /"(?:[^"\\]|\\.)*"?|([,:])/g
const STRING_WITH_COLON = /("(?:[^"\\]|\\.)*"?)(:?)/g
const NON_ASCII = /[\u007f-\uffff]/g
const NON_ASCII_ESCAPE = /\\u(?!00[0-7])[\da-f]{4}/

function compact(json: string): string {
  return json.replace(STRING_OR_WHITESPACE, '$1')
}

/** The default of Python's `json.dumps`. */
function spaced(json: string): string {
  return compact(json).replace(STRING_OR_SEPARATOR, (token, separator?: string) => (separator ? `${token} ` : token))
}

function escapeNonAscii(json: string): string {
  return json.replace(NON_ASCII, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
}

function fieldsOf(json: string): Set<string> {
  return new Set([...compact(json).matchAll(STRING_WITH_COLON)].flatMap(([, name, colon]) => (colon ? name! : [])))
}

/**
 * Formats a typed key like `example`, a stored key of the same topic. Returns the keys of other schema types unchanged.
 * Throws TypeError if the result could not equal the key that the topic's producers would write.
 */
export function formatJsonKey(text: string, known: KnownSchema, example: SchemaPayload | null): string {
  if (!isJson(known.schema) || !OBJECT_START.test(text)) return text
  const stored = example?.bytes.toString('utf8', example.isInHeader ? 0 : example.frame.rest().position) ?? ''
  if (!OBJECT_START.test(stored)) return compact(text)
  const format = [compact, spaced].find((candidate) => candidate(stored) === stored)
  if (format === undefined) throw new TypeError("the whitespace in the topic's keys cannot be reproduced")
  const [typedFields, storedFields] = [fieldsOf(text), fieldsOf(stored)]
  const order = [...storedFields].filter((name) => typedFields.has(name)).join(', ')
  if ([...typedFields].filter((name) => storedFields.has(name)).join(', ') !== order) {
    throw new TypeError(`its fields must have the same order as in the topic's keys: ${order}`)
  }
  // `json.dumps` also escapes by default, which a key that contains only ASCII does not reveal.
  const isEscaped = stored.search(NON_ASCII) < 0 && (format === spaced || NON_ASCII_ESCAPE.test(stored))
  return isEscaped ? escapeNonAscii(format(text)) : format(text)
}
