/** Reads PostgreSQL tables for table mode. The log has no DDL, so the catalog is polled for it. */
import { ConfigError } from '../../../errors.ts'
import type { TextRow } from '../envelope.ts'
import type { TableScan, TableSource, VersionedTable } from '../table-mode/table-sync.ts'
import { refuseTables } from '../table-mode/validate.ts'
import type { PostgresConfig } from './config.ts'
import type { PostgresConnection } from './connection.ts'
import { distinctTables, preparePublication } from './publication.ts'
import { parseLsn } from './replication.ts'
import { fromClause, readTable } from './snapshot.ts'
import { sourceInfoOf } from './source-info.ts'
import { oidArray, postgresTableProblems, TABLE_TREE } from './table-checks.ts'
import { type ListedTable, type PostgresTable, type PostgresTables, retryIfAltered } from './tables.ts'

/** A rewrite, such as ALTER TYPE ... USING, gives a table a new file. So does truncating one of its partitions. */
const VERSION = `md5(concat(
  ARRAY(SELECT (oid, relfilenode) FROM pg_class WHERE oid = ANY (${TABLE_TREE}) ORDER BY oid),
  ARRAY(SELECT (attname, atttypid, atttypmod,
      ARRAY(SELECT enumlabel FROM pg_enum WHERE enumtypid IN (t.oid, t.typelem, t.typbasetype) ORDER BY oid))
    FROM pg_attribute LEFT JOIN pg_type t ON t.oid = atttypid WHERE attrelid = c.oid AND attnum > 0 ORDER BY attnum)))`

/** Assigning a transaction id appends a commit record, which makes even an idle server flush its log past the LSN. */
const LOG_END_QUERY = `
SELECT CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn()
  WHEN txid_current() > 0 THEN pg_current_wal_insert_lsn() END AS lsn`

/** The tables that get a topic. Throws a ConfigError if one cannot be captured completely. */
export async function checkedTables(
  connection: PostgresConnection,
  config: PostgresConfig,
  tables: PostgresTables,
): Promise<readonly ListedTable[]> {
  const listed = distinctTables(await tables.list(), config['publish.via.partition.root'])
  refuseTables(
    await postgresTableProblems(
      connection,
      listed.map(({ id }) => id),
    ),
  )
  return listed
}

export class PostgresTableSource implements TableSource {
  readonly pollIntervalMs = 5000
  readonly #connection: PostgresConnection
  readonly #config: PostgresConfig
  readonly #tables: PostgresTables
  readonly #streamedLsn: () => bigint
  #listed: readonly ListedTable[] = []

  constructor(
    connection: PostgresConnection,
    config: PostgresConfig,
    tables: PostgresTables,
    streamedLsn: () => bigint,
  ) {
    this.#connection = connection
    this.#config = config
    this.#tables = tables
    this.#streamedLsn = streamedLsn
  }

  async list(): Promise<readonly VersionedTable[]> {
    this.#listed = await checkedTables(this.#connection, this.#config, this.#tables)
    const unpublished = this.#listed.find(({ isPublished }) => !isPublished)
    if (unpublished !== undefined) await this.#publish(unpublished)
    const rows = await this.#connection.query<{ id: number; version: string }>(
      `SELECT c.oid AS id, ${VERSION} AS version FROM pg_class c WHERE c.oid = ANY (${oidArray(this.#listed.map(({ id }) => id))})`,
    )
    const versions = new Map(rows.map(({ id, version }) => [id, version]))
    return this.#listed
      .filter(({ id }) => versions.has(id))
      .map(({ id, schema, table }) => ({ name: [schema, table], version: versions.get(id)! }))
  }

  async barrier(): Promise<() => boolean> {
    const [end] = await this.#connection.query<{ lsn: string }>(LOG_END_QUERY)
    return () => this.#streamedLsn() >= parseLsn(end!.lsn)
  }

  untilVisible(): Promise<void> {
    return this.#tables.untilStreamedVisible()
  }

  async scan({ name, version }: VersionedTable): Promise<TableScan | null> {
    const connection = this.#connection
    const listed = this.#listed.find(({ schema, table }) => schema === name[0] && table === name[1])!
    // The snapshot must be taken after the lock: a rewritten table looks empty to an earlier one.
    await connection.query('BEGIN ISOLATION LEVEL READ COMMITTED')
    await connection.query(`SELECT FROM ${fromClause(listed)} LIMIT 0`).catch(retryIfAltered)
    const [current] = await connection.query<{ version: string }>(
      `SELECT ${VERSION} AS version FROM pg_class c WHERE c.oid = ${listed.id}`,
    )
    if (current?.version !== version) {
      await connection.query('COMMIT')
      return null
    }
    const table = await this.#tables.current(listed)
    const source = sourceInfoOf(this.#config, table, {
      snapshot: 'true',
      lastCommit: null,
      lsn: this.#streamedLsn(),
      transaction: 0,
      commitUs: BigInt(Date.now()) * 1000n,
      replicated: null,
    })
    return { table: table.captured, source: { ...source, txId: null }, pages: this.#pages(listed, table) }
  }

  async *#pages(listed: ListedTable, table: PostgresTable): AsyncIterable<readonly TextRow[]> {
    yield* readTable(this.#connection, listed, table, this.#config['snapshot.fetch.size'])
    await this.#connection.query('COMMIT')
  }

  /** A table that was created or replaced after the task started is not in the publication yet. */
  async #publish({ schema, table }: ListedTable): Promise<void> {
    if (this.#config['publication.autocreate.mode'] !== 'filtered') {
      throw new ConfigError(
        `table ${schema}.${table} is not in publication ${this.#config['publication.name']}. Add it, or set publication.autocreate.mode=filtered`,
      )
    }
    await preparePublication(this.#connection, this.#config, this.#tables)
  }
}
