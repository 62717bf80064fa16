import type { FetchedBatches } from '@ottla/client/internal'
import { nextBatch } from '@ottla/protocol'
import type { Outcomes } from '../search/transactions.ts'

export interface Batches {
  readonly bytes: Buffer
  readonly outcomes: Outcomes
}

/**
 * Only a fetch of committed records names the aborted transactions. It gets nothing from the first open transaction on.
 * Then this returns null, and a plain read must follow.
 */
export function committedBatches({ bytes, aborted }: FetchedBatches): Batches | null {
  return nextBatch(bytes, 0) > 0 ? { bytes, outcomes: aborted } : null
}
