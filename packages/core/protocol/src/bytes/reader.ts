/** Reads Kafka's primitive types from a buffer. Throws `ProtocolError` for bad input, and no other error. */

import type { Uuid } from '@ottla/base'
import {
  ELEMENTS_BYTES,
  MAX_ARRAY_ELEMENTS,
  MAX_STRING_BYTES,
  MAX_TAGGED_FIELDS,
  MEMORY_ALLOWANCE,
  MEMORY_PER_BYTE,
  SLOT_BYTES,
  STRING_BYTES,
  UNKNOWN_TAG_BYTES,
  UUID_BYTES,
  VIEW_BYTES,
} from './limits.ts'
import { ProtocolError } from './protocol-error.ts'
import { ReceivedTag, type UnknownTag } from './unknown-tags.ts'
import { readUuid } from './uuid-text.ts'

const TWO_POW_32 = 2 ** 32

/** The default of bytes fields. It is empty, so sharing it is safe. */
export const EMPTY_BYTES: Buffer = Buffer.alloc(0)

/**
 * Reads `buffer[position, end)` from start to end. Byte strings are views of the buffer, not copies. If you keep one,
 * the whole buffer stays in memory.
 *
 * Accepts the same input as Kafka: any non-zero bool is true, any negative non-compact length is null, and malformed
 * UTF-8 becomes U+FFFD. Before it allocates memory, the reader checks every length against the remaining bytes, and the
 * memory for objects against the limit for a message of this size (`limits.ts`).
 */
export class Reader {
  readonly buffer: Buffer
  position: number
  readonly end: number
  #memoryBudgetBytes: number
  #elementCount = 0
  #longestStringBytes = 0
  #maxElements = Number.POSITIVE_INFINITY
  #dataView: DataView | null = null

  /** `allowance` is memory in bytes, on top of `MEMORY_PER_BYTE` for each byte to read. */
  constructor(buffer: Buffer, start = 0, end: number = buffer.length, allowance: number = MEMORY_ALLOWANCE) {
    this.buffer = buffer
    this.position = start
    this.end = end
    this.#memoryBudgetBytes = (end - start) * MEMORY_PER_BYTE + allowance
  }

  /** A reader for a request to this node. Its budget does not grow with the records that a request carries. */
  static ofRequest(buffer: Buffer, maxElements: number): Reader {
    const reader = new Reader(buffer)
    reader.#maxElements = maxElements
    reader.#memoryBudgetBytes = Math.min(reader.#memoryBudgetBytes, 2 * MEMORY_ALLOWANCE)
    return reader
  }

  /** The number of array elements read so far, at any depth. */
  get elementCount(): number {
    return this.#elementCount
  }

  get longestStringBytes(): number {
    return this.#longestStringBytes
  }

  get remaining(): number {
    return this.end - this.position
  }

  bool(): boolean {
    return this.int8() !== 0
  }

