/**
 * The budget for reading one batch. A compressed batch of 3 KB can hold 100 MiB, or 50 million headers that each become
 * an object in a reader. Apache Kafka has none of these limits except `max.decompressed.message.bytes`.
 */
import { MAX_DECOMPRESSED_BYTES } from '../compression/index.ts'

export interface BatchLimits {
  /** The size of all records after decompression, in bytes. */
  readonly bytes: number
  /** The number of records and headers together. */
  readonly objects: number
}

/** Readers hold all headers of a record at once. */
export const MAX_RECORD_HEADERS = 65_536
/** Readers hold all records of a message of magic 0 or 1 at once. */
export const MAX_LEGACY_RECORDS = 250_000
/** Parsing one record or header takes as long as decompressing this many bytes. */
export const OBJECT_WORK_BYTES = 16

/**
 * For stored batches. These limits do not depend on the size of the batch, because compaction makes a batch smaller,
 * and another broker may have accepted it.
 */
export const READ_LIMITS: BatchLimits = { bytes: MAX_DECOMPRESSED_BYTES, objects: 4_000_000 }

const BASE_ALLOWANCE_BYTES = 16 * 1024 * 1024
const MAX_COMPRESSION_RATIO = 16
const BASE_ALLOWANCE_OBJECTS = 500_000

/**
 * For a batch of `size` bytes from a producer: the work that it causes is in proportion to what the producer has sent.
 * An operator who sets `max.decompressed.message.bytes` (`maxRecordBytes`) also allows a record of that size.
 */
export function produceLimits(size: number, maxRecordBytes: number): BatchLimits {
  const allowance =
    maxRecordBytes <= READ_LIMITS.bytes ? Math.max(BASE_ALLOWANCE_BYTES, maxRecordBytes) : BASE_ALLOWANCE_BYTES
  return {
    bytes: Math.min(READ_LIMITS.bytes, allowance + MAX_COMPRESSION_RATIO * size),
    objects: Math.min(READ_LIMITS.objects, BASE_ALLOWANCE_OBJECTS + size),
  }
}
