import { createCipheriv } from 'node:crypto'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { type ConsumerRecord, Kafka, json as plainJson, string, topic } from '@ottla/client'
import { hashPersonId, RegistryClient } from '@ottla/schema'
import { avro, json, protobuf } from '@ottla/schema/serdes'
import { KafkaStreams, type KStream, keyValueStore, StreamsBuilder, untilTimeLimit } from '@ottla/streams'
import { startKafka } from '@ottla/testing'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { condition, encryption, SECRET, startBench } from './contracts.test-support.ts'
import { serveRegistry } from './served.test-support.ts'

const { broker, client, served, connect, declare, write, read, skip } = await startBench()
const kafka = connect()

type AnySerde = ReturnType<typeof avro<string>>
const record = (...fields: object[]): AnySerde => avro(JSON.stringify({ type: 'record', name: 'Person', fields }))
const tagged = (type: unknown): object => ({ name: 'email', type, 'confluent:tags': ['PII'] })
const person = record({ name: 'id', type: 'string' }, tagged(['null', 'string']))
const ADA = { id: 'ada-1815', email: SECRET }
const rules = (...domainRules: object[]): object => ({ ruleSet: { domainRules } })

async function recordsOf(name: string, count: number, from = kafka): Promise<ConsumerRecord[]> {
  const all: ConsumerRecord[] = []
  for await (const one of from.consumer({ topics: [name], autoOffsetReset: 'earliest' })) {
    if (all.push(one) === count) break
  }
  return all
}

it.each(['AES256_GCM', 'AES128_GCM', 'AES256_SIV'])('%s', async (algorithm) => {
  await declare(algorithm, person, rules(encryption({}, { 'encrypt.dek.algorithm': algorithm })))
  const [one, other] = await Promise.all([connect(), connect()].map((own) => write(own, algorithm, person, ADA)))
  expect([one!.includes(SECRET), one!.equals(other!)]).toEqual([false, algorithm === 'AES256_SIV'])
  for (const bytes of [one!, other!]) expect(await read(kafka, algorithm, person, bytes)).toEqual(ADA)
  const asKey = avro(person.definition.text, { registry: served.url, subject: `${algorithm}-value` })
  vi.stubEnv('LOCAL_SECRET', 'for tests')
  onTestFinished(() => void vi.unstubAllEnvs())
  const key = await Promise.resolve(asKey.serialize(ADA, { topic: algorithm, part: 'key' })).catch(String)
  expect(key).toEqual(algorithm === 'AES256_SIV' ? one : expect.stringContaining('equal record keys'))
})

it('refuses to write a renamed field until it has its tag again, but lets a field be dropped', async () => {
  const columns = (...names: string[]): AnySerde => record(...names.map((name) => ({ name, type: 'string' })))
  const tags = { '**.email': ['PII'], '**.phone': ['PII'] }
  for (const name of ['renamed', 'dropped']) {
    await client.call('PUT', `/config/${name}-value`, { compatibility: 'NONE' })
    await declare(name, columns('email', 'phone'), { ...rules(encryption()), metadata: { tags } })
  }
  const writeRenamed = (): Promise<Buffer> =>
    write(connect(), 'renamed', columns('address', 'phone'), { address: SECRET, phone: '1' })
  // The second attempt finds the version that the first has registered.
  for (let attempt = 0; attempt < 2; attempt++) await expect(writeRenamed()).rejects.toThrow('Person.address')
  await declare('renamed', columns('address', 'phone'), { metadata: { tags: { ...tags, '**.address': ['PII'] } } })
  expect((await writeRenamed()).includes(SECRET)).toBe(false)

  await write(connect(), 'dropped', columns('phone'), { phone: '1' })
  const extended = await write(connect(), 'dropped', columns('phone', 'note'), { phone: SECRET, note: 'plain' })
  expect([extended.includes(SECRET), extended.includes('plain')]).toEqual([false, true])
})

