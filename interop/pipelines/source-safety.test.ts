// Change data capture must not harm its source, and must refuse tables that it cannot capture completely.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readRanges } from '@ottla/client'
import { afterAll, describe, expect, onTestFinished, test } from 'vitest'
import { PASSWORD, startPostgres, USER } from '../connect/servers/postgres.ts'
import { stopChild } from '../harness/process.ts'
import { ALERT_RULES, startPrometheus } from '../harness/prometheus.ts'
import { alertQueries } from '../operations/dashboard-queries.ts'
import { type Database, startDatabaseServer } from './databases.ts'
import { Platform } from './platform.ts'
import { countLiveKeys } from './retention.ts'
import { TIMEOUT_MS } from './round.ts'

const POLL = { timeout: TIMEOUT_MS, interval: 500 }
const [postgres, mariaDb, platform] = await Promise.all([
  startDatabaseServer('postgres'),
  startDatabaseServer('mariadb'),
  Platform.start(1, {
    brokerSettings: {
      'ottla.topic.policy.hosted.topics': 'hosted[.].*',
      'ottla.topic.policy.hosted.config.max.message.bytes.max': '8388608',
    },
  }),
])

afterAll(async () => {
  await platform[Symbol.asyncDispose]()
  await postgres.stop()
  await mariaDb.stop()
})

const capture = ({ url }: Database, tables: string, ...settings: string[]): Promise<string> =>
  platform.cli('connect', 'create', url, '--tables', tables, '--changes', ...settings)
const published = async (database: Database): Promise<unknown[]> =>
  (await database.query('SELECT tablename FROM pg_publication_tables ORDER BY 1')).flat()
const failures = async (): Promise<string> => (await platform.failures()).join('\n')

async function warningsOf(connector: string): Promise<unknown> {
  const response = await fetch(`${platform.connectUrl}/connectors/${connector}/diagnostics`)
  return ((await response.json()) as { warnings: unknown }).warnings
}

/** Creates a connector, named after the database, with Debezium's defaults. */
function createDebeziumConnector({ name, url }: Database, ...settings: string[]): Promise<string> {
  const { hostname, port, username, password } = new URL(url)
  const connection = { hostname, port, user: username, password: decodeURIComponent(password), dbname: name }
  return platform.cli(
    'connect',
    'create',
    name,
    'connector.class=io.debezium.connector.postgresql.PostgresConnector',
    ...Object.entries(connection).map(([key, value]) => `database.${key}=${value}`),
    `topic.prefix=${name}`,
    `slot.name=${name}`,
    'table.include.list=public.orders',
    ...settings,
  )
}

test('the plan explains every unsuitable PostgreSQL table, and creates nothing', async () => {
  await using database = await postgres.createDatabase('unsuitable')
  await database.execute(`CREATE TABLE a_keyless (n int); CREATE TABLE b_deferred (id int PRIMARY KEY DEFERRABLE);
    CREATE TABLE c_nothing (id int PRIMARY KEY); ALTER TABLE c_nothing REPLICA IDENTITY NOTHING;
    CREATE UNLOGGED TABLE d_unlogged (id int PRIMARY KEY); CREATE VIEW e_view AS SELECT 1 AS id;
    CREATE TABLE "f f" (id int PRIMARY KEY); CREATE TABLE f_f (id int PRIMARY KEY)`)
  await expect(capture(database, '*')).rejects.toThrow(
    /a_keyless: it has no primary key.*b_deferred: .*deferrable.*c_nothing REPLICA IDENTITY FULL.*d_unlogged: /s,
  )
  await expect(capture(database, 'e_view')).rejects.toThrow('not an ordinary table')
  await expect(capture(database, 'f f,f_f')).rejects.toThrow('both map to topic unsuitable.public.f_f')
  expect(await published(database)).toEqual([])
})

