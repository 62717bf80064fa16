import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { type Props, readConfig } from '../config/read.ts'
import { startConnect, WAIT } from '../connect.test-support.ts'
import { sinkConnector } from '../connector.ts'
import { fileSink } from '../connectors/file/sink.ts'
import { fileSource } from '../connectors/file/source.ts'
import { checkConnectorConfig, checkWorkerConfig } from './check-config.ts'
import { workerConfig } from './settings.ts'
import type { WorkerContext } from './task.ts'

const STRINGS = { 'value.converter': 'StringConverter' }
const hostOf = (workerProps: Props): WorkerContext =>
  ({ workerProps, worker: readConfig(workerConfig, workerProps) }) as WorkerContext
const jaas = (user: string): string => `PlainLoginModule required username="${user}" password="s3cret";`

it('a source creates its topics with the settings of their group, and keeps its offsets in its own topic', async () => {
  const { ask, dir, kafka } = await startConnect({ 'offset.storage.segment.ms': '77000' })
  const file = join(dir, 'in.txt')
  await writeFile(file, 'one\n')
  const config = {
    'connector.class': 'FileStreamSource',
    file,
    'offsets.storage.topic': 'own-offsets',
    'topic.creation.default.partitions': '2',
    'topic.creation.default.retention.ms': '-1',
    'topic.creation.groups': 'wide,short',
    'topic.creation.wide.include': 'x,wide.*',
    'topic.creation.wide.exclude': 'wide-not',
    'topic.creation.wide.partitions': '4',
    'topic.creation.short.include': 'wide.*',
    'topic.creation.short.retention.ms': '5000000',
  }
  const { topics, configs, offsets } = kafka.admin()
  const configOf = async (name: string, key: string): Promise<unknown> =>
    (await configs.describe({ type: 'topic', name }, { keys: [key] }))[0]!.entries[0]!.value
  for (const [topic, partitions, retention] of [
    ['kept', 2, '-1'],
    ['wide', 4, '604800000'],
    ['wide-not', 2, '5000000'],
  ] as const) {
    expect((await ask('PUT', `/connectors/${topic}/config`, { ...config, topic }))[0]).toBe(201)
    await vi.waitFor(async () => expect((await topics.describe(topic))[0]!.partitions).toHaveLength(partitions), WAIT)
    expect(await configOf(topic, 'retention.ms')).toBe(retention)
  }
  expect(await configOf('connect-offsets', 'segment.ms')).toBe('77000')
  await vi.waitFor(async () => {
    expect((await offsets.list('own-offsets', 'end')).reduce((sum, { offset }) => sum + offset, 0)).toBe(3)
  }, WAIT)
  await ask('PUT', '/connectors/kept/stop')
  await vi.waitFor(async () => expect((await ask('DELETE', '/connectors/kept/offsets'))[0]).toBe(200), WAIT)
  expect(await ask('GET', '/connectors/kept/offsets')).toEqual([200, { offsets: [] }])
  expect(await ask('GET', '/connectors/wide/offsets')).toMatchObject([200, { offsets: [{ offset: { position: 4 } }] }])
})

it('a sink obeys the settings of the worker for its consumer, and its own overrides', async () => {
  const written: unknown[][] = []
  const open = () => ({ write: (all: readonly { value: unknown }[]) => void written.push(all.map((one) => one.value)) })
  const worker = { 'consumer.max.poll.records': '2', 'consumer.auto.offset.reset': 'latest' }
  const { ask, kafka } = await startConnect(worker, [sinkConnector({ class: 'Keep', version: '1', config: {}, open })])
  await kafka.producer().sendBatch('in', [{ value: 'a' }, { value: 'b' }, { value: 'c' }])
  await ask('PUT', '/connectors/out/config', {
    'connector.class': 'Keep',
    topics: 'in',
    ...STRINGS,
    'consumer.override.group.id': 'mine',
    'consumer.override.client.id': 'my-client',
    'consumer.override.auto.offset.reset': 'earliest',
  })
  const offsets = [{ offset: { kafka_offset: 3 } }]
  await vi.waitFor(
    async () => expect((await ask('GET', '/connectors/out/offsets'))[1]).toMatchObject({ offsets }),
    WAIT,
  )
  expect(written).toEqual([['a', 'b'], ['c']])
  expect(JSON.stringify(await kafka.admin().groups.describe('mine'))).toContain('my-client')
  expect(await ask('GET', '/connectors/out/topics')).toEqual([200, { out: { topics: ['in'] } }])
})

