import { type Clock, sleep, TokenBucket } from '@ottla/base'

/** Unused time counts up to this much, so that late timers and the latency of a fetch do not lower the rate. */
const BURST_MS = 100

/**
 * One rate limit for all searches of a cluster in this process. The size of a fetch is known only afterwards, so each
 * fetch waits off the debt of earlier ones, and only those in flight can exceed the limit.
 */
export class SearchLimit {
  readonly #clock: Clock
  readonly #bucket: TokenBucket

  /** `Infinity` means no limit. */
  constructor(clock: Clock, bytesPerSecond: number) {
    this.#clock = clock
    this.#bucket = new TokenBucket({ perSecond: bytesPerSecond, burst: (bytesPerSecond * BURST_MS) / 1000 })
  }

  /** Rejects with the reason of `signal` if that aborts before the fetch begins. */
  async read<T extends { readonly bytes: Uint8Array }>(fetch: () => Promise<T>, signal: AbortSignal): Promise<T> {
    const waitMs = this.#bucket.throttleTimeMs(this.#clock.monotonic())
    if (waitMs > 0) await sleep(this.#clock, waitMs, signal)
    signal.throwIfAborted()
    const fetched = await fetch()
    this.#bucket.take(fetched.bytes.length, this.#clock.monotonic())
    return fetched
  }
}
