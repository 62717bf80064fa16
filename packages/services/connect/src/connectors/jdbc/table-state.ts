import type { TargetState } from '../../connector.ts'
import type { Database } from './database.ts'

export async function inspectTable(database: Database, table: string): Promise<TargetState> {
  return (await database.columns(table)).length === 0 ? 'missing' : await inspectExistingTable(database, table)
}

/** In a transaction, this also blocks TRUNCATE until the commit. */
export async function inspectExistingTable(database: Database, table: string): Promise<TargetState> {
  const rows = await database.query(`SELECT 1 FROM ${database.table(table)} LIMIT 1`)
  return rows.length === 0 ? 'empty' : 'populated'
}
