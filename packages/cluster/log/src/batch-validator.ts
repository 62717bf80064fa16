/**
 * Checks a producer's batch as Kafka's leader does, and prepares it for the log: timestamp type, largest timestamp,
 * codec. It is synchronous and makes no object for each record. All logs of a thread share one validator, and its
 * fields hold the result of the last check.
 */
import { crc32c } from '@ottla/base'
import {
  BATCH_HEADER_SIZE,
  BatchBuilder,
  type BatchOptions,
  batchBaseOffset,
  batchBaseSequence,
  batchCodec,
  batchCrc,
  batchError,
  batchLastOffsetDelta,
  batchMagic,
  batchMaxTimestamp,
  batchProducerEpoch,
  batchProducerIdExact,
  batchRecordCount,
  CORRUPT_BATCH,
  CompressionCodec,
  CRC_START,
  ErrorCode,
  hasProducerId,
  isControlBatch,
  isLogAppendTime,
  isTransactional,
  LOG_APPEND_TIME_FLAG,
  NO_TIMESTAMP,
  nextBatch,
  RecordCursor,
  type RecordHeader,
  type RecordSummary,
  type SummaryRules,
  summarizeRecords,
} from '@ottla/protocol'
import { writeSaturatedInt64 } from './int64.ts'
import type { LogConfig, RecordError } from './types.ts'

const NO_RECORD_ERRORS: readonly RecordError[] = []
const ATTRIBUTES_AT = 21
const MAX_TIMESTAMP_AT = 35
const CRC_AT = 17
/** Attribute bits that Kafka knows; it drops the others whenever it rewrites the field. */
const KNOWN_ATTRIBUTES = 0x7f

const CODEC_OF: Readonly<Record<LogConfig['compressionType'], number>> = {
  producer: -1,
  uncompressed: CompressionCodec.NONE,
  gzip: CompressionCodec.GZIP,
  snappy: CompressionCodec.SNAPPY,
  lz4: CompressionCodec.LZ4,
  zstd: CompressionCodec.ZSTD,
}

export class BatchValidator {
  errorCode: number = ErrorCode.NONE
  errorMessage: string | null = null
  recordErrors: readonly RecordError[] = NO_RECORD_ERRORS
  /** The batch for the log: the original buffer with a changed header, or a new buffer. */
  bytes: Buffer = Buffer.alloc(0)
  size = 0
  /** `bytes` is a new buffer, which only the log holds. */
  rebuilt = false
  maxTimestamp: number = NO_TIMESTAMP
  readonly #cursor = new RecordCursor({ borrows: true })

