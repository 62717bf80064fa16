/** The tables of a database, with what is needed to choose the settings of a connector. */
import type { Database } from '../connectors/jdbc/database.ts'
import type { DatabaseAddress } from './database-address.ts'

export interface TableColumn {
  readonly name: string
  readonly kind: 'whole number' | 'time' | 'other'
  /** The database's name for the type. */
  readonly type: string
  /** Whether the column is NOT NULL. */
  readonly isRequired: boolean
  readonly isKey: boolean
}

export interface Table {
  /** Schema-qualified if the table is not on the search path. */
  readonly name: string
  readonly columns: readonly TableColumn[]
  /** False if the user has no permission. */
  readonly isReadable: boolean
}

const POSTGRES_TABLES_QUERY = `
  SELECT CASE WHEN pg_table_is_visible(c.oid) THEN c.relname ELSE n.nspname || '.' || c.relname END AS table,
    has_table_privilege(c.oid, 'SELECT') AS readable, a.attname AS name, format_type(a.atttypid, NULL) AS type,
    a.attnotnull AS required, COALESCE(a.attnum = ANY (i.indkey), false) AS key
  FROM pg_class c
    JOIN pg_namespace n ON n.oid = c.relnamespace
    JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 AND NOT a.attisdropped
    LEFT JOIN pg_index i ON i.indrelid = c.oid AND i.indisprimary
  WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') AND NOT c.relispartition
    AND n.nspname NOT IN ('pg_catalog', 'information_schema')
  ORDER BY 1, a.attnum`

const SQLITE_TABLES_QUERY = `
  SELECT t.name AS "table", 1 AS readable, c.name, c.type, c."notnull" OR c.pk AS required, c.pk AS key
  FROM sqlite_schema t, pragma_table_info(t.name) c
  WHERE t.type IN ('table', 'view') AND t.name NOT LIKE 'sqlite_%'
  ORDER BY t.name, c.cid`

/** MySQL lists only the tables that the user may read. */
const MYSQL_TABLES_QUERY = `
  SELECT table_name AS "table", 1 AS readable, column_name AS name, data_type AS type,
    is_nullable = 'NO' AS required, column_key = 'PRI' AS "key"
  FROM information_schema.columns
  WHERE table_schema = DATABASE()
  ORDER BY table_name, ordinal_position`

const TABLE_QUERIES = { postgres: POSTGRES_TABLES_QUERY, mysql: MYSQL_TABLES_QUERY, sqlite: SQLITE_TABLES_QUERY }

/**
 * Connectors read times as UTC. In another time zone, a time without a zone would seem to be in the past or in the
 * future.
 */
const TIME_ZONE_QUERIES = {
  postgres: `SELECT reset_val AS zone FROM pg_settings WHERE name = 'TimeZone'`,
  mysql: `SELECT IF(@@global.time_zone = 'SYSTEM', @@system_time_zone, @@global.time_zone) AS zone`,
  // SQLite has no temporal types.
  sqlite: `SELECT '' AS zone`,
}

/** Sorted by name. */
export async function listTables(database: Database, kind: DatabaseAddress['kind']): Promise<readonly Table[]> {
  const rows = await database.query(TABLE_QUERIES[kind])
  const [setting] = await database.query(TIME_ZONE_QUERIES[kind])
  const hasUtc = /^(Etc\/)?(UTC|GMT|UCT|Zulu|Universal|\+00:00)$/i.test(String(setting?.['zone']))
  const tables = new Map<string, { name: string; columns: TableColumn[]; isReadable: boolean }>()
  for (const row of rows) {
    const name = String(row['table'])
    const table = tables.get(name) ?? { name, columns: [], isReadable: Boolean(row['readable']) }
    tables.set(name, table)
    table.columns.push({
      name: String(row['name']),
      type: String(row['type']),
      kind: kindOf(String(row['type']), hasUtc, kind),
      isRequired: Boolean(row['required']),
      isKey: Boolean(row['key']),
    })
  }
  return [...tables.values()]
}

function kindOf(type: string, hasUtc: boolean, database: DatabaseAddress['kind']): TableColumn['kind'] {
  if (/^(tinyint|smallint|mediumint|integer|bigint|int|.*\bint)$/i.test(type)) return 'whole number'
  const hasZone = type === 'timestamp with time zone' || (database === 'mysql' && type === 'timestamp')
  return hasZone || (hasUtc && /^(timestamp|datetime)/.test(type)) ? 'time' : 'other'
}
