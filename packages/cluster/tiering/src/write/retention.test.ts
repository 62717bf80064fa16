import { expect, it } from 'vitest'
import { tieredPartition } from '../tiered-partition.test-support.ts'
import { retainedStart } from './retention.ts'

it.each([{ retentionMs: 1 }, { retentionBytes: 0 }])('stops at the high watermark with %o', async (config) => {
  const { clock, log, partition, segments } = await tieredPartition(config)
  for (const highWatermark of [0, 1, 2, 3]) {
    log.updateHighWatermark(highWatermark)
    expect(await clock.drive(retainedStart(log, segments.of(partition), clock.now()))).toBe(highWatermark)
  }
})
