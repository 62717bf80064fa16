/**
 * A second log copies the first one, like a follower copies its leader. The two must never differ, even if the leader
 * loses records to a full disk.
 */
import { ErrorCode } from '@ottla/protocol'
import { describe, expect, it, vi } from 'vitest'
import type { PartitionLog } from '../partition-log.ts'
import { OffsetIndex } from '../segment/offset-index.ts'
import {
  batch,
  CLIENT,
  config,
  makeWorld,
  openLog,
  readBatches,
  type TestWorld,
  written,
} from '../testkit.test-support.ts'
import type { ReadResult } from '../types.ts'

interface Pair {
  readonly world: TestWorld
  readonly leader: PartitionLog
  readonly follower: PartitionLog
}

async function pair(seed: number): Promise<Pair> {
  const world = makeWorld(seed)
  const leader = await openLog(world, { dir: '/leader/t-0' })
  const follower = await openLog(makeWorld(seed), { dir: '/follower/t-0' })
  return { world, leader, follower }
}

/** Copies all records that the leader returns. The newest ones come from memory. */
function copy({ leader, follower }: Pair): void {
  const { chunks, errorCode } = leader.read(follower.endOffset, 1_000_000) as ReadResult
  expect(errorCode).toBe(0)
  for (const chunk of chunks) {
    const result = follower.append(Buffer.from(chunk), { origin: 'replication', leaderEpoch: 0 })
    expect(result.errorCode).toBe(0)
  }
}

describe('a copy of a log', () => {
  it('gets nothing that is not in the file yet', async () => {
    const logs = await pair(0)
    const { world, leader, follower } = logs
    const told: number[] = []
    leader.onWritten(() => told.push(leader.writtenOffset - leader.storedOffset))
    leader.append(batch(['a', 'b']), CLIENT)
    copy(logs)
    expect([leader.endOffset, leader.writtenOffset, follower.endOffset]).toEqual([2, 0, 0])
    expect(leader.endOffsetForEpoch(0)).toEqual({ epoch: 0, endOffset: 0 })
    expect((await leader.read(1, 100)).errorCode).toBe(ErrorCode.OFFSET_OUT_OF_RANGE)
    await world.clock.settle()
    copy(logs)
    expect(follower.endOffset).toBe(2)
    // Listeners run before the flush.
    expect(told).toEqual([2])
  })

  it('never differs, although after a full disk other records get the same offsets', async () => {
    let reused = 0
    for (let seed = 0; seed < 40; seed++) {
      const logs = await pair(seed)
      const { world, leader, follower } = logs
      const { random } = world
      const taken = new Map<number, string>()
      world.sim.latency = () => random.below(3)
      leader.onWritten(() => copy(logs))
      for (let step = 0; step < 60; step++) {
        const full = random.below(10) === 0
        world.sim.capacityBytes = full ? world.sim.usedBytes + random.below(300) : Infinity
        const value = `step ${step}`
        const { errorCode, baseOffset } = leader.append(batch([value]), CLIENT)
        if (errorCode === 0) {
          if (taken.has(baseOffset)) reused++
          taken.set(baseOffset, value)
        }
        copy(logs)
        await world.clock.runFor(random.below(5) === 0 ? 1500 : random.below(4))
      }
      world.sim.capacityBytes = Infinity
      await world.clock.runFor(3000)
      await written(leader)
      copy(logs)
      expect(follower.endOffset, `seed ${seed}`).toBe(leader.endOffset)
      expect(await readBatches(follower), `seed ${seed}`).toEqual(await readBatches(leader))
      expect(follower.endOffsetForEpoch(0)).toEqual(leader.endOffsetForEpoch(0))
    }
    // Make sure that offsets were really reused.
    expect(reused).toBeGreaterThan(10)
  })
})

it('a follower stores a batch that exceeds a lowered segment.bytes (KAFKA-17375)', async () => {
  const log = await openLog(makeWorld(0), { config: config({ segmentBytes: 100 }) })
  expect(log.append(batch(['a'.repeat(200)]), { origin: 'replication', leaderEpoch: 0 }).errorCode).toBe(ErrorCode.NONE)
})

it('a follower indexes every interval of a large response (KAFKA-806)', async () => {
  const log = await openLog(makeWorld(0), { config: config({ indexIntervalBytes: 1 }) })
  const response = Buffer.concat([0, 1, 2, 3].map((baseOffset) => batch(['a'], { baseOffset })))
  using entries = vi.spyOn(OffsetIndex.prototype, 'append')
  log.append(response, { origin: 'replication', leaderEpoch: 0 })
  expect(entries.mock.calls.map(([offset]) => offset)).toEqual([1, 2, 3])
})
