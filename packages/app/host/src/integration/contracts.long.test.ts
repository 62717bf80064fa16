/** One data contract in each part that reads or writes records with a schema. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Ottla, output, removeScratch, run, runWith, scratchDir } from '@ottla/cli/test-support'
import { Kafka } from '@ottla/client'
import { converterOf } from '@ottla/connect'
import { Mirrors } from '@ottla/platform'
import { hashPersonId, RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'

const SECRET = 'ada@secret.example'
const ADA = { id: 'ada', email: SECRET, age: 36 }
const CHILD = JSON.stringify({ ...ADA, age: 3 })
const fields = [
  { name: 'id', type: 'string' },
  { name: 'email', type: ['null', 'string'] },
  { name: 'age', type: 'int' },
]
const SCHEMA = { type: 'record', name: 'Person', fields }
const KEY = { 'encrypt.kek.name': 'main', 'encrypt.kms.type': 'local-kms', 'encrypt.kms.key.id': 'id' }
const ADULT = { name: 'adult', kind: 'CONDITION', mode: 'WRITE', type: 'CEL', expr: 'message.age >= 18' }
const HIDE = { name: 'hide', kind: 'TRANSFORM', mode: 'WRITEREAD', type: 'ENCRYPT', tags: ['PII'], params: KEY }

let dev: Ottla
let at: Record<'kafka' | 'http' | 'registry' | 'connect', string>

beforeAll(async () => {
  vi.stubEnv('LOCAL_SECRET', 'for tests')
  dev = new Ottla(['dev', '--json', '--memory', '--kafka-port', '0', '--http-port', '0'])
  at = (await dev.json()) as typeof at
  vi.stubEnv('OTTLA_BROKERS', at.kafka)
  vi.stubEnv('OTTLA_REGISTRY', at.registry)
})
afterAll(async () => {
  vi.unstubAllEnvs()
  dev.child.kill('SIGINT')
  await dev.ended
  removeScratch()
})

function file(name: string, content: object): string {
  const path = join(scratchDir(), name)
  writeFileSync(path, JSON.stringify(content))
  return path
}

/** JSON is also YAML. */
function project(topic: string, ...domainRules: object[]): string {
  const schema = { type: 'avro', schema: SCHEMA, tags: { '**.email': 'PII' }, rules: { domainRules } }
  return file('ottla.yaml', { topics: { [topic]: { partitions: 1 } }, schemas: { [`${topic}-value`]: schema } })
}

async function declare(topic: string, ...domainRules: object[]): Promise<void> {
  await output('apply', '-f', project(topic, ...domainRules))
  expect(await runWith(JSON.stringify(ADA), 'produce', topic)).toMatchObject({ code: 0 })
}

const consumed = async (topic: string): Promise<unknown> => JSON.parse(await output('consume', topic, '-c', '1'))

async function stored(topic: string, brokers = [at.kafka]): Promise<Buffer> {
  await using kafka = new Kafka({ brokers })
  for await (const { value } of kafka.consumer({ topics: [topic], autoOffsetReset: 'earliest' })) {
    return Buffer.from(value!)
  }
  throw new Error('no record')
}

async function send(method: string, url: string, body?: object): Promise<string> {
  const headers = { 'content-type': 'application/json' }
  return await (await fetch(url, { method, headers, body: JSON.stringify(body) ?? null })).text()
}

it('`ottla schema` sets tags and rules, and `produce` and `consume` execute them', async () => {
  await output('topic', 'create', 'typed', '-p', '1')
  await output('topic', 'create', 'refused', '-p', '1')
  await output('schema', 'register', 'typed-value', file('person.avsc', SCHEMA))
  const adult = { ...ADULT, onFailure: 'DLQ', params: { 'dlq.topic': 'refused' } }
  const rules = file('rules.json', { domainRules: [adult, HIDE] })
  expect((await run('schema', 'rules', 'typed-value', rules)).err).toContain('no field has the tag PII')
  expect((await run('schema', 'tag', 'typed-value', 'email', 'PII')).err).toContain('matches no field')
  await output('schema', 'tag', 'typed-value', '**.email', 'PII')
  expect(await output('schema', 'tag', 'typed-value')).toMatch(/Person.email +string +PII/)
  expect(await output('schema', 'rules', 'typed-value', rules)).toContain('has version 3')
  expect(await output('schema', 'rules', 'typed-value', rules)).toContain('has version 3')
  expect(JSON.parse(await output('schema', 'rules', 'typed-value'))).toMatchObject({ domainRules: [adult, HIDE] })

  expect(await output('schema', 'keys', 'typed-value')).toContain('has its data keys')
  expect(await runWith(CHILD, 'produce', 'typed', '--dlq-topic', 'refused')).toMatchObject({
    code: 2,
    err: expect.stringContaining('"adult"') as string,
  })
  expect(await consumed('refused')).toEqual({ ...ADA, age: 3, email: '<REDACTED>' })
  for (const wrong of [`{"email":"${SECRET}"`, JSON.stringify({ ...ADA, age: SECRET })]) {
    const { code, err } = await runWith(wrong, 'produce', 'typed')
    expect([code, err.includes(SECRET), err.includes('--raw')]).toEqual([2, false, false])
  }
  await runWith(JSON.stringify(ADA), 'produce', 'typed')
  expect([(await stored('typed')).includes(SECRET), await consumed('typed')]).toEqual([false, ADA])

  vi.stubEnv('LOCAL_SECRET', undefined)
  onTestFinished(() => void vi.stubEnv('LOCAL_SECRET', 'for tests'))
  expect((await runWith(JSON.stringify(ADA), 'produce', 'typed')).err).toContain('LOCAL_SECRET')
  const { out, err } = await run('consume', 'typed', '-e')
  expect([out.includes(SECRET), out.split('\n').length, err.includes('LOCAL_SECRET')]).toEqual([false, 2, true])
})

