import { startKafka } from '@ottla/testing'
import { afterAll, expect, it } from 'vitest'
import { Kafka } from './index.ts'
import { Kafka as KafkaJs } from './kafkajs.ts'

const brokers = ['127.0.0.1:1']
const kafka = new Kafka({ brokers, callTimeoutMs: 1, logger: 'error' })
afterAll(() => kafka.close())
const admin = kafka.admin()
const plain = { mechanism: 'plain', username: 'ann', password: 'secret' }
const noop = (): void => {}

const CALLS = {
  client: (options) => new Kafka({ brokers, ...options }),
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
  ['client', { logger: { info: noop, child: noop } }, 'need an adapter'],
  ['client', { requestTimeoutMs: Number.NaN }, 'received NaN'],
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

it('checks the options of every admin call', async () => {
  type Method = (...args: object[]) => Promise<unknown> | AsyncGenerator
  const internal = ['constructor', 'defaultAt', 'createWith', 'stored']
  const wrong = { timeout: 1 }
  for (const [area, api] of Object.entries(admin) as [string, Record<string, Method>][]) {
    for (const method of Object.getOwnPropertyNames(Object.getPrototypeOf(api))) {
      if (internal.includes(method)) continue
      const result = api[method]!(wrong, wrong, wrong, wrong)
      await expect('next' in result ? result.next() : result).rejects.toThrow(`\`${area}.${method}\` has no option`)
    }
  }
})

it.each<object>([{ tls: true }, { tls: {}, ssl: false }, { SSL: true }, { 'security.protocol': 'sasl_ssl' }])(
  'the KafkaJS replacement does not connect in plaintext with %o',
  (config) => {
    expect(() => new KafkaJs({ brokers, ...config })).toThrow('Did you mean ssl?')
  },
)

it('the KafkaJS replacement accepts what KafkaJS ignores', async () => {
  await using cluster = await startKafka()
  const configs: object[] = [
    { sasl: null, ssl: null },
    { sasl: false, ssl: '' },
    { other: 1, tls: false },
    { ssl: false, sslCa: 'a' },
  ]
  for (const config of configs) {
    const client = new KafkaJs({ brokers: cluster.brokers, logLevel: 0, ...config }).admin()
    expect(await client.listTopics()).toEqual([])
    await client.disconnect()
  }
})
