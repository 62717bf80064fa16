/** Spreads the work of the cleaner over time, so that requests are served meanwhile and disks are not overloaded. */
import { type Clock, sleep, TokenBucket } from '@ottla/base'

/** Long pauses are split so that the cleaner notices a shutdown. */
const MAX_PAUSE_MS = 100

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
    const nowMs = clock.monotonic()
    this.#bucket.limit = { perSecond: Math.max(1, this.#bytesPerSecond()), burst: 0 }
    this.#bucket.take(bytes, nowMs)
    const resumeAtMs = nowMs + this.#bucket.throttleTimeMs(nowMs)
    do {
      const waitMs = resumeAtMs - clock.monotonic()
      await sleep(clock, Math.max(0, Math.min(waitMs, MAX_PAUSE_MS)))
    } while (!isAborted() && resumeAtMs > clock.monotonic())
  }
}
