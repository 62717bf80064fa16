/**
 * Reads the records of a magic 2 batch one by one without creating an object for each. Create one cursor and reuse it
 * for all batches. It checks every length against the remaining bytes, like Kafka's iterator. It never throws: errors
 * are in `error`. All code that opens a batch uses it, so the limits of `batch-limits.ts` hold for every reader.
 *
 *     if (!cursor.open(buffer, position)) return cursor.error
 *     while (cursor.next()) use(cursor.offset, cursor.key)
 *     if (cursor.error !== null) return cursor.error
 */
import { type ByteCursor, readVarint, readVarlong, readVarlongExact, zigzagDecode } from '@ottla/base'
import { CompressionCodec, CompressionError } from '../compression/codec.ts'
import { decompress } from '../compression/index.ts'
import {
  BATCH_HEADER_SIZE,
  batchBaseOffset,
  batchBaseOffsetExact,
  batchBaseSequence,
  batchBaseTimestamp,
  batchBaseTimestampExact,
  batchCodec,
  batchMaxTimestamp,
  batchMaxTimestampExact,
  batchRecordCount,
  batchSizeInBytes,
  incrementSequence,
  isLogAppendTime,
  NO_SEQUENCE,
} from './batch.ts'
import { type BatchLimits, MAX_RECORD_HEADERS, OBJECT_WORK_BYTES, READ_LIMITS } from './batch-limits.ts'

const EMPTY: Buffer = Buffer.alloc(0)
/** Node's internal Buffer class, which creates views faster than `Buffer.from`. */
const BufferView = Reflect.get(Buffer, Symbol.species) as new (
  memory: ArrayBufferLike,
  byteOffset: number,
  length: number,
) => Buffer
/** Below this value, a double holds the sum of base timestamp and delta exactly. */
const MAX_SAFE_TIMESTAMP = 2 ** 52

export class RecordCursor {
  /** The error of the batch, or null. Kafka reports it as CORRUPT_MESSAGE or INVALID_RECORD. */
  error: string | null = null
  /** True if the error is that the batch exceeds its `BatchLimits`. The batch itself may be valid. */
  tooLarge = false
  /** True if the error is that a record has more than `MAX_RECORD_HEADERS` headers. */
  hasTooManyHeaders = false
  /** The buffer for the positions below: the batch's own buffer, or the decompressed bytes. */
  bytes: Buffer = EMPTY
  /** The number of records in the header. */
  recordCount = 0
  /** The number of records read so far. The index of the current record is one less. */
  recordsRead = 0

  offset = 0
  offsetDelta = 0
  /** In ms, as the nearest double. With log append time this is the batch's MaxTimestamp. */
  timestamp = 0
  /** -1 if the batch has none. */
  sequence = -1
  keyStart = 0
  /** -1 for null. */
  keyLength = -1
  valueStart = 0
  /** -1 for null. */
  valueLength = -1
  headerCount = 0
  /** The position of the first byte of the record (its length field) and the position after its last byte. */
  recordStart = 0
  recordEnd = 0

  headerKeyStart = 0
  headerKeyLength = 0
  headerValueStart = 0
  /** -1 for null. */
  headerValueLength = -1

  private readonly cursor: ByteCursor = { position: 0 }
  /** The ArrayBuffer behind `bytes`, cached on first use. */
  private memory: ArrayBufferLike | null = null
  private memoryOffset = 0
  private limit = 0
  private baseOffset = 0
  private baseTimestamp = 0
  private baseSequence = -1
  private isBaseTimestampSafe = true
  /** True if the batch's time replaces the timestamps of the records. */
  private usesLogAppendTime = false
  private maxTimestamp = 0
  private batchBuffer: Buffer = EMPTY
  private batchPosition = 0
  private timestampDelta = 0
  private timestampDeltaStart = 0
  private headersStart = 0
  private headersRead = 0
  private maxObjects = 0
  /** The total header count of the records read so far. */
  private totalHeaders = 0
  /** The smaller of the record count and the object limit, so that `next` needs only one check. */
  private maxRecords = 0
  private uncompressedBytes = 0
  private readonly borrows: boolean

  /**
   * With `borrows`, the records of a compressed batch are valid only until this thread decompresses anything else. That
   * is faster.
   */
  constructor(options: { readonly borrows?: boolean } = {}) {
    this.borrows = options.borrows ?? false
  }

