/**
 * Validates a batch's records like Kafka's `LogValidator`. The summary is all that a log needs to append or reject the
 * batch. Rules and summary are small, so a worker thread can do the validation.
 */

import { CompressionCodec } from '../compression/codec.ts'
import { ErrorCode } from '../generated/errors.ts'
import { batchBaseOffset, batchCodec, isControlBatch, isLogAppendTime, NO_TIMESTAMP } from './batch.ts'
import { type BatchLimits, produceLimits, READ_LIMITS } from './batch-limits.ts'
import { type Compression, recompress } from './recompress.ts'
import { RecordCursor } from './record-cursor.ts'

/** A log's validation rules. */
export interface SummaryRules {
  /** `topic-partition`, for error messages. */
  readonly partitionLabel: string
  readonly fromClient: boolean
  readonly needsKeys: boolean
  /** True for CreateTime, where producer timestamps must be within the limits around `nowMs`. */
  readonly createTime: boolean
  readonly nowMs: number
  readonly timestampBeforeMaxMs: number
  readonly timestampAfterMaxMs: number
  /** `max.decompressed.message.bytes`: the size of one record in a compressed batch. */
  readonly maxRecordBytes: number
  /** null: the log keeps the codec of the producer. */
  readonly compression: Compression | null
}

/** The reason why a log must reject a batch. */
export interface RecordFault {
  readonly errorCode: number
  readonly errorMessage: string
  readonly recordErrors: readonly RecordError[]
}

interface RecordError {
  readonly batchIndex: number
  readonly message: string
}

export type RecordSummary =
  | { readonly fault: RecordFault }
  | {
      readonly fault: null
      /** In ms. -1 if no record has one. */
      readonly maxTimestamp: number
      /** Each offset is one higher than the previous one. */
      readonly isConsecutive: boolean
      /** See `RecordCursor.work`. */
      readonly work: number
      /** The batch with the codec of the rules. null if it has that codec already. */
      readonly recompressed: Uint8Array | null
    }

/** Validates batches off the event loop. */
export interface RecordSummarizer {
  /** True if the batch is large enough to offload. */
  wants(batch: Buffer): boolean
  /** Copies the batch before returning. Resolves to null if no worker could process it. */
  summarize(batch: Buffer, rules: SummaryRules): Promise<RecordSummary | null>
}

/** The maximum number of bad records in a fault. A batch may have millions. */
const MAX_RECORD_ERRORS = 1000

const cursor = new RecordCursor({ borrows: true })

/**
 * Reads all records of the batch at the start of `batch`, whose header must be complete. If they exceed the limits,
 * the fault is MESSAGE_TOO_LARGE. After this error a producer splits the batch.
 */
// oxlint-disable-next-line complexity -- The loop runs for every produced record, so its checks stay inline.
export function summarizeRecords(
  batch: Buffer,
  rules: SummaryRules,
  limits: BatchLimits = rules.fromClient ? produceLimits(batch.length, rules.maxRecordBytes) : READ_LIMITS,
): RecordSummary {
  if (!cursor.open(batch, 0, limits)) return cursorFault(ErrorCode.UNKNOWN_SERVER_ERROR)
  const { createTime } = rules
  const needsKeys = rules.needsKeys && !isControlBatch(batch, 0)
  const { earliest, latest } = timestampLimits(rules)
  const claimsLogAppendTime = rules.fromClient && isLogAppendTime(batch, 0)
  const compressed = batchCodec(batch, 0) !== CompressionCodec.NONE
  const { maxRecordBytes } = rules
  const mayBeTooLarge = compressed && cursor.bytes.length > maxRecordBytes
  const errors: RecordError[] = []
  let invalidCount = 0
  let hasInvalidTimestamp = false
  let maxTimestamp = NO_TIMESTAMP
  let isConsecutive = true
  let expectedOffset = batchBaseOffset(batch, 0)
  while (cursor.next()) {
    const { timestamp } = cursor
    if (mayBeTooLarge && cursor.recordLength > maxRecordBytes) {
      const message = `The record has ${cursor.recordLength} bytes after decompression, but max.decompressed.message.bytes is ${maxRecordBytes}`
      return faultSummary(ErrorCode.INVALID_RECORD, message, [{ batchIndex: cursor.recordsRead - 1, message }])
    }
    if (needsKeys && cursor.keyLength < 0) {
      if (++invalidCount <= MAX_RECORD_ERRORS) {
        addRecordError(
          errors,
          `Compacted topic cannot accept message without key in topic partition ${rules.partitionLabel}`,
        )
      }
    } else if (createTime && timestamp !== NO_TIMESTAMP) {
      if (timestamp < earliest || timestamp > latest) {
        hasInvalidTimestamp = true
        if (++invalidCount <= MAX_RECORD_ERRORS) addRecordError(errors, timestampOutOfRangeMessage(rules))
      }
    } else if (claimsLogAppendTime) {
      hasInvalidTimestamp = true
      if (++invalidCount <= MAX_RECORD_ERRORS) addRecordError(errors, invalidTimestampTypeMessage(compressed))
    }
    if (timestamp > maxTimestamp) maxTimestamp = timestamp
    if (cursor.offset !== expectedOffset) isConsecutive = false
    expectedOffset++
  }
  if (cursor.error !== null) return cursorFault(ErrorCode.INVALID_RECORD)
  if (invalidCount > 0) return invalidRecordsFault(errors, invalidCount, hasInvalidTimestamp)
  const recompressed = needsRecompression(batch, rules.compression) ? recompress(batch, rules.compression!) : null
  return { fault: null, maxTimestamp, isConsecutive, work: cursor.work, recompressed }
}

