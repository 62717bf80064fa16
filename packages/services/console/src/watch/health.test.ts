import { hostOf, type Roles, SimCluster } from '@ottla/server/test-support'
import { expect, it, onTestFinished } from 'vitest'
import { buildOverview } from '../api/overview.ts'
import { Watcher } from './watcher.ts'

const AUTHORIZER = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found': 'true',
}

async function watchCluster(properties: Record<string, string>) {
  const roles = new Map<number, Roles>([
    [1, 'broker,controller'],
    [2, 'broker'],
  ])
  const cluster = await SimCluster.format(1, roles, properties)
  await cluster.startAll()
  const kafka = cluster.client()
  const watcher = new Watcher(kafka, cluster.clock)
  onTestFinished(() => watcher.close())
  const context = {
    bootstrap: '',
    command: '',
    user: null,
    displayName: null,
    access: { role: null, isReadOnly: false },
    isDemoRunning: false,
  }
  const look = async () => buildOverview(await cluster.clock.drive(watcher.latest()), watcher, context)
  return { cluster, kafka, look }
}

it('reports a broker that is cut off from the controller before it is fenced', async () => {
  const { cluster, look } = await watchCluster({ 'broker.session.timeout.ms': '120000' })
  expect((await look()).problems).toEqual([])
  const hosts = [hostOf(1), hostOf(2)]
  cluster.network.partition((from, to) => from !== to && hosts.includes(from) && hosts.includes(to))
  await cluster.clock.runFor(20_000)
  expect((await look()).problems).toMatchObject([
    { subject: 'broker 2', isBad: true, text: 'cannot reach the active controller.' },
  ])
  cluster.network.heal()
  await cluster.clock.runFor(20_000)
  expect((await look()).problems).toEqual([])
})

it('names the checks that need DESCRIBE on the cluster', async () => {
  const { cluster, kafka, look } = await watchCluster(AUTHORIZER)
  expect((await look()).unchecked).toEqual([])
  const acl = { resource: 'cluster', name: 'kafka-cluster', principal: 'User:ANONYMOUS' } as const
  await cluster.clock.drive(kafka.admin().acls.create({ ...acl, operation: 'cluster-action' }))
  await cluster.clock.runFor(20_000)
  expect(await look()).toMatchObject({
    problems: [],
    unchecked: [
      expect.stringMatching(/quorum.*DESCRIBE/),
      expect.stringMatching(/damage.*brokers 1, 2.*DESCRIBE/),
      expect.stringMatching(/ACLs hide.*DESCRIBE/),
    ],
  })
})

it('reports a data loss with its offsets until it is accepted', async () => {
  const { cluster, kafka, look } = await watchCluster({})
  const { clock } = cluster
  await clock.drive(kafka.admin().topics.create({ name: 'orders', assignments: [[2]] }))
  for (const value of ['first', 'second', 'third']) await clock.drive(kafka.producer().send('orders', { value }))
  await cluster.stop(2)
  const segment = '/kafka/orders-0/00000000000000000000.log'
  cluster.disk(2).flipBit(segment, 8 * cluster.disk(2).peek(segment)!.indexOf('second'))
  await clock.drive(cluster.start(2))
  await clock.runFor(20_000)
  expect((await look()).problems[0]).toMatchObject({
    kind: 'data-loss',
    subject: 'orders',
    isBad: true,
    text: 'has lost records. Partition 0: offset 1. Review the loss with ottla cluster accept-loss.',
  })
  const [directory] = await clock.drive(kafka.admin().cluster.logDirectories(2))
  await clock.drive(kafka.admin().cluster.acceptDataLoss(2, directory!.replicas[0]!.dataLosses![0]!.id))
  await clock.runFor(40_000)
  expect((await look()).problems).toEqual([])
})

it('says that it cannot check the topics that ACLs hide', async () => {
  const { cluster, kafka, look } = await watchCluster(AUTHORIZER)
  const { topics, acls } = kafka.admin()
  await cluster.clock.drive(topics.create({ name: 'orders', assignments: [[2]] }))
  await cluster.clock.drive(acls.create({ resource: 'topic', name: '*', principal: 'User:owner', operation: 'all' }))
  await cluster.clock.runFor(1000)
  expect(await look()).toMatchObject({ hasHiddenTopics: true, unchecked: [expect.stringContaining('ACLs hide')] })
  await cluster.clock.drive(acls.delete({}))
  await cluster.clock.runFor(5000)
  expect(await look()).toMatchObject({ hasHiddenTopics: false, unchecked: [] })
})

it('reports a live transaction while it blocks consumers for too long', async () => {
  const { cluster, kafka, look } = await watchCluster({
    'transaction.state.log.num.partitions': '1',
    'transaction.state.log.replication.factor': '2',
  })
  const { clock } = cluster
  await clock.drive(kafka.admin().topics.create({ name: 'orders', assignments: [[2, 1]] }))
  const producer = kafka.producer({ transactionalId: 'billing', transactionTimeoutMs: 600_000 })
  const transaction = await clock.drive(producer.beginTransaction())
  await clock.drive(transaction.send('orders', { value: 'a' }))
  await clock.runFor(60_000)
  expect((await look()).problems).toEqual([])
  await clock.runFor(60_000)
  const { problems } = await look()
  expect(problems).toMatchObject([{ kind: 'long-transaction', subject: 'orders' }])
  // The age comes from the broker, so it predates the console's first poll.
  expect(clock.now() - problems[0]!.since!).toBeGreaterThan(75_000)
  await clock.drive(transaction.commit())
  await clock.runFor(40_000)
  expect((await look()).problems).toEqual([])
})
