/** Deletes the rows of a copy whose keys its topic lacks. The database compares the keys, as it does for an upsert. */
import type { ReadRows } from '../../connector.ts'
import { ConfigError } from '../../errors.ts'
import { type Database, quoteIdentifier } from './database.ts'
import type { SinkRow } from './sink-row.ts'
import { buildStatements } from './sink-sql.ts'
import type { SinkPlan } from './sink-task.ts'
import { retryIfChanged, underRestore } from './table-state.ts'
import { Tables } from './tables.ts'
import { checkCopyKey } from './unique-keys.ts'

/** Temporary, so a lost connection makes the next statement fail instead of deleting too much. */
const KEY_TABLE = 'ottla_retained_keys'

export async function retainRows(database: Database, plan: SinkPlan, table: string, read: ReadRows): Promise<void> {
  const tables = new Tables(
    database,
    { ...plan, mayCreate: false },
    { flush: async () => {}, beforeCreate: () => Promise.reject(underRestore(table, 'vanished')) },
  )
  const target = database.table(table)
  let columns: readonly string[] = []
  try {
    await read(async (records) => {
      const keys: SinkRow[] = []
      for (const record of records) {
        const given = { ...plan.rowOf(record)!, table, nonKeyCells: null }
        if (columns.length === 0) await checkCopyKey(database, given)
        const row = (await tables.prepare(given))!
        const names = row.keys.map(({ column }) => quoteIdentifier(column))
        if (columns.length === 0) {
          columns = names
          await database.query(`CREATE TEMPORARY TABLE ${KEY_TABLE} AS SELECT ${names.join()} FROM ${target} LIMIT 0`)
        }
        if (names.join() !== columns.join()) {
          throw new ConfigError(`cannot resync table ${table}, because its records do not share one primary key`)
        }
        keys.push({ table: KEY_TABLE, keys: row.keys, nonKeyCells: [] })
      }
      for (const statement of buildStatements(database, 'insert', keys)) await database.query(...statement)
    })
    for (const sql of columns.length === 0 ? [`DELETE FROM ${target}`] : deletions(target, columns)) {
      await database.query(sql)
    }
  } catch (error) {
    retryIfChanged(table, error)
  } finally {
    await database.close()
  }
}

/** A comparison that matches NULL cannot use an index or a hash, so only the keys with a NULL get one. */
function deletions(target: string, columns: readonly string[]): string[] {
  const hasNull = (table: string): string => `(${columns.map((name) => `${table}.${name} IS NULL`).join(' OR ')})`
  const isEqual = (name: string): string => `k.${name} = ${target}.${name}`
  const isSame = (name: string): string => `(${isEqual(name)} OR k.${name} IS NULL AND ${target}.${name} IS NULL)`
  const lacks = (conditions: readonly string[]): string =>
    `NOT EXISTS (SELECT 1 FROM ${KEY_TABLE} k WHERE ${conditions.join(' AND ')})`
  return [
    `CREATE INDEX ${KEY_TABLE}_index ON ${KEY_TABLE} (${columns.join()})`,
    `DELETE FROM ${target} WHERE NOT ${hasNull(target)} AND ${lacks(columns.map(isEqual))}`,
    `DELETE FROM ${target} WHERE ${hasNull(target)} AND ${lacks([hasNull('k'), ...columns.map(isSame)])}`,
  ]
}