test('the plan refuses MariaDB tables without a key or with cascades', async () => {
  await using database = await mariaDb.createDatabase('cascades')
  await database.execute(`CREATE TABLE keyless (n int UNIQUE); CREATE TABLE parent (id int PRIMARY KEY);
    CREATE TABLE child (id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES parent (id) ON DELETE CASCADE)`)
  await expect(capture(database, '*')).rejects.toThrow(/child: .*ON DELETE CASCADE.*keyless: it has no primary key/s)
  await capture(database, 'parent,child', 'ottla.cascade.check=false')
  expect(await warningsOf('cascades-changes')).toEqual([expect.stringContaining('change in cascades.child')])
})

test('a captured topic retains its tombstones for sinks that have been stopped for weeks', async () => {
  await using database = await postgres.createDatabase('deleting')
  await database.execute('CREATE TABLE orders (id int PRIMARY KEY)')
  await capture(database, 'orders')
  const retentionDays = async (): Promise<number> => {
    const topic = { type: 'topic', name: 'deleting.public.orders' } as const
    const [config] = await platform.kafka.admin().configs.describe(topic, { keys: ['delete.retention.ms'] })
    return Number(config!.entries[0]!.value) / 86_400_000
  }
  await expect.poll(retentionDays, POLL).toBe(30)
})

test('a topic that would expire rows stops the connector', async () => {
  await using database = await postgres.createDatabase('expiring')
  await database.execute('CREATE TABLE orders (id int PRIMARY KEY)')
  await platform.kafka.admin().topics.create({ name: 'expiring.public.orders' })
  // The task may fail before or after the command returns.
  await capture(database, 'orders').catch(() => {})
  await expect.poll(failures, POLL).toContain('expiring.public.orders has cleanup.policy=delete')
})

test("Debezium's default publication is refused if it would block writes to another table", async () => {
  await using database = await postgres.createDatabase('everything')
  await database.execute('CREATE TABLE orders (id int PRIMARY KEY); CREATE TABLE audit (n int)')
  await createDebeziumConnector(database)
  await expect.poll(failures, POLL).toContain('cannot publish audit')
  await database.execute('UPDATE audit SET n = 1')

  await createDebeziumConnector(database, 'ottla.replica.identity.check=false')
  await expect
    .poll(() => warningsOf('everything'), POLL)
    .toContainEqual(expect.stringContaining('without a replica identity: audit'))
})

test('a filtered publication omits inheriting tables, and events have the values that the log omits', async () => {
  await using database = await postgres.createDatabase('filtered')
  await database.execute(`CREATE TABLE orders (id int PRIMARY KEY, note text, consent boolean DEFAULT true, twice int GENERATED ALWAYS AS (id * 2) STORED);
    CREATE TABLE old_orders () INHERITS (orders)`)
  await createDebeziumConnector(database, 'publication.autocreate.mode=filtered')
  await expect.poll(() => published(database), POLL).toEqual(['orders'])
  await database.execute('DELETE FROM old_orders')
  expect(String(await warningsOf('filtered'))).toMatch(/TRUNCATE/)

  await database.execute(`ALTER TABLE orders ALTER note SET STORAGE EXTERNAL;
    INSERT INTO orders (id, note) VALUES (21, repeat('n', 5000))`)
  const events = async (): Promise<unknown[]> => {
    const payloads: unknown[] = []
    const ranges = await platform.kafka.admin().offsets.ranges('filtered.public.orders')
    await readRanges(platform.kafka, ranges, async (records) => {
      for (const { value } of records) {
        if (value !== null) payloads.push((JSON.parse(String(value)) as { payload: unknown }).payload)
      }
      return null
    })
    return payloads
  }
  await expect.poll(events, POLL).toHaveLength(1)
  await database.execute('UPDATE orders SET consent = false')
  const after = { id: 21, note: 'n'.repeat(5000), consent: false, twice: 42 }
  await expect.poll(events, POLL).toMatchObject([{}, { op: 'u', after }])
  // The row is gone before the connector can select its values.
  await database.execute('UPDATE orders SET consent = true; DELETE FROM orders')
  const placeholder = { op: 'u', after: { note: '__debezium_unavailable_value' } }
  await expect.poll(events, POLL).toMatchObject([{}, {}, placeholder, { op: 'd', before: { id: 21, twice: null } }])
})

