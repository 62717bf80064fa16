import type { LogConfig, PartitionLog, Retainer } from '@ottla/log'
import { batchBaseOffset, batchSizeInBytes, ErrorCode, isControlBatch } from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import {
  batch,
  EPOCH,
  lead,
  makeDisk,
  openLog,
  registration,
  TOPIC,
  TOPIC_ID,
} from '../replication/partition.test-support.ts'
import { ACKS_ALL, type Partition } from '../replication/partition.ts'
import { FetchMemory } from './memory.ts'
import { type FetchLimits, type FetchRead, type FetchTarget, type PartitionOutcome, readPartitions } from './read.ts'

type Limits = Omit<FetchLimits, 'clock'>

const UNCOMMITTED: Limits = {
  maxBytes: 1 << 20,
  memory: null,
  hasOnePartition: false,
  readCommitted: false,
  toLogEnd: false,
  fromFollowers: false,
  isThrottled: () => false,
  preferredReplica: () => null,
}
const COMMITTED: Limits = { ...UNCOMMITTED, readCommitted: true }

interface World {
  readonly clock: ReturnType<typeof makeDisk>['clock']
  readonly disk: ReturnType<typeof makeDisk>['disk']
  readonly partition: Partition
  readonly log: PartitionLog
}

async function makePartition(config: Partial<LogConfig> = {}): Promise<World> {
  const disk = makeDisk()
  const log = await openLog(disk, config)
  return { ...disk, log, partition: lead(log).partition }
}

async function append({ clock, partition }: World, bytes: Buffer): Promise<number> {
  const result = partition.append(bytes, ACKS_ALL, null)
  if (typeof result === 'number' || result.errorCode !== 0) throw new Error('append refused')
  await clock.settle()
  return bytes.length
}

/** A partition with batches of three records each. */
async function filled(batches: number): Promise<{ world: World; size: number }> {
  const world = await makePartition()
  let size = 0
  for (let n = 0; n < batches; n++) size = await append(world, batch([`${n}a`, `${n}b`, `${n}c`]))
  return { world, size }
}

function target(fetchOffset: number, changes: Partial<FetchTarget> = {}): FetchTarget {
  return {
    topicId: TOPIC_ID,
    topic: TOPIC,
    partition: 0,
    currentLeaderEpoch: -1,
    fetchOffset,
    lastFetchedEpoch: -1,
    logStartOffset: -1,
    maxBytes: 1 << 20,
    ...changes,
  }
}

/** Reads from the given partitions by index. -1 is an unknown partition. */
async function look(
  worlds: readonly World[],
  targets: readonly FetchTarget[],
  limits: Limits = UNCOMMITTED,
): Promise<FetchRead> {
  const found = readPartitions(targets, { ...limits, clock: worlds[0]!.clock }, ({ partition }) =>
    partition < 0 ? ErrorCode.UNKNOWN_TOPIC_OR_PARTITION : worlds[partition]!.partition,
  )
  return found instanceof Promise ? await worlds[0]!.clock.drive(found) : found
}

async function lookOne(world: World, wanted: FetchTarget, limits?: Limits): Promise<PartitionOutcome> {
  return (await look([world], [wanted], limits)).outcomes[0]!
}

/** The base offsets of the returned batches. */
function offsets({ records }: PartitionOutcome): number[] {
  const found: number[] = []
  for (const chunk of records?.chunks ?? []) {
    for (let at = 0; at < chunk.length; at += batchSizeInBytes(chunk, at)) found.push(batchBaseOffset(chunk, at))
  }
  return found
}

