// Tables are copied through topics into other tables, while the worker is killed again and again. In the end, both
// tables must be equal.
import { until } from '../../harness/process.ts'
import type { MariaDb } from '../servers/mariadb.ts'
import { PASSWORD, type Postgres, USER } from '../servers/postgres.ts'
import { type ConnectWorker, createConnector, SHORT_SESSIONS, startWorker } from '../workers.ts'

const ONLY_STOCK = { 'table.include.list': 'public.stock', 'publication.autocreate.mode': 'filtered' }

const LIMIT_MS = 120_000
const KILLS = 2
const ROWS = 600

interface Copy {
  /** The database of both tables. */
  readonly sql: (text: string) => Promise<string>
  readonly from: string
  readonly to: string
  readonly create: string
  /** The changes before each start of a worker. */
  readonly change: (round: number) => string
  readonly source: Readonly<Record<string, string>>
  readonly sink: Readonly<Record<string, string>>
}

const JSON_KEYS = { 'key.converter': 'org.apache.kafka.connect.json.JsonConverter' }
const SOURCE = { 'topic.creation.default.partitions': '1' }
const POLLING = {
  ...SOURCE,
  'connector.class': 'JdbcSource',
  mode: 'timestamp+incrementing',
  'incrementing.column.name': 'id',
  'timestamp.column.name': 'changed',
  'table.whitelist': 'goods',
  'poll.interval.ms': '200',
}
const SINK = {
  'connector.class': 'JdbcSink',
  'insert.mode': 'upsert',
  'pk.mode': 'record_value',
  'pk.fields': 'id',
  'auto.create': 'true',
  'batch.size': '100',
}

export const FOLLOWING: Readonly<Record<string, string>> = {
  ...SOURCE,
  ...JSON_KEYS,
  transforms: 'unwrap',
  'transforms.unwrap.type': 'io.debezium.transforms.ExtractNewRecordState',
}
export const SINK_OF_LOG: Readonly<Record<string, string>> = {
  ...SINK,
  ...JSON_KEYS,
  'pk.mode': 'record_key',
  'delete.enabled': 'true',
}

function copiesOf(postgres: Postgres, mariaDb: MariaDb): readonly Copy[] {
  const login = { 'connection.user': USER, 'connection.password': PASSWORD }
  const inPostgres = { ...login, 'connection.url': `jdbc:postgresql://127.0.0.1:${postgres.port}/postgres` }
  const inMariaDb = { ...login, 'connection.url': `jdbc:mariadb://127.0.0.1:${mariaDb.port}/shop` }
  return [
    {
      sql: postgres.sql,
      from: 'goods',
      to: 'copy',
      create: `CREATE TABLE goods (id bigint PRIMARY KEY, name text, price numeric(10, 2), is_new boolean, picture bytea, day date, weight double precision,
        changed timestamp(3) NOT NULL)`,
      change: (round) => `
        INSERT INTO goods SELECT id, nullif('it''s ' || id, 'it''s 7'), id / 100.0, id % 2 = 0, decode(md5(id::text), 'hex'), date '2026-01-01' + id % 365,
          sqrt(id), clock_timestamp() AT TIME ZONE 'UTC' FROM generate_series(${round * ROWS}, ${(round + 1) * ROWS - 1}) AS id;
        UPDATE goods SET name = 'round ${round}', changed = clock_timestamp() AT TIME ZONE 'UTC' WHERE id % 10 = ${round}`,
      source: { ...POLLING, ...inPostgres, 'topic.prefix': 'postgres-' },
      sink: { ...SINK, ...inPostgres, topics: 'postgres-goods' },
    },
    {
      sql: mariaDb.sql,
      from: 'goods',
      to: 'copy',
      create: `CREATE TABLE goods (id bigint PRIMARY KEY, name longtext, price decimal(10, 2), small tinyint, picture longblob, day date, weight double,
        changed datetime(3) NOT NULL)`,
      change: (round) => `
        INSERT INTO goods SELECT seq, nullif(concat('it''s ', seq), 'it''s 7'), seq / 100, seq % 2, unhex(md5(seq)), adddate('2026-01-01', seq % 365), sqrt(seq),
          utc_timestamp(3) FROM seq_${round * ROWS}_to_${(round + 1) * ROWS - 1};
        UPDATE goods SET name = 'round ${round}', changed = utc_timestamp(3) WHERE id % 10 = ${round}`,
      source: { ...POLLING, ...inMariaDb, 'topic.prefix': 'mariadb-' },
      sink: { ...SINK, ...inMariaDb, topics: 'mariadb-goods' },
    },
    {
      // Only the log shows deletions and new keys.
      sql: postgres.sql,
      from: 'stock',
      to: 'mirror',
      create: 'CREATE TABLE stock (id bigint PRIMARY KEY, name text, price numeric(10, 2), is_new boolean, count int)',
      change: (round) => `
        INSERT INTO stock SELECT id, nullif('it''s ' || id, 'it''s 7'), id / 100.0, id % 2 = 0, id
          FROM generate_series(${round * ROWS}, ${(round + 1) * ROWS - 1}) AS id;
        UPDATE stock SET count = count + 1 WHERE id % 10 = ${round};
        UPDATE stock SET id = -id WHERE id % 10 = ${round + 4} AND id > 0;
        DELETE FROM stock WHERE abs(id % 10) = ${round + 3}`,
      source: { ...FOLLOWING, ...postgres.changes, ...ONLY_STOCK, 'topic.prefix': 'log' },
      sink: { ...SINK_OF_LOG, ...inPostgres, topics: 'log.public.stock' },
    },
    {
      sql: mariaDb.sql,
      from: 'stock',
      to: 'mirror',
      create: 'CREATE TABLE stock (id bigint PRIMARY KEY, name longtext, price decimal(10, 2), count int)',
      change: (round) => `
        INSERT INTO stock SELECT seq, nullif(concat('it''s ', seq), 'it''s 7'), seq / 100, seq FROM seq_${round * ROWS}_to_${(round + 1) * ROWS - 1};
        UPDATE stock SET count = count + 1 WHERE id % 10 = ${round};
        UPDATE stock SET id = -id WHERE id % 10 = ${round + 4} AND id > 0;
        DELETE FROM stock WHERE abs(id % 10) = ${round + 3}`,
      source: {
        ...FOLLOWING,
        ...mariaDb.changes,
        'database.server.id': '99',
        'topic.prefix': 'binlog',
        'table.include.list': 'shop.stock',
      },
      sink: { ...SINK_OF_LOG, ...inMariaDb, topics: 'binlog.shop.stock' },
    },
  ]
}

