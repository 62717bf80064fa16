// Migrations that change the kind of a column or a key. The sinks create their tables, and must follow.
import { openTableDescriptors } from '@ottla/platform'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { MySql } from '../../packages/services/connect/src/connectors/jdbc/mysql.ts'
import { sleep } from '../harness/process.ts'
import { type Database, startDatabaseServer } from './databases.ts'
import { Platform } from './platform.ts'
import { countLiveKeys } from './retention.ts'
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
  time_to_text: ['time(6)', "'05:06:07'", 'text', "'1200'"],
  date_to_text: ['date', "'2024-03-04'", 'text', "'today'"],
}
const POSTGRES: Readonly<Record<string, TypeChange>> = {
  ...COMMON,
  json_to_text: ['jsonb', "'[1]'", 'text', "'not JSON'"],
  text_to_json: ['varchar(9)', "'[1]'", 'json', "'{}'"],
  bytes_to_text: ['bytea', "'abc'", 'text', "'plain'"],
  wider_array: ['real[]', "'{1.5}'", 'float8[]', "'{0.123456789012}'"],
  uuid_to_text: ['uuid', 'gen_random_uuid()', 'text', "'guest'"],
  timestamp_to_zoned: ['timestamp', "'2024-03-04'", 'timestamptz', "'2024-03-04 05:06:07+02'"],
}
const MARIADB: Readonly<Record<string, TypeChange>> = {
  ...COMMON,
  date_to_timestamp: ['date', "'2024-03-04'", 'datetime(6)', "'2024-03-04 05:06:07'"],
  datetime_to_text: ['datetime(6)', "'2024-03-04 05:06:07'", 'longtext', "'2024-03-04 at noon'"],
}

/** Changes for which the copy cannot convert its values. `using` computes the new value. */
type Rewrite = readonly [from: string, oldValue: string, to: string, using: string]

const POSTGRES_REWRITES: Readonly<Record<string, Rewrite>> = {
  int_to_boolean: ['int', '5', 'boolean', 'v <> 0'],
  boolean_to_int: ['boolean', 'true', 'int', 'v::int'],
  bigint_to_zoned: ['bigint', '1700000000', 'timestamptz', 'to_timestamp(v)'],
  text_to_array: ['text', "'a,b'", 'text[]', "string_to_array(v, ',')"],
  timestamp_to_date: ['timestamp', "'2024-03-04 05:06:07'", 'date', 'v::date'],
}
const MARIADB_REWRITES: Readonly<Record<string, Rewrite>> = {
  bigint_to_datetime: ['bigint', '1700000000', 'datetime(6)', 'from_unixtime(v)'],
  text_to_int: ['text', "'nine'", 'int', 'length(v)'],
}

/** A column of an existing table that stores one value faithfully, and would silently change the other. */
type LossyColumn = readonly [sourceType: string, targetType: string, kept: string, changed: string]

const POSTGRES_LOSSY: Readonly<Record<string, LossyColumn>> = {
  lost_zone: ['text', 'timestamp', "'2024-03-04T05:06:07Z'", "'2024-03-04 05:06:07+02'"],
  lost_digits: ['text', 'real', "'1.5'", "'0.123456789'"],
  lost_cents: ['numeric', 'money', '1.25', '1.255'],
  lost_in_array: ['numeric(9, 3)[]', 'numeric(9, 2)[]', "'{1.25,NULL}'", "'{1.255}'"],
  lost_zeros: ['text[]', 'int[]', "'{7}'", "'{007}'"],
}
const MARIADB_LOSSY: Readonly<Record<string, LossyColumn>> = {
  lost_digits: ['text', 'float', "'1.5'", "'0.123456789'"],
  lost_scale: ['double', 'double(9, 2)', '1.25', '1.255'],
  lost_century: ['int', 'year', '2005', '5'],
  lost_label: ['text', "enum('a', 'it''s')", "'it''s'", "'1'"],
}

