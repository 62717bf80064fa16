import { Kafka } from '@ottla/client'
import { startRegistry } from '@ottla/host'
import { readCatalog } from '@ottla/platform'
import { RegistryClient } from '@ottla/schema'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import { openConsole, serveConsole } from '../console.test-support.ts'
import type { Plan } from '../plan-types.ts'

const STALE = { error: { code: 'STALE_PLAN' } }

/** Resolves to the last line of the response. */
async function send(url: string, request: string, body: object): Promise<unknown> {
  const [method, path] = request.split(' ') as [string, string]
  const headers = { 'content-type': 'application/json' }
  const response = await fetch(`${url}/api/${path}`, { method, headers, body: JSON.stringify(body) })
  return JSON.parse((await response.text()).trim().split('\n').at(-1)!)
}

function previewAt(url: string) {
  return async (request: string, body: object = {}) => {
    const plan = (await send(url, `${request}?preview=1`, body)) as Plan
    return { ...plan, confirm: (sent = body) => send(url, request, { ...sent, plan: plan.token }) }
  }
}

async function setUp() {
  const { url, kafka } = await openConsole(
    ['orders', 'orders.dlq', 'billing.retry.0'].map((name) => ({ name, partitions: 1 })),
  )
  const producer = kafka.producer()
  const write = (topic: string, count: number, record: object = {}) =>
    producer.sendBatch(
      topic,
      Array.from({ length: count }, () => ({ value: 'a', ...record })),
    )
  return {
    url,
    kafka,
    write,
    fail: (count: number, reason: string) =>
      write('orders.dlq', count, { headers: { '__dlq.errors.group': 'billing', '__dlq.errors.message': reason } }),
    range: async (topic: string) => (await kafka.admin().offsets.ranges(topic)).flatMap(({ from, to }) => [from, to]),
    preview: previewAt(url),
  }
}

it('redrives and deletes only the previewed records, and only once', async () => {
  const { kafka, fail, range, preview } = await setUp()
  await fail(6, 'no paper')
  const plan = await preview('POST topics/orders.dlq/redrive', { delete: true })
  expect(plan.effects).toEqual([
    'Sends 6 records to group billing.',
    'Failure reasons: no paper',
    'Then deletes up to 6 records from orders.dlq, including any redriven earlier.',
  ])
  expect(await kafka.admin().topics.list()).toHaveLength(3)
  await fail(20, 'no ink')
  expect(await plan.confirm()).toMatchObject({ redriven: 6, deleted: true })
  expect(await range('orders.dlq')).toEqual([6, 26])
  expect(await plan.confirm()).toMatchObject(STALE)
})

it('changes a quota only if it is still the previewed one', async () => {
  const { kafka, preview } = await setUp()
  const { quotas } = kafka.admin()
  const key = 'producer_byte_rate'
  const entity = [{ type: 'user', name: 'alice' }]
  const set = async (value: number): Promise<void> => {
    await quotas.set({ user: 'alice' }, { [key]: value })
    await expect.poll(() => quotas.list()).toContainEqual({ entity: { user: 'alice' }, values: { [key]: value } })
  }
  await quotas.set({ user: 'alice', 'client-id': 'shop' }, { [key]: 7 })
  await set(1000)
  const stale = await preview('PATCH quotas', { entity, key, value: 2000 })
  expect(stale.settings).toEqual([{ name: key, before: '1000', after: '2000', isReset: false }])
  await set(3000)
  expect(await stale.confirm()).toMatchObject(STALE)
  expect(await (await preview('PATCH quotas', { entity, key, value: null })).confirm()).toEqual({})
  await expect.poll(() => quotas.list()).toMatchObject([{ values: { [key]: 7 } }])
})

it('warns about a redrive to a deleted group, also if it is deleted after the preview', async () => {
  const { kafka, fail, preview } = await setUp()
  await kafka.admin().groups.commit('billing', { topic: 'orders', partition: 0, offset: 0 })
  await fail(1, 'no paper')
  const plan = await preview('POST topics/orders.dlq/redrive')
  expect(plan.warnings).toEqual([])
  await kafka.admin().groups.delete('billing')
  expect(await plan.confirm()).toMatchObject(STALE)
  expect((await preview('POST topics/orders.dlq/redrive')).warnings).toEqual([
    expect.stringContaining('Group billing does not exist'),
  ])
})

it('keeps the records that are written after the preview of a purge', async () => {
  const { write, range, preview } = await setUp()
  await write('orders', 3)
  const plan = await preview('DELETE topics/orders/records')
  expect(plan).toMatchObject({ effects: [expect.stringContaining('up to 3 records')], confirmation: 'orders' })
  await write('orders', 2)
  expect(await plan.confirm({ partition: 0, before: 5 })).toMatchObject(STALE)
  expect(await plan.confirm()).toEqual({})
  expect(await range('orders')).toEqual([3, 5])
})

