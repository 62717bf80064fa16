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
const KEPT = [batchBaseOffset, batchNextOffset, batchProducerIdExact, batchProducerEpoch, batchBaseSequence]

/** `own` is the last batch of the mirror. `theirs` is the first batch of a fetch from the last offset of `own`. */
export function agrees(own: Buffer, theirs: Buffer): boolean {
  // Only compaction leaves an offset gap. A source that lost records reuses their offsets.
  if (batchBaseOffset(theirs, 0) >= batchNextOffset(own, 0)) return true
  if (KEPT.some((field) => field(own, 0) !== field(theirs, 0))) return false
  return batchCrc(own, 0) === batchCrc(theirs, 0) || isRewritten(own) || isRewritten(theirs)
}

function isRewritten(batch: Buffer): boolean {
  return batchRecordCount(batch, 0) <= batchLastOffsetDelta(batch, 0) || batchDeleteHorizonMs(batch, 0) >= 0
}
