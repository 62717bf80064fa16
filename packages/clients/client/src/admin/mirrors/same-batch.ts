/**
 * Finds out whether a mirror is still a prefix of its source. After each new connection and each new leader, the mirror
 * fetches its own last batch again and compares it. So nothing has to be stored about the epochs of the source.
 */
import {
  batchBaseOffset,
  batchBaseSequence,
  batchCrc,
  batchDeleteHorizonMs,
  batchLastOffsetDelta,
  batchNextOffset,
  batchProducerEpoch,
  batchProducerIdExact,
  batchRecordCount,
} from '@ottla/protocol'

/** Compaction keeps these fields of a batch. */
const PRESERVED_FIELDS = [batchBaseOffset, batchNextOffset, batchProducerIdExact, batchProducerEpoch, batchBaseSequence]

/** `mirrorBatch` is the last batch of the mirror. `sourceBatch` is the first batch of a fetch from the last offset of `mirrorBatch`. */
export function agrees(mirrorBatch: Buffer, sourceBatch: Buffer): boolean {
  // Only compaction leaves an offset gap. A source that lost records reuses their offsets.
  if (batchBaseOffset(sourceBatch, 0) >= batchNextOffset(mirrorBatch, 0)) return true
  if (PRESERVED_FIELDS.some((field) => field(mirrorBatch, 0) !== field(sourceBatch, 0))) return false
  return batchCrc(mirrorBatch, 0) === batchCrc(sourceBatch, 0) || isRewritten(mirrorBatch) || isRewritten(sourceBatch)
}

function isRewritten(batch: Buffer): boolean {
  return batchRecordCount(batch, 0) <= batchLastOffsetDelta(batch, 0) || batchDeleteHorizonMs(batch, 0) >= 0
}
