import type { TargetState } from '../../connector.ts'
import { RetriableError, UnusableTargetError } from '../../errors.ts'
import type { Database } from './database.ts'

/** What has happened to a table since the sink read its definition, by error code. */
const CHANGES: ReadonlyMap<unknown, string> = new Map([
  ['42P01', 'vanished'],
  ['ER_NO_SUCH_TABLE', 'vanished'],
  ['42703', 'lost a column'],
  ['ER_BAD_FIELD_ERROR', 'lost a column'],
  // `pg_restore --clean` drops the key first, and adds it after the rows.
  ['42P10', 'lost its key'],
])
const INSUFFICIENT_PRIVILEGE = '42501'

export function underRestore(table: string, change: string, cause?: Error): RetriableError {
  const detail = cause === undefined ? '' : `: ${cause.message}`
  return new RetriableError(`waiting for table ${table}, which has ${change}, as during a restore${detail}`, { cause })
}

/** Rethrows the error of a copy's statement, as retriable if a restore can cause it. */
export function retryIfChanged(table: string, error: unknown): never {
  const change = CHANGES.get((error as { code?: unknown }).code)
  throw change === undefined ? error : underRestore(table, change, error as Error)
}

export async function inspectTable(database: Database, table: string): Promise<TargetState> {
  return (await database.columns(table)).length === 0 ? 'missing' : await inspectExistingTable(database, table)
}

/** In a transaction, this also blocks TRUNCATE until the commit. */
export async function inspectExistingTable(database: Database, table: string): Promise<TargetState> {
  const rows = await database
    .query(`SELECT 1 FROM ${database.table(table)} LIMIT 1`)
    .catch(async (error: Error & { code?: unknown }) => {
      // A restore grants the privileges last.
      if (error.code === INSUFFICIENT_PRIVILEGE) throw new UnusableTargetError(error.message, { cause: error })
      // SQLite has no code for a missing table.
      if (database.hasDynamicTypes === true && (await database.columns(table)).length === 0) {
        throw underRestore(table, 'vanished', error)
      }
      return retryIfChanged(table, error)
    })
  return rows.length === 0 ? 'empty' : 'populated'
}
