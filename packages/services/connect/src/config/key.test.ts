import { expect, it } from 'vitest'
import { double, exactLong, int, list, long, string } from './key.ts'

it('accepts the whole range of a long, and saturates at the safe integers', () => {
  expect(long('').read('9223372036854775807')).toBe(Number.MAX_SAFE_INTEGER)
  expect(long('').read('-9223372036854775808')).toBe(Number.MIN_SAFE_INTEGER)
  expect(exactLong('').read('9007199254740993')).toBe(9_007_199_254_740_993n)
  expect(() => long('').read('9223372036854775808')).toThrow('Not a number of type LONG')
  expect(() => int('').read('2147483648')).toThrow('Not a number of type INT')
})

it('parses a double like Java', () => {
  expect(double('').read(' 1.5d ')).toBe(1.5)
  expect(() => double('').read('0x10')).toThrow('Not a number of type DOUBLE')
})

it('keeps the spaces of a string and the duplicates of a list', () => {
  expect(string('').read(' ')).toBe(' ')
  expect(list('').read(' a , a')).toEqual(['a', 'a'])
})