  /**
   * Starts with the batch at `position`. Check the batch with `batchError` first. Returns false if it cannot be
   * decompressed within the limits, or if the number of records is impossible.
   */
  open(buffer: Buffer, position: number, limits: BatchLimits = READ_LIMITS): boolean {
    this.error = null
    this.tooLarge = false
    this.hasTooManyHeaders = false
    this.recordsRead = 0
    this.totalHeaders = 0
    this.uncompressedBytes = 0
    this.maxObjects = limits.objects
    this.batchBuffer = buffer
    this.batchPosition = position
    this.baseOffset = batchBaseOffset(buffer, position)
    this.baseTimestamp = batchBaseTimestamp(buffer, position)
    this.isBaseTimestampSafe = this.baseTimestamp < MAX_SAFE_TIMESTAMP && this.baseTimestamp > -MAX_SAFE_TIMESTAMP
    this.baseSequence = batchBaseSequence(buffer, position)
    this.usesLogAppendTime = isLogAppendTime(buffer, position)
    this.maxTimestamp = batchMaxTimestamp(buffer, position)
    this.recordCount = batchRecordCount(buffer, position)
    this.maxRecords = Math.min(this.recordCount, limits.objects) | 0
    if (this.recordCount < 0) return this.fail(`Found invalid record count ${this.recordCount} in magic v2 batch`)
    const end = position + batchSizeInBytes(buffer, position)
    const codec = batchCodec(buffer, position)
    if (codec === CompressionCodec.NONE) return this.start(buffer, position + BATCH_HEADER_SIZE, end)
    // A batch that compaction emptied keeps the codec in its attributes, but has no bytes to decompress.
    if (this.recordCount === 0) return this.start(EMPTY, 0, 0)
    try {
      const bytes = decompress(codec, buffer.subarray(position + BATCH_HEADER_SIZE, end), limits.bytes, 2, this.borrows)
      return this.start(bytes, 0, bytes.length)
    } catch (error) {
      if (!(error instanceof CompressionError)) throw error
      // The decompressed size of a corrupt batch is unknown, so charge the limit.
      this.uncompressedBytes = limits.bytes
      this.tooLarge = error.tooLarge
      return this.fail(
        error.tooLarge ? `The batch has more than ${limits.bytes} bytes after decompression` : error.message,
      )
    }
  }

  /** Moves to the next record. Returns false after the last one or after an error, which is then in `error`. */
  next(): boolean {
    if (this.error !== null) return false
    if (this.recordsRead >= this.maxRecords) {
      if (this.recordsRead < this.recordCount) return this.tooManyObjects()
      if (this.cursor.position !== this.limit) {
        this.fail('Incorrect declared batch size, records still remaining in file')
      }
      return false
    }
    if (!this.readShortRecord() && !this.readAnyRecord()) return false
    if (this.headerCount !== 0 && !this.countHeaders()) return false
    const { offsetDelta, timestampDelta } = this
    this.recordsRead++
    this.offset = this.baseOffset + offsetDelta
    if (this.usesLogAppendTime) {
      this.timestamp = this.maxTimestamp
    } else if (
      this.isBaseTimestampSafe &&
      timestampDelta < MAX_SAFE_TIMESTAMP &&
      timestampDelta > -MAX_SAFE_TIMESTAMP
    ) {
      this.timestamp = this.baseTimestamp + timestampDelta
    } else {
      this.timestamp = Number(this.timestampExact)
    }
    this.sequence = this.baseSequence < 0 ? NO_SEQUENCE : incrementSequence(this.baseSequence, offsetDelta)
    return true
  }

  /** Releases the batch, whose decompressed bytes may be large. */
  close(): void {
    this.batchBuffer = EMPTY
    this.recordCount = 0
    this.maxRecords = 0
    this.start(EMPTY, 0, 0)
  }

  /** The cost of this batch so far, in `LoopBudget` bytes. */
  get work(): number {
    return this.uncompressedBytes + OBJECT_WORK_BYTES * (this.recordsRead + this.totalHeaders)
  }

  /** A view of the current record's key, or null. */
  get key(): Buffer | null {
    return this.keyLength < 0 ? null : this.view(this.keyStart, this.keyLength)
  }

  /** A view of the current record's value. null for a tombstone. */
  get value(): Buffer | null {
    return this.valueLength < 0 ? null : this.view(this.valueStart, this.valueLength)
  }

  /** The size of the current record without its length field, in bytes. */
  get recordLength(): number {
    return this.recordEnd - this.timestampDeltaStart + 1
  }

  get offsetExact(): bigint {
    return batchBaseOffsetExact(this.batchBuffer, this.batchPosition) + BigInt(this.offsetDelta)
  }

  /** The exact timestamp. An overflow wraps as in Java. */
  get timestampExact(): bigint {
    const { batchBuffer, batchPosition } = this
    return this.usesLogAppendTime ? batchMaxTimestampExact(batchBuffer, batchPosition) : this.ownTimestampExact
  }

  /** The record's stored timestamp, ignoring log append time. */
  get ownTimestampExact(): bigint {
    const delta = readVarlongExact(this.bytes, { position: this.timestampDeltaStart }, this.recordEnd)
    return BigInt.asIntN(64, batchBaseTimestampExact(this.batchBuffer, this.batchPosition) + (delta as bigint))
  }

