import { ErrorCode } from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { DEFAULT_CLEANER_SETTINGS } from '../cleaner/log-cleaner.ts'
import { Throttler } from '../cleaner/throttler.ts'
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
