/** Determines the transaction outcome of each batch. */
import { AbortedBatches, type AbortedTransaction, batchMagic, isControlBatch, isTransactional } from '@ottla/protocol'
import type { TransactionState } from '../record-types.ts'

/** The aborted transactions of a fetch; the rest committed. `open` if it may lie beyond the last stable offset. */
export type Outcomes = readonly AbortedTransaction[] | 'open'

/** Call the returned function for each batch in order. It returns null for control and non-transactional batches. */
export function transactionStates(outcomes: Outcomes): (bytes: Buffer, at: number) => TransactionState | null {
  const aborted = outcomes === 'open' ? null : new AbortedBatches(outcomes)
  return (bytes, at) => {
    if (batchMagic(bytes, at) < 2 || !isTransactional(bytes, at)) return null
    if (aborted?.isAborted(bytes, at) === true) return 'aborted'
    if (isControlBatch(bytes, at)) return null
    return aborted === null ? 'open' : 'committed'
  }
}
