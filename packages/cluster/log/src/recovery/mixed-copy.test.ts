/** A directory that was copied twice, as by `rsync -a`, keeps the files that only the first pass saw. */
import { randomUuid, replaceWhole } from '@ottla/base'
import { expect, it } from 'vitest'
import { Throttler } from '../cleaner/throttler.ts'
import { LogDir } from '../directory/log-dir.ts'
import { encodeVersionedFile } from '../directory/versioned-file.ts'
import type { LogManager } from '../manager/log-manager.ts'
import { batch, CLIENT, formatLogDirs, makeWorld, readValues, startLogManager } from '../testkit.test-support.ts'

const SEGMENT = '/logs/t-0/00000000000000000000.log'

async function setUp({ runsTasks = false, cleanupCompact = true, seed = 1 } = {}) {
  const world = makeWorld(seed)
  const { clock, sim } = world
  const topicId = randomUuid(world.random)
  const start = async (): Promise<LogManager> => {
    const options = { assignmentOf: () => ({ topicId, isSoleReplica: true }), registeredEpoch: 7 }
    const manager = await startLogManager(world, { cleanupCompact, retentionMs: -1 }, options)
    manager.reportAnomalies()
    if (runsTasks) manager.start(() => 7)
    return manager
  }
  await formatLogDirs(world)
  const manager = await start()
  const log = await clock.drive(manager.create('t', 0, topicId))
  const copied = new Map<string, Buffer>()
  return {
    ...world,
    log,
    start,
    /** `|` rolls the segment. */
    async produce(...values: string[]): Promise<void> {
      for (const value of values) {
        if (value === '|') log.roll()
        else log.append(batch([value]), CLIENT)
        await clock.settle()
      }
      log.updateHighWatermark(log.endOffset)
    },
    async compact(): Promise<void> {
      const cleanable = await clock.drive(log.cleanable())
      const throttler = new Throttler(clock, () => Infinity)
      const options = { dedupeBytes: 1000, loadFactor: 0.9, bufferBytes: 1000, throttler, isAborted: () => false }
      await clock.drive(log.compact(cleanable!, options))
      const entries = [{ topic: 't', partition: 0, offset: log.cleanedOffset! }]
      await clock.drive(manager.dirs[0]!.writeCheckpoint('cleaner-offset-checkpoint', () => entries))
    },
    firstPass(): void {
      for (const path of sim.paths()) copied.set(path, Buffer.from(sim.peek(path)!))
    },
    async secondPass(stop: 'clean' | 'unclean'): Promise<void> {
      await (stop === 'clean' ? clock.drive(manager.shutdown(7)) : clock.runFor(3000))
      sim.kill()
      for (const [path, bytes] of copied) {
        if (sim.peek(path) !== null) continue
        await sim.makeDir(path.slice(0, path.lastIndexOf('/')))
        await clock.drive(replaceWhole(sim, path, bytes))
      }
    },
  }
}

async function stateOf(manager: LogManager) {
  const log = manager.get('t', 0)!
  return { values: (await readValues(log)).join(''), damage: log.damage, losses: manager.losses.all() }
}

const intact = (values: string) => ({ values, damage: null, losses: [] })

it('a leftover write-ahead log whose entries are in the segments is no loss', async () => {
  const t = await setUp()
  await t.produce('a', 'b')
  t.firstPass()
  await t.produce('c')
  await t.secondPass('clean')
  const manager = await t.start()
  expect(await stateOf(manager)).toEqual(intact('abc'))
  expect(manager.flushMarkers.intactEpoch).toBe(7)
  expect(t.sim.paths().filter((path) => path.includes('wal'))).toEqual([])
})

it('a leftover write-ahead log reveals the entries that a segment lacks', async () => {
  const t = await setUp()
  await t.produce('a', 'b')
  t.firstPass()
  await t.clock.drive(t.log.truncateTo(1))
  await t.secondPass('clean')
  expect(await stateOf(await t.start())).toMatchObject({ values: 'a', losses: [{ ranges: [{ from: 1, to: null }] }] })
})

it('a leftover write-ahead log is not replayed after an interrupted startup', async () => {
  const t = await setUp()
  await t.produce('a', 'b')
  t.firstPass()
  await t.clock.drive(t.log.truncateTo(1))
  await t.produce('c')
  await t.secondPass('clean')
  await t.clock.drive(LogDir.open({ path: '/logs', world: { ...t, disk: t.sim.mount() } }))
  t.sim.powerCut()
  expect((await stateOf(await t.start())).values).toBe('ac')
})

