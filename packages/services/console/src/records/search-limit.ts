import type { Clock } from '@ottla/base'

/** Unused time counts up to this much, so that late timers and the latency of a fetch do not lower the rate. */
const BURST_MS = 100

/**
 * One rate limit for all searches of a process in one cluster, whoever has started them. The size of a fetch is known
 * only afterwards. So a fetch waits until all earlier ones are paid for, and only those in flight can exceed the limit.
 */
export class SearchLimit {
  readonly #clock: Clock
  readonly #bytesPerMs: number
  /** On the monotonic clock. */
  #paidAt = Number.NEGATIVE_INFINITY

  /** `Infinity` means no limit. */
  constructor(clock: Clock, bytesPerSecond: number) {
    this.#clock = clock
    this.#bytesPerMs = bytesPerSecond / 1000
  }

  /** Rejects with the reason of `signal` if that aborts before the fetch begins. */
  async read<T extends { readonly bytes: Uint8Array }>(fetch: () => Promise<T>, signal: AbortSignal): Promise<T> {
    const waitMs = this.#paidAt - this.#clock.monotonic()
    if (waitMs > 0 && !signal.aborted) await this.#wait(waitMs, signal)
    signal.throwIfAborted()
    const fetched = await fetch()
    this.#paidAt = Math.max(this.#paidAt, this.#clock.monotonic() - BURST_MS) + fetched.bytes.length / this.#bytesPerMs
    return fetched
  }

  #wait(ms: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel()
        signal.removeEventListener('abort', end)
        resolve()
      }
      const timer = this.#clock.schedule(ms, end)
      signal.addEventListener('abort', end)
    })
  }
}
