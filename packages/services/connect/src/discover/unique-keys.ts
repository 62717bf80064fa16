/** The unique indexes of a target table, apart from its primary key. */
import type { Database } from '../connectors/jdbc/database.ts'
import type { DatabaseAddress } from './database-address.ts'

const QUERIES = {
  postgres: `SELECT indexrelid AS id, attname AS name
    FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY (indkey)
    WHERE indrelid = to_regclass($1) AND indisunique AND NOT indisprimary`,
  mysql: `SELECT index_name AS id, column_name AS name FROM information_schema.statistics
    WHERE table_schema = DATABASE() AND table_name = $1 AND non_unique = 0 AND index_name <> 'PRIMARY'`,
  sqlite: `SELECT i.name AS id, c.name FROM pragma_index_list($1) i, pragma_index_info(i.name) c
    WHERE i."unique" AND i.origin <> 'pk'`,
}

/** Resolves to the columns of each index. */
export async function listUniqueKeys(
  database: Database,
  kind: DatabaseAddress['kind'],
  table: string,
): Promise<string[][]> {
  const rows = await database.query(QUERIES[kind], [kind === 'postgres' ? database.table(table) : table])
  return Array.from(Map.groupBy(rows, (row) => row['id']).values(), (columns) =>
    columns.map((row) => String(row['name'])),
  )
}
