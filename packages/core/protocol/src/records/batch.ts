/**
 * Reads the header of a record batch in place: functions over (buffer, position) that allocate nothing. They expect
 * magic 2 unless their comment says otherwise. `position` is the first byte of the batch (BaseOffset).
 */
import { crc32, crc32c } from '@ottla/base'
import type { CompressionCodec } from '../compression/codec.ts'

/** The size of BaseOffset and BatchLength in bytes. Every magic begins with these two fields. */
export const LOG_OVERHEAD = 12
/** The size of the header up to and including the magic byte. This much is needed to know the format. */
export const HEADER_SIZE_UP_TO_MAGIC = 17
/** The size of a magic 2 header in bytes. The records begin after it. */
export const BATCH_HEADER_SIZE = 61
/** BatchLength of a magic 2 batch without records. */
export const MIN_BATCH_LENGTH: number = BATCH_HEADER_SIZE - LOG_OVERHEAD
/** The CRC of magic 2 covers the batch from this position on. */
export const CRC_START = 21
/** Smallest length field of a magic 0 message (CRC, magic, attributes, two lengths). */
export const MIN_MESSAGE_LENGTH_V0 = 14
/** Smallest length field of a magic 1 message, which adds a timestamp. */
export const MIN_MESSAGE_LENGTH_V1 = 22

export const NO_PRODUCER_ID = -1
export const NO_PRODUCER_EPOCH = -1
export const NO_SEQUENCE = -1
export const NO_TIMESTAMP = -1
export const NO_LEADER_EPOCH = -1
export const MAX_SEQUENCE = 0x7fffffff

const LENGTH_OFFSET = 8
const LEADER_EPOCH_OFFSET = 12
const MAGIC_OFFSET = 16
const CRC_OFFSET = 17
const ATTRIBUTES_OFFSET = 21
const LAST_OFFSET_DELTA_OFFSET = 23
const BASE_TIMESTAMP_OFFSET = 27
const MAX_TIMESTAMP_OFFSET = 35
const PRODUCER_ID_OFFSET = 43
const PRODUCER_EPOCH_OFFSET = 51
const BASE_SEQUENCE_OFFSET = 53
const RECORD_COUNT_OFFSET = 57

export const CODEC_MASK = 0x07
export const LOG_APPEND_TIME_FLAG = 0x08
export const TRANSACTIONAL_FLAG = 0x10
export const CONTROL_FLAG = 0x20
export const DELETE_HORIZON_FLAG = 0x40

/** Reads an int64 as the nearest double. */
export function readInt64(buffer: Buffer, position: number): number {
  return buffer.readInt32BE(position) * 0x100000000 + buffer.readUInt32BE(position + 4)
}

export function readInt64Exact(buffer: Buffer, position: number): bigint {
  return (BigInt(buffer.readInt32BE(position)) << 32n) | BigInt(buffer.readUInt32BE(position + 4))
}

/** Writes a safe integer as int64. */
export function writeInt64(buffer: Buffer, position: number, value: number): void {
  const high = Math.floor(value / 0x100000000)
  buffer.writeInt32BE(high, position)
  buffer.writeUInt32BE(value - high * 0x100000000, position + 4)
}

/** Any magic. For a compressed message of magic 0 or 1, this is the offset of its last inner message. */
export function batchBaseOffset(buffer: Buffer, position: number): number {
  return readInt64(buffer, position)
}

/** Like `batchBaseOffset`, as a bigint. */
export function batchBaseOffsetExact(buffer: Buffer, position: number): bigint {
  return readInt64Exact(buffer, position)
}

/** The value of the length field: the number of bytes after it. Not checked. Any magic. */
export function batchLength(buffer: Buffer, position: number): number {
  return buffer.readInt32BE(position + LENGTH_OFFSET)
}

/** The size of the whole batch in bytes, according to its length field. Any magic. */
export function batchSizeInBytes(buffer: Buffer, position: number): number {
  return buffer.readInt32BE(position + LENGTH_OFFSET) + LOG_OVERHEAD
}

