import { DiskError } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import { describe, expect, it, vi } from 'vitest'
import { DEFAULT_CLEANER_SETTINGS } from '../cleaner/log-cleaner.ts'
import { Throttler } from '../cleaner/throttler.ts'
import type { RemoteLog } from '../remote/remote-log.ts'
import { batch, CLIENT, config, makeWorld, openLog, readValues } from '../testkit.test-support.ts'

const NO_TIMESTAMP = -1

/** A log whose only record has expired. It has no timestamp, so retention must ask the disk for its age. */
async function setUp() {
  const world = makeWorld()
  const { clock } = world
  const log = await openLog(world, { config: config({ cleanupCompact: true, retentionMs: 10_000 }) })
  const commit = async (value: string, timestampMs = clock.now()): Promise<void> => {
    log.append(batch([value], {}, timestampMs), CLIENT)
    await clock.settle()
    log.updateHighWatermark(log.endOffset)
  }
  await commit('expired', NO_TIMESTAMP)
  await clock.runFor(20_000)
  return { ...world, log, commit }
}

describe('retention', () => {
  it('keeps recent records that compaction has merged with expired ones meanwhile', async () => {
    const { log, clock, sim, commit } = await setUp()
    log.roll()
    await commit('recent')
    log.roll()
    await clock.settle()
    // The size limit selects the first segment, even though the delayed `stat` sees the merged file.
    log.updateConfig({ ...log.config, retentionBytes: batch(['recent']).length })
    sim.faults.add({ operation: 'stat', delayMs: 1000 })
    const deleting = log.deleteOldSegments()
    await clock.settle()
    const throttler = new Throttler(clock, () => Infinity)
    const options = { ...DEFAULT_CLEANER_SETTINGS, throttler, isAborted: () => false }
    await clock.drive(log.compact((await log.cleanable())!, options))
    expect(log.segmentCount).toBe(2)
    expect(await clock.drive(deleting)).toBe(0)
    expect(await readValues(log)).toEqual(['expired', 'recent'])
  })

  it('keeps records that were appended while it examined the active segment', async () => {
    const { log, clock, commit } = await setUp()
    await commit('old', 0)
    const deleting = log.deleteOldSegments()
    await commit('recent')
    expect(await clock.drive(deleting)).toBe(0)
    expect(await readValues(log)).toEqual(['expired', 'old', 'recent'])
  })

  it('starts over if a truncation closes a file that it is reading', async () => {
    const world = makeWorld()
    const { clock, sim } = world
    const previous = await openLog(world)
    for (const value of ['a', 'b']) {
      previous.append(batch([value]), CLIENT)
      previous.roll()
    }
    await clock.drive(previous.close())
    const log = await openLog(world, { config: config({ retentionMs: 10_000 }), recoveryPoint: 2 })
    log.updateHighWatermark(2)
    sim.faults.add({ operation: 'read', delayMs: 1000 })
    const deleting = log.deleteOldSegments()
    await clock.settle()
    const [deleted] = await clock.drive(Promise.all([deleting, log.truncateFullyAndStartAt(5)]))
    expect(deleted).toBe(0)
  })

  it('does not move the log start beyond the target of a running truncation', async () => {
    const world = makeWorld()
    const checkpoint = Promise.withResolvers<void>()
    const log = await openLog(world, { persistRecoveryPoint: () => checkpoint.promise })
    for (const value of ['a', 'b', 'c']) log.append(batch([value]), CLIENT)
    await world.clock.settle()
    log.updateHighWatermark(3)
    const truncating = log.truncateTo(1)
    await world.clock.settle()
    const deleting = log.deleteRecordsTo(2)
    checkpoint.resolve()
    await world.clock.drive(truncating)
    expect(await deleting).toBe(ErrorCode.OFFSET_OUT_OF_RANGE)
    expect(await readValues(log)).toEqual(['a'])
  })
})

/** Three expired segments with one record each. */
async function expiredLog(remoteStorage: boolean, highWatermark = 3) {
  const world = makeWorld()
  const log = await openLog(world, { config: config({ remoteStorage, localRetentionMs: 1000, retentionMs: -1 }) })
  for (const value of ['a', 'b', 'c']) {
    log.roll()
    log.append(batch([value], {}, 0), CLIENT)
  }
  await world.clock.drive(log.flush())
  log.updateHighWatermark(highWatermark)
  return { log, clock: world.clock }
}

it.each([null, 0, 1, 2])('local retention deletes only what the object store has up to offset %s', async (uploaded) => {
  const { log, clock } = await expiredLog(true)
  const remote: Partial<RemoteLog> = { verifiedEnd: () => uploaded! }
  if (uploaded !== null) log.remote = remote as RemoteLog
  await clock.drive(log.deleteOldSegments())
  expect([log.logStartOffset, log.localStartOffset]).toEqual([0, uploaded ?? 0])
  // The expired active segment is rolled for its upload once all others are uploaded.
  expect(log.segmentCount).toBe(uploaded ? 2 : 3)
})

it.each([
  [-2, ErrorCode.OFFSET_OUT_OF_RANGE, 0],
  [-1, ErrorCode.NONE, 2],
  [1, ErrorCode.NONE, 1],
  [3, ErrorCode.OFFSET_OUT_OF_RANGE, 0],
])('DeleteRecords to offset %i deletes only committed records', async (offset, errorCode, logStartOffset) => {
  const { log, clock } = await expiredLog(false, 2)
  expect([await clock.drive(log.deleteRecordsTo(offset)), log.logStartOffset]).toEqual([errorCode, logStartOffset])
})

it('a snapshot deletes only committed records, and a closed log none', async () => {
  const { log, clock } = await expiredLog(false, 1)
  await clock.drive(log.deleteSegmentsBelow(2))
  expect(await readValues(log)).toEqual(['b', 'c'])
  await clock.drive(log.close())
  expect(await log.deleteRecordsTo(1)).toBe(ErrorCode.KAFKA_STORAGE_ERROR)
})

it('does not apply local retention to a log whose tiered storage was disabled meanwhile', async () => {
  const { log, clock } = await expiredLog(true)
  const remote: Partial<RemoteLog> = { verifiedEnd: () => 2 }
  log.remote = remote as RemoteLog
  const deleting = log.deleteOldSegments()
  log.updateConfig({ ...log.config, remoteStorage: false })
  expect(await clock.drive(deleting)).toBe(0)
})

it.each(['ENOSPC', 'EIO'])('confirms DeleteRecords only once the log start is durable, after %s', async (code) => {
  const world = makeWorld()
  const persistLogStart = vi.fn(async () => {})
  const log = await openLog(world, { persistLogStart })
  log.append(batch(['a', 'b']), CLIENT)
  await world.clock.drive(log.flush())
  log.updateHighWatermark(2)
  persistLogStart.mockRejectedValue(new DiskError('write', 'checkpoint', code))
  for (let attempt = 0; attempt < 2; attempt++) {
    expect(await world.clock.drive(log.deleteRecordsTo(1))).toBe(ErrorCode.KAFKA_STORAGE_ERROR)
  }
  persistLogStart.mockResolvedValue()
  expect(await world.clock.drive(log.deleteRecordsTo(1))).toBe(ErrorCode.NONE)
})
