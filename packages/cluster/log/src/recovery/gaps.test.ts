/** Segments that are lost or cut, and headers that have changed. Retention, truncation and compaction are no damage. */
import { randomUuid } from '@ottla/base'
import type { SimDisk } from '@ottla/io-sim'
import { batchSizeInBytes, ErrorCode } from '@ottla/protocol'
import { describe, expect, it } from 'vitest'
import { LogDir } from '../directory/log-dir.ts'
import { writeMetaProperties } from '../directory/meta-properties.ts'
import { LogManager } from '../manager/log-manager.ts'
import type { PartitionLog } from '../partition-log.ts'
import { segmentFileName } from '../segment/format.ts'
import { batch, CLIENT, config, makeWorld, type TestWorld } from '../testkit.test-support.ts'

const VALUE = 'x'.repeat(30)
const BATCH = batchSizeInBytes(batch([VALUE]), 0)
const CONFIG = config({ segmentBytes: 4 * BATCH, indexIntervalBytes: 1, retentionMs: 60_000 })
const file = (base: number, suffix = '.log'): string => `/logs/t-0/${segmentFileName(base, suffix)}`

async function start(world: TestWorld, cleanupCompact = false): Promise<LogManager> {
  const mounted = { ...world, disk: world.sim.mount() }
  const dir = await world.clock.drive(LogDir.open({ path: '/logs', world: mounted }))
  const manager = await world.clock.drive(LogManager.open({ dirs: [dir], configFor: () => CONFIG, world: mounted }))
  manager.get('t', 0)?.reportAnomalies({ ...CONFIG, cleanupCompact })
  return manager
}

/** A stopped log with the offsets 0 to 13, in the segments 0, 4, 8 and 12. */
async function stopped(stop: string, seed = 1): Promise<TestWorld> {
  const world = makeWorld(seed)
  await world.sim.makeDir('/logs')
  const directoryId = randomUuid(world.random)
  await writeMetaProperties(world.sim, '/logs', { version: 1, clusterId: 'c', nodeId: 1, directoryId })
  await world.sim.syncDir('/')
  const manager = await start(world)
  const log = await world.clock.drive(manager.create('t', 0, directoryId))
  for (let i = 0; i < 14; i++) log.append(batch([VALUE], {}, world.clock.now() + i), CLIENT)
  await world.clock.settle()
  log.updateHighWatermark(14)
  await world.clock.drive(manager.shutdown(1))
  if (stop === 'unclean') {
    for (const name of ['.kafka_cleanshutdown', 'recovery-point-offset-checkpoint', 'replication-offset-checkpoint']) {
      world.sim.deleteAtRest(`/logs/${name}`)
    }
  }
  return world
}

function deleteAll(disk: SimDisk, pattern: RegExp): void {
  for (const path of disk.paths()) {
    if (pattern.test(path)) disk.deleteAtRest(path)
  }
}

/** `isProven`: compaction cannot explain it, even without the inventory of a clean shutdown. */
const HARMS: [name: string, isProven: boolean, problem: string, harm: (disk: SimDisk) => void][] = [
  ['a deleted first segment', true, '0 to 4', (disk) => disk.deleteAtRest(file(0))],
  ['a first segment deleted with its indexes', true, '0 to 4', (disk) => deleteAll(disk, /0{20}\./)],
  ['a deleted segment', true, '4 to 8', (disk) => disk.deleteAtRest(file(4))],
  ['a segment deleted with its indexes', false, '4 to 8', (disk) => deleteAll(disk, /04\./)],
  ['an emptied segment', true, '4 to 8', (disk) => disk.truncateAtRest(file(4), 0)],
  ['a segment without its last batch', true, '7 to 8', (disk) => disk.truncateAtRest(file(4), 3 * BATCH)],
  ['a flipped last base offset', false, 'instead of 13', (disk) => disk.flipBit(file(12), 8 * (BATCH + 6))],
  ['a flipped last leader epoch', true, 'records 0', (disk) => disk.flipBit(file(12), 8 * (BATCH + 14))],
]

