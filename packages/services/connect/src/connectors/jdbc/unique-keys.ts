/** The primary key and the unique indexes of a target table. */
import { UnusableTargetError } from '../../errors.ts'
import type { Database } from './database.ts'
import type { SinkRow } from './sink-row.ts'
import { inspectExistingTable } from './table-state.ts'

const POSTGRES_QUERY = `
  SELECT indexrelid AS id, attname AS name, indisprimary::int AS "isPrimary"
  FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey[:indnkeyatts - 1])
  WHERE indrelid = to_regclass($1) AND indisunique`
const MYSQL_QUERY = `
  SELECT index_name AS id, column_name AS name, index_name = 'PRIMARY' AS "isPrimary" FROM information_schema.statistics
  WHERE table_schema = coalesce($2, DATABASE()) AND table_name = $1 AND non_unique = 0`
/** An INTEGER PRIMARY KEY has no index. */
const SQLITE_QUERY = `
  SELECT i.name AS id, c.name, 0 AS "isPrimary" FROM pragma_index_list($1) i, pragma_index_info(i.name) c
  WHERE i."unique" AND i.origin <> 'pk' UNION ALL SELECT '', name, 1 FROM pragma_table_info($1) WHERE pk > 0`

export interface UniqueKey {
  readonly columns: readonly string[]
  readonly isPrimary: boolean
}

export async function listUniqueKeys(database: Database, table: string): Promise<UniqueKey[]> {
  const [name, schema = null] = table.split('.').toReversed()
  const rows =
    database.hasDynamicTypes === true
      ? await database.query(SQLITE_QUERY, [table])
      : await (database.ignoresCase
          ? database.query(MYSQL_QUERY, [name, schema])
          : database.query(POSTGRES_QUERY, [database.table(table)]))
  return Array.from(Map.groupBy(rows, (row) => row['id']).values(), (columns) => ({
    columns: columns.map((row) => String(row['name'])),
    isPrimary: Number(columns[0]!['isPrimary']) === 1,
  }))
}

/** Rejects unless the row's key identifies a row of its table. MySQL would replace another row instead. */
export async function checkCopyKey(database: Database, { table, keys }: SinkRow): Promise<void> {
  const textOf = (columns: readonly string[]): string =>
    columns
      .map((name) => name.toLowerCase())
      .sort()
      .join(', ')
  const key = textOf(keys.map(({ column }) => column))
  if ((await listUniqueKeys(database, table)).some(({ columns }) => textOf(columns) === key)) return
  // A table that has just been dropped has no keys either.
  await inspectExistingTable(database, table)
  throw new UnusableTargetError(
    `the topic's key (${key}) is not the primary key of table ${table}. Change its key or drop the table, and run \`ottla connect resync\` to copy all rows again`,
  )
}
