/** A follower's log: it copies batches, removes records that the leader does not have, and installs snapshots. */
import { SimRandom } from '@ottla/io-sim'
import { describe, expect, it } from 'vitest'
import { leaderChangeBatch } from './control-batches.ts'
import { DamagedMetadataError } from './errors.ts'
import {
  DIR,
  ENDPOINTS,
  format,
  type Machine,
  machine as makeMachine,
  numbered,
  numberOf,
  openNode,
  remounted,
  type TestNode,
} from './machine.test-support.ts'
import { KRAFT_VERSIONS } from './quorum/core.ts'
import { votersRecordOf } from './quorum/voter-set.ts'
import { StoredLog } from './stored-log.ts'

const LOG = `${DIR}/__cluster_metadata-0/00000000000000000000.log`

async function leader(seed = 1): Promise<{ machine: Machine; node: TestNode }> {
  const machine = makeMachine(seed)
  const directoryId = await format(machine)
  return { machine, node: await openNode(remounted(machine), directoryId) }
}

/** A log on its own machine, without a quorum. */
async function follower(on: Machine = makeMachine(2)): Promise<{ machine: Machine; log: StoredLog }> {
  const { world, clock } = remounted(on)
  await on.sim.makeDir(DIR)
  await on.sim.syncDir('/')
  return { machine: on, log: await clock.drive(StoredLog.open({ world, metadataLogDir: DIR })) }
}

async function write({ machine, node }: { machine: Machine; node: TestNode }, from: number, to: number): Promise<void> {
  for (let n = from; n < to; n++) node.term.append([numbered(n)], machine.clock.now())
  await machine.clock.runFor(10)
}

/** Copies the records of one Fetch. Returns false if there were none. */
async function copy(from: StoredLog, to: StoredLog, on: Machine): Promise<boolean> {
  const read = await from.readBytes(to.endOffset, 500)
  if (read.sizeInBytes === 0) return false
  for (const chunk of read.chunks) to.append(Buffer.from(chunk))
  await on.clock.drive(to.flush())
  to.commitTo(from.highWatermark)
  return true
}

async function copyAll(from: StoredLog, to: StoredLog, on: Machine): Promise<void> {
  while (await copy(from, to, on));
}

async function committedNumbers(log: StoredLog): Promise<(number | null)[]> {
  const found: (number | null)[] = []
  for await (const { records } of log.readCommitted(0)) found.push(...records.map(numberOf))
  return found
}

describe('a follower', () => {
  it('copies the log byte for byte, with its epochs and voters, and knows which records are committed', async () => {
    const first = await leader()
    await write(first, 0, 20)
    const { machine, log } = await follower()
    await copyAll(first.node.log, log, machine)
    expect(machine.sim.peek(LOG)!.equals(first.machine.sim.peek(LOG)!)).toBe(true)
    expect(log.highWatermark).toBe(first.node.log.highWatermark)
    expect(log.lastEpoch).toBe(1)
    expect(log.voters).toEqual(first.node.log.voters)
    expect(await machine.clock.drive(committedNumbers(log))).toEqual(Array.from({ length: 20 }, (_, n) => n))
    // The same after a restart. Then only the quorum knows which records are committed.
    await machine.clock.drive(log.close())
    const again = await follower(machine)
    expect([again.log.endOffset, again.log.highWatermark]).toEqual([log.endOffset, 0])
    expect(again.log.voters).toEqual(first.node.log.voters)
  })

  it('counts records as committed only after it has flushed them', async () => {
    const first = await leader()
    await write(first, 0, 3)
    const { machine, log } = await follower(makeMachine(2, undefined, 5))
    const read = await first.node.log.readBytes(0, 10_000)
    for (const chunk of read.chunks) log.append(Buffer.from(chunk))
    log.commitTo(first.node.log.highWatermark)
    expect(log.highWatermark).toBe(0)
    await machine.clock.drive(log.flush())
    log.commitTo(first.node.log.highWatermark)
    expect(log.highWatermark).toBe(first.node.log.highWatermark)
  })

  it('removes records that a new leader does not have, and then uses the earlier voters again', async () => {
    const first = await leader()
    await write(first, 0, 5)
    const { machine, log } = await follower()
    await copyAll(first.node.log, log, machine)
    const { endOffset, voters } = log
    const moved = votersRecordOf([
      { id: 9, directoryId: 'AAAAAAAAAAAAAAAAAAAAbA', endpoints: ENDPOINTS, kraftVersions: KRAFT_VERSIONS },
    ])
    const place = { baseOffset: endOffset, leaderEpoch: 2, timestampMs: 1 }
    log.append(leaderChangeBatch(place, 9, { kraftVersion: 1, voters: moved }))
    await machine.clock.drive(log.flush())
    expect(log.voters.voters).toEqual(moved)
    expect(log.endOffsetForEpoch(1)).toEqual({ epoch: 1, endOffset })
    const lost: number[] = []
    log.subscribe({ lost: (offset) => lost.push(offset) })
    await machine.clock.drive(log.truncateTo(endOffset))
    expect([log.endOffset, log.lastEpoch, log.voters]).toEqual([endOffset, 1, voters])
    await write(first, 5, 8)
    await copyAll(first.node.log, log, machine)
    expect(machine.sim.peek(LOG)!.equals(first.machine.sim.peek(LOG)!)).toBe(true)
    expect(lost).toEqual([])
    await expect(log.truncateTo(log.highWatermark - 1)).rejects.toThrow('does not truncate committed records')
  })
})