it('finds tags in unions, lists, maps and nested records', async () => {
  const inner = { type: 'record', name: 'Inner', fields: [{ name: 'raw', type: 'bytes' }] }
  const serde = record(tagged({ type: 'map', values: { type: 'array', items: ['null', 'string'] } }), {
    name: 'one',
    type: ['null', inner, { type: 'map', values: 'Inner' }],
  })
  await declare('deep', serde, { ...rules(encryption()), metadata: { tags: { '**.r?w': ['PII'] } } })
  const value = { email: { work: [SECRET, null] }, one: { map: { a: { raw: Buffer.from(SECRET) } } } }
  const bytes = await write(kafka, 'deep', serde, value)
  expect([bytes.includes(SECRET), await read(kafka, 'deep', serde, bytes)]).toEqual([false, value])
})

it.each([
  [
    'decimal',
    record(tagged({ type: 'bytes', logicalType: 'decimal', precision: 4 })),
    [encryption()],
    'Person.email (decimal)',
  ],
  ['record', record(tagged({ type: 'record', name: 'In', fields: [] })), [encryption()], 'Tag its fields'],
  ['typo', person, [encryption({ tags: ['PI'] })], 'no field has the tag PI'],
  ['twice', person, [encryption(), encryption({ name: 'again' })], 'has the same type and tags as "hide"'],
  [
    'required',
    record(tagged('string')),
    [encryption({ type: 'ENCRYPT_PERSON' }, { 'encrypt.person.field': 'id' })],
    'Allow null',
  ],
])('refuses a contract that would not protect a field: %s', async (name, serde, given, reason) => {
  await declare(name, serde, rules(...given))
  const value = { decimal: { email: 1 }, record: { email: {} }, required: { email: '' } }[name] ?? ADA
  await expect(write(kafka, name, serde, value)).rejects.toThrow(reason)
})

it('fails without the key whatever onFailure says, and lets a reader go on if it says so', async () => {
  await declare('keyless', person, rules(encryption({ onFailure: 'NONE' })))
  await expect(write(connect({}), 'keyless', person, ADA)).rejects.toThrow('LOCAL_SECRET')
  const seen = (await read(connect({}), 'keyless', person, await write(kafka, 'keyless', person, ADA))) as typeof ADA
  expect(seen.email).toMatch(/^[\w+/=]{60,}$/)
  await expect(write(connect({ LOCAL_SECRET: 'other' }), 'keyless', person, ADA)).rejects.toThrow(
    'a different LOCAL_SECRET',
  )
})

it('rotates the data key, and reads old records until their key is deleted permanently', async () => {
  await declare('rotated', person, rules(encryption({}, { 'encrypt.dek.expiry.days': '1' })))
  const own = connect()
  const old = await write(own, 'rotated', person, ADA)
  const dek = '/dek-registry/v1/keks/main/deks/rotated-value/versions'
  skip(own, 2 * 86_400_000)
  const fresh = await write(own, 'rotated', person, ADA)
  expect(await client.call('GET', dek)).toEqual([1, 2])
  const remove = async (query: string): Promise<number> =>
    (await fetch(`${served.url}${dek}/1${query}`, { method: 'DELETE' })).status
  expect([await remove('?permanent=true'), await remove('')]).toEqual([404, 204])
  expect(await read(connect(), 'rotated', person, old)).toEqual(ADA)
  await remove('?permanent=true')
  await expect(read(connect(), 'rotated', person, old)).rejects.toThrow('version 1 of the data key')
  expect(await read(connect(), 'rotated', person, fresh)).toEqual(ADA)
})

it('sends credentials to no host that a schema names', async () => {
  let requests = 0
  const server = createServer(
    (_request, response) => void response.writeHead(307, { location: `/${++requests}` }).end(),
  )
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void server.close())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  const cases = [
    ['hcvault', `${url}/transit/keys/a`, 'http://127.0.0.1:1', 'only sent to VAULT_ADDR'],
    ['hcvault', `${url}/transit/../sys/keys/a`, url, 'must have the form'],
    ['aws-kms', 'arn:aws:kms:s3:123456789012:key/a', url, 'must have the form'],
    ['aws-kms', 'arn:aws:kms:evil.example/:123456789012:key/a', url, 'must have the form'],
    ['hcvault', `${url}/transit/keys/a`, url, '(307)'],
  ] as const
  for (const [at, [type, id, address, reason]] of cases.entries()) {
    await declare(
      `kms${at}`,
      person,
      rules(encryption({}, { 'encrypt.kek.name': `k${at}`, 'encrypt.kms.type': type, 'encrypt.kms.key.id': id })),
    )
    await expect(write(connect({ VAULT_ADDR: address, VAULT_TOKEN: 't' }), `kms${at}`, person, ADA)).rejects.toThrow(
      reason,
    )
  }
  expect(requests).toBe(1)
})

