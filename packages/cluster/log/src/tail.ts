/**
 * The newest batches of one log in memory: all unwritten ones, and as many others as the broker's memory limit allows.
 * Chunks are sorted by offset. Small batches are copied into a shared chunk, so that one write or one response can
 * contain many. A large batch stays in its original buffer.
 */
import { batchBaseOffset, batchLastOffset, batchNextOffset, batchSizeInBytes } from '@ottla/protocol'
import { found } from './results.ts'
import type { Segment } from './segment.ts'
import type { Evictable, TailBudget } from './tail-budget.ts'
import type { ReadResult, Retainer } from './types.ts'

/** Batches up to this size are copied. */
const MAX_COPIED_BATCH_BYTES: number = 32 * 1024
/** The first chunk is small, since most partitions get few records. Each next one is twice as large. */
const FIRST_CHUNK_BYTES = 4 * 1024
const MAX_CHUNK_BYTES: number = 256 * 1024

export class TailChunk implements Evictable {
  readonly segment: Segment
  /** Position of the chunk's first byte in the segment's file. */
  readonly position: number
  readonly baseOffset: number
  readonly bytes: Buffer
  readonly retainer: Retainer | null
  /** The number of used bytes. */
  length = 0
  nextOffset: number
  readonly #tail: Tail

  constructor(tail: Tail, segment: Segment, baseOffset: number, bytes: Buffer, retainer: Retainer | null) {
    this.#tail = tail
    this.segment = segment
    this.position = segment.size
    this.baseOffset = baseOffset
    this.nextOffset = baseOffset
    this.bytes = bytes
    this.retainer = retainer
  }

  get chargedBytes(): number {
    return this.retainer === null ? this.bytes.length : this.retainer.retainedBytes
  }

  evict(): void {
    this.#tail.dropFirst(this)
  }

  /** The position in the chunk of the batch that contains `offset`. The chunk must contain it. */
  find(offset: number): number {
    let at = 0
    while (batchLastOffset(this.bytes, at) < offset) at += batchSizeInBytes(this.bytes, at)
    return at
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
  /** True if the last chunk can take more batches. */
  #open = false
  #nextChunkBytes = FIRST_CHUNK_BYTES

  constructor(budget: TailBudget) {
    this.#budget = budget
  }

  /** The first offset in memory. -1 if there is none. */
  get startOffset(): number {
    return this.chunks[0]?.baseOffset ?? -1
  }

  /** Adds a whole batch. The segment must not have counted it yet. */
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
      chunk.length = size
      chunk.nextOffset = nextOffset
      this.#open = false
      this.#push(chunk)
      return
    }
    let chunk = this.#open ? this.chunks[this.chunks.length - 1] : undefined
    if (chunk === undefined || chunk.segment !== segment || chunk.length + size > chunk.bytes.length) {
      if (chunk !== undefined) this.#nextChunkBytes = Math.min(MAX_CHUNK_BYTES, 2 * this.#nextChunkBytes)
      const bytes = Buffer.allocUnsafeSlow(Math.max(size, this.#nextChunkBytes))
      chunk = new TailChunk(this, segment, baseOffset, bytes, null)
      this.#open = true
      this.#push(chunk)
    } else {
      this.#budget.withdraw(chunk)
    }
    batch.copy(chunk.bytes, chunk.length, 0, size)
    chunk.length += size
    chunk.nextOffset = nextOffset
  }

  /** The index of the chunk that contains `offset` or the next batch after it. -1 if that batch is not in memory. */
  chunkOf(offset: number): number {
    const { chunks } = this
    if (chunks.length === 0 || offset < chunks[0]!.baseOffset || offset >= chunks[chunks.length - 1]!.nextOffset)
      return -1
    let low = 0
    let high = chunks.length - 1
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
        if (chunk.retainer !== null) retainers.push(chunk.retainer)
        size += end - start
        nextOffset = end === chunk.length ? chunk.nextOffset : batchBaseOffset(chunk.bytes, end)
      }
      if (end < chunk.length) {
        cut = batchNextOffset(chunk.bytes, end) <= limitOffset
        break
      }
    }
    const result = found(chunks, size, baseOffset, nextOffset, cut)
    if (retainers.length === 0) return result
    return {
      ...result,
      retain: () => {
        for (const retainer of retainers) retainer.retain()
      },
      release: () => {
        for (const retainer of retainers) retainer.release()
      },
    }
  }

  /** The bytes of the segment from file position `from` on, for the next write. */
  unwritten(segment: Segment, from: number): Buffer[] {
    let first = this.chunks.length
    while (first > 0 && this.chunks[first - 1]!.segment.baseOffset >= segment.baseOffset) {
      const chunk = this.chunks[first - 1]!
      if (chunk.segment === segment && chunk.position + chunk.length <= from) break
      first--
    }
    const views: Buffer[] = []
    for (let i = first; i < this.chunks.length && this.chunks[i]!.segment === segment; i++) {
      const chunk = this.chunks[i]!
      views.push(chunk.bytes.subarray(Math.max(0, from - chunk.position), chunk.length))
    }
    return views
  }

  /** All bytes of the segment below position `to` are written, so their chunks may be freed. */
  markWritten(segment: Segment, to: number): void {
    // `offer` may free chunks and change the list, so the loop uses a copy.
    for (const chunk of this.chunks.slice()) {
      if (chunk.segment === segment && chunk.position + chunk.length <= to) this.#budget.offer(chunk)
    }
  }

  /** Frees `chunk` and all chunks before it. */
  dropFirst(chunk: TailChunk): void {
    const at = this.chunks.indexOf(chunk)
    // Older chunks are written too, and the tail must not have a gap.
    for (const gone of this.chunks.splice(0, at + 1)) this.#release(gone)
    if (this.chunks.length === 0) this.#open = false
  }

  /** Removes all batches at and above `offset`, which must be the first offset of a batch or the end. */
  truncateTo(offset: number): void {
    this.#open = false
    while (this.chunks.length > 0) {
      const last = this.chunks.at(-1)!
      if (last.nextOffset <= offset) return
      if (last.baseOffset < offset) {
        last.length = last.find(offset)
        last.nextOffset = offset
        return
      }
      this.chunks.pop()
      this.#release(last)
    }
  }

  clear(): void {
    for (const chunk of this.chunks.splice(0)) this.#release(chunk)
    this.#open = false
  }

  #push(chunk: TailChunk): void {
    this.chunks.push(chunk)
    this.#budget.charge(chunk.chargedBytes)
  }

  #release(chunk: TailChunk): void {
    this.#budget.withdraw(chunk)
    this.#budget.refund(chunk.chargedBytes)
    chunk.retainer?.release()
  }
}
