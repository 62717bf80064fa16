/**
 * Reads messages of magic 0 and 1, which exist in logs and clients from before Kafka 0.11. An uncompressed message is a
 * batch with one record. A compressed message contains a message set of the same magic.
 */
import { CompressionCodec, CompressionError } from '../compression/codec.ts'
import { decompress, MAX_DECOMPRESSED_BYTES } from '../compression/index.ts'
import {
  batchBaseOffset,
  batchBaseOffsetExact,
  batchLength,
  batchMagic,
  batchSizeInBytes,
  CODEC_MASK,
  isCrcValid,
  LOG_APPEND_TIME_FLAG,
  LOG_OVERHEAD,
  MIN_MESSAGE_LENGTH_V0,
  MIN_MESSAGE_LENGTH_V1,
  NO_TIMESTAMP,
  readInt64,
  readInt64Exact,
} from './batch.ts'
import { MAX_LEGACY_RECORDS } from './batch-limits.ts'

const ATTRIBUTES_OFFSET = 17
const TIMESTAMP_OFFSET = 18
/** The position of the key's length, by magic. */
const KEY_SIZE_OFFSET: readonly [number, number] = [18, 26]

/** One message. Key and value are views of the input. */
export interface LegacyRecord {
  readonly offset: number
  readonly offsetExact: bigint
  /** In ms. -1 in magic 0. */
  readonly timestamp: number
  readonly timestampExact: bigint
  readonly key: Buffer | null
  readonly value: Buffer | null
  /** The stored CRC of the message itself, inner or not, and whether it is valid. */
  readonly crc: number
  readonly crcValid: boolean
}

/** The error of a message, or its records. */
export type LegacyResult =
  | { readonly error: string; readonly records: null }
  | { readonly error: null; readonly records: readonly LegacyRecord[] }

/** The stored CRC as an unsigned number. Magic 0 and 1. */
export function messageCrc(buffer: Buffer, position: number): number {
  return buffer.readUInt32BE(position + LOG_OVERHEAD)
}

export function messageCodec(buffer: Buffer, position: number): CompressionCodec {
  return ((buffer[position + ATTRIBUTES_OFFSET] as number) & CODEC_MASK) as CompressionCodec
}

/** The stored timestamp in ms. -1 in magic 0. */
export function messageTimestamp(buffer: Buffer, position: number): number {
  return batchMagic(buffer, position) === 0 ? NO_TIMESTAMP : readInt64(buffer, position + TIMESTAMP_OFFSET)
}

/** Like `messageTimestamp`, as a bigint. */
export function messageTimestampExact(buffer: Buffer, position: number): bigint {
  return batchMagic(buffer, position) === 0 ? BigInt(NO_TIMESTAMP) : readInt64Exact(buffer, position + TIMESTAMP_OFFSET)
}

export function isMessageLogAppendTime(buffer: Buffer, position: number): boolean {
  return (
    batchMagic(buffer, position) === 1 &&
    ((buffer[position + ATTRIBUTES_OFFSET] as number) & LOG_APPEND_TIME_FLAG) !== 0
  )
}

/**
 * Reads the records of the message of magic 0 or 1 at `position`. Check its size with `batchError` first. In magic 0
 * the offsets of inner messages are absolute. In magic 1 they are relative to the first one, and the outer message has
 * the offset of the last one.
 */
export function readLegacyRecords(
  buffer: Buffer,
  position: number,
  maxDecompressed: number = MAX_DECOMPRESSED_BYTES,
): LegacyResult {
  const end = position + batchSizeInBytes(buffer, position)
  const outer = readMessage(buffer, position, end, 0n, false)
  if (typeof outer === 'string') return errorResult(outer)
  const codec = messageCodec(buffer, position)
  if (codec === CompressionCodec.NONE) return { error: null, records: [outer] }
  const magic = batchMagic(buffer, position)
  if (outer.value === null) return errorResult(`Found invalid compressed record set with null value (magic = ${magic})`)
  if (codec >= CompressionCodec.ZSTD) return errorResult(`Compression type ${codec} is not valid for magic ${magic}`)
  let bytes: Buffer
  try {
    bytes = decompress(codec, outer.value, maxDecompressed, magic)
  } catch (error) {
    if (!(error instanceof CompressionError)) throw error
    return errorResult(error.message)
  }
  return readWrapped(bytes, magic, outer, isMessageLogAppendTime(buffer, position))
}

