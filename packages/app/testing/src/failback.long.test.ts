/**
 * Services keep running while a failback truncates their state topics.
 *
 * @module-tag heavy
 */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { startSql } from '@ottla/host/services'
import { beginReverse, type MirrorSettings, Mirrors, planReverse } from '@ottla/platform'
import { expect, it, onTestFinished } from 'vitest'
import { type RunningKafka, type StartKafkaOptions, startKafka } from './index.ts'

const WAIT = { timeout: 20_000, interval: 100 }

async function call<T>(url: string, body?: object, method = 'POST'): Promise<T> {
  const init = body && { method, body: JSON.stringify(body), headers: { 'content-type': 'application/json' } }
  return (await (await fetch(url, init)).json()) as T
}

async function startPair(oldOptions: StartKafkaOptions, nextOptions: StartKafkaOptions = {}) {
  const [old, next] = [await startKafka(oldOptions), await startKafka(nextOptions)]
  const [a, b] = [new Kafka({ brokers: old.brokers }), new Kafka({ brokers: next.brokers })]
  onTestFinished(async () => {
    await Promise.all([a.close(), b.close()])
    await Promise.all([old.stop(), next.stop()])
  })
  const failOver = async (
    settings: Partial<MirrorSettings> = { exclude: '' },
    how: 'failover' | 'promote' = 'failover',
  ): Promise<void> => {
    const mirrors = new Mirrors(b)
    await mirrors.create('dr', { from: old.bootstrapServers, topics: '.*', ...settings })
    await expect.poll(async () => (await mirrors.describe('dr')).leftBehind, WAIT).not.toEqual([])
    await expect.poll(() => mirrors.describe('dr'), WAIT).toMatchObject({ lag: 0, problems: [] })
    await mirrors[how]('dr')
  }
  const failBack = async (): Promise<void> => {
    await beginReverse(a, 'dr', await planReverse(b, a, 'dr'), { from: next.bootstrapServers })
    await new Mirrors(a).promote('dr')
  }
  return { old, next, a, b, failOver, failBack }
}

it('the registry and the brokers reload schemas and keys, and no schema id is reused', async () => {
  const { old, next, a, failOver, failBack } = await startPair({ registry: true }, { registry: true })
  const register = async (url: string, name: string): Promise<number> => {
    await call(`${url}/dek-registry/v1/keks`, { name, kmsType: 'local-kms', kmsKeyId: name })
    const schema = JSON.stringify({ type: 'record', name, fields: [] })
    const metadata = { properties: { 'ottla.enforce': 'id' } }
    return (await call<{ id: number }>(`${url}/subjects/${name}-value/versions`, { schema, metadata })).id
  }
  await register(old.registryUrl, 'both')
  await failOver()
  const lostId = await register(old.registryUrl, 'lost')
  const newId = await register(next.registryUrl, 'fresh')
  await failBack()
  expect(await call(`${old.registryUrl}/subjects`)).toEqual(['both-value', 'fresh-value'])
  expect(await call(`${old.registryUrl}/dek-registry/v1/keks`)).toEqual(['both', 'fresh'])
  expect(await call(`${old.registryUrl}/schemas/ids/${lostId}`)).toMatchObject({ error_code: 40403 })
  expect(await register(old.registryUrl, 'later')).toBe(newId + 1)
  await expect(a.producer().send('fresh', { value: 'garbage' })).rejects.toMatchObject({ code: 'INVALID_RECORD' })
})

it('the SQL server reloads its catalog', async () => {
  const { old, failOver, failBack } = await startPair({ sql: true, topics: ['events'] })
  const sql = async (ksql: string): Promise<string> => JSON.stringify(await call(`${old.sqlUrl}/ksql`, { ksql }))
  const create = (name: string) =>
    sql(`CREATE STREAM ${name} (n INT) WITH (kafka_topic='events', value_format='JSON');`)
  await create('kept')
  await failOver()
  expect(await create('lost')).toContain('SUCCESS')
  await failBack()
  await create('later')
  expect(new Set((await sql('SHOW STREAMS;')).match(/KEPT|LOST|LATER/g))).toEqual(new Set(['KEPT', 'LATER']))
})