it('enforces the override policy, and no override can redirect a task or its password', () => {
  const accept = (worker: Props, props: Props) => () =>
    checkConnectorConfig(hostOf(worker), fileSink, { topics: 'a', ...props })
  const policy = (name: string): Props => ({ 'connector.client.config.override.policy': name })
  const sasl = { 'security.protocol': 'SASL_SSL', 'sasl.mechanism': 'SCRAM-SHA-512', 'ssl.key.password': 'k' }
  const [linger, login] = [{ 'producer.override.linger.ms': '5' }, { 'consumer.override.sasl.jaas.config': jaas('b') }]
  expect(accept({}, linger)()).toEqual([])
  expect(accept(policy('None'), linger)).toThrow("'None' policy")
  expect(accept({ ...sasl, ...policy('Principal') }, linger)).toThrow("'Principal' policy")
  expect(accept({ ...sasl, ...policy('Principal') }, login)()).toEqual([])
  expect(
    accept({ ...policy('Allowlist'), 'connector.client.config.override.allowlist': 'linger.ms' }, linger)(),
  ).toEqual([])
  expect(accept({}, login)).toThrow('to use SASL')
  for (const [name, value] of Object.entries({
    'bootstrap.servers': 'evil:9092',
    'security.protocol': 'SASL_PLAINTEXT',
    'sasl.mechanism': 'PLAIN',
    'ssl.key.password': 'k',
    'group.id': 'connect-cluster',
    'interceptor.classes': 'a.Masker',
  })) {
    const worker = { ...sasl, 'consumer.sasl.jaas.config': jaas('a') }
    expect(accept(worker, { [`consumer.override.${name}`]: value })).toThrow(name)
  }
})

it('a worker accepts a typical Apache Kafka file, and refuses settings that it would not honour', () => {
  const connection = { 'security.protocol': 'SASL_SSL', 'sasl.jaas.config': jaas('a'), 'ssl.truststore.location': 'ca' }
  const copies = Object.fromEntries(Object.entries(connection).map(([name, value]) => [`producer.${name}`, value]))
  const usual = { ...connection, ...copies, 'plugin.path': '/jars', 'key.converter.schemas.enable': 'false' }
  expect(checkWorkerConfig(hostOf(usual))).toEqual([])
  for (const name of ['rest.extension.classes', 'consumer.ssl.truststore.location', 'producer.acks']) {
    expect(() => checkWorkerConfig(hostOf({ ...usual, [name]: 'x' }))).toThrow(name.replace('producer.', ''))
  }
  const source = (worker: Props, props: Props) => () => checkConnectorConfig(hostOf(worker), fileSource, props)
  expect(source({}, { 'exactly.once.support': 'required' })).toThrow('exactly-once')
  expect(source({ 'topic.creation.enable': 'false' }, { 'topic.creation.default.partitions': '2' })).toThrow('Create')
  expect(source({}, { 'topic.creation.big.partitions': '2' })()).toEqual([
    expect.stringContaining('does not contain big'),
  ])
})

it.each([
  ['rest.extension.class', 'com.example.Auth', 'Did you mean rest.extension.classes?'],
  ['producer.security.protcol', 'SSL', 'Did you mean security.protocol?'],
  ['security.providers', 'com.example.Provider', 'does not support security.providers'],
  ['consumer.sasl.jaas.config', 'com.example.Vault required username=a password=b;', 'login module com.example.Vault'],
])('a worker does not ignore %s', (name, value, message) => {
  expect(() => checkWorkerConfig(hostOf({ 'security.protocol': 'SASL_SSL', [name]: value }))).toThrow(message)
})
