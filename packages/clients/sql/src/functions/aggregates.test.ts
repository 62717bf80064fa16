import { expect, it } from 'vitest'
import type { Value } from '../language/syntax.ts'
import { aggregateNamed } from './aggregates.ts'
import { jsonText, valueOf } from './json.ts'

/** Stores the state after each value, as a topology does. */
function result(name: string, values: readonly Value[]): Value {
  const { initial, add, result } = aggregateNamed(name)!
  return result(values.reduce((state: Value, value) => valueOf(jsonText(add(state, value))), initial()))
}

it.each<[string, readonly Value[], Value]>([
  ['sum', [1798070400123456], 1798070400123456],
  ['sum', [9007199254740991, 1, 1], 9007199254740993n],
  ['sum', [1234567890123456789n, 1, -1234567890123456789n], 1],
  ['sum', [0.1, 0.2], 0.3],
  ['avg', [9007199254740993n, 9007199254740995n], 9007199254740994n],
  ['max', [9007199254740993n, 9007199254740992n], 9007199254740993n],
  ['count distinct', [9007199254740993n, 9007199254740992n, 'a', 'a'], 3],
])('%s of %s is %s', (name, values, expected) => {
  expect(result(name, values)).toBe(expected)
})

it('counts different values in place, and reads the state of older versions', () => {
  const { initial, add, merge, result } = aggregateNamed('count distinct')!
  const state = initial()
  expect(add(state, 'ann')).toBe(state)
  expect(initial()).toEqual([])
  const old = { '"ann"': 1, '7': 1, '{"a":1}': 1 }
  expect(result(old)).toBe(3)
  expect(add(add(old, { a: 1 }), '7')).toEqual([7, 'ann', { a: 1 }, '7'])
  expect(merge(state, old)).toEqual(['ann', 7, { a: 1 }])
})