it('a Connect worker reloads its connectors and their offsets', async () => {
  const { old, failOver, failBack } = await startPair({ connect: true })
  const url = `${old.connectUrl}/connectors`
  const config = { 'connector.class': 'FileStreamSource', file: 'lines.txt', topic: 'lines' }
  const create = async (name: string) =>
    expect(await call(url, { name, config, initial_state: 'STOPPED' })).toMatchObject({ name })
  const offsetsAt = (position: number) => ({
    offsets: [{ partition: { filename: 'lines.txt' }, offset: { position } }],
  })
  await create('kept')
  await call(`${url}/kept/offsets`, offsetsAt(1), 'PATCH')
  await failOver()
  await create('lost')
  await call(`${url}/kept/offsets`, offsetsAt(2), 'PATCH')
  await failBack()
  await create('later')
  expect(await call(url)).toEqual(['kept', 'later'])
  expect(await call(`${url}/kept/offsets`)).toEqual(offsetsAt(1))
})

const KEYS = ['a', 'b', 'c', 'd', 'e', 'f']
const EVENTS = [{ name: 'events', partitions: 3 }]

async function sendToEachKey(kafka: Kafka, n: number): Promise<void> {
  await kafka.producer().sendBatch(
    'events',
    KEYS.map((key) => ({ key, value: JSON.stringify({ n }) })),
  )
}

async function createTotals(url: string): Promise<void> {
  const ksql = `CREATE STREAM events (id STRING KEY, n INT) WITH (kafka_topic='events', value_format='JSON');
    CREATE TABLE totals AS SELECT id, SUM(n) AS total FROM events GROUP BY id;`
  const streamsProperties = { 'auto.offset.reset': 'earliest' }
  expect(await call(`${url}/ksql`, { ksql, streamsProperties })).toHaveLength(2)
}

async function expectTotals(url: string, total: number): Promise<void> {
  const totals = async () => {
    const rows = await call<{ row?: { columns: number[] } }[]>(`${url}/query`, { ksql: 'SELECT total FROM totals;' })
    return Array.isArray(rows) ? rows.flatMap(({ row }) => row?.columns ?? []) : rows
  }
  await expect.poll(totals, WAIT).toEqual(KEYS.map(() => total))
}

it('a query that keeps running in the old source counts each record once', { timeout: 120_000 }, async () => {
  const { old, next, a, b, failOver, failBack } = await startPair({ sql: true, topics: EVENTS }, { sql: true })
  await createTotals(old.sqlUrl)
  await sendToEachKey(a, 1)
  await expectTotals(old.sqlUrl, 1)
  await failOver({ groups: '.*' }, 'promote')
  await createTotals(next.sqlUrl)
  await sendToEachKey(b, 100)
  await expectTotals(next.sqlUrl, 101)
  await failBack()
  await sendToEachKey(a, 1000)
  await expectTotals(old.sqlUrl, 1101)
})

async function openSqlServer({ brokers, registryUrl }: RunningKafka) {
  const server = await startSql({ host: '127.0.0.1', port: 0, cluster: { brokers }, registry: registryUrl })
  onTestFinished(() => server.close())
  await server.open()
  return server
}

it('a query and a sink that have read removed records must stop, and then skip nothing', {
  timeout: 120_000,
}, async () => {
  const dir = mkdtempSync(join(tmpdir(), 'ottla-failback-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  const { old, a, b, failOver, failBack } = await startPair({ registry: true, connect: true, topics: EVENTS })
  let server = await openSqlServer(old)
  await createTotals(server.url)
  const file = join(dir, 'events.txt')
  const converter = 'org.apache.kafka.connect.storage.StringConverter'
  const config = {
    'connector.class': 'FileStreamSink',
    file,
    topics: 'events',
    'key.converter': converter,
    'value.converter': converter,
  }
  await call(`${old.connectUrl}/connectors`, { name: 'archive', config })
  const expectProcessed = async (n: number, total: number): Promise<void> => {
    await expectTotals(server.url, total)
    const lines = () => readFileSync(file, 'utf8').split('\n')
    await expect.poll(() => lines().filter((line) => line === JSON.stringify({ n })), WAIT).toHaveLength(KEYS.length)
  }
  await sendToEachKey(a, 1)
  await expectProcessed(1, 1)
  await failOver({ groups: '.*' }, 'promote')
  await sendToEachKey(b, 100)
  await sendToEachKey(a, 10)
  await expectProcessed(10, 11)
  await expect(failBack()).rejects.toThrow(/connect-archive.*sql-|sql-.*connect-archive/)

  await server.close()
  await fetch(`${old.connectUrl}/connectors/archive/stop`, { method: 'PUT' })
  const activeGroups = async () => (await planReverse(b, a, 'dr')).groups.filter(({ hasMembers }) => hasMembers)
  await expect.poll(activeGroups, WAIT).toEqual([])
  await failBack()
  server = await openSqlServer(old)
  await fetch(`${old.connectUrl}/connectors/archive/resume`, { method: 'PUT' })
  await expectProcessed(100, 101)
})
