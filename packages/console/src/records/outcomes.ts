import type { FetchedBatches } from '@ottla/client'
import { nextBatch } from '@ottla/protocol'
import type { Outcomes } from '../search/transactions.ts'

export interface Batches {
  readonly bytes: Buffer
  readonly outcomes: Outcomes
}

/** Only a fetch of committed records names the aborted transactions. It gets nothing from the first open transaction on, so `readPlain` reads there. */
export async function withOutcomes(committed: FetchedBatches, readPlain: () => Promise<Buffer>): Promise<Batches> {
  const { bytes, aborted } = committed
  return nextBatch(bytes, 0) > 0 ? { bytes, outcomes: aborted } : { bytes: await readPlain(), outcomes: 'open' }
}
