import { CpuQuotas } from '@ottla/base'
import { Kafka, type KafkaOptions } from '@ottla/client'
import { startRegistry } from '@ottla/host'
import { ServiceLogin } from '@ottla/host/login'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ADMIN, ALICE, startBroker } from './users.test-support.ts'

const PLAIN = { schema: '"string"' }
const enforced = (level: string): object => ({ ...PLAIN, metadata: { properties: { 'ottla.enforce': level } } })

interface Stage {
  readonly alice: Kafka
  readonly allow: (operation: 'read' | 'write' | 'alter-configs', topic: string) => Promise<unknown>
  /** Resolves to the status. The registries take turns, so some of the changes are forwarded. */
  readonly send: (user: object, request: string, body?: object) => Promise<number>
}

async function start(registries: number): Promise<Stage> {
  const { node } = await startBroker()
  const as = (username: string): KafkaOptions => ({
    brokers: [`127.0.0.1:${node.addresses.get('CLIENTS')!.port}`],
    sasl: { mechanism: 'plain', username, password: `${username}-secret` },
    logger: 'error',
  })
  const [admin, alice] = [new Kafka(as('admin')), new Kafka(as('alice'))]
  onTestFinished(async () => {
    await Promise.all([admin.close(), alice.close()])
  })
  await admin.admin().topics.create(['orders', 'payments'].map((name) => ({ name, partitions: 1 })))
  const urls: string[] = []
  while (urls.length < registries) {
    const login = await ServiceLogin.for(as('admin'), '_schemas')
    const registry = await startRegistry({
      host: '127.0.0.1',
      port: 0,
      connect: async () => new Kafka(as('admin')),
      login,
    })
    onTestFinished(() => registry.close())
    await registry.open()
    urls.push(registry.url)
  }
  let count = 0
  return {
    alice,
    allow: (operation, name) =>
      admin.admin().acls.create({ resource: 'topic', name, principal: 'User:alice', operation }),
    send: async (user, request, body) => {
      const [method, path] = request.split(' ') as [string, string]
      const headers = { ...user, 'content-type': 'application/json' }
      const sent = { method, headers, body: body === undefined ? null : JSON.stringify(body) }
      return (await fetch(urls[count++ % registries]! + path, sent)).status
    },
  }
}

it('the permissions of a topic apply to its keys, but an erasure needs those for all subjects', async () => {
  const { allow, send } = await start(2)
  const [kek, key] = [{ name: 'main', kmsType: 'local-kms', kmsKeyId: 'id' }, { encryptedKeyMaterial: 'AAAA' }]
  const [person, keks] = [`persons/${'a'.repeat(64)}`, '/dek-registry/v1/keks']
  const keysOf = (topic: string): string[] => [
    `${keks}/main/deks/${topic}-value`,
    `/person-keys/v1/keks/main/subjects/${topic}-value/${person}`,
  ]
  await allow('write', 'orders')
  expect([await send(ALICE, `POST ${keks}`, kek), await send(ADMIN, `POST ${keks}`, kek)]).toEqual([403, 200])
  const access = async (path: string): Promise<number[]> => [
    await send(ALICE, `POST ${path}`, key),
    await send(ALICE, `GET ${path}`),
  ]
  const [dataKey, personKey] = keysOf('orders') as [string, string]
  expect(await send(ADMIN, `POST ${dataKey}`, key)).toBe(200)
  expect(await access(dataKey)).toEqual([403, 200])
  expect(await access(personKey)).toEqual([200, 200])
  for (const path of keysOf('payments')) expect(await access(path)).toEqual([403, 403])
  const list = `GET /person-keys/v1/${person}`
  expect([await send(ALICE, list), await send(ADMIN, list)]).toEqual([403, 200])
  for (const [path, status] of [
    [keysOf('orders')[0], 204],
    [`/person-keys/v1/${person}`, 200],
  ] as const) {
    expect(await send(ALICE, `DELETE ${path}`)).toBe(403)
    expect([await send(ADMIN, `DELETE ${path}`), await send(ADMIN, `DELETE ${path}`)]).toEqual([status, status])
  }
})

it('a producer can add a field, but cannot take the encryption away from the other producers', async () => {
  const { allow, send } = await start(1)
  const register = 'POST /subjects/orders-value/versions'
  const PII = { 'confluent:tags': ['PII'] }
  const order = (email: object, ...more: string[]): object => {
    const fields = [{ name: 'name', ...PII }, { name: 'email', ...email }, ...more.map((name) => ({ name }))]
    const typed = fields.map((one) => ({ ...one, type: 'string', default: '' }))
    return { schema: JSON.stringify({ type: 'record', name: 'Order', fields: typed }) }
  }
  const hide = { name: 'hide', type: 'ENCRYPT', tags: ['PII'], params: { 'encrypt.kek.name': 'main' } }
  const copy = { name: 'copy', type: 'CEL_FIELD', expr: 'name == "note" ; message.email' }
  expect(await send(ADMIN, register, { ...order(PII), ruleSet: { domainRules: [hide] } })).toBe(200)
  await allow('write', 'orders')
  expect(await send(ALICE, register, order(PII, 'note'))).toBe(200)
  for (const domainRules of [[], [copy, hide]]) {
    expect(await send(ALICE, register, { ...order(PII, 'note'), ruleSet: { domainRules } })).toBe(403)
  }
  expect(await send(ALICE, register, order({}, 'note'))).toBe(403)
  await allow('alter-configs', 'orders')
  expect(await send(ALICE, register, order({}, 'note'))).toBe(200)
})

