/** Readers skip bad records, so a valid record must never look like one. */
import { CpuQuotas, readFailureCause } from '@ottla/base'
import { topic } from '@ottla/client'
import { SimClock } from '@ottla/io-sim'
import { decodeValue, encodePrefix, hashPersonId, namedSchema, RecordDecoder, RegistryClient } from '@ottla/schema'
import { avro } from '@ottla/schema/serdes'
import { expect, it, onTestFinished, vi } from 'vitest'
import { encryption, SECRET, startBench } from './contracts.test-support.ts'
import { registryApp } from './http/app.ts'
import type { SchemaRecord } from './records.ts'
import { Registry } from './registry.ts'
import { parseSchemaRequest } from './requests.ts'
import { serveRegistry } from './served.test-support.ts'
import { State } from './state.ts'

const { broker, client, served, connect, declare, write, read, skip } = await startBench()

const person = avro({
  type: 'record',
  name: 'Person',
  fields: [{ name: 'email', type: 'string', 'confluent:tags': ['PII'] }],
})
const ADA = { email: SECRET }
const rules = (...domainRules: unknown[]) => ({ ruleSet: { domainRules } })
const framed = (id: number, text: string): Buffer =>
  Buffer.concat([encodePrefix({ id }, null), Buffer.of(2 * text.length), Buffer.from(text)])

it('a record that names the next schema id does not hide that schema', async () => {
  const { id } = await client.register('previous-value', 'AVRO', '"int"', true)
  const decoder = new RecordDecoder(new RegistryClient(served.url), { monotonic: () => 0 })
  const options = { topic: 'next', part: 'value', read: decodeValue, skipsBadRecords: true } as const
  const decode = () => decoder.decode(namedSchema(framed(id + 1, 'valid'), null)!, options)
  expect(await decode()).toMatchObject({ kind: 'lookup-failed' })
  await client.register('next-value', 'AVRO', '"string"', true)
  expect(await decode()).toMatchObject({ value: 'valid' })
})

it('a lookup does not inherit the miss of a request that began before it', async () => {
  const statuses = [404, 200]
  const request = async () => ({ status: statuses.shift()!, body: '{"schema":"\\"int\\""}' })
  const registry = new RegistryClient({ url: 'http://registry', request })
  const results = await Promise.allSettled([registry.byId(1), registry.byId(1), registry.byId(1)])
  expect(results.map(({ status }) => status)).toEqual(['rejected', 'fulfilled', 'fulfilled'])
})

it('a schema stops being foreign as soon as the subject has it', async () => {
  const reader = connect()
  Object.assign(reader.engine.options.registry!, { clock: { now: Date.now, monotonic: () => 0 } })
  await declare('staging', person, rules(encryption()))
  const probe = await write(connect(), 'staging', person, ADA)
  await expect(read(reader, 'live', person, probe)).rejects.toMatchObject({ code: 'FOREIGN_SCHEMA' })
  await declare('live', person, rules(encryption()))
  expect(await read(reader, 'live', person, await write(connect(), 'live', person, ADA))).toEqual(ADA)
})

it('a record that names the next key version does not hide that key', async () => {
  await declare('rotated', person, rules(encryption({}, { 'encrypt.dek.expiry.days': '1' })))
  const reader = connect()
  const writer = connect()
  const id = (await write(writer, 'rotated', person, ADA)).readInt32BE(1)
  const probe = framed(id, Buffer.of(0, 0, 0, 0, 2, 0).toString('base64'))
  await expect(read(reader, 'rotated', person, probe)).rejects.toThrow('version 2 of the data key')
  skip(writer, 2 * 86_400_000)
  expect(await read(reader, 'rotated', person, await write(writer, 'rotated', person, ADA))).toEqual(ADA)
})

