import { Decimal } from '@ottla/base'
import { expect, it } from 'vitest'
import { reverseOrder, sortKey } from './sort-key.ts'

it.each([
  [
    [
      -Infinity,
      -1e300,
      -10,
      -1.01,
      -1,
      -1e-300,
      0,
      0.09,
      1,
      Decimal.of('1.010'),
      2n ** 53n,
      2n ** 53n + 1n,
      Infinity,
      Number.NaN,
    ],
  ],
  [['', '\0', 'a', 'a ', 'ab', 'é', '\uffff', '🎉']],
])('preserves and reverses the order of %s', (values) => {
  const keys = values.map(sortKey)
  expect([...new Set(keys)].sort()).toEqual(keys)
  expect(keys.map(reverseOrder).sort()).toEqual(keys.map(reverseOrder).reverse())
})
