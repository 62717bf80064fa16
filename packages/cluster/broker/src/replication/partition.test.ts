import { LEADER_RECOVERING } from '@ottla/metadata'
import { ErrorCode } from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import type { TopicMirror } from '../config/topic-mirror.ts'
import { BROKER, batch, EPOCH, lead, makeDisk, openLog, registration } from './partition.test-support.ts'
import { ACKS_ALL, type Partition } from './partition.ts'

const STORED_HERE = 1
const MARKER = { producerId: 7, producerEpoch: 0, committed: true, coordinatorEpoch: 0 }

/** Appends a batch, and stores the result of its acknowledgement under `name`. */
function produce(partition: Partition, name: string, acks: number, outcomes: Record<string, number>): number {
  const result = partition.append(batch([name]), acks, null)
  if (typeof result === 'number' || result.errorCode !== 0) throw new Error('append refused')
  partition.whenAcknowledged(result.lastOffset, acks, (errorCode) => {
    expect(outcomes, `${name} is told once`).not.toHaveProperty(name)
    outcomes[name] = errorCode
  })
  return result.lastOffset
}

async function led(changes: Parameters<typeof lead>[1] = {}, configs = { minInsyncReplicas: 1 }) {
  const world = makeDisk()
  const log = await openLog(world)
  return { ...world, log, ...lead(log, changes, () => configs.minInsyncReplicas) }
}