it.for(['DELETE topics/orders', 'DELETE topics/orders/records', 'PATCH topics/orders/settings'])(
  'refuses %s if the topic was recreated after the preview',
  async (request) => {
    const { kafka, write, range, preview } = await setUp()
    await write('orders', 1, { timestamp: Date.now() - 60_000 })
    const plan = await preview(request, { set: { 'retention.ms': '30' } })
    await kafka.admin().topics.delete('orders')
    await kafka.admin().topics.create({ name: 'orders', partitions: 1 })
    await write('orders', 1, { timestamp: Date.now() - 60_000 })
    expect(await plan.confirm()).toMatchObject(STALE)
    expect(await range('orders')).toEqual([0, 1])
  },
)

it('refuses to delete a topic that was shown as empty and has records now', async () => {
  const { write, preview } = await setUp()
  const plan = await preview('DELETE topics/orders')
  await write('orders', 1)
  expect(await plan.confirm()).toMatchObject(STALE)
})

it('says in the preview that a compacted topic cannot be purged', async () => {
  const { kafka, preview } = await setUp()
  await kafka.admin().topics.create({ name: 'prices', configs: { 'cleanup.policy': 'compact' } })
  const refusal = { token: null, warnings: ['A compacted topic cannot be purged.'] }
  expect(await preview('DELETE topics/prices/records')).toMatchObject(refusal)
})

it('counts the records that a shorter retention deletes', async () => {
  const { write, preview } = await setUp()
  await write('orders', 4, { timestamp: Date.now() - 7_200_000 })
  await write('orders', 1, { timestamp: Date.now() - 60_000 })
  const set = (name: string, value: string) => preview('PATCH topics/orders/settings', { set: { [name]: value } })
  expect(await set('retention.ms', '30')).toMatchObject({
    settings: [{ name: 'retention.ms', after: '30' }],
    warnings: [expect.stringContaining('up to 5 records')],
    confirmation: 'orders',
  })
  expect((await set('retention.ms', '3600000')).warnings).toEqual([expect.stringContaining('up to 4 records')])
  for (const safe of ['86400000', '-1']) expect((await set('retention.ms', safe)).confirmation).toBeNull()
  expect((await set('retention.bytes', '30')).confirmation).toBe('orders')
  expect((await set('cleanup.policy', 'compact')).confirmation).toBe('orders')
  expect(await (await set('retention.ms', 'soon')).confirm()).toMatchObject({ error: { code: 'INVALID_CONFIG' } })
})

it("does not overwrite a colleague's change of the same setting", async () => {
  const { url, preview } = await setUp()
  const plan = await preview('PATCH topics/orders/settings', { set: { 'max.message.bytes': '5000' } })
  await send(url, 'PATCH topics/orders/settings', { set: { 'max.message.bytes': '9000' } })
  expect(await plan.confirm()).toMatchObject(STALE)
})

it('makes no change if a route cannot preview it, or if the plan is missing', async () => {
  const { url, kafka } = await setUp()
  const invalid = { error: { code: 'INVALID_REQUEST' } }
  expect(await send(url, 'POST topics?preview=1', { name: 'new' })).toMatchObject(invalid)
  expect(await send(url, 'DELETE topics/orders', { plan: null })).toMatchObject(invalid)
  expect(await kafka.admin().topics.list()).toHaveLength(3)
})

it('does not replace a password when adding a user, or add a user when changing a password', async () => {
  const { url } = await setUp()
  const save = (name: string, exists?: boolean) => send(url, 'POST users', { name, password: 'secret', exists })
  expect(await save('alice', false)).toEqual({})
  expect(await save('alice', false)).toMatchObject({ error: { message: 'user "alice" already exists' } })
  expect(await save('bob', true)).toMatchObject({ error: { code: 'RESOURCE_NOT_FOUND' } })
  expect([await save('alice', true), await save('alice'), await save('bob')]).toEqual([{}, {}, {}])
})

it('refuses an invalid setting in its preview', async () => {
  const { url } = await setUp()
  const preview = await send(url, 'PATCH topics/orders/settings?preview=1', { set: { 'retention.ms': '30,000' } })
  expect(preview).toMatchObject({ error: { code: 'INVALID_CONFIG' } })
})

it('explains a refusal without the names of the protocol', async () => {
  const { url } = await setUp()
  expect(await send(url, 'PATCH topics/orders/settings', { set: { 'max.message.bytes': 'big' } })).toEqual({
    error: {
      code: 'INVALID_CONFIG',
      message:
        'Topic orders: Invalid value big for configuration max.message.bytes: Expected a whole number up to 2147483647.',
    },
  })
})