it("keeps the ciphertext in a consumer's retries and dead letters, and stops a consumer without the key", async () => {
  await declare('handled', person, rules(encryption()))
  const handled = topic('handled', { value: person })
  await kafka.admin().topics.create({ name: 'handled', partitions: 1 })
  await kafka.producer().send(handled, { value: ADA })
  const options = {
    topics: [handled],
    autoOffsetReset: 'earliest',
    retry: { delaysMs: [1], deadLetterTopic: 'handled-dead' },
  } as const
  await expect(
    connect({})
      .consumer({ ...options, groupId: 'blind' })
      .run({ eachRecord: () => {} }),
  ).rejects.toThrow('LOCAL_SECRET')
  const seen: unknown[] = []
  const consumer = kafka.consumer({ ...options, groupId: 'seeing' })
  const running = consumer.run({
    eachRecord: ({ value }) => {
      seen.push(value)
      throw new Error('no')
    },
  })
  await vi.waitFor(() => expect(seen.length).toBeGreaterThan(1), 20_000)
  const [dead] = await recordsOf('handled-dead', 1)
  await consumer.close()
  await running
  expect([dead!.value!.includes(SECRET), seen.at(-1)]).toEqual([false, ADA])
})

it('encrypts the state of Streams if its subject has a rule', async () => {
  for (const name of ['in', 'out', 'app-latest-changelog']) await declare(name, person, rules(encryption()))
  await kafka.admin().topics.create(['in', 'out'].map((name) => ({ name, partitions: 1 })))
  const [input, output] = ['in', 'out'].map((name) => topic(name, { key: string(), value: person }))
  const builder = new StreamsBuilder()
  builder
    .stream(input!)
    .groupByKey()
    .reduce((first) => first, { name: 'latest', store: 'latest' })
    .toStream()
    .to(output!)
  for (const count of [1, 2]) {
    // The second run restores the state with empty caches.
    const streams = new KafkaStreams(builder.build(), { kafka: connect(), applicationId: 'app', commitIntervalMs: 50 })
    const running = streams.run()
    await kafka.producer().send(input!, { key: 'a', value: count === 1 ? ADA : { id: 'b', email: null } })
    const { value } = (await Promise.race([recordsOf('out', count), running]))!.at(-1)!
    expect(await read(kafka, 'out', person, value!)).toEqual(ADA)
    await streams.close()
  }
  expect((await recordsOf('app-latest-changelog', 1))[0]!.value!.includes(SECRET)).toBe(false)
})