/** True if a log with this compression must write the batch again. Transaction markers are never compressed. */
export function needsRecompression(batch: Buffer, compression: Compression | null): boolean {
  if (compression === null) return false
  const codec = batchCodec(batch, 0)
  return codec !== compression.codec && !(codec === CompressionCodec.NONE && isControlBatch(batch, 0))
}

/** A response carries a message only with a record error, so both are set to tell the producer about the limit. */
function cursorFault(errorCode: number): RecordSummary {
  const message = cursor.error!
  const recordErrors = [{ batchIndex: cursor.recordsRead, message }]
  if (cursor.tooLarge) return faultSummary(ErrorCode.MESSAGE_TOO_LARGE, message, recordErrors)
  return faultSummary(errorCode, message, cursor.hasTooManyHeaders ? recordErrors : [])
}

function faultSummary(
  errorCode: number,
  errorMessage: string,
  recordErrors: readonly RecordError[] = [],
): RecordSummary {
  return { fault: { errorCode, errorMessage, recordErrors } }
}

function addRecordError(errors: RecordError[], message: string): void {
  errors.push({ batchIndex: cursor.recordsRead - 1, message })
}

function invalidRecordsFault(
  errors: readonly RecordError[],
  count: number,
  hasInvalidTimestamp: boolean,
): RecordSummary {
  if (hasInvalidTimestamp) {
    return faultSummary(
      ErrorCode.INVALID_TIMESTAMP,
      'One or more records have been rejected due to invalid timestamp',
      errors,
    )
  }
  const shown = errors
    .slice(0, 3)
    .map((error) => `RecordError(batchIndex=${error.batchIndex}, message='${error.message}')`)
  return faultSummary(
    ErrorCode.INVALID_RECORD,
    `One or more records have been rejected due to ${count} record errors in total, and only showing the first three errors at most: [${shown.join(', ')}]`,
    errors,
  )
}

function timestampLimits(rules: SummaryRules): { readonly earliest: number; readonly latest: number } {
  const unlimited = Math.min(rules.timestampBeforeMaxMs, rules.timestampAfterMaxMs) >= 2 ** 63
  // Without limits, even the smallest timestamps are accepted, because Kafka's difference overflows.
  const earliest = unlimited ? Number.NEGATIVE_INFINITY : rules.nowMs - rules.timestampBeforeMaxMs
  return { earliest, latest: rules.nowMs + rules.timestampAfterMaxMs }
}

function timestampOutOfRangeMessage(rules: SummaryRules): string {
  const now = BigInt(rules.nowMs)
  const earliest = BigInt.asIntN(64, now - int64(rules.timestampBeforeMaxMs))
  const latest = BigInt.asIntN(64, now + int64(rules.timestampAfterMaxMs))
  return `Timestamp ${cursor.timestampExact} of message with offset ${cursor.offset} is out of range. The timestamp should be within [${earliest}, ${latest}]`
}

/**
 * The error if the batch claims to have a broker's timestamp. Kafka's text contains the class of the record, which
 * depends on the codec.
 */
function invalidTimestampTypeMessage(compressed: boolean): string {
  const { offset, timestampExact, keyLength, valueLength } = cursor
  const [kind, nullSize] = compressed ? ['PartialDefaultRecord', -1] : ['DefaultRecord', 0]
  const [key, value] = [Math.max(keyLength, nullSize), Math.max(valueLength, nullSize)]
  const record = `${kind}(offset=${offset}, timestamp=${timestampExact}, key=${key} bytes, value=${value} bytes)`
  return `Invalid timestamp type in message ${record}. Producer should not set timestamp type to LogAppendTime.`
}

/** The exact value of a setting, as in Kafka: a number cannot hold 2^63-1. */
function int64(setting: number): bigint {
  return setting >= 2 ** 63 ? 2n ** 63n - 1n : BigInt(Math.trunc(setting))
}
