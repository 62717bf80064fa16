/** Buffers for reads from files. They are reused after the response was sent. */
import { BufferPool, type PooledBuffer, Semaphore } from '@ottla/base'

/** Covers one response of the default `fetch.max.bytes`. */
const MAX_FREE_BYTES = 80 * 1024 * 1024
/** The default size of Node's thread pool. More reads would only wait there, with their buffers allocated. */
const MAX_WHOLE_BATCH_READS = 4

/**
 * A read returns its first batch even beyond the byte limit, so callers cannot reserve that memory. These permits bound
 * it until the read completes and its size is known.
 */
export function createWholeBatchPermits(): Semaphore {
  return new Semaphore(MAX_WHOLE_BATCH_READS)
}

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
