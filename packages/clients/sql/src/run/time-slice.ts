import { type Clock, type CpuQuota } from '@ottla/base'
import { withQuota } from './cpu-quota.ts'

const TIME_SLICE_MS = 5

/** Yields to the event loop every few ms, and for as long as the CPU quota is exceeded. */
export class TimeSlice {
  readonly #clock: Clock
  readonly #quota: CpuQuota | undefined
  #endMs: number
  #lastDelivery: Promise<unknown> = Promise.resolve()

  constructor(clock: Clock, quota?: CpuQuota) {
    this.#quota = quota
    this.#clock = clock
    this.#endMs = clock.monotonic() + TIME_SLICE_MS
  }

  get isOver(): boolean {
    return this.#clock.monotonic() > this.#endMs || this.#quota?.isExceeded === true
  }

  async pause(): Promise<void> {
    await new Promise<void>((resolve) => this.#clock.defer(resolve))
    await withQuota(this.#quota, () => {})
    this.#endMs = this.#clock.monotonic() + TIME_SLICE_MS
  }

  /** Delivers concurrent results in call order, yielding between time slices. */
  inOrder<T>(result: Promise<T>): Promise<T> {
    const settled = result.catch(() => {})
    this.#lastDelivery = this.#lastDelivery.then(async () => {
      await settled
      if (this.isOver) await this.pause()
    })
    return this.#lastDelivery.then(() => result)
  }
}
