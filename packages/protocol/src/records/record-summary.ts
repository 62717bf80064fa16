/** All that a broker must know about the records of a valid batch before it stores them. It is small, so another thread can find it out. */
import { batchBaseOffset, NO_TIMESTAMP } from './batch.ts'
import { RecordCursor } from './record-cursor.ts'

export interface RecordSummary {
  /** In ms. Records without a timestamp do not count. Infinity if no record has one. */
  readonly minTimestamp: number
  /** In ms. -1 if no record has one. */
  readonly maxTimestamp: number
  readonly hasNullKey: boolean
  /** Each offset is one higher than the previous one. */
  readonly isConsecutive: boolean
}

/** Finds out the summary of a batch. The result may come later. */
export interface RecordSummarizer {
  /**
   * Copies what it needs of the batch before it returns. Returns null if the caller should read this batch itself. Resolves to null if the records are damaged, or if
   * nobody could read them.
   */
  summarize(batch: Buffer): Promise<RecordSummary | null> | null
}

const cursor = new RecordCursor({ borrows: true })

/** Reads all records of the batch at the start of `batch`. Returns null if they are damaged. */
export function summarizeRecords(batch: Buffer): RecordSummary | null {
  if (!cursor.open(batch, 0)) return null
  let minTimestamp = Number.POSITIVE_INFINITY
  let maxTimestamp = NO_TIMESTAMP
  let hasNullKey = false
  let isConsecutive = true
  let expected = batchBaseOffset(batch, 0)
  while (cursor.next()) {
    const { timestamp } = cursor
    if (timestamp !== NO_TIMESTAMP && timestamp < minTimestamp) minTimestamp = timestamp
    if (timestamp > maxTimestamp) maxTimestamp = timestamp
    if (cursor.keyLength < 0) hasNullKey = true
    if (cursor.offset !== expected) isConsecutive = false
    expected++
  }
  return cursor.error === null ? { minTimestamp, maxTimestamp, hasNullKey, isConsecutive } : null
}
