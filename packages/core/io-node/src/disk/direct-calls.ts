/**
 * Decides whether a file call runs synchronously or in libuv's pool.
 *
 * Startup makes about thirty small calls per partition. With a warm page cache, the thread handoff costs several times
 * more than the call, so they run synchronously. On a cold disk the pool is faster, because its calls overlap.
 */
export class DirectCalls {
  readonly #monotonic: () => number
  #activeStartups = 0
  /** The number of calls that still go to the pool because a direct call was slow. */
  #pooledCallsLeft = 0
  /** The ms that direct calls have taken in this turn of the event loop. */
  #usedMs = 0

  constructor(monotonic: () => number = () => performance.now()) {
    this.#monotonic = monotonic
  }

  async during<T>(start: () => Promise<T>): Promise<T> {
    this.#activeStartups++
    try {
      return await start()
    } finally {
      this.#activeStartups--
    }
  }

  /** True if the next call should run synchronously through `run`. */
  shouldRunSync(): boolean {
    if (this.#activeStartups === 0 || this.#usedMs >= TIME_SLICE_MS) return false
    if (this.#pooledCallsLeft === 0) return true
    this.#pooledCallsLeft--
    return false
  }

  run<T>(call: () => T): T {
    if (this.#usedMs === 0) setImmediate(this.#resetTimeSlice)
    const startMs = this.#monotonic()
    try {
      return call()
    } finally {
      const elapsedMs = this.#monotonic() - startMs
      this.#usedMs += Math.max(elapsedMs, MIN_CHARGE_MS)
      if (elapsedMs > SLOW_CALL_THRESHOLD_MS) this.#pooledCallsLeft = POOLED_CALLS_AFTER_SLOW
    }
  }

  readonly #resetTimeSlice = (): void => {
    this.#usedMs = 0
  }
}

/** A call that takes longer has probably waited for the disk. */
const SLOW_CALL_THRESHOLD_MS = 0.3
const POOLED_CALLS_AFTER_SLOW = 30
/** The event loop must stay responsive, because the node may already be in the quorum. */
const TIME_SLICE_MS = 5
/** The minimum charge per call, which accounts for the caller's work between calls. */
const MIN_CHARGE_MS = 0.01
