/** Determines the transaction outcome of each batch. */
import { AbortedBatches, type AbortedTransaction, batchMagic, isControlBatch, isTransactional } from '@ottla/protocol'
import type { TransactionState } from '../record-types.ts'

/** The aborted transactions of a fetch; the rest committed. `open` if it may lie beyond the last stable offset. */
export type TransactionOutcomes = readonly AbortedTransaction[] | 'open'

/** Call the returned function for each batch in order. It returns null for control and non-transactional batches. */
export function createTransactionTracker(
  outcomes: TransactionOutcomes,
): (bytes: Buffer, position: number) => TransactionState | null {
  const aborted = outcomes === 'open' ? null : new AbortedBatches(outcomes)
  return (bytes, position) => {
    if (batchMagic(bytes, position) < 2 || !isTransactional(bytes, position)) return null
    if (aborted?.isAborted(bytes, position) === true) return 'aborted'
    if (isControlBatch(bytes, position)) return null
    return aborted === null ? 'open' : 'committed'
  }
}
