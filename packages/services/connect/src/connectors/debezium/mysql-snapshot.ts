/** Reads whole tables of MySQL or MariaDB, as they were at one moment. */
import type { SourceRecord } from '../../connector.ts'
import type { MySql } from '../jdbc/mysql.ts'
import type { TextRow } from './envelope.ts'
import type { MySqlConfig } from './mysql-config.ts'
import { mySqlSource } from './mysql-log.ts'
import { type MySqlPosition, mySqlOffsetOf } from './mysql-position.ts'
import { endOfLog, type Server } from './mysql-server.ts'
import type { MySqlTable, MySqlTables } from './mysql-tables.ts'
import { arranging, marked } from './snapshot.ts'

/**
 * Returns the place in the log that belongs to the snapshot. Later changes are in the log, and earlier ones in the
 * tables.
 */
export async function* readMySqlSnapshot(
  database: MySql,
  server: Server,
  config: MySqlConfig,
  tables: MySqlTables,
  isRead: boolean,
): AsyncGenerator<readonly SourceRecord[], MySqlPosition> {
  // For a moment nobody can write, so the position in the log is exact.
  await database.query('FLUSH TABLES WITH READ LOCK')
  await database.query('SET TRANSACTION ISOLATION LEVEL REPEATABLE READ')
  await database.query('START TRANSACTION WITH CONSISTENT SNAPSHOT')
  const position = await endOfLog(database, server)
  const [now] = await database.query('SELECT unix_timestamp() AS second')
  await database.query('UNLOCK TABLES')
  const second = Number(now!['second'])
  const origin = { ...position, micros: BigInt(second) * 1_000_000n, server: 0, thread: null, gtid: null }
  if (!isRead) return position
  // Texts must have the same bytes as in the log.
  await database.query('SET character_set_results = NULL')
  for await (const rows of marked(readRows(database, config, tables))) {
    yield rows.flatMap(({ row: { table, values }, mark }) => {
      const source = mySqlSource(config, table, { ...origin, snapshot: mark })
      const offset = { ...mySqlOffsetOf(position, second), ...(mark === 'last' ? {} : { snapshot: 'INITIAL' }) }
      const change = { op: 'r', before: null, after: values, source } as const
      return table.captured.records(change, { source: { server: config['topic.prefix'] }, offset })
    })
  }
  await database.query('COMMIT')
  return position
}

async function* readRows(
  database: MySql,
  config: MySqlConfig,
  tables: MySqlTables,
): AsyncIterable<readonly { readonly table: MySqlTable; readonly values: TextRow }[]> {
  for (const name of await tables.names()) {
    const place = [name.database, name.table] as const
    if (!tables.chosen.isInSnapshot(place)) continue
    const table = (await tables.table(name, null))!
    const own = tables.chosen.snapshotQuery(place)
    const from = own === null ? database.table(place.join('.')) : `(${own}) AS chosen`
    const selected = own === null ? table.selected : await selectedOf(database, table, from)
    const sql = `SELECT ${selected.join(', ')} FROM ${from}`
    for await (const { rows } of database.pages(sql, config['snapshot.fetch.size'])) {
      yield rows.map((row) => ({
        table,
        values: row.map((value) => (value === null ? null : (value as Buffer).toString('latin1'))),
      }))
    }
  }
}

/** A user's query may have only some of the columns. */
async function selectedOf(database: MySql, { captured, selected }: MySqlTable, from: string): Promise<string[]> {
  // The join gives one row with all columns, also if the query has no rows.
  const [row] = await database.query(`SELECT chosen.* FROM (SELECT 1) AS one LEFT JOIN ${from} ON false`)
  const names = Object.keys(row!)
  return arranging(captured, names)(names).map((name, at) => (name === null ? 'NULL' : selected[at]!))
}
