/** WRITE for a topic, or ownership of another one, gives no power over its contract, its keys or its readers. */
import { Kafka, type KafkaOptions, topic } from '@ottla/client'
import { converterOf } from '@ottla/connect'
import { startRegistry } from '@ottla/host'
import { ServiceLogin } from '@ottla/host/login'
import {
  type DecodeOptions,
  decodeValue,
  encodePrefix,
  hashPersonId,
  Masks,
  namedSchema,
  RecordDecoder,
  RegistryClient,
  registerContract,
  type SchemaError,
  schemaForWriter,
} from '@ottla/schema'
import { avro } from '@ottla/schema/serdes'
import { expect, it, onTestFinished, vi } from 'vitest'
import { startBroker, USERS } from './users.test-support.ts'

const SECRET = 'ada@secret.example'
const ADA = { id: 'ada', email: SECRET }
const KEK = { 'encrypt.kek.name': 'main', 'encrypt.kms.type': 'local-kms', 'encrypt.kms.key.id': 'id' }
const HIDE = { name: 'hide', type: 'ENCRYPT', tags: ['PII'], params: KEK }
const FORWARD = {
  name: 'forward',
  kind: 'CONDITION',
  mode: 'READ',
  type: 'CEL',
  expr: 'false',
  onFailure: 'DLQ',
  params: { 'dlq.topic': 'payouts' },
}
const PII = { 'confluent:tags': ['PII'] }
const DEKS = '/dek-registry/v1/keks/main/deks'

function record(...fields: (string | object)[]): { schema: string } {
  const typed = fields.map((one) => ({
    type: 'string',
    default: '',
    ...(typeof one === 'string' ? { name: one } : one),
  }))
  return { schema: JSON.stringify({ type: 'record', name: 'Order', fields: typed }) }
}
const rules = (...domainRules: Record<string, unknown>[]) => ({ ruleSet: { domainRules } })
const tagged = (field: string) => ({ metadata: { tags: { [`Order.${field}`]: ['PII'] } } })
const ORDER = record('id', 'email')
const serde = avro(ORDER.schema)
/** An order whose id is `a` and whose email is `b`. */
const framed = (id: number): Buffer => Buffer.concat([encodePrefix({ id }, null), Buffer.from('\x02a\x02b')])
const statusOf = (call: Promise<unknown>): Promise<number | null> =>
  call.then(
    () => 200,
    (error: SchemaError) => error.status,
  )

/** alice is an application that uses `orders`. eve may read and write that topic, and owns `scratch`. */
async function start() {
  vi.stubEnv('LOCAL_SECRET', 'for tests')
  onTestFinished(() => void vi.unstubAllEnvs())
  const { node } = await startBroker({
    'listener.name.clients.plain.sasl.jaas.config': USERS.replace(';', ' user_eve="eve-secret";'),
  })
  const as = (username: string): KafkaOptions => ({
    brokers: [`127.0.0.1:${node.addresses.get('CLIENTS')!.port}`],
    sasl: { mechanism: 'plain', username, password: `${username}-secret` },
    logger: 'error',
  })
  const login = await ServiceLogin.for(as('admin'), '_schemas')
  const server = await startRegistry({ host: '127.0.0.1', port: 0, connect: async () => new Kafka(as('admin')), login })
  onTestFinished(() => server.close())
  await server.open()
  const urlOf = (user: string): string => server.url.replace('//', `//${user}:${user}-secret@`)
  const registry = (user: string): RegistryClient => new RegistryClient(urlOf(user))
  const connect = (user: string, options: object = {}): Kafka => {
    const kafka = new Kafka({ ...as(user), registry: { url: urlOf(user), ...options } })
    onTestFinished(() => kafka.close())
    return kafka
  }
  const admin = connect('admin').admin()
  await admin.topics.create(['orders', 'scratch', 'payouts', 'dead'].map((name) => ({ name, partitions: 1 })))
  const allow = (user: string, name: string, ...operations: ('read' | 'write' | 'all')[]) =>
    admin.acls.create(
      operations.map((operation) => ({ resource: 'topic' as const, name, principal: `User:${user}`, operation })),
    )
  for (const user of ['alice', 'eve']) await allow(user, 'orders', 'read', 'write')
  await allow('eve', 'scratch', 'all')
  await registry('admin').call('PUT', '/config', { compatibility: 'NONE' })
  const contextOf = ({ engine }: Kafka, name: string) =>
    ({ topic: name, part: 'value', registry: engine.options.registry }) as const
  return {
    allow,
    connect,
    registry,
    urlOf,
    register: async (user: string, body: object, subject = 'orders-value') =>
      (await registry(user).request('registered', 'POST', `/subjects/${subject}/versions`, body)).id,
    write: async (kafka: Kafka) => await serde.serialize(ADA, contextOf(kafka, 'orders')),
    read: async (kafka: Kafka, bytes: Buffer, name = 'orders') =>
      await serde.deserialize(bytes, contextOf(kafka, name)),
    countOf: async (name: string) => (await admin.offsets.list(name, 'end'))[0]!.offset,
  }
}

