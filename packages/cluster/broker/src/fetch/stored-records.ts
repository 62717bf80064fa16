/** Reads stored records for the broker itself. Any client may have written them, so each call has a budget. */
import type { LoopBudget } from '@ottla/base'
import {
  AbortedBatches,
  type AbortedTransaction,
  BATCH_HEADER_SIZE,
  batchBaseOffset,
  batchLastOffsetDelta,
  batchMagic,
  batchRecordCount,
  isControlBatch,
  isCrcValid,
  lastOffsetOf,
  nextBatch,
  READ_LIMITS,
  RecordCursor,
  readLegacyRecords,
} from '@ottla/protocol'

/** A call returns once it reaches either limit. */
const MAX_RECORDS = 10_000
const MAX_BYTES = 4 * 1024 * 1024

export interface StoredRecord {
  readonly offset: number
  readonly timestamp: number
  readonly key: Buffer | null
  readonly value: Buffer | null
}

export interface StoredRecords {
  readonly records: readonly StoredRecord[]
  /** The offset at which the next read continues. */
  readonly next: number
  /** Why records of the last batch were skipped, or null. */
  readonly error: string | null
}

/** Returns the first records from the offset `first` to `last` in the batches of `bytes`, without their headers. */
export async function readStoredRecords(
  bytes: Buffer,
  first: number,
  last: number,
  budget: LoopBudget,
  abortedTransactions: readonly AbortedTransaction[] = [],
): Promise<StoredRecords> {
  const records: StoredRecord[] = []
  const cursor = new RecordCursor()
  const aborted = new AbortedBatches(abortedTransactions)
  let next = first
  let copiedBytes = 0
  /** Returns false if the record is left for the next call. */
  const add = ({ offset, timestamp, key, value }: StoredRecord): boolean => {
    if (offset > last || records.length >= MAX_RECORDS || copiedBytes >= MAX_BYTES) return false
    // A view would keep the whole decompressed batch in memory.
    records.push({ offset, timestamp, key: key && Buffer.from(key), value: value && Buffer.from(value) })
    copiedBytes += (key?.length ?? 0) + (value?.length ?? 0)
    return true
  }
  for (let at = 0, size = nextBatch(bytes, 0); size > 0 && next <= last; at += size, size = nextBatch(bytes, at)) {
    while (budget.isSpent) await budget.refilled()
    if (!isCrcValid(bytes, at, size)) {
      // A leader serves a corrupt batch if no other replica is in sync.
      const following = offsetAfterDamaged(bytes, at, size) ?? 0
      budget.spend(size)
      return { records, next: Math.max(next + 1, following), error: 'checksum mismatch' }
    }
    let error: string | null = null
    if (batchMagic(bytes, at) < 2) {
      const legacy = readLegacyRecords(bytes, at)
      error = legacy.error
      budget.spend(READ_LIMITS.bytes)
      const firstUnread = legacy.records?.find((record) => record.offset >= first && !add(record))
      if (firstUnread !== undefined) return { records, next: firstUnread.offset, error }
    } else if (!aborted.isAborted(bytes, at) && !isControlBatch(bytes, at)) {
      cursor.open(bytes, at)
      let isFull = false
      while (!isFull && cursor.next()) isFull = cursor.offset >= first && !add(cursor)
      error = cursor.error
      budget.spend(cursor.work)
      if (isFull) return { records, next: cursor.offset, error }
    }
    next = Math.max(next, lastOffsetOf(bytes, at) + 1)
    if (error !== null) return { records, next, error }
  }
  return { records, next, error: null }
}

/** The batch's last offset may be the damaged field, so it counts only if the record count confirms it. */
function offsetAfterDamaged(bytes: Buffer, position: number, size: number): number | null {
  if (nextBatch(bytes, position + size) > 0) return batchBaseOffset(bytes, position + size)
  if (batchMagic(bytes, position) < 2 || size < BATCH_HEADER_SIZE) return null
  return batchLastOffsetDelta(bytes, position) + 1 === batchRecordCount(bytes, position)
    ? lastOffsetOf(bytes, position) + 1
    : null
}
