import { batch, EPOCH, makeDisk, registration } from '@ottla/broker/test-support'
import type { LogConfig } from '@ottla/log'
import type { MirrorTopicState } from '@ottla/protocol'
import { expect, it, vi } from 'vitest'
import { mirroredPartition } from './mirrored-partition.test-support.ts'
import { DivergenceError, type MirroredPartition } from './mirrored-partition.ts'

it.each([
  { state: 'stopped', topicState: {} },
  { state: 'aborted', topicState: { stoppedAt: [2] } },
])('reports $state during a switch only after its last record is committed', async ({ state, topicState }) => {
  const disk = makeDisk()
  const mirrored = await mirroredPartition(disk, topicState)
  const { log, partition } = mirrored
  for (const baseOffset of [0, 1]) partition.leaderRole!.appendMirrored(batch(['order'], { baseOffset }))
  await disk.clock.drive(log.flush())
  mirrored.order = 'stopping'

  log.updateHighWatermark(1)
  expect(mirrored.report()).toMatchObject({ state: 'stopping', end: 1 })
  log.updateHighWatermark(2)
  expect(mirrored.report()).toMatchObject({ state, end: 2 })
})

/** Offsets 0 to 2 are committed. Offset 2 belongs to an open transaction, and offset 1 to an idempotent producer. */
async function withRecords(topicState: Partial<MirrorTopicState> = {}, config: Partial<LogConfig> = {}) {
  const disk = makeDisk()
  const mirrored = await mirroredPartition(disk, topicState, config)
  const producer = { producerEpoch: 0, baseSequence: 0 }
  for (const [baseOffset, options] of [
    {},
    { ...producer, producerId: 1 },
    { ...producer, producerId: 2, transactional: true },
  ].entries()) {
    mirrored.partition.leaderRole!.appendMirrored(batch(['order'], { ...options, baseOffset }))
  }
  await disk.clock.drive(mirrored.log.flush())
  mirrored.log.updateHighWatermark(3)
  const advance = async (): Promise<string> => {
    mirrored.advance()
    await disk.clock.runFor(1000)
    return mirrored.report().state
  }
  return { clock: disk.clock, mirrored, log: mirrored.log, advance }
}

const INTERRUPTIONS: [string, (mirrored: MirroredPartition) => unknown][] = [
  ['a pause', (mirrored) => (mirrored.order = 'paused')],
  ['a stop', (mirrored) => (mirrored.order = 'stopping')],
  ['a divergence', (mirrored) => mirrored.failed(new DivergenceError('other records'))],
  ['a new leader epoch', ({ partition }) => partition.becomeLeader(registration({ leaderEpoch: EPOCH + 1 }))],
]

it.each(INTERRUPTIONS)('neither copies nor truncates after %s', async (_, interrupt) => {
  const { mirrored } = await withRecords()
  mirrored.order = 'promoting'
  expect(mirrored.isCopying).toBe(true)
  interrupt(mirrored)
  expect(mirrored.isCopying).toBe(false)
  const truncate = vi.fn(async () => {})
  await mirrored.truncate(truncate)
  expect(truncate).not.toHaveBeenCalled()
})

it.each([{ truncateTo: [1] }, { stoppedAt: [3] }])('does not copy with %o', async (topicState) => {
  expect((await withRecords(topicState)).mirrored.isCopying).toBe(false)
})

it('does not truncate a topic that has become writable', async () => {
  const { mirrored, log, advance } = await withRecords({ truncateTo: [1] })
  vi.spyOn(mirrored.partition, 'isReadOnly', 'get').mockReturnValue(false)
  mirrored.partition.leaderRole!.followerFetched(2, 3)
  expect([await advance(), log.endOffset]).toEqual(['truncating', 3])
})

it.each([
  ['mirroring', 'truncating', 'truncated'],
  ['stopping', 'stopping', 'stopped'],
] as const)('while %s, reports %s until the followers have truncated too', async (order, pending, done) => {
  const { mirrored, log, advance } = await withRecords({ truncateTo: [1] })
  expect([await advance(), log.endOffset]).toEqual(['truncating', 1])
  mirrored.order = order
  mirrored.partition.leaderRole!.followerFetched(2, 3)
  expect(mirrored.report().state).toBe(pending)
  mirrored.partition.leaderRole!.followerFetched(2, 1)
  expect(mirrored.report().state).toBe(done)
})

