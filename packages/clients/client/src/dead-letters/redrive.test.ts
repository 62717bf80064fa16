import { silentLogger } from '@ottla/base'
import { type RunningKafka, startKafka } from '@ottla/testing'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { type ConsumerRecord, Kafka, type NewAcl, NonRetriableError, type RetryOptions } from '../index.ts'
import { Transaction } from '../producer/transaction.ts'
import { isLedger } from './is-ledger.ts'

const WAIT = { timeout: 50_000, interval: 10 }
let server: RunningKafka
let kafka: Kafka
const connect = (): Kafka => new Kafka({ brokers: server.brokers, logger: silentLogger })

beforeAll(async () => {
  server = await startKafka()
  kafka = connect()
})
afterAll(async () => {
  await kafka.close()
  await server.stop()
})

/** Runs a group that fails while `fail` returns an error. `seen` has the value and the attempt of each call. */
function group(groupId: string, topic: string, retry: RetryOptions, fail: (record: ConsumerRecord) => Error | null) {
  const seen: string[] = []
  const consumer = kafka.consumer({ groupId, topics: [topic], autoOffsetReset: 'earliest', retry })
  const done = consumer.run((record) => {
    seen.push(`${String(record.value)}#${record.attempt}`)
    const error = fail(record)
    if (error !== null) throw error
  })
  onTestFinished(async () => {
    await consumer.close()
    await done
  })
  return seen
}

async function valuesOf(topic: string): Promise<string[]> {
  const values: string[] = []
  for await (const { value } of kafka.admin().deadLetters.read(topic)) values.push(String(value))
  return values
}

async function forge(topic: string, values: readonly string[], groupId: string | null, origin: string): Promise<void> {
  const place = { '__dlq.errors.topic': origin, '__dlq.errors.partition': '0', '__dlq.errors.offset': '0' }
  const headers = groupId === null ? { '__connect.errors.topic': origin } : { ...place, '__dlq.errors.group': groupId }
  await kafka.producer().sendBatch(
    topic,
    values.map((value) => ({ value, headers })),
  )
}

it('redrives only to the group that failed, once, and again after a new failure', async () => {
  await server.createTopics({ name: 'orders', partitions: 1 }, { name: 'failed', partitions: 1 })
  const { deadLetters } = kafka.admin()
  const blocked = new NonRetriableError('blocked')
  const retry = { attempts: 3, delaysMs: [3_600_000], deadLetterTopic: 'failed' }
  const billing = group('billing', 'orders', retry, ({ value, attempt }) =>
    String(value) === 'b' && attempt < 3 ? blocked : null,
  )
  const shipping = group('shipping', 'orders', { attempts: 2, deadLetterTopic: 'failed' }, ({ value, attempt }) =>
    String(value) === 'a' && attempt < 3 ? new Error('no address') : null,
  )
  await kafka.producer().sendBatch('orders', [{ value: 'a' }, { value: 'b' }])
  await expect.poll(async () => (await valuesOf('failed')).sort(), WAIT).toEqual(['a', 'b'])
  expect(await deadLetters.topics()).toContain('failed')
  expect(await deadLetters.groupsOf('orders')).toEqual(['billing', 'shipping'])

  expect((await deadLetters.redrive('failed', { group: 'shipping' })).targets).toEqual([
    { topic: 'shipping.retry.0', group: 'shipping', records: 1 },
  ])
  expect(await deadLetters.redrive('failed')).toMatchObject({ redriven: 1, skipped: [] })
  await expect.poll(() => valuesOf('failed'), WAIT).toHaveLength(3)
  expect(await deadLetters.redrive('failed')).toMatchObject({ redriven: 1 })
  expect(await deadLetters.redrive('failed')).toMatchObject({ redriven: 0 })
  await expect.poll(() => billing, WAIT).toEqual(['a#1', 'b#1', 'b#2', 'b#3'])
  await expect.poll(() => shipping, WAIT).toEqual(['a#1', 'a#2', 'b#1', 'a#3'])
  expect(await valuesOf('orders')).toEqual(['a', 'b'])
  const sorted = (await deadLetters.summarize('failed')).sort((a, b) => b.redriven - a.redriven)
  expect(sorted).toMatchObject([
    { group: 'billing', origin: 'orders', reason: 'blocked', waiting: 0, redriven: 2 },
    { group: 'shipping', waiting: 0, redriven: 1 },
  ])
})

