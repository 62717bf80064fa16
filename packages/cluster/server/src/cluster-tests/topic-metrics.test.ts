/** The series that clients can cause must be bounded, and must end with their topic. */
import { PartitionLog } from '@ottla/log'
import { expect, it, vi } from 'vitest'
import { prometheusText } from '../observability/prometheus.ts'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const ROLES = new Map<number, Roles>([1, 2].map((id) => [id, id === 1 ? 'broker,controller' : 'broker']))

async function setUp(partitions = 1, replicas = [1], settings: Record<string, string> = {}) {
  const cluster = await SimCluster.format(1, ROLES, {
    'offsets.topic.num.partitions': '2',
    'share.coordinator.state.topic.replication.factor': '2',
    ...settings,
  })
  await cluster.startAll()
  const { clock } = cluster
  const kafka = cluster.client()
  const admin = kafka.admin()
  const assignments = Array.from({ length: partitions }, () => replicas)
  await clock.drive(admin.topics.create({ name: 'orders', assignments }))
  await clock.drive(kafka.producer().send('orders', { value: 'a', partition: 0 }))
  const offsets = assignments.map((_, partition) => ({ topic: 'orders', partition, offset: 0 }))
  const commit = (groupId: string) => clock.drive(admin.groups.commit(groupId, offsets))
  const scrape = (id = 1) => prometheusText(cluster.metrics(id))
  const refresh = async (): Promise<string> => {
    scrape()
    await clock.runFor(6000)
    return scrape()
  }
  await commit('billing')
  expect(await refresh()).toContain('kafka_consumergroup_lag_sum{consumergroup="billing",topic="orders"} 1')
  return { cluster, clock, kafka, admin, commit, scrape, refresh }
}

it('a deleted topic leaves no series, even before the lag is refreshed', async () => {
  const { clock, admin, scrape } = await setUp(1, [1, 2])
  await clock.drive(admin.topics.delete('orders'))
  await clock.runFor(1000)
  for (const id of ROLES.keys()) expect(scrape(id)).not.toContain('"orders"')
})

it('a broker without replicas of a topic drops its lag at once, and its meters with the topic', async () => {
  const { clock, admin, scrape } = await setUp()
  await clock.drive(admin.replicas.reassign({ topic: 'orders', partition: 0, replicas: [2] }))
  await clock.runFor(2000)
  expect(scrape()).not.toContain('"billing"')
  expect(scrape()).toContain('messagesin_total{topic="orders"} 1')
  await clock.drive(admin.topics.delete('orders'))
  await clock.runFor(1000)
  expect(scrape()).not.toContain('"orders"')
})

it('a group id cannot inject a series', async () => {
  const { commit, refresh } = await setUp()
  await commit('a\\"} 1\nforged 1')
  expect(await refresh()).toContain(String.raw`{consumergroup="a\\\"} 1\nforged 1",topic="orders"`)
})

