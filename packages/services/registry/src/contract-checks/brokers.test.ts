import { Kafka } from '@ottla/client'
import { headerName, namedSchema, RegistryClient, toFramedValue } from '@ottla/schema'
import { avro } from '@ottla/schema/serdes'
import { startKafka } from '@ottla/testing'
import { afterAll, expect, it, vi } from 'vitest'
import { condition, encryption, KMS, SECRET } from '../contracts.test-support.ts'
import { serveRegistry } from '../served.test-support.ts'

const WAIT = { timeout: 60_000, interval: 20 }
const server = await startKafka({ brokers: 3, topics: [{ name: 'people', partitions: 3 }] })
const served = await serveRegistry(server.brokers)
const registry = new RegistryClient(served.url)
const kafka = new Kafka({ brokers: server.brokers, logger: 'error', registry: { url: served.url, kms: KMS } })
const producer = kafka.producer()
afterAll(async () => {
  await kafka.close()
  await served.close()
  await server.stop()
})

const PERSON = { type: 'object', properties: { age: { type: 'integer' }, email: { type: ['string', 'null'] } } }
const ADULT = condition('message.age >= 18', { name: 'adult' })
const TAGS = { '$.email': ['PII'] }

async function declare(topic: string, ruleSet: object, tags = {}, level = 'value', to = registry): Promise<number> {
  const metadata = { tags, properties: { 'ottla.enforce': level } }
  const body = { schemaType: 'JSON', schema: JSON.stringify(PERSON), metadata, ruleSet }
  return (await to.request('registered', 'POST', `/subjects/${topic}-value/versions`, body)).id
}

/** As a client that knows no rules sends it. */
const raw = (id: number, value: object): Buffer =>
  Buffer.concat([Buffer.of(0, 0, 0, 0, id), Buffer.from(JSON.stringify(value))])

const send = (topic: string, id: number, value: object, partition = 0): Promise<unknown> =>
  producer.send(topic, { value: raw(id, value), partition })

/** A new rule reaches the brokers after a moment. */
async function refused(reason: string, ...record: Parameters<typeof send>): Promise<void> {
  await vi.waitFor(async () => {
    const error = (await send(...record).catch((one: unknown) => one)) as Error
    expect(error).toMatchObject({ code: 'INVALID_RECORD', message: expect.stringContaining(reason) as string })
    expect(error.message).not.toContain('secret')
  }, WAIT)
}

it('each broker refuses a record that breaks a condition, whichever schema id it has', async () => {
  const old = await declare('people', {})
  const lenient = await declare('people', { domainRules: [{ ...ADULT, onFailure: 'NONE' }] })
  const foreign = await declare('others', { domainRules: [] }, {}, 'off')
  const id = await declare('people', { domainRules: [ADULT] })
  for (const partition of [0, 1, 2]) {
    await refused('with version 3 of people-value: the rule "adult" is violated', 'people', id, { age: 3 }, partition)
    await send('people', id, { age: 18 }, partition)
  }
  for (const other of [old, lenient]) await refused('lacks the rule "adult"', 'people', other, { age: 3 })
  await refused('is not registered for people-value', 'people', foreign, { age: 3 })
})

it('an older version needs the tags of a condition, and the conditions from before a migration', async () => {
  const domainRules = [condition('value.isEmail()', { type: 'CEL_FIELD', tags: ['PII'] })]
  const untagged = await declare('mails', { domainRules })
  const tagged = await declare('mails', { domainRules }, TAGS)
  await refused('lacks the tag on $.email', 'mails', untagged, { email: 'secret' })
  const migrationRules = [{ name: 'up', mode: 'UPGRADE', type: 'JSONATA', expr: '$' }]
  const migrated = await declare('mails', { migrationRules })
  await declare('mails', { migrationRules, domainRules: [ADULT] })
  await refused('lacks the rule "adult"', 'mails', migrated, { age: 3 })
  await refused('lacks the tag on $.email', 'mails', untagged, { email: 'secret' })
  await refused('"check" is violated by $.email', 'mails', tagged, { email: 'secret' })
  await send('mails', tagged, { email: SECRET, age: 3 })
})

it('no error shows a value, and a slow or unknown rule refuses the record', async () => {
  const ruled = (rule: object): Promise<number> => declare('odd', { domainRules: [rule] })
  await refused('"check" failed', 'odd', await ruled(condition('int(message.email) > 0')), { email: SECRET })
  const slow = condition(`[1]${'.map(a, [a, a])'.repeat(60)}.all(a, a == a)`)
  await refused('exceeded the work limit', 'odd', await ruled(slow), {})
  await refused('WASM', 'odd', await ruled(condition('true', { type: 'WASM' })), {})
})

it.each([
  ['search', 'message.a.lastIndexOf(message.b) < 0', { a: 'a'.repeat(600_000), b: `${'a'.repeat(300_000)}b` }],
  ['allocation', 'size(message.a.replace("€", message.b)) > 0', { a: '€'.repeat(80), b: '€'.repeat(300_000) }],
])('refuses only the record that makes a rule expensive: %s', async (topic, expr, hostile) => {
  const id = await declare(topic, { domainRules: [condition(expr)] })
  await refused('"check" failed', topic, id, {})
  await expect(send(topic, id, hostile)).rejects.toThrow('work limit, because')
  await send(topic, id, { a: 'a', b: 'b' })
})