/** Before each round, rows change while no worker runs. Each worker but the last dies in the middle of its work. */
export async function copyTables(postgres: Postgres, mariaDb: MariaDb, bootstrap: string, dir: string): Promise<void> {
  const copies = copiesOf(postgres, mariaDb)
  for (const { sql, create } of copies) await sql(create)
  for (let round = 0; round <= KILLS; round++) {
    for (const { sql, change } of copies) await sql(change(round))
    const worker = await startWorker('ottla', 'copy', bootstrap, dir, SHORT_SESSIONS)
    if (round === 0) {
      for (const [at, { source, sink, to }] of copies.entries()) {
        await createConnector(worker, `source-${at}`, source)
        await createConnector(worker, `sink-${at}`, { ...sink, 'table.name.format': to })
      }
    }
    for (const copy of copies) await (round === KILLS ? isEqual(copy, worker) : hasNewRows(copy, worker, round))
    for (const [at, { from }] of copies.entries()) {
      if (from === 'stock') await hasEndedSnapshot(`source-${at}`, worker)
    }
    if (worker.output().includes(PASSWORD)) throw new Error('the worker has logged the password')
    await (round === KILLS ? worker.stop() : worker.kill())
  }
}

async function hasNewRows({ sql, to }: Copy, { output }: ConnectWorker, round: number): Promise<void> {
  // The table does not exist before the first record.
  const look = (): Promise<string> => sql(`SELECT count(*) FROM ${to} WHERE id >= ${round * ROWS}`).catch(() => '0')
  await until(`${to} has new rows`, LIMIT_MS, async () => ((await look()) === '0' ? undefined : true), output)
}

/**
 * Without a stored offset, the next worker makes a second snapshot. That one would not see the rows that are deleted
 * meanwhile.
 */
async function hasEndedSnapshot(connector: string, worker: ConnectWorker): Promise<void> {
  const look = async (): Promise<true | undefined> => {
    const text = JSON.stringify(await worker.ask('GET', `/connectors/${connector}/offsets`))
    const hasEnded = text.includes('"snapshot_completed":true') || !text.includes('"snapshot":')
    return (text.includes('"offset":') && hasEnded) || undefined
  }
  await until(`${connector} has stored the end of its snapshot`, LIMIT_MS, look, worker.output)
}

async function isEqual({ sql, from, to }: Copy, { output }: ConnectWorker): Promise<void> {
  const missing = (one: string, other: string): string => `(SELECT * FROM ${one} EXCEPT SELECT * FROM ${other})`
  const different = `SELECT count(*) FROM (${missing(from, to)} UNION ALL ${missing(to, from)}) AS different`
  await until(
    `${from} and ${to} are equal`,
    LIMIT_MS,
    async () => ((await sql(different)) === '0' ? true : undefined),
    output,
  )
}