export function batchLeaderEpoch(buffer: Buffer, position: number): number {
  return buffer.readInt32BE(position + LEADER_EPOCH_OFFSET)
}

/** Valid for every magic. */
export function batchMagic(buffer: Buffer, position: number): number {
  return buffer.readInt8(position + MAGIC_OFFSET)
}

/** The stored CRC as an unsigned number. Not checked. */
export function batchCrc(buffer: Buffer, position: number): number {
  return buffer.readUInt32BE(position + CRC_OFFSET)
}

export function batchAttributes(buffer: Buffer, position: number): number {
  return buffer.readInt16BE(position + ATTRIBUTES_OFFSET)
}

/** A number from 0 to 7. Only 0 to 4 are codecs (`CompressionCodec`). */
export function batchCodec(buffer: Buffer, position: number): CompressionCodec {
  return ((buffer[position + ATTRIBUTES_OFFSET + 1] as number) & CODEC_MASK) as CompressionCodec
}

export function isLogAppendTime(buffer: Buffer, position: number): boolean {
  return ((buffer[position + ATTRIBUTES_OFFSET + 1] as number) & LOG_APPEND_TIME_FLAG) !== 0
}

export function isTransactional(buffer: Buffer, position: number): boolean {
  return ((buffer[position + ATTRIBUTES_OFFSET + 1] as number) & TRANSACTIONAL_FLAG) !== 0
}

export function isControlBatch(buffer: Buffer, position: number): boolean {
  return ((buffer[position + ATTRIBUTES_OFFSET + 1] as number) & CONTROL_FLAG) !== 0
}

export function hasDeleteHorizon(buffer: Buffer, position: number): boolean {
  return ((buffer[position + ATTRIBUTES_OFFSET + 1] as number) & DELETE_HORIZON_FLAG) !== 0
}

/** The time in ms from which compaction may remove the batch's tombstones and markers. -1 if it is not set. */
export function batchDeleteHorizonMs(buffer: Buffer, position: number): number {
  return hasDeleteHorizon(buffer, position) ? readInt64(buffer, position + BASE_TIMESTAMP_OFFSET) : NO_TIMESTAMP
}

export function batchLastOffsetDelta(buffer: Buffer, position: number): number {
  return buffer.readInt32BE(position + LAST_OFFSET_DELTA_OFFSET)
}

export function batchLastOffset(buffer: Buffer, position: number): number {
  return readInt64(buffer, position) + buffer.readInt32BE(position + LAST_OFFSET_DELTA_OFFSET)
}

/** The offset after the batch. */
export function batchNextOffset(buffer: Buffer, position: number): number {
  return batchLastOffset(buffer, position) + 1
}

/** The base of the timestamp deltas in ms, or the delete horizon if that flag is set. */
export function batchBaseTimestamp(buffer: Buffer, position: number): number {
  return readInt64(buffer, position + BASE_TIMESTAMP_OFFSET)
}

export function batchBaseTimestampExact(buffer: Buffer, position: number): bigint {
  return readInt64Exact(buffer, position + BASE_TIMESTAMP_OFFSET)
}

export function batchMaxTimestamp(buffer: Buffer, position: number): number {
  return readInt64(buffer, position + MAX_TIMESTAMP_OFFSET)
}

export function batchMaxTimestampExact(buffer: Buffer, position: number): bigint {
  return readInt64Exact(buffer, position + MAX_TIMESTAMP_OFFSET)
}

/** -1 if there is none. The nearest double: use `batchProducerIdExact` for ids above 2^53. */
export function batchProducerId(buffer: Buffer, position: number): number {
  return readInt64(buffer, position + PRODUCER_ID_OFFSET)
}

export function batchProducerIdExact(buffer: Buffer, position: number): bigint {
  return readInt64Exact(buffer, position + PRODUCER_ID_OFFSET)
}

/** True if the batch has a producer id, so it is idempotent, transactional or a marker. */
export function hasProducerId(buffer: Buffer, position: number): boolean {
  return buffer.readInt32BE(position + PRODUCER_ID_OFFSET) >= 0
}

export function batchProducerEpoch(buffer: Buffer, position: number): number {
  return buffer.readInt16BE(position + PRODUCER_EPOCH_OFFSET)
}