describe('a partition that leads', () => {
  it('acknowledges stored records, and moves its high watermark', async () => {
    const { clock, partition, moved } = await led()
    const outcomes: Record<string, number> = {}
    const before = moved.count
    produce(partition, 'a', STORED_HERE, outcomes)
    produce(partition, 'b', ACKS_ALL, outcomes)
    expect([outcomes, partition.highWatermark]).toEqual([{}, 0])
    await clock.settle()
    expect([outcomes, partition.highWatermark]).toEqual([{ a: 0, b: 0 }, 2])
    expect(moved.count).toBe(before + 1)
    // Records that are already acknowledged are reported at once.
    const told: number[] = []
    partition.whenAcknowledged(0, ACKS_ALL, (code) => told.push(code))
    partition.whenAcknowledged(1, STORED_HERE, (code) => told.push(code))
    expect(told).toEqual([0, 0])
  })

  it('keeps its high watermark while other replicas are in the ISR', async () => {
    const { clock, partition } = await led({ isr: [BROKER, 2], replicas: [BROKER, 2] })
    const outcomes: Record<string, number> = {}
    produce(partition, 'a', STORED_HERE, outcomes)
    produce(partition, 'b', ACKS_ALL, outcomes)
    await clock.settle()
    expect([outcomes, partition.highWatermark, partition.isUnderReplicated]).toEqual([{ a: 0 }, 0, false])
    partition.becomeLeader(registration({ isr: [BROKER], replicas: [BROKER, 2] }))
    expect([outcomes, partition.highWatermark, partition.isUnderReplicated]).toEqual([{ a: 0, b: 0 }, 2, true])
  })

  it('requires min.insync.replicas only for acks=all', async () => {
    const { partition } = await led({ replicas: [BROKER, 2] }, { minInsyncReplicas: 2 })
    expect(partition.append(batch(['a']), ACKS_ALL, null)).toBe(ErrorCode.NOT_ENOUGH_REPLICAS)
    expect(partition.append(batch(['a']), STORED_HERE, null)).toMatchObject({ errorCode: 0, baseOffset: 0 })
  })

  it('never requires more replicas than the partition has', async () => {
    const { clock, partition } = await led({}, { minInsyncReplicas: 2 })
    const outcomes: Record<string, number> = {}
    produce(partition, 'a', ACKS_ALL, outcomes)
    await clock.settle()
    expect(outcomes).toEqual({ a: 0 })
  })

  it('moves its high watermark to the smallest log end in the ISR when followers fetch', async () => {
    const { clock, partition } = await led({ isr: [BROKER, 2, 3], replicas: [BROKER, 2, 3, 4] })
    const outcomes: Record<string, number> = {}
    produce(partition, 'a', ACKS_ALL, outcomes)
    produce(partition, 'b', ACKS_ALL, outcomes)
    await clock.settle()
    partition.leaderRole!.followerFetched(2, 2)
    expect([outcomes, partition.highWatermark]).toEqual([{}, 0])
    partition.leaderRole!.followerFetched(3, 1)
    expect([outcomes, partition.highWatermark]).toEqual([{ a: 0 }, 1])
    // Broker 4 is not in the ISR, so the high watermark does not wait for it.
    partition.leaderRole!.followerFetched(3, 2)
    expect([outcomes, partition.highWatermark]).toEqual([{ a: 0, b: 0 }, 2])
  })

  it('does not move its high watermark while the ISR is smaller than min.insync.replicas', async () => {
    const replicas = [BROKER, 2]
    const { clock, partition, log } = await led({ isr: replicas, replicas }, { minInsyncReplicas: 2 })
    const outcomes: Record<string, number> = {}
    produce(partition, 'all', ACKS_ALL, outcomes)
    await clock.settle()
    partition.becomeLeader(registration({ isr: [BROKER], replicas, partitionEpoch: 1 }))
    expect([outcomes, log.highWatermark]).toEqual([{}, 0])
    partition.leaderRole!.followerFetched(2, 1)
    expect(partition.leaderRole!.isr.proposed).toEqual([BROKER, 2])
    expect([outcomes, log.highWatermark]).toEqual([{}, 0])
    partition.becomeLeader(registration({ isr: replicas, replicas, partitionEpoch: 2 }))
    expect([outcomes, log.highWatermark]).toEqual([{ all: 0 }, 1])
  })

  it('does not propose a follower that lacks records from before the leader epoch (KAFKA-7128)', async () => {
    const replicas = [BROKER, 2, 3]
    const { clock, partition } = await led({ isr: [BROKER, 2], replicas })
    for (const name of ['a', 'b', 'c']) produce(partition, name, STORED_HERE, {})
    await clock.settle()
    partition.becomeLeader(registration({ isr: [BROKER, 2], replicas, leaderEpoch: EPOCH + 1 }))
    // The high watermark is still 0, so it says nothing about the committed records.
    partition.leaderRole!.followerFetched(3, 2)
    expect([partition.highWatermark, partition.leaderRole!.isr.proposed]).toEqual([0, null])
    partition.leaderRole!.followerFetched(3, 3)
    expect(partition.leaderRole!.isr.proposed).toEqual([BROKER, 2, 3])
  })

  it.each([1, 2])('does not propose a follower until it has deleted the records below %i, too', async (start) => {
    const { clock, partition } = await led({ replicas: [BROKER, 2] })
    for (const name of ['a', 'b']) produce(partition, name, STORED_HERE, {})
    await clock.settle()
    await clock.drive(partition.deleteRecordsTo(start))
    const role = partition.leaderRole!
    role.updateFollowerLogStart(2, 0)
    role.followerFetched(2, 2)
    expect(role.isr.proposed).toBeNull()
    role.updateFollowerLogStart(2, start)
    role.followerFetched(2, 2)
    expect(role.isr.proposed).toEqual([BROKER, 2])
  })

  it('proposes only a follower that keeps up while the high watermark cannot move (KAFKA-19996)', async () => {
    const replicas = [BROKER, 2]
    const { clock, partition } = await led({ isr: [BROKER], replicas }, { minInsyncReplicas: 2 })
    for (const name of ['a', 'b', 'c']) produce(partition, name, STORED_HERE, {})
    await clock.settle()
    partition.leaderRole!.followerFetched(2, 0)
    partition.leaderRole!.followerFetched(2, 2)
    expect([partition.highWatermark, partition.leaderRole!.isr.proposed]).toEqual([0, null])
    partition.leaderRole!.followerFetched(2, 3)
    expect(partition.leaderRole!.isr.proposed).toEqual([BROKER, 2])
  })

  it('does not acknowledge a repeated batch with acks=all while the ISR is too small', async () => {
    const replicas = [BROKER, 2]
    const { clock, partition } = await led({ isr: replicas, replicas }, { minInsyncReplicas: 2 })
    const outcomes: Record<string, number> = {}
    const lastOffset = produce(partition, 'all', ACKS_ALL, outcomes)
    await clock.settle()
    partition.leaderRole!.followerFetched(2, 1)
    partition.becomeLeader(registration({ isr: [BROKER], replicas, partitionEpoch: 1 }))
    const told: number[] = []
    partition.whenAcknowledged(lastOffset, ACKS_ALL, (code) => told.push(code))
    expect([outcomes, told]).toEqual([{ all: 0 }, [ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND]])
  })

  it('checks leader epochs', async () => {
    const { partition } = await led()
    expect([-1, EPOCH - 1, EPOCH, EPOCH + 1].map((epoch) => partition.checkLeader(epoch))).toEqual([
      0,
      ErrorCode.FENCED_LEADER_EPOCH,
      0,
      ErrorCode.UNKNOWN_LEADER_EPOCH,
    ])
    partition.becomeFollower(registration({ leader: 2, leaderEpoch: EPOCH + 1 }))
    expect([-1, EPOCH, EPOCH + 1, EPOCH + 2].map((epoch) => partition.checkLeader(epoch))).toEqual([
      ErrorCode.NOT_LEADER_OR_FOLLOWER,
      ErrorCode.FENCED_LEADER_EPOCH,
      ErrorCode.NOT_LEADER_OR_FOLLOWER,
      ErrorCode.UNKNOWN_LEADER_EPOCH,
    ])
  })

  it('records the new epoch and its start offset when it becomes leader', async () => {
    const { clock, partition, log } = await led()
    expect([log.latestEpoch, partition.epochStartOffset]).toEqual([EPOCH, 0])
    produce(partition, 'a', STORED_HERE, {})
    await clock.settle()
    partition.becomeLeader(registration({ partitionEpoch: 1 }))
    expect(partition.epochStartOffset).toBe(0)
    partition.becomeLeader(registration({ leaderEpoch: EPOCH + 2, partitionEpoch: 2 }))
    expect([log.latestEpoch, partition.epochStartOffset]).toEqual([EPOCH + 2, 1])
    expect(log.endOffsetForEpoch(EPOCH)).toEqual({ epoch: EPOCH, endOffset: 1 })
  })

  it('responds to waiting requests when it is no longer leader or is deleted', async () => {
    for (const [end, errorCode] of [
      [
        (of: Partition) => of.becomeFollower(registration({ leader: 2, leaderEpoch: EPOCH + 1 })),
        ErrorCode.NOT_LEADER_OR_FOLLOWER,
      ],
      [(of: Partition) => of.close(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION],
    ] as const) {
      const { clock, partition, moved } = await led()
      const outcomes: Record<string, number> = {}
      produce(partition, 'a', STORED_HERE, outcomes)
      produce(partition, 'b', ACKS_ALL, outcomes)
      const before = moved.count
      end(partition)
      expect(outcomes).toEqual({ a: errorCode, b: errorCode })
      // Waiting fetches check again and find that the partition is gone.
      expect(moved.count).toBe(before + 1)
      await clock.settle()
      expect(partition.append(batch(['c']), STORED_HERE, null)).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    }
  })

  it('moves its log start and wakes waiting requests', async () => {
    const { clock, partition, log, moved } = await led()
    produce(partition, 'a', STORED_HERE, {})
    await clock.settle()
    const before = moved.count
    expect(await partition.deleteRecordsTo(2)).toBe(ErrorCode.OFFSET_OUT_OF_RANGE)
    expect(await partition.deleteRecordsTo(1)).toBe(0)
    expect(log.logStartOffset).toBe(1)
    expect(moved.count).toBeGreaterThan(before)
    partition.becomeFollower(registration({ leader: 2, leaderEpoch: EPOCH + 1 }))
    expect(await partition.deleteRecordsTo(1)).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER)
  })
})