it('`ottla schema register --rules` makes one version', async () => {
  const rules = file('rules.json', { domainRules: [ADULT] })
  for (const _ of [1, 2]) {
    expect(await output('schema', 'register', 'once-value', file('a.avsc', SCHEMA), '--rules', rules)).toContain(
      'version 1 ',
    )
  }
})

it('`ottla apply` registers a contract once, also an earlier one, and refuses a wrong one', async () => {
  const plan = (...rules: object[]): Promise<string> => output('apply', '-f', project('applied', ...rules))
  expect(await plan(ADULT, HIDE)).toContain('new rules')
  expect(await plan(ADULT, HIDE)).toBe('')
  expect(await plan(HIDE)).toContain('new rules')
  expect(await plan(ADULT, HIDE)).toContain('new rules')
  expect(await plan(ADULT, HIDE)).toBe('')
  await expect(plan({ ...ADULT, type: 'WASM' })).rejects.toThrow(/ottla.yaml:1.*WASM/)
})

it('SQL decrypts for a query, and a `create` keeps the ciphertext', async () => {
  await declare('queried', HIDE)
  expect(await output('sql', 'select email from queried', '-e', '--unmask')).toContain(SECRET)
  const query = new Ottla([
    'sql',
    '--unmask',
    '-b',
    at.kafka,
    '-r',
    at.registry,
    'create stream copied as select id, email from queried',
  ])
  onTestFinished(async () => {
    query.child.kill('SIGINT')
    await query.ended
  })
  await vi.waitFor(async () => expect(await output('topic', 'ls')).toContain('copied'), 60_000)
  expect(JSON.parse(String(await stored('copied')))).toEqual({
    id: 'ada',
    email: expect.stringMatching(/^[\w+/=]{60,}$/) as string,
  })
})

it('the converters of Connect decrypt, check and encrypt', async () => {
  await declare('converted', ADULT, HIDE)
  const converter = converterOf('io.confluent.connect.avro.AvroConverter', 'value.converter', {
    'value.converter.schema.registry.url': at.registry,
    'value.converter.auto.register.schemas': 'false',
    'value.converter.use.latest.version': 'true',
  })
  const { schema, value } = await converter.fromBytes('converted', await stored('converted'))
  expect(value).toEqual(ADA)
  const bytes = (await converter.toBytes('converted', { schema, value }))!
  expect([bytes.includes(SECRET), (await converter.fromBytes('converted', bytes)).value]).toEqual([false, ADA])
  await expect(converter.toBytes('converted', { schema, value: { ...ADA, age: 3 } })).rejects.toThrow('"adult"')
})

it('a sink that fails shows no decrypted value in its dead letters or in the log', async () => {
  await declare('sunk', HIDE)
  await send('PUT', `${at.connect}/connectors/sunk/config`, {
    'connector.class': 'FileStreamSink',
    file: join(scratchDir(), 'out'),
    topics: 'sunk',
    'key.converter': 'org.apache.kafka.connect.storage.StringConverter',
    'value.converter': 'io.confluent.connect.avro.AvroConverter',
    'value.converter.schema.registry.url': at.registry,
    transforms: 'cast',
    'transforms.cast.type': 'org.apache.kafka.connect.transforms.Cast$Value',
    'transforms.cast.spec': 'email:int32',
    'errors.tolerance': 'all',
    'errors.log.enable': 'true',
    'errors.deadletterqueue.topic.name': 'sunk-dead',
    'errors.deadletterqueue.topic.replication.factor': '1',
    'errors.deadletterqueue.context.headers.enable': 'true',
  }).then((text) => expect(text).not.toContain('error_code'))
  await vi.waitFor(async () => expect(await output('topic', 'ls')).toContain('sunk-dead'), 60_000)
  await using kafka = new Kafka({ brokers: [at.kafka] })
  for await (const { value, headers } of kafka.consumer({ topics: ['sunk-dead'], autoOffsetReset: 'earliest' })) {
    const all = `${String(value)} ${Object.values(headers).map(String).join()} ${dev.err}`
    expect([all.includes('The details are hidden'), all.includes(SECRET)]).toEqual([true, false])
    break
  }
})

