import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { detectLanguage, tokenize } from './tokens.ts'

it.each([
  ['{"a": "http://b\\"", "c": [-1e+3, null]}', 'key "a"|string "http://b\\""|key "c"|number -1e+3|keyword null'],
  ['message Order { int64 id2 = 1; } // "x', 'keyword message|type Order|type int64|number 1|comment // "x'],
  [
    "/** a */ export type A = { type?: 'b' }",
    "comment /** a */|keyword export|keyword type|type A|key type|string 'b'",
  ],
])('colours %s', (text, expected) => {
  const tokens = tokenize(text, detectLanguage(text)).filter(({ kind }) => kind !== null)
  expect(tokens.map((token) => `${token.kind!} ${token.text}`).join('|')).toBe(expected)
})

it('loses no character', async () => {
  const texts = fc.string({ unit: fc.constantFrom(...'"\'\\/*:a1-\n {'.split('')), maxLength: 30 })
  const joined = (text: string): string => tokenize(text, 'code').reduce((all, token) => all + token.text, '')
  await fc.assert(fc.property(texts, (text) => joined(text) === text))
})