describe.each([
  { dialect: 'postgres', changes: POSTGRES, rewrites: POSTGRES_REWRITES, lossy: POSTGRES_LOSSY },
  { dialect: 'mariadb', changes: MARIADB, rewrites: MARIADB_REWRITES, lossy: MARIADB_LOSSY },
] as const)('$dialect', ({ dialect, changes, rewrites, lossy }) => {
  const resources = new AsyncDisposableStack()
  const isPostgres = dialect === 'postgres'
  const prefix = isPostgres ? 'app.public' : 'app.app'
  const tables = [...Object.keys(changes), ...Object.keys(rewrites), 'documents']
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
    for (const [table, [type, value]] of Object.entries({ ...changes, ...rewrites })) {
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
    const alteration = isPostgres ? `ALTER v TYPE ${type} USING v::${type}` : `MODIFY v ${type}`
    await source.execute(`ALTER TABLE ${table} ${alteration}; INSERT INTO ${table} VALUES (2, ${value})`)
    // The copy may keep a number in another numeric type that holds it exactly.
    const comparable = /^(?:double|decimal)/.test(type) ? `v::${type}` : 'v, pg_typeof(v)'
    await expectEqual(table, isPostgres ? comparable : 'v')
  })

  test.each(Object.entries(rewrites))(
    '%s stops the sink, and both remedies work',
    async (table, [, old, type, using]) => {
      const repeatCommand = (): Promise<string> =>
        platform.cli('connect', 'create', copy.url, '--topics', `${prefix}.${table}`, '--tables', table)
      // The deleted rows leave partitions whose last row has the old type.
      const rows = [2, 3, 4, 5, 6, 7].map((id) => `(${id}, ${old})`)
      await source.execute(`INSERT INTO ${table} VALUES ${rows.join()}; DELETE FROM ${table} WHERE id > 2`)
      await expectEqual(table)
      await copy.execute(`INSERT INTO ${table} VALUES (99, ${old})`)
      const foreignRow = `SELECT v FROM ${table} WHERE id = 99`
      const before = await copy.query(foreignRow)
      await source.execute(
        isPostgres
          ? `ALTER TABLE ${table} ALTER v TYPE ${type} USING ${using}`
          : `ALTER TABLE ${table} ADD w ${type}; UPDATE ${table} SET w = ${using}; ALTER TABLE ${table} DROP v, CHANGE w v ${type}`,
      )
      const error = new RegExp(`column v of table ${table} .* run \`ottla connect resync`)
      await expect.poll(async () => String(await platform.failures()), POLL).toMatch(error)
      expect(await copy.query(foreignRow)).toEqual(before)

      await copy.execute(
        `DELETE FROM ${table} WHERE id = 99; ALTER TABLE ${table} DROP v; ALTER TABLE ${table} ADD v ${type}`,
      )
      await platform.cli(
        'connect',
        'resync',
        /^(\S+): /.exec((await platform.failures()).find((text) => error.test(text))!)![1]!,
      )
      await expectEqual(table)

      await copy.execute(`DROP TABLE ${table}`)
      await repeatCommand()
      await expectEqual(table)
    },
  )

  test('an existing column stops the sink at the first value that it would change', async () => {
    const names = Object.keys(lossy)
    const topics = names.map((table) => `${prefix}.${table}`)
    for (const [table, [sourceType, targetType, kept]] of Object.entries(lossy)) {
      await source.execute(
        `CREATE TABLE ${table} (id int PRIMARY KEY, v ${sourceType}); INSERT INTO ${table} VALUES (1, ${kept})`,
      )
      await copy.execute(`CREATE TABLE ${table} (id int PRIMARY KEY, v ${targetType})`)
    }
    tables.push(...names)
    await platform.cli('connect', 'create', source.url, '--tables', tables.join(), '--changes')
    await platform.cli('connect', 'create', copy.url, '--topics', topics.join(), '--tables', names.join())
    for (const [table, [, , , changed]] of Object.entries(lossy)) {
      await expectEqual(table, 'v IS NULL')
      await source.execute(`INSERT INTO ${table} VALUES (2, ${changed})`)
    }
    await vi.waitFor(async () => {
      const failures = String(await platform.failures())
      expect(names.filter((table) => !failures.includes(`of table ${table} would change a value`))).toEqual([])
    }, POLL)
    for (const [table, [sourceType]] of Object.entries(lossy)) {
      await copy.execute(`ALTER TABLE ${table} DROP v; ALTER TABLE ${table} ADD v ${sourceType}`)
    }
    await platform.cli('connect', 'create', copy.url, '--topics', topics.join(), '--tables', names.join())
    for (const table of names) await expectEqual(table)
  })

  test("a dropped or renamed column keeps no stale values, and the user's own columns keep theirs", async () => {
    const names = ['narrowed', 'strict']
    const columns = "id int PRIMARY KEY, a text, b text, c varchar(9) NOT NULL DEFAULT 'none'"
    await source.execute(`CREATE TABLE narrowed (${columns}); INSERT INTO narrowed VALUES (1, 'a', 'b', 'c'), (2, 'a', 'b', 'c');
      CREATE TABLE strict (id int PRIMARY KEY, v text); INSERT INTO strict VALUES (1, 'v')`)
    await copy.execute(
      `CREATE TABLE narrowed (${columns}, own text); CREATE TABLE strict (id int PRIMARY KEY, v text NOT NULL)`,
    )
    tables.push(...names)
    await platform.cli('connect', 'create', source.url, '--tables', tables.join(), '--changes')
    for (const name of names) {
      await platform.cli(
        'connect',
        'create',
        copy.url,
        '--topics',
        `${prefix}.${name}`,
        '--tables',
        name,
        '--name',
        name,
      )
    }
    const expectValues = (selected: string, expected: readonly (string | null)[]): Promise<void> =>
      vi.waitFor(async () => {
        const rows = await copy.query(`SELECT DISTINCT ${selected}, own FROM narrowed`)
        expect(rows, String(await platform.failures())).toEqual([[...expected, 'mine']])
      }, POLL)
    await expectEqual('narrowed', 'a')
    await expectEqual('strict')
    await copy.execute("UPDATE narrowed SET own = 'mine'")

    await platform.cli('connect', 'stop', 'narrowed')
    await source.execute('ALTER TABLE narrowed DROP a, DROP c')
    await platform.cli('connect', 'resume', 'narrowed')
    await expectValues('a, b, c', [null, 'b', 'none'])
    await source.execute('ALTER TABLE narrowed RENAME COLUMN b TO renamed')
    await expectValues('b', [null])
    await expectValues('renamed', ['b'])
    await source.execute(
      "ALTER TABLE narrowed DROP renamed; ALTER TABLE narrowed ADD renamed text, ADD a varchar(9) DEFAULT 'new'",
    )
    await expectValues('a, renamed', ['new', null])
    await copy.execute('ALTER TABLE narrowed DROP b')
    await source.execute("UPDATE narrowed SET a = 'last'")
    await expectValues('a', ['last'])

    await source.execute('ALTER TABLE strict DROP v')
    await expect
      .poll(async () => String(await platform.failures()), POLL)
      .toMatch(/strict: .*["']v["'].* make it nullable/)
    await copy.execute(`ALTER TABLE strict ${isPostgres ? 'ALTER v DROP NOT NULL' : 'MODIFY v text'}`)
    await platform.cli('connect', 'restart', 'strict')
    await expect.poll(() => copy.query('SELECT id, v FROM strict'), POLL).toEqual([['1', null]])
  })

  test('connectors recover from lost connections, and an idle source stops reporting retries', async () => {
    await source.dropConnections()
    const status = (): Promise<string> => platform.cli('connect', 'status', 'app-changes')
    await sleep(1000)
    await expect.poll(status, POLL).not.toContain('retries')
    await source.execute("UPDATE documents SET v = 'reconnected'")
    await expectEqual('documents')
  })

  test.runIf(!isPostgres)(
    'a large result reports a lost connection as retriable',
    { timeout: TIMEOUT_MS },
    async () => {
      const database = new MySql(new URL(source.url), null, null)
      const read = async (): Promise<void> => {
        let pages = 0
        for await (const _ of database.pages("SELECT repeat('x', 1000) FROM seq_1_to_1000000", 100)) {
          if (pages++ === 0) await source.dropConnections()
        }
      }
      for (const state of ['reading', 'closed']) {
        expect(await read().catch((error: unknown) => database.failure(error)), state).toBe('transient')
      }
      await database.close()
    },
  )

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

  test('after a key column is renamed, the same connector can capture the tables into new topics', async () => {
    const capture = (...args: readonly string[]): Promise<string> =>
      platform.cli('connect', 'create', source.url, '--tables', '*', '--changes', ...args)
    await source.execute('DROP TABLE int_to_text')
    await capture()
    await expect(capture('--name', 'second')).rejects.toThrow('app-changes already captures')
    await source.execute('ALTER TABLE documents RENAME COLUMN id TO document_id')
    await expect.poll(async () => String(await platform.failures()), POLL).toContain('has changed its columns')
    await capture('--name', 'app-changes', 'topic.prefix=v2')
    const rows = await source.query('SELECT 1 FROM documents')
    const topic = `${prefix.replace('app', 'v2')}.documents`
    await expect.poll(() => countLiveKeys(platform.kafka, topic), POLL).toBe(rows.length)
    if (isPostgres) expect(await source.query('SELECT 1 FROM pg_replication_slots')).toHaveLength(1)
  })

  test.each([
    ['avro', []],
    ['json', ['key.converter=JsonConverter', 'value.converter=JsonConverter']],
  ])('SQL declares an empty table in %s, and a running capture describes it again', async (format, converters) => {
    const [table, name] = [`empty_${format}`, `described-${format}`]
    const topic = `${format}.${prefix.split('.')[1]}.${table}`
    const descriptors = openTableDescriptors(platform.kafka)
    const descriptor = async () => (await descriptors.read()).get(topic)
    const columnsAs = (alias: string): Promise<string> =>
      platform.cli(
        'sql',
        `create table ${alias} with (kafka_topic = '${topic}', format = '${format}'); describe ${alias}`,
      )
    await source.execute(`CREATE TABLE ${table} (id int PRIMARY KEY, total decimal(7, 2), at timestamp(6) NULL)`)
    const selection = ['--tables', table, '--name', name, `topic.prefix=${format}`]
    await platform.cli('connect', 'create', source.url, ...selection, ...converters)
    await platform.service('OTTLA_SQL', ['sql', 'server'], '/healthcheck')
    await expect.poll(descriptor, POLL).toMatchObject({ rowsRead: null })
    const columns = await columnsAs(table)
    await source.execute(`INSERT INTO ${table} VALUES (1, 2.50, NULL)`)
    await expect.poll(() => platform.cli('sql', `select id, total from ${table}`), POLL).toMatch(/"TOTAL":"?2.50/)

    await platform.cli('connect', 'stop', name)
    const { schemas, ...rest } = (await descriptor())!
    await descriptors.write(topic, null)
    // The plan of a script must not depend on whether the capture has been upgraded.
    expect((await columnsAs(`${table}_too`)).replaceAll('_TOO', '')).toBe(columns)
    const ends = await platform.kafka.admin().offsets.list(topic, 'end')
    await platform.cli('connect', 'resume', name)
    await expect
      .poll(descriptor, POLL)
      .toEqual({ ...rest, startOffsets: [], schemas: { ...schemas, sinceMs: expect.any(Number) as number } })
    expect(await platform.kafka.admin().offsets.list(topic, 'end')).toEqual(ends)
    await platform.cli('connect', 'delete', name)
  })
})