describe('Streams with decrypted input', () => {
  const input = topic('people', { key: string(), value: person })
  const visits = topic('visits', { key: string(), value: string() })
  const store = { name: 's', store: 's' }
  beforeAll(async () => {
    await declare('people', person, rules(encryption()))
    await kafka.admin().topics.create(['people', 'visits', 'failed'].map((name) => ({ name, partitions: 1 })))
    await kafka.producer().send(input, { key: 'a', value: ADA })
    await kafka.producer().send(visits, { key: 'a', value: 'home' })
  })
  type Build = (builder: StreamsBuilder) => { peek(action: () => void): unknown }

  /** Resolves when a record has passed the topology. */
  async function run(applicationId: string, build: Build, options: object = {}): Promise<void> {
    const builder = new StreamsBuilder()
    const passed = new Promise<void>((resolve) => void build(builder).peek(() => resolve()))
    const lenient = { processingExceptionHandler: 'continue', productionExceptionHandler: 'continue' } as const
    const streams = new KafkaStreams(builder.build(), {
      kafka: connect(),
      applicationId,
      commitIntervalMs: 50,
      ...lenient,
      ...options,
    })
    onTestFinished(() => streams.close().catch(() => {}))
    await Promise.race([streams.run(), passed])
  }
  const latest: Build = (builder) =>
    builder
      .stream(input)
      .groupByKey()
      .reduce((first) => first, store)
      .toStream()
  const emailOf = (value: unknown): string => (value as typeof ADA).email
  const countBy =
    (keyOf: (key: string | null, value: unknown) => string): Build =>
    (builder) => {
      const counts = keyValueStore('s', { key: string(), value: plainJson<number>() })
      return builder
        .stream(input)
        .selectKey(keyOf)
        .process<string, number>(
          (context) =>
            ({ key }) => {
              context.getStateStore(counts).put(key, 1)
              context.forward({ key, value: 1 })
            },
          { stores: [counts] },
        )
    }

  it.each<[string, string, Build]>([
    ['custom', 's-changelog-key', countBy((_key, value) => emailOf(value))],
    ['store', 's-changelog-value', latest],
    ['mapped', 's-changelog-value', (builder) => builder.stream(input).mapValues(emailOf).toTable(store).toStream()],
    [
      'keyed',
      'r-repartition-key',
      (builder) =>
        builder
          .stream(input)
          .selectKey((_key, value) => emailOf(value))
          .repartition({ name: 'r' }),
    ],
    [
      'global',
      's-changelog-value',
      (builder) =>
        builder
          .stream(visits)
          .join(
            builder.globalTable(input),
            (key) => key,
            (_page, value) => emailOf(value),
          )
          .toTable(store)
          .toStream(),
    ],
  ])('refuses plaintext in an internal topic: %s', async (name, subject, build) => {
    await expect(run(name, build)).rejects.toThrow(`'${name}-${subject}' to \`allowPlaintext\``)
    const [end] = await kafka.admin().offsets.list(`${name}-${subject.replace(/-\w+$/, '')}`, 'end')
    expect(end!.offset).toBe(0)
  })

  it('refuses a rule that misses the encrypted field', async () => {
    await declare('partial-s-changelog', person, {
      ...rules(encryption({ tags: ['ID'] })),
      metadata: { tags: { '**.id': ['ID'] } },
    })
    await expect(run('partial', latest)).rejects.toThrow('allowPlaintext')
  })

  it('refuses an unencrypted field that the input does not have', async () => {
    const value = record({ name: 'contact', type: 'string' }, tagged('string'))
    const renamed: Build = (builder) =>
      builder
        .stream(input)
        .mapValues((one): unknown => ({ contact: emailOf(one), email: '' }), { value })
        .toTable(store)
        .toStream()
    for (const name of ['renamed', 'exempt']) await declare(`${name}-s-changelog`, value, rules(encryption()))
    await expect(run('renamed', renamed)).rejects.toThrow("'renamed-s-changelog-value:contact'")
    await run('exempt', renamed, { allowPlaintext: ['exempt-s-changelog-value:contact'] })
  })

  it.each<[string, (stream: KStream<string, number>) => ReturnType<Build>]>([
    ['repartition', (stream) => stream.repartition({ name: 'r' })],
    ['suppress', (stream) => stream.toTable(store).suppress(untilTimeLimit(0)).toStream()],
  ])('refuses a header that a processor has set: %s', async (name, finish) => {
    const build: Build = (builder) =>
      finish(
        builder.stream(input).processValues<number>(
          (context) =>
            ({ key, value }) =>
              context.forward({ key, value: 1, headers: { contact: Buffer.from(emailOf(value)) } }),
        ) as KStream<string, number>,
      )
    const allowPlaintext = [`${name}-r-repartition-key`, `${name}2-r-repartition-key`]
    await expect(run(name, build, { allowPlaintext })).rejects.toThrow("'header:NAME'")
    await run(`${name}2`, build, { allowPlaintext: [...allowPlaintext, 'header:contact'] })
  })

  it('stores counts, and what the application allows', async () => {
    await expect(
      run('counted', (builder) => builder.stream(input).groupByKey().count(store).toStream()),
    ).resolves.toBeUndefined()
    await expect(
      run(
        'same-key',
        countBy((key) => key!),
      ),
    ).resolves.toBeUndefined()
    await expect(run('allowed', latest, { allowPlaintext: ['allowed-s-changelog-value'] })).resolves.toBeUndefined()
  })

  it('keeps values out of dead letters', async () => {
    const failing: Build = (builder) => {
      const stream = builder.stream(input)
      stream.mapValues((value) => BigInt(emailOf(value)))
      return stream
    }
    await run('failing', failing, { errorsDeadLetterQueueTopicName: 'failed' })
    const [letter] = await recordsOf('failed', 1)
    expect(Object.values(letter!.headers).map(String).join()).not.toContain(SECRET)
  })
})