it('a source encrypts, and its failed transformation shows no value', async () => {
  const schema = { type: 'record', name: 'Line', fields: [{ name: 'email', type: 'string' }] }
  const schemas = {
    'lines-value': { type: 'avro', schema, tags: { '**.email': 'PII' }, rules: { domainRules: [HIDE] } },
  }
  await output('apply', '-f', file('ottla.yaml', { topics: { lines: { partitions: 1 } }, schemas }))
  const path = join(scratchDir(), 'lines')
  writeFileSync(path, `12345678\n${SECRET}\n`)
  const transform = (name: string, type: string, key: string, value: string): object => ({
    [`transforms.${name}.type`]: `org.apache.kafka.connect.transforms.${type}$Value`,
    [`transforms.${name}.${key}`]: value,
  })
  await send('PUT', `${at.connect}/connectors/lines/config`, {
    'connector.class': 'FileStreamSource',
    file: path,
    topic: 'lines',
    'value.converter': 'io.confluent.connect.avro.AvroConverter',
    'value.converter.schema.registry.url': at.registry,
    'value.converter.auto.register.schemas': 'false',
    'value.converter.use.latest.version': 'true',
    transforms: 'number,string,wrap',
    ...transform('number', 'Cast', 'spec', 'int32'),
    ...transform('string', 'Cast', 'spec', 'string'),
    ...transform('wrap', 'HoistField', 'field', 'email'),
    'errors.tolerance': 'all',
    'errors.log.enable': 'true',
  }).then((text) => expect(text).not.toContain('error_code'))
  expect([(await stored('lines')).includes('12345678'), await consumed('lines')]).toEqual([
    false,
    { email: '12345678' },
  ])
  await vi.waitFor(() => expect(dev.err).toMatch(/connector="lines".*The details are hidden/), 60_000)
  expect(dev.err).not.toContain(SECRET)
})

it('the console checks and encrypts what it writes, and never decrypts', async () => {
  await output('apply', '-f', project('shown', ADULT, HIDE))
  const schemaId = (await new RegistryClient(at.registry).latestVersion('shown-value'))!.id
  const write = (value: string): Promise<string> =>
    send('POST', `${at.http}/api/topics/shown/records`, { schemaId, value })
  expect(await write(CHILD)).toContain('adult')
  expect(await write(JSON.stringify(ADA))).toContain('"records":1')
  expect([(await stored('shown')).includes(SECRET), await consumed('shown')]).toEqual([false, ADA])
  const shown = await send('GET', `${at.http}/api/topics/shown/export?unmask=1`)
  expect([shown.includes('age'), shown.includes(SECRET)]).toEqual([true, false])
})

it('a mirror has the keys, and an erasure reaches it', async () => {
  await declare('mirrored', { ...HIDE, type: 'ENCRYPT_PERSON', params: { ...KEY, 'encrypt.person.field': 'id' } })
  await using target = await startKafka({ registry: true })
  await using kafka = new Kafka({ brokers: target.brokers })
  await new Mirrors(kafka).create('copy', { from: at.kafka, topics: 'mirrored' })
  const copyIs = (expected: object): Promise<void> =>
    vi.waitFor(
      async () => {
        const text = await output(
          'consume',
          'mirrored',
          '-e',
          '-b',
          target.bootstrapServers,
          '--registry',
          target.registryUrl,
        )
        expect(JSON.parse(text)).toEqual(expected)
      },
      { timeout: 60_000, interval: 200 },
    )
  await copyIs(ADA)
  await send('DELETE', `${at.registry}/person-keys/v1/persons/${hashPersonId('ada')}`)
  expect(await consumed('mirrored')).toEqual({ ...ADA, email: null })
  await copyIs({ ...ADA, email: null })
})

it('a tolerant sink skips an unknown schema in a topic without a subject', async () => {
  await declare('origin', ADULT)
  await using kafka = new Kafka({ brokers: [at.kafka] })
  await kafka.admin().topics.create({ name: 'replica', partitions: 1 })
  for (const value of [Buffer.of(0, 0, 0, 9, 9, 0), await stored('origin')]) {
    await kafka.producer().send('replica', { value })
  }
  const path = join(scratchDir(), 'replica.txt')
  const config = {
    'connector.class': 'FileStreamSink',
    topics: 'replica',
    file: path,
    'errors.tolerance': 'all',
    'value.converter': 'io.confluent.connect.avro.AvroConverter',
    'value.converter.schema.registry.url': at.registry,
  }
  expect(await send('PUT', `${at.connect}/connectors/replica/config`, config)).not.toContain('error_code')
  await vi.waitFor(() => expect(readFileSync(path, 'utf8')).toContain(SECRET), 20_000)
})