describe('a partition whose disk fails', () => {
  it('fails waiting requests, and returns KAFKA_STORAGE_ERROR from then on', async () => {
    const { clock, disk, partition, moved } = await led()
    const outcomes: Record<string, number> = {}
    disk.faults.add({ operation: 'sync', path: /\.log$/, code: 'EIO' })
    produce(partition, 'a', STORED_HERE, outcomes)
    produce(partition, 'b', ACKS_ALL, outcomes)
    const before = moved.count
    await clock.settle()
    expect(outcomes).toEqual({ a: ErrorCode.KAFKA_STORAGE_ERROR, b: ErrorCode.KAFKA_STORAGE_ERROR })
    expect(moved.count).toBeGreaterThan(before)
    expect(partition.checkLeader(-1)).toBe(ErrorCode.KAFKA_STORAGE_ERROR)
    expect(partition.append(batch(['c']), STORED_HERE, null)).toBe(ErrorCode.KAFKA_STORAGE_ERROR)
  })

  it('never acknowledges a record that was lost on a full disk, even when another record gets its offset', async () => {
    const { clock, disk, partition, log } = await led()
    const outcomes: Record<string, number> = {}
    produce(partition, 'a', STORED_HERE, outcomes)
    await clock.settle()
    disk.faults.add({ operation: 'write', path: /\.log$/, code: 'ENOSPC', keepBytes: 0 })
    produce(partition, 'lost', STORED_HERE, outcomes)
    produce(partition, 'lost too', ACKS_ALL, outcomes)
    await clock.settle()
    expect([log.state, log.endOffset]).toEqual(['full', 1])
    expect(outcomes).toEqual({
      a: 0,
      lost: ErrorCode.KAFKA_STORAGE_ERROR,
      'lost too': ErrorCode.KAFKA_STORAGE_ERROR,
    })
    // Reads still work.
    expect(partition.checkLeader(-1)).toBe(0)
    await clock.runFor(5000)
    expect(log.state).toBe('online')
    expect(produce(partition, 'b', ACKS_ALL, outcomes)).toBe(1)
    await clock.settle()
    expect([outcomes['b'], partition.highWatermark]).toEqual([0, 2])
  })

  it('has no log if its directory failed', () => {
    const { partition } = lead(null)
    expect(partition.checkLeader(-1)).toBe(ErrorCode.KAFKA_STORAGE_ERROR)
    expect(partition.highWatermark).toBe(-1)
    const told: number[] = []
    partition.whenAcknowledged(0, ACKS_ALL, (code) => told.push(code))
    expect(told).toEqual([ErrorCode.KAFKA_STORAGE_ERROR])
  })
})

