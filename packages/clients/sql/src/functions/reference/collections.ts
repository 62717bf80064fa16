import type { Category } from './entry.ts'

export const collections: Category = {
  title: 'Arrays and maps',
  type: 'SCALAR',
  entries: {
    array_concat: {
      signatures: ['(first ARRAY<T>, second ARRAY<T>) -> ARRAY<T>'],
      description: 'Concatenates two arrays. If one is null, returns the other.',
      example: { expression: 'array_concat(array[1, 2], array[2, 3])', result: '[1,2,2,3]' },
    },
    array_contains: {
      signatures: ['(items ARRAY<T>, item T) -> BOOLEAN'],
      description: 'Tests whether an array contains an item, which may be null. Returns false for a null array.',
      example: { expression: "array_contains(array['EU', 'US'], 'EU')", result: 'true' },
    },
    array_distinct: {
      signatures: ['(items ARRAY<T>) -> ARRAY<T>'],
      description: 'Removes duplicates, keeping the order of first occurrence.',
      example: { expression: 'array_distinct(array[2, 1, 2])', result: '[2,1]' },
    },
    array_except: {
      signatures: ['(first ARRAY<T>, second ARRAY<T>) -> ARRAY<T>'],
      description: 'Returns the distinct items of the first array that are not in the second.',
      example: { expression: 'array_except(array[1, 1, 2], array[2, 3])', result: '[1]' },
    },
    array_intersect: {
      signatures: ['(first ARRAY<T>, second ARRAY<T>) -> ARRAY<T>'],
      description: 'Returns the distinct items that are in both arrays.',
      example: { expression: 'array_intersect(array[1, 2], array[2, 3])', result: '[2]' },
    },
    array_join: {
      signatures: ['(items ARRAY<T>, [separator STRING]) -> STRING'],
      description: 'Joins the items with a separator, a comma by default. A null separator counts as empty.',
      example: { expression: "array_join(array[1, null, 3], '/')", result: '"1/null/3"' },
    },
    array_length: {
      signatures: ['(items ARRAY<T>) -> INTEGER'],
      description: 'Counts the items, including nulls.',
      example: { expression: 'array_length(array[1, null, 3])', result: '3' },
    },
    array_max: {
      signatures: ['(items ARRAY<T>) -> T'],
      description: 'Returns the largest item, ignoring nulls.',
      example: { expression: 'array_max(array[1, null, 3])', result: '3' },
    },
    array_min: {
      signatures: ['(items ARRAY<T>) -> T'],
      description: 'Returns the smallest item, ignoring nulls.',
      example: { expression: 'array_min(array[1, null, 3])', result: '1' },
    },
    array_remove: {
      signatures: ['(items ARRAY<T>, item T) -> ARRAY<T>'],
      description: 'Removes every occurrence of an item, which may be null.',
      example: { expression: 'array_remove(array[2, 1, 2], 2)', result: '[1]' },
    },
    array_sort: {
      signatures: ['(items ARRAY<T>, [direction STRING]) -> ARRAY<T>'],
      description: 'Sorts in the direction `asc` (the default) or `desc`. Nulls come last.',
      example: { expression: "array_sort(array[1, null, 3], 'desc')", result: '[3,1,null]' },
    },
    array_union: {
      signatures: ['(first ARRAY<T>, second ARRAY<T>) -> ARRAY<T>'],
      description: 'Returns the distinct items that are in either array.',
      example: { expression: 'array_union(array[1, 2], array[2, 3])', result: '[1,2,3]' },
    },
    as_map: {
      signatures: ['(keys ARRAY<STRING>, values ARRAY<T>) -> MAP<STRING, T>'],
      description: 'Pairs keys with values, up to the length of the shorter array.',
      example: { expression: "as_map(array['a', 'b'], array[1, 2])", result: '{"a":1,"b":2}' },
    },
    entries: {
      signatures: ['(map MAP<STRING, T>, sorted BOOLEAN) -> ARRAY<STRUCT<K STRING, V T>>'],
      description: 'Returns the entries of a map, optionally sorted by key.',
      example: { expression: "entries(map('b' := 2, 'a' := 1), true)", result: '[{"K":"a","V":1},{"K":"b","V":2}]' },
    },
    filter: {
      signatures: [
        '(items ARRAY<T>, condition (T) => BOOLEAN) -> ARRAY<T>',
        '(map MAP<STRING, T>, condition (STRING, T) => BOOLEAN) -> MAP<STRING, T>',
      ],
      description: 'Keeps the items or entries for which the lambda is true.',
      example: { expression: 'filter(array[5, 20, 50], x => x > 10)', result: '[20,50]' },
    },
    generate_series: {
      signatures: ['(start N, end N, [step N]) -> ARRAY<N>'],
      description: 'Returns up to a million numbers from start to end, inclusive. The default step is 1 or -1.',
      example: { expression: 'generate_series(0, 10, 5)', result: '[0,5,10]' },
    },
    map_keys: {
      signatures: ['(map MAP<STRING, T>) -> ARRAY<STRING>'],
      description: 'Returns the keys of a map.',
      example: { expression: "map_keys(map('a' := 1, 'b' := 2))", result: '["a","b"]' },
    },
    map_union: {
      signatures: ['(first MAP<STRING, T>, second MAP<STRING, T>) -> MAP<STRING, T>'],
      description: 'Merges two maps. The second wins for equal keys. If one is null, returns the other.',
      example: { expression: "map_union(map('a' := 1, 'b' := 2), map('b' := 3))", result: '{"a":1,"b":3}' },
    },
    map_values: {
      signatures: ['(map MAP<STRING, T>) -> ARRAY<T>'],
      description: 'Returns the values of a map.',
      example: { expression: "map_values(map('a' := 1, 'b' := 2))", result: '[1,2]' },
    },
    reduce: {
      signatures: [
        '(items ARRAY<T>, initial U, combine (U, T) => U) -> U',
        '(map MAP<STRING, T>, initial U, combine (U, STRING, T) => U) -> U',
      ],
      description: 'Folds the items or entries into one value. Returns the initial value for a null collection.',
      example: { expression: 'reduce(array[1, 2, 3], 0, (sum, x) => sum + x)', result: '6' },
    },
    slice: {
      signatures: ['(items ARRAY<T>, start INTEGER, end INTEGER) -> ARRAY<T>'],
      description:
        'Returns the items from start to end, inclusive and counted from 1, or null if the range exceeds the array.',
      example: { expression: 'slice(array[10, 20, 30], 2, 3)', result: '[20,30]' },
    },
    transform: {
      signatures: [
        '(items ARRAY<T>, new_item (T) => U) -> ARRAY<U>',
        '(map MAP<STRING, T>, new_key (STRING, T) => STRING, new_value (STRING, T) => U) -> MAP<STRING, U>',
      ],
      description: 'Replaces each item, or each key and value, with the result of a lambda.',
      example: { expression: 'transform(array[1, 2], x => x * 10)', result: '[10,20]' },
    },
  },
}