describe.each(['clean', 'unclean'])('after a %s stop', (stop) => {
  // After a clean stop, the checkpoint proves that a base offset is wrong, and the log stays offline: see below.
  const tolerated = HARMS.filter(([name]) => stop === 'unclean' || !name.includes('base offset'))
  it.for(tolerated)('%s is damage, and the log keeps its start', async ([, isProven, problem, harm]) => {
    for (const isCompacted of [false, true]) {
      const world = await stopped(stop)
      harm(world.sim)
      const log = (await start(world, isCompacted)).get('t', 0)!
      const damage: unknown = isCompacted && !isProven && stop === 'unclean' ? null : expect.stringContaining(problem)
      expect([log.state, log.logStartOffset, log.damage]).toEqual(['online', 0, damage])
    }
  })

  it.for(HARMS.slice(0, -1))('%s is found again after another crash', async ([name, isProven, , harm]) => {
    const world = await stopped(stop)
    harm(world.sim)
    await start(world)
    world.sim.kill()
    const isCompacted = isProven && !name.includes('with its indexes')
    expect((await start(world, isCompacted)).get('t', 0)!.damage).not.toBeNull()
  })

  it.for([/\.log$/, /t-0\//])('a directory without %s is a missing log', async (pattern) => {
    const world = await stopped(stop)
    deleteAll(world.sim, pattern)
    expect((await start(world)).get('t', 0)).toBeNull()
  })

  it('a deleted last segment invalidates the flush marker, even without checkpoints', async () => {
    const world = await stopped(stop)
    await world.clock.drive((await start(world)).flushMarkers.write(2))
    world.sim.kill()
    deleteAll(world.sim, /12\.log$|offset-checkpoint$/)
    expect((await start(world)).flushMarkers.intactEpoch).toBe(-1)
  })
})

it.for(['.index', '.timeindex'])('either index proves a gap in a compacted log: without %s', async (suffix) => {
  const world = await stopped('unclean')
  deleteAll(world.sim, /ottla-segments/)
  world.sim.truncateAtRest(file(4), 3 * BATCH)
  world.sim.truncateAtRest(file(4, suffix), 0)
  expect((await start(world, true)).get('t', 0)!.damage).toContain('7 to 8')
})

it.for([1, 20, 60, BATCH - 1])('startup reports a segment that ends %i bytes into a batch', async (bytes) => {
  const world = await stopped('clean')
  world.sim.truncateAtRest(file(4), 3 * BATCH + bytes)
  const log = (await start(world, true)).get('t', 0)!
  expect(log.damage).toContain('segment 4 ends with an invalid batch')
  expect((await world.clock.drive(Promise.resolve(log.read(7, BATCH)))).errorCode).toBe(ErrorCode.CORRUPT_MESSAGE)
})

it('a read does not pass the end of a segment that was truncated while the broker ran', async () => {
  const world = await stopped('clean')
  const log = (await start(world)).get('t', 0)!
  world.sim.truncateAtRest(file(4), 3 * BATCH)
  const { errorCode } = await world.clock.drive(Promise.resolve(log.read(7, BATCH)))
  expect([errorCode, log.damage]).toEqual([ErrorCode.CORRUPT_MESSAGE, expect.stringContaining('incomplete')])
})

it('a lowered timestamp in a damaged batch does not expire its segment', async () => {
  const world = await stopped('clean')
  world.sim.corrupt(file(0), (bytes) => {
    const damaged = Buffer.from(bytes)
    for (let at = 0; at < damaged.length; at += BATCH) damaged.writeBigInt64BE(1n, at + 35)
    return damaged
  })
  const log = (await start(world)).get('t', 0)!
  await world.clock.drive(log.deleteOldSegments())
  expect(log.logStartOffset).toBe(0)
})

it('a truncation reports a damaged batch from which it rebuilds the producer state', async () => {
  const world = await stopped('clean')
  world.sim.flipBit(file(4), 8 * 50)
  const log = (await start(world)).get('t', 0)!
  await world.clock.drive(log.truncateTo(7))
  expect(log.damage).toBe('segment 4, at position 0 (crc)')
})

it('the empty segment in the place of a lost one does not delay retention', async () => {
  const world = await stopped('clean')
  world.sim.deleteAtRest(file(0))
  await world.clock.runFor(120_000)
  const log = (await start(world)).get('t', 0)!
  await world.clock.drive(log.deleteOldSegments())
  expect(log.logStartOffset).toBe(14)
})

