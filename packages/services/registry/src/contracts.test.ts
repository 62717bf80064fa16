import { type ConsumerRecord, topic } from '@ottla/client'
import { formats, RegistryClient, schemaForWriter } from '@ottla/schema'
import { avro, json, protobuf } from '@ottla/schema/serdes'
import { describe, expect, it } from 'vitest'
import { condition, encryption, SECRET, startBench } from './contracts.test-support.ts'

const { client, served, connect, declare, write, read } = await startBench()
const kafka = connect(undefined, ['fields-dlq', 'payload-dlq', 'masked-dlq'])

const email = { name: 'email', type: 'string', 'confluent:tags': ['PII'] }
const record = (...fields: object[]): ReturnType<typeof avro<string>> =>
  avro(JSON.stringify({ type: 'record', name: 'Person', fields }))
const age = { name: 'age', type: 'int' }
const SERDES = {
  avro: record(email, age),
  json: json<unknown>({
    type: 'object',
    properties: { email: { type: 'string', 'confluent:tags': ['PII'] }, age: { type: 'integer' } },
  }),
  protobuf: protobuf(
    'syntax = "proto3"; import "confluent/meta.proto"; message Person { string email = 1 [(confluent.field_meta).tags = "PII"]; int32 age = 2; }',
  ) as ReturnType<typeof record>,
}
const person = SERDES.avro
const ADA = { email: SECRET, age: 36 }

async function firstOf(name: string): Promise<ConsumerRecord> {
  for await (const one of kafka.consumer({ topics: [name], autoOffsetReset: 'earliest' })) return one
  throw new Error('no record')
}

describe.each(Object.entries(SERDES))('%s', (name, serde) => {
  it('executes conditions and transforms, in opposite orders for writers and readers', async () => {
    const field = (rule: string, expr: string): object => ({
      name: rule,
      kind: 'TRANSFORM',
      mode: 'WRITEREAD',
      type: 'CEL_FIELD',
      expr,
    })
    const domainRules = [
      condition('message.age >= 18'),
      condition('false', { name: 'off', disabled: true }),
      field('a', 'typeName == "STRING" ; value + ";a"'),
      field('b', '"PII" in tags ; value + "b"'),
      {
        name: 'older',
        kind: 'TRANSFORM',
        mode: 'READ',
        type: 'CEL',
        expr: '{"email": message.email, "age": message.age + 1}',
      },
    ]
    await declare(name, serde, { ruleSet: { domainRules } })
    await expect(write(kafka, name, serde, { ...ADA, age: 3 })).rejects.toMatchObject({
      rule: 'check',
      message: 'the rule "check" is violated: message.age >= 18',
    })
    expect(await read(kafka, name, serde, await write(kafka, name, serde, ADA))).toEqual({
      email: `${SECRET};abb;a`,
      age: 37,
    })
  })

  it('encrypts, and shows no value in errors', async () => {
    const own = `${name}-secret`
    await declare(own, serde, {
      ruleSet: { domainRules: [condition('message.age != 1 || int(message.email) > 0'), encryption()] },
    })
    for (const wrong of [{ age: SECRET }, { age: 1 }, { email: [SECRET] }]) {
      const error = (await write(connect(), own, serde, { ...ADA, ...wrong }).catch((one: unknown) => one)) as Error
      expect(error.message).toContain('hidden')
      expect(`${error.stack} ${String(error.cause)}`).not.toContain(SECRET)
    }
    const bytes = await write(kafka, own, serde, ADA)
    expect(bytes.includes(SECRET)).toBe(false)
    expect(await read(connect(), own, serde, bytes)).toEqual(ADA)
  })
})

it.each([
  [{ type: 'WASM', onFailure: 'NONE' }, 'unsupported type WASM'],
  [{ onFailure: 'MAIL' }, 'has invalid action "MAIL"'],
  [{ onFailure: 'DLQ' }, 'which requires the parameter `dlq.topic`'],
  [{ expr: 'message.age.isOdd()' }, 'unsupported function isOdd'],
  [{ expr: 'message.age >' }, 'is not valid CEL'],
  [{ expr: 'message.age' }, 'not a boolean'],
  [{ onSuccess: 'ERROR' }, 'its onSuccess is ERROR'],
  [{ name: 'timed', when: 'never' }, 'is not valid at "when"'],
])('refuses a record for the rule %j', async (more, reason) => {
  const name = `wrong-${Buffer.from(reason).toString('hex')}`
  await declare(name, person, { ruleSet: { domainRules: [condition('true', more)] } })
  await expect(write(kafka, name, person, ADA)).rejects.toThrow(reason)
})

it('finds a version by its rules, also if a client has changed their form', async () => {
  await declare('found', person, { ruleSet: { domainRules: [condition('true')] } })
  const find = (expr: string): Promise<unknown> => {
    const ruleSet = { migrationRules: [], domainRules: [{ expr, disabled: false, doc: null, ...condition(expr) }] }
    return client.call('POST', '/subjects/found-value', { schema: person.definition.text, ruleSet })
  }
  expect(await find('true')).toMatchObject({ version: 1 })
  await expect(find('false')).rejects.toMatchObject({ status: 404 })
})

it('continues with onFailure NONE', async () => {
  await declare('lenient', person, {
    ruleSet: { domainRules: [condition('false', { mode: 'WRITEREAD', onFailure: 'NONE,ERROR' })] },
  })
  await expect(read(kafka, 'lenient', person, await write(kafka, 'lenient', person, ADA))).rejects.toThrow(
    'is violated',
  )
})

