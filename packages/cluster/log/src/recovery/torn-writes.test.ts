/** Recovery must not take missing or damaged records for a torn write when anything on the disk shows otherwise. */
import { randomUuid, replaceWhole } from '@ottla/base'
import { describe, expect, it } from 'vitest'
import { encodeVersionedFile } from '../directory/versioned-file.ts'
import { batch, CLIENT, formatLogDirs, makeWorld, readValues, startLogManager } from '../testkit.test-support.ts'
import type { LogConfig } from '../types.ts'

const SEGMENT = '/logs/t-0/00000000000000000000.log'
const LARGE = 'x'.repeat(40_000)
const paths = ['/logs', '/other']

async function withRecords(values: readonly string[], config: Partial<LogConfig> = {}) {
  const world = makeWorld()
  await formatLogDirs(world, paths)
  const manager = await startLogManager(world, config, { paths })
  manager.start()
  const log = await world.clock.drive(manager.create('t', 0, randomUuid(world.random)))
  for (const value of values) {
    log.append(batch([value]), CLIENT)
    await world.clock.settle()
  }
  log.updateHighWatermark(values.length)
  const restart = async () => {
    world.sim.kill()
    const restarted = await startLogManager(world, config, { paths })
    return { log: restarted.get('t', 0)!, losses: restarted.losses.all() }
  }
  return {
    ...world,
    manager,
    log,
    restart,
    find: (pattern: RegExp) => world.sim.paths().filter((path) => pattern.test(path)),
  }
}

type Scene = Awaited<ReturnType<typeof withRecords>>
const zeroSector = ({ sim }: Scene): void => sim.corrupt(SEGMENT, (bytes) => bytes.fill(0, 1024, 1536))

describe('records that were flushed a second before a crash are known to be missing', () => {
  it.for<[string, string, (scene: Scene) => unknown]>([
    ['the WAL is emptied', 'a', ({ sim, find }) => sim.truncateAtRest(find(/\.wal$/)[0]!, 0)],
    ['the markers are deleted', 'a', ({ sim, find }) => sim.deleteAtRest(find(/marker$/)[0]!)],
    [
      'the partition is moved by hand, and the WAL emptied',
      'a',
      async ({ sim, find }) => {
        await sim.rename('/logs/t-0', '/other/t-0')
        sim.truncateAtRest(find(/\.wal$/)[0]!, 0)
      },
    ],
    ['a sector of the last direct write is zeroed', LARGE, zeroSector],
  ])('if %s', async ([, value, harm]) => {
    const scene = await withRecords([value])
    await scene.clock.runFor(1001)
    scene.sim.powerCut({ writes: 'none' })
    await harm(scene)
    expect((await scene.restart()).log.state).toBe('corrupt')
    expect((await scene.restart()).log.state).toBe('corrupt')
  })
})

it('a partition that is moved by hand after a crash gets its records from the WAL of its old directory', async () => {
  const scene = await withRecords(['a', 'b'])
  await scene.clock.runFor(1001)
  scene.sim.powerCut({ writes: 'none' })
  await scene.sim.rename('/logs/t-0', '/other/t-0')
  const { log, losses } = await scene.restart()
  expect([await readValues(log), losses]).toEqual([['a', 'b'], []])
})

it('a partition that is moved by hand stays offline while the WAL of its old directory cannot be replayed', async () => {
  const scene = await withRecords(['a', 'b'])
  await scene.clock.runFor(1001)
  scene.sim.powerCut({ writes: 'none' })
  await scene.sim.rename('/logs/t-0', '/other/t-0')
  scene.sim.faults.add({ operation: 'write', path: /t-0.*log$/, code: 'EIO' })
  expect((await scene.restart()).log).toBeNull()
  expect(await readValues((await scene.restart()).log)).toEqual(['a', 'b'])
})

it('a later entry in the WAL proves that a direct write was flushed', async () => {
  const scene = await withRecords([LARGE, 'a'])
  zeroSector(scene)
  expect((await scene.restart()).log.state).toBe('corrupt')
})

it('a clean shutdown proves that the last write was flushed, even without checkpoints', async () => {
  const scene = await withRecords([LARGE])
  await scene.clock.drive(scene.manager.shutdown(7))
  for (const path of scene.find(/offset-checkpoint$/)) scene.sim.deleteAtRest(path)
  zeroSector(scene)
  expect((await scene.restart()).log.state).toBe('corrupt')
})

it('valid batches after an unexplained hole are kept and recorded as a possible loss', async () => {
  const scene = await withRecords([LARGE, LARGE])
  zeroSector(scene)
  const bytes = scene.sim.peek(SEGMENT)!
  await scene.restart()
  expect(await scene.restart()).toMatchObject({
    log: { state: 'online' },
    losses: [{ ranges: [{ from: 0, to: null }] }],
  })
  expect(scene.sim.peekDurable(scene.find(/-stray/)[0]!)!.equals(bytes)).toBe(true)
})

