import type { Category } from './entry.ts'

export const strings: Category = {
  title: 'Strings',
  type: 'SCALAR',
  entries: {
    chr: {
      signatures: ['(code_point INTEGER) -> STRING', '(escapes STRING) -> STRING'],
      description: 'Returns the character for a Unicode code point or for `\\uXXXX` escapes, or null if there is none.',
      example: { expression: 'chr(8364)', result: '"€"' },
    },
    concat: {
      signatures: ['(parts STRING...) -> STRING', '(parts BYTES...) -> BYTES'],
      description: 'Concatenates its arguments, skipping nulls.',
      example: { expression: "concat('order', null, '-17')", result: '"order-17"' },
    },
    concat_ws: {
      signatures: ['(separator STRING, parts STRING...) -> STRING', '(separator BYTES, parts BYTES...) -> BYTES'],
      description: 'Concatenates the parts with a separator, skipping nulls.',
      example: { expression: "concat_ws(', ', 'Oslo', null, 'Norway')", result: '"Oslo, Norway"' },
    },
    elt: {
      signatures: ['(position INTEGER, choices STRING...) -> STRING'],
      description: 'Returns the choice at a position counted from 1, or null if it is out of range.',
      example: { expression: "elt(2, 'low', 'medium', 'high')", result: '"medium"' },
    },
    field: {
      signatures: ['(text STRING, choices STRING...) -> INTEGER'],
      description:
        'Returns the position of the first choice that equals the text, or 0 if there is none or the text is null.',
      example: { expression: "field('high', 'low', 'medium', 'high')", result: '3' },
    },
    initcap: {
      signatures: ['(text STRING) -> STRING'],
      description: 'Capitalizes each whitespace-separated word and lowercases the other letters.',
      example: { expression: "initcap('new YORK')", result: '"New York"' },
    },
    instr: {
      signatures: ['(text STRING, part STRING, [start INTEGER], [occurrence INTEGER]) -> INTEGER'],
      description:
        'Returns the position of a substring in UTF-16 code units from 1, or 0 if it is absent. A negative start searches backward from the end.',
      example: { expression: "instr('eu-west-1', '-', 1, 2)", result: '8' },
    },
    lcase: {
      signatures: ['(text STRING) -> STRING'],
      description: 'Converts to lowercase.',
      example: { expression: "lcase('EUR')", result: '"eur"' },
    },
    len: {
      signatures: ['(text STRING) -> INTEGER', '(data BYTES) -> INTEGER', '(items ARRAY<T>) -> INTEGER'],
      description: 'Counts Unicode code points, bytes or items.',
      example: { expression: "len('Zürich')", result: '6' },
    },
    lpad: {
      signatures: [
        '(text STRING, length INTEGER, padding STRING) -> STRING',
        '(data BYTES, length INTEGER, padding BYTES) -> BYTES',
      ],
      description:
        'Pads on the left to the given length, and truncates longer input. Returns null for a negative length or empty padding.',
      example: { expression: "lpad('42', 5, '0')", result: '"00042"' },
    },
    mask: {
      signatures: ['(text STRING, [upper STRING], [lower STRING], [digit STRING], [other STRING]) -> STRING'],
      description:
        'Replaces uppercase letters, lowercase letters, digits and other characters, by default with `X`, `x`, `n` and `-`. A null replacement leaves its class unchanged.',
      example: { expression: "mask('Flat 4B')", result: '"Xxxx-nX"' },
    },
    mask_keep_left: {
      signatures: [
        '(text STRING, count INTEGER, [upper STRING], [lower STRING], [digit STRING], [other STRING]) -> STRING',
      ],
      description: 'Applies `mask` to all but the first `count` characters.',
      example: { expression: "mask_keep_left('NO938601', 2)", result: '"NOnnnnnn"' },
    },
    mask_keep_right: {
      signatures: [
        '(text STRING, count INTEGER, [upper STRING], [lower STRING], [digit STRING], [other STRING]) -> STRING',
      ],
      description: 'Applies `mask` to all but the last `count` characters.',
      example: { expression: "mask_keep_right('NO938601', 2)", result: '"XXnnnn01"' },
    },
    mask_left: {
      signatures: [
        '(text STRING, count INTEGER, [upper STRING], [lower STRING], [digit STRING], [other STRING]) -> STRING',
      ],
      description: 'Applies `mask` to the first `count` characters.',
      example: { expression: "mask_left('NO938601', 2)", result: '"XX938601"' },
    },
    mask_right: {
      signatures: [
        '(text STRING, count INTEGER, [upper STRING], [lower STRING], [digit STRING], [other STRING]) -> STRING',
      ],
      description: 'Applies `mask` to the last `count` characters.',
      example: { expression: "mask_right('NO938601', 2)", result: '"NO9386nn"' },
    },
    replace: {
      signatures: ['(text STRING, search STRING, replacement STRING) -> STRING'],
      description: 'Replaces every occurrence of a substring.',
      example: { expression: "replace('eu-west-1', '-', '_')", result: '"eu_west_1"' },
    },
    rpad: {
      signatures: [
        '(text STRING, length INTEGER, padding STRING) -> STRING',
        '(data BYTES, length INTEGER, padding BYTES) -> BYTES',
      ],
      description:
        'Pads on the right to the given length, and truncates longer input. Returns null for a negative length or empty padding.',
      example: { expression: "rpad('mug', 5, '.')", result: '"mug.."' },
    },
    split: {
      signatures: ['(text STRING, delimiter STRING) -> ARRAY<STRING>', '(data BYTES, delimiter BYTES) -> ARRAY<BYTES>'],
      description:
        'Splits at every delimiter, keeping empty parts. An empty delimiter yields single characters or bytes.',
      example: { expression: "split('a,b,,c', ',')", result: '["a","b","","c"]' },
    },
    split_part: {
      signatures: ['(text STRING, delimiter STRING, position INTEGER) -> STRING'],
      description:
        'Returns one part of a split, or an empty string if there are too few. The first position is 1 and the last is -1.',
      example: { expression: "split_part('eu-west-1', '-', 2)", result: '"west"' },
    },
    split_to_map: {
      signatures: ['(text STRING, entry_delimiter STRING, key_delimiter STRING) -> MAP<STRING, STRING>'],
      description:
        'Parses key-value pairs. Entries without the key delimiter are skipped, and the last of several equal keys wins.',
      example: { expression: "split_to_map('size=L;color=red', ';', '=')", result: '{"size":"L","color":"red"}' },
    },
    starts_with: {
      signatures: ['(text STRING, prefix STRING) -> BOOLEAN'],
      description: 'Tests for a prefix, case-sensitively.',
      example: { expression: "starts_with('eu-west-1', 'eu-')", result: 'true' },
    },
    substring: {
      signatures: [
        '(text STRING, start INTEGER, [length INTEGER]) -> STRING',
        '(data BYTES, start INTEGER, [length INTEGER]) -> BYTES',
      ],
      description: 'Returns the part that begins at `start`. The first position is 1 and the last is -1.',
      example: { expression: "substring('eu-west-1', 4, 4)", result: '"west"' },
    },
    trim: {
      signatures: ['(text STRING) -> STRING'],
      description: 'Removes leading and trailing whitespace.',
      example: { expression: "trim(' mug ')", result: '"mug"' },
    },
    ucase: {
      signatures: ['(text STRING) -> STRING'],
      description: 'Converts to uppercase.',
      example: { expression: "ucase('eur')", result: '"EUR"' },
    },
  },
}
