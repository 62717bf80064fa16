import type { RootDatabase } from 'lmdb'
import { isSameCheckpoint, isSuperseded, LOADING_TOPIC_ID, type TableCheckpoint } from './checkpoints.ts'
import type { SortedRuns } from './sorted-runs.ts'
import type { Checkpoint } from './state-table.ts'
import type { TableWriter } from './table-writer.ts'

/** The approximate size of one transaction. Other work can run between transactions. */
const TRANSACTION_BYTES = 32 * 1024 * 1024

/**
 * Replaces all rows of a table by those of the runs. Keeps the stored rows if another process has written a later
 * state.
 */
export async function loadTable(
  root: RootDatabase,
  writer: TableWriter,
  target: TableCheckpoint,
  runs: SortedRuns,
): Promise<void> {
  if (await loadInSteps(root, writer, target, runs)) return
  // The other process may read the table, so it must change in one transaction.
  await root.childTransaction(() => {
    if (isSuperseded(target, true, writer.checkpoint())) return
    writer.clear(target.checkpoint)
    writer.load(runs.merged(), Number.POSITIVE_INFINITY, target.checkpoint)
  })
}

/** Resolves to false if another process has written the table since it was opened. */
async function loadInSteps(
  root: RootDatabase,
  writer: TableWriter,
  { table, checkpoint }: TableCheckpoint,
  runs: SortedRuns,
): Promise<boolean> {
  const rows = runs.merged()
  // This checkpoint reveals an incomplete table after a crash. The random offset identifies the load.
  const loading: Checkpoint = { topicId: LOADING_TOPIC_ID, offset: Math.random(), savedAt: checkpoint.savedAt }
  let last = table.checkpoint
  const step = (): boolean => {
    if (!isSameCheckpoint(writer.checkpoint(), last)) return false
    if (last !== loading) writer.clear(loading)
    last = writer.load(rows, TRANSACTION_BYTES, checkpoint) ? checkpoint : loading
    return true
  }
  while (await root.transaction(step)) {
    if (last === checkpoint) return true
  }
  return false
}
