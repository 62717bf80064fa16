/** Reads whole tables, as they were at one moment. */
import type { SourceRecord } from '../../connector.ts'
import { exactNumber } from '../../converters/simple.ts'
import type { TextRow } from './envelope.ts'
import type { PostgresConfig } from './postgres-config.ts'
import type { PostgresConnection } from './postgres-connection.ts'
import type { SlotSnapshot } from './postgres-slot.ts'
import { sourceOf } from './postgres-source.ts'
import { type PostgresTable, type PostgresTables, sqlName } from './postgres-tables.ts'
import { marked } from './snapshot.ts'

interface Row {
  readonly table: PostgresTable
  readonly values: TextRow
}

/**
 * The offset of the last record says that the snapshot is complete. Without it, the next start reads everything again.
 */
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
    const source = sourceOf(config, table, {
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
    const place = { source: { server: config['topic.prefix'] }, offset }
    return table.captured.records({ op: 'r', before: null, after: values, source }, place)
  }
  for await (const rows of marked(readRows(connection, config, tables))) {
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
  // Without a publication, the connector does not follow the log.
  const publication = config['snapshot.mode'] === 'initial_only' ? null : config['publication.name']
  for (const name of await tables.names(publication)) {
    let table: PostgresTable | null = null
    // A partitioned table has no rows of its own, but the publication may have its changes.
    const only = await connection.query(`SELECT 1 FROM pg_class WHERE oid = $1::regclass AND relkind = 'r'`, [
      sqlName(name),
    ])
    await connection.query(
      `DECLARE page NO SCROLL CURSOR FOR SELECT * FROM ${only.length > 0 ? 'ONLY ' : ''}${sqlName(name)}`,
    )
    for (let count = size; count === size; ) {
      const { columns, rows } = await connection.texts(`FETCH ${size} FROM page`)
      count = rows.length
      const of: PostgresTable = (table ??= (await tables.table(name, columns))!)
      if (count > 0) yield rows.map((values) => ({ table: of, values }))
    }
    await connection.query('CLOSE page')
  }
}