describe('markers, coordinator records and mirrored batches', () => {
  it('require min.insync.replicas', async () => {
    const configs = { minInsyncReplicas: 2 }
    const { partition } = await led({ replicas: [BROKER, 2] }, configs)
    const appendAll = () => [
      partition.leaderRole!.appendMirrored(batch(['a'])),
      partition.appendAsCoordinator(batch(['b'])),
      partition.appendMarker(MARKER),
    ]
    for (const result of appendAll()) expect(result).toBe(ErrorCode.NOT_ENOUGH_REPLICAS)
    configs.minInsyncReplicas = 1
    expect(appendAll()).toMatchObject([{ baseOffset: 0 }, { baseOffset: 1 }, { baseOffset: 2 }])
  })

  it('are neither committed nor appended once the leader has resigned', async () => {
    const { partition } = await led()
    const results: unknown[] = []
    partition.appendMarker(MARKER)
    partition.whenCommitted(0, (code) => results.push(code))
    partition.becomeFollower(registration({ leader: 2, leaderEpoch: EPOCH + 1 }))
    partition.whenCommitted(0, (code) => results.push(code))
    results.push(partition.appendMarker(MARKER), partition.appendAsCoordinator(batch(['a'])))
    expect(results).toEqual(Array.from({ length: 4 }, () => ErrorCode.NOT_LEADER_OR_FOLLOWER))
  })
})

