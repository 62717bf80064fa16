/** Each config takes effect on the same role as in Apache Kafka. The broker and its controller are configured apart. */
import { BrokerConfig, ConfigResourceType, STANDARD_AUTHORIZER } from '@ottla/metadata'
import { PeerConnection } from '@ottla/net'
import { expect, it } from 'vitest'
import { certificate } from '../security/secured.test-support.ts'
import { readStores } from '../tls/key-stores.ts'
import { hostOf, type Roles, SimCluster } from './cluster.test-support.ts'

type Properties = Record<string, string>
type Setup = Awaited<ReturnType<typeof start>>

const BROKER = 1
const CONTROLLER = 9
const ORDERS = { type: 'topic', name: 'orders' } as const
const WORKERS = { type: 'group', name: 'workers' } as const

async function start({ broker = {}, controller = {} }: { broker?: Properties; controller?: Properties }) {
  const cluster = await SimCluster.format(
    1,
    new Map<number, Roles>([
      [BROKER, 'broker'],
      [CONTROLLER, 'controller'],
    ]),
    broker,
  )
  cluster.properties.set(CONTROLLER, controller)
  await cluster.startAll()
  const kafka = cluster.client()
  const admin = kafka.admin()
  await cluster.clock.drive(admin.topics.create({ name: 'orders' }))
  const succeeds = (call: Promise<unknown>): Promise<boolean> =>
    cluster.clock.drive(
      call.then(
        () => true,
        () => false,
      ),
    )
  return { cluster, kafka, admin, succeeds }
}

it.for<[Properties, 'broker' | 'controller', (setup: Setup) => Promise<boolean>]>([
  [
    { 'auto.create.topics.enable': 'false' },
    'broker',
    async ({ kafka, succeeds }) => !(await succeeds(kafka.producer().send('new', { value: 'a' }))),
  ],
  [
    { 'message.max.bytes': '100' },
    'broker',
    async ({ kafka, succeeds }) => !(await succeeds(kafka.producer().send('orders', { value: 'a'.repeat(200) }))),
  ],
  [
    { 'num.partitions': '2' },
    'controller',
    async ({ cluster }) => cluster.node(CONTROLLER).metadataImage.topics.topic('orders')!.partitions.size === 2,
  ],
  [
    { 'delete.topic.enable': 'false' },
    'controller',
    async ({ admin, succeeds }) => !(await succeeds(admin.topics.delete('orders'))),
  ],
  [
    { 'min.insync.replicas': '2' },
    'controller',
    async ({ cluster }) => cluster.node(BROKER).broker.metadata.configs.brokerValue('min.insync.replicas') === '2',
  ],
  [
    { 'group.share.max.delivery.count.limit': '20' },
    'controller',
    ({ admin, succeeds }) => succeeds(admin.configs.change(WORKERS, { set: { 'share.delivery.count.limit': '20' } })),
  ],
  [
    { 'remote.log.storage.system.enable': 'true' },
    'controller',
    ({ admin, succeeds }) =>
      succeeds(admin.configs.change(ORDERS, { set: { 'remote.storage.enable': 'true' } }, { validateOnly: true })),
  ],
  [
    { 'authorizer.class.name': STANDARD_AUTHORIZER, 'super.users': 'User:ANONYMOUS' },
    'controller',
    ({ admin, succeeds }) =>
      succeeds(admin.acls.create({ resource: 'topic', name: 'orders', principal: 'User:eve', operation: 'read' })),
  ],
  [
    { 'broker.session.timeout.ms': '60000' },
    'controller',
    async ({ cluster }) => {
      cluster.pause(BROKER)
      await cluster.clock.runFor(20_000)
      return cluster.node(CONTROLLER).metadataImage.cluster.aliveBrokers().length === 1
    },
  ],
])('%j has the tested effect only on the %s', async ([properties, expectedRole, hasEffect]) => {
  for (const role of ['broker', 'controller']) {
    expect(await hasEffect(await start({ [role]: properties })), role).toBe(role === expectedRole)
  }
})

it('a broker caps group configs at its own limits', async () => {
  const { cluster, admin } = await start({
    broker: { 'group.share.max.delivery.count.limit': '7', 'group.share.min.record.lock.duration.ms': '20000' },
  })
  const set = { 'share.delivery.count.limit': '10', 'share.record.lock.duration.ms': '15000' }
  await cluster.clock.drive(admin.configs.change(WORKERS, { set }))
  const { configs, newest } = cluster.node(BROKER).broker.metadata
  const overrides = newest.configs.of(ConfigResourceType.GROUP, WORKERS.name)
  expect(Object.keys(set).map((name) => configs.groupValue(overrides, name))).toEqual(['7', '20000'])
})

it('a controller applies dynamic connection limits', async () => {
  const { cluster, admin, succeeds } = await start({})
  const connect = async (): Promise<void> => {
    const address = { host: hostOf(CONTROLLER), port: 9093 }
    const peer = await PeerConnection.connect({
      network: cluster.network.host('tool'),
      address,
      clock: cluster.clock,
      clientId: 'tool',
    })
    await peer.apiVersions('tool', '1')
  }
  await cluster.clock.drive(
    admin.configs.change({ type: 'broker', name: '' }, { set: { 'max.connections.per.ip': '5' } }),
  )
  const results = await cluster.clock.drive(Promise.allSettled(Array.from({ length: 8 }, connect)))
  expect(results.filter(({ status }) => status === 'fulfilled')).toHaveLength(5)
  expect(await succeeds(admin.topics.create({ name: 'payments' }))).toBe(true)
})

it("each role ignores the other's advertised listeners", async () => {
  const shared = { 'advertised.listeners': 'PLAINTEXT://node1:9092,CONTROLLER://node9:9093' }
  const { cluster } = await start({ broker: shared, controller: shared })
  const namesOf = (id: number): string[] => cluster.node(id).config.advertisedListeners.map(({ name }) => name)
  expect([namesOf(BROKER), namesOf(CONTROLLER)]).toEqual([['PLAINTEXT'], ['CONTROLLER']])
  await expect(start({ broker: { 'advertised.listeners': 'CONTROLLER://node9:9093' } })).rejects.toThrow(
    'advertised.listeners',
  )
})

it('a broker needs only a truststore for the TLS listener of its controllers', () => {
  const properties = {
    'process.roles': 'broker',
    'node.id': '1',
    listeners: 'SSL://localhost:9092',
    'inter.broker.listener.name': 'SSL',
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.voters': '9@localhost:9093',
    'listener.security.protocol.map': 'SSL:SSL,CONTROLLER:SSL',
    'ssl.truststore.location': certificate('ca.pem'),
  }
  const config = new BrokerConfig(new Map(Object.entries(properties)))
  expect(readStores(config, 'CONTROLLER', 0).ca).toContain('CERTIFICATE')
  expect(() => readStores(config, 'SSL', 0)).toThrow('has no certificate')
})
