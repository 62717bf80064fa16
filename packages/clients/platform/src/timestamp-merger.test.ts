import type { ConsumerRecord } from '@ottla/client'
import { expect, it } from 'vitest'
import { TimestampMerger } from './timestamp-merger.ts'

const LARGE = Buffer.alloc(20 * 1024 * 1024)
const RANGES = [0, 1].map((partition) => ({ topic: 'items', partition, from: 0, to: 10 }))

function recordOf(fields: Partial<ConsumerRecord>): ConsumerRecord {
  return {
    topic: 'items',
    partition: 0,
    offset: 0,
    timestamp: 9,
    key: null,
    value: null,
    headers: {},
    ...fields,
  } as ConsumerRecord
}

it.each([
  ['headers', [{ headers: { large: LARGE } }]],
  ['the batch that a small value is a part of', [{ value: LARGE.subarray(0, 1) }]],
  ['the emitted records of an unfinished batch', [{ value: LARGE, timestamp: 1 }, { offset: 1 }]],
])('counts the memory of %s', (_name, batch) => {
  const merger = new TimestampMerger(RANGES)
  merger.add(batch.map(recordOf))
  merger.add([recordOf({ partition: 1, timestamp: 5 })])
  expect(merger.bytes).toBeGreaterThanOrEqual(LARGE.length)
  expect(merger.partitionsToPause(RANGES)).toEqual([RANGES[0]])
  merger.rest()
  expect(merger.bytes).toBe(0)
})
