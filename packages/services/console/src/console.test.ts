import { Kafka } from '@ottla/client'
import { startKafka } from '@ottla/testing'
import { expect, it } from 'vitest'
import type { GroupList, GroupPage, MoveList, MovePlan, Overview, Settings, TopicList, TopicPage } from './api-types.ts'
import { serveConsole } from './console.test-support.ts'

/** A guard against hanging, not a measurement. */
const LONG = { timeout: 50_000 }

async function get<T>(url: string): Promise<T> {
  return (await (await fetch(url)).json()) as T
}

it('shows topics, groups and how far they are behind', async () => {
  await using server = await startKafka({ topics: [{ name: 'orders', partitions: 2 }, 'payments'] })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  await kafka.producer().send('orders', { value: 'a', partition: 1, timestamp: Date.now() - 60_000 })
  await kafka.producer().send('orders', { value: 'b', partition: 1 })
  await kafka.admin().groups.commit('billing', { topic: 'orders', partition: 1, offset: 0 })
  const base = await serveConsole(server.bootstrapServers)
  const { topics } = await get<TopicList>(`${base}/api/topics`)
  expect(topics.find(({ name }) => name === 'orders')).toMatchObject({ partitions: 2, records: '2', groups: 1 })
  expect(topics.find(({ name }) => name === 'payments')).toMatchObject({ records: '0', groups: 0, health: 'ok' })
  const { groups } = await get<GroupList>(`${base}/api/groups`)
  expect(groups).toMatchObject([{ id: 'billing', status: 'stopped', unread: '2', topics: ['orders'] }])
  expect(groups[0]!.lagMs).toBeGreaterThanOrEqual(60_000)
  const overview = await get<Overview>(`${base}/api/overview`)
  expect(overview).toMatchObject({
    brokers: 1,
    topics: 2,
    partitions: 3,
    groups: 1,
    problems: [{ kind: 'stopped' }],
    outage: null,
  })
})

it('serves the last snapshot and the error when the brokers stop responding', { tags: 'long' }, async () => {
  const server = await startKafka({ topics: ['orders'] })
  const base = await serveConsole(server.bootstrapServers)
  await get(`${base}/api/overview`)
  await server.stop()
  await expect.poll(async () => (await get<Overview>(`${base}/api/overview`)).outage?.message, LONG).toMatch(/./)
  expect(await get<Overview>(`${base}/api/overview`)).toMatchObject({ topics: 1 })
})

it('S57: refuses requests that another website has made', async () => {
  await using server = await startKafka()
  const base = await serveConsole(server.bootstrapServers)
  const status = async (headers: Record<string, string>): Promise<number> =>
    (await fetch(`${base}/api/overview`, { headers })).status
  expect(await status({ origin: base })).toBe(200)
  expect(await status({ origin: 'https://example.org' })).toBe(403)
  expect(await status({ 'sec-fetch-site': 'cross-site' })).toBe(403)
})

it('explains why a request is invalid', async () => {
  await using server = await startKafka()
  const base = await serveConsole(server.bootstrapServers)
  expect(await get(`${base}/api/nothing`)).toMatchObject({ error: { code: 'NOT_FOUND' } })
})

async function send(method: string, url: string, body: object): Promise<{ status: number; result: unknown }> {
  const headers = { 'content-type': 'application/json' }
  const response = await fetch(url, { method, headers, body: JSON.stringify(body) })
  return { status: response.status, result: await response.json() }
}

it('creates, changes and deletes a topic', async () => {
  await using server = await startKafka()
  const base = await serveConsole(server.bootstrapServers)
  const topic = { name: 'orders', partitions: '2', settings: { 'retention.ms': '1000' } }
  expect(await send('POST', `${base}/api/topics`, topic)).toMatchObject({ status: 200 })
  expect(await send('POST', `${base}/api/topics`, topic)).toMatchObject({
    status: 400,
    result: { error: { code: 'TOPIC_ALREADY_EXISTS' } },
  })
  await send('PATCH', `${base}/api/topics/orders`, { partitions: 3 })
  const changes = { set: { 'max.message.bytes': '2000' }, reset: ['retention.ms'] }
  const { result } = await send('PATCH', `${base}/api/topics/orders/settings`, changes)
  const { entries } = result as Settings
  expect(entries.find(({ name }) => name === 'max.message.bytes')).toMatchObject({ value: '2000', origin: 'topic' })
  expect(entries.find(({ name }) => name === 'retention.ms')).toMatchObject({ origin: 'default' })
  const page = await get<TopicPage>(`${base}/api/topics/orders`)
  expect(page).toMatchObject({ topic: { partitions: 3 }, parts: [{ start: '0' }, { end: '0' }, { leader: 1 }] })
  await send('DELETE', `${base}/api/topics/orders`, {})
  expect(await get(`${base}/api/topics/orders`)).toMatchObject({ error: { code: 'UNKNOWN_TOPIC_OR_PARTITION' } })
})

