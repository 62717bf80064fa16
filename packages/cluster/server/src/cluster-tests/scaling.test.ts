/** Clusters that gain or lose brokers. */
import { prepareCompacted } from '@ottla/platform'
import { expect, it } from 'vitest'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const ROLES = new Map<number, Roles>([1, 2, 3].map((id) => [id, id === 1 ? 'broker,controller' : 'broker']))

it('a broker does not inherit the cordon of an unregistered broker with its id', async () => {
  const cluster = await SimCluster.format(1, ROLES)
  await cluster.startAll()
  const { clock } = cluster
  const admin = cluster.client().admin()
  await clock.drive(admin.configs.change({ type: 'broker', name: '3' }, { set: { 'cordoned.log.dirs': '*' } }))
  await cluster.stop(3)
  await clock.drive(admin.cluster.unregisterBroker(3))
  await cluster.replaceDisk(3)
  await clock.drive(cluster.start(3))
  const created = await clock.drive(admin.topics.create({ name: 'orders', replicationFactor: 3 }))
  expect(created).toMatchObject([{ replicationFactor: 3 }])
})

async function startFirstBroker(defaultReplicationFactor: number) {
  const cluster = await SimCluster.format(1, ROLES, { 'default.replication.factor': String(defaultReplicationFactor) })
  await cluster.clock.drive(cluster.start(1))
  const kafka = cluster.client()
  const prepare = () => prepareCompacted(kafka, { topic: 'state' })
  const replicas = () => cluster.node(1).metadataImage.topics.topic('state')?.partitions.get(0)!.replicas
  return { cluster, clock: cluster.clock, kafka, prepare, replicas }
}

it.each([2, 3, 5])("a service's topic waits for brokers if default.replication.factor is %i", async (factor) => {
  const { cluster, clock, prepare, replicas } = await startFirstBroker(factor)
  const prepared = prepare()
  for (const id of [2, 3]) {
    await clock.runFor(5000)
    await clock.drive(cluster.start(id))
  }
  await clock.drive(prepared)
  expect(replicas()).toHaveLength(Math.min(factor, 3))
})

it('a service explains missing brokers, and accepts an existing topic without them', async () => {
  const { clock, kafka, prepare, replicas } = await startFirstBroker(3)
  await expect(clock.drive(prepare())).rejects.toThrow(/state.*default\.replication\.factor/)
  expect(replicas()).toBeUndefined()
  const configs = { 'cleanup.policy': 'compact' }
  await clock.drive(kafka.admin().topics.create({ name: 'state', replicationFactor: 1, configs }))
  await clock.drive(prepare())
})
