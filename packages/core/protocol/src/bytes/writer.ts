/** Writes Kafka's primitive types into a growing buffer. Large payloads are linked, not copied. */

import type { Uuid } from '@ottla/base'
import { assert } from '@ottla/base'
import { MAX_STRING_BYTES } from './limits.ts'
import { ProtocolError } from './protocol-error.ts'
import type { UnknownTag } from './unknown-tags.ts'
import { writeUuid } from './uuid-text.ts'

const TWO_POW_32 = 2 ** 32
const TWO_POW_63 = 2 ** 63
const MAX_INT64 = 2n ** 63n - 1n

/** Shorter payloads are cheaper to copy than to link. */
const DEFAULT_MIN_LINKED_BYTES = 2048
/** The longest string that is first tried as ASCII. Its compact length fits into one byte. */
const MAX_SHORT_STRING_LENGTH = 48

/**
 * The output is a list of chunks: parts of the writer's own memory, and linked payloads of the caller. Chunks stay
 * valid until `reset`, which reuses the memory for the next message.
 *
 * Throws ProtocolError if a value does not fit its type. Either the caller has a bug, or the value came from a peer
 * that used a wider type.
 */
export class Writer {
  #buffer: Buffer
  #position = 0
  /** The start of the part that is not yet in `#chunks`. */
  #chunkStart = 0
  #chunks: Buffer[] = []
  /** The number of bytes in `#chunks`. */
  #chunkedBytes = 0
  /** The number of `beginSized` calls that await their `endSized`. */
  #openSections = 0

  readonly #minLinkedBytes: number

  /** Payloads of at least `minLinkedBytes` bytes become separate chunks. */
  constructor(capacity = 512, minLinkedBytes: number = DEFAULT_MIN_LINKED_BYTES) {
    // Small buffers come from Node's shared pool, which is several times faster than a separate allocation.
    this.#buffer = Buffer.allocUnsafe(capacity)
    this.#minLinkedBytes = minLinkedBytes
  }

  /** The size of the writer's own memory. */
  get capacity(): number {
    return this.#buffer.length
  }

  /** Bytes written so far. */
  get size(): number {
    return this.#chunkedBytes + this.#position - this.#chunkStart
  }

  /** Starts again with an empty output. Later writes overwrite the chunks returned before. */
  reset(): void {
    this.#position = 0
    this.#chunkStart = 0
    this.#chunks = []
    this.#chunkedBytes = 0
    this.#openSections = 0
  }

  /** The whole output, in order. */
  chunks(): readonly Buffer[] {
    this.#closeChunk()
    return this.#chunks
  }

  /** The whole output, copied into one buffer. */
  toBuffer(): Buffer {
    return Buffer.concat(this.chunks())
  }

  /** Begins a frame and leaves four bytes for its length. Call this before any other write. */
  beginFrame(): void {
    assert(this.size === 0, 'a frame must be the first thing written')
    this.int32(0)
  }

  /** Writes the length into the bytes that `beginFrame` left free. */
  endFrame(): void {
    const length = this.size - 4
    const first = this.#chunks[0]
    if (first === undefined) this.#buffer.writeInt32BE(length, this.#chunkStart)
    else first.writeInt32BE(length, 0)
  }

  bool(value: boolean): void {
    this.#putByte(value ? 1 : 0)
  }

  int8(value: number): void {
    if ((value << 24) >> 24 !== value) throw outOfRangeError('int8', value)
    this.#putByte(value)
  }

  int16(value: number): void {
    if ((value << 16) >> 16 !== value) throw outOfRangeError('int16', value)
    this.#putInt16(value)
  }

  uint16(value: number): void {
    if ((value & 0xffff) !== value) throw outOfRangeError('uint16', value)
    this.#putInt16(value)
  }

  int32(value: number): void {
    if ((value | 0) !== value) throw outOfRangeError('int32', value)
    this.#putInt32(value)
  }

  uint32(value: number): void {
    if (value >>> 0 !== value) throw outOfRangeError('uint32', value)
    this.#putInt32(value | 0)
  }

