/** The task shared by both JDBC sinks, which differ only in how they convert records to rows. */
import type { CopyTarget, SinkContext, SinkRecord, SinkTask } from '../../connector.ts'
import { ConfigError, DataError, RetriableError, UnusableTargetError } from '../../errors.ts'
import { inBatches } from '../batches.ts'
import type { Retries } from '../reconnect.ts'
import { type ConnectionConfig, type Database, type DeclaredColumn, openDatabase, retriesFor } from './database.ts'
import { isReplayedRow } from './offset-keys.ts'
import { retainRows } from './retain-rows.ts'
import type { SinkRow } from './sink-row.ts'
import { buildStatements } from './sink-sql.ts'
import { asRetriable, TableMarks } from './table-marks.ts'
import { inspectExistingTable, inspectTable, retryIfChanged } from './table-state.ts'
import { Inconclusive } from './table-witness.ts'
import { foldName, type TableRules, Tables } from './tables.ts'
import { inSavepoint, inTransaction } from './transactions.ts'
import { checkCopyKey } from './unique-keys.ts'

export interface SinkPlan extends TableRules {
  readonly connection: ConnectionConfig
  readonly mode: string
  /** Whether the primary key consists of topic, partition and offset. */
  readonly hasOffsetKeys: boolean
  readonly batchSize: number
  /** null if the record changes no row. Throws a DataError if the record does not fit the settings. */
  readonly rowOf: (record: SinkRecord) => SinkRow | null
  /** The table for a topic's records, if the topic alone determines it. */
  readonly tableOf?: (topic: string) => string
}

interface Entry {
  readonly record: SinkRecord
  readonly row: SinkRow
}

type Reject = (entry: Entry, error: Error) => Promise<void>

interface TransactionHooks {
  readonly reject: Reject
  /** Rejects if the table must not be written. It may wait for Kafka. */
  readonly check: () => Promise<void>
  /** null unless the sink copies a table. */
  readonly marks: TableMarks | null
  readonly columns: readonly DeclaredColumn[]
}

export async function openSink(
  plan: SinkPlan,
  context: Pick<SinkContext<never>, 'checkTarget' | 'copyName' | 'reject' | 'signal' | 'reportRetry'>,
): Promise<SinkTask> {
  const { reject, signal, reportRetry, checkTarget, copyName = '' } = context
  const database = await openDatabase(plan.connection, 'write')
  const marks = new Map<string, TableMarks>()
  const marksOf = (table: string): TableMarks =>
    marks.getOrInsertComputed(table, () => new TableMarks(database, table, copyName))
  const checkTable = async (table: string, topic: string, isWriting: boolean): Promise<void> => {
    const inspect = isWriting ? inspectExistingTable : inspectTable
    const target = copyTargetOf(database, plan, table, marksOf(table), isWriting)
    await checkTarget?.({ ...target, topic, inspect: () => inspect(database, table) })
  }
  const keyedTables = new Set<string>()
  const store = async (entries: readonly Entry[]): Promise<void> => {
    const writable: Entry[] = []
    const rejectEntry: Reject = ({ record, row }, error) => reject(record, tables.explain(row, error))
    const flush = async (): Promise<void> => {
      if (writable.length === 0) return
      const { row, record } = writable[0]!
      if (checkTarget !== undefined && plan.mode === 'upsert' && !keyedTables.has(row.table)) {
        await checkCopyKey(database, row)
        keyedTables.add(row.table)
      }
      const marks = checkTarget === undefined ? null : marksOf(row.table)
      await marks?.prepare()
      const check = (): Promise<void> => checkTable(row.table, record.topic, true)
      const columns = tables.columnsOf(row.table)
      const hooks = { reject: rejectEntry, check, marks, columns }
      await writeInTransaction(database, plan, writable.splice(0), hooks).catch((error: unknown) => {
        if (marks === null) throw error
        retryIfChanged(row.table, error)
      })
    }
    const beforeCreate = (table: string): Promise<void> => checkTable(table, entries[0]!.record.topic, false)
    const tables = new Tables(database, { ...plan, isCopy: checkTarget !== undefined }, { flush, beforeCreate })
    for (const entry of entries) {
      const row = await tables.prepare(entry.row)
      if (row === null) continue
      const rounding = tables.findRounding(row)
      if (rounding === null) writable.push({ ...entry, row })
      else await reject(entry.record, rounding)
    }
    await flush()
  }
  const retries = retriesFor(database, plan.connection, { signal, reportRetry })
  await connect(database, retries, signal)
  return {
    write: inBatches(plan.batchSize, async (records) => {
      const entries = await entriesOf(plan, records, reject)
      try {
        await store(entries)
        retries.reset()
      } catch (error) {
        if (error instanceof UnusableTargetError) throw error
        await retries.backOff(error)
        // The worker retries, so that it can give up the partition during an outage.
        throw new RetriableError((error as Error).message, { cause: error })
      }
    }),
    checkCopy: async (topic) => {
      if (plan.tableOf === undefined) return
      const table = foldName(database, plan, plan.tableOf(topic))
      await checkTable(table, topic, false).catch((error: unknown) => retryIdleCheck(database, error))
    },
    close: () => database.close(),
  }
}