it('retention up to the first offset of a leader epoch is no damage', async () => {
  const world = await stopped('clean')
  const manager = await start(world)
  const log = manager.get('t', 0)!
  log.roll()
  log.append(batch([VALUE]), { ...CLIENT, leaderEpoch: 7 })
  await world.clock.settle()
  log.updateHighWatermark(15)
  await world.clock.drive(log.deleteSegmentsBelow(14))
  await world.clock.drive(manager.shutdown(1))
  const again = (await start(world)).get('t', 0)!
  expect([again.logStartOffset, again.damage]).toEqual([14, null])
})

it('the copy of a compacted log is no damage, also if the topic is not compacted any more', async () => {
  const world = await stopped('clean')
  const manager = await start(world)
  const log = manager.get('t', 0)!
  await world.clock.drive(log.truncateFullyAndStartAt(20))
  for (let i = 1; i < 14; i++) {
    log.append(batch([VALUE], { baseOffset: 20 + 3 * i, leaderEpoch: 0 }), { origin: 'replication', leaderEpoch: 0 })
  }
  await world.clock.settle()
  log.updateHighWatermark(log.endOffset)
  await world.clock.drive(manager.shutdown(1))
  world.sim.deleteAtRest('/logs/.kafka_cleanshutdown')
  const again = (await start(world)).get('t', 0)!
  expect([again.segmentCount, again.endOffset, again.damage]).toEqual([4, 60, null])
})

it('a copied batch can follow a gap that the index of an empty segment cannot hold', async () => {
  const world = await stopped('clean')
  const manager = await start(world)
  const log = manager.get('t', 0)!
  await world.clock.drive(log.truncateFullyAndStartAt(20))
  const far = 2 ** 33
  for (const baseOffset of [far, far + 1]) {
    log.append(batch([VALUE], { baseOffset, leaderEpoch: 0 }), { origin: 'replication', leaderEpoch: 0 })
  }
  await world.clock.settle()
  log.updateHighWatermark(log.endOffset)
  await world.clock.drive(manager.shutdown(1))
  world.sim.deleteAtRest('/logs/.kafka_cleanshutdown')
  const again = (await start(world)).get('t', 0)!
  expect([again.logStartOffset, again.endOffset, again.damage]).toEqual([20, far + 2, null])
  expect((await world.clock.drive(Promise.resolve(again.read(20, 1)))).baseOffset).toBe(far)
})

const CHANGES: Record<string, (log: PartitionLog) => Promise<unknown>> = {
  retention: (log) => log.deleteSegmentsBelow(9),
  'a truncation': (log) => log.truncateTo(2),
  'a new start': (log) => log.truncateFullyAndStartAt(100),
}
it.for(Object.keys(CHANGES))('a power cut at any moment of %s is no damage', async (name) => {
  for (let steps = 0, isDone = false; !isDone; steps++) {
    for (const seed of [1, 2, 3]) {
      const world = await stopped('clean', seed)
      const log = (await start(world)).get('t', 0)!
      const work = { isDone: false }
      void CHANGES[name]!(log).then(() => (work.isDone = true))
      for (let step = 0; step < steps; step++) await world.clock.step()
      isDone = work.isDone
      world.sim.powerCut()
      expect([steps, (await start(world)).get('t', 0)?.damage ?? null]).toEqual([steps, null])
    }
  }
})

it.for([0, 1, 2, 3, 4, 5, 6, 7])(
  'a read does not pass or hide a batch with bit %i of its last offset flipped',
  async (bit) => {
    const world = await stopped('clean')
    // The highest byte of LastOffsetDelta, in the batch with the offset 5.
    world.sim.flipBit(file(4), 8 * (BATCH + 23) + bit)
    const log = (await start(world)).get('t', 0)!
    const { errorCode } = await world.clock.drive(Promise.resolve(log.read(5, BATCH, { limitOffset: 14 })))
    expect([errorCode, log.damage]).toEqual([ErrorCode.CORRUPT_MESSAGE, expect.stringContaining('checksum')])
  },
)

it('a last base offset that contradicts the recovery point takes even a compacted log offline', async () => {
  const world = await stopped('clean')
  world.sim.flipBit(file(12), 8 * (BATCH + 6))
  expect((await start(world, true)).get('t', 0)!.state).toBe('corrupt')
})