export function batchBaseSequence(buffer: Buffer, position: number): number {
  return buffer.readInt32BE(position + BASE_SEQUENCE_OFFSET)
}

/**
 * The sequence number of the last record. It is computed from offsets, because compaction may have removed records. -1
 * if it is not set.
 */
export function batchLastSequence(buffer: Buffer, position: number): number {
  const base = buffer.readInt32BE(position + BASE_SEQUENCE_OFFSET)
  return base === NO_SEQUENCE ? NO_SEQUENCE : incrementSequence(base, batchLastOffsetDelta(buffer, position))
}

/** The stored value. It may be negative in an invalid batch. */
export function batchRecordCount(buffer: Buffer, position: number): number {
  return buffer.readInt32BE(position + RECORD_COUNT_OFFSET)
}

/** Increments a sequence number. 0 follows 2147483647. */
export function incrementSequence(sequence: number, increment: number): number {
  if (sequence > MAX_SEQUENCE - increment) return increment - (MAX_SEQUENCE - sequence) - 1
  return sequence + increment
}

/** Decrements a sequence number. 2147483647 comes before 0. */
export function decrementSequence(sequence: number, decrement: number): number {
  if (sequence < decrement) return MAX_SEQUENCE - (decrement - sequence) + 1
  return sequence - decrement
}

/** Checks the CRC of the batch at `position` with `size` bytes. Any magic. The caller must have checked the size. */
export function isCrcValid(buffer: Buffer, position: number, size: number): boolean {
  if (batchMagic(buffer, position) >= 2) {
    return batchCrc(buffer, position) === crc32c(buffer, position + CRC_START, position + size)
  }
  return buffer.readUInt32BE(position + 12) === crc32(buffer, position + 16, position + size)
}

/** Computes the correct CRC of the batch. Magic 2. */
export function computeCrc(buffer: Buffer, position: number): number {
  return crc32c(buffer, position + CRC_START, position + batchSizeInBytes(buffer, position))
}

/**
 * Checks size and CRC of the batch or message at `position`, like Kafka's `ensureValid`. Returns the error, or null.
 * The batch must not go beyond `limit`. The CRC does not cover base offset and leader epoch.
 */
export function batchError(buffer: Buffer, position: number, limit: number = buffer.length): string | null {
  if (position + HEADER_SIZE_UP_TO_MAGIC > limit) return 'Batch ends before its magic byte'
  const magic = batchMagic(buffer, position)
  const size = batchSizeInBytes(buffer, position)
  if (magic < 0 || magic > 2) return `Invalid magic ${magic}`
  const smallest = magic === 2 ? MIN_BATCH_LENGTH : magic === 1 ? MIN_MESSAGE_LENGTH_V1 : MIN_MESSAGE_LENGTH_V0
  if (size < smallest + LOG_OVERHEAD) {
    return `Record batch is corrupted (the size ${size} is smaller than the minimum allowed overhead ${smallest + LOG_OVERHEAD})`
  }
  if (position + size > limit) return `Batch of ${size} bytes is longer than the remaining ${limit - position} bytes`
  if (!isCrcValid(buffer, position, size)) return 'Record is corrupt: its checksum does not match'
  return null
}

/** `nextBatch` found no whole batch: there are no more bytes, or the last batch is incomplete. */
export const NO_BATCH = 0
/** `nextBatch` found bytes that cannot be a batch: the length is too small, or the magic is unknown. */
export const CORRUPT_BATCH = -1

/**
 * The size of the whole batch or message at `position`, or `NO_BATCH`, or `CORRUPT_BATCH`. Any magic. It checks only
 * length and magic, like Kafka when it splits a buffer. Use `batchError` to check the batch.
 */
export function nextBatch(buffer: Buffer, position: number, limit: number = buffer.length): number {
  const remaining = limit - position
  if (remaining < LOG_OVERHEAD) return NO_BATCH
  const length = batchLength(buffer, position)
  if (length < MIN_MESSAGE_LENGTH_V0) return CORRUPT_BATCH
  if (remaining < HEADER_SIZE_UP_TO_MAGIC) return NO_BATCH
  const magic = batchMagic(buffer, position)
  if (magic < 0 || magic > 2) return CORRUPT_BATCH
  const size = length + LOG_OVERHEAD
  return remaining < size ? NO_BATCH : size
}

