// The parser of the AsyncAPI project reads what `ottla asyncapi` exports.

import { execFileSync } from 'node:child_process'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { RegistryClient } from '@ottla/schema'
import { afterAll, expect, test } from 'vitest'
import { currentBundle } from '../../tools/command.mjs'
import { cacheDir } from '../harness/cache.ts'
import { until } from '../harness/process.ts'
import { freshDev } from '../harness/targets/ottla.ts'

interface Parsed {
  readonly document?: { json(): { readonly channels: Readonly<Record<string, object>>; readonly operations: object } }
  readonly diagnostics: readonly { readonly severity: number; readonly message: string }[]
}

const load = createRequire(join(cacheDir, 'npm-asyncapi', 'index.js'))
const { Parser } = load('@asyncapi/parser') as {
  Parser: new (options: object) => { parse(text: string): Promise<Parsed> }
}
const { AvroSchemaParser } = load('@asyncapi/avro-schema-parser') as { AvroSchemaParser: () => object }
const parse = (text: string): Promise<Parsed> => new Parser({ schemaParsers: [AvroSchemaParser()] }).parse(text)
const errorsOf = ({ diagnostics }: Parsed): unknown[] => diagnostics.filter(({ severity }) => severity === 0)

const command = join(await currentBundle(), 'command.js')
const target = await freshDev()
afterAll(() => target.kill())
const banner = await until('the banner', 60_000, () => /^\{.*\}$/m.exec(target.output())?.[0])
const { kafka: brokers, registry } = JSON.parse(banner) as { kafka: string; registry: string }
const ottla = (...args: string[]): string =>
  execFileSync(process.execPath, [command, ...args, '-b', brokers], { encoding: 'utf8' })

const TAGS = { 'confluent:tags': ['PII'] }
const record = (name: string, ...fields: object[]): object => ({ type: 'record', name, fields })
const adult = { name: 'adult', kind: 'CONDITION', mode: 'WRITE', type: 'CEL', expr: 'message.age >= 18' }
const hide = { name: 'hide', kind: 'TRANSFORM', mode: 'WRITEREAD', type: 'ENCRYPT', tags: ['PII'] }
const SUBJECTS: Readonly<Record<string, { readonly schema: object | string; readonly [more: string]: unknown }>> = {
  money: { schema: record('Money', { name: 'cents', type: 'long' }) },
  'avro-key': { schema: '"string"' },
  'avro-value': {
    schema: record(
      'P',
      { name: 'email', type: 'string', ...TAGS },
      { name: 'age', type: 'int' },
      { name: 'due', type: 'Money' },
    ),
    references: [{ name: 'Money', subject: 'money', version: 1 }],
    ruleSet: { domainRules: [adult, { ...hide, params: { secret: 'hunter2' } }] },
  },
  street: {
    schemaType: 'JSON',
    schema: { $ref: '#/definitions/id', definitions: { id: { type: 'string', ...TAGS } } },
  },
  'json-key': { schemaType: 'JSON', schema: { type: 'integer' } },
  'json-value': {
    schemaType: 'JSON',
    schema: {
      $id: 'https://shop.example/person.json',
      type: 'object',
      properties: { id: { $ref: '#/definitions/id' }, street: { $ref: 'street.json' }, parent: { $ref: '#' } },
      definitions: { id: { type: 'integer' } },
    },
    references: [{ name: 'street.json', subject: 'street', version: 1 }],
  },
  'modern-key': { schema: record('Key', { name: 'id', type: ['null', 'long'] }) },
  'modern-value': {
    schemaType: 'JSON',
    schema: {
      $schema: 'https://json-schema.org/draft/2020-12/schema',
      prefixItems: [{ $ref: '#/$defs/n' }],
      $defs: { n: { type: 'number' } },
    },
  },
  'proto-key': { schemaType: 'PROTOBUF', schema: 'syntax = "proto3"; message K { string id = 1; }' },
  'proto-value': {
    schemaType: 'PROTOBUF',
    schema:
      'syntax = "proto3"; import "confluent/meta.proto"; message A { int32 n = 1; } message B { string phone = 1 [(confluent.field_meta).tags = "PII"]; }',
  },
}

test('the parser accepts all three formats, with references, owners, rules and groups', async () => {
  ottla('topic', 'create', 'avro', 'json', 'modern', 'proto', 'plain.v1', '-p', '2', '-c', 'cleanup.policy=compact')
  ottla('topic', 'catalog', 'avro', '--owner', 'crm', '--description', 'People', '--tag', 'core')
  for (const [subject, { schema, ...rest }] of Object.entries(SUBJECTS)) {
    const body = { ...rest, schema: typeof schema === 'string' ? schema : JSON.stringify(schema) }
    await new RegistryClient(registry).call('POST', `/subjects/${subject}/versions`, body)
  }
  await using kafka = new Kafka({ brokers: [brokers], logger: 'error' })
  for (const topic of ['avro', 'plain.v1']) {
    await kafka.admin().groups.commit('mail/ü #1', { topic, partition: 0, offset: 0 })
  }

  const text = ottla('asyncapi', '-r', registry.replace('//', '//me:hunter2@'))
  expect(text).not.toContain('hunter2')
  const parsed = await parse(text)
  expect(errorsOf(parsed)).toEqual([])
  const { channels, operations } = parsed.document!.json()
  expect(Object.keys(channels)).toEqual(['avro', 'json', 'modern', 'plain.v1', 'proto'])
  const payload = (schema: unknown, more = {}): object => ({ messages: { record: { payload: { schema }, ...more } } })
  const contract = { taggedFields: [{ field: 'P.email', tags: ['PII'], isEncrypted: true }], rules: [adult, hide] }
  expect(channels).toMatchObject({
    avro: {
      description: 'People',
      tags: [{ name: 'core' }],
      'x-owner': 'crm',
      bindings: { kafka: { partitions: 2, replicas: 1, topicConfiguration: { 'cleanup.policy': ['compact'] } } },
      // The parser turns Avro into JSON Schema.
      ...payload(
        { properties: { due: { properties: { cents: { type: 'integer' } } } } },
        { 'x-value-contract': contract },
      ),
    },
    json: payload({ properties: { id: { type: 'integer' }, street: { type: 'string' }, parent: { type: 'object' } } }),
    modern: payload({ prefixItems: [{ type: 'number' }] }),
    proto: payload(expect.stringContaining('message B'), {
      'x-value-contract': { taggedFields: [{ field: 'B.phone' }] },
    }),
  })
  expect(Object.values(operations)).toMatchObject([
    { action: 'receive', channel: { address: 'avro' }, bindings: { kafka: { groupId: { enum: ['mail/ü #1'] } } } },
    { channel: { address: 'plain.v1' } },
  ])
  // The parser does look at the bindings.
  expect(errorsOf(await parse(text.replace('"partitions": 2', '"partitions": "two"')))).not.toEqual([])
})
