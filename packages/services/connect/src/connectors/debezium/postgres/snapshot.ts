/** Takes a consistent snapshot of PostgreSQL tables. */
import type { SourceRecord } from '../../../connector.ts'
import { exactNumber } from '../../../converters/simple.ts'
import { quoteIdentifier } from '../../jdbc/database.ts'
import { classifyError } from '../../jdbc/postgres-errors.ts'
import type { TextRow } from '../envelope.ts'
import type { SnapshotDatabase, SnapshotTable } from '../snapshot/chunks.ts'
import { columnReorderer, snapshotPlan, withSnapshotMarkers } from '../snapshot/plan.ts'
import type { PostgresConfig } from './config.ts'
import type { PostgresConnection } from './connection.ts'
import { distinctTables } from './publication.ts'
import type { SlotSnapshot } from './slot.ts'
import { sourceInfoOf } from './source-info.ts'
import { type ListedTable, type PostgresTable, type PostgresTables, sqlName } from './tables.ts'

interface Row {
  readonly table: PostgresTable
  readonly values: TextRow
}

/** The last record's offset marks the snapshot as complete. Until it is committed, a restart repeats the snapshot. */
export async function* readSnapshot(
  connection: PostgresConnection,
  config: PostgresConfig,
  tables: PostgresTables,
  { lsn, snapshot }: SlotSnapshot,
): AsyncIterable<readonly SourceRecord[]> {
  await connection.query('BEGIN ISOLATION LEVEL REPEATABLE READ')
  await connection.query(`SET TRANSACTION SNAPSHOT '${snapshot}'`)
  const [now] = await connection.query<{ id: string; us: string }>(
    'SELECT txid_current() AS id, (extract(epoch FROM now()) * 1000000)::bigint AS us',
  )
  const commitUs = BigInt(now!.us)
  const transaction = Number(BigInt(now!.id) & 0xffff_ffffn)
  const recordsOf = ({ table, values }: Row, mark: string): SourceRecord[] => {
    const source = sourceInfoOf(config, table, {
      snapshot: mark,
      lastCommit: null,
      lsn,
      transaction,
      commitUs,
      replicated: null,
    })
    const isLast = mark === 'last'
    const offset = {
      snapshot: 'INITIAL',
      snapshot_completed: isLast,
      last_snapshot_record: isLast,
      lsn: exactNumber(lsn),
      txId: transaction,
      ts_usec: exactNumber(commitUs),
    }
    const checkpoint = { source: { server: config['topic.prefix'] }, offset }
    return table.captured.records({ op: 'r', before: null, after: values, source }, checkpoint)
  }
  for await (const rows of withSnapshotMarkers(readRows(connection, config, tables))) {
    yield rows.flatMap(({ row, mark }) => recordsOf(row, mark))
  }
  await connection.query('COMMIT')
}

async function* readRows(
  connection: PostgresConnection,
  config: PostgresConfig,
  tables: PostgresTables,
): AsyncIterable<readonly Row[]> {
  const size = config['snapshot.fetch.size']
  const chosen = await tables.list()
  const read = snapshotPlan(config).followsLog
    ? chosen.filter(({ isPublished }) => isPublished)
    : distinctTables(chosen, config['publish.via.partition.root'])
  for (const listed of read.filter(({ schema, table }) => tables.tableFilter.isInSnapshot([schema, table]))) {
    const table = await tables.current(listed)
    const customQuery = tables.tableFilter.snapshotQuery([table.schema, table.table])
    for await (const rows of readTable(connection, listed, table, size, customQuery)) {
      yield rows.map((values) => ({ table, values }))
    }
  }
}

/** Yields pages of at most `size` rows. Must run in a transaction. */
async function* readTable(
  connection: PostgresConnection,
  listed: ListedTable,
  table: PostgresTable,
  size: number,
  customQuery: string | null,
): AsyncIterable<readonly TextRow[]> {
  const { columns } = table.captured.layout
  // The user may lack permission to read excluded columns.
  const selected = table.columns.map((name, index) => (columns[index] === null ? 'NULL' : quoteIdentifier(name)))
  await connection.query(
    `DECLARE page NO SCROLL CURSOR FOR ${customQuery ?? `SELECT ${selected.join(', ')} FROM ${fromClause(listed)}`}`,
  )
  for (let count = size; count === size;) {
    const page = await connection.texts(`FETCH ${size} FROM page`)
    const rows = customQuery === null ? page.rows : page.rows.map(columnReorderer(table.captured, page.columns))
    count = rows.length
    if (count > 0) yield rows
  }
  await connection.query('CLOSE page')
}

/** Relies on `standard_conforming_strings`, which every connection sets. */
export function quoteLiteral(text: string): string {
  return `'${text.replaceAll("'", "''")}'`
}

/** The log has the rows of a child table under its own name. A partitioned table has no rows of its own. */
export function fromClause(table: Pick<ListedTable, 'schema' | 'table' | 'isPartitioned'>): string {
  return `${table.isPartitioned ? '' : 'ONLY '}${sqlName(table)}`
}

export function snapshotDatabase(connection: PostgresConnection, tables: PostgresTables): SnapshotDatabase {
  let listed: readonly ListedTable[] = []
  return {
    names: async () => {
      listed = (await tables.list()).filter(({ isPublished }) => isPublished)
      return listed.map(({ schema, table }) => [schema, table])
    },
    table: ([schema, table]) =>
      snapshotTable(tables, listed.find((candidate) => candidate.schema === schema && candidate.table === table)!),
    rows: async (sql) => (await connection.texts(sql)).rows,
    execute: async (sql) => {
      await connection.query(sql)
    },
    isRetriable: (error) => classifyError(error) === 'transient',
    comparesRows: true,
  }
}

export async function snapshotTable(tables: PostgresTables, listed: ListedTable): Promise<SnapshotTable> {
  const { captured, columns } = await tables.current(listed)
  return {
    captured,
    from: fromClause(listed),
    source: { schema: listed.schema, table: listed.table },
    columns: columns.map((name) => ({ name, selected: quoteIdentifier(name), literal: quoteLiteral })),
  }
}
