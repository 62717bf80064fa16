// Debezium's connector in a worker of Apache Kafka, and Ottla's connector, follow the same tables.
import { isDeepStrictEqual } from 'node:util'
import { Kafka } from '@ottla/client'
import { until } from '../../harness/process.ts'
import type { MariaDb } from '../servers/mariadb.ts'
import type { Postgres } from '../servers/postgres.ts'
import { createConnector, startWorker } from '../workers.ts'
import { BEFORE, CHANGES, CREATE, END, TABLES } from './changes.ts'
import { MARIADB_BEFORE, MARIADB_CHANGES, MARIADB_TABLES } from './mariadb-changes.ts'

const LIMIT_MS = 120_000
const KINDS = ['kafka', 'ottla'] as const
const JSON_CONVERTER = 'org.apache.kafka.connect.json.JsonConverter'
/** What differs between two connectors with the same tables. */
const OWN_TIMES = ['ts_ms', 'ts_us', 'ts_ns']
const OWN_SNAPSHOT = [...OWN_TIMES, 'txId', 'lsn', 'sequence']

export interface Database {
  readonly name: string
  readonly sql: (text: string) => Promise<string>
  readonly before: string
  /** Each of them is a transaction. */
  readonly changes: readonly string[]
  /** With the name of their schema. */
  readonly tables: readonly string[]
  /** Counts the programs that follow the log. */
  readonly followers: string
  readonly settings: (kind: string, at: number) => Readonly<Record<string, string>>
}

export function inPostgres(postgres: Postgres): Database {
  return {
    name: 'postgres',
    sql: postgres.sql,
    before: CREATE + BEFORE,
    changes: CHANGES,
    tables: TABLES.map((table) => `public.${table}`),
    followers: 'SELECT count(*) FROM pg_replication_slots WHERE active AND NOT temporary',
    settings: (kind) => ({
      ...postgres.changes,
      'ottla.reselect.columns': 'false',
      'slot.name': kind,
      'publication.name': kind,
      // The table without a key gets its replica identity just before its first delete.
      'ottla.replica.identity.check': 'false',
    }),
  }
}

/** Also for MySQL. */
export function inMariaDb(mariaDb: MariaDb, bootstrap: string): Database {
  return {
    name: 'binlog',
    sql: mariaDb.sql,
    before: MARIADB_BEFORE,
    changes: MARIADB_CHANGES,
    tables: MARIADB_TABLES.map((table) => `shop.${table}`),
    followers: `SELECT count(*) FROM information_schema.processlist WHERE command LIKE 'Binlog Dump%'`,
    settings: (kind, at) => ({
      ...mariaDb.changes,
      'database.server.id': String(100 + at),
      'schema.history.internal.kafka.bootstrap.servers': bootstrap,
      'schema.history.internal.kafka.topic': `history-${kind}`,
    }),
  }
}

/** Each record must have the same fields, schemas and headers. `jars` has Debezium's connectors. */
export async function sameChanges(
  databases: readonly Database[],
  jars: string,
  bootstrap: string,
  dir: string,
): Promise<void> {
  for (const { sql, before } of databases) await sql(before)
  const workers = await Promise.all(
    KINDS.map((kind) => startWorker(kind, `changes-${kind}`, bootstrap, dir, {}, [jars])),
  )
  const output = (): string => workers.map((worker) => worker.output()).join('\n')
  for (const { name, tables, settings } of databases) {
    for (const [at, kind] of KINDS.entries()) {
      await createConnector(workers[at]!, name, {
        ...settings(kind, at),
        'topic.prefix': `by-${kind}`,
        'table.include.list': tables.join(','),
        'key.converter': JSON_CONVERTER,
        'value.converter': JSON_CONVERTER,
        'value.converter.replace.null.with.default': 'true',
        'topic.creation.default.partitions': '1',
        'topic.creation.default.replication.factor': '1',
      })
    }
  }
  for (const { name, sql, followers } of databases) {
    const look = async (): Promise<true | undefined> =>
      (await sql(followers)) === String(KINDS.length) ? true : undefined
    await until(`both connectors follow ${name}`, LIMIT_MS, look, output)
  }
  for (const { sql, changes } of databases) {
    for (const change of changes) await sql(`BEGIN; ${change}; COMMIT`)
  }
  await using kafka = new Kafka({ brokers: [bootstrap], logger: 'error' })
  const differences: string[] = []
  for (const table of databases.flatMap(({ tables }) => tables)) {
    const [wanted, got] = await Promise.all(KINDS.map((kind) => recordsOf(kafka, `by-${kind}`, table)))
    const at = wanted!.findIndex((record, place) => !isDeepStrictEqual(record, got![place]))
    if (at >= 0) differences.push(differenceText(table, got![at], wanted![at]))
  }
  await Promise.all(workers.map((worker) => worker.stop()))
  if (differences.length > 0) throw new Error(differences.join('\n'))
}

function differenceText(table: string, got: unknown, wanted: unknown): string {
  return `a record of ${table} differs:\nOttla    ${JSON.stringify(got)}\nDebezium ${JSON.stringify(wanted)}`
}

/** Reads up to the last row of the table. */
async function recordsOf(kafka: Kafka, prefix: string, table: string): Promise<unknown[]> {
  const found: unknown[] = []
  await using consumer = kafka.consumer({ topics: [`${prefix}.${table}`], autoOffsetReset: 'earliest' })
  for await (const { key, value, headers } of consumer) {
    const text = (bytes: Buffer | null): unknown =>
      bytes === null ? null : JSON.parse(String(bytes).replaceAll(prefix, 'PREFIX'))
    const names = Object.keys(headers).filter((name) => !name.startsWith('__debezium.context.'))
    found.push([text(key), comparable(text(value)), names.map((name) => [name, String(headers[name])])])
    if (value?.includes(END) === true) break
  }
  return found
}

function comparable(value: unknown): unknown {
  const record = value as { payload: Record<string, unknown> & { source: Record<string, unknown> } } | null
  if (record === null) return null
  const { source, ...rest } = record.payload
  const without = (fields: object, names: readonly string[]): object =>
    Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)))
  const own = source['snapshot'] === 'false' ? [] : OWN_SNAPSHOT
  return { ...record, payload: { ...without(rest, OWN_TIMES), source: without(source, ['version', ...own]) } }
}