describe('per-person keys', () => {
  const rule = encryption({ type: 'ENCRYPT_PERSON' }, { 'encrypt.person.field': 'id' })
  const serdes = {
    avro: person,
    json: json<unknown>({
      type: 'object',
      properties: { email: { anyOf: [{ type: 'string', pattern: '@' }, { type: 'null' }], 'confluent:tags': ['PII'] } },
    }),
    protobuf: protobuf(
      'syntax = "proto3"; import "confluent/meta.proto"; message P { string id = 1; optional string email = 2 [(confluent.field_meta).tags = "PII"]; }',
    ) as AnySerde,
  }

  it.each(Object.entries(serdes))(
    '%s: an erased field is null, and a new record does not bring it back',
    async (format, serde) => {
      const [name, own] = [`erased-${format}`, connect()]
      const [ada, bob] = [
        { ...ADA, id: `ada-${format}` },
        { id: 'bob', email: 'bob@example.com' },
      ]
      await declare(name, serde, rules(rule))
      const [old, other] = [await write(own, name, serde, ada), await write(own, name, serde, bob)]
      expect([old.includes(SECRET), await read(own, name, serde, old)]).toEqual([false, ada])
      expect(await client.call('DELETE', `/person-keys/v1/persons/${hashPersonId(ada.id)}`)).toMatchObject({
        destroyed: [{ subject: `${name}-value` }],
      })
      const withOldKey = await write(own, name, serde, ada)
      skip(own, 60_001)
      const fresh = await write(own, name, serde, ada)
      const erased = { id: ada.id, email: format === 'protobuf' ? undefined : null }
      expect(await Promise.all([old, withOldKey, other, fresh].map((one) => read(own, name, serde, one)))).toEqual([
        erased,
        erased,
        bob,
        ada,
      ])
    },
  )

  it('an erased field stops no reader whose rules look at it', async () => {
    const upper = { name: 'upper', mode: 'READ', type: 'CEL_FIELD', tags: ['PII'], expr: 'value.upperAscii()' }
    await declare('checked', person, rules(upper, condition('message.email.isEmail()', { mode: 'WRITEREAD' }), rule))
    const bytes = await write(kafka, 'checked', person, { ...ADA, id: 'eve' })
    expect(await read(connect(), 'checked', person, bytes)).toEqual({ id: 'eve', email: SECRET.toUpperCase() })
    await client.call('DELETE', `/person-keys/v1/persons/${hashPersonId('eve')}`)
    expect(await read(connect(), 'checked', person, bytes)).toEqual({ id: 'eve', email: null })
  })

  it('work and can be erased even if another producer has registered garbage', async () => {
    await declare('squatted', person, rules(rule))
    await write(kafka, 'squatted', person, ADA)
    const path = `persons/${hashPersonId('victim')}`
    await client.call('POST', `/person-keys/v1/keks/main/subjects/squatted-value/${path}`, {
      encryptedKeyMaterial: 'AAAA',
    })
    const value = { ...ADA, id: 'victim' }
    const bytes = await write(connect(), 'squatted', person, value)
    expect(await read(connect(), 'squatted', person, bytes)).toEqual(value)
    await client.call('DELETE', `/person-keys/v1/${path}`)
    expect(await read(connect(), 'squatted', person, bytes)).toEqual({ ...value, email: null })
  })

  it('name a replaced data key as the reason why a field cannot be decrypted', async () => {
    await declare('replaced', person, rules(rule))
    const bytes = await write(connect(), 'replaced', person, ADA)
    for (const query of ['', '?permanent=true']) {
      await client.call('DELETE', `/dek-registry/v1/keks/main/deks/replaced-value${query}`)
    }
    await write(connect(), 'replaced', person, ADA)
    await expect(read(connect(), 'replaced', person, bytes)).rejects.toThrow('recover the original from a backup')
  })

  it('of the first release, which the DEK wraps directly, stay usable', async () => {
    const key = Buffer.alloc(32, 7)
    const raw = record(tagged('bytes'))
    await declare('legacy', raw, rules(encryption()))
    const encryptedKeyMaterial = (await write(kafka, 'legacy', raw, { email: key })).subarray(-60).toString('base64')
    const serde = record({ name: 'id', type: 'string', default: '' }, tagged(['bytes', 'null']))
    await declare('legacy', serde, rules(rule))
    const value = { id: 'old', email: Buffer.from('x') }
    const head = (await write(connect(), 'legacy', serde, value)).subarray(0, -29)
    const { keys } = (await client.call('GET', `/person-keys/v1/persons/${hashPersonId('old')}`)) as {
      keys: [{ kekName: string; subject: string; keyId: string }]
    }
    const [{ keyId, ...name }] = keys
    await kafka.producer().send('_ottla_person_keys', {
      key: JSON.stringify({ person: hashPersonId('old'), ...name }),
      value: JSON.stringify({ keyId, encryptedKeyMaterial }),
    })
    const nonce = Buffer.alloc(12)
    const cipher = createCipheriv('aes-256-gcm', key, nonce)
    const bytes = Buffer.concat([head, nonce, cipher.update(value.email), cipher.final(), cipher.getAuthTag()])
    expect(await read(connect(), 'legacy', serde, bytes)).toEqual(value)
  })

  it('leave their topic after an erasure, also if nothing else is written', async () => {
    await using cluster = await startKafka({ registry: true })
    await using reader = new Kafka({ brokers: cluster.brokers })
    const own = new RegistryClient(cluster.registryUrl)
    const path = `persons/${hashPersonId('ada')}`
    await own.call('POST', '/dek-registry/v1/keks', { name: 'k', kmsType: 'local-kms', kmsKeyId: 'id' })
    await own.call('POST', `/person-keys/v1/keks/k/subjects/s/${path}`, { encryptedKeyMaterial: 'AAAA' })
    await own.call('DELETE', `/person-keys/v1/${path}`)
    const first = async (): Promise<string> => String((await recordsOf('_ottla_person_keys', 1, reader))[0]!.value)
    expect(await first()).toContain('AAAA')
    await cluster.clock.advance('30m')
    await vi.waitFor(async () => expect(await first()).toBe('null'), 20_000)
  })

  it('are stored in a promptly compacted topic that contains no person id', async () => {
    await declare('persons', person, rules(rule))
    await write(kafka, 'persons', person, ADA)
    const [{ key, value }] = (await recordsOf('_ottla_person_keys', 1)) as [ConsumerRecord]
    expect(`${String(key)}${String(value)}`).not.toContain('ada-')
    const keys = ['cleanup.policy', 'max.compaction.lag.ms', 'segment.ms']
    const [found] = await kafka.admin().configs.describe({ type: 'topic', name: '_ottla_person_keys' }, { keys })
    expect(found!.entries.map((one) => String(one.value)).sort()).toEqual(['600000', '600000', 'compact'])
    await expect(write(kafka, 'persons', person, { ...ADA, id: '' })).rejects.toThrow('requires a person id')
  })
})

