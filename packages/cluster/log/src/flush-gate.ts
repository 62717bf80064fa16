/**
 * Limits how many logs flush at the same time. Each flush blocks a thread of Node's thread pool until the disk has
 * finished. Without a limit, many active partitions would leave no thread for reads.
 */
export class FlushGate {
  readonly #limit: number
  #running = 0
  readonly #waiting: (() => void)[] = []

  /** `limit` flushes at a time, at least 1. */
  constructor(limit: number) {
    this.#limit = Math.max(1, limit)
  }

  get running(): number {
    return this.#running
  }

  /**
   * Waits for a free place: returns null if there is one, otherwise a promise. Call `leave` to free the place again.
   */
  enter(): Promise<void> | null {
    if (this.#running < this.#limit) {
      this.#running++
      return null
    }
    return new Promise((resolve) => this.#waiting.push(resolve))
  }

  leave(): void {
    const next = this.#waiting.shift()
    if (next === undefined) this.#running--
    else next()
  }
}

/** The `ottla` command has 16 threads for files. Half of them stay free for reads and group commits. */
export const DEFAULT_CONCURRENT_FLUSHES = 8

/** The duration of every flush of records, whether of a segment or of the write-ahead log. */
export const FLUSH_TIME_METRIC = { group: 'kafka.log', type: 'LogFlushStats', name: 'LogFlushRateAndTimeMs' } as const
