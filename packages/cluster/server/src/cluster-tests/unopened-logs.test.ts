/** After a clean stop, a broker with many partitions serves clients before all its logs are open. */
import { silentLogger } from '@ottla/base'
import { expect, it } from 'vitest'
import { type Roles, SimCluster } from './cluster.test-support.ts'

const TOPICS = Array.from({ length: 60 }, (_, n) => `topic-${String(n).padStart(2, '0')}`)
/** The start opens the logs in the order of their names, and so does the work in the background. */
const LAST = TOPICS.at(-1)!
const PARTITIONS = [0, 1, 2, 3]
const ALL = TOPICS.length * PARTITIONS.length

/** Each partition has three records, and the first is deleted. */
async function filled(ids: readonly number[]): Promise<SimCluster> {
  const roles = new Map<number, Roles>([[9, 'controller'], ...ids.map((id) => [id, 'broker'] as const)])
  const cluster = await SimCluster.format(1, roles, {
    'transaction.state.log.replication.factor': '1',
    'transaction.state.log.min.isr': '1',
    'transaction.state.log.num.partitions': '1',
  })
  await cluster.startAll()
  const kafka = cluster.client()
  const fill = async (): Promise<void> => {
    await kafka.admin().topics.create(TOPICS.map((name) => ({ name, assignments: PARTITIONS.map(() => ids) })))
    const producer = kafka.producer()
    const records = PARTITIONS.flatMap((partition) => ['a', 'b', 'c'].map((value) => ({ partition, value })))
    await Promise.all(TOPICS.map((topic) => producer.sendBatch(topic, records)))
    await kafka
      .admin()
      .topics.deleteRecords(TOPICS.flatMap((topic) => PARTITIONS.map((partition) => ({ topic, partition, offset: 1 }))))
    await kafka.close()
  }
  await cluster.clock.drive(fill())
  return cluster
}

/** A slow disk keeps the work in the background behind the test. */
async function startSlowly(cluster: SimCluster, id: number): Promise<void> {
  cluster.disk(id).latency = () => 20
  await cluster.clock.drive(cluster.start(id))
}

const isUnopened = (cluster: SimCluster, id: number, topic = LAST): boolean =>
  cluster.node(id).broker.replicas.logs.isUnopened(topic, 0)

async function offsetsOf(cluster: SimCluster, which: 'start' | 'end'): Promise<number[]> {
  const offsets = await cluster.clock.drive(cluster.client().admin().offsets.list(TOPICS, which))
  expect(offsets).toHaveLength(ALL)
  return [...new Set(offsets.map(({ offset }) => offset))]
}

it('a request opens its topic before the others, and needs no retry', async () => {
  const cluster = await filled([1])
  await cluster.stop(1)
  await startSlowly(cluster, 1)
  expect(isUnopened(cluster, 1)).toBe(true)
  const producer = cluster.client().producer({ idempotent: false, acks: 0 })
  await cluster.clock.drive(producer.send(LAST, { partition: 0, value: 'd' }))
  await cluster.until(() => cluster.node(1).broker.replicas.logs.get(LAST, 0)?.endOffset === 4)
  expect(isUnopened(cluster, 1, TOPICS.at(-2))).toBe(true)
  await cluster.until(() => cluster.node(1).broker.replicas.waiting.isEmpty)
  expect([...cluster.node(1).broker.replicas.all()].filter(({ isLeader }) => isLeader)).toHaveLength(ALL)
})

it('records that wait for their logs stay unchanged while other requests arrive', async () => {
  const cluster = await filled([1])
  await cluster.stop(1)
  await startSlowly(cluster, 1)
  const topics = TOPICS.slice(-8)
  await cluster.clock.drive(
    Promise.all(topics.map((topic) => cluster.client().producer().send(topic, { partition: 0, value: topic }))),
  )
  const read: string[] = []
  const consumer = cluster.client().consumer({ topics, autoOffsetReset: 'earliest' })
  void consumer.run({
    eachRecord: ({ topic, offset, value }) => {
      if (offset === 3) read.push(`${topic} ${String(value)}`)
    },
  })
  await cluster.until(() => read.length === topics.length)
  await cluster.clock.drive(consumer.close())
  expect(read.toSorted()).toEqual(topics.map((topic) => `${topic} ${topic}`))
})