it('a producer cannot introduce a contract, in the first version or a later one', async () => {
  const { register } = await start()
  await register('eve', ORDER, 'scratch-value')
  const attempts = {
    rule: { ...ORDER, ...rules(FORWARD) },
    tag: { ...ORDER, ...tagged('id') },
    'inline tag': record({ name: 'id', ...PII }),
    'escaped tag': { schema: record({ name: 'id', ...PII }).schema.replace(':tags', '\\u003atags') },
    'inline rule': record({ name: 'id', 'confluent:rules': [] }),
    'Protobuf tag': {
      schemaType: 'PROTOBUF',
      schema:
        'syntax = "proto3"; import "confluent/meta.proto"; message A { string a = 1 [(confluent.field_meta) = { tags: ["PII"] }]; }',
    },
    'rule parameter': { ...ORDER, metadata: { properties: { 'encrypt.dek.algorithm': 'AES256_SIV' } } },
    reference: { schema: '["null","Order"]', references: [{ name: 'Order', subject: 'scratch-value', version: 1 }] },
  }
  for (const plain of [record('id'), ORDER]) {
    for (const [name, body] of Object.entries(attempts)) expect(await statusOf(register('eve', body)), name).toBe(403)
    await register('eve', plain)
  }
})

it('no sequence of versions lets a producer end the encryption', async () => {
  const { register, write, connect } = await start()
  await register('admin', { ...ORDER, ...tagged('email'), ...rules(HIDE) })
  await write(connect('admin'))
  const attempts = {
    dropped: record('id'),
    moved: { ...record('id'), ...tagged('id') },
    renamed: record('id', { name: 'mail', aliases: ['email'] }),
    aliased: record('id', 'email', { name: 'mail', aliases: ['email'] }),
    retyped: record('id', { name: 'email', type: 'bytes' }),
    'renamed record': { schema: ORDER.schema.replace('Order', 'Other') },
    'no tags': { ...ORDER, metadata: {} },
    'no rules': { ...ORDER, ruleSet: {} },
    'other format': { schemaType: 'JSON', schema: '{}' },
  }
  for (const [name, body] of Object.entries(attempts)) expect(await statusOf(register('eve', body)), name).toBe(403)
  await register('eve', record('id', 'email', 'note'))
  expect((await write(connect('alice'))).includes(SECRET)).toBe(false)
  await register('admin', { ...record('id'), ...tagged('id') })
  expect(await statusOf(register('eve', ORDER)), 'a field that the owner has removed').toBe(403)
})

it('a producer can add plain fields in each format, and keeps its version when the owner adds a tag', async () => {
  const { register } = await start()
  const old = await register('alice', record('email'))
  await register('admin', { ...ORDER, ...tagged('email') })
  expect(await register('alice', record('email'))).toBe(old)

  const json = (more: object, root = {}) => ({
    schemaType: 'JSON',
    schema: JSON.stringify({ properties: { email: PII, ...more }, ...root }),
  })
  await register('admin', { ...json({}), metadata: {} })
  expect(await statusOf(register('eve', json({ email: { anyOf: [{ const: 'x', ...PII }, {}] } })))).toBe(403)
  expect(await statusOf(register('eve', json({ note: { $id: 'other' } })))).toBe(403)
  await register('eve', json({ note: { type: 'string' } }))
  await register('admin', json({}, { additionalProperties: PII }))
  expect(await statusOf(register('eve', json({ phone: {} }, { additionalProperties: PII })))).toBe(403)

  const proto = (fields: string) => ({
    schemaType: 'PROTOBUF',
    schema: `syntax = "proto3"; import "confluent/meta.proto"; message A { ${fields} }`,
  })
  const email = 'string email = 1 [(confluent.field_meta).tags = "PII"];'
  await register('admin', proto(email))
  for (const fields of ['string email = 1;', `${email.replace('1', '2')} string note = 1;`]) {
    expect(await statusOf(register('eve', proto(fields)))).toBe(403)
  }
  await register('eve', proto(`${email} optional string note = 2;`))
})