it('delivers each record once after a killed redrive and two overlapping ones, to a group that starts later', async () => {
  await server.createTopics(...['jobs', 'jobs.dlq', 'workers.retry.0'].map((name) => ({ name, partitions: 1 })))
  const values = Array.from({ length: 1200 }, (_, n) => String(n))
  await forge('jobs.dlq', values, 'workers', 'jobs')
  const killed = connect()
  // oxlint-disable-next-line typescript/unbound-method
  const { commit } = Transaction.prototype
  const spy = vi.spyOn(Transaction.prototype, 'commit').mockImplementationOnce(commit)
  spy.mockImplementationOnce(() => {
    killed.engine.close()
    throw new Error('killed')
  })
  await expect(killed.admin().deadLetters.redrive('jobs.dlq')).rejects.toThrow('killed')
  spy.mockRestore()
  await using other = connect()
  const results = await Promise.all([kafka, other].map((one) => one.admin().deadLetters.redrive('jobs.dlq')))
  expect(results[0]!.redriven + results[1]!.redriven).toBe(700)
  await forge('jobs.dlq', ['last'], 'workers', 'jobs')
  await kafka.admin().deadLetters.redrive('jobs.dlq')
  const seen: string[] = []
  await using consumer = kafka.consumer({
    groupId: 'workers',
    topics: ['jobs'],
    retry: { deadLetterTopic: 'jobs.dlq' },
  })
  for await (const { value } of consumer) {
    if (String(value) === 'last') break
    seen.push(String(value))
  }
  expect(seen).toEqual(values)
})

it('lets no header choose a topic, or reach the handler of another group', async () => {
  await server.createTopics(...['pay', 'pay.dlq', 'open.dlq'].map((name) => ({ name, partitions: 1 })))
  const { deadLetters, topics } = kafka.admin()
  const seen = group('payers', 'pay', { deadLetterTopic: 'pay.dlq' }, () => null)
  await kafka.producer().send('pay', { value: 'real' })
  await expect.poll(() => seen, WAIT).toEqual(['real#1'])
  await forge('open.dlq', ['no such group'], 'nobody', 'pay')
  await forge('open.dlq', ['connect'], null, 'pay')
  await forge('open.dlq', ['other origin'], null, '_schemas')
  await forge('open.dlq', ['other group'], 'payers', 'pay')
  await forge('pay.dlq', ['other topic'], 'payers', 'secrets')
  expect((await deadLetters.redrive('open.dlq')).skipped).toEqual([
    { reason: expect.stringContaining('"nobody.retry.0" is missing') as string, records: 1 },
    { reason: expect.stringContaining('They name no group') as string, records: 2 },
  ])
  await deadLetters.redrive('pay.dlq', { filter: ({ origin }) => origin === 'secrets' })
  await expect.poll(() => valuesOf('pay.dlq'), WAIT).toEqual(['other topic', 'other group', 'other topic'])
  expect(seen).toEqual(['real#1'])
  expect(await deadLetters.redrive('open.dlq', { toOriginal: 'pay' })).toMatchObject({
    redriven: 2,
    skipped: [{ records: 1 }],
  })
  expect(await valuesOf('pay')).toEqual(['real', 'no such group', 'connect'])
  expect((await topics.list()).map(({ name }) => name).filter((name) => /nobody|schemas|secrets/.test(name))).toEqual(
    [],
  )
})

it('discards what was redriven when the dead letter topic is recreated', async () => {
  const { deadLetters, topics } = kafka.admin()
  await topics.create('again')
  for (const value of ['old', 'new']) {
    await topics.create('again.dlq')
    await forge('again.dlq', [value], null, 'again')
    expect(await deadLetters.redrive('again.dlq', { toOriginal: 'again' })).toMatchObject({ redriven: 1 })
    await topics.delete('again.dlq')
  }
})

