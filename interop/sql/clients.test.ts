// Public clients of ksqlDB use the SQL server of `ottla dev`. Two of them speak HTTP/2 without TLS.
import { mkdtempSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { cacheDir } from '../harness/cache.ts'
import { type Child, runCommand, stopChild, until } from '../harness/process.ts'
import { ottlaChild } from '../harness/targets/ottla.ts'

interface Result {
  readonly status: number
  readonly data?: { readonly rows: readonly object[] }
  readonly error?: unknown
}

interface Client {
  connect(): Promise<void>
  disconnect(): Promise<void>
  executeStatement(sql: string): Promise<Result>
  query(sql: string): Promise<Result>
  streamQuery(sql: string, each: (part: { rows?: object[]; metadata: { queryId: string } }) => void): Promise<Result>
  terminatePushQuery(id: string): Promise<Result>
  insertInto(target: string, row: object): Promise<Result>
  listStreams(): Promise<unknown>
  listTables(): Promise<unknown>
  listTopics(): Promise<unknown>
  listQueries(): Promise<unknown>
  describeSource(name: string): Promise<unknown>
}

interface CubeDriver {
  testConnection(): Promise<void>
  tablesSchema(): Promise<unknown>
  loadPreAggregationIntoTable(table: string, sql: string, values: unknown[], options: object): Promise<unknown>
  downloadTable(table: string): Promise<unknown>
  getTablesQuery(schema: string): Promise<unknown>
  dropTable(table: string): Promise<unknown>
}

const SOON = { timeout: 60_000, interval: 200 }
const requireClient = createRequire(join(cacheDir, 'npm-ksqldb/'))
const KsqldbClient = requireClient('ksqldb-client') as new (options: object) => Client
const data = mkdtempSync(join(tmpdir(), 'interop-sql-'))

async function startDev(): Promise<{ child: Child; kafka: string; sql: string }> {
  const child = ottlaChild(['dev', '--kafka-port', '0', '--http-port', '0', '--data', data, '--json'])
  const line = await until(
    'the banner',
    60_000,
    () => /^\{.*\}$/m.exec(child.output())?.[0],
    () => child.output(),
  )
  return { child, ...(JSON.parse(line) as { kafka: string; sql: string }) }
}

let dev = await startDev()
afterAll(async () => {
  await stopChild(dev.child)
  rmSync(data, { recursive: true })
})

test('ksqldb-client of npm', async () => {
  const client = new KsqldbClient({ host: 'http://127.0.0.1', port: Number(new URL(dev.sql).port) })
  await client.connect()
  onTestFinished(() => client.disconnect())
  for (const sql of [
    "create stream orders (region string, total int) with (kafka_topic = 'orders', partitions = 2, value_format = 'json');",
    'create table sales as select region, sum(total) as total from orders group by region emit changes;',
  ]) {
    expect(await client.executeStatement(sql)).toMatchObject({ status: 200, error: undefined })
  }
  for (const total of [1, 2, 3]) {
    expect((await client.insertInto('orders', { region: 'EU', total })).data?.rows).toEqual([{ status: 'ok', seq: 0 }])
  }
  await vi.waitFor(async () => {
    const { data } = await client.query("select * from sales where region = 'EU';")
    expect(data?.rows).toEqual([{ REGION: 'EU', TOTAL: 6 }])
  }, SOON)
  const rows: object[] = []
  await client.streamQuery('select total from orders emit changes;', (part) => {
    if (rows.push(...(part.rows ?? [])) === 3) void client.terminatePushQuery(part.metadata.queryId)
  })
  expect(rows).toEqual(expect.arrayContaining([{ TOTAL: 1 }, { TOTAL: 2 }, { TOTAL: 3 }]))
  expect(await client.listStreams()).toMatchObject([{ name: 'ORDERS', topic: 'orders' }])
  expect(await client.listTables()).toMatchObject([{ name: 'SALES' }])
  expect(await client.listTopics()).toContainEqual({ name: 'orders', replicaInfo: [1, 1] })
  expect(await client.listQueries()).toMatchObject([{ sinks: ['SALES'], state: 'RUNNING' }])
  expect(await client.describeSource('sales')).toMatchObject({ fields: [{ type: 'KEY' }, { name: 'TOTAL' }] })
  expect(await client.query('select wrong from orders;')).toMatchObject({ status: 400, error: { error_code: 40_001 } })
})

test("Cube's driver builds and drops a pre-aggregation", async () => {
  const KsqlDriver = requireClient('@cubejs-backend/ksql-driver') as new (options: object) => CubeDriver
  const driver = new KsqlDriver({ url: dev.sql })
  await driver.testConnection()
  expect(await driver.tablesSchema()).toMatchObject({ '': { ORDERS: [{ name: 'REGION' }, { type: 'INTEGER' }] } })
  const table = 'rollups.by_region'
  const select = 'SELECT `o`.REGION `o__region`, count(*) `o__count` FROM ORDERS AS `o` GROUP BY `o`.REGION'
  const create = `CREATE TABLE \`${table}\` WITH (KEY_FORMAT='JSON') AS ${select}`
  await driver.loadPreAggregationIntoTable(table, create, [], { streamOffset: 'earliest' })
  expect(await driver.downloadTable(table)).toMatchObject({
    partitions: 2,
    types: [{ name: 'o__region' }, { name: 'o__count' }],
  })
  expect(await driver.getTablesQuery('rollups')).toEqual([{ table_name: 'by_region' }])
  await driver.dropTable(table)
  expect(await driver.getTablesQuery('rollups')).toEqual([])
})

test('ksqldb of PyPI', async () => {
  const script = join(import.meta.dirname, 'ksqldb_judge.py')
  const env = { PYTHONPATH: join(cacheDir, 'python-ksqldb'), NO_PROXY: '127.0.0.1' }
  const { stdout, stderr, code } = await runCommand('python3', [script, dev.sql], { env })
  expect(code, stderr).toBe(0)
  expect(JSON.parse(stdout)).toMatchObject({
    created: [{ commandStatus: { status: 'SUCCESS' } }],
    acks: [0, 1, 2].map((seq) => ({ status: 'ok', seq })),
    rows: [{ columnNames: ['NAME', 'N'], columnTypes: ['STRING', 'INTEGER'] }, ['b', 1]],
    changes: [{ columnTypes: ['STRING', 'BIGINT'] }, ['a', 1], ['b', 1], ['a', 2]],
  })
})

test('after a restart, the query runs before anybody asks the server', async () => {
  await stopChild(dev.child)
  dev = await startDev()
  await using kafka = new Kafka({ brokers: [dev.kafka], logger: 'error' })
  await kafka.producer().send('orders', { value: '{"region":"EU","total":10}' })
  await using consumer = kafka.consumer({ isolationLevel: 'read_committed', signal: AbortSignal.timeout(SOON.timeout) })
  consumer.assign([0, 1].map((partition) => ({ topic: 'SALES', partition, offset: 'earliest' })))
  const values: string[] = []
  await consumer.run({
    eachBatch: ({ records }) => {
      if (values.push(...records.map(({ value }) => String(value))) === 4) consumer.stop()
    },
  })
  expect(values.at(-1)).toBe('{"TOTAL":16}')
})
