/** Spreads background work over time, so that requests are served meanwhile and disks are not overloaded. */
import { type Clock, sleep, TokenBucket } from '@ottla/base'

/** Long pauses are split so that a shutdown or a new rate takes effect. */
const MAX_PAUSE_MS = 100
/** A shorter remainder, such as a rounding error, carries over to the next call. */
const MIN_PAUSE_MS = 1

export class Throttler {
  readonly #clock: Clock
  readonly #bytesPerSecond: () => number
  readonly #bucket = new TokenBucket({ perSecond: Infinity, burst: 0 })

  constructor(clock: Clock, bytesPerSecond: () => number) {
    this.#clock = clock
    this.#bytesPerSecond = bytesPerSecond
  }

  /** Yields to the event loop, and sleeps as long as the byte rate requires. Returns early once `isAborted` is true. */
  async throttle(bytes: number, isAborted: () => boolean): Promise<void> {
    const clock = this.#clock
    this.#updateLimit()
    this.#bucket.take(bytes, clock.monotonic())
    const remainingMs = (): number => this.#bucket.throttleTimeMs(clock.monotonic())
    do {
      await sleep(clock, Math.min(remainingMs(), MAX_PAUSE_MS))
      this.#updateLimit()
    } while (!isAborted() && remainingMs() >= MIN_PAUSE_MS)
  }

  #updateLimit(): void {
    this.#bucket.limit = { perSecond: Math.max(1, this.#bytesPerSecond()), burst: 0 }
  }
}
