/** The report of an unclean election ends when a replica that had all committed records returns with the same log. */
import { checkHealth } from '@ottla/platform'
import { expect, it } from 'vitest'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const SEGMENT = '/kafka/orders-0/00000000000000000000.log'
const ROLES = new Map<number, Roles>([
  [9, 'controller'],
  [1, 'broker'],
  [2, 'broker'],
])

/** Broker 2 has stopped, so broker 1 is the only replica in sync. */
async function start(durability = 'fsync') {
  const cluster = await SimCluster.format(1, ROLES, { 'ottla.durability': durability })
  const { clock } = cluster
  const admin = () => cluster.client().admin()
  const write = (value = 'order') => clock.drive(cluster.client().producer().send('orders', { value }))
  const reporters = async () => {
    const dirs = await clock.drive(admin().cluster.logDirectories())
    return dirs.flatMap(({ brokerId, replicas }) =>
      replicas.flatMap(({ dataLosses = [] }) => dataLosses.map(() => brokerId)),
    )
  }
  await cluster.startAll()
  await clock.drive(admin().topics.create({ name: 'orders', assignments: [[1, 2]] }))
  await write()
  // A clean restart flushes the record under every durability.
  for (const id of [2, 1]) await cluster.stop(id)
  await clock.drive(cluster.start(1))
  return {
    cluster,
    clock,
    write,
    reporters,
    async electStaleReplica(): Promise<void> {
      await clock.drive(cluster.start(2))
      await clock.runFor(15_000)
      await clock.drive(admin().replicas.electLeaders('unclean', [{ topic: 'orders', partition: 0 }]))
      await clock.runFor(1000)
      expect(await reporters()).toContain(2)
    },
    async rejoin(): Promise<void> {
      await clock.drive(cluster.start(1))
      await cluster.until(() => cluster.isInSync('orders'))
      await clock.runFor(1000)
    },
    health() {
      const kafka = cluster.client()
      return clock.drive(checkHealth(kafka.engine, kafka.admin()))
    },
  }
}

it.for(['stop', 'kill'] as const)(
  'is withdrawn if the last leader returns with the same log after a %s',
  async (end) => {
    const t = await start()
    await t.cluster[end](1)
    await t.electStaleReplica()
    await t.write('after the election')
    await t.rejoin()
    expect([await t.reporters(), await t.health()]).toEqual([[], []])
  },
)

it('is withdrawn if the last leader was only paused', async () => {
  const t = await start()
  t.cluster.pause(1)
  await t.electStaleReplica()
  t.cluster.resume(1)
  await t.clock.runFor(30_000)
  expect([await t.reporters(), await t.health()]).toEqual([[], []])
})

it('stays if the logs are equal only after a truncation', async () => {
  const t = await start()
  await t.write('only on broker 1')
  t.cluster.kill(1)
  await t.electStaleReplica()
  await t.rejoin()
  expect(await t.reporters()).toContain(2)
})

it.for([0, 1])('stays if a power loss has made the logs equal, and %i restarts hide that', async (restarts) => {
  const t = await start('os')
  await t.write('only on broker 1')
  t.cluster.kill(1)
  t.cluster.disk(1).powerCut({ writes: 'none' })
  await t.electStaleReplica()
  for (let count = 0; count < restarts; count++) {
    const heal = t.cluster.network.partition((from, to) => from === 'node1' && to === 'node2')
    await t.clock.drive(t.cluster.start(1))
    await t.cluster.stop(1)
    heal()
  }
  await t.rejoin()
  expect(await t.reporters()).toEqual([2])
})

it('stays if the last leader suspects that it has lost records', async () => {
  const t = await start()
  const { length } = t.cluster.disk(1).peek(SEGMENT)!
  for (const letter of 'ab') await t.write(letter.repeat(200_000))
  t.cluster.kill(1)
  t.cluster.disk(1).corrupt(SEGMENT, (bytes) => bytes.fill(0, length + 1000, length + 9000))
  await t.electStaleReplica()
  await t.rejoin()
  expect(await t.reporters()).toEqual([2])
})