it('needs only the documented ACLs, on three brokers that create no topics', async () => {
  const config = {
    listeners: 'SASL_PLAINTEXT://127.0.0.1:0',
    'sasl.enabled.mechanisms': 'PLAIN',
    'listener.name.sasl_plaintext.plain.sasl.jaas.config':
      'org.apache.kafka.common.security.plain.PlainLoginModule required user_root="x" user_app="x" user_operator="x";',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:root',
    'auto.create.topics.enable': 'false',
  }
  await using cluster = await startKafka({ brokers: 3, config, topics: ['orders', 'pay.dead'] })
  const clientOf = (username: string): Kafka =>
    new Kafka({ brokers: cluster.brokers, sasl: { mechanism: 'plain', username, password: 'x' }, logger: silentLogger })
  await using root = clientOf('root')
  await using app = clientOf('app')
  await using operator = clientOf('operator')
  const allow = (
    user: string,
    what: Pick<NewAcl, 'resource' | 'name' | 'pattern'>,
    ...operations: NewAcl['operation'][]
  ) => operations.map((operation) => ({ ...what, operation, principal: `User:${user}` }))
  const acls = [
    ...allow('app', { resource: 'topic', name: 'orders' }, 'read'),
    ...allow('app', { resource: 'group', name: 'pay' }, 'read'),
    ...allow('app', { resource: 'topic', name: 'pay.dead' }, 'write'),
    ...allow('app', { resource: 'topic', name: 'pay.retry.', pattern: 'prefixed' }, 'read', 'write', 'create'),
    ...allow('operator', { resource: 'topic', name: 'pay.dead', pattern: 'prefixed' }, 'read'),
    ...allow('operator', { resource: 'topic', name: 'pay.dead.redriven' }, 'write', 'create'),
    ...allow('operator', { resource: 'transactional-id', name: 'pay.dead.redriven' }, 'write'),
    ...allow('operator', { resource: 'topic', name: 'pay.retry.0' }, 'write'),
  ]
  await root.admin().acls.create(acls)
  // All brokers must know the ACLs.
  await cluster.createTopics('later')
  await root.producer().send('orders', { value: 'a' })
  const attempts: number[] = []
  const consumer = app.consumer({
    groupId: 'pay',
    topics: ['orders'],
    autoOffsetReset: 'earliest',
    retry: { deadLetterTopic: 'pay.dead' },
  })
  const done = consumer.run(({ attempt }) => {
    if (attempts.push(attempt) === 1) throw new Error('no')
  })
  const { deadLetters } = operator.admin()
  await expect.poll(() => deadLetters.summarize('pay.dead'), WAIT).toMatchObject([{ waiting: 1 }])
  expect(await deadLetters.topics()).toEqual(['pay.dead'])
  expect(await deadLetters.redrive('pay.dead')).toMatchObject({ redriven: 1 })
  expect(await deadLetters.redrive('pay.dead')).toMatchObject({ redriven: 0 })
  await expect.poll(() => attempts, WAIT).toEqual([1, 2])
  await consumer.close()
  await done
})

it.each([999, 1000])('uses a ledger only if a failover would recognize it (%i foreign records)', async (count) => {
  const [topic, ledger] = [`crowded${count}`, `crowded${count}.redriven`]
  await kafka.admin().topics.create([topic, ledger, `${topic}.retry.0`].map((name) => ({ name, partitions: 1 })))
  await forge(topic, ['a'], topic, 'orders')
  await kafka.producer().sendBatch(
    ledger,
    Array.from({ length: count }, (_, at) => ({ key: `k${at}`, value: '' })),
  )
  const redrive = kafka.admin().deadLetters.redrive(topic)
  if (count === 999) expect(await redrive).toMatchObject({ redriven: 1 })
  else await expect(redrive).rejects.toThrow('is not a valid redrive entry')
  expect(await isLedger(kafka.engine, ledger)).toBe(count === 999)
})

it('does not redrive forged dead letters into a control topic', async () => {
  await server.createTopics({ name: 'connect-configs', partitions: 1 }, { name: 'hostile.dlq', partitions: 1 })
  await forge('hostile.dlq', ['connector'], null, 'connect-configs')
  const { deadLetters, offsets } = kafka.admin()
  await expect(deadLetters.redrive('hostile.dlq', { toOriginal: 'connect-configs' })).rejects.toThrow('control topic')
  expect(await offsets.ranges('connect-configs')).toMatchObject([{ to: 0 }])
})

it('redrives a dead letter that fits only when it is compressed', async () => {
  await server.createTopics('large', 'large.dead')
  await kafka.producer({ compression: 'gzip' }).send('large', { value: 'x'.repeat(2_000_000) })
  group('large', 'large', { deadLetterTopic: 'large.dead' }, ({ attempt }) =>
    attempt === 1 ? new Error('down') : null,
  )
  await expect.poll(async () => (await valuesOf('large.dead')).length, WAIT).toBe(1)
  expect(await kafka.admin().deadLetters.redrive('large.dead')).toMatchObject({ redriven: 1 })
})
