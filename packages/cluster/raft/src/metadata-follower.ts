/** Delivers the committed metadata to a reader in this node, for example to the MetadataLoader. */
import { Pump } from '@ottla/base'
import type { MetadataRecord } from '@ottla/protocol'
import type { LogSnapshot } from '@ottla/state-machine'
import type { CommittedBatch } from './log-batches.ts'
import type { StoredLog } from './stored-log.ts'

export interface MetadataSink {
  loadSnapshot(snapshot: LogSnapshot<MetadataRecord>): void
  loadBatches(batches: readonly CommittedBatch[]): void
}

/** See StoredLog.follow. */
export async function followLog(
  log: StoredLog,
  sink: MetadataSink,
  onError: (error: Error) => void,
): Promise<{ stop(): void }> {
  let nextOffset = 0
  let stopped = false
  const loadSnapshot = async (): Promise<void> => {
    const snapshot = await log.snapshots.load()
    if (snapshot === null || stopped) return
    sink.loadSnapshot(snapshot)
    nextOffset = snapshot.lastContainedOffset + 1
  }
  const deliver = async (): Promise<boolean> => {
    if (stopped || nextOffset >= log.highWatermark) return false
    // The log no longer has these records: they were deleted, or a snapshot of another leader has replaced them.
    if (nextOffset < log.startOffset) await loadSnapshot()
    const batches = await log.readBatches(nextOffset)
    if (stopped) return false
    // Empty if the records were deleted during the read. Then the next step loads the snapshot.
    if (batches.length === 0) return nextOffset < log.startOffset
    sink.loadBatches(batches)
    nextOffset = batches.at(-1)!.lastOffset + 1
    return true
  }
  await loadSnapshot()
  while (await deliver());
  const pump = new Pump(async () => {
    try {
      return await deliver()
    } catch (error) {
      // If the log is being closed, a failed read is not an error.
      if (!stopped && !log.closed) onError(error instanceof Error ? error : new Error(String(error)))
      stopped = true
      return false
    }
  })
  const unsubscribe = log.subscribe({ committed: () => pump.pump() })
  pump.pump()
  return {
    stop: () => {
      stopped = true
      unsubscribe()
    },
  }
}
