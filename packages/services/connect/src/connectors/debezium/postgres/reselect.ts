/**
 * Completes rows whose TOAST values or generated columns are missing from the log, like Debezium's
 * ReselectColumnsPostProcessor. A selected value can be newer than its change, but then a later change follows.
 */
import { quoteIdentifier } from '../../jdbc/database.ts'
import type { Change, Checkpoint, StreamItem, TextRow } from '../envelope.ts'
import type { PostgresConfig } from './config.ts'
import type { PostgresConnection } from './connection.ts'
import { fromClause, quoteLiteral } from './snapshot.ts'
import { type PostgresTable, type PostgresTables, retryIfAltered } from './tables.ts'

const KEYS_PER_QUERY = 500
const INSUFFICIENT_PRIVILEGE = '42501'

export interface IncompleteChange {
  readonly incomplete: Change & { readonly after: TextRow }
  readonly table: PostgresTable
  readonly checkpoint: Checkpoint
}

/** Replaces each incomplete change with its records. */
export async function completeChanges(
  connection: PostgresConnection,
  { 'ottla.table.mode': isTableMode }: PostgresConfig,
  tables: PostgresTables,
  items: readonly (StreamItem | IncompleteChange)[],
): Promise<readonly StreamItem[]> {
  const byTable = Map.groupBy(
    items.filter((item) => 'incomplete' in item),
    ({ table }) => table,
  )
  if (byTable.size > 0) await tables.untilStreamedVisible()
  const selected = new Map<PostgresTable, ReadonlyMap<string, TextRow> | null>()
  for (const [table, changes] of byTable) {
    const rows = changes.map(({ incomplete }) => incomplete.after)
    const found = await selectMissing(connection, table, rows).catch((error: Error & { code?: string }) => {
      if (isTableMode || error.code !== INSUFFICIENT_PRIVILEGE) throw error
      tables.tableFilter.warnOnce('cannot select the values that the log omits', { reason: error.message })
      return null
    })
    selected.set(table, found)
  }
  return items.flatMap((item) =>
    'incomplete' in item ? complete(item, selected.get(item.table) ?? null, isTableMode) : item,
  )
}

function complete(
  { incomplete: change, table, checkpoint }: IncompleteChange,
  rows: ReadonlyMap<string, TextRow> | null,
  isTableMode: boolean,
): readonly StreamItem[] {
  const { captured } = table
  const current = rows?.get(keyLiteral(table, change.after))
  if (current !== undefined) {
    const after = change.after.map((text, index) => (text === undefined ? current[index] : text))
    return captured.logged({ ...change, after }, checkpoint)
  }
  // An event is never skipped, so it gets the placeholder.
  if (!isTableMode) return captured.logged(change, checkpoint)
  if (rows === null) return [{ event: 'stale', name: captured.layout.name, ...checkpoint }]
  // A later change deletes the row or gives it another key. If this one changed the key too, the old key must go.
  return change.before === null ? [checkpoint] : captured.logged({ ...change, op: 'd', after: null }, checkpoint)
}

function keyLiteral({ captured, columns }: PostgresTable, row: TextRow): string {
  return `(${captured.layout.primaryKey.map((key) => quoteLiteral(row[columns.indexOf(key)] ?? '')).join(', ')})`
}

/** The current rows by their `keyLiteral`, or null if a needed column has been altered since the changes. */
async function selectMissing(
  connection: PostgresConnection,
  table: PostgresTable,
  rows: readonly TextRow[],
): Promise<ReadonlyMap<string, TextRow> | null> {
  const { primaryKey: keys } = table.captured.layout
  const needed = table.columns.filter(
    (name, index) => keys.includes(name) || rows.some((row) => row[index] === undefined),
  )
  const current = await connection.query<{ name: string; type: string; isPartitioned: boolean }>(
    `SELECT attname AS name, atttypid || ':' || atttypmod AS type, relkind = 'p' AS "isPartitioned"
     FROM pg_attribute JOIN pg_class c ON c.oid = attrelid WHERE c.oid = to_regclass(format('%I.%I', $1::text, $2::text))`,
    [table.schema, table.table],
  )
  const isUnchanged = (name: string): boolean =>
    current.find((column) => column.name === name)?.type === table.types[table.columns.indexOf(name)]
  const hasKeys =
    keys.length > 0 && rows.every((row) => keys.every((key) => row[table.columns.indexOf(key)] !== undefined))
  if (!hasKeys || !needed.every(isUnchanged)) return null
  const selectList = table.columns.map((name) => (needed.includes(name) ? quoteIdentifier(name) : 'NULL'))
  const select = `SELECT ${selectList.join(', ')} FROM ${fromClause({ ...table, isPartitioned: current[0]!.isPartitioned })}`
  const literals = [...new Set(rows.map((row) => keyLiteral(table, row)))]
  const found = new Map<string, TextRow>()
  for (let start = 0; start < literals.length; start += KEYS_PER_QUERY) {
    const condition = `(${keys.map(quoteIdentifier).join(', ')}) IN (${literals.slice(start, start + KEYS_PER_QUERY).join(', ')})`
    const page = await connection.texts(`${select} WHERE ${condition}`).catch(retryIfAltered)
    for (const row of page.rows) found.set(keyLiteral(table, row), row)
  }
  return found
}
