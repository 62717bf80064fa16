import { type Awaitable, type Clock, type CpuQuota } from '@ottla/base'
import { withQuota } from './cpu-quota.ts'

const TIME_SLICE_MS = 5

/** Yields to the event loop every few ms, and for as long as the CPU quota is exceeded. */
export class TimeSlice {
  readonly #clock: Clock
  readonly #quota: CpuQuota | undefined
  /** null until the first work in a turn of the event loop, so that the time of other queries does not count. */
  #endMs: number | null = null
  #undelivered = 0
  #isYielding = false
  #lastDelivery: Promise<unknown> = Promise.resolve()

  constructor(clock: Clock, quota?: CpuQuota) {
    this.#quota = quota
    this.#clock = clock
  }

  get isOver(): boolean {
    const nowMs = this.#clock.monotonic()
    if (this.#endMs === null) {
      this.#endMs = nowMs + TIME_SLICE_MS
      this.#clock.defer(() => (this.#endMs = null))
    }
    return nowMs > this.#endMs || this.#quota?.isExceeded === true
  }

  /** True while a result of `inOrder` waits only for the next time slice. Further input would just queue up. */
  get isYielding(): boolean {
    return this.#isYielding
  }

  async pause(): Promise<void> {
    await new Promise<void>((resolve) => this.#clock.defer(resolve))
    await withQuota(this.#quota, () => {})
  }

  /** Delivers concurrent results in call order, yielding between time slices. */
  inOrder<T>(result: Awaitable<T>, deliver: (result: T) => void): Awaitable<void> {
    if (this.#undelivered === 0 && !(result instanceof Promise)) {
      if (!this.isOver) return deliver(result)
      this.#isYielding = true
    }
    this.#undelivered++
    const settled = Promise.resolve(result).catch(() => {})
    const delivery = this.#lastDelivery.then(async () => {
      try {
        await settled
        if (this.isOver) await this.pause()
        deliver(await result)
      } finally {
        this.#undelivered--
        this.#isYielding = false
      }
    })
    this.#lastDelivery = delivery.catch(() => {})
    return delivery
  }
}