/** Maintenance on the database must not fail a task that has nothing to write. */
async function retryIdleCheck(database: Database, error: unknown): Promise<never> {
  if (error instanceof ConfigError || error instanceof UnusableTargetError) throw error
  await database.close().catch(() => {})
  throw new RetriableError((error as Error).message, { cause: error })
}

/** Fails at startup on a wrong password, rather than at the first record. */
async function connect(database: Database, retries: Retries, signal: AbortSignal): Promise<void> {
  for (let isConnected = false; !isConnected && !signal.aborted;) {
    await database.query('SELECT 1').then(
      () => (isConnected = true),
      (error: unknown) => retries.backOff(error),
    )
  }
  retries.reset()
}

function copyTargetOf(
  database: Database,
  plan: SinkPlan,
  table: string,
  marks: TableMarks,
  isWriting: boolean,
): Omit<CopyTarget, 'inspect'> {
  return {
    name: `table ${table}`,
    mayOmitRows: plan.mode === 'update',
    claim: marks.claim,
    progress: marks.progress(isWriting),
    retainOnly: (read) => retainRows(database, plan, table, read).catch((error) => asRetriable(database, error)),
  }
}

async function entriesOf(
  plan: SinkPlan,
  records: readonly SinkRecord[],
  reject: SinkContext<never>['reject'],
): Promise<Entry[]> {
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

/** Writes all records in one transaction. After a data error, a second pass isolates and rejects the bad records. */
async function writeInTransaction(
  database: Database,
  plan: SinkPlan,
  entries: readonly Entry[],
  { reject, check, marks, columns }: TransactionHooks,
): Promise<void> {
  // An upsert would silently replace the row of another record with the same offset.
  const checksReplays = plan.hasOffsetKeys && plan.mode !== 'update'
  const mode = checksReplays ? 'insert' : plan.mode
  const write = (part: readonly Entry[], knownColumns: typeof columns | null = null): Promise<void> => {
    const rows = part.map(({ row }) => row)
    const run = async (ownColumns: readonly string[]): Promise<void> =>
      await database.write(buildStatements(database, mode, rows, ownColumns))
    return marks === null ? run([]) : marks.write({ rows, run, knownColumns })
  }
  // If the connector does not tolerate errors, `reject` throws, and nothing of the transaction is stored.
  const bisect = async (part: readonly Entry[]): Promise<void> => {
    const refusal = await inSavepoint(database, () => write(part))
    if (refusal === null) return
    if (part.length === 1) return await reject(part[0]!, refusal)
    const half = Math.ceil(part.length / 2)
    await bisect(part.slice(0, half))
    await bisect(part.slice(half))
  }
  const skipReplays = async (): Promise<void> => {
    for (const entry of entries) {
      const writeOnce = async (): Promise<void> => {
        if (entry.row.nonKeyCells === null || !(await isReplayedRow(database, entry.row))) await write([entry])
      }
      // Another cluster may take the key between the check and the insert. A second attempt then sees its row.
      const refusal = (await inSavepoint(database, writeOnce)) && (await inSavepoint(database, writeOnce))
      if (refusal !== null) await reject(entry, refusal)
    }
  }
  // Where possible, `check` runs inside the transaction, so that no TRUNCATE can come between it and the writes.
  const checked = async (work: () => Promise<void>): Promise<void> => {
    if (database.hasGlobalLock === true) await check()
    await inTransaction(database, async () => {
      if (database.hasGlobalLock !== true) await check()
      else if (marks !== null) await inspectExistingTable(database, entries[0]!.row.table)
      await work()
    })
  }
  try {
    await checked(() => write(entries, columns)).catch((error: unknown) => {
      if (!(error instanceof Inconclusive)) throw error
      return checked(() => write(entries))
    })
  } catch (error) {
    if (database.failure(error) !== 'record') throw error
    await checked(async () => {
      // A copy advances even if all its records are rejected.
      await write([])
      await (checksReplays ? skipReplays() : bisect(entries))
    })
  }
}