it('settings, deletions, imports and contexts need the owner too', async () => {
  const { register, registry, allow } = await start()
  await register('admin', { ...ORDER, ...tagged('email'), ...rules(HIDE) })
  await registry('admin').call('PUT', '/config/orders-key', { defaultRuleSet: rules(HIDE).ruleSet })
  await allow('eve', '_schemas', 'write')
  const overrideRuleSet = rules(FORWARD).ruleSet
  const attempts: [string, string, object?][] = [
    ['PUT', '/config', { overrideRuleSet }],
    ['PUT', '/config/:.:', { overrideRuleSet }],
    ['PUT', '/config/orders-value', { overrideRuleSet }],
    ['PUT', '/config/orders-value', { alias: 'scratch-value' }],
    ['DELETE', '/config/orders-key'],
    ['POST', '/subjects/orders-key/versions', ORDER],
    ['DELETE', '/subjects/orders-value'],
    ['DELETE', '/subjects/orders-value/versions/1'],
    ['POST', '/contexts/.x/subjects/orders-value/versions', { ...ORDER, ...rules(FORWARD) }],
    ['POST', '/subjects/:.:orders-value/versions', { ...ORDER, ruleSet: {} }],
    ['DELETE', `${DEKS}/orders-value`],
  ]
  const eve = registry('eve')
  for (const attempt of attempts) expect(await statusOf(eve.call(...attempt)), attempt[1]).toBe(403)
  await eve.call('PUT', '/mode/orders-value?force=true', { mode: 'IMPORT' })
  expect(await statusOf(register('eve', { ...record('id', 'email', 'note'), id: 99, version: 1 }))).toBe(403)
})

it('only the owner creates and rotates data keys', async () => {
  const { register, registry, write, read, connect } = await start()
  const contract = rules({ ...HIDE, params: { ...KEK, 'encrypt.dek.expiry.days': '1' } })
  await register('admin', { ...ORDER, ...tagged('email'), ...contract })
  await registry('admin').call('POST', '/dek-registry/v1/keks', { name: 'main', kmsType: 'local-kms', kmsKeyId: 'id' })
  for (const version of [1, 2, 2 ** 31 - 1]) {
    expect(
      await statusOf(registry('eve').call('POST', `${DEKS}/orders-value`, { version, encryptedKeyMaterial: 'AAAA' })),
    ).toBe(403)
  }
  await expect(write(connect('alice'))).rejects.toThrow('ottla schema keys orders-value')
  await registerContract(registry('admin'), 'orders-value', ORDER, contract)
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  onTestFinished(() => warn.mockRestore())
  for (const [user, versions] of [
    ['alice', [1]],
    ['admin', [1, 2]],
  ] as const) {
    const later = connect(user)
    Object.assign(later.engine.options.registry!, {
      clock: { now: () => Date.now() + 2 * 86_400_000, monotonic: () => 0 },
    })
    expect(await read(connect('alice'), await write(later))).toEqual(ADA)
    expect(await registry('alice').call('GET', `${DEKS}/orders-value/versions`)).toEqual(versions)
  }
  expect(warn).toHaveBeenCalledWith(expect.stringContaining('has expired'))
})

it('a data key decrypts nothing under another subject', async () => {
  const { register, registry, write, connect } = await start()
  const body = { ...ORDER, ...tagged('email'), ...rules(HIDE) }
  await register('admin', body)
  await register('eve', body, 'scratch-value')
  const bytes = await write(connect('admin'))
  const eve = registry('eve')
  const plant = (encryptedKeyMaterial: string) =>
    statusOf(eve.call('POST', `${DEKS}/scratch-value`, { encryptedKeyMaterial }))
  const { encryptedKeyMaterial: stolen } = await eve.request('dek', 'GET', `${DEKS}/orders-value`)
  expect(await plant(stolen)).toBe(422)
  // Vault accepts several spellings of one ciphertext.
  const sealed = Buffer.alloc(60, 'key').toString('base64')
  await registry('admin').call('POST', `${DEKS}/payouts-value`, { encryptedKeyMaterial: btoa(`vault:v1:${sealed}`) })
  expect(await plant(btoa(`vault:v01:${sealed}\r\n`))).toBe(422)
  for (const query of ['', '?permanent=true']) await registry('admin').call('DELETE', `${DEKS}/orders-value${query}`)
  expect(await plant(stolen), 'after its permanent deletion').toBe(422)
  await registry('admin').call('POST', `${DEKS}/orders-value`, { encryptedKeyMaterial: stolen })

  // In another registry with the same KEK, only the binding inside the key remains.
  const other = await start()
  await other.register('eve', body, 'scratch-value')
  await other
    .registry('admin')
    .call('POST', '/dek-registry/v1/keks', { name: 'main', kmsType: 'local-kms', kmsKeyId: 'id' })
  await other.registry('eve').call('POST', `${DEKS}/scratch-value`, { encryptedKeyMaterial: stolen })
  await expect(other.read(other.connect('admin'), bytes, 'scratch')).rejects.toThrow('created for another subject')
})