it('refuses headers that name two schemas, because clients do not agree which one counts', async () => {
  const [id, foreign] = [await declare('twice', { domainRules: [ADULT] }), 99]
  await refused('"adult" is violated', 'twice', id, { age: 3 })
  const withHeaders = (...ids: number[]): Promise<unknown> =>
    producer.send('twice', {
      value: '{"age":18}',
      headers: { __value_schema_id: ids.map((one) => Buffer.of(0, 0, 0, 0, one)) },
    })
  await expect(withHeaders(foreign, id)).rejects.toThrow('conflicting __value_schema_id headers')
  await withHeaders(id, id)
  for await (const { value, headers } of kafka.consumer({ topics: ['twice'], autoOffsetReset: 'earliest' })) {
    const named = namedSchema(value!, headers[headerName('value')])
    const found = named && toFramedValue(named, await registry.schema(named.frame.schema))
    if (value![0] === 0) continue
    expect(String(found?.data)).toBe('{"age":18}')
    break
  }
})

it.each([
  ['gcm', { domainRules: [ADULT, encryption()] }],
  ['siv', { domainRules: [encryption({}, { 'encrypt.dek.algorithm': 'AES256_SIV', 'encrypt.dek.expiry.days': '1' })] }],
  ['person', { domainRules: [encryption({ type: 'ENCRYPT_PERSON' }, { 'encrypt.person.field': 'age' })] }],
  ['payload', { domainRules: [ADULT], encodingRules: [encryption({ type: 'ENCRYPT_PAYLOAD', tags: [] })] }],
])('accepts what a writer encrypts, and no plain value: %s', async (topic, ruleSet) => {
  const email = { name: 'email', type: ['null', 'string'], 'confluent:tags': ['PII'] }
  const serde = avro({ type: 'record', name: 'P', fields: [{ name: 'age', type: 'int' }, email] } as object)
  const body = { schema: serde.definition.text, metadata: { properties: { 'ottla.enforce': 'value' } }, ruleSet }
  const { id } = await registry.request('registered', 'POST', `/subjects/${topic}-value/versions`, body)
  const plain = Buffer.concat([Buffer.of(0, 0, 0, 0, id, 72, 2, 2 * SECRET.length), Buffer.from(SECRET)])
  await vi.waitFor(
    () => expect(producer.send(topic, { value: plain })).rejects.toThrow(/"hide" is violated: .* is not encrypted/),
    WAIT,
  )
  const context = { topic, part: 'value', registry: kafka.engine.options.registry } as const
  for (const one of [SECRET, '', null]) {
    await producer.send(topic, { value: await serde.serialize({ age: 36, email: one } as never, context) })
  }
})

it('without the rules, a broker refuses only the records of topics that had a check, until it has them', {
  tags: 'long',
}, async () => {
  await using cluster = await startKafka({ brokers: 3 })
  await using client = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  await client
    .admin()
    .topics.create([
      { name: '_schemas', assignments: [[3]], configs: { 'cleanup.policy': 'compact' } },
      ...['people', 'free'].map((name) => ({ name, assignments: [[1]] })),
    ])
  const other = await serveRegistry(cluster.brokers)
  const id = await declare('people', { domainRules: [ADULT] }, {}, 'value', new RegistryClient(other.url))
  await other.close()
  const write = (topic: string): Promise<unknown> => client.producer().send(topic, { value: raw(id, { age: 3 }) })
  await vi.waitFor(() => expect(write('people')).rejects.toThrow('adult'), WAIT)
  for (const broker of [3, 1]) await cluster.broker(broker).stop()
  await cluster.broker(1).start()
  const waiting = write('people').catch((error: unknown) => error)
  await write('free')
  await cluster.broker(3).start()
  expect(await waiting).toMatchObject({ code: 'INVALID_RECORD' })
})

it('the schemas of another subject neither disable enforcement nor displace older versions', {
  tags: 'long',
}, async () => {
  const sizes = [...Array<number>(7).fill(800_000), ...Array.from({ length: 23 }, (_, n) => 400_000 >> n)]
  for (const [n, size] of sizes.entries()) {
    const metadata = { properties: { 'ottla.enforce': 'off', n: n + ','.repeat(size) } }
    await registry.call('POST', '/subjects/scratch-value/versions', { schema: '"string"', metadata })
  }
  const older = await declare('payments', {}, {}, 'off')
  const id = await declare('payments', {})
  await refused('is not registered for payments-value', 'payments', 250, {})
  for (const one of [older, id]) await send('payments', one, {})
})

it('deleting or recreating the schema topic does not end enforcement', { tags: 'long' }, async () => {
  await using cluster = await startKafka()
  await using client = new Kafka({ brokers: cluster.brokers, logger: 'error' })
  const enforce = async (topic: string, level: string): Promise<void> => {
    const other = await serveRegistry(cluster.brokers)
    await declare(topic, {}, {}, level, new RegistryClient(other.url))
    await other.close()
  }
  const write = (topic: string): Promise<unknown> => client.producer().send(topic, { value: 'no schema' })
  await enforce('people', 'id')
  await vi.waitFor(() => expect(write('people')).rejects.toThrow('rejected'), WAIT)
  await client.admin().topics.delete(['_schemas'])
  await vi.waitFor(() => expect(write('people')).rejects.toThrow('was deleted'), WAIT)
  await write('free')
  await enforce('others', 'id')
  await cluster.broker(1).stop()
  await cluster.broker(1).start()
  await expect(write('people')).rejects.toThrow('was deleted')
  await enforce('people', 'off')
  await write('people')
})
