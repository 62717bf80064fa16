import { expect, it } from 'vitest'
import { detachedCopy } from './json.ts'

// Otherwise a result would depend on where a mini-batch ends.
it('keeps every kind of double in the encoding of state', () => {
  const doubles = [-0, 0, 0.1 + 0.2, 5e-324, 1e21, Number.NaN, -Infinity]
  expect(detachedCopy(doubles)).toEqual(doubles)
})