test('a capture accepts the message size limit of a hosted cluster', async () => {
  await using database = await postgres.createDatabase('hosted')
  await database.execute('CREATE TABLE orders (id int PRIMARY KEY); INSERT INTO orders VALUES (1)')
  await capture(database, 'orders')
  await expect.poll(() => countLiveKeys(platform.kafka, 'hosted.public.orders'), POLL).toBe(1)
})

test.each(['a lost row', 'nothing'])('a capture notices a restored disk snapshot that lacks %s', async (lost) => {
  const server = await startPostgres()
  onTestFinished(() => server.stop())
  const prefix = `disk_${lost.length}`
  const topic = `${prefix}.public.orders`
  const grow = (rows: number): string => `INSERT INTO other SELECT generate_series(1, ${rows})`
  await server.sql(
    'CREATE TABLE orders (id int PRIMARY KEY); CREATE TABLE other (n int); INSERT INTO orders VALUES (1)',
  )
  const url = `postgres://${USER}:${encodeURIComponent(PASSWORD)}@127.0.0.1:${server.port}/postgres`
  const settings = ['--name', prefix, `topic.prefix=${prefix}`, 'status.update.interval.ms=500']
  await platform.cli('connect', 'create', url, '--tables', 'orders', ...settings)
  await expect.poll(() => countLiveKeys(platform.kafka, topic), POLL).toBe(1)
  const restore = await server.snapshotDisk()
  await server.sql(lost === 'nothing' ? grow(1000) : `${grow(1000)}; INSERT INTO orders VALUES (2)`)
  const end = await server.sql('SELECT pg_current_wal_lsn()')
  const isConfirmed = `SELECT confirmed_flush_lsn >= '${end}' FROM pg_replication_slots`
  await expect.poll(() => server.sql(isConfirmed), POLL).toBe('t')
  await platform.cli('connect', 'stop', prefix)
  await restore()
  // These rows precede the stored offset, and the log then grows past it.
  await server.sql('INSERT INTO orders VALUES (3), (4), (5)')
  await server.sql(grow(20_000))
  await platform.cli('connect', 'resume', prefix)
  await expect.poll(() => countLiveKeys(platform.kafka, topic), POLL).toBe(4)
  await platform.cli('connect', 'delete', prefix)
})

test('a new rule reaches the existing rows of a running capture', async () => {
  await using database = await postgres.createDatabase('contract')
  await database.execute("CREATE TABLE people (id int PRIMARY KEY, email text); INSERT INTO people VALUES (1, 'a@b.c')")
  await capture(database, 'people')
  const topic = 'contract.public.people'
  const lastRecord = async (): Promise<string | undefined> =>
    (await platform.cli('consume', topic, '-e').catch(() => '')).trim().split('\n').at(-1)
  await expect.poll(lastRecord, POLL).toContain('a@b.c')
  const rule = { name: 'hide', kind: 'TRANSFORM', mode: 'WRITE', type: 'CEL_FIELD', tags: ['PII'], expr: "'redacted'" }
  const rules = join(platform.dir, 'rules.json')
  writeFileSync(rules, JSON.stringify({ domainRules: [rule] }))
  await platform.cli('schema', 'tag', `${topic}-value`, '**.email', 'PII')
  await platform.cli('schema', 'rules', `${topic}-value`, rules)
  await expect.poll(lastRecord, POLL).toContain('redacted')
  await platform.cli('connect', 'delete', `${topic}-changes`)
})

