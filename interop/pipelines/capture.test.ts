// Changes that a database's log omits or reports incompletely. Each scenario has its own table, copied to PostgreSQL.
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { type Database, startDatabaseServer } from './databases.ts'
import { Platform } from './platform.ts'
import { countLiveKeys, passRetention } from './retention.ts'
import { TIMEOUT_MS } from './round.ts'

/** `$t` stands for the table's name. Its columns `id` and `v` are compared. */
interface Scenario {
  readonly setup?: string
  readonly change: string
}

const ROWS = "INSERT INTO $t (id, v) VALUES (1, 'a'), (2, 'b'), (11, 'c')"
const PLAIN = `CREATE TABLE $t (id int PRIMARY KEY, v varchar(20) DEFAULT 'default'); ${ROWS}`
const TOASTED = `CREATE TABLE $t (id int PRIMARY KEY, v text, n int); ${ROWS};
  UPDATE $t SET v = (SELECT string_agg(md5(id || '-' || i), '') FROM generate_series(1, 200) i)`
const POSTGRES_PARTITIONS = `CREATE TABLE $t (id int PRIMARY KEY, v text) PARTITION BY RANGE (id);
  CREATE TABLE $t_low PARTITION OF $t FOR VALUES FROM (0) TO (10); CREATE TABLE $t_high PARTITION OF $t FOR VALUES FROM (10) TO (20); ${ROWS}`
const MYSQL_PARTITIONS =
  'PARTITION BY RANGE (id) (PARTITION low VALUES LESS THAN (10), PARTITION high VALUES LESS THAN (20))'

const COMMON: Readonly<Record<string, Scenario>> = {
  null_with_default: { change: 'UPDATE $t SET v = NULL WHERE id = 1' },
  truncate_and_reload: { change: "TRUNCATE TABLE $t; INSERT INTO $t VALUES (2, 'again')" },
  column_added_with_default: { change: "ALTER TABLE $t DROP COLUMN v, ADD COLUMN v varchar(20) DEFAULT 'default'" },
  table_replaced: {
    change:
      "CREATE TABLE $t_new (id int PRIMARY KEY, v text); INSERT INTO $t_new VALUES (5, 'new'); DROP TABLE $t; ALTER TABLE $t_new RENAME TO $t",
  },
  generated_column: {
    setup:
      'CREATE TABLE $t (id int PRIMARY KEY, v int GENERATED ALWAYS AS (n * 2) STORED, n int); INSERT INTO $t (id, n) VALUES (1, 1)',
    change: 'UPDATE $t SET n = 5; INSERT INTO $t (id, n) VALUES (2, 7)',
  },
}

const POSTGRES: Readonly<Record<string, Scenario>> = {
  ...COMMON,
  toast_unchanged: { setup: TOASTED, change: 'UPDATE $t SET n = 1; DELETE FROM $t WHERE id = 11' },
  toast_with_key_changes: { setup: TOASTED, change: 'UPDATE $t SET id = id + 100; UPDATE $t SET id = id + 100' },
  key_widened: { change: 'ALTER TABLE $t ALTER id TYPE bigint; DELETE FROM $t WHERE id = 1' },
  rewritten_with_same_type: { change: 'ALTER TABLE $t ALTER v TYPE varchar(20) USING upper(v)' },
  enum_label_renamed: {
    setup: `CREATE TYPE letter AS ENUM ('a', 'b', 'c'); CREATE TABLE $t (id int PRIMARY KEY, v letter); ${ROWS}`,
    change: "ALTER TYPE letter RENAME VALUE 'a' TO 'z'",
  },
  partition_dropped: { setup: POSTGRES_PARTITIONS, change: 'DROP TABLE $t_low' },
  partition_attached: {
    setup: POSTGRES_PARTITIONS,
    change:
      "CREATE TABLE $t_new (LIKE $t); INSERT INTO $t_new VALUES (25, 'new'); ALTER TABLE $t ATTACH PARTITION $t_new FOR VALUES FROM (20) TO (30)",
  },
}

const MYSQL: Readonly<Record<string, Scenario>> = {
  ...COMMON,
  swapped_atomically: {
    change:
      "CREATE TABLE _$t_gho LIKE $t; INSERT INTO _$t_gho VALUES (5, 'new'); RENAME TABLE $t TO _$t_del, _$t_gho TO $t; DROP TABLE _$t_del",
  },
  key_widened: { change: 'ALTER TABLE $t MODIFY id bigint; DELETE FROM $t WHERE id = 1' },
  partition_dropped: {
    setup: `${PLAIN}; ALTER TABLE $t ${MYSQL_PARTITIONS}`,
    change: 'ALTER TABLE $t DROP PARTITION low; FLUSH BINARY LOGS',
  },
  exchanged_with_partition: {
    setup: `${PLAIN}; DELETE FROM $t WHERE id > 10; CREATE TABLE $t_other LIKE $t; ALTER TABLE $t_other ${MYSQL_PARTITIONS}`,
    change: "INSERT INTO $t_other VALUES (5, 'new'); ALTER TABLE $t_other EXCHANGE PARTITION low WITH TABLE $t",
  },
}

const targetServer = await startDatabaseServer('postgres')
afterAll(() => targetServer.stop())