describe('a replicated partition', () => {
  it('rejects metadata whose epochs go back or do not fence the previous leader', async () => {
    const { partition } = await led({ partitionEpoch: 1 })
    for (const stale of [{ partitionEpoch: 0 }, { leaderEpoch: EPOCH - 1 }, { leader: 2 }]) {
      expect(() => partition.becomeFollower(registration({ partitionEpoch: 1, ...stale }))).toThrow('epoch')
    }
    const foreign = registration({ leader: 2, leaderEpoch: EPOCH + 1, partitionEpoch: 2 })
    expect(() => partition.becomeLeader(foreign)).toThrow('this broker')
    expect(partition.isLeader).toBe(true)
  })

  it.each([0, LEADER_RECOVERING])('saves uncommitted records only after an unclean election: %i', async (state) => {
    const { clock, partition } = await led({ isr: [BROKER, 2], replicas: [BROKER, 2] })
    for (const name of ['a', 'b']) produce(partition, name, STORED_HERE, {})
    await clock.settle()
    partition.becomeFollower(registration({ leader: 2, leaderEpoch: EPOCH + 1, leaderRecoveryState: state }))
    const saved = await clock.drive(partition.followerRole!.truncateTo(1))
    expect(saved !== null).toBe(state === LEADER_RECOVERING)
  })

  it('no longer commits alone once it has proposed a follower', async () => {
    const role = (await led({ replicas: [BROKER, 2] })).partition.leaderRole!
    expect(role.commitsAlone).toBe(true)
    role.followerFetched(2, 0)
    expect(role.commitsAlone).toBe(false)
  })

  it('serves reads as a follower until it is closed', async () => {
    const { partition } = await led()
    partition.becomeFollower(registration({ leader: 2, leaderEpoch: EPOCH + 1 }))
    expect([partition.isLeader, partition.checkReplica(-1)]).toEqual([false, ErrorCode.NONE])
    partition.close(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    expect(partition.checkReplica(-1)).toBe(ErrorCode.NOT_LEADER_OR_FOLLOWER)
  })

  it('tells its log whether another in-sync copy exists, or may return within a minute', async () => {
    expect((await led()).log.hasOtherReplica()).toBe(false)
    const replicas = [BROKER, 2]
    const log = await openLog(makeDisk())
    let nowMs = 0
    const { partition } = lead(log, { replicas }, undefined, undefined, () => nowMs)
    expect(log.hasOtherReplica()).toBe(true)
    nowMs = 60_000
    expect(log.hasOtherReplica()).toBe(false)
    partition.becomeLeader(registration({ isr: replicas, replicas, partitionEpoch: 1 }))
    expect(log.hasOtherReplica()).toBe(true)
  })

  it('confirms a deletion only after its followers have applied it', async () => {
    const { clock, partition } = await led({ replicas: [BROKER, 2] })
    produce(partition, 'a', STORED_HERE, {})
    await clock.settle()
    await clock.drive(partition.deleteRecordsTo(1))
    expect(partition.leaderRole!.lowWatermark).toBe(-1)
    partition.leaderRole!.updateFollowerLogStart(2, 1)
    expect(partition.leaderRole!.lowWatermark).toBe(1)
  })

  it('treats only in-sync followers of a fully committed log as idle', async () => {
    const { clock, partition } = await led({ isr: [BROKER, 2, 3], replicas: [BROKER, 2, 3, 4] })
    const role = partition.leaderRole!
    expect(role.isFollowerIdle(2, 0)).toBe(false)
    produce(partition, 'a', STORED_HERE, {})
    await clock.settle()
    role.followerFetched(2, 1)
    expect(role.isFollowerIdle(2, 1)).toBe(false)
    for (const id of [3, 4]) role.followerFetched(id, 1)
    expect([2, 3, 4].map((id) => role.isFollowerIdle(id, 1))).toEqual([true, true, false])
  })
})

describe('the lag check', () => {
  /** Broker 2 has the whole log, and broker 3 never fetches. */
  async function withStalledFollower() {
    const world = makeDisk()
    const time = { nowMs: 0 }
    const replicas = [BROKER, 2, 3]
    const log = await openLog(world)
    const { partition, isrProposed } = lead(log, { isr: replicas, replicas }, undefined, undefined, () => time.nowMs)
    const role = partition.leaderRole!
    produce(partition, 'a', STORED_HERE, {})
    await world.clock.settle()
    role.followerFetched(2, 1)
    return { time, partition, role, isrProposed }
  }

  it('proposes once to remove a follower that exceeds replica.lag.time.max.ms', async () => {
    const { time, role, isrProposed } = await withStalledFollower()
    time.nowMs = 29_999
    role.checkLag()
    expect([role.isr.proposed, isrProposed.count]).toEqual([null, 0])
    time.nowMs = 30_001
    role.checkLag()
    role.checkLag()
    expect([role.isr.proposed, isrProposed.count]).toEqual([[BROKER, 2], 1])
  })

  it('advances the high watermark past a follower that stopped fetching before it joined the ISR', async () => {
    const world = makeDisk()
    const time = { nowMs: 0 }
    const log = await openLog(world)
    const { partition } = lead(log, { isr: [BROKER], replicas: [BROKER, 2] }, undefined, undefined, () => time.nowMs)
    const role = partition.leaderRole!
    role.followerFetched(2, 0)
    role.isr.refused()
    produce(partition, 'a', STORED_HERE, {})
    await world.clock.settle()
    expect(log.highWatermark).toBe(0)
    time.nowMs = 30_001
    role.checkLag()
    expect(log.highWatermark).toBe(1)
  })

  it('proposes nothing after the leader has resigned', async () => {
    const { time, partition, role, isrProposed } = await withStalledFollower()
    partition.becomeFollower(registration({ leader: 2, leaderEpoch: EPOCH + 1 }))
    time.nowMs = 30_001
    role.checkLag()
    expect([role.isr.proposed, isrProposed.count]).toEqual([null, 0])
  })
})

describe('a mirror', () => {
  it('has a restore id only while a backup is being restored', () => {
    const restoreIdOf = (mirror: TopicMirror | null) => lead(null, {}, undefined, () => mirror).partition.restoreId
    expect(restoreIdOf({ isReadOnly: true, refusal: 'restoring', restoreId: 'restore-1' })).toBe('restore-1')
    expect(restoreIdOf({ isReadOnly: true, refusal: 'read-only' })).toBeNull()
    expect(restoreIdOf({ isReadOnly: false, stoppedAt: [1], producerIdFloor: 8 })).toBeNull()
    expect(restoreIdOf(null)).toBeNull()
  })

  it.each([
    ['accepts a marker despite the epochs of a mirrored producer with the same id', 8, ErrorCode.NONE],
    ['still fences the stale marker of a producer whose id can only be local', 7, ErrorCode.INVALID_PRODUCER_EPOCH],
  ])('once promoted, %s', async (_name, producerIdFloor, errorCode) => {
    let mirror: TopicMirror | null = null
    const { partition } = lead(await openLog(makeDisk()), {}, undefined, () => mirror)
    partition.appendMarker({ ...MARKER, producerEpoch: 5, coordinatorEpoch: 9 })
    mirror = { isReadOnly: false, stoppedAt: [1], producerIdFloor }
    expect(partition.appendMarker(MARKER)).toMatchObject({ errorCode })
  })

  it('rejects clients until it is promoted, and then does not mistake their batches for duplicates', async () => {
    let mirror: TopicMirror = { isReadOnly: true, refusal: 'read-only' }
    const log = await openLog(makeDisk())
    const { partition } = lead(log, {}, undefined, () => mirror)
    const firstBatch = () => batch(['a'], { producerId: 7, producerEpoch: 0, baseSequence: 0, leaderEpoch: 99 })
    partition.leaderRole!.appendMirrored(firstBatch())
    expect([partition.isReadOnly, log.latestEpoch]).toEqual([true, EPOCH])
    expect(partition.append(firstBatch(), ACKS_ALL, null)).toBe(ErrorCode.POLICY_VIOLATION)
    mirror = { isReadOnly: false, stoppedAt: [1], producerIdFloor: 8 }
    expect(partition.isReadOnly).toBe(false)
    expect(partition.append(firstBatch(), ACKS_ALL, null)).toMatchObject({ errorCode: 0, baseOffset: 1 })
  })
})
