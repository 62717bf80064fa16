/**
 * Checks a Produce request before its partitions get it. Kafka first reads the first batch of every partition. If one
 * of them is unreadable, the whole request fails. After that each partition has its own result.
 */
import {
  batchCodec,
  batchLength,
  batchMagic,
  CORRUPT_BATCH,
  CompressionCodec,
  ErrorCode,
  isTransactional,
  LOG_OVERHEAD,
  NO_BATCH,
  nextBatch,
  type ProduceRequest,
} from '@ottla/protocol'

/** First version whose clients can decompress zstd (KIP-110). */
const ZSTD_SINCE = 7
/** The minimum message size in any format version, excluding offset and length. */
const MIN_MESSAGE_BYTES = 14
/** Offset, length, and the four bytes of epoch or checksum before the magic. */
const MIN_HEADER_BYTES = 16
const MAX_INT32 = 0x7fffffff

export interface ProduceError {
  readonly errorCode: number
  readonly errorMessage: string | null
}

/**
 * The error that fails the whole request, or null. `mayWrite` returns true if the client may use a transactional id.
 */
export function validateRequest(
  request: ProduceRequest,
  apiVersion: number,
  mayWrite: (transactionalId: string) => boolean,
): ProduceError | null {
  const all: Buffer[] = []
  for (const { partitionData } of request.topicData) {
    for (const { records } of partitionData) {
      if (records !== null) all.push(records)
    }
  }
  for (const records of all) {
    const size = nextBatch(records, 0)
    if (size === CORRUPT_BATCH) {
      return { errorCode: ErrorCode.CORRUPT_MESSAGE, errorMessage: describeCorruption(records) }
    }
    if (overflows(records, size)) return { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage: null }
    if (size <= 0 || batchMagic(records, 0) !== 2 || !isTransactional(records, 0)) continue
    // Like Kafka, check only the first transactional batch.
    if (request.transactionalId !== null && mayWrite(request.transactionalId)) break
    return { errorCode: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, errorMessage: null }
  }
  if (apiVersion >= ZSTD_SINCE) return null
  // In these versions Kafka reads the codec at this point and fails if it is unknown.
  const unknown = all.some((records) => isReadable(records) && batchCodec(records, 0) > CompressionCodec.ZSTD)
  return unknown ? { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, errorMessage: null } : null
}

/** Checks that the records are exactly one batch of magic 2. Clients of old versions must not send zstd. */
export function recordsError(records: Buffer, apiVersion: number): number {
  const size = nextBatch(records, 0)
  if (size === CORRUPT_BATCH) return ErrorCode.CORRUPT_MESSAGE
  if (size <= 0 || batchMagic(records, 0) !== 2) return ErrorCode.INVALID_RECORD
  if (apiVersion < ZSTD_SINCE && batchCodec(records, 0) === CompressionCodec.ZSTD) {
    return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE
  }
  const second = nextBatch(records, size)
  if (second === CORRUPT_BATCH) return ErrorCode.CORRUPT_MESSAGE
  return second > 0 ? ErrorCode.INVALID_RECORD : ErrorCode.NONE
}

function isReadable(records: Buffer): boolean {
  return nextBatch(records, 0) > 0 && batchMagic(records, 0) === 2
}

/** Kafka adds the header size to the length in 32-bit arithmetic, and fails on overflow. */
function overflows(records: Buffer, size: number): boolean {
  return size === NO_BATCH && records.length > MIN_HEADER_BYTES && batchLength(records, 0) > MAX_INT32 - LOG_OVERHEAD
}

function describeCorruption(records: Buffer): string {
  const length = batchLength(records, 0)
  return length < MIN_MESSAGE_BYTES
    ? `Record size ${length} is less than the minimum record overhead (${MIN_MESSAGE_BYTES})`
    : `Invalid magic found in record: ${batchMagic(records, 0)}`
}
