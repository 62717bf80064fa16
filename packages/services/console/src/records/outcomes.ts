import type { FetchedBatches } from '@ottla/client/internal'
import { nextBatch } from '@ottla/protocol'
import type { TransactionOutcomes } from '../search/transactions.ts'

export interface Batches {
  readonly bytes: Buffer
  readonly outcomes: TransactionOutcomes
}

/**
 * Only a read_committed fetch lists aborted transactions, but it stops at the last stable offset. Beyond that offset,
 * this returns null and the caller must fetch with read_uncommitted.
 */
export function committedBatches({ bytes, aborted }: FetchedBatches): Batches | null {
  return nextBatch(bytes, 0) > 0 ? { bytes, outcomes: aborted } : null
}
