// The JDBC sink against real databases: batching, the order of changes, and dead letters.
import { hash } from 'node:crypto'
import { mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Kafka } from '@ottla/client'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
import { freePort } from '../../tools/free-port.mjs'
import { until } from '../harness/process.ts'
import { Proxy } from '../harness/proxy.ts'
import { freshStart } from '../harness/targets/ottla.ts'
import { startMariaDb } from './servers/mariadb.ts'
import { PASSWORD, startPostgres, USER } from './servers/postgres.ts'
import { create, LIMIT_MS, PLAIN_JSON, valuesOf } from './stage.ts'
import { startWorker } from './workers.ts'

const [broker, postgres, mariaDb] = await Promise.all([freshStart(), startPostgres(), startMariaDb()])
const worker = await startWorker('ottla', 'jdbc', broker.bootstrap, mkdtempSync(join(tmpdir(), 'interop-jdbc-')))
const kafka = new Kafka({ brokers: [broker.bootstrap], logger: 'error' })
// The most lenient mode, and one in which the usual escaping allows SQL injection.
await mariaDb.sql(`SET GLOBAL sql_mode = 'NO_BACKSLASH_ESCAPES'`)

afterAll(async () => {
  await Promise.all([worker.stop(), kafka.close()])
  await Promise.all([postgres.stop(), mariaDb.stop(), broker.kill()])
})

type Change = readonly [key: string | number, row: object | null]

async function produce(topic: string, changes: readonly Change[]): Promise<void> {
  const records = changes.map(([key, row]) => ({ key: String(key), value: row && JSON.stringify(row), partition: 0 }))
  await kafka.producer().sendBatch(topic, records)
}

async function waitForOffset(connector: string, offset: number): Promise<void> {
  await until(`${connector} has committed offset ${offset}`, LIMIT_MS, async () => {
    expect(JSON.stringify(await worker.ask('GET', `/connectors/${connector}/status`))).not.toContain('FAILED')
    const offsets = JSON.stringify(await worker.ask('GET', `/connectors/${connector}/offsets`))
    return offsets.includes(`"kafka_offset":${offset}}`) || undefined
  })
}