  /**
   * Writes any integer in the range of int64. 2^63 is written as 2^63-1, because 2^63-1 becomes 2^63 when it is read as
   * a number.
   */
  int64(value: number): void {
    if (!Number.isInteger(value) || value < -TWO_POW_63 || value > TWO_POW_63) throw outOfRangeError('int64', value)
    if (value === TWO_POW_63) {
      this.#putInt32(0x7fffffff)
      this.#putInt32(-1)
      return
    }
    const high = Math.floor(value / TWO_POW_32)
    this.#putInt32(high)
    this.#putInt32((value - high * TWO_POW_32) | 0)
  }

  bigint64(value: bigint): void {
    if (value > MAX_INT64 || value < -MAX_INT64 - 1n) throw new ProtocolError(`${value} is not a valid int64`)
    this.#reserve(8)
    this.#position = this.#buffer.writeBigInt64BE(value, this.#position)
  }

  float64(value: number): void {
    this.#reserve(8)
    this.#position = this.#buffer.writeDoubleBE(value, this.#position)
  }

  uuid(value: Uuid): void {
    this.#reserve(16)
    if (!writeUuid(value, this.#buffer, this.#position)) {
      throw new ProtocolError(`${JSON.stringify(value)} is not a uuid`)
    }
    this.#position += 16
  }

  uvarint(value: number): void {
    if (value >>> 0 !== value) throw outOfRangeError('uvarint', value)
    this.#reserve(5)
    this.#putUvarint(value)
  }

  string(value: string): void {
    if (value.length <= MAX_SHORT_STRING_LENGTH && this.#tryPutShortAscii(value, 2)) return
    const length = Buffer.byteLength(value, 'utf8')
    if (length > MAX_STRING_BYTES) throw new ProtocolError(`invalid string length ${length}`)
    this.#reserve(length + 2)
    this.#putInt16(length)
    this.#putUtf8(value, length)
  }

  nullableString(value: string | null): void {
    if (value === null) this.#putInt16(-1)
    else this.string(value)
  }

  compactString(value: string): void {
    if (value.length <= MAX_SHORT_STRING_LENGTH && this.#tryPutShortAscii(value, 1)) return
    const length = Buffer.byteLength(value, 'utf8')
    if (length > MAX_STRING_BYTES) throw new ProtocolError(`invalid string length ${length}`)
    this.uvarint(length + 1)
    this.#reserve(length)
    this.#putUtf8(value, length)
  }

  compactNullableString(value: string | null): void {
    if (value === null) this.#putByte(0)
    else this.compactString(value)
  }

  bytes(value: BytesLike): void {
    this.int32(lengthOf(value))
    this.append(value)
  }

  nullableBytes(value: BytesLike | null): void {
    if (value === null) this.#putInt32(-1)
    else this.bytes(value)
  }

  compactBytes(value: BytesLike): void {
    this.uvarint(lengthOf(value) + 1)
    this.append(value)
  }

  compactNullableBytes(value: BytesLike | null): void {
    if (value === null) this.#putByte(0)
    else this.compactBytes(value)
  }

  /** Writes bytes without a length. A long payload is linked: do not change it until the chunks have been used. */
  append(value: BytesLike): void {
    if (!Buffer.isBuffer(value)) {
      for (const part of value) this.append(part)
      return
    }
    if (value.length >= this.#minLinkedBytes && this.#openSections === 0) {
      this.#closeChunk()
      this.#chunks.push(value)
      this.#chunkedBytes += value.length
      return
    }
    this.#reserve(value.length)
    this.#buffer.set(value, this.#position)
    this.#position += value.length
  }

  count(count: number): void {
    this.int32(count)
  }

  compactCount(count: number): void {
    this.uvarint(count + 1)
  }

  /**
   * Begins a section with a uvarint size prefix. Pass the result to `endSized`, which shifts the section if the prefix
   * needs more than one byte. Payloads inside are copied, not linked.
   */
  beginSized(): number {
    this.#reserve(1)
    this.#position++
    this.#openSections++
    // The mark is relative to the chunk, because growing copies the chunk to the start of a new buffer.
    return this.#position - this.#chunkStart
  }

  endSized(mark: number): void {
    this.#openSections--
    const start = this.#chunkStart + mark
    const size = this.#position - start
    const extra = uvarintSize(size) - 1
    if (extra > 0) {
      this.#reserve(extra)
      const moved = this.#chunkStart + mark
      this.#buffer.copyWithin(moved + extra, moved, moved + size)
    }
    const end = this.#chunkStart + mark + size + extra
    // Move back to write the size. There is enough room. If `uvarint` had to grow the buffer here, it would lose the
    // bytes after this position.
    this.#position = this.#chunkStart + mark - 1
    this.#putUvarint(size)
    this.#position = end
  }

  /** Writes unknown tagged fields from index `from` while their tag is lower than `limit`. Returns the next index. */
  unknownTags(tags: readonly UnknownTag[], from: number, limit: number): number {
    let at = from
    for (; at < tags.length; at++) {
      const field = tags[at]!
      if (field.tag >= limit) break
      this.uvarint(field.tag)
      this.uvarint(field.data.length)
      this.append(field.data)
    }
    return at
  }

  /** A fast path for short ASCII strings that avoids two native calls. Returns false for other text. */
  #tryPutShortAscii(value: string, prefix: 1 | 2): boolean {
    const length = value.length
    this.#reserve(prefix + length)
    const buffer = this.#buffer
    const start = this.#position + prefix
    for (let i = 0; i < length; i++) {
      const char = value.charCodeAt(i)
      if (char >= 0x80) return false
      buffer[start + i] = char
    }
    // The high byte of the int16 length. With a compact length there is only one byte.
    if (prefix === 2) buffer[start - 2] = 0
    buffer[start - 1] = prefix === 2 ? length : length + 1
    this.#position = start + length
    return true
  }

  #putUtf8(value: string, length: number): void {
    // `length` was computed before, and this write produces exactly that many bytes, also for lone surrogates (three
    // bytes each).
    this.#buffer.write(value, this.#position, length, 'utf8')
    this.#position += length
  }

  #putUvarint(value: number): void {
    let rest = value
    while (rest >= 0x80) {
      this.#buffer[this.#position++] = (rest & 0x7f) | 0x80
      rest >>>= 7
    }
    this.#buffer[this.#position++] = rest
  }

