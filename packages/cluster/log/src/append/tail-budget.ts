import { BufferPool } from '@ottla/base'

/**
 * A broker-wide memory limit for the tails of all logs. The oldest written chunks are evicted first, whichever log they
 * belong to. Unwritten chunks are never evicted.
 */
export class TailBudget {
  readonly limitBytes: number
  readonly pool: BufferPool
  /** The tails that hold at least one chunk. */
  readonly activeTails: Set<object> = new Set()
  #usedBytes = 0
  /** Written chunks, in the order in which they were written. */
  readonly #evictable = new Set<Evictable>()

  /** With `reusesChunks`, every reader must honour `ReadResult.retain`. The readers of the metadata log do not. */
  constructor(limitBytes: number, { reusesChunks = false }: { readonly reusesChunks?: boolean } = {}) {
    this.pool = new BufferPool({ minBufferBytes: 512, maxFreeBytes: reusesChunks ? limitBytes / 4 : 0 })
    this.limitBytes = limitBytes
  }

  /** The used memory in bytes. It can exceed the limit only while records wait to be written. */
  get usedBytes(): number {
    return this.#usedBytes
  }

  get fairShareBytes(): number {
    return this.limitBytes / Math.max(1, this.activeTails.size)
  }

  charge(bytes: number): void {
    this.#usedBytes += bytes
    if (this.#usedBytes > this.limitBytes) this.#evict()
  }

  refund(bytes: number): void {
    this.#usedBytes -= bytes
  }

  /** Marks a written chunk as evictable. Idempotent. */
  markEvictable(chunk: Evictable): void {
    this.#evictable.add(chunk)
    if (this.#usedBytes > this.limitBytes) this.#evict()
  }

  /** Call this when the chunk gains unwritten bytes or is freed. */
  unmarkEvictable(chunk: Evictable): void {
    this.#evictable.delete(chunk)
  }

  #evict(): void {
    for (const chunk of this.#evictable) {
      if (this.#usedBytes <= this.limitBytes) return
      this.#evictable.delete(chunk)
      chunk.evict()
    }
  }
}

export interface Evictable {
  /** Frees the chunk's memory and reports that to the budget. */
  evict(): void
}

export const DEFAULT_TAIL_BYTES: number = 64 * 1024 * 1024
