// The sink for Elasticsearch with a real OpenSearch. It needs 740 MB of disk and half a minute to start.

import { deepStrictEqual } from 'node:assert'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { until } from '../harness/process.ts'
import { freshDev } from '../harness/targets/ottla.ts'
import { restoredCopy } from './checks/restored-copy.ts'
import { startOpenSearch } from './servers/opensearch.ts'
import { create, PLAIN_JSON, untilShown, whileStopped } from './stage.ts'
import { startWorker } from './workers.ts'

const LIMIT_MS = 60_000
const KEYS = 100
const RECORDS = 1000
const broker = await freshDev()
const kafka = new Kafka({ brokers: [broker.bootstrap], logger: 'error' })
const dir = mkdtempSync(join(tmpdir(), 'interop-search-'))
const server = await startOpenSearch()

const SCHEMA = {
  type: 'struct',
  fields: [
    { field: 'n', type: 'int64' },
    { field: 'name', type: 'string' },
    { field: 'changed', type: 'int64', name: 'org.apache.kafka.connect.data.Timestamp', version: 1 },
  ],
}

const put = (path: string, body: object) =>
  fetch(server.url + path, {
    method: 'PUT',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  })

interface Hit {
  readonly _id: string
  readonly _version: number
  readonly _source: unknown
}

/** Each key has several records. The last ones delete every tenth document. */
async function documents(): Promise<void> {
  const producer = kafka.producer()
  const payload = (n: number): object => ({ n, name: `Name ${n}`, changed: 1_800_000_000_000 + n })
  const records = Array.from({ length: RECORDS }, (_, n) => ({
    key: `key ${n % KEYS}`,
    value: JSON.stringify({ schema: SCHEMA, payload: payload(n) }),
  }))
  const deletions = Array.from({ length: KEYS / 10 }, (_, n) => ({ key: `key ${n * 10}`, value: null }))
  await producer.sendBatch('Goods', [...records, ...deletions])
  await producer.close()
  const worker = await startWorker('ottla', 'search', broker.bootstrap, dir)
  const [status, body] = await worker.ask('PUT', '/connectors/search/config', {
    'connector.class': 'io.confluent.connect.elasticsearch.ElasticsearchSinkConnector',
    topics: 'Goods',
    'connection.url': server.url,
    'type.name': '_doc',
    'behavior.on.null.values': 'delete',
    'batch.size': '300',
  })
  deepStrictEqual(status, 201, JSON.stringify(body))
  const ask = async (path: string): Promise<unknown> => await (await fetch(`${server.url}/goods${path}`)).json()
  const hits = await until(
    'the documents are there, without the deleted ones',
    LIMIT_MS,
    async () => {
      await fetch(`${server.url}/goods/_refresh`, { method: 'POST' })
      const found = (await ask('/_search?size=1000&version=true&sort=n')) as { hits?: { hits: readonly Hit[] } }
      const all = found.hits?.hits ?? []
      return all.length === KEYS - deletions.length && all[0]?._version === RECORDS - KEYS + 1 ? all : undefined
    },
    worker.output,
  )
  await worker.stop()
  const wanted = Array.from({ length: KEYS }, (_, key) => RECORDS - KEYS + key)
    .filter((n) => n % 10 !== 0)
    .map((n) => ({ _id: `key ${n % KEYS}`, _version: n, _source: payload(n) }))
  deepStrictEqual(
    hits.map(({ _id, _version, _source }) => ({ _id, _version, _source })),
    wanted,
  )
  const { goods } = (await ask('/_mapping')) as {
    goods: { mappings: { properties: Record<string, { type: string }> } }
  }
  const types = Object.entries(goods.mappings.properties).map(([name, { type }]) => [name, type])
  deepStrictEqual(Object.fromEntries(types), { n: 'long', name: 'text', changed: 'date' })
}

afterAll(async () => {
  await kafka.close()
  await server.stop()
  await broker.kill()
})

test('documents are created, replaced and deleted', documents)