describe('reading the partitions of a fetch', () => {
  it('an offset inside a batch gives the whole batch', async () => {
    const { world } = await filled(3)
    expect(offsets(await lookOne(world, target(4)))).toEqual([3, 6])
  })

  it('the end of a partition gives no records; only higher offsets are out of range', async () => {
    const { world } = await filled(1)
    const empty = await makePartition()
    expect(await lookOne(empty, target(0))).toMatchObject({ errorCode: 0, hasRecords: false, highWatermark: 0 })
    expect(await lookOne(world, target(3))).toMatchObject({ errorCode: 0, hasRecords: false, highWatermark: 3 })
    for (const offset of [4, -1]) {
      expect((await lookOne(world, target(offset))).errorCode).toBe(ErrorCode.OFFSET_OUT_OF_RANGE)
    }
    await world.partition.deleteRecordsTo(2)
    expect((await lookOne(world, target(1))).errorCode).toBe(ErrorCode.OFFSET_OUT_OF_RANGE)
    expect(await lookOne(world, target(2))).toMatchObject({ errorCode: 0, logStartOffset: 2, hasRecords: true })
  })

  it('a new leader serves no followers until it has written the records of the previous epoch', async () => {
    const { world } = await filled(1)
    world.disk.latency = (operation) => (operation === 'write' ? 1000 : 0)
    world.partition.append(batch(['unwritten']), ACKS_ALL, null)
    world.partition.becomeLeader(registration({ leaderEpoch: EPOCH + 1 }))
    const ofFollower = { ...UNCOMMITTED, toLogEnd: true }
    const wanted = target(4, { lastFetchedEpoch: EPOCH })
    // With `diverging`, the follower would remove the record, although the leader keeps it.
    const early = { errorCode: ErrorCode.NOT_LEADER_OR_FOLLOWER, diverging: null }
    expect(await lookOne(world, wanted, ofFollower)).toMatchObject(early)
    await world.clock.runFor(2_000)
    expect(await lookOne(world, wanted, ofFollower)).toMatchObject({ errorCode: ErrorCode.NONE, diverging: null })
  })

  it('between high watermark and end there are no records and no error; unwritten records do not exist', async () => {
    const { world } = await filled(1)
    world.disk.latency = (operation) => (operation === 'sync' ? 1000 : 0)
    world.partition.append(batch(['unflushed']), ACKS_ALL, null)
    expect(world.log.endOffset).toBe(4)
    const toLogEnd = { ...UNCOMMITTED, toLogEnd: true }
    expect(offsets(await lookOne(world, target(0), toLogEnd))).toEqual([0])
    expect(await lookOne(world, target(4), toLogEnd)).toMatchObject({ errorCode: ErrorCode.OFFSET_OUT_OF_RANGE })
    await world.clock.runFor(1)
    expect(await lookOne(world, target(4))).toMatchObject({ errorCode: 0, hasRecords: false, highWatermark: 3 })
    expect(offsets(await lookOne(world, target(0)))).toEqual([0])
    expect(offsets(await lookOne(world, target(0), toLogEnd))).toEqual([0, 3])
  })

  it('the first batch of the first partition with data is returned completely, even above the limits', async () => {
    const { world, size } = await filled(2)
    const other = (await filled(2)).world
    const empty = await makePartition()
    const worlds = [empty, world, other]
    const all = [0, 1, 2].map((partition) => target(0, { partition }))
    const tight = await look(worlds, all, { ...UNCOMMITTED, maxBytes: 1 })
    expect(tight.outcomes.map(offsets)).toEqual([[], [0], []])
    expect(tight.bytes).toBe(size)
    const some = await look(worlds, all, { ...UNCOMMITTED, maxBytes: 3 * size })
    expect(some.outcomes.map(offsets)).toEqual([[], [0, 3], [0]])
    const small = [0, 1, 2].map((partition) => target(0, { partition, maxBytes: 1 }))
    expect((await look(worlds, small)).outcomes.map(offsets)).toEqual([[], [0], []])
  })

  it('bytes that a limit cuts off count as sent, but not if nothing could be sent', async () => {
    const { world, size } = await filled(2)
    const other = (await filled(2)).world
    const both = [0, 1].map((partition) => target(0, { partition }))
    const cut = await look([world, other], both, { ...UNCOMMITTED, maxBytes: 2 * size - 1 })
    expect(cut.outcomes.map(offsets)).toEqual([[0], []])
    expect(cut.bytes).toBe(2 * size - 1)
    const narrow = [target(0, { maxBytes: size + 1 }), target(0, { partition: 1, maxBytes: size - 1 })]
    const found = await look([world, other], narrow, { ...UNCOMMITTED, maxBytes: 3 * size })
    expect(found.outcomes.map(offsets)).toEqual([[0], []])
    expect(found.bytes).toBe(size + 1)
  })

  it('partitions are served in the order of the request', async () => {
    const { world, size } = await filled(1)
    const other = (await filled(1)).world
    for (const order of [
      [0, 1],
      [1, 0],
    ]) {
      const targets = order.map((partition) => target(0, { partition }))
      const found = await look([world, other], targets, { ...UNCOMMITTED, maxBytes: size })
      expect(found.outcomes.map(({ hasRecords }) => hasRecords)).toEqual([true, false])
    }
  })

  it('a limit of 0 for a partition gives its first batch; a negative limit fails if there are records', async () => {
    const { world } = await filled(2)
    expect(offsets(await lookOne(world, target(0, { maxBytes: 0 })))).toEqual([0])
    expect(await lookOne(world, target(0, { maxBytes: -1 }))).toMatchObject({ errorCode: -1, highWatermark: -1 })
    expect(await lookOne(world, target(6, { maxBytes: -1 }))).toMatchObject({ errorCode: 0, hasRecords: false })
  })

  it('only errors and diverging epochs are answered immediately', async () => {
    const { world } = await filled(1)
    expect((await look([world], [target(0)])).urgent).toBe(false)
    expect((await look([world], [target(3)])).urgent).toBe(false)
    expect((await look([world], [target(3), target(9)])).urgent).toBe(true)
    expect(await look([world], [target(3), target(0, { partition: -1 })])).toMatchObject({
      urgent: false,
      unknownPartitionCount: 1,
    })
    expect((await look([world], [target(3, { lastFetchedEpoch: EPOCH - 1 })])).urgent).toBe(true)
  })

  it('a partition is cut between batches', async () => {
    const { world, size } = await filled(3)
    for (const [maxBytes, expected] of [
      [size, [0]],
      [2 * size - 1, [0]],
      [2 * size, [0, 3]],
      [3 * size, [0, 3, 6]],
    ] as const) {
      const found = await lookOne(world, target(0, { maxBytes }))
      expect(offsets(found)).toEqual(expected)
      expect(found.records!.sizeInBytes).toBe(expected.length * size)
    }
  })

  it('an error has no offsets, transactions and records', async () => {
    const { world } = await filled(1)
    for (const [wanted, transactions] of [
      [target(9), null],
      [target(0, { partition: -1 }), []],
      [target(0, { currentLeaderEpoch: EPOCH + 1 }), null],
    ] as const) {
      const found = (await look([world], [wanted], COMMITTED)).outcomes[0]!
      expect(found.errorCode).not.toBe(0)
      expect(found).toMatchObject({ highWatermark: -1, lastStableOffset: -1, logStartOffset: -1 })
      expect([found.abortedTransactions, found.records, found.diverging]).toEqual([transactions, null, null])
    }
  })

  it('leader epochs are checked before anything else', async () => {
    const { world } = await filled(1)
    const codes: number[] = []
    for (const epoch of [-1, EPOCH - 1, EPOCH, EPOCH + 1]) {
      codes.push((await lookOne(world, target(99, { currentLeaderEpoch: epoch }))).errorCode)
    }
    const { OFFSET_OUT_OF_RANGE, FENCED_LEADER_EPOCH, UNKNOWN_LEADER_EPOCH } = ErrorCode
    expect(codes).toEqual([OFFSET_OUT_OF_RANGE, FENCED_LEADER_EPOCH, OFFSET_OUT_OF_RANGE, UNKNOWN_LEADER_EPOCH])
  })

  it('if the client’s records differ from the log, the response is an epoch and its end, without records', async () => {
    const { world } = await filled(1)
    world.partition.becomeLeader(registration({ leaderEpoch: EPOCH + 2 }))
    await append(world, batch(['d', 'e']))
    const diverging = async (fetchOffset: number, lastFetchedEpoch: number) => {
      const found = await lookOne(world, target(fetchOffset, { lastFetchedEpoch }), COMMITTED)
      if (found.diverging !== null) {
        expect([found.errorCode, found.hasRecords, found.abortedTransactions]).toEqual([0, false, null])
      }
      return found.errorCode === 0 ? found.diverging : found.errorCode
    }
    expect(await diverging(5, EPOCH + 2)).toBe(null)
    expect(await diverging(3, EPOCH)).toBe(null)
    // The client has more records of that epoch than the log.
    expect(await diverging(4, EPOCH)).toEqual({ epoch: EPOCH, endOffset: 3 })
    expect(await diverging(4, EPOCH + 1)).toEqual({ epoch: EPOCH, endOffset: 3 })
    // The offset is above the end of the log, but the difference of the epochs counts first.
    expect(await diverging(99, EPOCH)).toEqual({ epoch: EPOCH, endOffset: 3 })
    expect(await diverging(3, EPOCH + 3)).toBe(ErrorCode.OFFSET_OUT_OF_RANGE)
    await world.partition.deleteRecordsTo(4)
    expect(await diverging(2, EPOCH)).toBe(ErrorCode.OFFSET_OUT_OF_RANGE)
  })

  it('releases its memory, even when a later partition fails', async () => {
    const world = await makePartition()
    let held = 0
    const retainer: Retainer = {
      retain: () => {
        held++
      },
      release: () => {
        held--
      },
      retainedBytes: 1 << 19,
    }
    const large = batch(['x'.repeat(300_000)])
    world.partition.append(large, ACKS_ALL, retainer)
    await world.clock.settle()
    const before = held
    const found = await look([world], [target(0), target(0)])
    expect(held).toBe(before + 2)
    found.release()
    expect(held).toBe(before)
    const failing = (): unknown =>
      readPartitions(
        [target(0), target(0, { partition: 1 })],
        { ...UNCOMMITTED, clock: world.clock },
        ({ partition }) => {
          if (partition === 1) throw new Error('unforeseen')
          return world.partition
        },
      )
    expect(failing).toThrow('unforeseen')
    expect(held).toBe(before)
  })
})