it('valid batches after a hole stay in their segment if there is no space for a copy', async () => {
  const scene = await withRecords([LARGE, LARGE])
  zeroSector(scene)
  const bytes = scene.sim.peek(SEGMENT)!
  scene.sim.faults.add({ operation: 'write', path: /-stray/, code: 'ENOSPC' })
  expect((await scene.restart()).log.state).toBe('corrupt')
  expect(scene.sim.peek(`${SEGMENT}.corrupt`)!.equals(bytes)).toBe(true)
})

it.for<[string, number, (scene: Scene) => void]>([
  ['a hole, which a power cut can leave, keeps', 7, zeroSector],
  ['a changed bit in the last write invalidates', -1, ({ sim }) => sim.flipBit(SEGMENT, 8 * 100_000)],
])('%s the flush marker', async ([, intactEpoch, harm]) => {
  const scene = await withRecords([LARGE, LARGE])
  await scene.clock.drive(scene.manager.flushMarkers.write(7))
  scene.sim.kill()
  harm(scene)
  expect((await startLogManager(scene, {}, { paths })).flushMarkers.intactEpoch).toBe(intactEpoch)
})

it('an interrupted last write is not a loss', async () => {
  const scene = await withRecords([LARGE, LARGE])
  scene.sim.truncateAtRest(SEGMENT, 100_000)
  expect(await scene.restart()).toMatchObject({ log: { state: 'online', endOffset: 1 }, losses: [] })
})

it('a deleted WAL stays recorded after a second recovery', async () => {
  const scene = await withRecords(['a'])
  await scene.sim.removeDir('/logs/ottla.wal')
  await scene.restart()
  expect((await scene.restart()).losses).toMatchObject([{ partition: 't-0', ranges: [{ from: 0, to: null }] }])
})

it('committed records that were never flushed are recorded as lost, and the log stays usable', async () => {
  const scene = await withRecords(['a', 'b'], { durability: 'os' })
  await scene.clock.runFor(5001)
  scene.sim.powerCut({ writes: 'none' })
  expect(await scene.restart()).toMatchObject({ log: { state: 'online' }, losses: [{ ranges: [{ from: 0, to: 2 }] }] })
})

it('a deliberate truncation of committed records is not a loss', async () => {
  const scene = await withRecords(['a', 'b'])
  await scene.clock.runFor(5001)
  await scene.clock.drive(scene.log.truncateTo(1))
  expect(await scene.restart()).toMatchObject({ log: { state: 'online', endOffset: 1 }, losses: [] })
})

it('a restart after a failed flush writes the cached bytes again', async () => {
  const scene = await withRecords([LARGE])
  await scene.clock.runFor(1001)
  scene.sim.faults.add({ operation: 'sync', path: SEGMENT, code: 'EIO' })
  scene.log.append(batch([LARGE]), CLIENT)
  await scene.clock.settle()
  expect((await scene.restart()).log.storedOffset).toBe(2)
  scene.sim.powerCut({ writes: 'none' })
  expect(await readValues((await scene.restart()).log)).toHaveLength(2)
})

it.for([3, 9])('a log start offset that is damaged to read %i deletes no records', async (wrong) => {
  const scene = await withRecords(['a', 'b', 'c', 'd'])
  scene.sim.faults.add({ operation: 'sync', path: /leader-epoch/, delayMs: 100 })
  await scene.clock.drive(scene.log.deleteRecordsTo(1))
  scene.sim.powerCut({ writes: 'none', names: 'none' })
  await replaceWhole(scene.sim, '/logs/log-start-offset-checkpoint', Buffer.from(`0\n1\nt 0 ${wrong}\n`))
  expect(await readValues((await scene.restart()).log)).toEqual(['b', 'c', 'd'])
})

it.for([
  ['/logs/ottla.wal/version-2', Buffer.alloc(0)],
  ['/logs/ottla-data-loss', encodeVersionedFile(2, {})],
] as const)('%s in a newer format is refused before anything changes', async ([path, content]) => {
  const scene = await withRecords(['a'])
  expect(scene.find(/ottla.wal\/version-1$/)).toHaveLength(1)
  await replaceWhole(scene.sim, path, content)
  const before = scene.sim.paths()
  await expect(scene.restart()).rejects.toThrow('has format version 2')
  expect(scene.sim.paths()).toEqual(before)
})

it('copies of truncated tails share a budget and expire, unlike those of committed records', async () => {
  const scene = await withRecords([LARGE], { retentionMs: -1 })
  scene.sim.capacityBytes = 20_000_000
  const copies: string[] = []
  for (const isTail of [false, true, true, true]) {
    copies.push(await scene.clock.drive(scene.log.preserveFrom(0, { isTail })))
  }
  const exists = (): boolean[] => copies.map((dir) => scene.sim.paths().some((path) => path.startsWith(dir)))
  expect(exists()).toEqual([true, false, true, true])
  await scene.clock.drive(scene.manager.shutdown(7))
  await scene.clock.runFor(8 * 24 * 3600 * 1000)
  await scene.clock.drive((await startLogManager(scene, {}, { paths })).runCleanup())
  expect(exists()).toEqual([true, false, false, false])
})