describe.each([
  { server: 'postgres', scenarios: POSTGRES, exactlyOnce: 'enabled' },
  { server: 'mariadb', scenarios: MYSQL, exactlyOnce: 'disabled' },
  { server: 'mysql', scenarios: MYSQL, exactlyOnce: 'disabled' },
] as const)('$server with exactly-once $exactlyOnce', ({ server, scenarios, exactlyOnce }) => {
  const resources = new AsyncDisposableStack()
  const tables = Object.keys(scenarios)
  const topics = tables.map((table) => `app.${server === 'postgres' ? 'public' : 'app'}.${table}`)
  let platform: Platform
  let source: Database
  let copy: Database

  async function createCopy(name: string): Promise<Database> {
    const database = resources.use(await targetServer.createDatabase(`${server}_${name}`))
    for (const table of tables) await database.execute(`CREATE TABLE ${table} (id bigint PRIMARY KEY, v text, n int)`)
    const selection = ['--topics', topics.join(), '--tables', tables.join(), '--omit-fields']
    await platform.cli('connect', 'create', database.url, ...selection)
    return database
  }

  async function expectEqual(database: Database, table: string): Promise<void> {
    const query = `SELECT id, v FROM ${table} ORDER BY id`
    const expected = await source.query(query)
    await vi.waitFor(async () => expect(await database.query(query), table).toEqual(expected), {
      timeout: TIMEOUT_MS,
      interval: 200,
    })
  }

  beforeAll(async () => {
    const sourceServer = resources.adopt(await startDatabaseServer(server), (started) => started.stop())
    source = resources.use(await sourceServer.createDatabase('app'))
    platform = resources.use(
      await Platform.start(3, { workerSettings: { 'exactly.once.source.support': exactlyOnce } }),
    )
    for (const [table, { setup = PLAIN }] of Object.entries(scenarios)) {
      await source.execute(setup.replaceAll('$t', table))
    }
    await platform.cli('connect', 'create', source.url, '--tables', tables.join(), '--changes')
    copy = await createCopy('early')
    for (const table of tables) await expectEqual(copy, table)
  })
  afterAll(() => resources.disposeAsync())

  test.each(Object.entries(scenarios))('%s', async (table, { change }) => {
    await source.execute(change.replaceAll('$t', table))
    await expectEqual(copy, table)
  })

  test('a repeated snapshot deletes the rows that disappeared meanwhile', async () => {
    await platform.cli('connect', 'delete', 'app-changes')
    await source.execute('DELETE FROM null_with_default WHERE id = 2')
    await platform.cli('connect', 'create', source.url, '--tables', tables.join(), '--changes', 'snapshot.mode=always')
    await expectEqual(copy, 'null_with_default')
  })

  test('a reader that starts after retention gets every table', async () => {
    await passRetention(platform, topics)
    const late = await createCopy('late')
    for (const table of tables) await expectEqual(late, table)
    expect(await countLiveKeys(platform.kafka, topics[tables.indexOf('key_widened')]!)).toBe(2)
  })

  test('a polled table keeps its dates and bytes, also after retention', async () => {
    const [type, bytes] = server === 'postgres' ? ['bytea', "'\\x00ff'"] : ['blob', "x'00ff'"]
    await source.execute(
      `CREATE TABLE polled (id int PRIMARY KEY, day date, token ${type}); INSERT INTO polled VALUES (1, '2024-02-29', ${bytes})`,
    )
    await copy.execute('CREATE TABLE polled (id int PRIMARY KEY, day date, token bytea)')
    await platform.cli('connect', 'create', source.url, '--tables', 'polled', '--poll')
    await expect.poll(() => countLiveKeys(platform.kafka, 'app-polled'), { timeout: TIMEOUT_MS }).toBe(1)
    await passRetention(platform, ['app-polled'])
    await platform.cli('connect', 'create', copy.url, '--topics', 'app-polled', '--tables', 'polled')
    await expect
      .poll(() => copy.query('SELECT * FROM polled'), { timeout: TIMEOUT_MS })
      .toEqual([['1', '2024-02-29', '\\x00ff']])
  })

  test('a table that stays renamed or dropped stops the connector, and both remedies work', async () => {
    const capture = (names: readonly string[]): Promise<string> => {
      const args = ['--changes', '--name', 'app-changes', 'ottla.missing.table.timeout.ms=500']
      return platform.cli('connect', 'create', source.url, '--tables', names.join(), ...args)
    }
    const expectFailure = (): Promise<void> =>
      expect
        .poll(() => platform.failures(), { timeout: TIMEOUT_MS })
        .toEqual([expect.stringMatching(/^app-changes: .*table_replaced was renamed or dropped/)])
    const expectStreaming = async (id: number): Promise<void> => {
      await source.execute(`INSERT INTO null_with_default (id) VALUES (${id})`)
      await expectEqual(copy, 'null_with_default')
    }
    await capture(tables)
    await expectStreaming(20)
    await source.execute("ALTER TABLE table_replaced RENAME TO away; UPDATE away SET v = 'missed'")
    await expectFailure()
    await source.execute('ALTER TABLE away RENAME TO table_replaced')
    await platform.cli('connect', 'restart', 'app-changes')
    await expectEqual(copy, 'table_replaced')
    await source.execute('DROP TABLE table_replaced')
    await expectFailure()
    await capture(tables.filter((table) => table !== 'table_replaced'))
    await expectStreaming(21)
  })

  test('a different key stops the connector instead of duplicating rows', async () => {
    await source.execute('ALTER TABLE key_widened RENAME COLUMN id TO code')
    await expect
      .poll(() => platform.failures(), { timeout: TIMEOUT_MS })
      .toEqual([expect.stringMatching(/^app-changes: .*key_widened has changed its columns/)])
  })
})
