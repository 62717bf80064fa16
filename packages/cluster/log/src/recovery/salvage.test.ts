import { randomUuid } from '@ottla/base'
import { describe, expect, it } from 'vitest'
import { LogDir } from '../directory/log-dir.ts'
import type { LogManager } from '../manager/log-manager.ts'
import { segmentFileName } from '../segment/format.ts'
import {
  batch,
  formatLogDirs,
  makeWorld,
  readValues,
  startLogManager,
  type TestWorld,
} from '../testkit.test-support.ts'
import { decideRecovery } from './decision.ts'
import { findLogs } from './find-logs.ts'
import { checkForLosses } from './offline-check.ts'
import { salvageLog } from './salvage.ts'

/** Each value is its own offset. The segments begin at 0, 4 and 8, and the leader epochs at 0, 3, 6 and 9. */
const VALUES = Array.from({ length: 12 }, (_, offset) => String(offset).padStart(2, '0'))
const BATCH_BYTES = batch(['00']).length
const TOPIC_ID = randomUuid(makeWorld(2).random)
const segment = (base: number, suffix = '.log'): string => `/logs/t-0/${segmentFileName(base, suffix)}`

async function start(world: TestWorld, cleanupCompact = false): Promise<LogManager> {
  const assignmentOf = () => ({ topicId: TOPIC_ID, isSoleReplica: true })
  const manager = await startLogManager(world, { segmentBytes: 4 * BATCH_BYTES, cleanupCompact }, { assignmentOf })
  manager.reportAnomalies()
  await manager.get('t', 0)?.scrub(async () => true)
  return manager
}

async function stoppedLog(values: readonly string[] = VALUES): Promise<TestWorld> {
  const world = makeWorld()
  await formatLogDirs(world)
  const manager = await start(world)
  const log = await world.clock.drive(manager.create('t', 0, TOPIC_ID))
  for (const [offset, value] of values.entries()) {
    const leaderEpoch = Math.floor(offset / 3)
    log.assignLeaderEpoch(leaderEpoch)
    log.append(batch([value]), { origin: 'client', leaderEpoch })
    await world.clock.settle()
  }
  await world.clock.drive(manager.shutdown(7))
  return world
}

/** Salvages the log, checks that exactly the previewed records are gone, and returns their offsets. */
async function salvage(world: TestWorld): Promise<number[]> {
  const manager = await start(world)
  const damaged = manager.get('t', 0)!
  const { ranges = [], salvage: plan } = (await world.clock.drive(manager.losses.assess(damaged, false))) ?? {}
  if (plan !== undefined) await world.clock.drive(manager.salvage(damaged, plan, TOPIC_ID))
  expect(manager.get('t', 0)!.damage).toBeNull()
  world.sim.powerCut({ writes: 'none', names: 'none' })
  const log = (await start(world)).get('t', 0)!
  const isLost = (value: string): boolean =>
    ranges.some(({ from, to }) => Number(value) >= from && Number(value) < (to ?? 0))
  expect(log).toMatchObject({ damage: null, endOffset: VALUES.length, topicId: TOPIC_ID })
  expect(await readValues(log)).toEqual(VALUES.filter((value) => !isLost(value)))
  return VALUES.filter(isLost).map(Number)
}

type Harm = (sim: TestWorld['sim']) => unknown
const zero =
  (base: number, from: number, to: number): Harm =>
  (sim) =>
    sim.corrupt(segment(base), (bytes) => bytes.fill(0, from * BATCH_BYTES, to * BATCH_BYTES))
const flip =
  (base: number, index: number, byte: number): Harm =>
  (sim) =>
    sim.flipBit(segment(base), 8 * (index * BATCH_BYTES + byte))

