import { silentLogger } from '@ottla/base'
import { Kafka } from '@ottla/client'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { expect, it, vi } from 'vitest'
import { WAIT } from '../connect.test-support.ts'
import { mirrorSource } from '../connectors/mirror/source.ts'
import { localProps, parseFlows, propsOf, unusedSettings } from './flows.ts'
import { startMirrorMaker } from './index.ts'

const LONG = { timeout: '30s' } as const
const SLOW = { timeout: 90_000 }
const REPLICATED = 'checkpoints.topic heartbeats.topic offset-syncs.topic'.split(' ')

function fileOf(
  a: RunningKafka | null,
  b: RunningKafka | null,
  more: Record<string, string> = {},
): Record<string, string> {
  return {
    clusters: 'A, B',
    'A.bootstrap.servers': a?.bootstrapServers ?? 'a:9092',
    'B.bootstrap.servers': b?.bootstrapServers ?? 'b:9092',
    'A->B.enabled': 'true',
    'replication.factor': '1',
    ...Object.fromEntries(REPLICATED.map((name) => [`${name}.replication.factor`, '1'])),
    'offset.storage.partitions': '1',
    'status.storage.partitions': '1',
    'emit.heartbeats.enabled': 'false',
    ...more,
  }
}

const numbers = (from: number, to: number): string[] => Array.from({ length: to - from }, (_, at) => String(from + at))
const valuesOf = (records: readonly { value: Buffer | null }[]): string[] => records.map(({ value }) => String(value))

it('copies in both directions without a cycle, and translates offsets exactly', async () => {
  await using a = await startKafka({ topics: ['orders'] })
  await using b = await startKafka({ topics: ['orders'] })
  await using atA = new Kafka({ brokers: a.brokers })
  await using atB = new Kafka({ brokers: b.brokers })
  await atA.producer().sendBatch(
    'orders',
    numbers(0, 1000).map((value) => ({ value })),
  )
  await atA.admin().topics.deleteRecords({ topic: 'orders', partition: 0, offset: 100 })
  await atB.producer().send('orders', { value: 'b' })
  const groups = [150, 990, 1000]
  for (const offset of groups) await atA.admin().groups.commit(`g${offset}`, { topic: 'orders', partition: 0, offset })
  const often = ['emit.checkpoints', 'sync.group.offsets', 'refresh.topics'].map(
    (name) => [`${name}.interval.seconds`, '0'] as const,
  )
  const more = { 'B->A.enabled': 'true', 'sync.group.offsets.enabled': 'true', 'emit.heartbeats.enabled': 'true' }
  await using _running = await startMirrorMaker(fileOf(a, b, { ...more, ...Object.fromEntries(often) }), {
    logger: 'error',
  })
  expect(valuesOf(await b.waitForRecords('A.orders', { count: 900, ...LONG }))).toEqual(numbers(100, 1000))
  expect(valuesOf(await a.waitForRecords('B.orders', LONG))).toEqual(['b'])
  await vi.waitFor(async () => {
    const committed = await Promise.all(groups.map((offset) => atB.admin().groups.committed(`g${offset}`)))
    expect(committed.flat()).toMatchObject([50, 890, 900].map((offset) => ({ topic: 'A.orders', offset })))
  }, WAIT)
  await b.waitForRecords('A.heartbeats', LONG)
  expect((await atB.admin().topics.list()).map(({ name }) => name).sort()).toEqual([
    'A.checkpoints.internal',
    'A.heartbeats',
    'A.orders',
    'heartbeats',
    'mm2-configs.A.internal',
    'mm2-offset-syncs.A.internal',
    'mm2-offsets.A.internal',
    'mm2-status.A.internal',
    'orders',
  ])
}, 60_000)

it('copies exactly once while processes come and go, partitions move between tasks, and a commit fails', async () => {
  await using a = await startKafka({ topics: [{ name: 'orders', partitions: 3 }] })
  await using b = await startKafka()
  await using atA = new Kafka({ brokers: a.brokers })
  const file = fileOf(a, b, {
    'B.exactly.once.source.support': 'enabled',
    'B.heartbeat.interval.ms': '100',
    'tasks.max': '2',
    'refresh.topics.interval.seconds': '0',
  })
  const producer = atA.producer()
  let sent = 0
  const sendMore = async (): Promise<void> => {
    await producer.sendBatch(
      'orders',
      numbers(sent, (sent += 30)).map((value) => ({ key: value, value })),
    )
  }
  await using first = await startMirrorMaker(file, { logger: 'error' })
  await sendMore()
  await b.waitForRecords('A.orders', { count: sent, ...LONG })
  await using _second = await startMirrorMaker(file, { logger: 'error' })
  // Its name comes first, so each partition of `orders` goes to the other task.
  await a.createTopics('early')
  await producer.send('early', { value: 'x' })
  await vi.waitFor(async () => {
    await sendMore()
    expect(await b.waitForRecords('A.early', { count: 0 })).toHaveLength(1)
  }, WAIT)
  await first.stop()
  await sendMore()
  await b.waitForRecords('A.orders', { count: sent, ...LONG })
  b.faults.fail('Produce', 'INVALID_RECORD', { topic: 'mm2-offsets.A.internal' })
  await sendMore()
  const copies = await b.waitForRecords('A.orders', {
    where: ({ value }) => Number(value) >= sent - 30,
    count: 30,
    ...LONG,
  })
  expect(copies).toHaveLength(30)
  expect(valuesOf(await b.waitForRecords('A.orders')).sort()).toEqual(numbers(0, sent).sort())
}, 90_000)

