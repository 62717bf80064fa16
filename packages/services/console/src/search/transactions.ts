/** Tells for each batch how its transaction has ended. */
import { AbortedBatches, type AbortedTransaction, batchMagic, isControlBatch, isTransactional } from '@ottla/protocol'
import type { TransactionState } from '../record-types.ts'

/**
 * The aborted transactions in some bytes. All others there are committed. `open` if the bytes may come after the begin
 * of an open transaction.
 */
export type Outcomes = readonly AbortedTransaction[] | 'open'

/**
 * Call the returned function for each batch in their order. It returns null for markers, and for batches without a
 * transaction.
 */
export function transactionStates(outcomes: Outcomes): (bytes: Buffer, at: number) => TransactionState | null {
  const aborted = outcomes === 'open' ? null : new AbortedBatches(outcomes)
  return (bytes, at) => {
    if (batchMagic(bytes, at) < 2 || !isTransactional(bytes, at)) return null
    if (aborted?.isAborted(bytes, at) === true) return 'aborted'
    if (isControlBatch(bytes, at)) return null
    return aborted === null ? 'open' : 'committed'
  }
}
