import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { Kafka } from '@ottla/client'
import { toRequestListener } from '@ottla/http'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import { routes } from '../api/routes.ts'
import type { Access, Permission, Role } from '../api-types.ts'
import { serveConsole } from '../console.test-support.ts'
import { consoleApp } from './app.ts'
import { denialOf } from './permissions.ts'
import type { Call, Route } from './route.ts'

/** The specification, written independently of the route table. Every other route is open to viewers. */
const EDITOR_ROUTES = [
  'POST /api/demo',
  'DELETE /api/demo',
  'DELETE /api/broker/demo',
  'POST /api/topics',
  'PATCH /api/topics/{topic}',
  'DELETE /api/topics/{topic}',
  'POST /api/topics/{topic}/records',
  'DELETE /api/topics/{topic}/records',
  'PATCH /api/topics/{topic}/settings',
  'POST /api/topics/{topic}/redrive',
  'POST /api/topics/{topic}/filters',
  'DELETE /api/topics/{topic}/filters',
  'POST /api/topics/{topic}/catalog',
  'DELETE /api/groups/{group}',
  'POST /api/groups/{group}/offsets',
  'PATCH /api/groups/{group}/settings',
  'PATCH /api/schemas/{subject}',
  'DELETE /api/schemas/{subject}',
  'POST /api/schemas/{subject}/versions',
  'POST /api/connectors/{connector}',
  'DELETE /api/sql/sources/{source}',
]
const ADMIN_CHANGES = [
  'POST /api/acls',
  'DELETE /api/acls',
  'POST /api/users',
  'DELETE /api/users/{user}',
  'PATCH /api/quotas',
  'PATCH /api/brokers/{broker}/settings',
  'POST /api/moves',
  'DELETE /api/moves',
  'POST /api/connectors',
  'DELETE /api/connectors/{connector}',
  'PATCH /api/connectors/{connector}/settings',
  'POST /api/connector-kinds/{kind}/check',
]
const ADMIN_READS = [
  'GET /api/audit',
  'GET /api/broker/audit',
  'GET /api/topics/{topic}/usage',
  'GET /api/connectors/{connector}/settings',
]
/** These use POST only because they have a body. */
const READS_WITH_BODY = [
  'POST /api/groups/{group}/plan',
  'POST /api/schemas/{subject}/check',
  'POST /api/proto-files',
  'POST /api/sql',
  'POST /api/sql/check',
]

/** The returned function resolves to the code of a denial by the console, or to null. */
function denialsAt(url: string) {
  return async (route: string, body: object = {}): Promise<string | null> => {
    const [method, path] = route.split(' ') as [string, string]
    const sent = { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } }
    const response = await fetch(url + path.replace(/\{\w+\}/g, 'orders'), { method, ...(method !== 'GET' && sent) })
    return /"code":"(READ_ONLY|ROLE_REQUIRED)"/.exec(await response.text())?.[1] ?? null
  }
}

async function openAs(role: Role | null, isReadOnly = false, serviceTopics: string[] = []) {
  const server = await startKafka({ topics: ['orders', 'connect-configs', 'orders.dlq'] })
  onTestFinished(() => server.stop())
  const person = { principal: 'User:alice', role }
  const options = { isReadOnly, serviceTopics }
  const url = await serveConsole(server.bootstrapServers, undefined, undefined, undefined, { person }, options)
  return { denial: denialsAt(url), brokers: server.brokers, faults: server.faults }
}

/** Serves the real route table, but only records which routes would run. */
async function openWithoutEffects(access: Access) {
  const server = await startKafka()
  const kafka = new Kafka({ brokers: server.brokers, logger: 'error' })
  const executed: string[] = []
  const recording = routes.map((route) => {
    const run = async () => ({ count: executed.push(`${route.method} ${route.path}`) })
    return { ...route, run } as Route
  })
  const context = { access, kafka, serviceTopics: ['none'] }
  const app = consoleApp(recording, () => context as unknown as Call, '')
  const http = createServer(toRequestListener(app)).listen(0, '127.0.0.1')
  await once(http, 'listening')
  onTestFinished(async () => {
    http.close().closeAllConnections()
    await kafka.close()
    await server.stop()
  })
  return { denial: denialsAt(`http://127.0.0.1:${(http.address() as AddressInfo).port}`), executed }
}

it.for<[Role | null, boolean, string[]]>([
  ['viewer', false, [...EDITOR_ROUTES, ...ADMIN_CHANGES, ...ADMIN_READS]],
  ['editor', false, [...ADMIN_CHANGES, ...ADMIN_READS]],
  ['admin', false, []],
  ['admin', true, [...EDITOR_ROUTES, ...ADMIN_CHANGES]],
  [null, true, [...EDITOR_ROUTES, ...ADMIN_CHANGES]],
])('checks every route for the role %s with read-only set to %s', async ([role, isReadOnly, expected]) => {
  const { denial, executed } = await openWithoutEffects({ role, isReadOnly })
  const denied: string[] = []
  for (const { method, path } of routes) {
    if ((await denial(`${method} ${path}`)) !== null) denied.push(`${method} ${path}`)
  }
  expect(denied.sort()).toEqual(expected.toSorted())
  expect(new Set([...denied, ...executed]).size).toBe(routes.length)
  expect(executed.filter((route) => denied.includes(route))).toEqual([])
})

