/** Topic creation in a cluster with a separate controller. */
import { expect, it } from 'vitest'
import { type Roles, SimCluster } from './cluster.test-support.ts'

async function start(brokerProperties: Record<string, string> = {}, controllerProperties: Record<string, string> = {}) {
  const roles = new Map<number, Roles>([
    [1, 'broker'],
    [2, 'broker'],
    [3, 'broker'],
    [9, 'controller'],
  ])
  const cluster = await SimCluster.format(1, roles, brokerProperties)
  cluster.properties.set(9, controllerProperties)
  await cluster.startAll()
  const replicaCounts = (topic: string): number[] =>
    Array.from(
      cluster.node(9).metadataImage.topics.topic(topic)!.partitions.values(),
      ({ replicas }) => replicas.length,
    )
  return { cluster, kafka: cluster.client(), replicaCounts }
}

it.for<[Record<string, string>, number[]]>([
  [{ 'num.partitions': '4', 'default.replication.factor': '3' }, [3, 3, 3, 3]],
  [{ 'num.partitions': '1' }, [2]],
  [{}, [2, 2]],
])(
  "prefers the broker's %j to the controller's defaults for the topics that it creates",
  async ([properties, expected]) => {
    const { cluster, kafka, replicaCounts } = await start(
      { ...properties, 'ottla.audit.topic': 'audit' },
      { 'num.partitions': '2', 'default.replication.factor': '2' },
    )
    await cluster.clock.drive(kafka.producer().send('orders', { value: 'order' }))
    await cluster.clock.runFor(5000)
    expect(replicaCounts('orders')).toEqual(expected)
    expect(replicaCounts('audit')).toEqual(expected)
  },
)

it('places replicas on a cleanly stopped broker if the replication factor requires it', async () => {
  const { cluster, kafka, replicaCounts } = await start()
  const { topics } = kafka.admin()
  await cluster.clock.drive(topics.create({ name: 'orders', partitions: 3, replicationFactor: 3 }))
  await cluster.stop(3)
  await cluster.clock.drive(topics.create({ name: 'payments', partitions: 3, replicationFactor: 3 }))
  expect(replicaCounts('payments')).toEqual([3, 3, 3])
  expect(cluster.isInSync('payments')).toBe(false)
  await cluster.clock.drive(cluster.start(3))
  await cluster.until(() => cluster.isInSync('payments'))
})

it("applies the controller's topic policies to created and auto-created topics, but not to the audit topic", async () => {
  const audit = { 'ottla.audit.topic': 'audit' }
  const { cluster, kafka } = await start(audit, { ...audit, 'ottla.topic.policy.teams.name.pattern': 'shop-.+' })
  await expect(cluster.clock.drive(kafka.admin().topics.create({ name: 'orders' }))).rejects.toThrow(
    'must match shop-.+',
  )
  await expect(cluster.clock.drive(kafka.producer().send('orders', { value: 'order' }))).rejects.toThrow('orders')
  await cluster.clock.drive(kafka.producer().send('shop-orders', { value: 'order' }))
  await cluster.clock.runFor(5000)
  expect(cluster.node(9).metadataImage.topics.names().toSorted()).toEqual(['audit', 'shop-orders'])
})
