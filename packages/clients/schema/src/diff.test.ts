import { expect, it } from 'vitest'
import { lineDiff, readableSchema } from './diff.ts'

const short = (before: string, after: string): string =>
  lineDiff(before.replaceAll(' ', '\n'), after.replaceAll(' ', '\n'))
    .map(({ change, text }) => ({ same: '', removed: '-', added: '+' })[change] + text)
    .join(' ')

it('marks only the lines that have changed', () => {
  expect(short('a b c d e', 'a x c e f')).toBe('a -b +x c -d e +f')
  expect(short('a a', 'a a a')).toBe('a a +a')
})

it('finds changes that are far apart', () => {
  const middle = 'm '.repeat(3000)
  expect(short(`a b ${middle}c d`, `a x ${middle}y d`)).toBe(`a -b +x ${middle}-c +y d`)
})

it('gives up after too many changes, and keeps all lines', () => {
  expect(short(`${'a '.repeat(3000)}z`, 'b z')).toBe(`${'-a '.repeat(3000)}-z +b +z`)
})

it('preserves the precision of a default', () => {
  expect(readableSchema('AVRO', '{"default":9007199254740993}')).toBe('{\n  "default": 9007199254740993\n}')
})