it.each([
  { groups: 20, idLength: 15_000 },
  { groups: 300, idLength: 900 },
])(
  '$groups groups with ids of $idLength characters neither flood a scrape nor displace others',
  async ({ groups, idLength }) => {
    const { commit, refresh } = await setUp(50)
    for (let group = 0; group < groups; group++) await commit(String(group).padEnd(idLength, 'x'))
    const text = await refresh()
    expect(text.length).toBeLessThan(30e6)
    expect(text.match(/^kafka_consumergroup_lag\{consumergroup="billing"/gm)).toHaveLength(50)
    expect(Number(/^ottla_consumergroup_omitted_groups (\d+)/m.exec(text)?.[1])).toBeGreaterThan(0)
  },
)

it('replication does not count as traffic to consumers', async () => {
  const { scrape } = await setUp(1, [1, 2])
  const bytesIn = /_bytesin_total\{topic="orders"\} (\d+)/.exec(scrape())![1]
  expect(scrape()).toContain('_bytesout_total{topic="orders"} 0\n')
  expect(Number(/_replicationbytesout_total (\d+)/.exec(scrape())![1])).toBeGreaterThanOrEqual(Number(bytesIn))
})

it('share consumers count as traffic to consumers', async () => {
  const { clock, kafka, admin, scrape } = await setUp()
  const set = { 'share.auto.offset.reset': 'earliest' }
  await clock.drive(admin.configs.change({ type: 'group', name: 'workers' }, { set }))
  const worker = kafka.shareConsumer({ groupId: 'workers', topics: ['orders'] })
  await clock.drive(worker.run({ eachRecord: () => worker.stop() }))
  expect(scrape()).toMatch(/_bytesout_total\{topic="orders"\} [1-9]/)
})

it('a leader change does not count as failed requests', async () => {
  const { clock, kafka, admin, scrape } = await setUp(1, [1, 2])
  const partition = { topic: 'orders', partition: 0 }
  const producer = kafka.producer()
  await clock.drive(producer.send('orders', { value: 'b' }))
  await clock.drive(admin.replicas.reassign({ ...partition, replicas: [2, 1] }))
  await clock.drive(admin.replicas.electLeaders('preferred', [partition]))
  await clock.runFor(1000)
  await clock.drive(producer.send('orders', { value: 'c' }))
  expect(scrape(2)).toContain('_messagesin_total{topic="orders"} 1\n')
  expect(scrape().match(/_(failed\w+requests|bytesrejected)_total [1-9]\d*/g)).toBeNull()
})

it('an oversized batch counts as a failed write', async () => {
  const { clock, kafka, admin, scrape } = await setUp()
  await clock.drive(admin.configs.change({ type: 'topic', name: 'orders' }, { set: { 'max.message.bytes': '100' } }))
  await expect(clock.drive(kafka.producer().send('orders', { value: 'a'.repeat(200) }))).rejects.toThrow('TOO_LARGE')
  expect(scrape()).toContain('_failedproducerequests_total 1\n')
  expect(scrape()).toMatch(/_bytesrejected_total [1-9]/)
})

it('counts the error codes inside a response', async () => {
  const { clock, admin, scrape } = await setUp()
  await expect(clock.drive(admin.topics.create('orders'))).rejects.toThrow('orders')
  const metrics = scrape(1) + scrape(2)
  expect(metrics).toContain('_errors_total{request="CreateTopics",error="TOPIC_ALREADY_EXISTS"}')
  expect(metrics).toContain('_errors_total{request="Produce",error="NONE"} 1')
})

it('without per-partition series, lag and size are still reported per topic', async () => {
  const { scrape } = await setUp(3, [1, 2], { 'ottla.metrics.per.partition': 'false' })
  expect(scrape().match(/^kafka_.*partition=".*/gm)).toBeNull()
  expect(scrape()).toMatch(/^ottla_consumergroup_lag_seconds\{consumergroup="billing",topic="orders"\} [\d.]+$/m)
  expect(scrape()).toMatch(/^kafka_log_log_size\{topic="orders"\} [1-9]/m)
})

it('the timestamp of an unchanged offset is not read again, but its age grows', async () => {
  const { commit, refresh } = await setUp()
  using read = vi.spyOn(PartitionLog.prototype, 'batchTimestampAt')
  const age = async () => Number(/lag_seconds\{consumergroup="audit".* (.*)/.exec(await refresh())![1])
  await commit('audit')
  expect(await age()).toBeLessThan(await age())
  expect(read).not.toHaveBeenCalled()
})

it('an unreachable coordinator hides only the lag of its own groups', async () => {
  const settings = { 'offsets.topic.replication.factor': '1', 'broker.session.timeout.ms': '600000' }
  const { cluster, commit, refresh } = await setUp(1, [1], settings)
  for (const groupId of ['a', 'b']) await commit(groupId)
  const series = async () => (await refresh()).match(/^kafka_consumergroup_lag\{consumergroup="[ab]"/gm)
  expect(await series()).toHaveLength(2)
  cluster.pause(2)
  await cluster.clock.runFor(60_000)
  expect(await series()).toHaveLength(1)
})
