import { expect, test } from 'vitest'
import { long } from './serdes.ts'

test.each([0, -1, 2 ** 53 - 1, 2n ** 53n + 1n, -(2n ** 63n)])('long() keeps all digits of %s', async (value) => {
  const context = { topic: 't', part: 'value' } as const
  const bytes = (await long().serialize(value as number, context)) as Buffer
  expect(await long().deserialize(bytes, context)).toBe(value)
})