it('deletes the old records of one partition, and nothing after a wrong request', async () => {
  await using server = await startKafka({ topics: [{ name: 'orders', partitions: 2 }] })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  await kafka.producer().sendBatch(
    'orders',
    [0, 0, 0, 1].map((partition) => ({ value: 'a book', partition })),
  )
  const path = `${await serveConsole(server.bootstrapServers)}/api/topics/orders`
  for (const wrong of [
    { partition: 0 },
    { before: '1' },
    { partition: 0, before: '-1' },
    { partition: 0, before: '4' },
  ]) {
    expect(await send('DELETE', `${path}/records`, wrong)).toMatchObject({ status: 400 })
  }
  await send('DELETE', `${path}/records`, { partition: 0, before: '2' })
  expect(await get(path)).toMatchObject({ parts: [{ start: '2' }, { start: '0' }] })
})

it('fails immediately for an unknown broker', async () => {
  await using server = await startKafka()
  const result = await fetch(`${await serveConsole(server.bootstrapServers)}/api/brokers/9/settings`)
  expect(result.status).toBe(404)
})

it('describes its API', async () => {
  await using server = await startKafka()
  const base = await serveConsole(server.bootstrapServers)
  const api = await get<{ paths: object; components: { schemas: object } }>(`${base}/api/openapi.json`)
  expect(api.paths).toMatchObject({ '/api/topics/{topic}': { get: { parameters: [{ name: 'topic' }] }, delete: {} } })
  const used = JSON.stringify(api).matchAll(/#\/components\/schemas\/(\w+)/g)
  expect(Object.keys(api.components.schemas)).toEqual(expect.arrayContaining([...used].map(([, name]) => name)))
})

it('runs the demo, and leaves nothing behind', { tags: 'long' }, async () => {
  await using server = await startKafka()
  const base = await serveConsole(server.bootstrapServers)
  expect(await send('POST', `${base}/api/demo`, {})).toMatchObject({ status: 200 })
  const groups = async (): Promise<GroupList['groups']> => (await get<GroupList>(`${base}/api/groups`)).groups
  await expect.poll(async () => (await groups()).filter(({ members }) => members === 1), LONG).toHaveLength(4)
  const kinds = async (): Promise<string[]> =>
    (await groups()).map(({ id, type, members }) => `${id} ${type.toLowerCase()} ${members}`)
  await expect.poll(kinds, LONG).toEqual(expect.arrayContaining(['demo-labels share 1', 'demo-reports classic 0']))
  const filter = encodeURIComponent("status = 'failed' and total > 1000")
  expect(await (await fetch(`${base}/api/topics/demo-orders/records?filter=${filter}`)).text()).toContain('A-10000')

  // Another console sees the demo. It is not inside a broker, so it cannot stop the demo.
  const other = await serveConsole(server.bootstrapServers)
  expect(await get(`${other}/api/overview`)).toMatchObject({ isDemoRunning: true })
  expect(await send('DELETE', `${other}/api/demo`, {})).toMatchObject({ status: 409 })
  expect(await get(`${base}/api/overview`)).toMatchObject({ isDemoRunning: true, topics: 5 })

  // The demo skips records that are not payments.
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const producer = kafka.producer()
  for (const value of [null, 'not JSON', '{}']) await producer.send('demo-payments', { value, partition: 0 })
  const { offset } = await producer.send('demo-payments', { value: '{"order":"A-1"}', partition: 0 })
  const committed = async (): Promise<number> => {
    const { parts } = await get<GroupPage>(`${base}/api/groups/demo-shipping`)
    return Number(parts.find(({ partition }) => partition === 0)?.committed)
  }
  await expect.poll(committed, LONG).toBeGreaterThan(Number(offset))
  await send('DELETE', `${base}/api/demo`, {})
  expect(await get(`${base}/api/overview`)).toMatchObject({ isDemoRunning: false, topics: 0, groups: 0 })
})

it('plans a reset before it moves a group', async () => {
  await using server = await startKafka({ topics: ['orders'] })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  for (const value of ['a', 'b', 'c']) await kafka.producer().send('orders', { value })
  await kafka.admin().groups.commit('billing', { topic: 'orders', partition: 0, offset: 3 })
  const base = await serveConsole(server.bootstrapServers)
  const { result } = await send('POST', `${base}/api/groups/billing/plan`, { topics: ['orders'], shift: '-2' })
  expect(result).toEqual({ offsets: [{ topic: 'orders', partition: 0, before: '3', offset: '1' }] })
  expect(await get(`${base}/api/groups/billing`)).toMatchObject({ parts: [{ committed: '3' }] })
  await send('POST', `${base}/api/groups/billing/offsets`, result as object)
  expect(await get(`${base}/api/groups/billing`)).toMatchObject({ parts: [{ committed: '1', unread: '2' }] })
  expect(await send('POST', `${base}/api/groups/billing/plan`, { to: 'nowhere' })).toMatchObject({ status: 400 })
  await kafka.admin().groups.commit('audit', { topic: 'orders', partition: 0, offset: 2 })
  const like = async (group: string): Promise<unknown> =>
    await send('POST', `${base}/api/groups/billing/plan`, { topics: ['orders'], group })
  expect(await like('audit')).toMatchObject({ result: { offsets: [{ before: '1', offset: '2' }] } })
  expect(await like('nobody')).toMatchObject({ status: 400 })
})

it('shows the state of a share group, and moves its positions', async () => {
  await using server = await startKafka({ topics: ['jobs'] })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const running = kafka.shareConsumer({ groupId: 'workers', topics: ['jobs'] }).run({ eachRecord: () => {} })
  const base = await serveConsole(server.bootstrapServers)
  const group = { type: 'share', status: 'keeps up', members: 1, topics: ['jobs'], unread: '0' }
  await expect.poll(async () => await get(`${base}/api/groups/workers`), LONG).toMatchObject({ group, state: 'Stable' })
  await kafka.producer().send('jobs', { value: 'job' })
  await kafka.close()
  await running
  const { result } = await send('POST', `${base}/api/groups/workers/plan`, { topics: ['jobs'], to: 'end' })
  expect(result).toMatchObject({ offsets: [{ topic: 'jobs', partition: 0, offset: '1' }] })
  await send('POST', `${base}/api/groups/workers/offsets`, result as object)
  expect(await get(`${base}/api/groups/workers`)).toMatchObject({ parts: [{ committed: '1', unread: '0' }] })
})

it('builds the data flow, and reports when clients are unknown', async () => {
  await using server = await startKafka({ topics: ['orders'] })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  await kafka.admin().groups.commit('billing', { topic: 'orders', partition: 0, offset: 0 })
  const base = await serveConsole(server.bootstrapServers)
  expect(await get(`${base}/api/clients`)).toMatchObject({ clients: null })
  const groups = [{ id: 'billing', reads: ['orders'], writes: [] }]
  expect(await get(`${base}/api/flow`)).toMatchObject({ topics: [{ name: 'orders' }], groups, hasClients: false })
})

it('adds permissions, and says which rule decides', async () => {
  await using server = await startKafka({
    config: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
    },
  })
  const base = await serveConsole(server.bootstrapServers)
  const alice = { principal: 'User:alice', host: '*', permission: 'allow', resource: 'topic' }
  const acl = { ...alice, operation: 'read', pattern: 'prefixed', name: 'ord' }
  const check = async (operation: string): Promise<unknown> =>
    await get(`${base}/api/acls/check?principal=User:alice&resource=topic&name=orders&operation=${operation}`)
  const named = { ...acl, host: 'example.com' }
  expect(await send('POST', `${base}/api/acls`, { acls: [named] })).toMatchObject({ status: 400 })
  for (const name of ['ord*', 'pay, logs']) {
    const acls = [{ ...acl, pattern: 'literal', name }]
    expect(await send('POST', `${base}/api/acls`, { acls })).toMatchObject({ status: 400 })
  }
  for (const name of ['User:bob', 'carol ', '..']) {
    const quota = { entity: [{ type: 'user', name }], key: 'producer_byte_rate', value: 1000 }
    expect(await send('PATCH', `${base}/api/quotas`, quota)).toMatchObject({ status: 400 })
    const acls = [{ ...acl, principal: `User:${name}` }]
    expect(await send('POST', `${base}/api/acls`, { acls })).toMatchObject({ status: 400 })
    expect(await send('POST', `${base}/api/users`, { name, password: 'secret' })).toMatchObject({ status: 400 })
  }
  expect(await send('POST', `${base}/api/acls`, { acls: [acl] })).toMatchObject({ status: 200 })
  expect(await get(`${base}/api/acls`)).toEqual({ acls: [acl] })
  expect(await check('describe')).toMatchObject({ isAllowed: true, reason: 'rule', rule: acl, knowsSuperUsers: false })
  expect(await check('write')).toMatchObject({ isAllowed: false, reason: 'no rule' })
  expect(await check('fly')).toMatchObject({ error: { code: 'INVALID_REQUEST' } })
  await send('DELETE', `${base}/api/acls`, acl)
  expect(await get(`${base}/api/acls`)).toEqual({ acls: [] })
})

