import { BatchBuilder } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { CopiedGaps } from './copied-gaps.ts'

/** A batch with one record for each offset. */
function batchesAt(...offsets: readonly number[]): Buffer {
  const batches = offsets.map((offset) => {
    const builder = new BatchBuilder({})
    builder.append(0, null, Buffer.from('v'), [])
    const batch = builder.build()
    batch.writeBigInt64BE(BigInt(offset))
    return batch
  })
  return Buffer.concat(batches)
}

it('only skipped offsets are gaps, and only until they are copied after a truncation', () => {
  const gaps = new CopiedGaps()
  const lastCopied = (): number[] => [0, 1, 2, 3, 4, 5].map((offset) => gaps.lastCopied(offset))
  gaps.copied(0, batchesAt(1, 2, 5))
  expect(lastCopied()).toEqual([-1, 1, 2, 2, 2, 5])
  gaps.copied(3, batchesAt(3, 4, 5))
  expect(lastCopied()).toEqual([-1, 1, 2, 3, 4, 5])
})