it.each([
  { remoteStorage: true, start: 0 },
  { remoteStorage: false, start: 2 },
])('fails instead of truncating with %o', async ({ remoteStorage, start }) => {
  const { clock, mirrored, log, advance } = await withRecords({ truncateTo: [1] }, { remoteStorage })
  await clock.drive(log.deleteRecordsTo(start))
  mirrored.order = 'paused'
  expect(await advance()).toBe('paused')
  mirrored.order = 'mirroring'
  expect([await advance(), log.endOffset]).toEqual(['failed', 3])
})

it('aborts open transactions only once the stop offsets are stored', async () => {
  const { mirrored, log, advance } = await withRecords({}, { remoteStorage: true })
  expect([await advance(), log.endOffset]).toEqual(['waiting', 3])
  mirrored.topicState = { ...mirrored.topicState, stoppedAt: [3] }
  expect(mirrored.report()).toMatchObject({ state: 'stopped', openTransactions: 1 })
  await advance()
  log.updateHighWatermark(4)
  expect(mirrored.report()).toMatchObject({ state: 'aborted', end: 4 })
})

it('leaves open transactions to the next leader epoch', async () => {
  const { mirrored, log, advance } = await withRecords({ stoppedAt: [3] })
  mirrored.partition.becomeLeader(registration({ leaderEpoch: EPOCH + 1 }))
  await advance()
  expect(log.endOffset).toBe(3)
})

it.each([
  [new DivergenceError('other records'), 'failed'],
  [new Error('timeout'), 'waiting'],
])('after %s, the next leader reports %s', async (error, state) => {
  const { mirrored } = await withRecords()
  mirrored.failed(error)
  expect((await mirroredPartition(makeDisk(), {}, {}, mirrored.report())).report().state).toBe(state)
})

it('counts as caught up only when it has committed the end offset of the source', async () => {
  const { mirrored } = await withRecords()
  mirrored.recordSourceEnd(4)
  expect(mirrored.report()).toMatchObject({ state: 'mirroring', caughtUpMs: null })
})

it.each([
  { cleanupCompact: true, pauseMs: 200, end: 4, hasGap: true },
  { cleanupCompact: false, pauseMs: 200, end: 4, hasGap: false },
  { cleanupCompact: true, pauseMs: 50, end: 4, hasGap: false },
  { cleanupCompact: true, pauseMs: 200, end: 3, hasGap: false },
])('reports tombstones that it may have missed: %o', async ({ cleanupCompact, pauseMs, end, hasGap }) => {
  const { clock, mirrored } = await withRecords({}, { cleanupCompact, deleteRetentionMs: 100 })
  mirrored.recordSourceEnd(3)
  await clock.runFor(pauseMs)
  mirrored.recordSourceEnd(end)
  expect(mirrored.gap !== null).toBe(hasGap)
})

it('appends its switch record exactly once, before any abort marker', async () => {
  const { mirrored, log, advance } = await withRecords({ stoppedAt: [3] })
  mirrored.switchRecord = 'pending'
  expect([await advance(), log.endOffset]).toEqual(['stopped', 3])
  mirrored.switchRecord = { key: 'switch', value: '' }
  await advance()
  await advance()
  expect(log.endOffset).toBe(5)
})

it('is not ready for writes while its switch record is pending', async () => {
  const mirrored = await mirroredPartition(makeDisk(), { stoppedAt: [0] })
  mirrored.switchRecord = 'pending'
  expect(mirrored.report().state).toBe('stopped')
})

it('does not truncate a tiered topic that already ends at the switchover', async () => {
  const { mirrored, advance } = await withRecords({ truncateTo: [3] }, { remoteStorage: true })
  mirrored.partition.leaderRole!.followerFetched(2, 3)
  expect(await advance()).toBe('truncated')
})

it('does not repeat a switch record that an earlier leader has appended', async () => {
  const { mirrored, log, advance } = await withRecords({ stoppedAt: [2] })
  mirrored.switchRecord = { key: 'switch', value: '' }
  await advance()
  expect([log.endOffset, mirrored.report().openTransactions]).toEqual([4, 0])
})