it('shows a plan of moves, and runs it', async () => {
  await using server = await startKafka({ brokers: 2 })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  await kafka.admin().topics.create({ name: 'orders', assignments: [[1], [1]] })
  const base = await serveConsole(server.bootstrapServers)
  const plan = await get<MovePlan>(`${base}/api/moves/plan`)
  expect(plan.brokers.map(({ before, after }) => [before.replicas, after.replicas])).toEqual([
    [2, 1],
    [0, 1],
  ])
  expect(await send('POST', `${base}/api/moves`, { moves: plan.moves })).toMatchObject({ status: 200 })
  await expect.poll(async () => (await get<MoveList>(`${base}/api/moves`)).job?.state, LONG).toBe('done')
  const { parts } = await get<TopicPage>(`${base}/api/topics/orders`)
  expect(new Set(parts.flatMap(({ replicas }) => replicas))).toEqual(new Set([1, 2]))

  await kafka.admin().configs.change({ type: 'broker', name: '' }, { set: { 'ottla.balancer.mode': 'paused' } })
  await expect.poll(async () => (await get<MoveList>(`${base}/api/moves`)).balancer?.state, LONG).toBe('paused')
  const { moves } = await get<MovePlan>(`${base}/api/moves/plan?drain=2`)
  expect(await send('POST', `${base}/api/moves`, { moves, drain: '2' })).toMatchObject({ status: 200 })
  await expect.poll(async () => (await get<MoveList>(`${base}/api/moves`)).job?.state, LONG).toBe('done')
  expect(await kafka.admin().cluster.logDirectories(2)).toMatchObject([{ isCordoned: true }])
})

it('refuses a plan whose partitions have been reassigned since', async () => {
  await using server = await startKafka({ brokers: 3 })
  await using kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const { topics, replicas } = kafka.admin()
  await topics.create({ name: 'orders', assignments: [[1]] })
  await server.broker(3).stop()
  const base = await serveConsole(server.bootstrapServers)
  const plan = async () => (await get<MovePlan>(`${base}/api/moves/plan?drain=1`)).moves
  const start = (moves: MovePlan['moves']) => send('POST', `${base}/api/moves`, { moves })
  const stale = await plan()
  // Neither can complete while broker 3 is down. The first also raises the replication factor.
  for (const target of [[1, 3], [3]]) {
    await replicas.reassign({ topic: 'orders', partition: 0, replicas: target })
    expect(await start(stale)).toMatchObject({ status: 409 })
  }
  expect(await start(await plan())).toMatchObject({ status: 200 })
  await expect.poll(async () => (await get<MoveList>(`${base}/api/moves`)).job?.state, LONG).toBe('done')
})
