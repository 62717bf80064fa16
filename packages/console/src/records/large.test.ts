import type { Engine } from '@ottla/client'
import { BatchBuilder, CompressionCodec } from '@ottla/protocol'
import { expect, it } from 'vitest'
import { type SearchResult, searchBatches } from '../search/batches.ts'
import { PartitionWalk, type WalkOptions } from './walk.ts'

/** Walks through a partition that has only one batch. */
function walkThrough(batch: Buffer, count: number, options: Partial<WalkOptions>): PartitionWalk {
  const answer = { responses: [{ partitions: [{ records: [batch] }] }] }
  const all: WalkOptions = {
    engine: { call: () => Promise.resolve(answer) } as unknown as Engine,
    search: (job): Promise<SearchResult> => Promise.resolve(searchBatches(job, null)),
    topic: 'orders',
    filter: '',
    columns: [],
    isWhole: false,
    isBackwards: false,
    pace: null,
    signal: new AbortController().signal,
    ...options,
  }
  return all.isBackwards ? new PartitionWalk(all, 0, count, 0) : new PartitionWalk(all, 0, 0, count)
}

function batchOf(count: number, value: Buffer | null): Buffer {
  const builder = new BatchBuilder({ codec: CompressionCodec.ZSTD })
  for (let n = 0; n < count; n++) builder.append(1, null, value)
  return builder.build()
}

it.each([false, true])('lists a batch with 150,000 records, backwards: %s', async (isBackwards) => {
  const count = 150_000
  const walk = walkThrough(batchOf(count, null), count, { isBackwards })
  while (!walk.isDone) await walk.read()
  expect([walk.found.length, walk.searched]).toEqual([count, count])
  expect(walk.found.every(({ offset }, n) => Number(offset) === (isBackwards ? count - 1 - n : n))).toBe(true)
})