/** Sets the base offset in place. The CRC does not cover it. */
export function setBaseOffset(buffer: Buffer, position: number, baseOffset: number): void {
  writeInt64(buffer, position, baseOffset)
}

/** Sets the leader epoch in place. The CRC does not cover it. */
export function setLeaderEpoch(buffer: Buffer, position: number, leaderEpoch: number): void {
  buffer.writeInt32BE(leaderEpoch, position + LEADER_EPOCH_OFFSET)
}

/**
 * Changes the batch to log append time: sets bit 3 and MaxTimestamp, and computes the CRC again. The records do not
 * change.
 */
export function setLogAppendTime(buffer: Buffer, position: number, timestampMs: number): void {
  buffer.writeInt16BE(batchAttributes(buffer, position) | LOG_APPEND_TIME_FLAG, position + ATTRIBUTES_OFFSET)
  writeInt64(buffer, position + MAX_TIMESTAMP_OFFSET, timestampMs)
  buffer.writeUInt32BE(computeCrc(buffer, position), position + CRC_OFFSET)
}

/** All fields of the header except size, CRC and magic. */
export interface BatchHeader {
  readonly baseOffset: number | bigint
  readonly leaderEpoch: number
  readonly attributes: number
  readonly lastOffsetDelta: number
  readonly baseTimestamp: number | bigint
  readonly maxTimestamp: number | bigint
  readonly producerId: number | bigint
  readonly producerEpoch: number
  readonly baseSequence: number
  readonly recordCount: number
}

/**
 * Writes a magic 2 header and its CRC. The batch has `size` bytes, and its records must already be in place after the
 * header.
 */
export function writeBatchHeader(buffer: Buffer, position: number, size: number, header: BatchHeader): void {
  writeAnyInt64(buffer, position, header.baseOffset)
  buffer.writeInt32BE(size - LOG_OVERHEAD, position + LENGTH_OFFSET)
  buffer.writeInt32BE(header.leaderEpoch, position + LEADER_EPOCH_OFFSET)
  buffer.writeInt8(2, position + MAGIC_OFFSET)
  buffer.writeInt16BE(header.attributes, position + ATTRIBUTES_OFFSET)
  buffer.writeInt32BE(header.lastOffsetDelta, position + LAST_OFFSET_DELTA_OFFSET)
  writeAnyInt64(buffer, position + BASE_TIMESTAMP_OFFSET, header.baseTimestamp)
  writeAnyInt64(buffer, position + MAX_TIMESTAMP_OFFSET, header.maxTimestamp)
  writeAnyInt64(buffer, position + PRODUCER_ID_OFFSET, header.producerId)
  buffer.writeInt16BE(header.producerEpoch, position + PRODUCER_EPOCH_OFFSET)
  buffer.writeInt32BE(header.baseSequence, position + BASE_SEQUENCE_OFFSET)
  buffer.writeInt32BE(header.recordCount, position + RECORD_COUNT_OFFSET)
  buffer.writeUInt32BE(crc32c(buffer, position + CRC_START, position + size), position + CRC_OFFSET)
}

/** 2^63 is written as 2^63-1, because 2^63-1 becomes 2^63 when a request is read into numbers. */
function writeAnyInt64(buffer: Buffer, position: number, value: number | bigint): void {
  if (typeof value === 'bigint') buffer.writeBigInt64BE(value, position)
  else if (value === 2 ** 63) buffer.writeBigInt64BE(2n ** 63n - 1n, position)
  else writeInt64(buffer, position, value)
}

/** Checks a batch from another cluster: its offsets must be safe integers and fit a segment's index. */
export function hasPossibleOffsets(buffer: Buffer, position: number): boolean {
  return batchNextOffset(buffer, position) <= 2 ** 52 && batchLastOffsetDelta(buffer, position) < 2 ** 30
}