describe('a salvage keeps every intact record and the end offset', () => {
  it.for<[string, Harm, number[]]>([
    ['nothing is damaged', () => {}, []],
    ['the first batch is zeroed', zero(0, 0, 1), [0]],
    ['batches of two epochs are zeroed', zero(4, 1, 3), [5, 6]],
    ['the last batches are zeroed', zero(8, 2, 4), [10, 11]],
    ['a record is changed', flip(8, 1, 68), [9]],
    ['a base offset is inflated', flip(4, 1, 6), [5]],
    ['the last base offset of a segment is inflated', flip(4, 3, 6), [7]],
    ['the last base offset of the log is inflated', flip(8, 3, 6), [11]],
    ['a leader epoch is inflated', flip(8, 2, 14), [10]],
    ['a sealed segment is truncated', (sim) => sim.truncateAtRest(segment(4), 3 * BATCH_BYTES), [7]],
    [
      'garbage follows a sealed segment',
      (sim) => sim.corrupt(segment(4), (bytes) => Buffer.concat([bytes, Buffer.alloc(99, 'x')])),
      [],
    ],
    ['the last segment is truncated', (sim) => sim.truncateAtRest(segment(8), 3 * BATCH_BYTES), [11]],
    ['the first segment is deleted', (sim) => sim.deleteAtRest(segment(0)), [0, 1, 2, 3]],
    ['a middle segment is deleted', (sim) => sim.deleteAtRest(segment(4)), [4, 5, 6, 7]],
    ['the last segment is deleted', (sim) => sim.deleteAtRest(segment(8)), [8, 9, 10, 11]],
    ['all segments are deleted', (sim) => [0, 4, 8].map((base) => sim.deleteAtRest(segment(base))), VALUES.map(Number)],
    ['the directory is deleted', (sim) => sim.removeDir('/logs/t-0'), VALUES.map(Number)],
    [
      'the topic id is changed',
      (sim) => sim.corrupt('/logs/t-0/partition.metadata', (bytes) => bytes.fill('x', 25, 27)),
      [],
    ],
    ['the topic id is erased', (sim) => sim.truncateAtRest('/logs/t-0/partition.metadata', 0), []],
  ])('if %s', async ([, harm, lost]) => {
    const world = await stoppedLog()
    await harm(world.sim)
    expect(await salvage(world)).toEqual(lost)
  })

  it('whichever byte is changed', { tags: 'long' }, async () => {
    const world = await stoppedLog()
    for (const base of [4, 8]) {
      for (let byte = 0; byte < 4 * BATCH_BYTES; byte++) {
        const sim = world.sim.clone()
        sim.flipBit(segment(base), 8 * byte + (byte % 8))
        expect((await salvage({ ...world, sim })).length, `byte ${byte} of segment ${base}`).toBeLessThanOrEqual(1)
      }
    }
  })

  it('if a power cut interrupts it at any step', async () => {
    for (let steps = 0, isDone = false; !isDone; steps++) {
      const world = await stoppedLog()
      zero(4, 1, 2)(world.sim)
      const original = world.sim.peek(segment(4))!
      const manager = await start(world)
      const log = manager.get('t', 0)!
      const damage = await manager.losses.assess(log, false)
      world.sim.latency = () => 1
      void manager.salvage(log, damage!.salvage!, TOPIC_ID).then(() => (isDone = true))
      await world.clock.runFor(steps)
      world.sim.powerCut()
      world.sim.latency = () => 0
      const restarted = await start(world)
      await world.clock.drive(restarted.salvage(restarted.get('t', 0)!, damage!.salvage!, TOPIC_ID))
      expect(await readValues(restarted.get('t', 0)!), `step ${steps}`).toEqual(VALUES.toSpliced(5, 1))
      const kept = world.sim.paths().filter((path) => path.endsWith('.damaged'))
      expect(kept.map((path) => world.sim.peek(path))).toEqual([original])
    }
  })
})

it('a salvage without disk space leaves the log as it was', async () => {
  const world = await stoppedLog()
  flip(4, 1, 68)(world.sim)
  const manager = await start(world)
  const log = manager.get('t', 0)!
  const damage = await manager.losses.assess(log, false)
  world.sim.faults.add({ operation: 'write', path: /cleaned$/, code: 'ENOSPC' })
  await expect(world.clock.drive(manager.salvage(log, damage!.salvage!, TOPIC_ID))).rejects.toThrow('ENOSPC')
  expect(manager.get('t', 0)!.state).toBe('online')
  world.sim.kill()
  expect(await salvage(world)).toEqual([5])
})

it('the end of a compacted segment counts as lost only if another file refers to it', async () => {
  const world = await stoppedLog()
  world.sim.deleteAtRest('/logs/ottla-segments')
  for (const base of [0, 4]) world.sim.truncateAtRest(segment(base), 3 * BATCH_BYTES)
  zero(4, 0, 1)(world.sim)
  const manager = await start(world, true)
  expect((await manager.losses.assess(manager.get('t', 0)!, true))?.ranges).toEqual([{ from: 4, to: 5 }])
})

