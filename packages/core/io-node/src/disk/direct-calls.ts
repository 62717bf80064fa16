/**
 * Decides whether a file call runs on the event loop or in libuv's pool.
 *
 * A start makes about thirty small calls for each partition. If the system has the files in its cache, handing a call
 * to a thread takes several times longer than the call. So during a start, small calls run directly. On a cold disk the
 * pool is faster, because its calls wait at the same time.
 */
export class DirectCalls {
  readonly #monotonic: () => number
  #starts = 0
  /** The number of calls that still go to the pool because a direct call was slow. */
  #toPool = 0
  /** The ms that direct calls have taken in this turn of the event loop. */
  #usedMs = 0

  constructor(monotonic: () => number = () => performance.now()) {
    this.#monotonic = monotonic
  }

  async during<T>(start: () => Promise<T>): Promise<T> {
    this.#starts++
    try {
      return await start()
    } finally {
      this.#starts--
    }
  }

  /** Returns true if the next call shall use `run`. */
  takesNext(): boolean {
    if (this.#starts === 0 || this.#usedMs >= MS_IN_A_TURN) return false
    if (this.#toPool === 0) return true
    this.#toPool--
    return false
  }

  run<T>(call: () => T): T {
    if (this.#usedMs === 0) setImmediate(this.#onTurn)
    const began = this.#monotonic()
    try {
      return call()
    } finally {
      const ms = this.#monotonic() - began
      this.#usedMs += Math.max(ms, LEAST_MS)
      if (ms > SLOW_MS) this.#toPool = CALLS_AFTER_A_SLOW_ONE
    }
  }

  readonly #onTurn = (): void => {
    this.#usedMs = 0
  }
}

/** A call that takes longer has probably waited for the disk. */
const SLOW_MS = 0.3
const CALLS_AFTER_A_SLOW_ONE = 30
/** The event loop must go on, because the node may already be a member of the quorum. */
const MS_IN_A_TURN = 5
/** The caller works between two calls too, so each call counts at least this much. */
const LEAST_MS = 0.01
