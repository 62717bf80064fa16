/** Buffers for reads from files. They are reused after the response was sent. */
import { BufferPool, type PooledBuffer } from '@ottla/base'

/** Covers one response of the default `fetch.max.bytes`. */
const MAX_FREE_BYTES = 80 * 1024 * 1024

/** A typical read is slightly larger than 1 MiB, so sizes that only double would waste half of the pool. */
export function createReadBufferPool(): BufferPool {
  return new BufferPool({ maxFreeBytes: MAX_FREE_BYTES, minBufferBytes: 64 * 1024, sizesPerDoubling: 4 })
}

/**
 * Counts the users of one read, and returns the buffer when the last of them has released it. The buffer of a read that
 * nobody retains is left to the garbage collector.
 */
export class ReadLease {
  readonly #buffer: PooledBuffer
  #holders = 0

  constructor(buffer: PooledBuffer) {
    this.#buffer = buffer
  }

  retain(): void {
    this.#holders++
  }

  /** Returns an unretained buffer to the pool immediately. */
  drop(): void {
    if (this.#holders === 0) this.#buffer.release()
  }

  release(): void {
    this.#holders--
    if (this.#holders === 0) this.#buffer.release()
  }
}