it('classifies every route that is not a GET', () => {
  const others = routes.filter(({ method }) => method !== 'GET').map(({ method, path }) => `${method} ${path}`)
  expect(others.sort()).toEqual([...EDITOR_ROUTES, ...ADMIN_CHANGES, ...READS_WITH_BODY].sort())
})

it('denies an undeclared permission to everyone', () => {
  expect(denialOf(undefined as unknown as Permission, { role: null, isReadOnly: false })).not.toBeNull()
})

it('lets a read-only console run only the SQL statements that read', async () => {
  const { denial } = await openAs(null, true)
  for (const statements of [
    "create stream s (id int) with (kafka_topic = 'orders', value_format = 'json')",
    'show topics; insert into orders (id) values (1)',
    'insert into a select * from b',
    'drop stream s',
    'terminate all',
    'pause all',
    'resume all',
  ]) {
    expect(await denial('POST /api/sql', { statements }), statements).toBe('READ_ONLY')
  }
  const statements = "set 'auto.offset.reset' = 'earliest'; explain create table t as select * from s; select * from s"
  expect(await denial('POST /api/sql', { statements })).toBeNull()
})

it('reserves unmasking and the records of internal topics for admins', async () => {
  const { denial } = await openAs('editor')
  const sql = (statements: string, unmask = false) => ['POST /api/sql', { statements, unmask }] as const
  for (const [route, body] of [
    ['GET /api/topics/orders/records?unmask=1'],
    ['GET /api/topics/connect-configs/records'],
    ['GET /api/topics/connect-configs/export'],
    ['GET /api/topics/connect-configs/records/0/0'],
    ['GET /api/sql/columns?source=`connect-configs`'],
    ['POST /api/topics/connect-configs/records', { value: '{}' }],
    ['DELETE /api/topics/connect-configs'],
    ['POST /api/topics', { name: '_schemas' }],
    ['POST /api/topics/orders.dlq/redrive', { toOriginal: 'connect-configs' }],
    sql('select * from orders', true),
    sql("set 'KSQL.streams.Ottla.Unmask' = 'true'"),
    sql('select * from orders o join `connect-configs` c on o.id = c.id'),
    sql("create stream s (id int) with (kafka_topic = 'connect-configs', value_format = 'json')"),
    sql('create stream `connect-offsets` as select * from orders'),
  ] as const) {
    expect(await denial(route, body), `${route} ${JSON.stringify(body)}`).toBe('ROLE_REQUIRED')
  }
  expect(await denial('GET /api/topics/orders/records')).toBeNull()
})

it.for([
  [[], ['cdc-configs', 'prices', 'sessions']],
  [
    ['cdc-configs', 'clicks'],
    ['cdc-configs', 'clicks'],
  ],
])('with the service topics %j, reserves %j for admins', async ([declared, expected]) => {
  const { denial, brokers } = await openAs('editor', false, declared)
  await using kafka = new Kafka({ brokers, logger: 'error' })
  const policies = { 'cdc-configs': 'compact', prices: 'compact', sessions: 'compact,delete', clicks: 'delete' }
  const reserved: string[] = []
  for (const [name, policy] of Object.entries(policies)) {
    await kafka.admin().topics.create({ name, configs: { 'cleanup.policy': policy } })
    const read = await denial(`GET /api/topics/${name}/export`)
    expect(await denial(`DELETE /api/topics/${name}`), name).toBe(read)
    if (read !== null) reserved.push(name)
  }
  expect(reserved).toEqual(expected)
  expect(await denial('GET /api/topics/connect-configs/export')).toBe('ROLE_REQUIRED')
  expect(await denial('POST /api/topics', { name: 'new' })).toBeNull()
})

it('reserves a topic whose cleanup policy it may not read', async () => {
  const { denial, faults } = await openAs('viewer')
  faults.fail('DescribeConfigs', 'TOPIC_AUTHORIZATION_FAILED', { times: Infinity })
  expect(await denial('GET /api/topics/orders/export')).toBe('ROLE_REQUIRED')
})

it('checks the upper-case topic to which a query with an unquoted name writes', async () => {
  const { denial, brokers } = await openAs('editor')
  await using kafka = new Kafka({ brokers, logger: 'error' })
  await kafka.admin().topics.create({ name: 'CDC_CONFIGS', configs: { 'cleanup.policy': 'compact' } })
  const statements = 'create table cdc_configs as select id, count(*) from orders group by id'
  expect(await denial('POST /api/sql', { statements })).toBe('ROLE_REQUIRED')
})