describe.each([
  { dialect: 'postgresql', server: postgres, database: 'postgres' },
  { dialect: 'mariadb', server: mariaDb, database: 'shop' },
])('$dialect', ({ dialect, server, database }) => {
  const select = async (query: string): Promise<string> => (await server.sql(query)).replaceAll('\t', '|')

  /** Resolves to the number of round trips. */
  async function apply(table: string, changes: readonly Change[], settings = {}): Promise<number> {
    const topic = `${dialect}-${table}`
    const [proxy, port] = [new Proxy(server.port), await freePort()]
    // Without latency, responses would interleave with the rest of a large request.
    proxy.latencyMs = 2
    await proxy.listen(port)
    onTestFinished(() => proxy.close())
    await produce(topic, changes)
    await create(worker, topic, {
      'connector.class': 'JdbcSink',
      'connection.url': `jdbc:${dialect}://127.0.0.1:${port}/${database}`,
      'connection.user': USER,
      'connection.password': PASSWORD,
      topics: topic,
      'table.name.format': table,
      'insert.mode': 'upsert',
      'pk.mode': 'record_key',
      'pk.fields': 'id',
      'delete.enabled': 'true',
      ...PLAIN_JSON,
      ...settings,
    })
    await waitForOffset(topic, changes.length)
    return proxy.roundTrips
  }

  test('batches interleaved upserts and deletes that satisfy the constraints only in order', async () => {
    await server.sql(
      `CREATE TABLE staff (id int PRIMARY KEY, desk int UNIQUE, boss int, FOREIGN KEY (boss) REFERENCES staff (id))`,
    )
    const changes = Array.from({ length: 400 }, (_, team): Change[] => {
      const [first, second, third] = [team * 3, team * 3 + 1, team * 3 + 2]
      return [
        [second, { desk: second, boss: null }],
        [first, { desk: first, boss: second }],
        [second, { desk: third, boss: null }],
        [first, { desk: second, boss: null }],
        [second, null],
        [third, { desk: third, boss: first }],
      ]
    }).flat()
    expect(await apply('staff', changes)).toBeLessThan(changes.length / 20)
    expect(await select('SELECT id % 3, desk - id, count(boss), count(*) FROM staff GROUP BY 1, 2 ORDER BY 1')).toBe(
      '0|1|0|400\n2|0|400|400',
    )
  })

  test('sends exactly the rejected records of a batch to the dead letter topic', async () => {
    await server.sql('CREATE TABLE stock (id int PRIMARY KEY, amount int NOT NULL)')
    const changes = Array.from({ length: 2000 }, (_, id): Change => [id, { amount: 1 }])
    changes.splice(700, 0, [699, { amount: null }])
    changes.splice(1500, 0, [5000, { amount: 'many' }])
    // Only the database knows that this key equals the previous one.
    changes.push(['01999', { amount: 2 }])
    const topic = `${dialect}-dead`
    const roundTrips = await apply('stock', changes, {
      'ottla.allow.rounding': 'true',
      'errors.tolerance': 'all',
      'errors.deadletterqueue.topic.name': topic,
      'errors.deadletterqueue.topic.replication.factor': '1',
    })
    expect(await select('SELECT count(*), sum(amount) FROM stock')).toBe('2000|2001')
    expect(await valuesOf(kafka, topic, ({ size }) => size >= 2)).toEqual(['{"amount":null}', '{"amount":"many"}'])
    expect(roundTrips).toBeLessThan(changes.length / 5)
  })

  test('stores quotes, backslashes and large values unchanged', async () => {
    await server.sql(
      `CREATE TABLE notes (id int PRIMARY KEY, body$1 ${dialect === 'mariadb' ? 'longtext CHARSET utf8mb4' : 'text'})`,
    )
    const texts = [
      `'); DROP TABLE notes; -- `,
      `\\'); DROP TABLE notes; -- `,
      '$1 ? "😀"\n',
      `\\${'x'.repeat(700_000)}`,
      '',
    ]
    await apply(
      'notes',
      texts.map((text, id) => [id, { body$1: text }]),
    )
    expect(await select('SELECT md5(body$1) FROM notes ORDER BY id')).toBe(
      texts.map((text) => hash('md5', text)).join('\n'),
    )
  })
})

test('a copy waits while `pg_restore --clean` has dropped the key of its table', async () => {
  const { sql } = postgres
  const status = async (): Promise<string> => JSON.stringify(await worker.ask('GET', '/connectors/cleaned/status'))
  await sql('CREATE TABLE cleaned (id int PRIMARY KEY, amount int)')
  await produce('cleaned', [[1, { amount: 1 }]])
  await create(worker, 'cleaned', {
    'connector.class': 'JdbcSink',
    'connection.url': `jdbc:postgresql://127.0.0.1:${postgres.port}/postgres`,
    'connection.user': USER,
    'connection.password': PASSWORD,
    topics: 'cleaned',
    'ottla.table.copy': 'true',
    'insert.mode': 'upsert',
    'pk.mode': 'record_key',
    'pk.fields': 'id',
    'retry.backoff.ms': '100',
    ...PLAIN_JSON,
  })
  await waitForOffset('cleaned', 1)
  await sql('ALTER TABLE cleaned DROP CONSTRAINT cleaned_pkey')
  await produce('cleaned', [[2, { amount: 1 }]])
  await expect.poll(status, { timeout: LIMIT_MS }).toContain('trace')
  expect(await status()).toContain('waiting for table cleaned, which has lost its key')
  await sql('ALTER TABLE cleaned ADD PRIMARY KEY (id)')
  await waitForOffset('cleaned', 2)
  expect(await sql('SELECT count(*) FROM cleaned')).toBe('2')
})