it('a lagging replica catches up before it denies that a schema exists', async () => {
  const log: SchemaRecord[] = []
  const replica = (): Registry => {
    const state = new State()
    let applied = 0
    const catchUp = async (): Promise<void> => {
      for (const { key, value } of log.slice(applied)) state.apply(state.keyText(key), JSON.stringify(value), 0)
      applied = log.length
    }
    const append = (records: readonly SchemaRecord[]): Promise<void> => {
      log.push(...records)
      return catchUp()
    }
    return new Registry(state, { catchUp, append }, '_schemas')
  }
  const cpuQuotas = new CpuQuotas(new SimClock())
  const { id, guid } = await replica().register(
    't-value',
    parseSchemaRequest({ schema: '"int"' }),
    false,
    'any',
    cpuQuotas.of(''),
  )
  const rights = { mayRead: false, mayChange: false, rightsForTopics: async () => [{ mayRead: true }] }
  const versions = '/subjects/t-value/versions'
  const paths = [`/schemas/ids/${id}`, `/schemas/guids/${guid}`, `${versions}?deleted=true`, `${versions}/1`]
  for (const path of paths) {
    const app = registryApp(replica(), {} as never, async () => null, [], cpuQuotas)
    expect((await app.request(path, {}, { rights })).status, path).toBe(200)
  }
})

it('a registry without the subject or a wrong URL does not make records bad', async () => {
  const empty = await serveRegistry(broker.brokers, '_empty')
  onTestFinished(() => empty.close())
  await declare('any', person, {})
  const causeAt = (registry: string): Promise<unknown> =>
    read(connect(), 'unknown', avro('"string"', { registry }), framed(999, 'valid')).catch(readFailureCause)
  expect(await causeAt(empty.url)).toBe('outage')
  expect(await causeAt(`${served.url}/wrong`)).toBe('outage')
  expect(await causeAt(served.url)).toBe('outage')
  await declare('unknown', person, {})
  expect(await causeAt(served.url)).toBe('record')
})

it('a service skips an unknown schema only if the registry can decode other records of the topic', async () => {
  const { id } = await client.register('shop.Event', 'AVRO', '"string"', true)
  const { id: unrelatedId } = await client.register('shop.Count', 'AVRO', '"int"', true)
  const kafka = connect()
  await kafka.admin().topics.create({ name: 'events', partitions: 3 })
  const producer = kafka.producer()
  const decoder = new RecordDecoder(new RegistryClient(kafka.engine.options.registry!), { monotonic: () => 0 })
  const options = { topic: 'events', part: 'value', read: decodeValue, expectsSchema: true } as const
  const decode = () => decoder.decode(namedSchema(framed(999, 'valid'), null)!, options)
  // A wrong registry has other schemas under some of the topic's ids.
  for (let n = 0; n < 50; n++) {
    await producer.send('events', { partition: 2, value: framed(n % 2 === 0 ? 999 : unrelatedId, 'valid') })
  }
  expect(await decode()).toMatchObject({ error: { retriable: true } })
  await producer.send('events', { partition: 2, value: framed(id, 'valid') })
  skip(kafka, 60_000)
  expect(await decode()).toMatchObject({ error: { retriable: false } })
})

it('a consumer with retries waits for the registry, and dead-letters only the forged record of a copy', async () => {
  const kafka = connect()
  const { topics, offsets } = kafka.admin()
  await topics.create(['copy', 'copy.dlq'].map((name) => ({ name, partitions: 1 })))
  for (const value of [framed(999, 'forged'), await write(connect(), 'original', person, ADA)]) {
    await kafka.producer().send('copy', { value })
  }
  const log = vi.spyOn(kafka.engine.world.logger, 'log')
  served.failures = Infinity
  onTestFinished(() => void (served.failures = 0))
  await using consumer = kafka.consumer({
    groupId: 'copy',
    topics: [topic('copy', { value: person })],
    autoOffsetReset: 'earliest',
    retry: { deadLetterTopic: 'copy.dlq' },
  })
  const delivered = new Promise((eachRecord) => void consumer.run({ eachRecord }))
  const failures = () => log.mock.calls.filter((call) => JSON.stringify(call).includes('(503)'))
  await expect.poll(() => failures().length, { timeout: 20_000 }).toBeGreaterThan(1)
  expect(await offsets.list('copy.dlq', 'end')).toMatchObject([{ offset: 0 }])
  served.failures = 0
  expect(await delivered).toMatchObject({ value: ADA, attempt: 1 })
  expect(await offsets.list('copy.dlq', 'end')).toMatchObject([{ offset: 1 }])
})