test('only malformed documents are ignored, and a tombstone deletes an upserted document', async () => {
  const worker = await startWorker('ottla', 'blocked', broker.bootstrap, dir)
  onTestFinished(worker.kill)
  await put('/blocked', { settings: { 'index.blocks.write': true }, mappings: { properties: { n: { type: 'long' } } } })
  await kafka.admin().topics.create({ name: 'blocked', partitions: 1 })
  await kafka.producer().sendBatch('blocked', [
    { key: 'deleted', value: '{"n":1}' },
    { key: 'deleted', value: null },
    { key: 'malformed', value: '{"n":"text"}' },
    { key: 'kept', value: '{"n":2}' },
  ])
  await create(worker, 'blocked', {
    ...PLAIN_JSON,
    'connector.class': 'ElasticsearchSink',
    topics: 'blocked',
    'connection.url': server.url,
    'write.method': 'upsert',
    'behavior.on.null.values': 'delete',
    'behavior.on.malformed.documents': 'ignore',
  })
  await untilShown(worker, 'blocked/status', 'cluster_block_exception')
  await put('/blocked/_settings', { 'index.blocks.write': false })
  await untilShown(worker, 'blocked/offsets', '"kafka_offset":4')
  await fetch(`${server.url}/blocked/_refresh`, { method: 'POST' })
  expect(await (await fetch(`${server.url}/blocked/_search`)).json()).toMatchObject({
    hits: { hits: [{ _id: 'kept' }] },
  })
})

test('a replay through an alias of several indices duplicates nothing', async () => {
  const worker = await startWorker('ottla', 'rolled', broker.bootstrap, dir)
  onTestFinished(worker.kill)
  await put('/rolled-000001', { aliases: { rolled: { is_write_index: true } } })
  await fetch(`${server.url}/rolled/_rollover`, { method: 'POST' })
  await kafka.admin().topics.create({ name: 'rolled', partitions: 1 })
  await kafka.producer().send('rolled', { value: '{"n":0}' })
  const sink = { 'connector.class': 'ElasticsearchSink', 'connection.url': server.url, 'key.ignore': 'true' }
  await create(worker, 'rolled', { ...PLAIN_JSON, ...sink, topics: 'rolled' })
  await untilShown(worker, 'rolled/offsets', '"kafka_offset":1')
  await whileStopped(worker, 'rolled', async () => {
    const reset = async (): Promise<number> => (await worker.ask('DELETE', '/connectors/rolled/offsets'))[0]
    await expect.poll(reset, { timeout: LIMIT_MS }).toBe(200)
    await kafka.producer().send('rolled', { value: '{"n":1}' })
  })
  await untilShown(worker, 'rolled/offsets', '"kafka_offset":2')
  await fetch(`${server.url}/rolled/_refresh`, { method: 'POST' })
  expect(await (await fetch(`${server.url}/rolled/_search?sort=n`)).json()).toMatchObject({
    hits: { hits: [0, 1].map((n) => ({ _index: 'rolled-000002', _id: `rolled+0+${n}` })) },
  })
})

test('an integer field that the sink has mapped refuses a fraction instead of indexing it truncated', async () => {
  const worker = await startWorker('ottla', 'prices', broker.bootstrap, dir)
  onTestFinished(() => worker.stop())
  const record = (type: string, n: number) => ({
    key: 'a',
    value: JSON.stringify({ schema: { type: 'struct', fields: [{ field: 'n', type }] }, payload: { n } }),
  })
  await kafka.producer().sendBatch('prices', [record('int64', 1), record('double', 1.75)])
  await worker.ask('PUT', '/connectors/prices/config', {
    'connector.class': 'io.confluent.connect.elasticsearch.ElasticsearchSinkConnector',
    topics: 'prices',
    'connection.url': server.url,
    'ottla.evolve.mapping': 'true',
  })
  await expect
    .poll(async () => JSON.stringify(await worker.ask('GET', '/connectors/prices/status')), { timeout: LIMIT_MS / 2 })
    .toMatch(/FAILED.*\[long\]/)
})

test('a copy repairs its index after the disk was restored', async () => {
  const worker = await startWorker('ottla', 'restored', broker.bootstrap, dir)
  onTestFinished(worker.kill)
  await put('/restored', { settings: { number_of_shards: 3 } })
  await restoredCopy({ kafka, worker }, 'restored', {
    args: [server.url, '-b', broker.bootstrap],
    backUp: server.snapshotDisk,
    ids: async () => {
      const { hits } = (await (await fetch(`${server.url}/restored/_search`)).json()) as { hits: { hits: Hit[] } }
      return hits.hits.map(({ _source }) => (_source as { id: number }).id)
    },
  })
})
