/** The registry and the SQL server see only the console's account, so they cannot enforce the user's role. */
import { Kafka } from '@ottla/client'
import { startRegistry, startSql } from '@ottla/host'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import type { Role } from '../api-types.ts'
import { serveConsole } from '../console.test-support.ts'
import type { Call } from './route.ts'

const schemaOf = (email: object = {}): string =>
  JSON.stringify({ type: 'record', name: 'Customer', fields: [{ name: 'email', type: 'string', ...email }] })

async function startServices() {
  const server = await startKafka({ topics: ['customers', 'scratch', 'connect-configs'] })
  const cluster = { brokers: server.brokers, logger: 'error' } as const
  const address = { host: '127.0.0.1', port: 0 }
  const registry = await startRegistry({ ...address, connect: async () => new Kafka(cluster) })
  const sql = await startSql({ ...address, cluster, registry: registry.url })
  onTestFinished(async () => {
    await sql.close()
    await registry.close()
    await server.stop()
  })
  const outcomes: unknown[] = []
  const onChange: Call['onChange'] = (_api, _type, _name, outcome) => void outcomes.push(outcome)
  const openAs = async (role: Role, registryUrl = registry.url) => {
    const caller = { person: { principal: 'User:alice', role }, onChange }
    const url = await serveConsole(server.bootstrapServers, registryUrl, undefined, undefined, caller, { sql: sql.url })
    return async (method: string, path: string, body: object = {}): Promise<string> => {
      const sent = { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } }
      return await (await fetch(`${url}/api/${path}`, { method, ...(method !== 'GET' && sent) })).text()
    }
  }
  const register = (subject: string, body: object) =>
    new RegistryClient(registry.url).request('registered', 'POST', `/subjects/${subject}/versions`, body)
  return { openAs, register, outcomes }
}

it('reserves a stream over an internal topic for admins', async () => {
  const { openAs } = await startServices()
  const [admin, editor] = [await openAs('admin'), await openAs('editor')]
  const declare = (name: string, topic: string): object => ({
    statements: `create stream ${name} (id int) with (kafka_topic = '${topic}', value_format = 'json')`,
  })
  expect(await admin('POST', 'sql', declare('settings', 'connect-configs'))).not.toContain('error')
  for (const statements of ['describe Settings', 'select * from settings', 'drop stream settings delete topic']) {
    expect(await editor('POST', 'sql', { statements, mayDelete: true }), statements).toContain('ROLE_REQUIRED')
  }
  expect(await editor('DELETE', 'sql/sources/SETTINGS')).toContain('ROLE_REQUIRED')
  expect(await editor('GET', 'sql/columns?source=settings')).toContain('ROLE_REQUIRED')
  expect(await editor('POST', 'sql', declare('people', 'customers'))).not.toContain('error')
  expect(await editor('GET', 'sql/columns?source=people')).toContain('"ID"')
})

it('audits the outcome of a statement that follows the first result', async () => {
  const { openAs, outcomes } = await startServices()
  const admin = await openAs('admin')
  await admin('POST', 'sql', { statements: 'show topics; drop stream missing' })
  await admin('POST', 'sql', { statements: 'drop stream if exists missing; describe missing' })
  await admin('POST', 'sql', { statements: 'drop stream if exists missing; drop stream missing' })
  expect(await Promise.all(outcomes)).toEqual(['STATEMENT_FAILED', null, 'PARTIALLY_APPLIED'])
})

it('does not let a redrive copy masked records to a topic without their tags', async () => {
  const { openAs, register } = await startServices()
  await register('customers-value', { schema: schemaOf({ 'confluent:tags': ['PII'] }) })
  const [admin, editor] = [await openAs('admin'), await openAs('editor')]
  await admin('POST', 'topics/customers/records', { value: '{"email":"ada@example.com"}' })
  expect(await editor('GET', 'topics/customers/export')).toContain('MASKED')
  const copy = { toOriginal: 'scratch' }
  const refusal = await editor('POST', 'topics/customers/redrive', copy)
  expect(await editor('GET', 'topics/scratch/export')).not.toContain('ada@')
  expect(refusal).toContain('requires unmasking')
  expect(await editor('POST', 'topics/customers/redrive?unmask=1', copy)).toContain('ROLE_REQUIRED')
  expect(await admin('POST', 'topics/customers/redrive?unmask=1', copy)).toContain('"redriven":1')
})

it('lets only admins remove a mask or change which fields are encrypted', async () => {
  const { openAs, register } = await startServices()
  const tagged = schemaOf({ 'confluent:tags': ['PII'] })
  const params = { 'encrypt.kek.name': 'main', 'encrypt.kms.type': 'local-kms', 'encrypt.kms.key.id': 'test' }
  const encrypt = { name: 'hide', kind: 'TRANSFORM', mode: 'WRITEREAD', type: 'ENCRYPT', tags: ['PII'], params }
  await register('plain-value', { schema: schemaOf() })
  await register('customers-value', { schema: tagged })
  await register('secrets-value', { schema: tagged, ruleSet: { domainRules: [encrypt] } })
  const [admin, editor] = [await openAs('admin'), await openAs('editor')]
  const untagged = { type: 'AVRO', text: schemaOf() }
  expect(await editor('POST', 'schemas/customers-value/versions', untagged)).toBe('{}')
  expect(await editor('DELETE', 'schemas/customers-value')).toContain('ROLE_REQUIRED')
  expect(await editor('POST', 'schemas/secrets-value/versions', untagged)).toContain('ROLE_REQUIRED')
  expect(await editor('DELETE', 'schemas/plain-value')).toBe('{}')
  expect(await admin('DELETE', 'schemas/customers-value')).toBe('{}')
})

