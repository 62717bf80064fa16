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

export function summarize(buffer: Buffer, position: number): BatchSummary {
  return {
    producerId: batchProducerId(buffer, position),
    producerEpoch: batchProducerEpoch(buffer, position),
    firstSequence: batchBaseSequence(buffer, position),
    lastSequence: batchLastSequence(buffer, position),
    firstOffset: batchBaseOffset(buffer, position),
    lastOffset: batchLastOffset(buffer, position),
    timestamp: batchMaxTimestamp(buffer, position),
    isTransactional: isTransactional(buffer, position),
  }
}

/** Applies a batch that is in the log. Returns a new entry for the transaction index, or null. */
export function applyBatch(producers: ProducerState, buffer: Buffer, position: number): AbortedTransaction | null {
  if (batchMagic(buffer, position) < 2 || !hasProducerId(buffer, position)) return null
  if (!isControlBatch(buffer, position)) {
    producers.update(summarize(buffer, position))
    return null
  }
  // Compaction can remove the record of a control batch. Its transaction was complete long before that.
  if (!cursor.open(buffer, position) || !cursor.next()) return null
  const type = readControlRecordType(cursor.key)
  if (type !== ControlRecordType.ABORT && type !== ControlRecordType.COMMIT) return null
  const aborted = type === ControlRecordType.ABORT
  const completed = producers.endTransaction(
    batchProducerId(buffer, position),
    batchProducerEpoch(buffer, position),
    readCoordinatorEpoch(cursor.value) ?? -1,
    batchLastOffset(buffer, position),
    batchMaxTimestamp(buffer, position),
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
