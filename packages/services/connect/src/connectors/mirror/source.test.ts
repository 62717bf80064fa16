import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it, vi } from 'vitest'
import { readConfig } from '../../config/read.ts'
import { startConnect, WAIT } from '../../connect.test-support.ts'
import { checkpointsTopic, createTopicFilter, offsetSyncsTopic, remoteName } from './names.ts'
import { copyConfig, JAVA_PACKAGE } from './settings.ts'

const ALIASES = { 'source.cluster.alias': 'A', 'target.cluster.alias': 'B' }
const BYTES = 'org.apache.kafka.connect.converters.ByteArrayConverter'

it('names topics by the replication policy, and copies no cycles and no internal topics', () => {
  const copies = (more: Record<string, string>, topics: string): string[] => {
    const config = readConfig(copyConfig, { ...ALIASES, ...more })
    const names = topics.split(' ').filter(createTopicFilter(config))
    return [...names.map((name) => remoteName(config, name)), checkpointsTopic(config), offsetSyncsTopic(config)]
  }
  const internal = ['A.checkpoints.internal', 'mm2-offset-syncs.B.internal']
  const all = 'x C.x B.x C.B.x x.B __x x.replica C.checkpoints.internal mm2-status.B.internal B.heartbeats'
  expect(copies({}, all)).toEqual(['A.x', 'A.C.x', 'A.x.B', ...internal])
  expect(copies({ topics: 'x' }, 'x xy heartbeats')).toEqual(['A.x', 'A.heartbeats', ...internal])
  const identity = { 'replication.policy.class': `${JAVA_PACKAGE}IdentityReplicationPolicy` }
  expect(copies(identity, 'x B.x heartbeats B.heartbeats')).toEqual(['x', 'B.x', 'A.heartbeats', ...internal])
  expect(copies({ 'replication.policy.separator': '_', 'offset-syncs.topic.location': 'target' }, 'B.x B_x')).toEqual([
    'A_B.x',
    'A_checkpoints_internal',
    'mm2-offset-syncs_A_internal',
  ])
})

it('runs on any worker, with transformations, and follows topics, partitions and configs', async () => {
  const configs = { 'retention.ms': '123456789', 'min.insync.replicas': '1' }
  await using source = await startKafka({ topics: [{ name: 'orders', partitions: 1, configs }] })
  await using from = new Kafka({ brokers: source.brokers })
  const { kafka, ask } = await startConnect()
  const config = {
    ...ALIASES,
    'connector.class': 'MirrorSourceConnector',
    'source.cluster.bootstrap.servers': source.bootstrapServers,
    'replication.factor': '1',
    'offset-syncs.topic.replication.factor': '1',
    'refresh.topics.interval.seconds': '0',
    'sync.topic.configs.interval.seconds': '0',
    'key.converter': BYTES,
    'value.converter': BYTES,
    'header.converter': BYTES,
    transforms: 'drop',
    'transforms.drop.type': 'org.apache.kafka.connect.transforms.DropHeaders',
    'transforms.drop.headers': 'secret',
  }
  const refused = await ask('PUT', '/connectors/m/config', { ...config, 'topics.blacklist': 'x' })
  expect(JSON.stringify(refused)).toContain('Use `exclude`')
  expect((await ask('PUT', '/connectors/m/config', config))[0]).toBe(201)
  const own = async (): Promise<string[]> => {
    const [described] = await kafka.admin().configs.describe({ type: 'topic', name: 'A.orders' })
    return described!.entries.filter((one) => one.source === 'topic').map(({ name, value }) => `${name}=${value}`)
  }
  await vi.waitFor(async () => expect(await own()).toEqual(['retention.ms=123456789']), WAIT)
  await from
    .admin()
    .configs.change({ type: 'topic', name: 'orders' }, { set: { 'segment.ms': '999999' }, reset: ['retention.ms'] })
  await from.admin().topics.addPartitions('orders', 2)
  const headers = { secret: 'x', twice: ['1', '2'] }
  await from.producer().send('orders', { key: 'k', value: null, headers, partition: 1, timestamp: Date.now() })
  await vi.waitFor(async () => expect(await own()).toEqual(['segment.ms=999999']), WAIT)
  await vi.waitFor(async () => {
    const partition = { cluster: 'A', partition: 1, topic: 'orders' }
    expect((await ask('GET', '/connectors/m/offsets'))[1]).toMatchObject({
      offsets: [{ partition, offset: { offset: 0 } }],
    })
  }, WAIT)
  await using consumer = kafka.consumer({ topics: ['A.orders'], autoOffsetReset: 'earliest' })
  const { value: record } = await consumer[Symbol.asyncIterator]().next()
  expect(record).toMatchObject({ partition: 1, key: Buffer.from('k'), value: null })
  expect({ ...record!.headers }).toEqual({ twice: [Buffer.from('1'), Buffer.from('2')] })
  await ask('DELETE', '/connectors/m')
})

it('writes the offset syncs of in-flight records when its task stops', async () => {
  await using source = await startKafka({ topics: ['orders'] })
  await using from = new Kafka({ brokers: source.brokers })
  await from.producer().send('orders', { value: 'x' })
  const { faults, ask } = await startConnect()
  const slow = faults.delay('Produce', 1000, { topic: 'A.orders' })
  await ask('PUT', '/connectors/m/config', {
    ...ALIASES,
    'connector.class': 'MirrorSourceConnector',
    'source.cluster.bootstrap.servers': source.bootstrapServers,
    'replication.factor': '1',
    'offset-syncs.topic.replication.factor': '1',
    'key.converter': BYTES,
    'value.converter': BYTES,
  })
  await vi.waitFor(() => expect(slow.hits).toBe(1), WAIT)
  await ask('DELETE', '/connectors/m')
  expect(await source.waitForRecords('mm2-offset-syncs.B.internal', { timeout: WAIT.timeout })).toHaveLength(1)
})