describe('reading transactions', () => {
  async function transaction(world: World, producerId: number, value: string, baseSequence = 0): Promise<void> {
    await append(world, batch([value], { producerId, producerEpoch: 0, baseSequence, transactional: true }))
  }
  async function end(world: World, producerId: number, committed: boolean): Promise<void> {
    const marker = { producerId, producerEpoch: 0, committed, coordinatorEpoch: 0, leaderEpoch: EPOCH }
    expect(world.log.appendEndTxnMarker(marker).errorCode).toBe(0)
    await world.clock.settle()
  }

  it('read_committed ends at the last stable offset', async () => {
    const { world } = await filled(1)
    await transaction(world, 7, 'open')
    await append(world, batch(['behind']))
    const found = await lookOne(world, target(0), COMMITTED)
    expect([offsets(found), found.highWatermark, found.lastStableOffset]).toEqual([[0], 5, 3])
    expect(offsets(await lookOne(world, target(0)))).toEqual([0, 3, 4])
    expect(await lookOne(world, target(3), COMMITTED)).toMatchObject({ errorCode: 0, hasRecords: false })
    expect(await lookOne(world, target(5), COMMITTED)).toMatchObject({ errorCode: 0, hasRecords: false })
  })

  it('returns aborted transactions that began before the offset, sorted by first offset', async () => {
    const world = await makePartition()
    await transaction(world, 7, 'a')
    await transaction(world, 8, 'b')
    await transaction(world, 8, 'c', 1)
    await end(world, 8, false)
    await end(world, 7, false)
    await transaction(world, 9, 'd')
    await end(world, 9, true)
    const aborted = async (from: number) =>
      (await lookOne(world, target(from), COMMITTED)).abortedTransactions!.map(({ producerId, firstOffset }) => [
        producerId,
        firstOffset,
      ])
    expect(await aborted(0)).toEqual([
      [7, 0],
      [8, 1],
    ])
    expect(await aborted(2)).toEqual([
      [7, 0],
      [8, 1],
    ])
    expect(await aborted(4)).toEqual([[7, 0]])
    expect(await aborted(5)).toEqual([])
    expect(await aborted(7)).toEqual([])
    expect((await lookOne(world, target(0))).abortedTransactions).toBe(null)
  })

  it('returns markers for both isolation levels', async () => {
    const world = await makePartition()
    await transaction(world, 7, 'a')
    await end(world, 7, true)
    for (const limits of [UNCOMMITTED, COMMITTED]) {
      const found = await lookOne(world, target(0), limits)
      expect(offsets(found)).toEqual([0, 1])
      expect(isControlBatch(found.records!.chunks.at(-1)!, found.records!.chunks.at(-1)!.length - 78)).toBe(true)
    }
  })
})

it('a client whose responses are not sent gets one batch at a time, and others keep their share', async () => {
  const { world, size } = await filled(4)
  const memory = new FetchMemory()
  const [eve, alice] = ['eve', 'alice'].map((principal) => memory.of({ principal, clientHost: 'host' }))
  const read = async (account = eve!): Promise<FetchRead> =>
    await readPartitions([target(0)], { ...UNCOMMITTED, clock: world.clock, memory: account }, () => world.partition)
  const batchesOf = ({ outcomes }: FetchRead): number => outcomes[0]!.records!.sizeInBytes / size
  eve!.add(eve!.remainingBytes() - 6 * size)
  const unsent = [await read(), await read(), await read(), await read(alice)]
  expect(unsent.map(batchesOf)).toEqual([4, 2, 1, 4])
  for (const one of unsent) one.release()
  expect(eve!.remainingBytes()).toBe(6 * size)
})
