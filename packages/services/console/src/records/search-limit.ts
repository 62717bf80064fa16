import { type Clock, sleep, TokenBucket } from '@ottla/base'
import { Quota } from '@ottla/http/light'
import { ThreadBudget } from '../search/thread-budget.ts'

/** Unused time counts up to this much, so that late timers and the latency of a fetch do not lower the rate. */
const BURST_MS = 100
const MAX_MEMORY_BYTES = 512 * 1024 * 1024

/**
 * One rate limit for all searches of a cluster in this process. The size of a fetch is known only afterwards, so each
 * fetch waits off the debt of earlier ones, and only those in flight can exceed the limit.
 */
export class SearchLimit {
  readonly threads: ThreadBudget = new ThreadBudget()
  readonly #clock: Clock
  readonly #bucket: TokenBucket
  readonly #memory: Quota

  /** `Infinity` means no limit. */
  constructor(clock: Clock, bytesPerSecond: number, memoryBytes: number = MAX_MEMORY_BYTES) {
    this.#memory = new Quota({ resource: 'bytes in open searches and exports', capacity: memoryBytes })
    this.#clock = clock
    this.#bucket = new TokenBucket({ perSecond: bytesPerSecond, burst: (bytesPerSecond * BURST_MS) / 1000 })
  }

  /**
   * Returns a function that charges bytes to the user, or releases a negative number of them. It throws like
   * `Quota.acquire`. The rest is released when `signal` aborts, because an abandoned generator never runs `finally`.
   */
  memoryAccount(user: string | null, signal: AbortSignal): (bytes: number) => void {
    const owner = { principal: user ?? '' }
    let chargedBytes = 0
    signal.addEventListener('abort', () => this.#memory.release(owner, chargedBytes), { once: true })
    return (bytes) => {
      if (signal.aborted) return
      this.#memory.acquire(owner, bytes)
      chargedBytes += bytes
    }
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