  /**
   * The position after the record's timestamp. From there on, its bytes do not depend on the batch's base timestamp.
   */
  get afterTimestamp(): number {
    let position = this.timestampDeltaStart
    while ((this.bytes[position] as number) >= 0x80) position++
    return position + 1
  }

  /** Moves to the next header of the current record. Returns false after the last one. `rewindHeaders` starts again. */
  nextHeader(): boolean {
    if (this.headersRead >= this.headerCount) return false
    const cursor = this.cursor
    const savedPosition = cursor.position
    cursor.position = this.headersRead === 0 ? this.headersStart : this.headerEnd
    this.readHeader(this.recordEnd)
    cursor.position = savedPosition
    this.headersRead++
    return true
  }

  rewindHeaders(): void {
    this.headersRead = 0
  }

  /** The key of the current header. Invalid UTF-8 becomes U+FFFD. */
  get headerKey(): string {
    return this.bytes.toString('utf8', this.headerKeyStart, this.headerKeyStart + this.headerKeyLength)
  }

  /** A view of the current header's value, or null. */
  get headerValue(): Buffer | null {
    if (this.headerValueLength < 0) return null
    return this.bytes.subarray(this.headerValueStart, this.headerValueStart + this.headerValueLength)
  }

  private get headerEnd(): number {
    return this.headerValueStart + Math.max(0, this.headerValueLength)
  }

  /** Like `bytes.subarray`, without its costly ArrayBuffer lookup on each call. */
  private view(start: number, length: number): Buffer {
    if (this.memory === null) {
      this.memory = this.bytes.buffer
      this.memoryOffset = this.bytes.byteOffset
    }
    return new BufferView(this.memory, this.memoryOffset + start, length)
  }

  private start(bytes: Buffer, position: number, limit: number): boolean {
    this.memory = null
    this.bytes = bytes
    this.cursor.position = position
    this.limit = limit
    this.uncompressedBytes = limit - position
    return true
  }

  private countHeaders(): boolean {
    this.totalHeaders += this.headerCount
    const left = this.maxObjects - this.totalHeaders
    if (left < this.maxRecords) this.maxRecords = left
    return this.recordsRead < left || this.tooManyObjects()
  }

  private tooManyObjects(): false {
    this.tooLarge = true
    return this.fail(`The batch has more than ${this.maxObjects} records and headers`)
  }

  private fail(message: string): false {
    this.error = message
    return false
  }

  /**
   * Reads a record if all its numbers have one or two bytes, which is true for nearly all records. Otherwise it returns
   * false and changes nothing, and `readAnyRecord` reads the record. The code is written out with local variables
   * because producing and consuming spend most time here: it takes 25 ns per record instead of 37. fuzz.long.test.ts
   * compares both functions with a slow and simple reader.
   */
  private readShortRecord(): boolean {
    const { bytes, cursor } = this
    const start = cursor.position
    // The largest sizes of length, attributes, deltas and key length.
    if (start + 9 > this.limit) return false
    let position = start
    let byte = bytes[position++] as number
    let length = byte & 0x7f
    if (byte >= 0x80) {
      byte = bytes[position++] as number
      if (byte >= 0x80) return false
      length |= byte << 7
    }
    const end = position + zigzagDecode(length)
    if (end > this.limit) return false
    const timestampDeltaStart = ++position
    byte = bytes[position++] as number
    let timestampDelta = byte & 0x7f
    if (byte >= 0x80) {
      byte = bytes[position++] as number
      if (byte >= 0x80) return false
      timestampDelta |= byte << 7
    }
    byte = bytes[position++] as number
    let offsetDelta = byte & 0x7f
    if (byte >= 0x80) {
      byte = bytes[position++] as number
      if (byte >= 0x80) return false
      offsetDelta |= byte << 7
    }
    byte = bytes[position++] as number
    let keyLength = byte & 0x7f
    if (byte >= 0x80) {
      byte = bytes[position++] as number
      if (byte >= 0x80) return false
      keyLength |= byte << 7
    }
    keyLength = zigzagDecode(keyLength)
    const keyStart = position
    if (keyLength > 0) position += keyLength
    // The value's length and the number of headers.
    if (position + 2 > end) return false
    byte = bytes[position++] as number
    let valueLength = byte & 0x7f
    if (byte >= 0x80) {
      byte = bytes[position++] as number
      if (byte >= 0x80) return false
      valueLength |= byte << 7
    }
    valueLength = zigzagDecode(valueLength)
    const valueStart = position
    if (valueLength > 0) position += valueLength
    if (position >= end) return false
    const headerCount = bytes[position++] as number
    if (headerCount === 0 ? position !== end : !this.validateShortHeaders(position, headerCount, end)) return false
    cursor.position = end
    this.recordStart = start
    this.recordEnd = end
    this.timestampDeltaStart = timestampDeltaStart
    this.timestampDelta = zigzagDecode(timestampDelta)
    this.offsetDelta = zigzagDecode(offsetDelta)
    this.keyStart = keyStart
    this.keyLength = Math.max(keyLength, -1)
    this.valueStart = valueStart
    this.valueLength = Math.max(valueLength, -1)
    this.headersStart = position
    this.headerCount = headerCount >>> 1
    this.headersRead = 0
    return true
  }