it('refuses to replace or delete a schema version that the user has not seen', async () => {
  await using server = await startKafka()
  const connect = async () => new Kafka({ brokers: server.brokers, logger: 'error' })
  const registry = await startRegistry({ host: '127.0.0.1', port: 0, connect })
  await using _ = { [Symbol.asyncDispose]: () => registry.close() }
  const url = await serveConsole(server.bootstrapServers, registry.url)
  const register = (name: string, latestVersion: number) => {
    const text = JSON.stringify({ type: 'record', name: 'Order', fields: [{ name, type: 'int', default: 0 }] })
    return send(url, 'POST schemas/orders-value/versions', { type: 'AVRO', text, latestVersion })
  }
  expect(await register('first', 0)).toEqual({})
  const { token } = (await send(url, 'DELETE schemas/orders-value?preview=1', {})) as Plan
  expect(await register('theirs', 1)).toEqual({})
  expect(await send(url, 'DELETE schemas/orders-value', { plan: token })).toMatchObject(STALE)
  expect([await register('mine', 1), await register('mine', 0)]).toMatchObject([STALE, STALE])
  const versions = new RegistryClient(registry.url).request('numbers', 'GET', '/subjects/orders-value/versions')
  expect(await versions).toEqual([1, 2])
})

it('deletes a user and an ACL only as they were previewed', async () => {
  const config = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:ANONYMOUS',
  }
  await using server = await startKafka({ config })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const url = await serveConsole(server.bootstrapServers)
  const { users, acls } = kafka.admin()
  const preview = previewAt(url)
  await users.setPassword('bob', { password: 'a', mechanism: 'scram-sha-512' })
  const user = await preview('DELETE users/bob')
  await users.setPassword('bob', { password: 'a', mechanism: 'scram-sha-256' })
  expect(await user.confirm()).toMatchObject(STALE)
  expect(await (await preview('DELETE users/bob')).confirm()).toEqual({})
  expect(await users.list()).toEqual([])

  const acl = { principal: 'User:bob', resource: 'topic', name: 'orders', operation: 'read' } as const
  const denial = { ...acl, permission: 'deny' } as const
  await acls.create([acl, denial])
  const first = await preview('DELETE acls', denial)
  expect([first.effects, first.warnings]).toEqual([['Deletes the ACL. Other ACLs still allow this.'], []])
  await acls.delete({ ...acl, permission: 'allow' })
  expect(await first.confirm()).toMatchObject(STALE)
  const second = await preview('DELETE acls', denial)
  expect(second.warnings).toEqual([expect.stringContaining('allow.everyone.if.no.acl.found')])
  expect(await second.confirm()).toEqual({})
  expect([await acls.list(), (await preview('DELETE acls', denial)).token]).toEqual([[], null])
})

it('does not drop a stream that was replaced after the preview', async () => {
  await using server = await startKafka({ topics: ['a', 'b'], sql: true })
  const url = await serveConsole(server.bootstrapServers, undefined, undefined, undefined, {}, { sql: server.sqlUrl })
  const run = (statements: string) => send(url, 'POST sql', { statements })
  const create = (topic: string) => run(`create stream s (n int) with (kafka_topic = '${topic}', format = 'json')`)
  await create('a')
  const first = await previewAt(url)('DELETE sql/sources/S')
  expect(first.effects).toEqual(['Drops the stream. The topic a and its records are kept.'])
  await run('drop stream s')
  await create('b')
  expect(await first.confirm()).toMatchObject(STALE)
  await run('create stream copy as select * from s')
  const copy = await previewAt(url)('DELETE sql/sources/COPY')
  expect(copy.warnings).toEqual([expect.stringMatching(/^The query CSAS_COPY_\d+ .* terminates it/)])
  expect(await copy.confirm()).toEqual({})
  expect(await (await previewAt(url)('DELETE sql/sources/S')).confirm()).toEqual({})
  expect(await (await fetch(`${url}/api/sql`)).json()).toMatchObject({ sources: [] })
})

it('gives a recreated topic neither the owner nor the filters of its predecessor', async () => {
  const { url, kafka } = await setUp()
  const describe = async (): Promise<void> => {
    await send(url, 'POST topics/orders/catalog', { owner: 'shop', description: '', tags: ['eu'] })
    await send(url, 'POST topics/orders/filters', { name: 'big', filter: 'total > 5' })
  }
  const inherited = async () => [
    [...(await readCatalog(kafka))],
    await (await fetch(`${url}/api/topics/orders/filters`)).json(),
  ]
  await describe()
  await send(url, 'DELETE topics/orders', {})
  await kafka.admin().topics.create({ name: 'orders' })
  expect(await inherited()).toEqual([[], { filters: [], problem: null }])
  await describe()
  await kafka.admin().topics.delete('orders')
  await send(url, 'POST topics', { name: 'orders' })
  expect(await inherited()).toEqual([[], { filters: [], problem: null }])
})
