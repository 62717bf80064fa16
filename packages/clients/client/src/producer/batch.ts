import {
  AssertionError,
  type BufferPool,
  type PooledBuffer,
  sizeOfVarint,
  sizeOfVarlong,
  writeVarint,
  writeVarlong,
} from '@ottla/base'
import {
  BATCH_HEADER_SIZE,
  CompressionCodec,
  compress,
  incrementSequence,
  NO_LEADER_EPOCH,
  readRecords,
  TRANSACTIONAL_FLAG,
  writeBatchHeader,
} from '@ottla/protocol'
import type { Encoded } from '../topic.ts'
import type { BatchOutcome } from './partition-queue.ts'
import type { PendingSend, RecordMetadata } from './pending-send.ts'

/** A record whose key and value are bytes or strings. */
export interface EncodedRecord {
  readonly timestamp: number | bigint
  readonly key: Encoded | null
  readonly value: Encoded | null
  readonly headers: readonly (readonly [name: string, value: Encoded | null])[]
}

/** The fields by which the broker recognises a repeated batch, so that it does not store it twice. */
export interface BatchIdentity {
  readonly producerId: number
  readonly producerEpoch: number
  readonly baseSequence: number
  readonly transactional: boolean
}

export const NO_IDENTITY: BatchIdentity = { producerId: -1, producerEpoch: -1, baseSequence: -1, transactional: false }

/** Records for one partition. Each record is written into the buffer from which the batch is sent. */
export class Batch {
  /** When `send` was called for its first record. A monotonic time. */
  readonly createdAt: number
  readonly codec: CompressionCodec
  readonly #pool: BufferPool
  #memory: PooledBuffer
  #buffer: Buffer
  #position = BATCH_HEADER_SIZE
  #count = 0
  #baseTimestamp: number | bigint = -1
  #maxTimestamp: number | bigint = -1
  #pendingSends: PendingSend[] = []
  #sendIndexes: number[] = []
  /** The bytes of the complete batch, without a valid header. null while records can be added. */
  #sealed: Buffer | null = null
  identity: BatchIdentity = NO_IDENTITY
  inFlight = false
  attempts = 0
  /** The failures that count against a retry policy. */
  failures = 0
  lastError: Error | null = null
  onSettled: (() => void)[] = []

  constructor(pool: BufferPool, createdAt: number, codec: CompressionCodec, initialBytes: number = BATCH_HEADER_SIZE) {
    this.#pool = pool
    this.#memory = pool.take(initialBytes)
    this.#buffer = this.#memory.bytes
    this.createdAt = createdAt
    this.codec = codec
  }

  get count(): number {
    return this.#count
  }

  /** The size before compression, in bytes. */
  get size(): number {
    return this.#position
  }