it('lets exactly one of several racing keys win, also through two registries', async () => {
  const second = await serveRegistry(broker.brokers)
  onTestFinished(() => second.close())
  const clients = [client, new RegistryClient(second.url)]
  await clients[1]!.call('POST', '/dek-registry/v1/keks', { name: 'race', kmsType: 'local-kms', kmsKeyId: 'id' })
  const race = (path: string): Promise<PromiseSettledResult<{ encryptedKeyMaterial: string }>[]> =>
    Promise.allSettled(
      [0, 1, 2, 3, 4, 5].map(
        (at) =>
          clients[at % 2]!.call('POST', path, { encryptedKeyMaterial: `AAA${at}` }) as Promise<{
            encryptedKeyMaterial: string
          }>,
      ),
    )
  const results = await race('/dek-registry/v1/keks/race/deks/s')
  expect(
    results
      .map((one) => (one.status === 'fulfilled' ? 200 : (one.reason as { status: number }).status))
      .sort((a, b) => a - b),
  ).toEqual([200, 409, 409, 409, 409, 409])
  for (const one of clients) {
    expect(await one.call('GET', '/dek-registry/v1/keks/race/deks/s/versions/-1')).toEqual(
      results.find(({ status }) => status === 'fulfilled')!['value' as never],
    )
  }
  const persons = await race(`/person-keys/v1/keks/race/subjects/s/persons/${hashPersonId('x')}`)
  expect(new Set(persons.map((one) => JSON.stringify(one))).size).toBe(1)
  expect(persons[0]!.status).toBe('fulfilled')
})
