/**
 * Validates a producer's batch like Kafka's LogValidator, and sets its timestamp type, maximum timestamp and codec.
 * Validation is synchronous and allocates nothing per record. All logs of a thread share one validator, whose fields
 * hold the latest result.
 */
import { crc32c } from '@ottla/base'
import {
  BATCH_HEADER_SIZE,
  batchBaseOffset,
  batchBaseSequence,
  batchCodec,
  batchCrc,
  batchError,
  batchLastOffsetDelta,
  batchMagic,
  batchMaxTimestamp,
  batchProducerIdExact,
  batchRecordCount,
  CORRUPT_BATCH,
  type Compression,
  CompressionCodec,
  CRC_START,
  ErrorCode,
  hasProducerId,
  isControlBatch,
  isLogAppendTime,
  LOG_APPEND_TIME_FLAG,
  NO_TIMESTAMP,
  needsRecompression,
  nextBatch,
  type RecordSummary,
  recompress,
  type SummaryRules,
  summarizeRecords,
} from '@ottla/protocol'
import { writeSaturatedInt64 } from '../segment/int64.ts'
import type { LogConfig, RecordError } from '../types.ts'

const NO_RECORD_ERRORS: readonly RecordError[] = []
const ATTRIBUTES_OFFSET = 21
const MAX_TIMESTAMP_OFFSET = 35
const CRC_OFFSET = 17
/** Attribute bits that Kafka knows; it drops the others whenever it rewrites the field. */
const KNOWN_ATTRIBUTES = 0x7f

const CODEC_BY_NAME: Readonly<Record<Exclude<LogConfig['compressionType'], 'producer'>, CompressionCodec>> = {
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

  /**
   * Validates and prepares the single batch in `records`. On failure, sets `errorCode` and returns false.
   * `partitionName` is only used in error messages. For `summary`, see `AppendOptions`.
   */
  validate(
    records: Buffer,
    fromClient: boolean,
    config: LogConfig,
    nowMs: number,
    partitionName: string,
    summary?: RecordSummary,
  ): boolean {
    this.errorCode = ErrorCode.NONE
    this.errorMessage = null
    this.recordErrors = NO_RECORD_ERRORS
    this.bytes = records
    this.rebuilt = false
    if (!this.#checkFrame(records, fromClient, config, partitionName)) return false
    if (fromClient && !this.#checkHeader(records)) return false
    const recordSummary = summary ?? summarizeRecords(records, summaryRules(config, partitionName, fromClient, nowMs))
    if (recordSummary.fault !== null) {
      this.recordErrors = recordSummary.fault.recordErrors
      return this.#fail(recordSummary.fault.errorCode, recordSummary.fault.errorMessage)
    }
    this.maxTimestamp = recordSummary.maxTimestamp
    const compression = compressionOf(config)
    if (needsRecompression(records, compression)) {
      this.#useRecompressed(records, recordSummary.recompressed, compression!, config, nowMs)
      return this.size <= config.maxMessageBytes || this.#tooLarge(this.size, config, partitionName)
    }
    // If a compressed batch is stored unchanged, its offsets must be consecutive. Kafka tries to rewrite such a batch,
    // but has not read its keys and values at this point, and fails.
    if (batchCodec(records, 0) !== CompressionCodec.NONE && !recordSummary.isConsecutive) {
      return this.#fail(
        ErrorCode.UNKNOWN_SERVER_ERROR,
        `Offsets of a compressed batch are not consecutive in ${partitionName}`,
      )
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

  #tooLarge(size: number, config: LogConfig, partitionName: string): false {
    return this.#fail(
      ErrorCode.MESSAGE_TOO_LARGE,
      `The record batch size in the append to ${partitionName} is ${size} bytes which exceeds the maximum configured value of ${config.maxMessageBytes}.`,
    )
  }

  /** Checks that there is one complete batch of magic 2 with a valid size and CRC. */
  #checkFrame(records: Buffer, fromClient: boolean, config: LogConfig, partitionName: string): boolean {
    const size = nextBatch(records, 0)
    if (size === CORRUPT_BATCH) {
      return this.#fail(ErrorCode.CORRUPT_MESSAGE, `Invalid batch length or magic in ${partitionName}.`)
    }
    if (size <= 0) {
      return this.#fail(ErrorCode.INVALID_RECORD, 'Produce requests must have at least one record batch per partition')
    }
    if (batchMagic(records, 0) !== 2) {
      return this.#fail(
        ErrorCode.INVALID_RECORD,
        'Produce requests are only allowed to contain record batches with magic version 2',
      )
    }
    const second = nextBatch(records, size)
    if (second === CORRUPT_BATCH) {
      return this.#fail(ErrorCode.CORRUPT_MESSAGE, `Invalid batch length or magic in ${partitionName}.`)
    }
    if (second > 0) {
      return this.#fail(
        ErrorCode.INVALID_RECORD,
        'Produce requests must contain exactly one record batch per partition',
      )
    }
    if (size < BATCH_HEADER_SIZE) {
      return this.#fail(
        ErrorCode.CORRUPT_MESSAGE,
        `Record batch of ${size} bytes is smaller than its header in ${partitionName}.`,
      )
    }
    const baseOffset = batchBaseOffset(records, 0)
    if (fromClient && baseOffset !== 0) {
      return this.#fail(
        ErrorCode.INVALID_RECORD,
        `The baseOffset of the record batch in the append to ${partitionName} should be 0, but it is ${baseOffset}`,
      )
    }
    if (size > config.maxMessageBytes) return this.#tooLarge(size, config, partitionName)
    if (batchError(records, 0, size) !== null) {
      return this.#fail(
        ErrorCode.CORRUPT_MESSAGE,
        `Record is corrupt (stored crc = ${batchCrc(records, 0)}) in topic partition ${partitionName}.`,
      )
    }
    this.size = size
    return true
  }

  /** These checks apply only to batches from clients. */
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
    if (isControlBatch(records, 0)) {
      return this.#fail(ErrorCode.INVALID_RECORD, 'Clients are not allowed to write control records')
    }
    const sequence = batchBaseSequence(records, 0)
    if (hasProducerId(records, 0) && sequence < 0) {
      return this.#fail(
        ErrorCode.INVALID_RECORD,
        `Invalid sequence number ${sequence} in record batch with producerId ${batchProducerIdExact(records, 0)}`,
      )
    }
    return true
  }

  /** Reuses the recompressed batch from the summary, unless the topic's codec has changed since. */
  #useRecompressed(
    records: Buffer,
    recompressed: Uint8Array | null,
    compression: Compression,
    config: LogConfig,
    nowMs: number,
  ): void {
    const bytes = recompressed && Buffer.from(recompressed.buffer, recompressed.byteOffset, recompressed.length)
    this.bytes = bytes !== null && batchCodec(bytes, 0) === compression.codec ? bytes : recompress(records, compression)
    this.size = this.bytes.length
    this.rebuilt = true
    if (config.timestampType !== 'LogAppendTime') return
    this.maxTimestamp = nowMs
    setTimestamps(this.bytes, true, nowMs)
  }
}

