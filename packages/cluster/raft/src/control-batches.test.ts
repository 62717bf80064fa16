import { BatchBuilder } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { batchPositions, verifiedBatchPositions } from './control-batches.ts'

it('refuses a metadata batch with a flipped bit', () => {
  const builder = new BatchBuilder({})
  builder.append(0, null, Buffer.from('leader 2'))
  const bytes = builder.build()
  expect([...verifiedBatchPositions(bytes, 'metadata log')]).toEqual([0])
  bytes.write('leader 3', bytes.indexOf('leader 2'))
  expect(() => [...verifiedBatchPositions(bytes, 'metadata log')]).toThrow('metadata log: CRC')
  // A follower compares only headers with its leader, and must not stall on a batch that it has already applied.
  expect([...batchPositions(bytes, 'metadata log')]).toEqual([0])
})
