import { batch } from '@ottla/broker/test-support'
import { describe, expect, it } from 'vitest'
import { attachUploadedEnd, tieredPartition, uploadAll } from '../tiered-partition.test-support.ts'
import { retainedStart } from './retention.ts'
import { addSegment } from './write.test-support.ts'

it.each([{ retentionMs: 1 }, { retentionBytes: 0 }])('stops at the high watermark with %o', async (config) => {
  const { clock, log, partition, segments } = await tieredPartition(config)
  for (const highWatermark of [0, 1, 2, 3]) {
    log.updateHighWatermark(highWatermark)
    expect(await clock.drive(retainedStart(log, segments.of(partition), clock.now()))).toBe(highWatermark)
  }
})

const SEGMENT_BYTES = batch(['a']).length

describe.each(['local', 'remote'])('with %s segments', (location) => {
  it.each([
    [{ retentionMs: 1, cleanupDelete: false }, 0],
    [{ retentionMs: 60_000 }, 0],
    [{ retentionMs: 1 }, 3],
    [{ retentionMs: -1 }, 0],
    [{ retentionMs: -1, retentionBytes: 2 * SEGMENT_BYTES + 1 }, 0],
    [{ retentionMs: -1, retentionBytes: 2 * SEGMENT_BYTES }, 1],
  ])('%o starts the log at offset %i', async (config, expected) => {
    const fixture = await tieredPartition({ ...config, cleanupDelete: true, localRetentionMs: 1 })
    const { clock, log, partition, segments } = fixture
    await uploadAll(fixture)
    attachUploadedEnd(fixture)
    if (location === 'remote') expect(await clock.drive(log.deleteOldSegments())).toBe(3)
    log.updateConfig({ ...log.config, ...config })
    expect(await clock.drive(retainedStart(log, segments.of(partition), clock.now()))).toBe(expected)
  })
})

it('ages a remote segment by its upload time only if its records have no timestamps', async () => {
  const fixture = await tieredPartition({ localRetentionMs: 1 })
  const { clock, log, partition, segments } = fixture
  addSegment(fixture, 0, 1, { maxTimestamp: 1, startedMs: clock.now() })
  addSegment(fixture, 1, 3, { maxTimestamp: -1, startedMs: clock.now() })
  log.updateHighWatermark(3)
  attachUploadedEnd(fixture)
  await clock.drive(log.deleteOldSegments())
  expect(await clock.drive(retainedStart(log, segments.of(partition), clock.now()))).toBe(1)
})