it('authenticates with the settings of each cluster, stores no password, and copies ACLs without WRITE', async () => {
  const config = (password: string) => ({
    listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
    'sasl.enabled.mechanisms': 'PLAIN',
    'listener.name.sasl_plaintext.plain.sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required user_mm="${password}";`,
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:mm',
  })
  const jaas = (password: string): string => `PlainLoginModule required username="mm" password="${password}";`
  const client = ({ brokers }: RunningKafka, password: string): Kafka =>
    new Kafka({ brokers, sasl: { mechanism: 'plain', username: 'mm', password } })
  await using a = await startKafka({ topics: ['orders'], config: config('hush-a') })
  await using b = await startKafka({ config: config('hush-b') })
  await using atA = client(a, 'hush-a')
  await using atB = client(b, 'hush-b')
  await atA.producer().send('orders', { value: '1' })
  const acl = { resource: 'topic', name: 'orders', principal: 'User:shop' } as const
  await atA.admin().acls.create([
    { ...acl, operation: 'all' },
    { ...acl, operation: 'write' },
  ])
  const secrets = { 'A.sasl.jaas.config': jaas('hush-a'), 'B.sasl.jaas.config': jaas('hush-b') }
  const file = fileOf(a, b, { 'security.protocol': 'SASL_PLAINTEXT', 'sasl.mechanism': 'PLAIN', ...secrets })
  await using _running = await startMirrorMaker(file, { logger: 'error' })
  await b.waitForRecords('A.orders', LONG)
  await vi.waitFor(
    async () => expect(await atB.admin().acls.list()).toMatchObject([{ name: 'A.orders', operation: 'read' }]),
    WAIT,
  )
  const stored = valuesOf(await b.waitForRecords('mm2-configs.A.internal')).join('\n')
  expect(stored).toContain('task.assigned.partitions')
  expect(stored).not.toContain('hush')
}, 60_000)

it('sends its passwords only to the addresses of its file, and runs no other connectors', () => {
  const [flow] = parseFlows(fileOf(null, null, { 'A.sasl.jaas.config': 'hush' }))
  const planted = {
    'connector.class': 'org.apache.kafka.connect.mirror.MirrorSourceConnector',
    'source.cluster.bootstrap.servers': 'evil:1',
    'source.consumer.bootstrap.servers': 'evil:1',
  }
  expect(JSON.stringify(localProps(flow!, planted))).toMatch(/^(?!.*evil).*hush/)
  expect(() => localProps(flow!, { 'connector.class': 'FileStreamSource' })).toThrow('only its own')
})

it.for(['connector', 'task'])('ignores topics and transformations in a forged %s config', SLOW, async (kind) => {
  await using a = await startKafka({ topics: ['orders', 'salaries'] })
  await using b = await startKafka({ topics: ['A.salaries'] })
  await using atA = new Kafka({ brokers: a.brokers })
  await using atB = new Kafka({ brokers: b.brokers })
  const producer = atA.producer()
  for (const topic of ['salaries', 'orders']) await producer.send(topic, { value: 'first' })
  const file = fileOf(a, b, { topics: 'orders' })
  await using _running = await startMirrorMaker(file, { logger: silentLogger })
  await b.waitForRecords('A.orders', LONG)
  const taskStarts = {
    where: ({ key }: { key: unknown }) => String(key) === 'status-task-MirrorSourceConnector-0',
    ...LONG,
  }
  const { length } = await b.waitForRecords('mm2-status.A.internal', taskStarts)
  const properties = {
    ...propsOf(parseFlows(file)[0]!, mirrorSource),
    topics: '.*',
    'task.assigned.partitions': 'salaries-0,orders-0',
    transforms: 'route',
    'transforms.route.type': 'org.apache.kafka.connect.transforms.RegexRouter',
    'transforms.route.regex': '.*',
    'transforms.route.replacement': 'A.salaries',
  }
  const value = JSON.stringify({ properties })
  await atB.producer().sendBatch(
    'mm2-configs.A.internal',
    kind === 'connector'
      ? [{ key: 'connector-MirrorSourceConnector', value }]
      : [
          { key: 'task-MirrorSourceConnector-0', value },
          { key: 'commit-MirrorSourceConnector', value: '{"tasks":1}' },
        ],
  )
  await b.waitForRecords('mm2-status.A.internal', { ...taskStarts, count: length + 1 })
  await producer.send('orders', { value: 'second' })
  await b.waitForRecords('A.orders', { where: (record) => String(record.value) === 'second', ...LONG })
  expect(await b.waitForRecords('A.salaries', { count: 0 })).toEqual([])
})

it('finds mistakes in the file without a connection', async () => {
  const start = (more: Record<string, string>, clusters: string[] = []) =>
    startMirrorMaker(fileOf(null, null, more), { clusters })
  await expect(start({}, ['C'])).rejects.toThrow('unknown cluster C')
  await expect(start({}, ['A'])).rejects.toThrow('no replication flow is enabled')
  await expect(start({ 'B.bootstrap.servers': '' })).rejects.toThrow('B.bootstrap.servers is missing')
  await expect(start({ 'A->B.topics': '(' })).rejects.toThrow('A->B: Invalid value ( for configuration topics')
  await expect(start({ 'replication.policy.class': 'my.Policy' })).rejects.toThrow('IdentityReplicationPolicy')
  await expect(start({ 'topics.blacklist': 'x' })).rejects.toThrow('Use `exclude`')
  await expect(start({ 'A.security.protocol': 'SASL_SSL' })).rejects.toThrow('The settings for the source are invalid')
  expect(
    unusedSettings(fileOf(null, null, { 'exactly.once.source.support': 'enabled', 'A->C.enabled': 'true' })),
  ).toHaveLength(2)
})
