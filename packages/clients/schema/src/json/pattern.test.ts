import { expect, it } from 'vitest'
import { matches } from './pattern.ts'

const GROUP = `(${'x'.repeat(110)})`

it.each([`${GROUP}{1000}`, `(${GROUP}{10}){1,100}`, `${GROUP}(?i){1000,}`, 'x{1000}'.repeat(110)])(
  'refuses a short pattern that needs much memory: %#',
  (pattern) => {
    expect(() => matches(pattern, 'x')).toThrow(/repeats too much$/)
  },
)

it('accepts long repetitions of small parts', () => {
  expect(matches(String.raw`^[(\w.]{1,1000}@([a-z]{1,63}\.){1,10}\({0,1000}[a-z]{2,63}$`, 'a@b.de')).toBe(true)
})
