/**
 * The newest batches of one log in memory: all that are not in a segment file yet, and as many others as the broker's
 * memory limit allows. Chunks are sorted by offset. Small batches are copied into a shared chunk, so that one write or
 * one response can contain many. A large batch stays in its original buffer.
 */
import { batchBaseOffset, batchLastOffset, batchNextOffset, batchSizeInBytes } from '@ottla/protocol'
import { successfulRead } from '../results.ts'
import type { Segment } from '../segment/segment.ts'
import type { ReadResult, Retainer } from '../types.ts'
import { DEFAULT_WAL_LIMITS } from '../wal/limits.ts'
import type { Evictable, TailBudget } from './tail-budget.ts'

/** Batches up to this size are copied. Otherwise a deferred batch would pin the whole buffer of its request. */
const MAX_COPIED_BATCH_BYTES: number = DEFAULT_WAL_LIMITS.directWriteBytes
/** The first chunk is small, since most partitions get few records. Each next one is twice as large. */
const FIRST_CHUNK_BYTES = 4 * 1024
const MAX_CHUNK_BYTES: number = 256 * 1024

export class TailChunk implements Evictable {
  readonly segment: Segment
  /** Position of the chunk's first byte in the segment's file. */
  readonly position: number
  readonly baseOffset: number
  readonly bytes: Buffer
  /** Holds `bytes`: the buffer of a request, or one from the budget's pool. */
  readonly retainer: Retainer
  /** The number of used bytes. */
  length = 0
  nextOffset: number
  readonly #tail: Tail
  /** The position of each batch in the chunk. */
  readonly #batchPositions: number[] = []

  constructor(tail: Tail, segment: Segment, baseOffset: number, bytes: Buffer, retainer: Retainer) {
    this.#tail = tail
    this.segment = segment
    this.position = segment.size
    this.baseOffset = baseOffset
    this.nextOffset = baseOffset
    this.bytes = bytes
    this.retainer = retainer
  }

  get chargedBytes(): number {
    return this.retainer.retainedBytes
  }

  evict(): void {
    this.#tail.dropFirst(this)
  }

  /** Registers a batch whose bytes were already copied to the end of the chunk. */
  addBatch(size: number, nextOffset: number): void {
    this.#batchPositions.push(this.length)
    this.length += size
    this.nextOffset = nextOffset
  }

  /** Removes the batch that contains `offset`, and all later ones. */
  truncateTo(offset: number): void {
    this.length = this.find(offset)
    this.nextOffset = offset
    this.#batchPositions.length = this.#batchPositions.lastIndexOf(this.length)
  }

  /** The position in the chunk of the batch that contains `offset`. The chunk must contain it. */
  find(offset: number): number {
    const starts = this.#batchPositions
    let high = starts.length - 1
    // Fast path: a caught-up reader needs the last batch.
    let low = batchBaseOffset(this.bytes, starts[high]!) <= offset ? high : 0
    while (low < high) {
      const middle = (low + high) >> 1
      if (batchLastOffset(this.bytes, starts[middle]!) < offset) low = middle + 1
      else high = middle
    }
    return starts[low]!
  }

  /**
   * The end of the last whole batch that ends within `limit` (a position in the chunk) and below `limitOffset`. The
   * search begins at `from`.
   */
  endOfBatches(from: number, limit: number, limitOffset: number): number {
    // The common case: everything fits.
    if (this.length <= limit && this.nextOffset <= limitOffset) return this.length
    let at = from
    while (at < this.length) {
      const end = at + batchSizeInBytes(this.bytes, at)
      if (end > limit || batchNextOffset(this.bytes, at) > limitOffset) break
      at = end
    }
    return at
  }
}

export class Tail {
  readonly #budget: TailBudget
  chunks: TailChunk[] = []
  #isLastChunkAppendable = false
  #nextChunkBytes = FIRST_CHUNK_BYTES

  constructor(budget: TailBudget) {
    this.#budget = budget
  }

  /** The first offset in memory. -1 if there is none. */
  get startOffset(): number {
    return this.chunks[0]?.baseOffset ?? -1
  }

