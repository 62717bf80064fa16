/**
 * Reads the records of one batch, one after the other. A few kilobytes of compressed bytes can hold millions of records
 * or headers.
 */
import { batchError, batchMagic, isControlBatch, RecordCursor, readHeaders, readRecords } from '@ottla/protocol'
import type { CandidateRecord } from '../filter/fields.ts'

/** Each header becomes an object. Millions of them would use up the memory of the process. */
export const MAX_HEADERS = 1000

export interface ReadRecord extends CandidateRecord {
  /** `headers` is empty if this is more than `MAX_HEADERS`. */
  readonly headerCount: number
}

interface OffsetRange {
  readonly partition: number
  /** The offset range: `from` is inclusive, and `to` exclusive. */
  readonly from: number
  readonly to: number
}

const cursor = new RecordCursor()

/** Visits the records in the range until `visit` returns false. Returns the batch's decoding error, or null. */
export function forEachRecord(
  batch: Buffer,
  { partition, from, to }: OffsetRange,
  visit: (record: ReadRecord) => boolean,
): string | null {
  const problem = batchError(batch, 0, batch.length)
  if (problem !== null) return problem
  if (batchMagic(batch, 0) < 2) {
    const { records, error } = readRecords(batch, 0)
    for (const record of records ?? []) {
      if (record.offset >= from && record.offset < to && !visit({ ...record, partition, headerCount: 0 })) break
    }
    return error
  }
  if (isControlBatch(batch, 0)) return null
  if (!cursor.open(batch, 0)) return cursor.error
  while (cursor.next() && cursor.offset < to) {
    if (cursor.offset < from) continue
    const { offset, timestamp, key, value, headerCount } = cursor
    const headers = headerCount === 0 || headerCount > MAX_HEADERS ? [] : readHeaders(cursor)
    if (!visit({ partition, offset, timestamp, key, value, headers, headerCount })) break
  }
  return cursor.error
}

/** Why the console cannot show the whole record. null if it can. */
export function headerProblem({ headerCount }: ReadRecord): string | null {
  if (headerCount <= MAX_HEADERS) return null
  return `This record has ${headerCount} headers. The console reads at most ${MAX_HEADERS}.`
}
