import type { TargetState } from '../../connector.ts'
import { RetriableError } from '../../errors.ts'
import type { Database } from './database.ts'

const UNKNOWN_TABLE_CODES: ReadonlySet<unknown> = new Set(['42P01', 'ER_NO_SUCH_TABLE'])

/** PostgreSQL refuses an upsert without a matching key, which `pg_restore --clean` drops first, and adds last. */
export const lacksKey = (error: unknown): boolean => (error as { code?: unknown }).code === '42P10'

export function underRestore(table: string, change: string, cause: unknown): RetriableError {
  return new RetriableError(`waiting for table ${table}, which has ${change}, as during a restore`, { cause })
}

export async function inspectTable(database: Database, table: string): Promise<TargetState> {
  return (await database.columns(table)).length === 0 ? 'missing' : await inspectExistingTable(database, table)
}

/** In a transaction, this also blocks TRUNCATE until the commit. */
export async function inspectExistingTable(database: Database, table: string): Promise<TargetState> {
  const rows = await database
    .query(`SELECT 1 FROM ${database.table(table)} LIMIT 1`)
    .catch(async (error: Error & { code?: unknown }) => {
      // The table was dropped a moment ago. The next attempt finds it missing, or restored. SQLite has no such code.
      const isGone =
        database.hasDynamicTypes === true
          ? (await database.columns(table)).length === 0
          : UNKNOWN_TABLE_CODES.has(error.code)
      throw isGone ? underRestore(table, 'vanished', error) : error
    })
  return rows.length === 0 ? 'empty' : 'populated'
}
