import type { Category } from './entry.ts'

export const json: Category = {
  title: 'JSON',
  type: 'SCALAR',
  entries: {
    extractjsonfield: {
      signatures: ['(json STRING, path STRING) -> STRING'],
      description:
        'Returns the value at a path as text, or null if it is absent. Array indexes in the path start at 0.',
      example: { expression: 'extractjsonfield(\'{"items":[{"sku":"mug"}]}\', \'$.items[0].sku\')', result: '"mug"' },
    },
    is_json_string: {
      signatures: ['(text STRING) -> BOOLEAN'],
      description: 'Tests whether the text is valid JSON. Returns false for null.',
      example: { expression: "is_json_string('[1, 2')", result: 'false' },
    },
    json_array_contains: {
      signatures: ['(json STRING, item T) -> BOOLEAN'],
      description: 'Tests whether a JSON array contains an item. Returns false for anything but an array.',
      example: { expression: "json_array_contains('[1, 2]', 2)", result: 'true' },
    },
    json_array_length: {
      signatures: ['(json STRING) -> INTEGER'],
      description: 'Counts the items of a JSON array. Returns null for anything else.',
      example: { expression: "json_array_length('[1, [2, 3]]')", result: '2' },
    },
    json_concat: {
      signatures: ['(documents STRING...) -> STRING'],
      description:
        'Merges JSON objects, keeping the last value of each key. Any other mix of documents is concatenated into an array.',
      example: { expression: "json_concat('[1, 2]', '3')", result: '"[1,2,3]"' },
    },
    json_items: {
      signatures: ['(json STRING) -> ARRAY<STRING>'],
      description: 'Returns each item of a JSON array as JSON text. Returns null for anything else.',
      example: { expression: "json_items('[1, [2, 3]]')", result: '["1","[2,3]"]' },
    },
    json_keys: {
      signatures: ['(json STRING) -> ARRAY<STRING>'],
      description: 'Returns the top-level keys of a JSON object. Returns null for anything else.',
      example: { expression: 'json_keys(\'{"sku":"mug","n":2}\')', result: '["sku","n"]' },
    },
    json_records: {
      signatures: ['(json STRING) -> MAP<STRING, STRING>'],
      description: 'Returns the top-level fields of a JSON object as text. Returns null for anything else.',
      example: { expression: 'json_records(\'{"sku":"mug","n":2}\')', result: '{"sku":"mug","n":"2"}' },
    },
    to_json_string: {
      signatures: ['(value T) -> STRING'],
      description: 'Serializes any value, including null, as JSON.',
      example: { expression: 'to_json_string(array[1, null])', result: '"[1,null]"' },
    },
  },
}
