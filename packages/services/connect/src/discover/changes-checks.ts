/** Checks that a database and its tables are suitable for change data capture, before anything is created. */
import type { Props } from '../config/read.ts'
import { describeTable } from '../connectors/debezium/mysql/catalog.ts'
import { inspectServer } from '../connectors/debezium/mysql/server.ts'
import { mySqlTableProblems } from '../connectors/debezium/mysql/table-checks.ts'
import { postgresTableProblems } from '../connectors/debezium/postgres/table-checks.ts'
import type { TableId } from '../connectors/debezium/table-filter.ts'
import { refuseTables } from '../connectors/debezium/table-mode/validate.ts'
import type { Database } from '../connectors/jdbc/database.ts'
import { ConfigError } from '../errors.ts'
import type { DatabaseAddress } from './database-address.ts'
import type { PlanOptions } from './plan.ts'
import { selectTables } from './select-tables.ts'
import type { Table } from './tables.ts'

export interface CapturableTable {
  /** As in `--tables`. */
  readonly name: string
  readonly id: TableId
}

const POSTGRES_TABLES_QUERY = `
  SELECT CASE WHEN pg_table_is_visible(c.oid) THEN relname ELSE nspname || '.' || relname END AS name,
    nspname AS owner, relname AS table, c.oid
  FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relkind IN ('r', 'p')`

const MYSQL_TABLES_QUERY = `
  SELECT table_name AS name, table_schema AS owner, table_name AS "table" FROM information_schema.tables
  WHERE table_schema = DATABASE() AND table_type = 'BASE TABLE'`

/** The tables that `--tables` selects, where `*` omits views. Throws a ConfigError that explains every obstacle. */
export async function capturableTables(
  database: Database,
  address: DatabaseAddress,
  all: readonly Table[],
  options: PlanOptions,
): Promise<readonly CapturableTable[]> {
  if (address.kind === 'sqlite') throw new ConfigError('--changes supports only PostgreSQL, MySQL and MariaDB')
  const rows = await database.query(address.kind === 'postgres' ? POSTGRES_TABLES_QUERY : MYSQL_TABLES_QUERY)
  const stored = new Map(rows.map((row) => [String(row['name']), row]))
  const candidates = all.filter(({ name }) => stored.has(name) || options.tables.includes(name))
  const tables = selectTables(candidates, options.tables, address.name).map(({ name }) => {
    const row = stored.get(name)
    if (row === undefined) {
      throw new ConfigError(`cannot capture ${name}: it is not an ordinary table, so it can only be polled`)
    }
    return { name, id: [String(row['owner']), String(row['table'])] as const, oid: Number(row['oid']) }
  })
  if (address.kind === 'postgres') {
    await checkLogicalDecoding(database, address)
    refuseTables(
      await postgresTableProblems(
        database,
        tables.map(({ oid }) => oid),
      ),
    )
  } else {
    await checkMySql(database, tables, options.settings ?? {})
  }
  return tables
}

async function checkMySql(database: Database, tables: readonly CapturableTable[], settings: Props): Promise<void> {
  const server = await inspectServer(database)
  const described = await Promise.all(tables.map(({ id }) => describeTable(database, server, id)))
  refuseTables(
    mySqlTableProblems(
      described.filter((table) => table !== null),
      settings['ottla.cascade.check'] !== 'false',
    ),
  )
}

async function checkLogicalDecoding(database: Database, { connection }: DatabaseAddress): Promise<void> {
  const [row] = await database.query(
    `SELECT current_setting('wal_level') AS level, rolsuper OR rolreplication AS may FROM pg_roles WHERE rolname = current_user`,
  )
  if (row?.['level'] !== 'logical') {
    throw new ConfigError(
      'logical decoding is not enabled for this database. Run ALTER SYSTEM SET wal_level = logical, and restart the database',
    )
  }
  if (row['may'] === true) return
  const user = connection['connection.user']
  throw new ConfigError(`user ${user} lacks the replication privilege. Run ALTER ROLE "${user}" REPLICATION`)
}
