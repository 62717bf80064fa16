import { DIRECTORY_INCOMPLETE, DIRECTORY_LOST, DIRECTORY_UNASSIGNED } from '@ottla/metadata'
import { ErrorCode } from '@ottla/protocol'
import { describe, expect, it, vi } from 'vitest'
import { ACKS_ALL } from './leader-role.ts'
import { batch, EPOCH, lead, makeDisk, openLog, registration } from './partition.test-support.ts'

const replicas = [1, 2, 3]

/** The leader has stored the offsets 0 and 1, and `min.insync.replicas` is 2. */
async function setUp(isr = [1, 2]) {
  const disk = makeDisk()
  const log = await openLog(disk)
  const role = lead(
    log,
    { replicas, isr },
    () => 2,
    undefined,
    () => disk.clock.monotonic(),
  ).partition.leaderRole!
  for (const value of ['a', 'b']) role.append(batch([value]), 'client', 1, null)
  await disk.clock.drive(log.flush())
  return { clock: disk.clock, log, role }
}

it('rejects markers and mirrored batches, and commits nothing, below min.insync.replicas', async () => {
  const { log, role } = await setUp([1])
  expect(role.appendMirrored(batch(['c'], { baseOffset: 2 }))).toBe(ErrorCode.NOT_ENOUGH_REPLICAS)
  expect(role.appendMarker({ producerId: 1, producerEpoch: 0, coordinatorEpoch: 0, committed: true })).toBe(
    ErrorCode.NOT_ENOUGH_REPLICAS,
  )
  expect([log.highWatermark, role.commitsAlone]).toEqual([0, false])
})

it('still knows its epoch after a full disk has dropped the first records of it', async () => {
  const disk = makeDisk()
  const log = await openLog(disk)
  const role = lead(log, { replicas }).partition.leaderRole!
  disk.disk.faults.add({ operation: 'write', path: /\.log$/, code: 'ENOSPC', keepBytes: 0 })
  role.append(batch(['a']), 'client', 1, null)
  await disk.clock.settle()
  expect([log.state, log.endOffset]).toEqual(['full', 0])
  expect(log.endOffsetForEpoch(EPOCH - 1)).toEqual({ epoch: EPOCH - 1, endOffset: 0 })
})

it('does not commit alone once a follower is proposed for the ISR', async () => {
  const role = lead(await openLog(makeDisk()), { replicas }).partition.leaderRole!
  expect(role.commitsAlone).toBe(true)
  role.followerFetched(2, 0)
  expect(role.commitsAlone).toBe(false)
})

it('keeps a follower out of the ISR until it has applied a deletion of records', async () => {
  const { clock, log, role } = await setUp()
  role.followerFetched(2, 2)
  await clock.drive(log.deleteRecordsTo(1))
  for (const start of [0, 1]) {
    role.updateFollowerLogStart(3, start)
    role.followerFetched(3, 2)
    expect(role.isr.proposed !== null).toBe(start === 1)
  }
})

it.for([
  [{ isr: [1, 2] }, -1],
  [{ isr: [1], elr: [2] }, -1],
  [{ isr: [1] }, 0],
] as const)(
  'confirms a deletion without a fenced replica only if it cannot be elected: %j',
  async ([state, expected]) => {
    const log = await openLog(makeDisk())
    const { partition } = lead(log, { replicas, ...state }, undefined, undefined, undefined, () => false)
    expect(partition.leaderRole!.lowWatermark).toBe(expected)
  },
)

it("forgets the followers' log start offsets in a new epoch", async () => {
  const { role } = await setUp()
  for (const id of [2, 3]) role.updateFollowerLogStart(id, 0)
  expect(role.lowWatermark).toBe(0)
  role.update(registration({ replicas, isr: [1, 2], leaderEpoch: EPOCH + 1 }))
  expect([role.lowWatermark, role.epochStartOffset]).toEqual([-1, 2])
})

