import { assert } from '@ottla/base'
import type { Database, RootDatabase } from 'lmdb'
import { isSameCheckpoint, isSuperseded, LOADING_TOPIC_ID, type TableCheckpoint } from './checkpoints.ts'
import type { Journal } from './journal.ts'
import type { SortedRuns } from './sorted-runs.ts'
import type { Checkpoint } from './state-table.ts'

/** The approximate size of one transaction. Other work can run between transactions. */
const TRANSACTION_BYTES = 32 * 1024 * 1024
const APPEND_OPTIONS = { append: true }

interface Databases {
  readonly root: RootDatabase<Buffer, Buffer>
  readonly checkpoints: Database<Checkpoint, string>
  readonly journal: Journal
  /** The rows of the table. */
  readonly db: Database<Buffer, Buffer>
}

/**
 * Replaces all rows of a table by those of the runs. Keeps the stored rows if another process has written a later
 * state.
 */
export async function loadTable(databases: Databases, target: TableCheckpoint, runs: SortedRuns): Promise<void> {
  if (await loadInSteps(databases, target, runs)) return
  // The other process may read the table, so it must change in one transaction.
  const { root, checkpoints, journal, db } = databases
  await root.childTransaction(() => {
    if (isSuperseded(target, true, checkpoints.get(target.table.name) ?? null)) return
    journal.apply(target.table.name, db)
    db.clearSync()
    append(db, runs.merged(), Number.POSITIVE_INFINITY)
    checkpoints.putSync(target.table.name, target.checkpoint)
  })
}

/** Resolves to false if another process has written the table since it was opened. */
async function loadInSteps(
  { root, checkpoints, journal, db }: Databases,
  { table, checkpoint }: TableCheckpoint,
  runs: SortedRuns,
): Promise<boolean> {
  const rows = runs.merged()
  // This checkpoint reveals an incomplete table after a crash. The random offset identifies the load.
  const loading: Checkpoint = { topicId: LOADING_TOPIC_ID, offset: Math.random(), savedAt: checkpoint.savedAt }
  let last = table.checkpoint
  const step = (): boolean => {
    if (!isSameCheckpoint(checkpoints.get(table.name) ?? null, last)) return false
    if (last !== loading) {
      // The checkpoint comes first, because LMDB also commits a transaction that throws.
      checkpoints.putSync(table.name, loading)
      journal.apply(table.name, db)
      db.clearSync()
    }
    last = append(db, rows, TRANSACTION_BYTES) ? checkpoint : loading
    if (last === checkpoint) checkpoints.putSync(table.name, checkpoint)
    return true
  }
  while (await root.transaction(step)) {
    if (last === checkpoint) return true
  }
  return false
}

/** Writes sorted rows at the end of a table, but only about `limit` bytes. Returns true if no row is left. */
function append(db: Database, rows: ReturnType<SortedRuns['merged']>, limit: number): boolean {
  for (let bytes = 0; bytes < limit;) {
    const row = rows.next().value
    if (row === undefined) return true
    assert(db.putSync(row[0], row[1], APPEND_OPTIONS), 'the rows of a load are sorted')
    bytes += row[0].length + row[1].length
  }
  return false
}