it('does not let an editor remove a mask that a later version of a referenced subject adds', async () => {
  const { openAs, register } = await startServices()
  await register('customer', { schema: schemaOf() })
  const order = { type: 'record', name: 'Order', fields: [{ name: 'customer', type: 'Customer' }] }
  const references = [{ name: 'Customer', subject: 'customer', version: 1 }]
  await register('customers-value', { schema: JSON.stringify(order), references })
  await register('customer', { schema: schemaOf({ 'confluent:tags': ['PII'] }) })
  const editor = await openAs('editor')
  await editor('POST', 'topics/customers/records', { value: '{"customer":{"email":"ada@example.com"}}' })
  expect(await editor('GET', 'topics/customers/export')).toContain('MASKED')
  expect(await editor('DELETE', 'schemas/customers-value')).toContain('ROLE_REQUIRED')
})

it('keeps the masks of dead letters when SQL deletes their original topic', async () => {
  const { openAs, register } = await startServices()
  await register('customers-value', { schema: schemaOf({ 'confluent:tags': ['PII'] }) })
  const editor = await openAs('editor')
  const headers = [{ name: 'kafka_dlt-original-topic', value: 'customers' }]
  await editor('POST', 'topics/scratch/records', { value: '{"email":"ada@example.com"}', headers })
  const statements = `create stream people with (kafka_topic = 'customers', value_format = 'avro');
    drop stream people delete topic`
  const response = await editor('POST', 'sql', { statements, mayDelete: true })
  expect(await editor('GET', 'topics/scratch/export')).toContain('MASKED')
  expect(response).toContain('customers-value was not deleted')
})

const proto = (field: string): string => `syntax = "proto3"; import "confluent/meta.proto"; message C { ${field}; }`
const jsonSchema = (properties: object): string => JSON.stringify({ type: 'object', properties })

it.each([
  ['AVRO', schemaOf({ 'confluent:tags': ['PII'] }), schemaOf({ name: 'mail', aliases: ['email'] })],
  ['PROTOBUF', proto('string email = 1 [(confluent.field_meta).tags = "PII"]'), proto('string mail = 1')],
  [
    'JSON',
    jsonSchema({ email: { type: 'string', 'confluent:tags': ['PII'] } }),
    jsonSchema({ email: { type: 'string' } }),
  ],
])('keeps a field masked in %s after an editor has registered it without its tag', async (type, tagged, untagged) => {
  const { openAs, register } = await startServices()
  const { id: schemaId } = await register('customers-value', { schemaType: type, schema: tagged })
  const editor = await openAs('editor')
  await editor('POST', 'topics/customers/records', { value: '{"email":"ada@example.com"}', schemaId })
  await editor('PATCH', 'schemas/customers-value', { level: 'NONE' })
  expect(await editor('POST', 'schemas/customers-value/versions', { type, text: untagged })).toBe('{}')
  const selected = await editor('POST', 'sql', { statements: 'select * from customers limit 1' })
  for (const shown of [await editor('GET', 'topics/customers/export'), selected]) {
    expect(shown).toContain('MASKED')
    expect(shown).not.toContain('ada@')
  }
})

it('does not apply a transform to an edited copy a second time', async () => {
  const { openAs, register } = await startServices()
  const mark = { name: 'mark', kind: 'TRANSFORM', mode: 'WRITE', type: 'CEL_FIELD', expr: "value + '!'" }
  const plain = await register('customers-value', { schema: schemaOf() })
  const editor = await openAs('editor')
  const resend = (schemaId: number): Promise<string> =>
    editor('POST', 'topics/customers/records', { value: '{"email":"a!"}', schemaId, decodedWith: [schemaId] })
  expect(await resend(plain.id)).toContain('"records":1')
  const marked = await register('customers-value', { schema: schemaOf(), ruleSet: { domainRules: [mark] } })
  expect(await resend(marked.id)).toContain('TRANSFORMED_COPY')
})

it('assumes no schema while the registry is unreachable only if the records of the topic have none', async () => {
  const { openAs } = await startServices()
  const editor = await openAs('editor', 'http://127.0.0.1:1')
  expect(await editor('GET', 'topics/customers/schema')).toContain('"isUnknown":true')
  await editor('POST', 'topics/customers/records', { value: '{}' })
  expect(await editor('GET', 'topics/customers/schema')).toContain('"isUnknown":false')
  await editor('POST', 'topics/customers/records', { value: 'AAAAAAEC', base64: ['value'] })
  expect(await editor('GET', 'topics/customers/schema')).toContain('"isUnknown":true')
})

it('writes no text key while the registry is unreachable, unless the user chooses plain text', async () => {
  const { openAs, register } = await startServices()
  await register('customers-key', { schema: '"string"' })
  const editor = await openAs('editor', 'http://127.0.0.1:1')
  const write = (body: object): Promise<string> => editor('POST', 'topics/customers/records', { key: 'k', ...body })
  expect(await editor('GET', 'topics/customers/key-format')).toContain('cannot check')
  expect(await write({ value: 'v' })).toContain('cannot check')
  expect(await write({ value: 'v', plainKey: true })).toContain('"records":1')
  expect(await write({ value: 'v' })).toContain('cannot check')
})