test('a stopped connector reports its retained WAL, and deleting it prints statements that clean up', async () => {
  await using database = await postgres.createDatabase('slots')
  const slots = () => database.query("SELECT active FROM pg_replication_slots WHERE database = 'slots'")
  await database.execute('CREATE TABLE orders (id int PRIMARY KEY)')
  await capture(database, 'orders', '--name', 'orders')
  await expect.poll(slots, POLL).toEqual([['t']])
  await platform.cli('connect', 'stop', 'orders')
  await expect.poll(slots, POLL).toEqual([['f']])
  await database.execute('INSERT INTO orders SELECT generate_series(1, 50000)')
  expect(await platform.cli('connect', 'status', 'orders')).toMatch(/RETAINED WAL.*\nconnector +STOPPED.* [\d.]+ Mi?B/)

  const prometheus = await startPrometheus(platform.dir, {
    static_configs: [{ targets: [new URL(platform.connectUrl).host] }],
  })
  onTestFinished(async () => {
    await stopChild(prometheus.child)
  })
  const retained = new Map(alertQueries(readFileSync(ALERT_RULES, 'utf8'))).get('KafkaConnectSlotRetainsWal')
  const inactive = 'ALERTS{alertname="KafkaConnectSlotInactive", connector="orders"}'
  await expect.poll(() => prometheus.values(`${retained} > 1e6 and on (connector) ${inactive}`), POLL).toHaveLength(1)

  const output = await platform.cli('connect', 'delete', 'orders')
  for (const [statement] of output.matchAll(/^ {2}.*;$/gm)) await database.execute(statement)
  expect([await slots(), await published(database)]).toEqual([[], []])
})

test("a second cluster cannot take a stopped connector's slot, or change its publication", async () => {
  await using database = await postgres.createDatabase('owned')
  await using laptop = await Platform.start(1)
  await database.execute('CREATE TABLE orders (id int PRIMARY KEY); CREATE TABLE notes (id int PRIMARY KEY)')
  await database.execute('INSERT INTO orders VALUES (1)')
  await capture(database, 'orders', '--name', 'owned')
  await expect.poll(() => countLiveKeys(platform.kafka, 'owned.public.orders'), POLL).toBe(1)
  await platform.cli('connect', 'stop', 'owned')

  // Both clusters have the same id, as containers do, so the task may fail before or after the command returns.
  await laptop
    .cli('connect', 'create', database.url, '--tables', 'notes', '--changes', '--name', 'owned')
    .catch(() => {})
  await expect.poll(() => laptop.failures(), POLL).toEqual([expect.stringContaining('belongs to Kafka cluster')])
  expect(await published(database)).toEqual(['orders'])

  await database.execute('INSERT INTO orders VALUES (2)')
  await platform.cli('connect', 'resume', 'owned')
  await expect.poll(() => countLiveKeys(platform.kafka, 'owned.public.orders'), POLL).toBe(2)
})

test('repeating the command keeps the slot and the format of a capture without table mode', async () => {
  await using database = await postgres.createDatabase('repeated')
  await database.execute('CREATE TABLE orders (id int PRIMARY KEY); CREATE TABLE notes (id int PRIMARY KEY)')
  await database.execute('INSERT INTO orders VALUES (1)')
  const topic = 'repeated.public.orders'
  await createDebeziumConnector(database, 'publication.autocreate.mode=filtered')
  await expect.poll(() => countLiveKeys(platform.kafka, topic), POLL).toBe(1)
  await capture(database, 'orders', '--name', 'repeated')
  await database.execute('INSERT INTO orders VALUES (2)')
  await expect.poll(() => platform.cli('consume', topic, '-e'), POLL).toMatch(/"after":\{"id":1\}.*"after":\{"id":2\}/s)
  const slots = await database.query("SELECT slot_name FROM pg_replication_slots WHERE database = 'repeated'")
  expect(slots).toEqual([['repeated']])
  await expect(capture(database, 'orders,notes', '--name', 'repeated')).rejects.toThrow('existing rows')
})

test('a connector that starts during a migration holds no lock that the migration needs', async () => {
  await using database = await postgres.createDatabase('deadlock')
  await database.execute('CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE b (id int PRIMARY KEY)')
  await database.execute("BEGIN; SET LOCAL lock_timeout = '500ms'; LOCK b IN SHARE MODE")
  await capture(database, 'a,b')
  await expect.poll(() => database.query('SELECT 1 FROM pg_locks WHERE NOT granted'), POLL).toHaveLength(1)
  await database.execute('ALTER TABLE a ADD COLUMN n int; COMMIT')
  await expect.poll(() => published(database), POLL).toEqual(['a', 'b'])
})

/** Creates a table `orders` with a composite key, and resolves to its topic. */
async function createOrders(database: Database, count: number): Promise<string> {
  const isPostgres = database.dialect === 'postgres'
  await database.execute(`CREATE TABLE orders (id int, shop varchar(9), PRIMARY KEY (shop, id));
    INSERT INTO orders SELECT seq, concat('s', seq % 3) FROM ${isPostgres ? `generate_series(1, ${count}) seq` : `seq_1_to_${count}`}`)
  return `${database.name}.${isPostgres ? 'public' : database.name}.orders`
}