/** The record validation rules for this configuration at the time `nowMs`. */
export function summaryRules(
  config: LogConfig,
  partitionName: string,
  fromClient: boolean,
  nowMs: number,
): SummaryRules {
  const { cleanupCompact: needsKeys, timestampBeforeMaxMs, timestampAfterMaxMs, maxRecordBytes } = config
  const createTime = config.timestampType === 'CreateTime'
  return {
    partitionLabel: partitionName,
    fromClient,
    needsKeys,
    createTime,
    nowMs,
    timestampBeforeMaxMs,
    timestampAfterMaxMs,
    maxRecordBytes,
    compression: compressionOf(config),
  }
}

/** null if the log keeps the codec of the producer. */
function compressionOf(config: LogConfig): Compression | null {
  const type = config.compressionType
  if (type === 'producer') return null
  const level =
    type === 'gzip'
      ? config.compressionGzipLevel
      : type === 'lz4'
        ? config.compressionLz4Level
        : config.compressionZstdLevel
  return { codec: CODEC_BY_NAME[type], level }
}

/**
 * Sets timestamp type and largest timestamp as the topic requires. Computes the CRC again only if something changes.
 */
function setTimestamps(batch: Buffer, logAppendTime: boolean, maxTimestamp: number): void {
  if (isLogAppendTime(batch, 0) === logAppendTime && batchMaxTimestamp(batch, 0) === maxTimestamp) return
  const flags = batch.readInt16BE(ATTRIBUTES_OFFSET) & KNOWN_ATTRIBUTES & ~LOG_APPEND_TIME_FLAG
  batch.writeInt16BE(flags | (logAppendTime ? LOG_APPEND_TIME_FLAG : 0), ATTRIBUTES_OFFSET)
  writeSaturatedInt64(batch, MAX_TIMESTAMP_OFFSET, maxTimestamp)
  const end = batch.readInt32BE(8) + 12
  batch.writeUInt32BE(crc32c(batch, CRC_START, end), CRC_OFFSET)
}