  /** Adds a whole batch. Call this before `segment.addBatch`. */
  append(
    segment: Segment,
    batch: Buffer,
    size: number,
    baseOffset: number,
    nextOffset: number,
    retainer: Retainer | null,
  ): void {
    if (size > MAX_COPIED_BATCH_BYTES && retainer !== null) {
      retainer.retain()
      const chunk = new TailChunk(this, segment, baseOffset, batch, retainer)
      chunk.addBatch(size, nextOffset)
      this.#isLastChunkAppendable = false
      this.#push(chunk)
      return
    }
    let chunk = this.#isLastChunkAppendable ? this.chunks[this.chunks.length - 1] : undefined
    if (chunk === undefined || chunk.segment !== segment || chunk.length + size > chunk.bytes.length) {
      if (chunk !== undefined) this.#nextChunkBytes = Math.min(MAX_CHUNK_BYTES, 2 * this.#nextChunkBytes)
      // The last chunk of every active log is pinned, so chunks must shrink as more logs share the budget.
      const chunkBytes = Math.min(this.#nextChunkBytes, this.#budget.fairShareBytes / 8)
      const buffer = this.#budget.pool.take(Math.max(size, chunkBytes))
      chunk = new TailChunk(this, segment, baseOffset, buffer.bytes, buffer)
      this.#isLastChunkAppendable = true
      this.#push(chunk)
    } else {
      this.#budget.unmarkEvictable(chunk)
    }
    chunk.bytes.set(size === batch.length ? batch : batch.subarray(0, size), chunk.length)
    chunk.addBatch(size, nextOffset)
  }

  /** The index of the chunk that contains `offset` or the next batch after it. -1 if that batch is not in memory. */
  chunkOf(offset: number): number {
    const { chunks } = this
    if (chunks.length === 0 || offset < chunks[0]!.baseOffset || offset >= chunks[chunks.length - 1]!.nextOffset) {
      return -1
    }
    let high = chunks.length - 1
    let low = chunks[high]!.baseOffset <= offset ? high : 0
    while (low < high) {
      const middle = (low + high + 1) >> 1
      if (chunks[middle]!.baseOffset <= offset) low = middle
      else high = middle - 1
    }
    // The offset may be in a gap between two chunks. Then the next chunk has the batch.
    return offset >= chunks[low]!.nextOffset ? low + 1 : low
  }

  /**
   * Returns whole batches, beginning with the one that contains `offset` in chunk `first`. The result may include later
   * chunks of the same segment. It ends with the segment, like a read from its file.
   */
  read(first: number, offset: number, maxBytes: number, limitOffset: number, minOneBatch: boolean): ReadResult {
    const chunks: Buffer[] = []
    const retainers: Retainer[] = []
    let size = 0
    let nextOffset = offset
    let baseOffset = offset
    let cut = false
    const { segment } = this.chunks[first]!
    for (let i = first; i < this.chunks.length && this.chunks[i]!.segment === segment; i++) {
      const chunk = this.chunks[i]!
      const start = i === first ? chunk.find(offset) : 0
      let limit = start + maxBytes - size
      if (size === 0 && minOneBatch) limit = Math.max(limit, start + batchSizeInBytes(chunk.bytes, start))
      const end = chunk.endOfBatches(start, limit, limitOffset)
      if (end > start) {
        if (size === 0) baseOffset = batchBaseOffset(chunk.bytes, start)
        chunks.push(chunk.bytes.subarray(start, end))
        retainers.push(chunk.retainer)
        size += end - start
        nextOffset = end === chunk.length ? chunk.nextOffset : batchBaseOffset(chunk.bytes, end)
      }
      if (end < chunk.length) {
        cut = batchNextOffset(chunk.bytes, end) <= limitOffset
        break
      }
    }
    return successfulRead(chunks, size, baseOffset, nextOffset, cut, retainers)
  }

  /** Views of the bytes of the segment between two file positions. They must not be in the segment file yet. */
  range(segment: Segment, from: number, to: number): Buffer[] {
    const views: Buffer[] = []
    for (let i = this.#indexAt(segment, from); i < this.chunks.length; i++) {
      const { segment: owner, position, length, bytes } = this.chunks[i]!
      if (owner !== segment || position >= to) break
      views.push(bytes.subarray(Math.max(0, from - position), Math.min(length, to - position)))
    }
    return views
  }

  /** The segment file has grown from position `from` to `to`, so the chunks that end there may be freed. */
  markWritten(segment: Segment, from: number, to: number): void {
    // `markEvictable` may free chunks and change the list, so the loop uses a copy.
    for (const chunk of this.chunks.slice(this.#indexAt(segment, from))) {
      if (chunk.segment === segment && chunk.position + chunk.length <= to) this.#budget.markEvictable(chunk)
    }
  }

  /** The index of the first chunk that ends after this file position of the segment. */
  #indexAt(segment: Segment, position: number): number {
    let index = this.chunks.length
    while (index > 0 && this.chunks[index - 1]!.segment.baseOffset >= segment.baseOffset) {
      const chunk = this.chunks[index - 1]!
      if (chunk.segment === segment && chunk.position + chunk.length <= position) break
      index--
    }
    return index
  }

  /** Frees `chunk` and all chunks before it. */
  dropFirst(chunk: TailChunk): void {
    const at = this.chunks.indexOf(chunk)
    // Older chunks are written too, and the tail must not have a gap.
    for (const dropped of this.chunks.splice(0, at + 1)) this.#release(dropped)
    if (this.chunks.length === 0) this.#isLastChunkAppendable = false
  }

  /** Frees the chunks of finished segments that have left the log, and all chunks before them. */
  dropSegments(segments: readonly Segment[]): void {
    const removed = new Set(segments)
    const last = this.chunks.findLast(({ segment }) => segment.finished && removed.has(segment))
    if (last !== undefined) this.dropFirst(last)
  }

  /** Removes all batches at and above `offset`, which must be the first offset of a batch or the end. */
  truncateTo(offset: number): void {
    this.#isLastChunkAppendable = false
    while (this.chunks.length > 0) {
      const last = this.chunks.at(-1)!
      if (last.nextOffset <= offset) return
      if (last.baseOffset < offset) {
        last.truncateTo(offset)
        return
      }
      this.chunks.pop()
      this.#release(last)
    }
  }

  clear(): void {
    for (const chunk of this.chunks.splice(0)) this.#release(chunk)
    this.#isLastChunkAppendable = false
  }

  #push(chunk: TailChunk): void {
    this.chunks.push(chunk)
    this.#budget.activeTails.add(this)
    this.#budget.charge(chunk.chargedBytes)
  }

  #release(chunk: TailChunk): void {
    this.#budget.unmarkEvictable(chunk)
    this.#budget.refund(chunk.chargedBytes)
    if (this.chunks.length === 0) this.#budget.activeTails.delete(this)
    chunk.retainer.release()
  }
}
