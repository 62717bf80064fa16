/** The task shared by both JDBC sinks, which differ only in how they convert records to rows. */
import type { SinkContext, SinkRecord, SinkTask } from '../../connector.ts'
import { DataError } from '../../errors.ts'
import { type ConnectionConfig, type Database, openDatabase } from './database.ts'
import { withRetries } from './retry.ts'
import type { SinkRow } from './sink-row.ts'
import { statementOf } from './sink-sql.ts'
import { type TableRules, Tables } from './tables.ts'

export interface SinkPlan extends TableRules {
  readonly connection: ConnectionConfig
  readonly mode: string
  readonly batchSize: number
  /** null if the record changes no row. Throws a DataError if the record does not fit the settings. */
  readonly rowOf: (record: SinkRecord) => SinkRow | null
}

interface Entry {
  readonly record: SinkRecord
  readonly row: SinkRow
}

type Reject = (record: SinkRecord, error: Error) => Promise<void>

export async function openSink(
  plan: SinkPlan,
  { reject, signal, reportRetry }: Pick<SinkContext<never>, 'reject' | 'signal' | 'reportRetry'>,
): Promise<SinkTask> {
  const context = { config: plan.connection, signal, reportRetry }
  const database = await openDatabase(plan.connection)
  const entriesOf = async (records: readonly SinkRecord[]): Promise<Entry[]> => {
    const entries: Entry[] = []
    for (const record of records) {
      try {
        const row = plan.rowOf(record)
        if (row !== null) entries.push({ record, row })
      } catch (error) {
        if (!(error instanceof DataError)) throw error
        await reject(record, error)
      }
    }
    return entries
  }
  const store = async (entries: readonly Entry[]): Promise<void> => {
    const tables = new Tables(database, plan)
    const writable: Entry[] = []
    for (const entry of entries) {
      const row = await tables.prepare(entry.row)
      if (row !== null) writable.push({ ...entry, row })
    }
    await transact(database, plan.mode, writable, reject)
  }
  // Fail at startup on a wrong password, rather than at the first record.
  await withRetries(database, context, () => database.query('SELECT 1'))
  return {
    write: async (records) => {
      for (let at = 0; at < records.length; at += plan.batchSize) {
        const entries = await entriesOf(records.slice(at, at + plan.batchSize))
        await withRetries(database, context, () => store(entries))
      }
    },
    close: () => database.close(),
  }
}

/** Writes all records in one transaction. After a data error, a second pass isolates and rejects the bad records. */
async function transact(database: Database, mode: string, entries: readonly Entry[], reject: Reject): Promise<void> {
  const write = ({ row }: Entry): Promise<void> => database.write(...statementOf(database, mode, row))
  try {
    await inTransaction(database, async () => {
      for (const entry of entries) await write(entry)
    })
  } catch (error) {
    if (database.failure(error) !== 'record') throw error
    await inTransaction(database, async () => {
      for (const entry of entries) await writeOrReject(database, () => write(entry), entry.record, reject)
    })
  }
}

async function inTransaction(database: Database, work: () => Promise<void>): Promise<void> {
  await database.query('BEGIN')
  try {
    await work()
    await database.query('COMMIT')
  } catch (error) {
    // If the connection is lost, the database has already rolled back.
    await database.query('ROLLBACK').catch(() => {})
    throw error
  }
}

/** If the connector does not tolerate errors, `reject` throws, and nothing of the transaction is stored. */
async function writeOrReject(
  database: Database,
  write: () => Promise<void>,
  record: SinkRecord,
  reject: Reject,
): Promise<void> {
  await database.query('SAVEPOINT record')
  try {
    await write()
  } catch (error) {
    if (database.failure(error) !== 'record') throw error
    await database.query('ROLLBACK TO SAVEPOINT record')
    await reject(record, error as Error)
  }
  await database.query('RELEASE SAVEPOINT record')
}