it("clients execute only their topic's rules, and write dead letters only where their settings allow", async () => {
  const { register, registry, read, connect, countOf } = await start()
  await register('admin', ORDER)
  const forward = await register('eve', { ...ORDER, ...rules(FORWARD) }, 'scratch-value')
  const rewrite = await register(
    'eve',
    { ...ORDER, ...rules({ name: 'r', type: 'CEL_FIELD', expr: '"forged"' }) },
    'scratch-value',
  )
  const reader = connect('admin', { dlqTopics: ['payouts'] })
  expect(await read(reader, framed(forward))).toEqual({ id: 'a', email: 'b' })
  await expect(read(reader, framed(rewrite))).rejects.toMatchObject({ code: 'FOREIGN_SCHEMA' })
  await expect(schemaForWriter(registry('admin'), 'orders-value', rewrite)).rejects.toMatchObject({
    code: 'FOREIGN_SCHEMA',
  })
  await expect(read(connect('admin'), framed(forward), 'scratch')).rejects.toThrow('dlqTopics')
  expect(await countOf('payouts')).toBe(0)
  await expect(read(reader, framed(forward), 'scratch')).rejects.toThrow('is violated')
  expect(await countOf('payouts')).toBe(1)
})

it('whatever only a record names makes it a bad record, but a wrong login drops nothing', async () => {
  const { register, registry, connect, countOf, urlOf } = await start()
  await registry('admin').call('POST', '/dek-registry/v1/keks', { name: 'none', kmsType: 'local-kms', kmsKeyId: 'id' })
  const noDek = await register('admin', {
    ...ORDER,
    ...rules({ ...HIDE, tags: [], params: { 'encrypt.kek.name': 'none' } }),
  })
  const good = await register('admin', { ...ORDER, ruleSet: {} })
  const forbidden = await register('eve', record('other'), 'scratch-value')
  const bad = [noDek, forbidden, 999_999]
  const producer = connect('eve').producer()
  for (const id of [...bad, good]) await producer.send('orders', { value: framed(id) })
  const options = {
    groupId: 'g',
    topics: [topic('orders', { value: serde })],
    autoOffsetReset: 'earliest',
    retry: { attempts: 1, deadLetterTopic: 'dead' },
  } as const
  const orderOf = async (kafka: Kafka): Promise<unknown> => {
    await using consumer = kafka.consumer(options)
    return await new Promise(
      (resolve, reject) => void consumer.run({ eachRecord: ({ value }) => resolve(value) }).catch(reject),
    )
  }
  await expect(orderOf(connect('admin', { url: urlOf('nobody') }))).rejects.toThrow('(401)')
  expect(await countOf('dead')).toBe(0)
  expect(await orderOf(connect('admin', { url: urlOf('alice') }))).toEqual({ id: 'a', email: 'b' })
  expect(await countOf('dead')).toBe(bad.length)

  const converter = converterOf('io.confluent.connect.avro.AvroConverter', 'value.converter', {
    'value.converter.schema.registry.url': urlOf('alice'),
  })
  for (const id of bad) {
    await expect(converter.fromBytes('orders', framed(id))).rejects.not.toMatchObject({ name: 'ConfigError' })
  }
  await expect(converter.fromBytes('scratch', framed(forbidden))).rejects.toMatchObject({ name: 'ConfigError' })
  const decoder = new RecordDecoder(registry('alice'), { monotonic: () => 0 })
  for (const [name, status] of [
    ['orders', 404],
    ['scratch', 403],
  ] as const) {
    const result = await decoder.decode(namedSchema(framed(forbidden), null)!, {
      topic: name,
      part: 'value',
      read: decodeValue,
    })
    expect(result).toMatchObject({ kind: 'lookup-failed', error: { status } })
  }
  const decodeNext = () =>
    decoder.decode(namedSchema(framed(forbidden + 1), null)!, { topic: 'orders', part: 'value', read: decodeValue })
  await decodeNext()
  await register('eve', record('first', 'second'))
  expect(await decodeNext(), 'an id that was refused before its registration').toMatchObject({ kind: 'decoded' })
})

