import { expect, it } from 'vitest'
import { z } from 'zod'
import { withBudget } from '../work.ts'
import { matches } from './pattern.ts'

const GROUP = `(${'x'.repeat(110)})`

it.each([`${GROUP}{1000}`, `(${GROUP}{10}){1,100}`, `${GROUP}(?i){1000,}`, 'x{1000}'.repeat(110)])(
  'refuses a short pattern that needs much memory: %#',
  (pattern) => {
    expect(() => matches(pattern, 'x')).toThrow(/repetition counts are too large$/)
  },
)

it('accepts long repetitions of small parts', () => {
  expect(matches(String.raw`^[(\w.]{1,1000}@([a-z]{1,63}\.){1,10}\({0,1000}[a-z]{2,63}$`, 'a@b.de')).toBe(true)
})

it.each([
  [z.regexes.hostname, 'ab-.1'],
  [z.regexes.duration, 'P1WTDS'],
  [/^(?!\.)(?!.*\.\.)(?:[a.]{1,3}|\bb+?)*@(?=a|$)/, 'ab.@'],
  [/(?<name>a(?!b))+(?=(?!a).)\B|[(?=]/, 'ab ='],
])('matches a lookahead as JavaScript does: %s', (pattern, alphabet) => {
  let texts = ['']
  const all = [...texts]
  for (let length = 1; length <= 4; length++) {
    texts = texts.flatMap((text) => alphabet.split('').map((one) => text + one))
    all.push(...texts)
  }
  const expected = all.filter((text) => pattern.test(text))
  expect(expected.length).toBeGreaterThan(1)
  expect(all.filter((text) => matches(pattern.source, text))).toEqual(expected)
})

it('limits the work for a lookahead', () => {
  const match = (): boolean => matches('(?=((((a*)*)*)*)*b)', 'a'.repeat(10_000))
  expect(() => withBudget('the check', match, 3_000_000)).toThrow('work limit')
  expect(() => matches(String.raw`(?=(a))\1`, 'a')).toThrow('is not supported')
})
