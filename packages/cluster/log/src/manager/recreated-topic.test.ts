/** Checkpoints have no topic ids, so whatever a deleted topic leaves in them would apply to its successor. */
import { randomUuid } from '@ottla/base'
import { describe, expect, it } from 'vitest'
import { batch, CLIENT, formatLogDirs, makeWorld, startLogManager } from '../testkit.test-support.ts'
import type { LogManager } from './log-manager.ts'

const CHECKPOINT = /recovery-point-offset-checkpoint/
const SEGMENT = '/logs/orders-0/00000000000000000000.log'
const ORDERS = [{ topic: 'orders', partition: 0 }]
const NO_TRACE = { log: null, losses: [] }

/** A running broker whose checkpoints list one record in each of `orders-0` and `orders-1`. */
async function brokerWithRecords() {
  const world = makeWorld()
  const { clock, sim } = world
  const [oldId, newId] = [randomUuid(world.random), randomUuid(world.random)]
  const start = () =>
    startLogManager(
      world,
      { fileDeleteDelayMs: 0 },
      { assignmentOf: ({ partition }) => (partition === 0 ? { topicId: newId, isSoleReplica: true } : null) },
    )
  await formatLogDirs(world)
  const manager = await start()
  for (const partition of [0, 1]) {
    const log = await clock.drive(manager.create('orders', partition, oldId))
    log.append(batch(['order']), CLIENT)
    await clock.drive(log.flush())
  }
  manager.start()
  await clock.runFor(1001)
  return {
    ...world,
    manager,
    newId,
    start,
    /** Restarts after a crash, with `orders` recreated, and describes what the new topic has inherited. */
    async restart() {
      sim.kill()
      sim.faults.clear()
      const restarted = await start()
      await clock.drive(restarted.renameStrayLogs(({ topicId }) => topicId !== oldId))
      return { log: restarted.get('orders', 0)?.state ?? null, losses: restarted.losses.all() }
    },
  }
}

describe('a recreated topic reports no loss', () => {
  it.for<[string, (manager: LogManager) => Promise<unknown>]>([
    ['deleted', (manager) => manager.delete(ORDERS)],
    ['set aside', (manager) => manager.renameStrayLogs(({ partition }) => partition !== 0)],
  ])('after a crash at any point while the old log is %s', async ([, remove]) => {
    let isFinished = false
    for (let crashAfterMs = 0; !isFinished; crashAfterMs++) {
      const t = await brokerWithRecords()
      t.sim.latency = () => 1
      remove(t.manager).then(
        () => (isFinished = true),
        () => {},
      )
      await t.clock.runFor(crashAfterMs)
      expect(await t.restart(), `after ${crashAfterMs} ms`).toEqual(NO_TRACE)
    }
  })

  it('if the old log was deleted from an offline directory', async () => {
    const t = await brokerWithRecords()
    t.sim.faults.add({ operation: 'sync', path: /replication-offset-checkpoint/, code: 'EIO' })
    await t.clock.runFor(5000)
    expect(t.manager.dirs[0]!.online).toBe(false)
    await t.clock.drive(t.manager.delete(ORDERS))
    await t.clock.runFor(1000)
    expect(await t.restart()).toEqual(NO_TRACE)
  })

  it('if the disk was too full for a checkpoint, also during a restart', async () => {
    const t = await brokerWithRecords()
    t.sim.faults.add({ operation: 'write', path: CHECKPOINT, code: 'ENOSPC', times: Infinity })
    await t.clock.drive(t.manager.delete(ORDERS))
    await t.clock.runFor(1000)
    t.sim.kill()
    await t.start()
    await t.clock.runFor(1000)
    expect(await t.restart()).toEqual(NO_TRACE)
  })

  it('if the old log is damaged', async () => {
    const t = await brokerWithRecords()
    await t.clock.drive(t.manager.shutdown(1))
    t.sim.truncateAtRest(SEGMENT, 0)
    expect(await t.restart()).toEqual(NO_TRACE)
  })
})

it('a recreated topic accepts records once the loss of a manually removed predecessor is accepted', async () => {
  const t = await brokerWithRecords()
  t.sim.kill()
  await t.clock.drive(t.sim.removeDir('/logs/orders-0'))
  const restarted = await t.start()
  // The checkpoints cannot show that the missing log belonged to the deleted topic.
  const missing = restarted.get('orders', 0)!
  const damage = await t.clock.drive(restarted.losses.assess(missing, true))
  await t.clock.drive(restarted.salvage(missing, damage!.salvage!, t.newId))
  const log = restarted.get('orders', 0)!
  expect([log.topicId, log.append(batch(['order']), CLIENT).errorCode]).toEqual([t.newId, 0])
})

it('a full disk delays only the removal of the emptied directory', async () => {
  const t = await brokerWithRecords()
  t.sim.faults.add({ operation: 'write', path: CHECKPOINT, code: 'ENOSPC', times: Infinity })
  await t.clock.drive(t.manager.delete(ORDERS))
  await t.clock.runFor(1000)
  const deletedNames = async () =>
    (await t.clock.drive(t.sim.list('/logs'))).filter(({ name }) => name.endsWith('-delete'))
  const [emptied] = await deletedNames()
  expect(await t.clock.drive(t.sim.list(`/logs/${emptied!.name}`))).toEqual([])
  t.sim.faults.clear()
  await t.clock.runFor(10_000)
  expect(await deletedNames()).toEqual([])
})

it('a deletion that fills the disk is not forgotten because an earlier one succeeds', async () => {
  const t = await brokerWithRecords()
  t.sim.latency = () => 1
  const first = t.manager.delete([{ topic: 'orders', partition: 1 }])
  while (t.sim.peek('/logs/recovery-point-offset-checkpoint.tmp') === null) await t.clock.runFor(1)
  t.sim.faults.add({ operation: 'open', path: CHECKPOINT, code: 'ENOSPC', times: Infinity })
  await t.clock.drive(Promise.all([first, t.manager.delete(ORDERS)]))
  await t.clock.runFor(1000)
  expect(await t.restart()).toEqual(NO_TRACE)
})
