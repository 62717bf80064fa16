import { expect, it } from 'vitest'
import { narrowed } from './wording.ts'

it.each([
  [' ', 'n != 1'],
  ['a == 1', 'a == 1 && n != 1'],
  ['a == 1 || b == 2', '(a == 1 || b == 2) && n != 1'],
  ['(a == 1) or (b == 2)', '((a == 1) or (b == 2)) && n != 1'],
  ['(a == 1 || b == 2) && c == "x or y"', '(a == 1 || b == 2) && c == "x or y" && n != 1'],
  ['name contains "x"', 'name contains "x" && n != 1'],
  ['card declined', '"card declined" && n != 1'],
  ['"a > b"', '"a > b" && n != 1'],
  ['currency:"EUR"', '"currency:\\"EUR\\"" && n != 1'],
])('a comparison narrows the filter %s', (filter, expected) => {
  expect(narrowed(filter, 'n != 1')).toBe(expected)
})
