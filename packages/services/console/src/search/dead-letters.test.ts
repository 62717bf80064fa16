import { expect, it } from 'vitest'
import { DeadLetters } from './dead-letters.ts'

it('reads only the beginning of a huge origin', () => {
  const letters = new DeadLetters({ isCopying: false })
  const headers = [{ key: '__dlq.errors.topic', value: Buffer.alloc(1_000_000, 'x') }]
  letters.add({ partition: 0, offset: 0, timestamp: 1, key: null, value: null, headers, headerCount: 1 }, null)
  expect(letters.found[0]!.origin!.length).toBe(1024)
})
