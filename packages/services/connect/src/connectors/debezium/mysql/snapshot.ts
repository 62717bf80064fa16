/** Takes a consistent snapshot of MySQL or MariaDB tables. */

import { pushAll } from '@ottla/base/arrays'
import { ConfigError } from '../../../errors.ts'
import { quoteIdentifier } from '../../jdbc/database.ts'
import type { MySql } from '../../jdbc/mysql.ts'
import type { Records } from '../change-stream.ts'
import type { CapturedTable, TextRow } from '../envelope.ts'
import type { SnapshotDatabase, SnapshotTable } from '../snapshot/chunks.ts'
import { columnReorderer, snapshotPlan, withSnapshotMarkers } from '../snapshot/plan.ts'
import type { TableId } from '../table-filter.ts'
import type { CurrentTable, MySqlCatalog } from './catalog.ts'
import { formatSqlLiteral, selectExpression } from './columns.ts'
import type { MySqlConfig } from './config.ts'
import type { MySqlColumn, TableDefinition } from './ddl/table.ts'
import { type MySqlPosition, mySqlOffsetOf } from './position.ts'
import { endOfLog } from './server.ts'
import type { MySqlTables } from './tables.ts'

/** Populates the schema history of `tables`, and returns the log position that the snapshot is consistent with. */
export async function* readMySqlSnapshot(
  database: MySql,
  catalog: MySqlCatalog,
  config: MySqlConfig,
  tables: MySqlTables,
  readsRows: boolean,
): AsyncGenerator<Records, MySqlPosition> {
  const locking = readsRows ? config['snapshot.locking.mode'] : 'none'
  // Briefly blocks writers, so that the log position is exact.
  if (locking !== 'none') await acquireReadLock(database, config['snapshot.lock.timeout.ms'])
  const end = await endOfLog(database, catalog.server)
  await database.query('SET TRANSACTION ISOLATION LEVEL REPEATABLE READ')
  await database.query('START TRANSACTION WITH CONSISTENT SNAPSHOT')
  const current = await catalog.tables()
  await catalog.complete(tables.history, end, current)
  const [now] = await database.query('SELECT unix_timestamp() AS second')
  if (locking !== 'extended') await database.query('UNLOCK TABLES')
  const second = Number(now!['second'])
  // A snapshot alone must not need the privilege to read the log.
  const fileId = snapshotPlan(config).followsLog ? await catalog.fileIdOf(end.file) : ''
  const position = { ...end, fileId, history: tables.history.text }
  const origin = { ...end, micros: BigInt(second) * 1_000_000n, server: 0, thread: null, gtid: null, query: null }
  const source = { server: config['topic.prefix'] }
  const during = { source, offset: { ...mySqlOffsetOf(end, second), snapshot: 'INITIAL' } }
  const after = { source, offset: mySqlOffsetOf(position, second) }
  yield current.flatMap(({ name, sql }) =>
    tables.schemaChangeRecords({ type: 'CREATE', name }, sql, { ...origin, snapshot: 'true' }, during),
  )
  for await (const rows of withSnapshotMarkers(readRows(database, config, tables, readsRows ? current : []))) {
    yield rows.flatMap(({ row: { table, values }, mark }) => {
      const from = tables.source(table.layout.name, { ...origin, snapshot: mark })
      return table.records({ op: 'r', before: null, after: values, source: from }, mark === 'last' ? after : during)
    })
  }
  await database.query('COMMIT')
  await database.query('UNLOCK TABLES')
  // A restart must resume here even if the snapshot had no rows.
  yield [after]
  return position
}

const ACCESS_DENIED_ERRORS = [1045, 1227]
const ER_LOCK_WAIT_TIMEOUT = 1205