it.each(['stop', 'kill'] as const)('logs that were never opened keep their checkpoints after a %s', async (end) => {
  const cluster = await filled([1])
  await cluster.stop(1)
  await startSlowly(cluster, 1)
  expect(isUnopened(cluster, 1)).toBe(true)
  await cluster[end](1)
  await cluster.clock.drive(cluster.start(1))
  expect(isUnopened(cluster, 1)).toBe(end === 'stop')
  expect([await offsetsOf(cluster, 'start'), await offsetsOf(cluster, 'end')]).toEqual([[1], [3]])
})

it('a topic can be deleted and recreated before its logs are open', async () => {
  const cluster = await filled([1])
  await cluster.stop(1)
  await startSlowly(cluster, 1)
  const admin = cluster.client().admin()
  await cluster.clock.drive(admin.topics.delete(LAST))
  await cluster.clock.drive(admin.topics.create({ name: LAST, partitions: 1 }))
  expect(await cluster.clock.drive(admin.offsets.list(LAST, 'end'))).toMatchObject([{ offset: 0 }])
  expect(
    cluster
      .disk(1)
      .paths()
      .filter((path) => path.includes('-stray')),
  ).toEqual([])
})

it('a replica that is out of sync waits, and heals if its log is damaged', async () => {
  const cluster = await filled([1, 2])
  await cluster.stop(2)
  const segment = `/kafka/${LAST}-0/00000000000000000000.log`
  cluster.disk(2).deleteAtRest(segment)
  await startSlowly(cluster, 2)
  expect(isUnopened(cluster, 2)).toBe(true)
  await cluster.until(() => TOPICS.every((topic) => cluster.isInSync(topic)))
  await cluster.stop(1)
  expect(await offsetsOf(cluster, 'end')).toEqual([3])
})

it('a replica that could be elected instead of another one is checked before the broker registers', async () => {
  const cluster = await filled([1, 2])
  await cluster.stop(2)
  await cluster.stop(1)
  await startSlowly(cluster, 1)
  expect(TOPICS.filter((topic) => isUnopened(cluster, 1, topic))).toEqual([])
})

it('a transaction from before the stop ends in a log that is not open yet', async () => {
  const cluster = await filled([1])
  const producer = cluster.client().producer({ transactionalId: 'shop' })
  const transaction = await cluster.clock.drive(producer.beginTransaction())
  await cluster.clock.drive(transaction.send(LAST, { partition: 0, value: 'd' }))
  await cluster.stop(1)
  await startSlowly(cluster, 1)
  expect(isUnopened(cluster, 1)).toBe(true)
  await cluster.clock.drive(transaction.commit())
  await cluster.until(() => cluster.node(1).broker.replicas.logs.get(LAST, 0)?.lastStableOffset === 5)
})

it('a deferred log opens with the config changes made in the meantime', async () => {
  const cluster = await filled([1])
  await cluster.stop(1)
  await startSlowly(cluster, 1)
  await cluster.clock.drive(
    cluster
      .client()
      .admin()
      .configs.change({ type: 'topic', name: LAST }, { set: { 'cleanup.policy': 'compact' } }),
  )
  expect(isUnopened(cluster, 1)).toBe(true)
  await cluster.until(() => cluster.node(1).broker.replicas.logs.get(LAST, 0)?.config.cleanupCompact === true)
})

it('does not report unopened logs as missing', async () => {
  const cluster = await filled([1])
  await cluster.stop(1)
  const messages: string[] = []
  cluster.logger = { ...silentLogger, log: (_level, text) => void messages.push(text), child: () => cluster.logger }
  await startSlowly(cluster, 1)
  expect(messages.filter((message) => message.includes('has no log'))).toEqual([])
})