  /** True if the headers have short keys and values, and fill the bytes between `start` and `end` exactly. */
  private validateShortHeaders(start: number, countByte: number, end: number): boolean {
    const { bytes } = this
    // Negative numbers are odd in zigzag.
    if (countByte >= 0x80 || (countByte & 1) !== 0) return false
    let position = start
    for (let left = countByte >>> 1; left > 0; left--) {
      if (position >= end) return false
      const keyLength = bytes[position] as number
      if (keyLength >= 0x80 || (keyLength & 1) !== 0) return false
      position += 1 + (keyLength >>> 1)
      if (position >= end) return false
      const valueLength = bytes[position++] as number
      if (valueLength >= 0x80) return false
      if ((valueLength & 1) === 0) position += valueLength >>> 1
    }
    return position === end
  }

  /** Reads any record, or sets `error`. */
  private readAnyRecord(): boolean {
    const { bytes, cursor, limit } = this
    const start = cursor.position
    if (start >= limit) return this.fail('Incorrect declared batch size, premature EOF reached')
    const length = readVarint(bytes, cursor, limit)
    const end = cursor.position + length
    // Negated so that NaN, a malformed length, fails too.
    if (!(length >= 0 && end <= limit)) return this.fail('Invalid record size')
    if (length < 6) return this.fail('Found invalid record structure')
    cursor.position++ // Skip the record’s attributes. Kafka does not use them.
    this.timestampDeltaStart = cursor.position
    const timestampDelta = readVarlong(bytes, cursor, end)
    const offsetDelta = readVarint(bytes, cursor, end)
    const keyLength = readVarint(bytes, cursor, end)
    const keyStart = cursor.position
    if (keyLength > 0) cursor.position = keyStart + keyLength
    if (!(cursor.position < end)) return this.fail('Found invalid record structure')
    const valueLength = readVarint(bytes, cursor, end)
    const valueStart = cursor.position
    if (valueLength > 0) cursor.position = valueStart + valueLength
    if (!(cursor.position < end)) return this.fail('Found invalid record structure')
    const headerCount = readVarint(bytes, cursor, end)
    // If any of these fields is NaN, the sum is NaN. One check is faster than five.
    if (Number.isNaN(timestampDelta + offsetDelta + keyLength + valueLength + headerCount)) {
      return this.fail('Found invalid record structure')
    }
    if (headerCount < 0) return this.fail(`Found invalid number of record headers ${headerCount}`)
    this.headersStart = cursor.position
    this.headerCount = headerCount
    this.headersRead = 0
    if (headerCount > 0 && !this.skipHeaders(headerCount, end)) return false
    if (cursor.position !== end) return this.fail(`Invalid record size: expected ${length} bytes in record payload`)
    this.recordStart = start
    this.recordEnd = end
    this.timestampDelta = timestampDelta
    this.offsetDelta = offsetDelta
    this.keyStart = keyStart
    this.keyLength = keyLength < 0 ? -1 : keyLength
    this.valueStart = valueStart
    this.valueLength = valueLength < 0 ? -1 : valueLength
    return true
  }

  private skipHeaders(count: number, end: number): boolean {
    // Each header takes at least two bytes. Reject an impossible count before looping over it.
    if (count > end - this.cursor.position) return this.fail(`Found invalid number of record headers ${count}`)
    this.hasTooManyHeaders = count > MAX_RECORD_HEADERS
    if (this.hasTooManyHeaders) {
      return this.fail(`A record has ${count} headers, but the limit is ${MAX_RECORD_HEADERS}`)
    }
    for (let n = 0; n < count; n++) {
      if (!this.readHeader(end)) return this.fail('Found invalid record structure')
    }
    return true
  }

  private readHeader(end: number): boolean {
    const { bytes, cursor } = this
    const keyLength = readVarint(bytes, cursor, end)
    if (!(keyLength >= 0 && cursor.position + keyLength <= end)) return false
    this.headerKeyStart = cursor.position
    this.headerKeyLength = keyLength
    cursor.position += keyLength
    const valueLength = readVarint(bytes, cursor, end)
    if (Number.isNaN(valueLength)) return false
    this.headerValueStart = cursor.position
    this.headerValueLength = valueLength < 0 ? -1 : valueLength
    if (valueLength > 0) cursor.position += valueLength
    return cursor.position <= end
  }
}