it('the owner of another topic cannot mask a schema, even by registering it first', async () => {
  const { register, registry } = await start()
  const id = await register('eve', ORDER, 'scratch-value')
  await register('eve', { ...ORDER, ...tagged('email') }, 'scratch-value')
  await register('alice', ORDER)
  const isMasked = async (...topics: string[]): Promise<boolean> =>
    (await new Masks(registry('admin'), () => 0).of({ topics, part: 'value', schema: { id } })).isNeeded
  expect(await isMasked('orders')).toBe(false)
  expect(await isMasked('payouts'), 'a topic without a subject').toBe(false)
  expect(await isMasked('dead', 'orders')).toBe(false)
  expect(await isMasked('scratch')).toBe(true)
  expect(await isMasked('dead', 'scratch')).toBe(true)
  await register('admin', ORDER, 'Order')
  await register('admin', { ...ORDER, ...tagged('email') }, 'Order')
  expect(await isMasked('orders'), "a tag of the registry's owner").toBe(true)
})

it.each(['Order', 'orders-Order'])(
  'services execute the rules of the subject %s, but do not use its keys',
  async (subject) => {
    const { register, registry, connect, allow } = await start()
    const decode = (bytes: Buffer, options: Partial<DecodeOptions<unknown>> = {}, user = 'admin') =>
      new RecordDecoder(registry(user), { monotonic: () => 0 }).decode(namedSchema(bytes, null)!, {
        topic: 'orders',
        part: 'value',
        read: decodeValue,
        ...options,
      })
    const upper = rules({ name: 'upper', mode: 'READ', type: 'CEL_FIELD', expr: 'value.upperAscii()' })
    const id = await register('admin', { ...ORDER, ...upper }, subject)
    for (const keepsCiphertext of [true, false]) {
      expect(await decode(framed(id), { keepsCiphertext })).toMatchObject({ value: { id: 'A', email: 'B' } })
    }

    await allow('alice', 'scratch', 'read')
    for (const title of ['scratch-value', ':.:scratch-value', 'Order', '..']) {
      const body = { schemaType: 'JSON', schema: JSON.stringify({ title }), ...upper }
      const bytes = Buffer.concat([
        encodePrefix({ id: await register('eve', body, 'scratch-value') }, null),
        Buffer.from('{}'),
      ])
      for (const user of ['admin', 'alice']) {
        expect(await decode(bytes, {}, user), title).toMatchObject({ error: { code: 'FOREIGN_SCHEMA' } })
      }
    }

    await register('admin', { ...ORDER, ...tagged('email'), ...rules(HIDE) }, subject)
    const context = { topic: 'orders', part: 'value', registry: connect('admin').engine.options.registry } as const
    const encrypted = await avro(ORDER.schema, { subject }).serialize(ADA, context)
    expect(await decode(encrypted, { keepsCiphertext: true })).toMatchObject({ value: { id: 'ada' } })
    expect(await decode(encrypted)).toHaveProperty('error.message', expect.stringContaining(`keys of ${subject}`))
    expect(await decode(encrypted, { topic: 'scratch' })).toMatchObject({ error: { code: 'FOREIGN_SCHEMA' } })
  },
)