it.each([
  ['ENCRYPT', {}],
  ['ENCRYPT_PERSON', { 'encrypt.person.field': 'id' }],
])('%s: a registry that has lost its keys makes records look neither bad nor erased', async (type, params) => {
  const fields = [
    { name: 'id', type: 'string' },
    { name: 'email', type: ['null', 'string'], 'confluent:tags': ['PII'] },
  ]
  const serde = avro(JSON.stringify({ type: 'record', name: 'Person', fields }))
  await declare(type, serde, rules(encryption({ type }, { ...params, 'encrypt.kek.name': type })))
  const bytes = await write(connect(), type, serde, { ...ADA, id: 'ada' })
  await client.call('DELETE', `/person-keys/v1/persons/${hashPersonId('ada')}`)
  for (const path of [`${type}/deks/${type}-value`, type]) {
    for (const query of ['', '?permanent=true']) await client.call('DELETE', `/dek-registry/v1/keks/${path}${query}`)
  }
  expect(await read(connect(), type, serde, bytes).catch(readFailureCause)).toBe('setup')
})

it('a share consumer spends no deliveries on an outage, and stops without its key', async () => {
  await declare('queue', person, rules(encryption()))
  const queue = topic('queue', { value: person })
  const kafka = connect()
  await kafka.producer().send(queue, { value: ADA })
  for (const name of ['patient', 'keyless']) {
    await kafka.admin().configs.change({ type: 'group', name }, { set: { 'share.auto.offset.reset': 'earliest' } })
  }
  served.failures = 2
  await using patient = connect().shareConsumer({ groupId: 'patient', topics: [queue] })
  expect(await new Promise((resolve) => void patient.run(resolve))).toMatchObject({ value: ADA, deliveryCount: 1 })
  await using keyless = connect({}).shareConsumer({ groupId: 'keyless', topics: [queue] })
  await expect(keyless.run(() => {})).rejects.toThrow('LOCAL_SECRET')
})

it.each(['defaultRuleSet', 'overrideRuleSet'])('%s cannot bypass the validation of rules', async (name) => {
  const change = client.call('PUT', '/config/malformed-value', { [name]: rules(null).ruleSet })
  await expect(change).rejects.toMatchObject({ status: 422 })
})

it("a handler's error does not put a decrypted value into dead letters or the log", async () => {
  await declare('handled', person, rules(encryption()))
  const kafka = connect()
  const log = vi.spyOn(kafka.engine.world.logger, 'log')
  const handled = topic('handled', { value: person })
  await kafka.admin().topics.create(['handled', 'dead'].map((name) => ({ name, partitions: 1 })))
  await kafka.producer().send(handled, { value: ADA })
  const retry = { delaysMs: [1], deadLetterTopic: 'dead' }
  await using consumer = kafka.consumer({ groupId: 'g', topics: [handled], autoOffsetReset: 'earliest', retry })
  void consumer.run({ eachRecord: ({ value }) => void BigInt(value!.email) })
  for await (const { headers } of kafka.consumer({ topics: ['dead'], autoOffsetReset: 'earliest' })) {
    const text = Object.values(headers).map(String).join()
    expect(text + JSON.stringify(log.mock.calls)).not.toContain(SECRET)
    expect(text).toContain('SyntaxError')
    break
  }
})
