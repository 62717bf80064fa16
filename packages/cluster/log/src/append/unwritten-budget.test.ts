import { randomUuid } from '@ottla/base'
import { describe, expect, it, vi } from 'vitest'
import { batch, CLIENT, formatLogDirs, makeWorld, startLogManager } from '../testkit.test-support.ts'

/** A single unwritten byte exhausts the budget. */
async function setUp() {
  const world = makeWorld()
  const paths = ['/a', '/b']
  await formatLogDirs(world, paths)
  const manager = await startLogManager(world, {}, { paths, tailBytes: 0 })
  const log = await world.clock.drive(manager.create('t', 0, randomUuid(world.random)))
  return { ...world, manager, log }
}

describe('the budget of unwritten bytes', () => {
  it.each<[string, (t: Awaited<ReturnType<typeof setUp>>) => unknown]>([
    ['a write', () => {}],
    ['a full disk', (t) => (t.sim.capacityBytes = t.sim.usedBytes)],
    ['a disk failure', (t) => t.sim.faults.add({ operation: 'write', code: 'EIO' })],
    ['a deletion', (t) => t.manager.delete([t.log])],
  ])('is refunded after %s', async (_name, act) => {
    const t = await setUp()
    t.log.append(batch(['a']), CLIENT)
    const resume = vi.fn()
    t.log.unwrittenBudget!.enqueue({ bytes: 1, resume })
    act(t)
    await t.clock.runFor(10)
    expect(resume).toHaveBeenCalledOnce()
    expect(t.manager.hasBackpressure).toBe(false)
  })

  it('follows a log that moves with unwritten records', async () => {
    const t = await setUp()
    t.sim.faults.add({ operation: 'rename', path: /-future$/, delayMs: 100 })
    t.manager.place(t.log, t.manager.dirs[1]!)
    await t.clock.runFor(50)
    t.log.append(batch(['a']), CLIENT)
    await t.clock.runFor(100)
    expect([t.log.dir, t.log.storedOffset, t.manager.hasBackpressure]).toEqual(['/b/t-0', 1, false])
  })
})