it('S63: the permissions of a topic apply to its subjects, and to no others', async () => {
  const { allow, send } = await start(1)
  expect(await send(ADMIN, 'POST /subjects/payments-value/versions', { schema: '"long"' })).toBe(200)
  await allow('read', 'orders')
  expect(await send(ALICE, 'POST /subjects/orders-value/versions', PLAIN)).toBe(403)
  await allow('write', 'orders')
  expect(await send(ALICE, 'POST /subjects/orders-value/versions', PLAIN)).toBe(200)
  for (const path of ['/subjects/orders-value/versions/1', '/schemas/ids/2']) {
    expect(await send(ALICE, `GET ${path}`), path).toBe(200)
  }
  const foreign = ['/subjects', '/schemas', '/subjects/payments-value/versions/1', '/schemas/ids/1', '/schemas/ids/9']
  for (const path of [...foreign, '/schemas/ids/1/subjects', '/apis/registry/v3/ids/globalIds/1']) {
    expect(await send(ALICE, `GET ${path}`), path).toBe(403)
  }
  expect(await send(ALICE, 'POST /subjects/payments-value/versions', PLAIN)).toBe(403)
  expect(await send(ALICE, 'DELETE /subjects/orders-value')).toBe(403)
  await allow('alter-configs', 'orders')
  expect(await send(ALICE, 'PUT /config/orders-value', { alias: 'payments-value' })).toBe(200)
  expect(await send(ALICE, 'GET /subjects/orders-value/versions/1')).toBe(403)
  expect(await send(ALICE, 'PUT /mode/orders-value?force=true', { mode: 'IMPORT' })).toBe(403)
  expect(await send(ALICE, 'DELETE /subjects/orders-value')).toBe(200)
})

it('S63: enforcement needs ALTER_CONFIGS for the topic, at each registry and at the broker', async () => {
  const { alice, allow, send } = await start(2)
  await allow('write', '_schemas')
  const register = 'POST /subjects/payments-value/versions'
  const atBoth = async (user: object, request: string, body?: object): Promise<number[]> => [
    await send(user, request, body),
    await send(user, request, body),
  ]
  // Until both are in the group, a change may find no primary.
  await vi.waitFor(async () => expect(await atBoth(ALICE, register, PLAIN)).toEqual([200, 200]), { timeout: 30_000 })
  expect(await atBoth(ALICE, register, enforced('id'))).toEqual([403, 403])
  const write = (key: object, value: object | null): Promise<unknown> =>
    alice.producer().send('_schemas', { key: JSON.stringify(key), value: value && JSON.stringify(value) })
  const version = { keytype: 'SCHEMA', subject: 'payments-value', version: 2, magic: 1 }
  await expect(write(version, { id: 9, ...enforced('id') })).rejects.toThrow(
    'ALTER_CONFIGS permission on topic payments',
  )
  const ticket = { keytype: 'NOOP', subject: `ottla.ticket.${'0'.repeat(64)}`, magic: 0 }
  await expect(write(ticket, null)).rejects.toThrow('ALTER_CONFIGS permission on topic _schemas')

  for (const level of ['id', 'value']) expect(await send(ADMIN, register, enforced(level))).toBe(200)
  expect(await atBoth(ALICE, register, enforced('off'))).toEqual([403, 403])
  const ruleSet = { domainRules: [{ name: 'never', kind: 'CONDITION', mode: 'WRITE', type: 'CEL', expr: 'false' }] }
  expect(await atBoth(ALICE, register, { ...enforced('value'), ruleSet })).toEqual([403, 403])
  expect(await atBoth(ALICE, register, { schema: '["string","null"]', metadata: {} })).toEqual([403, 403])
  for (const path of ['', '/versions/1']) expect(await send(ALICE, `DELETE /subjects/payments-value${path}`)).toBe(403)
  const unknown = { ...version, version: 99 }
  await vi.waitFor(() => expect(write(unknown, null)).rejects.toThrow('ALTER_CONFIGS'), { timeout: 30_000 })
  // A new version inherits the rule.
  expect(await send(ALICE, register, { schema: '["string","null"]' })).toBe(200)
  for (const operation of ['read', 'alter-configs'] as const) await allow(operation, 'payments')
  expect(await send(ALICE, 'DELETE /subjects/payments-value')).toBe(200)
})

it('a user that has overdrawn its CPU quota waits alone, whichever registry forwards its schema', async () => {
  const { allow, send } = await start(2)
  await allow('write', 'orders')
  const register = (user: object) => send(user, 'POST /subjects/orders-value/versions', PLAIN)
  await expect.poll(() => register(ALICE)).toBe(200)
  const quotaOf = vi.spyOn(CpuQuotas.prototype, 'of')
  onTestFinished(() => quotaOf.mockRestore())
  expect([await register(ALICE), await register(ALICE)]).toEqual([200, 200])
  // The primary must not treat the forwarded request as anonymous.
  expect(new Set(quotaOf.mock.calls.flat())).toEqual(new Set(['User:alice']))

  const overdrafts = quotaOf.mock.results.map(({ value }) => vi.spyOn(value, 'isExceeded', 'get').mockReturnValue(true))
  const statuses: number[] = []
  const waiting = [register(ALICE), send(ALICE, 'POST /compatibility/subjects/orders-value/versions', PLAIN)].map(
    async (response) => statuses.push(await response),
  )
  expect([await register(ADMIN), await register(ADMIN)]).toEqual([200, 200])
  expect(statuses).toEqual([])
  for (const overdraft of overdrafts) overdraft.mockRestore()
  await Promise.all(waiting)
  expect(statuses).toEqual([200, 200])
})
