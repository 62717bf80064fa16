import { NodeClock } from '@ottla/io-node'
import { startKafka } from '@ottla/testing'
import { afterAll, expect, it, onTestFinished, vi } from 'vitest'
import { Kafka, string, topic } from './index.ts'
import { Kafka as KafkaJs } from './kafkajs.ts'

const brokers = ['127.0.0.1:1']
const kafka = new Kafka({ brokers, callTimeoutMs: 1, logger: 'error' })
afterAll(() => kafka.close())
const admin = kafka.admin()
const plain = { mechanism: 'plain', username: 'ann', password: 'secret' }
const noop = (): void => {}

const CALLS = {
  client: (options) => new Kafka({ brokers, ...options }),
  connect: (options) => new Kafka({ brokers, callTimeoutMs: 1000, logger: 'error', ...options }).admin().topics.list(),
  producer: (options) => kafka.producer(options),
  send: (options) => kafka.producer({ deliveryTimeoutMs: 1 }).send('a', { value: 'a' }, options),
  consumer: (options) => kafka.consumer(options),
  run: (options) => kafka.consumer().run(options),
  share: (options) => kafka.shareConsumer({ groupId: 'a', topics: ['a'], ...options }),
  shareRun: (options) => kafka.shareConsumer({ groupId: 'a', topics: ['a'] }).run(options as never),
  create: (options) => admin.topics.create('a', options),
  delete: (options) => admin.topics.delete('a', options),
  topic: (fields) => admin.topics.create({ name: 'a', ...fields }),
  acl: (fields) =>
    admin.acls.create({ resource: 'topic', name: 'a', principal: 'User:a', operation: 'read', ...fields }),
  aclFilter: (filter) => admin.acls.delete(filter),
} satisfies Record<string, (options: object) => unknown>

it.each<[keyof typeof CALLS, object, string]>([
  ['client', { ssl: true }, 'the client has no option `ssl`. Did you mean tls?'],
  ['client', { 'security.protocol': 'SASL_SSL' }, 'Did you mean tls?'],
  ['client', { 'sasl.password': 'secret' }, 'Did you mean sasl?'],
  ['client', { brokers: undefined, 'bootstrap.servers': 'a:1' }, 'Did you mean brokers?'],
  ['client', { worl: 1 }, 'The options are brokers, '],
  ['client', { constructor: 1 }, 'no option `constructor`'],
  ['client', { tls: 'true' }, '`tls` must be a boolean or an object (received a string)'],
  ['client', { tls: null }, 'received null'],
  ['client', { tls: Promise.resolve({}) }, 'received a promise'],
  ['client', { tls: { caFile: 'a' } }, 'Did you mean ca?'],
  ['client', { tls: { rejectUnauthorized: 0 } }, 'must be a boolean'],
  ['client', { sasl: 'ann:secret' }, '`sasl` must be an object'],
  ['client', { sasl: { ...plain, mechanism: 'PLAIN' } }, "must be one of 'plain', "],
  ['client', { sasl: { ...plain, password: undefined } }, '`password` must be a string'],
  ['client', { sasl: { ...plain, tls: true } }, '`sasl` has no option `tls`'],
  ['client', { sasl: { mechanism: 'oauthbearer', oauthBearerProvider: noop } }, 'Did you mean token?'],
  ['client', { registry: { url: 'https://a', tls: { serverName: 'a' } } }, 'Did you mean servername?'],
  ['client', { logger: { info: noop, child: noop } }, 'debug, info, warn and error'],
  ['client', { requestTimeoutMs: Number.NaN }, 'received NaN'],
  ['client', { brokers: ['a:1, SASL_SSL://b:1'], sasl: plain }, 'TLS is not enabled'],
  ['connect', { brokers: () => ['SSL://127.0.0.1:1'] }, 'TLS is not enabled'],
  ['producer', { linger: 1 }, 'Did you mean lingerMs?'],
  ['producer', { 'enable.idempotence': true }, 'Did you mean idempotent?'],
  ['producer', { acks: -1 }, "must be one of 'all', 1, 0"],
  ['send', { key: 'a' }, '`send` has no option `key`'],
  ['consumer', { 'group.id': 'a' }, 'Did you mean groupId?'],
  ['consumer', { fromBeginning: true }, 'Did you mean autoOffsetReset?'],
  ['consumer', { autoCommit: 'false' }, 'must be a boolean'],
  ['consumer', { isolationLevel: 'committed' }, "one of 'read_committed'"],
  ['run', { eachMessage: noop }, 'Did you mean eachRecord?'],
  ['run', { concurrency: 0 }, 'at least 1'],
  ['share', { maxPollRecords: 1 }, 'Did you mean maxRecords?'],
  ['shareRun', { eachMessage: noop }, 'Did you mean eachRecord?'],
  ['create', { validatOnly: true }, 'Did you mean validateOnly?'],
  ['create', { validateOnly: 'true' }, 'must be a boolean'],
  ['delete', { validateOnly: true }, 'no option `validateOnly`'],
  ['topic', { numPartitions: 3 }, 'Did you mean partitions?'],
  ['acl', { permissionType: 'deny' }, 'Did you mean permission?'],
  ['aclFilter', { principle: 'User:a' }, 'Did you mean principal?'],
  ['aclFilter', { principal: undefined }, '`principal` is undefined'],
])('%s refuses %o', async (call, options, message) => {
  const result = Promise.resolve(options).then<unknown>(CALLS[call])
  await expect(result).rejects.toThrow(message)
  await expect(result).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message: expect.not.stringContaining('secret') as string,
  })
})