describe('a leader whose disk is full', () => {
  it('never sends records to its followers before they are flushed, so both logs stay equal', async () => {
    let losses = 0
    for (let seed = 1; seed <= 20; seed++) {
      const random = new SimRandom(seed)
      const first = await leader(seed)
      const { machine, log } = await follower(makeMachine(seed + 100))
      first.node.term.subscribe({ committed: () => {}, failed: () => losses++, ended: () => expect.unreachable() })
      let next = 0
      for (let round = 0; round < 10; round++) {
        if (random.below(3) === 0) {
          first.machine.sim.faults.add({ operation: 'write', path: /\d{20}\.log$/, code: 'ENOSPC' })
        }
        const count = 1 + random.below(4)
        for (let n = 0; n < count; n++) {
          try {
            first.node.term.append([numbered(next++)], first.machine.clock.now())
          } catch {
            // The disk is still full.
          }
        }
        // Copy also between an append and its flush.
        await copyAll(first.node.log, log, machine)
        await first.machine.clock.runFor(random.below(2) * 3000)
      }
      await first.machine.clock.runFor(5000)
      await copyAll(first.node.log, log, machine)
      expect(log.endOffset).toBe(first.node.log.endOffset)
      expect(machine.sim.peek(LOG)!.equals(first.machine.sim.peek(LOG)!), `seed ${seed}`).toBe(true)
    }
    expect(losses).toBeGreaterThan(10)
  })
})

describe('a snapshot of the leader', () => {
  async function fetchable(): Promise<{ machine: Machine; node: TestNode; bytes: Buffer }> {
    const first = await leader()
    await write(first, 0, 30)
    const { clock } = first.machine
    const state = {
      lastContainedOffset: first.node.log.highWatermark - 1,
      lastContainedEpoch: 1,
      lastContainedLogTimeMs: clock.now(),
      records: Array.from({ length: 30 }, (_, n) => numbered(n)),
    }
    await clock.drive(first.node.log.snapshots.write(state))
    const id = first.node.log.snapshots.latest!
    const pieces: Buffer[] = []
    for (let at = 0; ; at += pieces.at(-1)!.length) {
      pieces.push(await first.node.log.snapshots.files.readBytes(id, at, 300))
      if (pieces.at(-1)!.length === 0) break
    }
    return { ...first, bytes: Buffer.concat(pieces) }
  }

  async function receive(log: StoredLog, id: { offset: number; epoch: number }, bytes: Buffer): Promise<void> {
    for (let at = 0; at < bytes.length; at += 700) {
      await log.snapshots.files.writeChunk(id, at, bytes.subarray(at, at + 700))
    }
    await log.installSnapshot(id)
  }

  it('replaces the log, and the follower continues after it', async () => {
    const { machine: theirs, node, bytes } = await fetchable()
    const id = node.log.snapshots.latest!
    const { machine, log } = await follower()
    const told: number[] = []
    log.subscribe({ committed: (offset) => told.push(offset) })
    await machine.clock.drive(receive(log, id, bytes))
    expect([log.startOffset, log.endOffset, log.highWatermark]).toEqual([id.offset, id.offset, id.offset])
    expect(told).toEqual([id.offset])
    expect(log.voters.voters).toEqual(node.log.voters.voters)
    await write({ machine: theirs, node }, 30, 33)
    await copyAll(node.log, log, machine)
    expect(await machine.clock.drive(committedNumbers(log))).toEqual([30, 31, 32])
    expect((await machine.clock.drive(log.snapshots.load()))!.records.map(numberOf)).toHaveLength(30)
  })

  it('is refused if it is incomplete, and nothing changes', async () => {
    const { node, bytes } = await fetchable()
    const { machine, log } = await follower()
    const installing = receive(log, node.log.snapshots.latest!, bytes.subarray(0, -10))
    await expect(machine.clock.drive(installing)).rejects.toThrow(DamagedMetadataError)
    expect([log.endOffset, log.snapshots.latest]).toEqual([0, null])
    expect(machine.sim.paths().filter((path) => path.includes('checkpoint'))).not.toContainEqual(
      expect.stringContaining('.part'),
    )
  })

  it('leaves the old state or the new state after a power cut, also if the old log is longer', async () => {
    const { node, bytes } = await fetchable()
    const { offset } = node.log.snapshots.latest!
    // The follower has uncommitted records of epoch 1 after the end of the snapshot, which has epoch 3.
    const id = { offset, epoch: 3 }
    const ends = new Set<number>()
    for (let skip = 0; skip < 30; skip++) {
      const { machine, log } = await follower(makeMachine(skip + 1))
      for (let at = 0; at < offset + 5; at++) {
        log.append(leaderChangeBatch({ baseOffset: at, leaderEpoch: 1, timestampMs: 1 }, 7, null))
      }
      await machine.clock.drive(log.flush())
      const { sim } = machine
      sim.faults.add({ operation: ['write', 'sync', 'rename', 'remove', 'syncDir'], delayMs: Infinity, skip })
      receive(log, id, bytes).catch(() => {})
      await machine.clock.runFor(100_000)
      sim.powerCut()
      sim.faults.clear()
      const again = (await follower(machine)).log
      const isNew = again.snapshots.latest !== null
      expect([again.startOffset, again.endOffset]).toEqual(isNew ? [offset, offset] : [0, offset + 5])
      expect(again.lastEpoch).toBe(isNew ? 3 : 1)
      ends.add(again.endOffset)
    }
    expect(ends.size).toBe(2)
  })
})
