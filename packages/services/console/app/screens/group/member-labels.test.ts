import { expect, it } from 'vitest'
import { describeChange, describeDuration, formatRanges, libraryOf } from './member-labels.ts'

it('joins neighbouring partitions', () => {
  expect([[], [4], [0, 1, 2, 3, 7, 9, 10]].map(formatRanges)).toEqual(['', '4', '0–3, 7, 9–10'])
})

it('names each library that can belong to a member', () => {
  const clients = [
    { id: 'app', host: '10.0.0.1', software: 'java 4.0' },
    { id: 'app', host: '10.0.0.1', software: 'java 4.1' },
    { id: 'app', host: '10.0.0.2', software: 'java 3.9' },
  ]
  const found = ['10.0.0.1', '10.0.0.2', '10.0.0.3'].map((host) => libraryOf({ clientId: 'app', host }, clients))
  expect(found).toEqual(['java 4.0 or java 4.1', 'java 3.9', ''])
})

it('names the first members that joined or left', () => {
  const joined = { count: 20, names: ['a', 'a', 'b', 'c', 'd'] }
  expect(describeChange({ joined, left: { count: 1, names: ['e'] } })).toBe('a (2), b, c and 16 more joined; e left')
})

it.each([
  [true, 0, 2010, 'under 3 s'],
  [true, 4020, 8040, '4 s to 9 s'],
  [true, 4020, null, 'over 4 s'],
  [false, 4020, null, 'Running for 4 s'],
])('reports a duration as bounds: %s %s %s', (isOver, atLeastMs, atMostMs, text) => {
  expect(describeDuration({ isOver, atLeastMs, atMostMs })).toBe(text)
})