it('does not move the high watermark after its leadership has ended', async () => {
  const { log, role } = await setUp()
  role.end(ErrorCode.NOT_LEADER_OR_FOLLOWER)
  role.followerFetched(2, 2)
  expect(log.highWatermark).toBe(0)
})

it('fails a request whose records were truncated', async () => {
  const { clock, log, role } = await setUp()
  const done = vi.fn()
  role.whenAcknowledged(1, ACKS_ALL, done)
  await clock.drive(log.truncateTo(1))
  role.followerFetched(2, 1)
  expect(done).toHaveBeenCalledExactlyOnceWith(ErrorCode.KAFKA_STORAGE_ERROR)
})

describe('below min.insync.replicas, with followers on full disks', () => {
  interface Scene {
    readonly elr?: number[]
    readonly minIsr?: number
    readonly directory?: string
    readonly isLive?: boolean
    /** The fetch offsets of brokers 2 and 3. */
    readonly ends: readonly [number, number?]
  }

  /** The leader is alone in the ISR, and has stored four records from an earlier epoch. */
  async function leadAlone({ elr = [], minIsr = 2, directory = DIRECTORY_LOST, isLive = true, ends }: Scene) {
    const disk = makeDisk()
    const log = await openLog(disk)
    log.append(batch(['a', 'b', 'c', 'd']), { origin: 'client', leaderEpoch: EPOCH - 1 })
    await disk.clock.drive(log.flush())
    const state = { replicas, isr: [1], elr, directories: [DIRECTORY_UNASSIGNED, directory, directory] }
    const now = () => disk.clock.monotonic()
    const role = lead(
      log,
      state,
      () => minIsr,
      undefined,
      now,
      () => isLive,
    ).partition.leaderRole!
    for (const [index, end] of ends.entries()) role.followerFetched(2 + index, end!)
    return { clock: disk.clock, log, role }
  }

  it.each<[string, Scene, number]>([
    ['what a second replica has stored', { elr: [2], ends: [3, 1] }, 3],
    ['the same without eligible leader replicas', { ends: [1, 3] }, 3],
    ['only what every eligible leader has', { elr: [2], ends: [1, 3] }, 1],
    ['nothing until every eligible leader has fetched', { elr: [3], ends: [3] }, 0],
    ['only what min.insync.replicas have', { minIsr: 3, ends: [3, 2] }, 2],
    ['nothing with too few copies', { minIsr: 3, ends: [3] }, 0],
    ['nothing for fenced brokers', { isLive: false, ends: [3, 3] }, 0],
    ['nothing for followers that can join the ISR', { directory: DIRECTORY_INCOMPLETE, ends: [3, 3] }, 0],
  ])('commits %s', async (_, scene, highWatermark) => {
    expect((await leadAlone(scene)).log.highWatermark).toBe(highWatermark)
  })

  it('does not count a follower that has stopped fetching', async () => {
    const { clock, log, role } = await leadAlone({ minIsr: 3, ends: [3] })
    await clock.runFor(30_001)
    role.followerFetched(3, 3)
    expect(log.highWatermark).toBe(0)
  })

  it('still acknowledges nothing with acks=all', async () => {
    const { role } = await leadAlone({ ends: [3] })
    const done = vi.fn()
    role.whenAcknowledged(0, ACKS_ALL, done)
    expect(done).toHaveBeenCalledExactlyOnceWith(ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND)
    expect(role.append(batch(['e']), 'client', ACKS_ALL, null)).toBe(ErrorCode.NOT_ENOUGH_REPLICAS)
  })
})

it('keeps tombstones for a follower until it has been silent for delete.retention.ms', async () => {
  const { clock, log, role } = await setUp()
  role.followerFetched(3, 1)
  await clock.runFor(log.config.deleteRetentionMs)
  role.followerFetched(2, 2)
  expect([role.beginCompaction(), role.missedCompactions(3)]).toEqual([1, 0])
  await clock.runFor(1)
  expect([role.beginCompaction(), role.missedCompactions(3), role.missedCompactions(2)]).toEqual([2, 1, 0])
})
