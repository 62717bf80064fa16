import { randomUuid, sleep } from '@ottla/base'
import { describe, expect, it, vi } from 'vitest'
import type { PartitionLog } from '../partition-log.ts'
import {
  batch,
  CLIENT,
  formatLogDirs,
  makeWorld,
  openLog,
  readValues,
  startLogManager,
} from '../testkit.test-support.ts'
import type { LogConfig } from '../types.ts'

const paths = ['/a', '/b']
const SEGMENT = /\d{20}\.log$/

/** A log in `/a` with the records a, b and c. */
async function setUp(config: Partial<LogConfig> = {}) {
  const world = makeWorld()
  const { sim, clock, random } = world
  await formatLogDirs(world, paths)
  const manager = await startLogManager(world, config, { paths })
  const log = await clock.drive(manager.create('t', 0, randomUuid(random)))
  for (const value of ['a', 'b', 'c']) log.append(batch([value]), CLIENT)
  await clock.settle()
  return {
    ...world,
    manager,
    log,
    async valuesAfterPowerLoss() {
      sim.powerCut({ writes: 'none' })
      const restarted = await startLogManager(world, config, { paths })
      return await readValues(restarted.get('t', 0)!)
    },
  }
}

describe('a truncation', () => {
  it('can first copy exactly the records that it will remove, from all their segments', async () => {
    const t = await setUp()
    t.log.roll()
    for (const value of ['d', 'e']) t.log.append(batch([value]), CLIENT)
    t.log.roll()
    await t.clock.drive(t.log.flush())
    const dir = await t.clock.drive(t.log.preserveFrom(1))
    expect(await readValues(await openLog(t, { dir }))).toEqual(['b', 'c', 'd', 'e'])
  })

  it('keeps the unwritten records below its target, even if they span several segments', async () => {
    const t = await setUp({ segmentBytes: batch(['a']).length })
    for (const value of ['d', 'e', 'f', 'g']) t.log.append(batch([value]), CLIENT)
    await t.clock.drive(t.log.truncateTo(6))
    expect(await t.valuesAfterPowerLoss()).toEqual(['a', 'b', 'c', 'd', 'e', 'f'])
  })

  it('does not repeat a failed flush, which would revoke the only durable copy in the WAL', async () => {
    const t = await setUp()
    t.sim.faults.add({ operation: 'sync', path: SEGMENT, code: 'EIO' })
    await t.clock.runFor(60_000)
    expect(t.log.state).toBe('failed')
    await expect(t.clock.drive(t.log.truncateTo(2))).rejects.toThrow('EIO')
    expect(await t.valuesAfterPowerLoss()).toEqual(['a', 'b', 'c'])
  })

  it('invalidates what a move has copied while it was running', async () => {
    const t = await setUp()
    t.sim.faults.add({ operation: 'sync', path: /recovery-point/, delayMs: 100 })
    const truncating = t.log.truncateTo(1)
    await t.clock.runFor(10)
    t.manager.place(t.log, t.manager.dirs[1]!)
    await t.clock.drive(truncating)
    await t.clock.runFor(100)
    expect(t.log.dir).toBe('/b/t-0')
    expect(await t.valuesAfterPowerLoss()).toEqual(['a'])
  })

  it('of everything may remove a file that a move is about to open', async () => {
    const t = await setUp()
    const disk = t.sim.mount()
    vi.spyOn(disk, 'open').mockImplementationOnce(async (path, mode) => {
      await sleep(t.clock, 50)
      return await disk.open(path, mode)
    })
    t.manager.place(t.log, t.manager.dirs[1]!)
    await t.clock.settle()
    t.sim.faults.add({ operation: 'remove', path: /\.txnindex$/, delayMs: 100 })
    await t.clock.drive(t.log.truncateFullyAndStartAt(10))
    await t.clock.runFor(100)
    expect([t.log.state, t.log.dir]).toEqual(['online', '/b/t-0'])
  })

  it('of everything takes the directory offline if the new segment cannot be created', async () => {
    const t = await setUp()
    t.sim.faults.add({ operation: 'open', path: SEGMENT, code: 'ENOSPC' })
    await expect(t.clock.drive(t.log.truncateFullyAndStartAt(10))).rejects.toThrow('ENOSPC')
    await t.clock.runFor(5000)
    expect(t.log.state).toBe('failed')
  })

  it('of everything leaves the log usable if its checkpoint finds the disk full', async () => {
    const t = await setUp()
    t.sim.capacityBytes = t.sim.usedBytes
    t.log.append(batch(['x'.repeat(100_000)]), CLIENT)
    await t.clock.settle()
    await expect(t.clock.drive(t.log.truncateFullyAndStartAt(10))).rejects.toThrow('ENOSPC')
    t.sim.capacityBytes = Infinity
    await t.clock.runFor(5000)
    t.log.append(batch(['d']), CLIENT)
    await t.clock.settle()
    expect(await t.valuesAfterPowerLoss()).toEqual(['a', 'b', 'c', 'd'])
  })

  it('takes the directory offline if its flush fails with ENOSPC', async () => {
    const t = await setUp({ durability: 'os' })
    t.sim.faults.add({ operation: 'sync', path: SEGMENT, code: 'ENOSPC' })
    await expect(t.clock.drive(t.log.truncateTo(2))).rejects.toThrow('ENOSPC')
    await t.clock.runFor(5000)
    expect([t.log.state, t.manager.dirs[0]!.online]).toEqual(['failed', false])
  })

  it.each([
    ['the end', (log: PartitionLog) => log.truncateTo(1)],
    ['everything', (log: PartitionLog) => log.truncateFullyAndStartAt(1)],
  ])('of %s leaves the files alone if the directory goes offline first', async (_name, truncate) => {
    const t = await setUp({ durability: 'os' })
    await t.clock.drive(t.log.flush())
    t.sim.faults.add({ operation: 'write', path: SEGMENT, code: 'EIO' })
    t.log.append(batch(['d']), CLIENT)
    await expect(t.clock.drive(truncate(t.log))).rejects.toThrow('EIO')
    expect(await t.valuesAfterPowerLoss()).toEqual(['a', 'b', 'c'])
  })
})

it('withdraws finished segments before it truncates them, or recovery would report them as lost', async () => {
  const world = makeWorld()
  const withdrawn: number[][] = []
  const log = await openLog(world, { withdrawSegments: async (from, to) => void withdrawn.push([from, to]) })
  log.append(batch(['a']), CLIENT)
  log.append(batch(['b']), CLIENT)
  log.roll()
  await world.clock.drive(log.flush())
  await world.clock.drive(log.truncateTo(1))
  expect(withdrawn).toEqual([[0, Infinity]])
})

it('takes only the earlier leader epochs from the remote history when a tiered log restarts', async () => {
  const world = makeWorld()
  const log = await openLog(world, { isTiered: true })
  const epochs = [
    { epoch: 3, startOffset: 0 },
    { epoch: 4, startOffset: 10 },
  ]
  await world.clock.drive(log.truncateFullyAndStartAt(10, { logStartOffset: 0, epochs, producers: [] }))
  expect(world.sim.peek('/logs/t-0/leader-epoch-checkpoint')?.toString()).toBe('0\n1\n3 0\n')
})