function readWrapped(bytes: Buffer, magic: number, outer: LegacyRecord, appendTime: boolean): LegacyResult {
  const minLength = magic === 0 ? MIN_MESSAGE_LENGTH_V0 : MIN_MESSAGE_LENGTH_V1
  const records: LegacyRecord[] = []
  let position = 0
  // Ignore an incomplete last message, like Kafka.
  while (bytes.length - position >= LOG_OVERHEAD) {
    const length = batchLength(bytes, position)
    if (length < minLength) {
      return errorResult(`Record size ${length} is less than the minimum record overhead (${minLength})`)
    }
    const end = position + LOG_OVERHEAD + length
    if (end > bytes.length) break
    if (batchMagic(bytes, position) !== magic) {
      return errorResult(`Inner magic ${batchMagic(bytes, position)} does not match outer magic ${magic}`)
    }
    if (messageCodec(bytes, position) !== CompressionCodec.NONE) {
      return errorResult('Inner messages must not be compressed')
    }
    const record = readMessage(bytes, position, end, outer.timestampExact, appendTime)
    if (typeof record === 'string') return errorResult(record)
    if (records.push(record) > MAX_LEGACY_RECORDS) {
      return errorResult(`The message has more than ${MAX_LEGACY_RECORDS} records`)
    }
    position = end
  }
  const last = records.at(-1)
  if (last === undefined) return errorResult('Found invalid compressed record set with no inner records')
  if (magic === 0) return { error: null, records }
  // Some old clients sent 0 for the outer offset. Then the inner offsets are used unchanged.
  const base = outer.offsetExact === 0n ? 0n : outer.offsetExact - last.offsetExact
  if (base < 0n) {
    return errorResult(
      `Found invalid wrapper offset ${outer.offsetExact} below its last inner offset ${last.offsetExact}`,
    )
  }
  return { error: null, records: records.map((record) => withBaseOffset(record, base)) }
}

function withBaseOffset(record: LegacyRecord, base: bigint): LegacyRecord {
  const offsetExact = base + record.offsetExact
  return { ...record, offset: Number(offsetExact), offsetExact }
}

function readMessage(
  buffer: Buffer,
  position: number,
  end: number,
  appendTimestamp: bigint,
  appendTime: boolean,
): LegacyRecord | string {
  const magic = batchMagic(buffer, position)
  const keyAt = position + KEY_SIZE_OFFSET[magic as 0 | 1] + 4
  if (keyAt > end) return 'Message ends before its key'
  const keyLength = buffer.readInt32BE(keyAt - 4)
  const keyEnd = keyAt + Math.max(0, keyLength)
  if (keyEnd + 4 > end) return `Key of ${keyLength} bytes is longer than the message`
  const valueLength = buffer.readInt32BE(keyEnd)
  const valueEnd = keyEnd + 4 + Math.max(0, valueLength)
  if (valueEnd > end) return `Value of ${valueLength} bytes is longer than the message`
  const timestampExact = appendTime ? appendTimestamp : messageTimestampExact(buffer, position)
  return {
    offset: batchBaseOffset(buffer, position),
    offsetExact: batchBaseOffsetExact(buffer, position),
    timestamp: Number(timestampExact),
    timestampExact,
    key: keyLength < 0 ? null : buffer.subarray(keyAt, keyEnd),
    value: valueLength < 0 ? null : buffer.subarray(keyEnd + 4, valueEnd),
    crc: messageCrc(buffer, position),
    crcValid: isCrcValid(buffer, position, end - position),
  }
}

function errorResult(error: string): LegacyResult {
  return { error, records: null }
}