const endOffsetOf = async (topic: string): Promise<number> =>
  (await platform.kafka.admin().offsets.list(topic, 'end'))[0]!.offset

describe.each([
  { dialect: 'postgres', server: postgres, lockTimeout: "SET lock_timeout = '5s'" },
  { dialect: 'mariadb', server: mariaDb, lockTimeout: 'SET lock_wait_timeout = 5' },
])('$dialect', ({ dialect, server, lockTimeout }) => {
  // A migration that waits for a lock also blocks every later query on its table.
  test('a snapshot that Kafka holds up does not block a migration', async () => {
    await using database = await server.createDatabase(`locks_${dialect}`)
    const topic = await createOrders(database, 200_000)
    const slowly = [
      'producer.override.linger.ms=1000',
      'producer.override.buffer.memory=100000',
      'snapshot.fetch.size=2',
    ]
    await capture(database, 'orders', '--name', database.name, ...slowly)
    onTestFinished(async () => {
      await platform.cli('connect', 'delete', database.name)
    })
    await expect.poll(() => endOffsetOf(topic), POLL).toBeGreaterThan(0)
    await database.execute(`${lockTimeout}; ALTER TABLE orders ADD COLUMN note text`)
    expect(await endOffsetOf(topic)).toBeLessThan(200_000)
  })

  test.each(['ids', 'times'])('polling by %s does not pass the row of an open transaction', async (kind) => {
    await using database = await server.createDatabase(`overlap_${kind}_${dialect}`)
    await using other = await database.connect()
    const time = kind === 'ids' ? '' : ', updated_at timestamp(6) NOT NULL DEFAULT CURRENT_TIMESTAMP(6)'
    const id = dialect === 'postgres' ? 'serial' : 'int AUTO_INCREMENT'
    await database.execute(`CREATE TABLE orders (id ${id} PRIMARY KEY, note text${time})`)
    const insert = (note: string): string => `INSERT INTO orders (note) VALUES ('${note}')`
    const topic = `${database.name}-orders`
    await platform.cli('connect', 'create', database.url, '--poll')
    onTestFinished(async () => {
      await platform.cli('connect', 'delete', topic)
    })
    await other.execute(`BEGIN; ${insert('slow')}`)
    await database.execute(insert('fast'))
    await expect.poll(() => platform.cli('connect', 'status', topic), POLL).toContain('wait for the open transaction')
    await other.execute('COMMIT')
    await expect.poll(() => platform.cli('consume', topic, '-e'), POLL).toMatch(/slow.*fast/s)
  })

  test('a second command cannot drop tables unnoticed, and a renamed table is reported', async () => {
    await using database = await server.createDatabase(`selection_${dialect}`)
    for (const table of 'abcd') await database.execute(`CREATE TABLE ${table} (id int PRIMARY KEY)`)
    await capture(database, 'a,b')
    await expect(capture(database, 'c,d')).rejects.toThrow('would stop reading')
    await capture(database, 'a,b,c')
    await database.execute('ALTER TABLE b RENAME TO renamed')
    expect(await warningsOf(`${database.name}-changes`)).toEqual([expect.stringMatching(/no table matches .*\.b\b/)])
  })

  test('a deleted topic is filled again, and added partitions stop the connector', async () => {
    await using database = await server.createDatabase(`topics_${dialect}`)
    const topic = await createOrders(database, 100)
    const { topics } = platform.kafka.admin()
    await capture(database, 'orders', 'snapshot.fetch.size=7')
    await expect.poll(() => countLiveKeys(platform.kafka, topic), POLL).toBe(100)
    await topics.delete(topic)
    await expect.poll(() => countLiveKeys(platform.kafka, topic), POLL).toBe(100)
    await topics.addPartitions(topic, 2)
    await expect.poll(failures, POLL).toContain(`${topic} has grown from 1 to 2 partitions`)
  })
})
