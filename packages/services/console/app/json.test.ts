import { expect, it } from 'vitest'
import { compactPreview, parseJson } from './json.ts'

it('keeps all digits of numbers', () => {
  expect(parseJson(' {"id": 9007199254740993, "total": 1.50, "tags": ["a\\"b", null, {}], "": -1e3}')).toEqual({
    kind: 'object',
    entries: [
      ['id', { kind: 'number', text: '9007199254740993' }],
      ['total', { kind: 'number', text: '1.50' }],
      [
        'tags',
        {
          kind: 'array',
          entries: [
            ['0', { kind: 'text', text: 'a"b' }],
            ['1', { kind: 'word', text: 'null' }],
            ['2', { kind: 'object', entries: [] }],
          ],
        },
      ],
      ['', { kind: 'number', text: '-1e3' }],
    ],
  })
  expect(parseJson('"text"')).toEqual({ kind: 'text', text: 'text' })
  expect(parseJson('{"a":')).toBeNull()
})

it.each([
  ['{"id":7,"status":"not ok, sorry","to":{"x y":[1,2]}}', 'id:7 status:"not ok, sorry" to:{"x y":[1 2]}'],
  ['{"id": 7, "note": "cut in the mid', 'id:7 note:"cut in the mid'],
  ['plain text, with "quotes"', 'plain text, with "quotes"'],
])('%s in one line', (text, line) => {
  expect(compactPreview(text)).toBe(line)
})
