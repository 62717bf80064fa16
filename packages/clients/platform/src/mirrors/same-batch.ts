/**
 * Verifies that a mirror is still a prefix of its source. After each reconnect or leader change, the mirror refetches
 * and compares its last batch, which avoids storing the source's leader epochs.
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

/**
 * `mirror` is the last batch of the mirror. `source` is the first batch of a fetch from the last offset of
 * `mirror`.
 */
export function matchesSourceBatch(mirror: Buffer, source: Buffer): boolean {
  // Only compaction leaves an offset gap. A source that lost records reuses their offsets.
  if (batchBaseOffset(source, 0) >= batchNextOffset(mirror, 0)) return true
  if (PRESERVED_FIELDS.some((field) => field(mirror, 0) !== field(source, 0))) return false
  return batchCrc(mirror, 0) === batchCrc(source, 0) || isRewritten(mirror) || isRewritten(source)
}

function isRewritten(batch: Buffer): boolean {
  return batchRecordCount(batch, 0) <= batchLastOffsetDelta(batch, 0) || batchDeleteHorizonMs(batch, 0) >= 0
}