it("a saved copy of a person's wrapped key does not undo an erasure", async () => {
  const { register, registry, connect, read } = await start()
  const order = record('id', { name: 'email', type: ['bytes', 'null'], ...PII })
  const params = { ...KEK, 'encrypt.person.field': 'id' }
  await register('admin', { ...order, ...rules({ ...HIDE, type: 'ENCRYPT_PERSON', params }) })
  const context = { topic: 'orders', part: 'value', registry: connect('admin').engine.options.registry } as const
  const bytes = await avro(order.schema).serialize({ id: 'ada', email: Buffer.from(SECRET) }, context)
  const keyOf = (person: string, method: string, body?: object) =>
    registry('eve').request(
      'personKey',
      method,
      `/person-keys/v1/keks/main/subjects/orders-value/persons/${hashPersonId(person)}`,
      body,
    )
  const saved = await keyOf('ada', 'GET')
  const copiedBefore = await keyOf('nobody', 'POST', saved)
  await registry('admin').call('DELETE', `/person-keys/v1/persons/${hashPersonId('ada')}`)
  for (const { keyId } of [copiedBefore, await keyOf('ada', 'POST', saved)]) {
    const forged = Buffer.from(bytes.toString('hex').replace(saved.keyId, keyId), 'hex')
    await expect(read(connect('admin'), forged)).rejects.toThrow('was not encrypted')
  }
  const id = await register('admin', { ...record({ name: 'email', type: 'bytes', ...PII }), ...rules(HIDE) })
  const wrapped = Buffer.from(saved.encryptedKeyMaterial, 'base64')
  const asField = Buffer.concat([encodePrefix({ id }, null), Buffer.of(2 * wrapped.length), wrapped])
  await expect(read(connect('admin'), asField), 'the key as a field').rejects.toThrow('was not encrypted')
  const unbound = { encryptedKeyMaterial: Buffer.alloc(60).toString('base64') }
  expect(await statusOf(keyOf('ben', 'POST', unbound))).toBe(422)
})

it('a contract never gets the id of a different one with the same GUID', async () => {
  const { register } = await start()
  await register('eve', { ...ORDER, metadata: { properties: { 'Order.email': 'PII' } } }, 'scratch-key')
  await expect(register('admin', { ...ORDER, ...tagged('email') })).rejects.toThrow('same GUID')
  await register('eve', { ...ORDER, ruleSet: { migrationRules: [HIDE] } }, 'scratch-value')
  await expect(register('admin', { ...ORDER, ...rules(HIDE) })).rejects.toThrow('same GUID')
  const id = await register('eve', { ...ORDER, ...rules({ ...FORWARD, disabled: false, tags: [] }) }, 'scratch-value')
  expect(await register('admin', { ...ORDER, ...rules(FORWARD) }), 'another spelling').toBe(id)
})

it.each<[string, object]>([
  ['an unknown rule property', rules({ ...HIDE, unknown: 1 })],
  ['an empty mode', rules({ ...HIDE, mode: '' })],
  ['a malformed flag', rules({ ...HIDE, disabled: 'no' })],
  ['a malformed enableAt', { ruleSet: { domainRules: [HIDE], enableAt: 1 } }],
  ['another schema type', { schemaType: 'JSON' }],
])('a contract never gets the id of a lookalike with %s', async (_, difference) => {
  const { register } = await start()
  const contract = { schema: '{"type":"string","logicalType":"uuid"}', ...rules(HIDE) }
  await register('eve', { ...contract, ...difference }, 'scratch-value')
  await expect(register('admin', contract)).rejects.toThrow('same GUID')
})

it('a later tag masks a copy if only one subject has its schema', async () => {
  const { register, registry, allow } = await start()
  await allow('alice', 'payouts', 'read')
  const { id, guid } = await registry('alice').register('orders-value', 'AVRO', ORDER.schema, true)
  await register('admin', { ...ORDER, ...tagged('email') })
  for (const user of ['admin', 'alice']) {
    for (const schema of [{ id }, { guid: guid! }]) {
      const mask = await new Masks(registry(user), () => 0).of({ topics: ['payouts'], part: 'value', schema })
      expect(mask.fields, user).toEqual(['Order.email'])
    }
  }
  await register('eve', ORDER, 'scratch-value')
  expect(await statusOf(registry('alice').call('GET', `/schemas/ids/${id}/subjects`))).toBe(403)
})

it('a flood of versions neither blocks masking nor hides a later tag', { tags: 'long' }, async () => {
  const { register, registry } = await start()
  const id = await register('alice', ORDER)
  let nowMs = 0
  const masks = new Masks(registry('admin'), () => nowMs)
  const mask = () => masks.of({ topics: ['orders'], part: 'value', schema: { id } })
  expect((await mask()).isNeeded).toBe(false)
  const add = (user: string, n: number) => statusOf(register(user, record('id', 'email', `f${n}`)))
  let count = 1
  while (count < 1000 && (await add('eve', count)) === 200) count++
  expect.soft(count).toBe(900)
  expect(await register('eve', ORDER), 'an existing version').toBe(id)
  while (count < 1000) await add('admin', count++)
  await register('admin', { ...ORDER, ...tagged('email') })
  nowMs += 60_000
  expect((await mask()).isNeeded).toBe(true)
})