it('a read at the salvaged end of a segment returns the next records', async () => {
  const world = await stoppedLog()
  zero(4, 2, 4)(world.sim)
  await salvage(world)
  world.sim.kill()
  const log = (await start(world)).get('t', 0)!
  expect(await log.read(6, 1000)).toMatchObject({ baseOffset: 8 })
  expect(await log.read(6, 1000, { limitOffset: 8 })).toMatchObject({ baseOffset: 6, nextOffset: 8 })
})

it('a salvage rewrites only the segments whose loss was accepted', async () => {
  const world = await stoppedLog()
  for (const base of [0, 4]) zero(base, 1, 2)(world.sim)
  const plan = { logStartOffset: 0, endOffset: 12, cleanedOffset: 0, segments: [4] }
  await salvageLog(world, '/logs/t-0', plan, { id: TOPIC_ID, remoteEndOffset: () => null })
  expect(world.sim.paths().filter((path) => path.endsWith('.damaged'))).toEqual([expect.stringContaining(segment(4))])
})

it.for([
  [null, 12],
  [4, 4],
] as const)('a log without segments whose remote records end at %s starts over at %i', async ([remoteEnd, base]) => {
  const world = await stoppedLog()
  for (const deleted of [0, 4, 8]) world.sim.deleteAtRest(segment(deleted))
  const plan = { logStartOffset: 0, endOffset: 12, cleanedOffset: 0, segments: [] }
  await salvageLog(world, '/logs/t-0', plan, { id: TOPIC_ID, remoteEndOffset: () => remoteEnd })
  expect(world.sim.paths().filter((path) => path.endsWith('.log'))).toEqual([segment(base)])
  // Remote records are found by their leader epochs.
  expect(world.sim.paths().includes('/logs/t-0/leader-epoch-checkpoint')).toBe(remoteEnd !== null)
})

describe('the check of a stopped node', () => {
  const removeDirectory: Harm = (sim) => sim.removeDir('/logs/t-0')
  const crash: Harm = (sim) => sim.deleteAtRest('/logs/.kafka_cleanshutdown')

  async function checked(harms: readonly Harm[], values: readonly string[] = VALUES) {
    const world = await stoppedLog(values)
    for (const harm of harms) await harm(world.sim)
    const dir = await LogDir.open({ path: '/logs', world })
    const [found] = await findLogs(world, [dir], (_dir, error) => expect.unreachable(error.message))
    const check = () => checkForLosses(world, found!)
    await check()
    return { sim: world.sim, losses: dir.losses, check }
  }

  it.for([
    ['a damaged end', zero(8, 2, 4), { from: 10, to: 12 }],
    ['a missing log', removeDirectory, { from: 0, to: 12 }],
  ] as const)('records %s, and does not undo its acceptance', async ([, harm, range]) => {
    const { losses, check } = await checked([harm])
    expect(losses.all()).toMatchObject([{ status: 'suspected', ranges: [range] }])
    losses.update({ ...losses.all()[0]!, status: 'accepted' })
    await check()
    expect(losses.all()).toMatchObject([{ status: 'accepted' }])
  })

  it('warns that more records may have followed after a crash', async () => {
    const { losses } = await checked([zero(8, 2, 4), crash])
    expect(losses.all()[0]!.ranges.at(-1)).toEqual({ from: 12, to: null })
  })

  it.for([
    ['with records', VALUES],
    ['that was empty at its last checkpoint', []],
  ] as const)('does not know the end of a missing log %s after a crash', async ([, values]) => {
    const { losses } = await checked([removeDirectory, crash], values)
    expect(losses.all()).toMatchObject([{ ranges: [{ from: 0, to: null }] }])
  })

  it('finds no loss in a missing log that was empty at a clean shutdown', async () => {
    const { losses } = await checked([removeDirectory], [])
    expect(losses.all()).toEqual([])
  })

  it.for([
    ['a damaged end', zero(8, 2, 4)],
    ['a missing log', removeDirectory],
  ] as const)('records %s in addition to an earlier loss', async ([, harm]) => {
    const { losses, check } = await checked([harm])
    losses.remove('t-0', () => true)
    const truncated = { from: 1, to: 2, wereCommitted: true, isMirror: false, copies: [] }
    losses.add(decideRecovery({ kind: 'divergence', partition: 't-0', ...truncated }))
    await check()
    expect(losses.all()).toMatchObject([{ status: 'reported' }, { status: 'suspected' }])
  })

  it('withdraws its entry once the file is restored', async () => {
    const { sim, losses, check } = await checked([flip(8, 3, 68)])
    expect(losses.all()).toHaveLength(1)
    flip(8, 3, 68)(sim)
    await check()
    expect(losses.all()).toEqual([])
  })
})
