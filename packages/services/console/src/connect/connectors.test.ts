/** The console in front of a worker that answers like Apache Kafka's. */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { startKafka } from '@ottla/testing'
import { expect, it, onTestFinished } from 'vitest'
import type { ConnectorList, Overview, Settings } from '../api-types.ts'
import { serveConsole } from '../console.test-support.ts'
import type { Plan } from '../plan-types.ts'
import { rootCause } from './reason.ts'

const TRACE = `org.apache.kafka.connect.errors.ConnectException: Tolerance exceeded in error handler
\tat org.apache.kafka.connect.runtime.Worker.run(Worker.java:1)
Caused by: org.apache.kafka.connect.errors.DataException: no field id
\t... 5 more`

it('the reason of a failure is its first cause', () => {
  expect(rootCause(TRACE)).toBe('no field id')
  expect(rootCause('Error: the disk is full\n    at run (file.ts:1:1)')).toBe('the disk is full')
  expect(rootCause('')).toBe(null)
})

it('shows failed connectors, and no passwords', async () => {
  const config = {
    'connector.class': 'a.b.ShopSink',
    topics: 'orders',
    'shop.password': 'x',
    'redis.uri': 'redis://:x@localhost:6379',
    'connection.url': 'jdbc:mysql://localhost/shop?user=ann&password=x',
    'http.url': 'http://localhost/shop?page=1',
  }
  const part = { state: 'RUNNING', worker_id: 'here:8083' }
  const status = {
    name: 'shop',
    connector: part,
    tasks: [{ id: 0, ...part, state: 'FAILED', trace: TRACE }],
    type: 'sink',
  }
  const responses: Readonly<Record<string, unknown>> = {
    '/connectors': { shop: { status, info: { config } } },
    '/connectors/shop/config': config,
    '/connector-plugins/a.b.ShopSink/config/validate': { configs: [] },
  }
  let requests = 0
  let healthStatus = 404
  const worker = createServer((request, response) => {
    requests++
    // Workers before Kafka 3.9 have no /health.
    if (request.url === '/health') response.statusCode = healthStatus
    response.end(JSON.stringify(responses[request.url!.split('?')[0]!]))
  })
  await new Promise<void>((resolve) => worker.listen(0, '127.0.0.1', resolve))
  const broker = await startKafka()
  onTestFinished(async () => {
    worker.close()
    await broker.stop()
  })
  const address = `http://127.0.0.1:${(worker.address() as AddressInfo).port}`
  const rights = { isAdministrator: true, maySeeCluster: true }
  const url = await serveConsole(broker.bootstrapServers, undefined, address, undefined, { rights })
  const get = async (path: string): Promise<unknown> => await (await fetch(url + path)).json()
  // Nobody uses Connect yet. A request would start the worker of `ottla dev`.
  await get('/api/overview')
  const body = JSON.stringify({ name: 'connect-configs' })
  await fetch(`${url}/api/topics`, { method: 'POST', headers: { 'content-type': 'application/json' }, body })
  expect(requests).toBe(0)
  const { connectors } = (await get('/api/connectors')) as ConnectorList
  expect(connectors).toMatchObject([
    { name: 'shop', kind: 'ShopSink', status: 'failed', failedTasks: 1, reason: 'no field id', topics: ['orders'] },
  ])
  await expect
    .poll(async () => ((await get('/api/overview')) as Overview).problems)
    .toMatchObject([{ kind: 'connector', subject: 'shop', text: 'has failed: no field id' }])
  const alert = { kind: 'connector', text: 'Connector shop has failed: no field id', until: null }
  expect(await get('/api/alerts')).toMatchObject({ alerts: [alert] })
  expect(await get('/api/overview')).toMatchObject({ activeAlerts: 1 })
  rights.isAdministrator = false
  expect(JSON.stringify([await get('/api/alerts'), await get('/api/overview')])).not.toMatch(/connector|shop/)
  rights.isAdministrator = true
  expect(await get('/api/flow')).toMatchObject({ failedConnectors: ['shop'] })
  const { entries } = (await get('/api/connectors/shop/settings')) as Settings
  const secrets = entries.filter(({ isSecret }) => isSecret).map(({ name, value }) => [name, value])
  expect(secrets).toEqual([
    ['shop.password', null],
    ['redis.uri', null],
    ['connection.url', null],
  ])
  status.tasks[0] = { id: 0, ...part, trace: 'the database is down' }
  expect(await get('/api/connectors')).toMatchObject({
    connectors: [{ status: 'retrying', reason: 'the database is down' }],
  })
  await expect
    .poll(async () => ((await get('/api/overview')) as Overview).problems, { timeout: 30_000 })
    .toMatchObject([{ subject: 'shop', text: 'is retrying: the database is down' }])
  healthStatus = 403
  await expect
    .poll(async () => (await get('/api/overview')) as Overview, { timeout: 15_000 })
    .toMatchObject({
      problems: [{ subject: 'shop' }],
      unchecked: [expect.stringMatching(/^the health of Kafka Connect/)],
    })
  const remove = async (query: string, plan?: string | null) => {
    const request = {
      method: 'DELETE',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ plan }),
    }
    return (await (await fetch(`${url}/api/connectors/shop${query}`, request)).json()) as Plan
  }
  const { token } = await remove('?preview=1')
  config.topics = 'payments'
  expect(await remove('', token)).toMatchObject({ error: { code: 'STALE_PLAN' } })
  const dots = { method: 'POST', headers: { 'content-type': 'application/json' }, body: '{"name":".."}' }
  expect(await (await fetch(`${url}/api/connectors`, dots)).json()).toMatchObject({
    error: { message: 'invalid connector name ".."' },
  })
  worker.close()
  await expect
    .poll(async () => ((await get('/api/overview')) as Overview).unchecked, { timeout: 30_000 })
    .toContainEqual(expect.stringMatching(/^the connectors \(no Kafka Connect worker/))
  expect(await get('/api/alerts')).toMatchObject({
    alerts: [
      { kind: 'worker', until: null, isUnknown: false },
      { kind: 'connector', until: null, isUnknown: true },
    ],
  })
  const none = await serveConsole(broker.bootstrapServers)
  expect(await (await fetch(`${none}/api/overview`)).json()).toMatchObject({ problems: [] })
  const { error } = (await (await fetch(`${none}/api/connectors`)).json()) as { error: { code: string } }
  expect(error.code).toBe('NO_WORKER')
})

