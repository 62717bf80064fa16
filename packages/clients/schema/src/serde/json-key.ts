import { isJson } from '../json/json.ts'
import type { KnownSchema } from './registry-client.ts'

// The closing quote is optional, because otherwise each quote in an unterminated string would start another scan.
const STRING_OR_WHITESPACE = /("(?:[^"\\]|\\.)*"?)|\s+/g

/**
 * A JSON Schema key is stored as its text, so other spacing would make it another key. Removes the whitespace of a
 * typed object, as Java's serializer does. Returns other keys unchanged.
 */
export function formatJsonKey(text: string, known: KnownSchema): string {
  return isJson(known.schema) && /^\s*\{\s*"/.test(text) ? text.replace(STRING_OR_WHITESPACE, '$1') : text
}
