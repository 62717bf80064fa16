import type { Category } from './entry.ts'

export const patterns: Category = {
  title: 'Regular expressions and URLs',
  type: 'SCALAR',
  entries: {
    regexp_extract: {
      signatures: ['(pattern STRING, text STRING, [group INTEGER]) -> STRING'],
      description:
        'Returns the first match of an RE2 pattern, or one of its capture groups. Returns null if nothing matches.',
      example: { expression: "regexp_extract('#([0-9]+)', 'order #17', 1)", result: '"17"' },
    },
    regexp_extract_all: {
      signatures: ['(pattern STRING, text STRING, [group INTEGER]) -> ARRAY<STRING>'],
      description: 'Returns every match of an RE2 pattern, or one capture group of each.',
      example: { expression: "regexp_extract_all('[0-9]+', '2 mugs, 10 pens')", result: '["2","10"]' },
    },
    regexp_replace: {
      signatures: ['(text STRING, pattern STRING, replacement STRING) -> STRING'],
      description:
        'Replaces every match of an RE2 pattern. `$1` in the replacement stands for the first capture group.',
      example: { expression: "regexp_replace('order 17', '([0-9]+)', '#$1')", result: '"order #17"' },
    },
    regexp_split_to_array: {
      signatures: ['(text STRING, pattern STRING) -> ARRAY<STRING>'],
      description: 'Splits at every match of an RE2 pattern.',
      example: { expression: "regexp_split_to_array('a, b;c', '[,;] *')", result: '["a","b","c"]' },
    },
    url_decode_param: {
      signatures: ['(text STRING) -> STRING'],
      description: 'Decodes an `application/x-www-form-urlencoded` value.',
      example: { expression: "url_decode_param('salt+%26+pepper')", result: '"salt & pepper"' },
    },
    url_encode_param: {
      signatures: ['(text STRING) -> STRING'],
      description: 'Encodes a value as `application/x-www-form-urlencoded`.',
      example: { expression: "url_encode_param('salt & pepper')", result: '"salt+%26+pepper"' },
    },
    url_extract_fragment: {
      signatures: ['(url STRING) -> STRING'],
      description: 'Returns the decoded fragment of an absolute URL, or null if it has none.',
      example: { expression: "url_extract_fragment('https://example.com/mug#reviews')", result: '"reviews"' },
    },
    url_extract_host: {
      signatures: ['(url STRING) -> STRING'],
      description: 'Returns the host name of an absolute URL, or null if it has none.',
      example: { expression: "url_extract_host('https://example.com:8443/mug')", result: '"example.com"' },
    },
    url_extract_parameter: {
      signatures: ['(url STRING, name STRING) -> STRING'],
      description: 'Returns the first decoded value of a query parameter, or null if it is absent.',
      example: { expression: "url_extract_parameter('https://example.com/?q=mug&page=2', 'page')", result: '"2"' },
    },
    url_extract_path: {
      signatures: ['(url STRING) -> STRING'],
      description: 'Returns the decoded path of an absolute URL.',
      example: { expression: "url_extract_path('https://example.com/shop/mug?page=2')", result: '"/shop/mug"' },
    },
    url_extract_port: {
      signatures: ['(url STRING) -> INTEGER'],
      description: 'Returns the port of a URL, or null if it specifies none.',
      example: { expression: "url_extract_port('https://example.com:8443/mug')", result: '8443' },
    },
    url_extract_protocol: {
      signatures: ['(url STRING) -> STRING'],
      description: 'Returns the scheme of an absolute URL.',
      example: { expression: "url_extract_protocol('https://example.com/')", result: '"https"' },
    },
    url_extract_query: {
      signatures: ['(url STRING) -> STRING'],
      description: 'Returns the decoded query string of an absolute URL, or null if it has none.',
      example: { expression: "url_extract_query('https://example.com/?q=mug&page=2')", result: '"q=mug&page=2"' },
    },
  },
}
