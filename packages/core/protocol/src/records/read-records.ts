/**
 * Reads the records of batches of any magic as objects: for tools, loaders and tests. Code that must be fast, or that
 * reads batches of clients, uses `RecordCursor`.
 */
import { batchMagic } from './batch.ts'
import type { RecordHeader } from './batch-builder.ts'
import { type BatchLimits, READ_LIMITS } from './batch-limits.ts'
import { readLegacyRecords } from './legacy.ts'
import { RecordCursor } from './record-cursor.ts'

/** One record. Key, value and header values are views of the batch or of the decompressed bytes. */
export interface BatchRecord {
  readonly offset: number
  readonly offsetExact: bigint
  /** In ms. */
  readonly timestamp: number
  readonly timestampExact: bigint
  /** -1 if there is none. */
  readonly sequence: number
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: readonly RecordHeader[]
}

/** The error of a batch, or its records. */
export type RecordsResult =
  | { readonly error: string; readonly records: null }
  | { readonly error: null; readonly records: readonly BatchRecord[] }

/** Reads all records of the batch at `position`. Check the batch with `batchError` first. */
export function readRecords(buffer: Buffer, position: number, limits: BatchLimits = READ_LIMITS): RecordsResult {
  if (batchMagic(buffer, position) < 2) {
    const legacy = readLegacyRecords(buffer, position, limits.bytes)
    if (legacy.error !== null) return legacy
    return { error: null, records: legacy.records.map((record) => ({ ...record, sequence: -1, headers: [] })) }
  }
  const cursor = new RecordCursor()
  const records: BatchRecord[] = []
  if (cursor.open(buffer, position, limits)) {
    while (cursor.next()) {
      records.push({
        offset: cursor.offset,
        offsetExact: cursor.offsetExact,
        timestamp: cursor.timestamp,
        timestampExact: cursor.timestampExact,
        sequence: cursor.sequence,
        key: cursor.key,
        value: cursor.value,
        headers: readHeaders(cursor),
      })
    }
  }
  return cursor.error === null ? { error: null, records } : { error: cursor.error, records: null }
}

/** The headers of the cursor's current record, as objects. */
export function readHeaders(cursor: RecordCursor): RecordHeader[] {
  const headers: RecordHeader[] = []
  cursor.rewindHeaders()
  while (cursor.nextHeader()) headers.push({ key: cursor.headerKey, value: cursor.headerValue })
  return headers
}