it.each([
  ['fields', { domainRules: [encryption()] }, '{"email":"<REDACTED>","age":3}'],
  ['payload', { encodingRules: [encryption({ type: 'ENCRYPT_PAYLOAD', tags: [] })] }, '<REDACTED>'],
])(
  'writes a dead letter without the encrypted %s, and still fails',
  async (name, rules: Record<string, object[]>, expected) => {
    const adult = condition('message.age >= 18', { onFailure: 'DLQ', params: { 'dlq.topic': `${name}-dlq` } })
    await declare(name, person, { ruleSet: { ...rules, domainRules: [adult, ...(rules['domainRules'] ?? [])] } })
    await kafka.admin().topics.create([{ name }, { name: `${name}-dlq` }])
    await expect(kafka.producer().send(topic(name, { value: person }), { value: { ...ADA, age: 3 } })).rejects.toThrow(
      'is violated',
    )
    const { value, headers } = await firstOf(`${name}-dlq`)
    expect([value, headers['__rule.name'], headers['__rule.subject']].map(String)).toEqual([
      expected,
      'check',
      `${name}-value`,
    ])
    const bytes = await write(kafka, name, person, ADA)
    expect([bytes.includes(SECRET), await read(connect(), name, person, bytes)]).toEqual([false, ADA])
  },
)

it('keeps tagged values out of errors and dead letters, also without encryption', async () => {
  const rule = condition('int(message.email) > 0', { onFailure: 'DLQ', params: { 'dlq.topic': 'masked-dlq' } })
  await declare('masked', person, { ruleSet: { domainRules: [rule] } })
  await kafka.admin().topics.create('masked-dlq')
  await expect(write(kafka, 'masked', person, ADA)).rejects.toThrow('hidden')
  const { value, headers } = await firstOf('masked-dlq')
  expect([value, ...Object.values(headers)].map(String).join()).not.toContain(SECRET)
  const untagged = record({ name: 'email', type: 'string' })
  await declare('labelled', untagged, { metadata: { tags: { '**.email': ['PII'] } } })
  await expect(write(kafka, 'labelled', untagged, { email: [SECRET] })).rejects.toThrow('hidden')
})

describe('a writer cannot bypass the rules', () => {
  const ruleSet = { domainRules: [encryption()] }
  const newer = record(email, age, { name: 'city', type: 'string', default: '' })

  it('with an older version', async () => {
    await declare('older', person, {})
    await declare('older', newer, { ruleSet })
    const finder = avro(person.definition.text, { register: false })
    await expect(write(connect(), 'older', finder, ADA)).rejects.toThrow('lacks the rule "hide"')
    expect((await write(connect(), 'older', person, ADA)).includes(SECRET)).toBe(false)
  })

  it('with a schema that lacks one of the tags, and does not register it', async () => {
    const phone = { name: 'phone', type: 'string', 'confluent:tags': ['PII'] }
    await declare('untagged', record(email, phone), { ruleSet })
    const without = record({ name: 'email', type: 'string' }, phone)
    await expect(write(kafka, 'untagged', without, { email: SECRET, phone: '1' })).rejects.toThrow(
      'lacks the tag PII on Person.email',
    )
    expect(await client.call('GET', '/subjects/untagged-value/versions')).toEqual([1])
  })

  it('with rules that only a reference has', async () => {
    await declare('inner', person, { ruleSet })
    const body = {
      schema: '{"type":"array","items":"Person"}',
      references: [{ name: 'Person', subject: 'inner-value', version: 1 }],
    }
    const { id } = await client.request('registered', 'POST', '/subjects/outer-value/versions', body)
    const known = await schemaForWriter(new RegistryClient(served.url), 'outer-value', id)
    expect(() =>
      client.contracts.write({ known, message: null, data: Buffer.of(0) }, { topic: 'outer', part: 'value' }),
    ).toThrow('(hide)')
  })

  it('with the descriptor of a Protobuf schema', () => {
    const parse = (text: string): ReturnType<(typeof formats)[string]['parse']> => formats['PROTOBUF']!.parse(text, [])
    expect(parse(parse(SERDES.protobuf.definition.text).textAs('serialized')!).text).toContain(
      '[(confluent.field_meta).tags = "PII"]',
    )
  })
})

it('migrates up and down, once, also past a version that has inherited the rules', async () => {
  const second = record(email, { name: 'months', type: 'int' })
  const third = record(email, { name: 'months', type: 'int' }, { name: 'city', type: 'string', default: '' })
  const rule = (mode: string, expr: string): object => ({ name: mode, kind: 'TRANSFORM', type: 'JSONATA', mode, expr })
  const migrationRules = [
    rule('UPGRADE', '{"email": email, "months": age * 12}'),
    rule('DOWNGRADE', '{"email": email, "age": months / 12}'),
  ]
  await client.call('PUT', '/config/moved-value', { compatibility: 'NONE' })
  await declare('moved', person, { ruleSet: { domainRules: [encryption()] } })
  await declare('moved', second, { ruleSet: { domainRules: [encryption()], migrationRules } })
  await declare('moved', third, {})
  expect(await read(kafka, 'moved', third, await write(kafka, 'moved', person, ADA))).toEqual({
    email: SECRET,
    months: 432,
    city: '',
  })
  expect(
    await read(kafka, 'moved', person, await write(kafka, 'moved', third, { email: SECRET, months: 432 })),
  ).toEqual(ADA)
  expect(await client.call('GET', '/subjects/moved-value/versions')).toEqual([1, 2, 3])
})
