/** Injects incidents into three brokers, and checks that the default logs and the metrics name their causes. */
import { expect, it } from 'vitest'
import { lineLogger } from '../observability/line-logger.ts'
import { metricFamilies } from '../observability/prometheus.ts'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const BROKERS = [1, 2, 3]
const CONTROLLER = 9

/** Broker 1 leads both partitions of `orders`. */
async function start(properties: Record<string, string> = {}) {
  const roles = new Map<number, Roles>([[CONTROLLER, 'controller'], ...BROKERS.map((id) => [id, 'broker'] as const)])
  const cluster = await SimCluster.format(1, roles, {
    'offsets.topic.num.partitions': '1',
    'transaction.state.log.num.partitions': '1',
    'share.coordinator.state.topic.num.partitions': '1',
    ...properties,
  })
  const { clock } = cluster
  const lines: string[] = []
  cluster.logger = lineLogger(clock, 'info', (line) => lines.push(line))
  await cluster.startAll()
  const admin = cluster.client().admin()
  await clock.drive(admin.topics.create({ name: 'orders', assignments: [BROKERS, BROKERS] }))
  return {
    cluster,
    clock,
    admin,
    /** The lines since the previous call. */
    takeLog: () => lines.splice(0).join(''),
    /** The series of all brokers, highest first. */
    series: async (name: string) => {
      const scrapes = BROKERS.map((id) => metricFamilies(cluster.metrics(id)))
      return scrapes
        .flatMap((families) => families.get(name)?.points ?? [])
        .map(({ labels, value }) => ({ ...labels, value }))
        .sort((a, b) => b.value - a.value)
    },
  }
}