/** A timeout is not retried, because each attempt blocks all writes on the server. */
async function acquireReadLock(database: MySql, timeoutMs: number): Promise<void> {
  try {
    await database.query(`SET lock_wait_timeout = ${Math.max(1, Math.ceil(timeoutMs / 1000))}`)
    await database.query('FLUSH TABLES WITH READ LOCK')
  } catch (error) {
    const cause = (error as Error).cause ?? error
    if ((cause as { errno?: number }).errno === ER_LOCK_WAIT_TIMEOUT) {
      throw new ConfigError(
        'cannot lock the tables within snapshot.lock.timeout.ms, because a long statement is running. Restart the connector when it has finished, or set snapshot.locking.mode=none',
      )
    }
    if (!ACCESS_DENIED_ERRORS.includes((error as { errno: number }).errno)) throw error
    throw new ConfigError(
      'the user is not permitted to lock the tables. Grant RELOAD, or set snapshot.locking.mode=none',
      {
        cause: error,
      },
    )
  }
}

async function* readRows(
  database: MySql,
  config: MySqlConfig,
  tables: MySqlTables,
  current: readonly CurrentTable[],
): AsyncIterable<readonly { readonly table: CapturedTable; readonly values: TextRow }[]> {
  for (const { name, definition } of current) {
    if (!tables.tableFilter.isInSnapshot(name)) continue
    const table = tables.captured(name, definition)
    const customQuery = tables.tableFilter.snapshotQuery(name)
    const from = customQuery === null ? name.map(quoteIdentifier).join('.') : `(${customQuery}) AS chosen`
    const names = customQuery === null ? table.layout.names : await queryColumnNames(database, from)
    const selectList = columnReorderer(
      table,
      names,
    )(names).map((column, index) => (column === null ? 'NULL' : selectExpression(definition.columns[index]!)))
    for await (const { rows } of database.pages(
      `SELECT ${selectList.join(', ')} FROM ${from}`,
      config['snapshot.fetch.size'],
    )) {
      yield rows.map((row) => ({ table, values: toTextRow(row) }))
    }
  }
}

function toTextRow(row: readonly unknown[]): TextRow {
  return row.map((value) => (value === null ? null : (value as Buffer).toString('latin1')))
}

/** A user's query may have only some of the columns. */
async function queryColumnNames(database: MySql, from: string): Promise<string[]> {
  // The join gives one row with all columns, even if the query has no rows.
  const [row] = await database.query(`SELECT chosen.* FROM (SELECT 1) AS one LEFT JOIN ${from} ON false`)
  return Object.keys(row!)
}

/** The server reports these types under different names than the logged DDL uses. */
const REPORTED_TYPES: Readonly<Record<string, string>> = { boolean: 'tinyint', json: 'longtext' }

export function snapshotDatabase(database: MySql, catalog: MySqlCatalog, tables: MySqlTables): SnapshotDatabase {
  return {
    comparesRows: false,
    names: () => catalog.names(),
    table: async (name) => {
      const current = await catalog.table(name)
      if (current === null) throw new ConfigError(`cannot snapshot table ${name.join('.')}: it no longer exists`)
      const asLogged = (column: MySqlColumn): MySqlColumn => {
        const type = tables.history.get(name)?.columns.find((candidate) => candidate.name === column.name)?.type ?? ''
        return REPORTED_TYPES[type] === column.type ? { ...column, type } : column
      }
      const columns = current.definition.columns.map(asLogged)
      return snapshotTable(tables, name, { ...current.definition, columns })
    },
    rows: async (sql) => {
      const all: TextRow[] = []
      for await (const { rows } of database.pages(sql, 1000)) pushAll(all, rows.map(toTextRow))
      return all
    },
    execute: async (sql) => {
      await database.query(sql)
    },
    isRetriable: (error) => database.failure(error) === 'transient',
  }
}

export function snapshotTable(tables: MySqlTables, name: TableId, definition: TableDefinition): SnapshotTable {
  return {
    captured: tables.captured(name, definition),
    from: name.map(quoteIdentifier).join('.'),
    source: { db: name[0], table: name[1], query: null },
    columns: definition.columns.map((column) => ({
      name: column.name,
      selected: selectExpression(column),
      literal: (text) => formatSqlLiteral(column, text),
    })),
  }
}