  int8(): number {
    return (this.#byte() << 24) >> 24
  }

  int16(): number {
    const at = this.#advance(2)
    return (((this.buffer[at]! << 8) | this.buffer[at + 1]!) << 16) >> 16
  }

  uint16(): number {
    const at = this.#advance(2)
    return (this.buffer[at]! << 8) | this.buffer[at + 1]!
  }

  int32(): number {
    const at = this.#advance(4)
    const bytes = this.buffer
    return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!
  }

  uint32(): number {
    return this.int32() >>> 0
  }

  /** The nearest double. Exact up to 2^53. Larger values may be rounded, but stay in order. */
  int64(): number {
    const high = this.int32()
    return high * TWO_POW_32 + (this.int32() >>> 0)
  }

  bigint64(): bigint {
    const at = this.position
    const value = this.int64()
    // Use the number if it is exact. It nearly always is, and this is several times faster.
    return Number.isSafeInteger(value) ? BigInt(value) : this.#readBigInt64(at)
  }

  float64(): number {
    return this.buffer.readDoubleBE(this.#advance(8))
  }

  uuid(): Uuid {
    const at = this.#advance(16)
    this.#chargeMemory(UUID_BYTES)
    return readUuid(this.buffer, at)
  }

  /** Reads up to 32 bits from at most 5 bytes. Like Kafka, it drops the higher bits of a fifth byte. */
  uvarint(): number {
    let byte = this.#byte()
    if (byte < 0x80) return byte
    let value = byte & 0x7f
    for (let shift = 7; shift <= 28; shift += 7) {
      byte = this.#byte()
      value |= (byte & 0x7f) << shift
      if (byte < 0x80) return value >>> 0
    }
    throw new ProtocolError('unsigned varint exceeds 5 bytes')
  }

  string(): string {
    const length = this.int16()
    if (length < 0) throw new ProtocolError('a non-nullable string is null')
    return this.#readUtf8(length)
  }

  nullableString(): string | null {
    const length = this.int16()
    return length < 0 ? null : this.#readUtf8(length)
  }

  compactString(): string {
    const length = this.uvarint() - 1
    if (length < 0) throw new ProtocolError('a non-nullable string is null')
    return this.#readUtf8(length)
  }

  compactNullableString(): string | null {
    const length = this.uvarint() - 1
    return length < 0 ? null : this.#readUtf8(length)
  }

  bytes(): Buffer {
    const length = this.int32()
    if (length < 0) throw new ProtocolError('a non-nullable bytes field is null')
    return this.view(length)
  }

  nullableBytes(): Buffer | null {
    const length = this.int32()
    return length < 0 ? null : this.view(length)
  }

  compactBytes(): Buffer {
    const length = this.uvarint() - 1
    if (length < 0) throw new ProtocolError('a non-nullable bytes field is null')
    return this.view(length)
  }

  compactNullableBytes(): Buffer | null {
    const length = this.uvarint() - 1
    return length < 0 ? null : this.view(length)
  }

  /** The next `length` bytes, as a view. */
  view(length: number): Buffer {
    if (length === 0) return EMPTY_BYTES
    this.#chargeMemory(VIEW_BYTES)
    const at = this.#advance(length)
    return this.buffer.subarray(at, at + length)
  }

  /**
   * Reads the number of elements in an array. `minElementBytes` is the smallest size of an element in bytes. `memory`
   * is the memory that an element takes, including its slot in the array, but without its strings, bytes and uuids.
   */
  count(minElementBytes: number, memory: number = SLOT_BYTES): number {
    const count = this.int32()
    if (count < 0) throw new ProtocolError('a non-nullable array is null')
    return this.#checkedCount(count, minElementBytes, memory)
  }

  /** Like `count`, but returns -1 for null. */
  nullableCount(minElementBytes: number, memory: number = SLOT_BYTES): number {
    const count = this.int32()
    return count < 0 ? -1 : this.#checkedCount(count, minElementBytes, memory)
  }

  compactCount(minElementBytes: number, memory: number = SLOT_BYTES): number {
    const count = this.uvarint() - 1
    if (count < 0) throw new ProtocolError('a non-nullable array is null')
    return this.#checkedCount(count, minElementBytes, memory)
  }

  compactNullableCount(minElementBytes: number, memory: number = SLOT_BYTES): number {
    const count = this.uvarint() - 1
    return count < 0 ? -1 : this.#checkedCount(count, minElementBytes, memory)
  }

  /** Reads the marker of a nullable struct. False means null. */
  structPresent(): boolean {
    return this.int8() >= 0
  }

  /** Reads the marker of a nullable struct in a tagged field. False means null. */
  taggedStructPresent(): boolean {
    return this.uvarint() > 0
  }

  /** Reads the number of tagged fields. */
  tagCount(): number {
    const count = this.uvarint()
    if (count > MAX_TAGGED_FIELDS) throw new ProtocolError(`too many tagged fields: ${count}`)
    if (count * 2 > this.remaining) {
      throw new ProtocolError(`${count} tagged fields cannot fit in ${this.remaining} bytes`)
    }
    return count
  }

  /**
   * Reads the size of a tagged field and returns the position where its payload ends. `memory` is the most memory that
   * the object for it takes, as in `count`.
   */
  tagEnd(memory: number = UNKNOWN_TAG_BYTES): number {
    this.#chargeMemory(memory)
    const size = this.uvarint()
    if (size > this.remaining) {
      throw new ProtocolError(`a tagged field declares ${size} bytes, but only ${this.remaining} remain`)
    }
    return this.position + size
  }

  /** Call this after reading a known tagged field. It checks that the payload had the announced size. */
  endTag(end: number): void {
    if (this.position !== end) throw new ProtocolError('a tagged field does not match its declared size')
  }

  /**
   * Adds an unknown tagged field to the list and returns the list. Its payload ends at `end`. Pass null if there is no
   * list yet.
   */
  unknownTag(list: UnknownTag[] | null, tag: number, end: number): UnknownTag[] {
    const field = new ReceivedTag(tag, this.buffer, this.position, end)
    this.position = end
    if (list === null) return [field]
    list.push(field)
    return list
  }

  /** Reads the bigint in one step. Computing it from two halves would create three more bigints as garbage. */
  #readBigInt64(position: number): bigint {
    this.#dataView ??= new DataView(this.buffer.buffer, this.buffer.byteOffset, this.buffer.length)
    return this.#dataView.getBigInt64(position)
  }

  #readUtf8(length: number): string {
    if (length > MAX_STRING_BYTES) throw new ProtocolError(`invalid string length ${length}`)
    const at = this.#advance(length)
    if (length === 0) return ''
    if (length > this.#longestStringBytes) this.#longestStringBytes = length
    this.#chargeMemory(STRING_BYTES + length)
    return this.buffer.toString('utf8', at, at + length)
  }

  #checkedCount(count: number, minElementBytes: number, memory: number): number {
    if (count > MAX_ARRAY_ELEMENTS) throw new ProtocolError(`invalid array length ${count}`)
    if (count * minElementBytes > this.remaining) {
      throw new ProtocolError(`an array of ${count} elements cannot fit in ${this.remaining} bytes`)
    }
    this.#elementCount += count
    if (this.#elementCount > this.#maxElements) {
      throw new ProtocolError(`the request contains more than ${this.#maxElements} array elements`)
    }
    if (count > 0) this.#chargeMemory(ELEMENTS_BYTES + count * memory)
    return count
  }

  #chargeMemory(memory: number): void {
    this.#memoryBudgetBytes -= memory
    if (this.#memoryBudgetBytes < 0) {
      throw new ProtocolError('the decoded message exceeds the memory limit for its size')
    }
  }

  #byte(): number {
    const at = this.position
    if (at >= this.end) throw new ProtocolError('unexpected end of message')
    this.position = at + 1
    return this.buffer[at]!
  }

  #advance(length: number): number {
    const at = this.position
    if (length > this.end - at) throw new ProtocolError(`expected ${length} bytes, but only ${this.end - at} remain`)
    this.position = at + length
    return at
  }
}
