// Migrations that change the kind of a column or a key. The sinks create their tables, and must follow.
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { type Database, startDatabaseServer } from './databases.ts'
import { Platform } from './platform.ts'
import { TIMEOUT_MS } from './round.ts'

/** The type of the column `v` and a value, before and after the migration. */
type TypeChange = readonly [from: string, oldValue: string, to: string, newValue: string]

const POLL = { timeout: TIMEOUT_MS, interval: 200 }
const COMMON: Readonly<Record<string, TypeChange>> = {
  int_to_double: ['int', '1', 'double precision', '2.5'],
  bigint_to_double: ['bigint', '1', 'double precision', '2.5'],
  int_to_decimal: ['int', '1', 'decimal(10, 2)', '2.25'],
  int_to_text: ['int', '1', 'text', "'007'"],
  decimal_to_double: ['decimal(5, 1)', '1.5', 'double precision', '2.125'],
  double_to_decimal: ['double precision', 'NULL', 'decimal(22, 2)', '12345678901234567890.25'],
  date_to_timestamp: ['date', "'2024-03-04'", 'timestamp(6)', "'2024-03-04 05:06:07'"],
  date_to_text: ['date', "'2024-03-04'", 'text', "'today'"],
}
const POSTGRES: Readonly<Record<string, TypeChange>> = {
  ...COMMON,
  uuid_to_text: ['uuid', 'gen_random_uuid()', 'text', "'guest'"],
  timestamp_to_zoned: ['timestamp', "'2024-03-04'", 'timestamptz', "'2024-03-04 05:06:07+02'"],
}
const MARIADB: Readonly<Record<string, TypeChange>> = {
  ...COMMON,
  date_to_timestamp: ['date', "'2024-03-04'", 'datetime(6)', "'2024-03-04 05:06:07'"],
}

describe.each([
  { dialect: 'postgres', changes: POSTGRES },
  { dialect: 'mariadb', changes: MARIADB },
] as const)('$dialect', ({ dialect, changes }) => {
  const resources = new AsyncDisposableStack()
  const isPostgres = dialect === 'postgres'
  const prefix = isPostgres ? 'app.public' : 'app.app'
  const tables = [...Object.keys(changes), 'documents']
  let platform: Platform
  let source: Database
  let copy: Database

  async function expectEqual(table: string, value = 'v'): Promise<void> {
    const query = `SELECT id, ${value} FROM ${table} ORDER BY id`
    const expected = await source.query(query)
    await vi.waitFor(
      async () => expect(await copy.query(query), String(await platform.failures())).toEqual(expected),
      POLL,
    )
  }

  beforeAll(async () => {
    const server = resources.adopt(await startDatabaseServer(dialect), (started) => started.stop())
    source = resources.use(await server.createDatabase('app'))
    copy = resources.use(await server.createDatabase('reports'))
    platform = resources.use(await Platform.start(3))
    for (const [table, [type, value]] of Object.entries(changes)) {
      await source.execute(
        `CREATE TABLE ${table} (id int PRIMARY KEY, v ${type}); INSERT INTO ${table} VALUES (1, ${value})`,
      )
    }
    const columns = isPostgres ? 'id int PRIMARY KEY, v text' : 'id int unsigned PRIMARY KEY, v longtext'
    await source.execute(`CREATE TABLE documents (${columns}); INSERT INTO documents VALUES (1, 'a'), (2, 'b')`)
    await platform.cli('connect', 'create', source.url, '--tables', tables.join(), '--changes')
    const topics = tables.map((table) => `${prefix}.${table}`)
    await platform.cli('connect', 'create', copy.url, '--topics', topics.join(), '--tables', tables.join())
    for (const table of tables) await expectEqual(table)
  })
  afterAll(() => resources.disposeAsync())

  test.each(Object.entries(changes))('%s', async (table, [, , type, value]) => {
    const alteration = isPostgres ? `ALTER v TYPE ${type}` : `MODIFY v ${type}`
    await source.execute(`ALTER TABLE ${table} ${alteration}; INSERT INTO ${table} VALUES (2, ${value})`)
    // The copy may keep a value in another type that holds it exactly.
    await expectEqual(table, isPostgres ? `v::${type}` : 'v')
  })

  test('a row of several megabytes', async () => {
    await source.execute("INSERT INTO documents VALUES (3, repeat('lorem ipsum ', 300000))")
    await expectEqual('documents', 'md5(v)')
  })

  test('windows over a stream of captured rows survive a migration and a crash', async () => {
    const insert = (id: number, day: string): Promise<unknown> =>
      source.execute(`INSERT INTO payments (id, shop, paid) VALUES (${id}, ${id % 2}, '${day} 12:00:00')`)
    const expectTotals = async (): Promise<void> => {
      const expected = await source.query('SELECT shop, date(paid), count(*) FROM payments GROUP BY 1, 2 ORDER BY 1, 2')
      const query = 'SELECT shop, date(windowstart), n FROM daily ORDER BY 1, 2'
      await vi.waitFor(async () => expect(await copy.query(query)).toEqual(expected), POLL)
    }
    await source.execute(
      `CREATE TABLE payments (id int PRIMARY KEY, shop int, paid ${isPostgres ? 'timestamp' : 'datetime'})`,
    )
    for (let id = 0; id < 30; id++) await insert(id, `2024-0${9 - Math.floor(id / 4)}-01`)
    await platform.cli('connect', 'create', source.url, '--tables', [...tables, 'payments'].join(), '--changes')
    await platform.service('OTTLA_SQL', ['sql', 'server'], '/healthcheck')
    const stream = `create stream payments with (kafka_topic = '${prefix}.payments', format = 'avro', timestamp = 'paid'`
    await vi.waitFor(() => expect(platform.cli('sql', `${stream})`)).rejects.toThrow('deduplicate = true'), POLL)
    await platform.cli(
      'sql',
      `${stream}, deduplicate = true); create table daily with (retention_ms = -1) as
      select shop, count(*) as n from payments window tumbling (size 1 day) group by shop`,
    )
    await platform.cli('connect', 'create', copy.url, '--topics', 'DAILY')
    await expectTotals()
    await platform.crash('sql')
    await source.execute('ALTER TABLE payments ADD COLUMN fee int DEFAULT 7')
    const resent = `select count(*) as n from table "${prefix}.payments" where fee = 7`
    await vi.waitFor(async () => expect(await platform.cli('sql', resent)).toContain('30'), POLL)
    for (let id = 30; id < 40; id++) await insert(id, '2024-03-01')
    await expectTotals()
  })

  test.runIf(!isPostgres)('an unsigned key is widened', async () => {
    await source.execute(`ALTER TABLE documents MODIFY id bigint unsigned;
      DELETE FROM documents WHERE id <> 2; INSERT INTO documents VALUES (18446744073709551615, 'last')`)
    await expectEqual('documents')
  })

  test.runIf(isPostgres)(
    'a table that loses its primary key stays writable, and is captured again with it',
    async () => {
      await source.execute(
        "ALTER TABLE documents DROP CONSTRAINT documents_pkey; INSERT INTO documents VALUES (4, 'd')",
      )
      await expect.poll(() => platform.failures(), POLL).toEqual([expect.stringContaining('no primary key')])
      await source.execute('DELETE FROM documents WHERE id IN (1, 3); ALTER TABLE documents ADD PRIMARY KEY (id)')
      await platform.cli('connect', 'restart', 'app-changes')
      await expectEqual('documents')
    },
  )
})
