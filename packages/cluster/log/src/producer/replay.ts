/** Updates the producer state from a batch. Appends, recovery and replay use the same code, so they always agree. */
import {
  batchBaseOffset,
  batchBaseSequence,
  batchLastOffset,
  batchLastSequence,
  batchMagic,
  batchMaxTimestamp,
  batchProducerEpoch,
  batchProducerId,
  ControlRecordType,
  hasProducerId,
  isControlBatch,
  isTransactional,
  RecordCursor,
  readControlRecordType,
  readCoordinatorEpoch,
} from '@ottla/protocol'
import type { AbortedTransaction } from '../types.ts'
import type { BatchSummary, ProducerState } from './producer-state.ts'

const cursor = new RecordCursor()

export function summarize(buffer: Buffer, at: number): BatchSummary {
  return {
    producerId: batchProducerId(buffer, at),
    producerEpoch: batchProducerEpoch(buffer, at),
    firstSequence: batchBaseSequence(buffer, at),
    lastSequence: batchLastSequence(buffer, at),
    firstOffset: batchBaseOffset(buffer, at),
    lastOffset: batchLastOffset(buffer, at),
    timestamp: batchMaxTimestamp(buffer, at),
    isTransactional: isTransactional(buffer, at),
  }
}

/** Applies a batch that is in the log. Returns a new entry for the transaction index, or null. */
export function applyBatch(producers: ProducerState, buffer: Buffer, at: number): AbortedTransaction | null {
  if (batchMagic(buffer, at) < 2 || !hasProducerId(buffer, at)) return null
  if (!isControlBatch(buffer, at)) {
    producers.update(summarize(buffer, at))
    return null
  }
  // Compaction can remove the record of a control batch. Its transaction was complete long before that.
  if (!cursor.open(buffer, at) || !cursor.next()) return null
  const type = readControlRecordType(cursor.key)
  if (type !== ControlRecordType.ABORT && type !== ControlRecordType.COMMIT) return null
  const aborted = type === ControlRecordType.ABORT
  const completed = producers.endTransaction(
    batchProducerId(buffer, at),
    batchProducerEpoch(buffer, at),
    readCoordinatorEpoch(cursor.value) ?? -1,
    batchLastOffset(buffer, at),
    batchMaxTimestamp(buffer, at),
    aborted,
  )
  if (completed === null || !aborted) return null
  return {
    producerId: completed.producerId,
    firstOffset: completed.firstOffset,
    lastOffset: completed.lastOffset,
    lastStableOffset: producers.stableOffsetAfter(completed),
  }
}
