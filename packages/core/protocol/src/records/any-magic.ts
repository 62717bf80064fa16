/**
 * Headers of batches and messages of any magic, for code that reads segment files. Segments from before Kafka 0.11
 * contain messages of magic 0 and 1. These have no leader epoch and no producer, and their offset is the offset of
 * their last record.
 */
import {
  BATCH_HEADER_SIZE,
  batchBaseOffset,
  batchLastOffset,
  batchLeaderEpoch,
  batchMagic,
  batchMaxTimestamp,
  HEADER_SIZE_UP_TO_MAGIC,
  LOG_OVERHEAD,
  MIN_MESSAGE_LENGTH_V0,
  MIN_MESSAGE_LENGTH_V1,
  NO_LEADER_EPOCH,
} from './batch.ts'
import { messageTimestamp } from './legacy.ts'

/** The minimum size of a batch with this magic. An unknown magic is treated as magic 0. */
export function minBatchSize(magic: number): number {
  if (magic === 2) return BATCH_HEADER_SIZE
  return LOG_OVERHEAD + (magic === 1 ? MIN_MESSAGE_LENGTH_V1 : MIN_MESSAGE_LENGTH_V0)
}

/** True if the functions below may read the header at `position`, because all of it is below `limit`. */
export function isHeaderComplete(buffer: Buffer, position: number, limit: number = buffer.length): boolean {
  const remaining = limit - position
  if (remaining >= BATCH_HEADER_SIZE) return true
  return remaining >= HEADER_SIZE_UP_TO_MAGIC && remaining >= minBatchSize(batchMagic(buffer, position))
}

/** The offset of the last record. */
export function lastOffsetOf(buffer: Buffer, position: number): number {
  return batchMagic(buffer, position) < 2 ? batchBaseOffset(buffer, position) : batchLastOffset(buffer, position)
}

/** The largest timestamp of the records in ms. -1 if no record has a timestamp, as in magic 0. */
export function maxTimestampOf(buffer: Buffer, position: number): number {
  return batchMagic(buffer, position) < 2 ? messageTimestamp(buffer, position) : batchMaxTimestamp(buffer, position)
}

/** -1 for magic 0 and 1. */
export function leaderEpochOf(buffer: Buffer, position: number): number {
  return batchMagic(buffer, position) < 2 ? NO_LEADER_EPOCH : batchLeaderEpoch(buffer, position)
}