  /**
   * Adds a record. Returns false if the batch would become larger than `limit`. The first record always fits,
   * and so does the rest of an atomic send.
   */
  append(record: EncodedRecord, limit: number, pendingSend: PendingSend, index: number): boolean {
    if (this.#sealed !== null || this.failures > 0) return false
    const { key, value, headers, timestamp } = record
    if (this.#count === 0) this.#baseTimestamp = timestamp
    const delta = difference(timestamp, this.#baseTimestamp)
    const keyLength = lengthOf(key)
    const valueLength = lengthOf(value)
    let size = 1 + sizeOfVarlong(delta) + sizeOfVarint(this.#count) + sizeOfVarint(headers.length)
    size += sizeOfVarint(keyLength) + Math.max(0, keyLength) + sizeOfVarint(valueLength) + Math.max(0, valueLength)
    for (const [name, content] of headers) size += sizeOfText(name) + sizeOfText(content)
    const total = size + sizeOfVarint(size)
    if (this.#count > 0 && this.#position + total > limit && this.#mayBeginBatch(pendingSend, this.#count)) return false
    this.#reserve(total)
    const buffer = this.#buffer
    let at = writeVarint(buffer, this.#position, size)
    buffer[at++] = 0
    at = writeVarlong(buffer, at, delta)
    at = writeVarint(buffer, at, this.#count)
    at = write(buffer, at, key, keyLength)
    at = write(buffer, at, value, valueLength)
    at = writeVarint(buffer, at, headers.length)
    for (const [name, content] of headers) {
      at = write(buffer, at, name, lengthOf(name))
      at = write(buffer, at, content, lengthOf(content))
    }
    this.#position = at
    this.#count++
    if (this.#count === 1 || timestamp > this.#maxTimestamp) this.#maxTimestamp = timestamp
    this.#pendingSends.push(pendingSend)
    this.#sendIndexes.push(index)
    return true
  }

  /** Returns the bytes to send, with the current identity. After this, no record can be added. */
  bytes(): Buffer {
    this.#sealed ??= this.#seal()
    this.#writeHeader(this.#sealed, this.codec)
    return this.#sealed
  }

  /** Completes the batch's sends. Negative numbers in the outcome mean unknown. */
  stored(topic: string, partition: number, outcome: BatchOutcome): void {
    const pendingSends = this.#pendingSends
    const { baseOffset } = outcome
    const appendTimeMs = outcome.appendTimeMs < 0 ? null : outcome.appendTimeMs
    const logStartOffset = outcome.logStartOffset < 0 ? null : outcome.logStartOffset
    for (let i = 0; i < pendingSends.length; i++) {
      const offset = baseOffset < 0 ? null : baseOffset + i
      const result: RecordMetadata = { topic, partition, offset, appendTimeMs, logStartOffset }
      pendingSends[i]!.stored(this.#sendIndexes[i]!, result)
    }
    // The broker has responded, so no connection reads from this memory any more.
    this.#memory.release()
    this.#notifySettled()
  }

  failed(error: Error): void {
    for (const [i, pendingSend] of this.#pendingSends.entries()) pendingSend.failed(this.#sendIndexes[i]!, error)
    this.#memory.detach()
    this.#notifySettled()
  }

  /** Rejects the pending sends. The batch stays queued until it is acknowledged or fails. */
  abandon(error: Error): void {
    for (const [i, pendingSend] of this.#pendingSends.entries()) pendingSend.abandon(this.#sendIndexes[i]!, error)
  }

  get isSplittable(): boolean {
    return this.#splitIndex() > 0
  }

  /** The permitted boundary that is closest to the middle, or 0 if there is none. */
  #splitIndex(): number {
    const middle = this.#count / 2
    let best = 0
    for (let index = 1; index < this.#count; index++) {
      const isCloser = Math.abs(index - middle) < Math.abs(best - middle)
      if (isCloser && this.#mayBeginBatch(this.#pendingSends[index]!, index)) best = index
    }
    return best
  }

  #mayBeginBatch(pendingSend: PendingSend, index: number): boolean {
    return !pendingSend.isAtomic || pendingSend !== this.#pendingSends[index - 1]
  }

  /** Splits the batch after MESSAGE_TOO_LARGE, preserving sequence numbers. */
  split(): [Batch, Batch] {
    const identity = this.identity
    const whole = this.#buffer.subarray(0, this.#position)
    this.#writeHeader(whole, CompressionCodec.NONE)
    const { records, error } = readRecords(whole, 0)
    if (records === null) throw new AssertionError(`failed to decode a pending producer batch: ${error}`)
    const half = this.#splitIndex()
    const halves: [Batch, Batch] = [this.#createEmpty(identity), this.#createEmpty(nextIdentity(identity, half))]
    for (const [i, { key, value, headers, timestampExact }] of records.entries()) {
      const pairs = headers.map((header) => [header.key, header.value] as const)
      const record = { key, value, headers: pairs, timestamp: timestampExact }
      halves[i < half ? 0 : 1].append(record, Infinity, this.#pendingSends[i]!, this.#sendIndexes[i]!)
    }
    // The second half is the last one to be settled. After it, the whole batch is settled.
    halves[1].onSettled = this.onSettled
    this.#memory.detach()
    return halves
  }

  #createEmpty(identity: BatchIdentity): Batch {
    const batch = new Batch(this.#pool, this.createdAt, this.codec)
    batch.identity = identity
    batch.attempts = this.attempts
    return batch
  }

  #notifySettled(): void {
    for (const run of this.onSettled) run()
  }

  #writeHeader(batch: Buffer, codec: CompressionCodec): void {
    const { producerId, producerEpoch, baseSequence, transactional } = this.identity
    writeBatchHeader(batch, 0, batch.length, {
      baseOffset: 0,
      leaderEpoch: NO_LEADER_EPOCH,
      attributes: codec | (transactional ? TRANSACTIONAL_FLAG : 0),
      lastOffsetDelta: this.#count - 1,
      baseTimestamp: this.#baseTimestamp,
      maxTimestamp: this.#maxTimestamp,
      producerId,
      producerEpoch,
      baseSequence,
      recordCount: this.#count,
    })
  }

  #seal(): Buffer {
    const whole = this.#buffer.subarray(0, this.#position)
    if (this.codec === CompressionCodec.NONE) return whole
    const records = compress(this.codec, whole.subarray(BATCH_HEADER_SIZE))
    const sealed = Buffer.allocUnsafeSlow(BATCH_HEADER_SIZE + records.length)
    records.copy(sealed, BATCH_HEADER_SIZE)
    return sealed
  }

  #reserve(bytes: number): void {
    const needed = this.#position + bytes
    if (needed <= this.#buffer.length) return
    const larger = this.#pool.take(Math.max(needed, 2 * this.#buffer.length))
    this.#buffer.copy(larger.bytes, 0, 0, this.#position)
    this.#memory.release()
    this.#memory = larger
    this.#buffer = larger.bytes
  }
}

/** Returns the identity for the records after the first `count` ones. */
function nextIdentity(identity: BatchIdentity, count: number): BatchIdentity {
  if (identity.baseSequence < 0) return identity
  return { ...identity, baseSequence: incrementSequence(identity.baseSequence, count) }
}

/** Returns -1 for null. */
function lengthOf(value: Encoded | null): number {
  if (value === null) return -1
  return typeof value === 'string' ? Buffer.byteLength(value) : value.length
}

function sizeOfText(value: Encoded | null): number {
  const length = lengthOf(value)
  return sizeOfVarint(length) + Math.max(0, length)
}

function write(buffer: Buffer, position: number, value: Encoded | null, length: number): number {
  const at = writeVarint(buffer, position, length)
  if (value === null) return at
  // For ASCII, latin1 gives the same bytes and is faster.
  if (typeof value === 'string') buffer.write(value, at, length, length === value.length ? 'latin1' : 'utf8')
  else buffer.set(value, at)
  return at + length
}

/** Returns the exact difference. Times in nanoseconds are bigints, because they are too large for exact numbers. */
function difference(a: number | bigint, b: number | bigint): number | bigint {
  return typeof a === 'number' && typeof b === 'number' ? a - b : BigInt(a) - BigInt(b)
}