it.each([
  { diagnostics: { slot: { isActive: true, retainedBytes: 4096 }, warnings: [] }, retainedBytes: 4096 },
  { diagnostics: undefined, retainedBytes: null },
])('explains how to drop a replication slot of size $retainedBytes', async ({ diagnostics, retainedBytes }) => {
  const responses: Readonly<Record<string, unknown>> = {
    '/connectors/shop/status': {
      name: 'shop',
      type: 'source',
      connector: { state: 'RUNNING', worker_id: 'here:8083' },
      tasks: [],
    },
    '/connectors/shop/config': { 'connector.class': 'io.debezium.connector.postgresql.PostgresConnector' },
    '/connectors/shop/diagnostics': diagnostics,
  }
  await using worker = createServer((request, response) => {
    const body = responses[request.url!]
    response.writeHead(body === undefined ? 404 : 200).end(JSON.stringify(body))
  })
  await new Promise<void>((resolve) => worker.listen(0, '127.0.0.1', resolve))
  const broker = await startKafka()
  onTestFinished(() => broker.stop())
  const url = await serveConsole(
    broker.bootstrapServers,
    undefined,
    `http://127.0.0.1:${(worker.address() as AddressInfo).port}`,
  )
  expect(await (await fetch(`${url}/api/connectors/shop`)).json()).toMatchObject({
    slot: { retainedBytes, cleanup: ["SELECT pg_drop_replication_slot('debezium');"] },
  })
})
