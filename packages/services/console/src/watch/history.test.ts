import { expect, it } from 'vitest'
import { History } from './history.ts'

it('computes the rate of a counter, and null before its first sample', () => {
  const history = new History()
  for (let second = 0; second <= 40; second += 2) {
    history.begin(second * 1000)
    history.set('written', second * 5)
  }
  const rates = history.rates('written', 40_000)
  expect(rates.slice(-2)).toEqual([5, 5])
  expect(rates.at(-3)).toBeNull()
  expect(history.speed('written', 40_000)).toBeCloseTo(5)
  expect(history.speed('other', 40_000)).toBeNull()
})

it('discards samples beyond its capacity', () => {
  const history = new History()
  history.begin(0)
  history.set('old', 1)
  for (let snapshot = 1; snapshot <= 600; snapshot++) history.begin(snapshot)
  expect(history.levels('old', 600).every((value) => value === null)).toBe(true)
})

it('keeps the maximum of earlier buckets, and the latest value in the last one', () => {
  const history = new History()
  for (const [time, value] of [9, 2, 8, 1].entries()) {
    history.begin(time * 10_000)
    history.set('behind', value)
  }
  expect(history.levels('behind', 30_000).slice(-2)).toEqual([9, 1])
})