it.for(['clean', 'unclean'] as const)('leftover entries do not undo a compaction (%s stop)', async (stop) => {
  const t = await setUp()
  await t.produce('a', 'a', 'b')
  t.firstPass()
  await t.produce('a', '|', 'c')
  await t.compact()
  await t.secondPass(stop)
  expect(await stateOf(await t.start())).toEqual(intact('bac'))
})

it('segments that compaction has merged are set aside', async () => {
  const t = await setUp()
  await t.produce('a', 'b', '|', 'a', 'c', '|', 'a')
  t.firstPass()
  await t.produce('d', '|', 'e')
  await t.compact()
  await t.secondPass('clean')
  expect(await stateOf(await t.start())).toEqual(intact('bcade'))
  expect(t.sim.paths().filter((path) => path.endsWith('.damaged'))).toHaveLength(2)
})

it.for(['clean', 'unclean'] as const)('deleted segments leave no gap, and do not return (%s stop)', async (stop) => {
  const t = await setUp({ runsTasks: true, cleanupCompact: false })
  await t.produce('a', '|', 'b')
  t.firstPass()
  await t.produce('c', '|', 'd', '|', 'e')
  await t.clock.drive(t.log.deleteRecordsTo(4))
  await t.clock.drive(t.log.deleteOldSegments())
  await t.clock.runFor(61_000)
  await t.secondPass(stop)
  const manager = await t.start()
  expect(await stateOf(manager)).toEqual(intact('e'))
  expect(await t.clock.drive(manager.get('t', 0)!.deleteOldSegments())).toBe(2)
})

it.for(['clean', 'unclean'] as const)('a leftover swap does not replace a later compaction (%s stop)', async (stop) => {
  const t = await setUp({ runsTasks: true })
  await t.produce('a', 'a', 'b', '|', 'c')
  await t.compact()
  const output = Buffer.from(t.sim.peek(SEGMENT)!)
  await t.produce('d', '|', 'e')
  await t.compact()
  await t.secondPass(stop)
  await t.clock.drive(replaceWhole(t.sim, `${SEGMENT}.swap`, output))
  expect(await stateOf(await t.start())).toEqual(intact('abcde'))
})

it('leftover entries are no loss if the stop interrupted the compaction that merged their segment', async () => {
  const t = await setUp()
  await t.produce('a', 'a', '|', 'b')
  await t.compact()
  t.firstPass()
  await t.produce('c', '|', 'd')
  await t.compact()
  await t.secondPass('clean')
  t.sim.corrupt('/logs/cleaner-offset-checkpoint', () => Buffer.from('0\n1\nt 0 2\n'))
  expect(await stateOf(await t.start())).toEqual(intact('abcd'))
})

it('live entries of a deleted segment are no loss after a crash', async () => {
  const t = await setUp({ runsTasks: true, cleanupCompact: false })
  await t.produce('a')
  t.firstPass()
  await t.produce('x'.repeat(100_000), 'b', '|', 'c')
  await t.clock.drive(t.log.deleteRecordsTo(3))
  await t.clock.drive(t.log.deleteOldSegments())
  await t.secondPass('unclean')
  expect(await stateOf(await t.start())).toEqual(intact('c'))
})

it('checkpointed files of the write-ahead log are neither a gap nor replayed after a crash', async () => {
  const t = await setUp({ runsTasks: true })
  await t.produce('a', 'b')
  t.firstPass()
  await t.clock.drive(t.log.truncateTo(1))
  await t.produce('c')
  await t.clock.runFor(40_000)
  await t.produce('d')
  await t.secondPass('unclean')
  expect(await stateOf(await t.start())).toEqual(intact('acd'))
})

it.for([1, 2, 3, 4])('the write-ahead log of an earlier process is no gap after a crash (seed %i)', async (seed) => {
  const t = await setUp({ runsTasks: true, seed })
  await t.produce('a')
  await t.clock.runFor(2000)
  t.firstPass()
  t.sim.kill()
  const log = (await t.start()).get('t', 0)!
  log.append(batch(['b']), CLIENT)
  await t.secondPass('unclean')
  expect(await stateOf(await t.start())).toEqual(intact('ab'))
})

it('a write-ahead log is replayed if an earlier release, which declares no start, has created it', async () => {
  const t = await setUp()
  await t.produce('a')
  t.sim.powerCut({ writes: 'none' })
  const inventory = encodeVersionedFile(1, { brokerEpoch: 6, logs: [], walStartLsn: 2 ** 40 })
  await t.clock.drive(replaceWhole(t.sim, '/logs/ottla-segments', inventory))
  expect(await stateOf(await t.start())).toEqual(intact('a'))
})