it('treats an undefined option as absent', () => {
  expect(() => CALLS.producer({ lingerMs: undefined, other: undefined })).not.toThrow()
})

it('treats an undefined TLS option as absent', async () => {
  await expect(CALLS.connect({ callTimeoutMs: 200, tls: { checkServerIdentity: undefined } })).rejects.toMatchObject({
    name: 'KafkaError',
  })
})

it('refuses an unknown option that is a getter of a class', () => {
  class Config {
    readonly brokers = brokers
    get ssl(): boolean {
      return this.brokers.length > 0
    }
  }
  expect(() => new Kafka(new Config())).toThrow('Did you mean tls?')
})

it('applies the defaults of an ACL to undefined fields', async () => {
  const config = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
  }
  await using cluster = await startKafka({ config })
  await using client = new Kafka({ brokers: cluster.brokers })
  const absent: object = { pattern: undefined, host: undefined, permission: undefined }
  const acl = { resource: 'topic', name: 'a', principal: 'User:a', operation: 'read', ...absent } as const
  expect(await client.admin().acls.create(acl)).toMatchObject([{ pattern: 'literal', host: '*', permission: 'allow' }])
})

it('accepts a listener name that agrees with `tls`', async () => {
  await expect(CALLS.client({ brokers: ['SASL_SSL://a:1'], tls: true }).close()).resolves.toBeUndefined()
  await expect(CALLS.client({ brokers: ['PLAINTEXT://ssl:1'] }).close()).resolves.toBeUndefined()
})

it('derives a client from the options and network of a TLS client', async () => {
  await using parent = CALLS.client({ brokers: ['SSL://a:1'], tls: true })
  const { options, world } = parent.engine
  await expect(CALLS.client({ ...options, world }).close()).resolves.toBeUndefined()
})

it('a typed topic does not ignore a misplaced serde or setting', () => {
  const define = (serdes: object) => () => topic('a', serdes)
  expect(define({ valueSerde: string() })).toThrow('Did you mean value?')
  expect(define(string())).toThrow('Did you mean value?')
  expect(define({ configs: { 'retention.ms': -1 } })).toThrow('no option `configs`')
  expect(topic('b', topic('a')).name).toBe('b')
})

it('the KafkaJS replacement does not connect to a TLS address in plaintext', async () => {
  const client = new KafkaJs({ brokers: ['SASL_SSL://127.0.0.1:1'], logLevel: 0, retry: { retries: 0 } })
  await expect(client.admin().connect()).rejects.toThrow('TLS is not enabled')
})

it('checks the options of every admin call', async () => {
  type Method = (...args: object[]) => Promise<unknown> | AsyncGenerator
  const internal = [
    'untilCreated',
    'untilDeleted',
    'partitionsOf',
    'lagOf',
    'checkAbort',
    'describeLogDirs',
    'balancerStatusAt',
    'hidesTopics',
    'describeOpen',
    'constructor',
    'defaultAt',
    'listEnds',
    'listPurgeOffsets',
  ]
  const wrong = { timeout: 1 }
  for (const [area, api] of Object.entries(admin) as [string, Record<string, Method>][]) {
    for (const method of Object.getOwnPropertyNames(Object.getPrototypeOf(api))) {
      if (internal.includes(method)) continue
      const result = api[method]!(wrong, wrong, wrong, wrong)
      await expect('next' in result ? result.next() : result).rejects.toThrow(`\`${area}.${method}\` has no option`)
    }
  }
})

it.each<object>([
  { tls: true },
  { tls: {}, ssl: false },
  { SSL: true },
  { 'security.protocol': 'sasl_ssl' },
  { sasl: { ...plain, ssl: true } },
])('the KafkaJS replacement does not connect in plaintext with %o', (config) => {
  expect(() => new KafkaJs({ brokers, ...config })).toThrow('Did you mean ssl?')
})

it('the KafkaJS replacement accepts what KafkaJS ignores', async () => {
  await using cluster = await startKafka()
  const configs: object[] = [
    { sasl: null, ssl: null },
    { sasl: false, ssl: '' },
    { other: 1, tls: false },
    { sslEnabled: 'false', useTls: '0' },
    { ssl: false, sslCa: 'a' },
  ]
  for (const config of configs) {
    const client = new KafkaJs({ brokers: cluster.brokers, logLevel: 0, ...config }).admin()
    expect(await client.listTopics()).toEqual([])
    await client.disconnect()
  }
})

it('the KafkaJS replacement accepts numbers from the environment', async () => {
  await using cluster = await startKafka()
  const schedule = vi.spyOn(NodeClock.prototype, 'schedule')
  onTestFinished(() => schedule.mockRestore())
  const timeouts: object = { requestTimeout: '20000', connectionTimeout: '20000' }
  const client = new KafkaJs({ brokers: cluster.brokers, logLevel: 0, ...timeouts }).admin()
  await client.connect()
  // Added to the current time, a string would make a request time out at once.
  expect.soft(schedule.mock.calls.filter(([delayMs]) => !Number.isFinite(delayMs))).toEqual([])
  const topics = [{ topic: 'a', numPartitions: '3', replicationFactor: '1' }]
  await client.createTopics({ topics, validateOnly: null } as never)
  expect(await client.fetchTopicOffsets('a')).toHaveLength(3)
  await client.disconnect()
})