it.for(['classic', 'consumer', 'share'] as const)('a %s group logs who caused each rebalance', async (type) => {
  const { cluster, clock, takeLog, series } = await start()
  const join = async (clientId: string) => {
    const kafka = cluster.client({ clientId })
    const options = { groupId: 'billing', topics: ['orders'] }
    const consumer =
      type === 'share' ? kafka.shareConsumer(options) : kafka.consumer({ ...options, groupProtocol: type })
    consumer.run({ eachRecord: () => {} }).catch(() => {})
    await clock.runFor(8000)
    return consumer
  }
  await join('steady')
  const visitor = await join(`visitor\nERROR forged ${'x'.repeat(5000)}`)
  expect(await series('kafka_consumergroup_members')).toEqual([{ consumergroup: 'billing', value: 2 }])
  await clock.drive(visitor.close())
  await clock.runFor(8000)
  const log = takeLog()
  expect(log).toMatch(new RegExp(`group=billing type=${type} reason="a member joined".* clientId=steady host=`))
  expect(log).toMatch(/reason="a member left".* clientId="visitor\\nERROR/)
  expect(log).not.toMatch(/^ERROR|x{400}/m)

  for (const id of BROKERS) {
    await cluster.stop(id)
    await clock.drive(cluster.start(id))
  }
  await clock.runFor(5000)
  expect(takeLog()).not.toContain('visitor')
  cluster.network.host('client').pause()
  await clock.runFor(50_000)
  expect(takeLog()).toMatch(/reason="a member sent no heartbeat within the session timeout".* clientId=steady/)
})

it("a consumer that is too slow says so in the coordinator's log", async () => {
  const { cluster, clock, takeLog } = await start()
  const kafka = cluster.client()
  const options = { groupId: 'billing', topics: ['orders'], maxPollIntervalMs: 10_000 }
  void kafka.consumer({ ...options, groupProtocol: 'classic' }).run(() => new Promise<void>(() => {}))
  await clock.runFor(8000)
  await clock.drive(kafka.producer().send('orders', { value: 'a', partition: 1 }))
  await clock.runFor(30_000)
  expect(takeLog()).toMatch(/reason="a member left".* clientReason="processing orders-1 exceeded maxPollIntervalMs"/)
})

it("a group's lag and offsets are summed per topic", async () => {
  const { cluster, clock, admin, series } = await start()
  const producer = cluster.client().producer()
  for (const partition of [0, 0, 1, 1, 1]) await clock.drive(producer.send('orders', { value: 'a', partition }))
  const offsets = [0, 1].map((partition) => ({ topic: 'orders', partition, offset: 1 }))
  await clock.drive(admin.groups.commit('billing', offsets))
  // The first scrape starts the collection of consumer lag.
  await series('kafka_consumergroup_lag_sum')
  await clock.runFor(6000)
  expect(await series('kafka_consumergroup_lag_sum')).toEqual([{ consumergroup: 'billing', topic: 'orders', value: 3 }])
  expect(await series('kafka_consumergroup_current_offset_sum')).toMatchObject([{ value: 2 }])
})

it('a frozen broker is logged as the cause of leader and ISR changes, once and in summary', async () => {
  const { cluster, clock, admin, takeLog } = await start()
  await clock.drive(admin.topics.create({ name: 'wide', assignments: Array.from({ length: 100 }, () => BROKERS) }))
  await clock.runFor(11_000)
  takeLog()
  cluster.pause(1)
  await clock.runFor(25_000)
  const log = takeLog()
  expect(log).toMatch(/WARN .*fenced a broker broker=1 reason="broker 1 sent no heartbeat for 9000 ms"/)
  expect(log).toMatch(/leader changed topic=orders partition=0 reason="broker 1 sent no .* leader=2 previousLeader=1/)
  expect(log).toMatch(/leader changed \(summary\) omitted=90 .*topic="wide \(90\)" reason="broker 1 sent no/)
  expect(log.split('\n').length).toBeLessThan(40)

  cluster.resume(1)
  await clock.runFor(20_000)
  expect(takeLog()).toMatch(/unfenced a broker broker=1.*ISR expanded topic=orders partition=0 [^\n]*added=1/s)
  await cluster.stop(CONTROLLER)
  await clock.drive(cluster.start(CONTROLLER))
  await clock.runFor(5000)
  expect(takeLog()).not.toMatch(/fenced a broker|leader changed|ISR/)
  await cluster.stop(3)
  expect(takeLog()).toMatch(/INFO .*ISR shrank topic=orders partition=0 reason="broker 3 is shutting down"/)
})

it('the fetches of followers and consumers are counted separately', async () => {
  const { cluster, clock, series } = await start()
  const fetchKinds = async (metric: string): Promise<string[]> => {
    await clock.runFor(2000)
    const points: { request?: string; value: number }[] = await series(`kafka_network_requestmetrics_${metric}`)
    return ['FetchConsumer', 'FetchFollower'].filter((kind) =>
      points.some(({ request, value }) => request === kind && value > 0),
    )
  }
  expect(await fetchKinds('requests_total')).toEqual(['FetchFollower'])
  expect(await fetchKinds('totaltimems_count')).toEqual(['FetchFollower'])
  void cluster
    .client()
    .consumer({ topics: ['orders'] })
    .run(() => {})
  expect(await fetchKinds('requests_total')).toEqual(['FetchConsumer', 'FetchFollower'])
})

it('only partitions that have lost a replica count as reduced to the minimum ISR', async () => {
  const { cluster, clock, admin, series } = await start({ 'min.insync.replicas': '2' })
  await clock.drive(admin.topics.create({ name: 'pair', assignments: [[1, 2]] }))
  await cluster.stop(3)
  await clock.runFor(1000)
  expect((await series('ottla_replication_reduced_to_min_isr_partitions'))[0]).toEqual({ value: 2 })
})

it('a leader logs why it drops a follower', async () => {
  const { cluster, clock, takeLog } = await start({ 'broker.session.timeout.ms': '120000' })
  await clock.runFor(2000)
  cluster.pause(3)
  await clock.drive(cluster.client().producer().send('orders', { value: 'a', partition: 1 }))
  const log = takeLog()
  expect(log).toMatch(
    /lagging follower .*topic=orders partition=1 follower=3 reason="it stopped fetching" lagRecords=1/,
  )
  expect(log).toMatch(/ISR shrank topic=orders partition=1 .*removed=3/)
})

it('a reassignment is logged from start to end, and its bytes are counted', async () => {
  const { cluster, clock, admin, takeLog, series } = await start()
  await clock.drive(admin.topics.create({ name: 'moved', assignments: [[1]] }))
  await clock.drive(cluster.client().producer().send('moved', { value: 'a' }))
  const reassign = async (replicas: number[] | null): Promise<string> => {
    await clock.drive(admin.replicas.reassign([{ topic: 'moved', partition: 0, replicas }]))
    await clock.runFor(3000)
    return takeLog()
  }
  expect(await reassign([2])).toMatch(/reassignment started topic=moved .*adding=2 removing=1.*reassignment completed/s)
  const [written] = await series('kafka_server_brokertopicmetrics_bytesin_total')
  for (const name of ['replicationbytesin', 'reassignmentbytesin', 'reassignmentbytesout']) {
    expect((await series(`kafka_server_brokertopicmetrics_${name}_total`))[0]).toEqual({ value: written!.value })
  }
  await cluster.stop(3)
  await reassign([3])
  expect(await reassign(null)).toMatch(/reassignment cancelled topic=moved partition=0 replicas=2/)
})

it('metrics single out a noisy client, its hot partition and its quota', async () => {
  const { cluster, clock, admin, takeLog, series } = await start()
  for (let index = 0; index < 30; index++) {
    const kafka = cluster.client({ clientId: `quiet-${index}` })
    await clock.drive(kafka.producer().send('orders', { value: 'a', partition: 0 }))
    await clock.drive(kafka.close())
  }
  await clock.drive(admin.quotas.set({ 'client-id': 'noisy' }, { producer_byte_rate: 20_000 }))
  await clock.runFor(1000)
  const noisy = cluster.client({ clientId: 'noisy' }).producer({ compression: 'none' })
  for (let index = 0; index < 8; index++) {
    await clock.drive(noisy.send('orders', { value: Buffer.alloc(50_000), partition: 1 }))
  }
  const reader = cluster.client({ clientId: 'reader' }).consumer({ topics: ['orders'], autoOffsetReset: 'earliest' })
  void reader.run(() => {})
  await clock.runFor(2000)

  const senders = await series('ottla_client_bytes_in_rate')
  expect(senders[0]).toMatchObject({ client_id: 'noisy', user: 'ANONYMOUS' })
  expect(senders.length).toBeLessThanOrEqual(30)
  expect((await series('ottla_client_bytes_out_rate'))[0]).toMatchObject({ client_id: 'reader' })
  for (const name of ['ottla_top_partition_bytes_in_rate', 'ottla_top_partition_bytes_out_rate']) {
    expect((await series(name))[0]).toMatchObject({ topic: 'orders', partition: '1' })
  }
  const throttles = () => series('ottla_client_throttle_time_ms')
  expect(await throttles()).toMatchObject([{ client_id: 'noisy', quota: 'producer_byte_rate' }])
  expect(takeLog().match(/throttling a client clientId=noisy .*quota=producer_byte_rate/g)).toHaveLength(1)
  await clock.runFor(90_000)
  expect([await throttles(), await series('ottla_top_partition_bytes_in_rate')]).toEqual([[], []])
})

it('a transaction that blocks consumers is reported until its coordinator aborts it', async () => {
  const { cluster, clock, admin, takeLog, series } = await start({ 'transaction.max.timeout.ms': '60000' })
  await clock.drive(admin.topics.create({ name: '__transaction_state', assignments: [[3]] }))
  const begin = () => clock.drive(cluster.client().producer({ transactionalId: 'payments' }).beginTransaction())
  await clock.drive((await begin()).send('orders', { value: 'a', partition: 0 }))
  // Record timestamps are the client's choice, and must not affect the age.
  await clock.drive((await begin()).send('orders', { value: 'b', partition: 1, timestamp: 1 }))
  expect(takeLog()).toMatch(/aborted a transaction transactionalId=payments reason="another producer/)
  await cluster.stop(3)
  const late = async () => (await series('kafka_server_replicamanager_partitionswithlatetransactionscount'))[0]?.value
  await clock.runFor(120_000)
  expect(await series('ottla_transaction_open_seconds')).toMatchObject([{ topic: 'orders', partition: '1' }])
  expect(await late()).toBe(0)
  await clock.runFor(270_000)
  expect(await late()).toBe(1)
  expect(
    takeLog().match(
      /blocking read_committed consumers.* topic=orders partition=1 producerId=\d+ transactionalId=payments/g,
    ),
  ).toHaveLength(1)

  await clock.drive(cluster.start(3))
  await clock.runFor(40_000)
  expect(takeLog()).toMatch(
    /aborted a transaction transactionalId=payments reason="it exceeded transaction.timeout.ms"/,
  )
  expect([await late(), await series('ottla_transaction_open_seconds')]).toEqual([0, []])
})
