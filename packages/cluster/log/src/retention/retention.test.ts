import { expect, it } from 'vitest'
import type { Segment } from '../segment/segment.ts'
import { config } from '../testkit.test-support.ts'
import type { LogConfig } from '../types.ts'
import { countDeletable, type RetentionView } from './retention.ts'

/** Segments of ten offsets each. */
function ofSizes(...sizes: number[]): Pick<RetentionView, 'segments' | 'sizeInBytes'> {
  const segments = sizes.map((size, index) => ({ baseOffset: 10 * index, size }) as Segment)
  return { segments, sizeInBytes: sizes.reduce((sum, size) => sum + size, 0) }
}

const newIn = (baseOffset: number) => async (segment: Segment) => (segment.baseOffset === baseOffset ? 1000 : 0)

it.each<[string, Partial<LogConfig>, Partial<RetentionView>, number]>([
  ['keeps everything without limits', {}, {}, 0],
  ['keeps a topic that is only compacted', { cleanupDelete: false, retentionMs: 1, retentionBytes: 1 }, {}, 0],
  ['deletes expired segments', { retentionMs: 999 }, {}, 3],
  ['keeps segments that are exactly as old as the limit', { retentionMs: 1000 }, {}, 0],
  ['keeps uncommitted records', { retentionMs: 1 }, { highWatermark: 19 }, 1],
  ['keeps the segment that contains the log start', {}, { logStartOffset: 19 }, 1],
  ['leaves at least retention.bytes', { retentionBytes: 101 }, {}, 1],
  ['stops at the first segment that has not expired', { retentionMs: 1 }, { maxTimestamp: newIn(10) }, 1],
  ['keeps new records without timestamps', { retentionMs: 1 }, { maxTimestamp: async () => -1 }, 0],
  ['keeps an empty active segment', { retentionMs: 1 }, ofSizes(100, 100, 0), 2],
  ['looks past a new empty segment', { retentionMs: 1 }, { ...ofSizes(0, 100, 100), maxTimestamp: newIn(0) }, 3],
])('%s', async (_name, limits, view, expected) => {
  const count = await countDeletable({
    ...ofSizes(100, 100, 100),
    config: config({ retentionMs: -1, retentionBytes: -1, ...limits }),
    nowMs: 1000,
    logStartOffset: 0,
    highWatermark: 30,
    endOffset: 30,
    maxTimestamp: async () => 0,
    modifiedMs: async () => 1000,
    ...view,
  })
  expect(count).toBe(expected)
})