  /**
   * Checks the single batch in `records` and prepares it; false with `errorCode` set. `where` is `topic-partition`, for
   * texts. For `summary` see `AppendOptions`.
   */
  validate(
    records: Buffer,
    fromClient: boolean,
    config: LogConfig,
    nowMs: number,
    where: string,
    summary?: RecordSummary,
  ): boolean {
    this.errorCode = ErrorCode.NONE
    this.errorMessage = null
    this.recordErrors = NO_RECORD_ERRORS
    this.bytes = records
    this.rebuilt = false
    if (!this.#checkFrame(records, fromClient, config, where)) return false
    if (fromClient && !this.#checkHeader(records)) return false
    const read = summary ?? summarizeRecords(records, summaryRules(config, where, fromClient, nowMs))
    if (read.fault !== null) {
      this.recordErrors = read.fault.recordErrors
      return this.#fail(read.fault.errorCode, read.fault.errorMessage)
    }
    this.maxTimestamp = read.maxTimestamp
    const source = batchCodec(records, 0)
    const configured = CODEC_OF[config.compressionType]
    let target = configured < 0 ? source : configured
    if (source === CompressionCodec.NONE && isControlBatch(records, 0)) target = CompressionCodec.NONE
    // If a compressed batch is stored unchanged, its offsets must be consecutive. Kafka wants to rewrite such a batch,
    // but has not read its keys and values at this point, and fails.
    if (source === target && source !== CompressionCodec.NONE && !read.isConsecutive) {
      return this.#fail(ErrorCode.UNKNOWN_SERVER_ERROR, `Offsets of a compressed batch are not consecutive in ${where}`)
    }
    if (source !== target) {
      this.#rebuild(records, target, config, nowMs)
      if (this.size > config.maxMessageBytes) return this.#tooLarge(this.size, config, where)
      return true
    }
    if (config.timestampType === 'LogAppendTime') this.maxTimestamp = nowMs
    setTimestamps(records, config.timestampType === 'LogAppendTime', this.maxTimestamp)
    return true
  }

  #fail(errorCode: number, message: string): false {
    this.errorCode = errorCode
    this.errorMessage = message
    return false
  }

  #tooLarge(size: number, config: LogConfig, where: string): false {
    return this.#fail(
      ErrorCode.MESSAGE_TOO_LARGE,
      `The record batch size in the append to ${where} is ${size} bytes which exceeds the maximum configured value of ${config.maxMessageBytes}.`,
    )
  }

  /** Checks that there is one complete batch of magic 2 with a valid size and CRC. */
  #checkFrame(records: Buffer, fromClient: boolean, config: LogConfig, where: string): boolean {
    const size = nextBatch(records, 0)
    if (size === CORRUPT_BATCH)
      return this.#fail(ErrorCode.CORRUPT_MESSAGE, `Invalid batch length or magic in ${where}.`)
    if (size <= 0)
      return this.#fail(ErrorCode.INVALID_RECORD, 'Produce requests must have at least one record batch per partition')
    if (batchMagic(records, 0) !== 2)
      return this.#fail(
        ErrorCode.INVALID_RECORD,
        'Produce requests are only allowed to contain record batches with magic version 2',
      )
    const second = nextBatch(records, size)
    if (second === CORRUPT_BATCH)
      return this.#fail(ErrorCode.CORRUPT_MESSAGE, `Invalid batch length or magic in ${where}.`)
    if (second > 0)
      return this.#fail(
        ErrorCode.INVALID_RECORD,
        'Produce requests must contain exactly one record batch per partition',
      )
    if (size < BATCH_HEADER_SIZE)
      return this.#fail(
        ErrorCode.CORRUPT_MESSAGE,
        `Record batch of ${size} bytes is smaller than its header in ${where}.`,
      )
    const baseOffset = batchBaseOffset(records, 0)
    if (fromClient && baseOffset !== 0) {
      return this.#fail(
        ErrorCode.INVALID_RECORD,
        `The baseOffset of the record batch in the append to ${where} should be 0, but it is ${baseOffset}`,
      )
    }
    if (size > config.maxMessageBytes) return this.#tooLarge(size, config, where)
    if (batchError(records, 0, size) !== null) {
      return this.#fail(
        ErrorCode.CORRUPT_MESSAGE,
        `Record is corrupt (stored crc = ${batchCrc(records, 0)}) in topic partition ${where}.`,
      )
    }
    this.size = size
    return true
  }

  /** Checks for batches of clients only. */
  #checkHeader(records: Buffer): boolean {
    const delta = batchLastOffsetDelta(records, 0)
    const count = batchRecordCount(records, 0)
    if (delta < 0) return this.#fail(ErrorCode.INVALID_RECORD, `Batch has an invalid offset range: [0, ${delta}]`)
    if (count <= 0) return this.#fail(ErrorCode.INVALID_RECORD, `Invalid reported count for record batch: ${count}`)
    if (count !== delta + 1) {
      return this.#fail(
        ErrorCode.INVALID_RECORD,
        `Inconsistent batch offset range [0, ${delta}] and count of records ${count}`,
      )
    }
    if (isControlBatch(records, 0))
      return this.#fail(ErrorCode.INVALID_RECORD, 'Clients are not allowed to write control records')
    const sequence = batchBaseSequence(records, 0)
    if (hasProducerId(records, 0) && sequence < 0) {
      return this.#fail(
        ErrorCode.INVALID_RECORD,
        `Invalid sequence number ${sequence} in record batch with producerId ${batchProducerIdExact(records, 0)}`,
      )
    }
    return true
  }

  /** Writes the records again, with another codec. */
  #rebuild(records: Buffer, codec: number, config: LogConfig, nowMs: number): void {
    const cursor = this.#cursor
    cursor.open(records, 0)
    const builder = new BatchBuilder(this.#rebuildOptions(records, codec, config, nowMs))
    while (cursor.next()) {
      const timestamp = Number.isSafeInteger(cursor.timestamp) ? cursor.timestamp : cursor.timestampExact
      builder.append(timestamp, cursor.key, cursor.value, headersOf(cursor))
    }
    this.bytes = builder.build()
    this.size = this.bytes.length
    this.rebuilt = true
    if (config.timestampType === 'LogAppendTime') this.maxTimestamp = nowMs
  }

  #rebuildOptions(records: Buffer, codec: number, config: LogConfig, nowMs: number): BatchOptions {
    const level =
      codec === CompressionCodec.GZIP
        ? config.compressionGzipLevel
        : codec === CompressionCodec.LZ4
          ? config.compressionLz4Level
          : config.compressionZstdLevel
    return {
      codec: codec as CompressionCodec,
      compressionLevel: level,
      producerId: batchProducerIdExact(records, 0),
      producerEpoch: batchProducerEpoch(records, 0),
      baseSequence: batchBaseSequence(records, 0),
      transactional: isTransactional(records, 0),
      control: isControlBatch(records, 0),
      initialCapacity: this.#cursor.bytes.length + BATCH_HEADER_SIZE,
      ...(config.timestampType === 'LogAppendTime' ? { logAppendTimeMs: nowMs } : {}),
    }
  }
}

/** What a log with this configuration demands of records at the time `nowMs`. */
export function summaryRules(config: LogConfig, where: string, fromClient: boolean, nowMs: number): SummaryRules {
  const { cleanupCompact: needsKeys, timestampBeforeMaxMs, timestampAfterMaxMs } = config
  const createTime = config.timestampType === 'CreateTime'
  return { where, fromClient, needsKeys, createTime, nowMs, timestampBeforeMaxMs, timestampAfterMaxMs }
}

function headersOf(cursor: RecordCursor): RecordHeader[] {
  const headers: RecordHeader[] = []
  while (cursor.nextHeader()) headers.push({ key: cursor.headerKey, value: cursor.headerValue })
  return headers
}

/**
 * Sets timestamp type and largest timestamp as the topic requires. Computes the CRC again only if something changes.
 */
function setTimestamps(batch: Buffer, logAppendTime: boolean, maxTimestamp: number): void {
  if (isLogAppendTime(batch, 0) === logAppendTime && batchMaxTimestamp(batch, 0) === maxTimestamp) return
  const flags = batch.readInt16BE(ATTRIBUTES_AT) & KNOWN_ATTRIBUTES & ~LOG_APPEND_TIME_FLAG
  batch.writeInt16BE(flags | (logAppendTime ? LOG_APPEND_TIME_FLAG : 0), ATTRIBUTES_AT)
  writeSaturatedInt64(batch, MAX_TIMESTAMP_AT, maxTimestamp)
  const end = batch.readInt32BE(8) + 12
  batch.writeUInt32BE(crc32c(batch, CRC_START, end), CRC_AT)
}
