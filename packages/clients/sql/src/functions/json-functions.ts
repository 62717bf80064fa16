/** Functions that operate on JSON strings. */
import { SqlError } from '../errors.ts'
import type { Value } from '../language/syntax.ts'
import { isObject } from '../plan/row.ts'
import { arrayOf, BOOLEAN, INTEGER, mapOf, STRING } from '../types/type.ts'
import { define, defineVariadic, type Functions } from './define.ts'
import { identityOf, jsonText, parseJsonValue, toJsonString } from './json.ts'
import { asText } from './text.ts'

const PATH_SEGMENT = /\.([^.[\]]+)|\[(\d+)\]|\[["']([^"']*)["']\]/gy

export const jsonFunctions: Functions = {
  extractjsonfield: define(['any', 'text'], STRING, (json, path) => {
    const steps = [...path.slice(1).matchAll(PATH_SEGMENT)]
    if (`$${steps.map(([all]) => all).join('')}` !== path) {
      throw new SqlError(`invalid JSON path '${path}'. Example: '$.items[0].product'`)
    }
    const found = steps.reduce<Value>((value, [, name, index, quoted]) => {
      if (Array.isArray(value)) return (value as readonly Value[])[Number(index ?? name)] ?? null
      const key = name ?? quoted
      return isObject(value) && key !== undefined && Object.hasOwn(value, key) ? value[key]! : null
    }, tryParse(json) ?? null)
    return found === null ? null : asText(found)
  }),
  to_json_string: define(['any'], STRING, toJsonString, { acceptsNull: true }),
  /** Merges objects, with the last value of each key. Any other mix of documents is concatenated as arrays. */
  json_concat: defineVariadic(STRING, (...texts) => {
    const documents = texts.map(tryParse)
    if (texts.includes(null) || documents.includes(undefined)) return null
    return jsonText(
      documents.every(isObject)
        ? Object.fromEntries(documents.flatMap((document) => Object.entries(document)))
        : (documents as unknown[]).flat(),
    )
  }),
  is_json_string: define(['text'], BOOLEAN, (text) => text !== null && tryParse(text) !== undefined, {
    acceptsNull: true,
  }),
  json_array_length: define(['any'], INTEGER, (json) => itemsOf(json)?.length ?? null),
  json_items: define(['any'], arrayOf(STRING), (json) => itemsOf(json)?.map(jsonText) ?? null),
  json_array_contains: define(
    ['any', 'any'],
    BOOLEAN,
    (json, target) =>
      itemsOf(json)
        ?.map((item) => identityOf(item))
        .includes(identityOf(target)) ?? false,
    { acceptsNull: true },
  ),
  json_keys: define(['any'], arrayOf(STRING), (json) => {
    const value = tryParse(json)
    return isObject(value) ? Object.keys(value) : null
  }),
  json_records: define(['any'], mapOf(STRING), (json) => {
    const value = tryParse(json)
    return isObject(value) ? Object.fromEntries(Object.entries(value).map(([key, item]) => [key, asText(item)])) : null
  }),
}

/** The JSON of an undeclared topic is parsed already. Undefined if a string is not JSON. */
export function tryParse(json: Value): Value | undefined {
  try {
    return typeof json === 'string' ? parseJsonValue(json) : json
  } catch {
    return undefined
  }
}

function itemsOf(json: Value): readonly Value[] | null {
  const value = tryParse(json)
  return Array.isArray(value) ? (value as readonly Value[]) : null
}