  #putByte(value: number): void {
    this.#reserve(1)
    this.#buffer[this.#position++] = value
  }

  #putInt16(value: number): void {
    this.#reserve(2)
    const buffer = this.#buffer
    buffer[this.#position++] = value >> 8
    buffer[this.#position++] = value
  }

  #putInt32(value: number): void {
    this.#reserve(4)
    const buffer = this.#buffer
    const at = this.#position
    buffer[at] = value >> 24
    buffer[at + 1] = value >> 16
    buffer[at + 2] = value >> 8
    buffer[at + 3] = value
    this.#position = at + 4
  }

  #reserve(length: number): void {
    if (this.#position + length > this.#buffer.length) this.#grow(length)
  }

  /** Allocates new memory. Finished chunks keep their old memory; only the open part is copied. */
  #grow(length: number): void {
    const pendingBytes = this.#position - this.#chunkStart
    const next = Buffer.allocUnsafe(Math.max(2 * this.#buffer.length, pendingBytes + length))
    this.#buffer.copy(next, 0, this.#chunkStart, this.#position)
    this.#buffer = next
    this.#chunkStart = 0
    this.#position = pendingBytes
  }

  #closeChunk(): void {
    const length = this.#position - this.#chunkStart
    if (length === 0) return
    this.#chunks.push(this.#buffer.subarray(this.#chunkStart, this.#position))
    this.#chunkedBytes += length
    this.#chunkStart = this.#position
  }
}

/** Bytes in one buffer, or in several that are written one after another. */
export type BytesLike = Buffer | readonly Buffer[]

export function lengthOf(value: BytesLike): number {
  if (Buffer.isBuffer(value)) return value.length
  let length = 0
  for (const part of value) length += part.length
  return length
}

/** Returns the bytes in one buffer. Copies only if there are several. */
export function toSingleBuffer(value: BytesLike): Buffer {
  return Buffer.isBuffer(value) ? value : value.length === 1 ? value[0]! : Buffer.concat(value)
}

export function uvarintSize(value: number): number {
  return value < 0x80 ? 1 : value < 0x4000 ? 2 : value < 0x20_0000 ? 3 : value < 0x1000_0000 ? 4 : 5
}

function outOfRangeError(type: string, value: number): ProtocolError {
  return new ProtocolError(`${value} is not a valid ${type}`)
}
