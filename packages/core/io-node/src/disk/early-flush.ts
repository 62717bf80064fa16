/** A background flush starts at this many unflushed bytes. */
export const EARLY_FLUSH_BYTES: number = 128 * 1024 * 1024

/** Only one early flush runs in the process, because each one takes a thread of libuv's pool for a long time. */
let isAnyRunning = false

/**
 * Flushes a growing file in the background. A log must flush a full segment before it writes the next one. Without
 * early flushes, the system may still have the whole gigabyte in memory then, and producers wait for seconds.
 *
 * An early flush gives no durability guarantee. But the system reports a lost write only once, so its error must reach
 * the owner of the file.
 */
export class EarlyFlush {
  readonly #flush: () => Promise<void>
  #unflushedBytes = 0
  #running: Promise<void> | null = null
  #error: Error | null = null

  constructor(flush: () => Promise<void>) {
    this.#flush = flush
  }

  recordWrite(bytes: number): void {
    this.#unflushedBytes += bytes
    if (this.#unflushedBytes < EARLY_FLUSH_BYTES || isAnyRunning) return
    this.#unflushedBytes = 0
    isAnyRunning = true
    this.#running = this.#flush()
      .catch((error: Error) => {
        this.#error ??= error
      })
      .finally(() => {
        isAnyRunning = false
        this.#running = null
      })
  }

  /** Flushes all bytes that are written. Also rejects if an early flush has failed since the last call. */
  async flush(): Promise<void> {
    this.#unflushedBytes = 0
    await this.#flush()
    // The kernel may have reported the write error to a concurrent background flush instead.
    await this.settle()
  }

  /** Waits for the early flush, if one runs. Rejects if one has failed since the last call. */
  async settle(): Promise<void> {
    if (this.#running !== null) await this.#running
    const error = this.#error
    this.#error = null
    if (error !== null) throw error
  }
}
