import { type Clock } from '@ottla/base'

const TIME_SLICE_MS = 5

/** Yields to the event loop every few ms. */
export class TimeSlice {
  readonly #clock: Clock
  #endMs: number
  #lastDelivery: Promise<unknown> = Promise.resolve()

  constructor(clock: Clock) {
    this.#clock = clock
    this.#endMs = clock.monotonic() + TIME_SLICE_MS
  }

  get isOver(): boolean {
    return this.#clock.monotonic() > this.#endMs
  }

  async pause(): Promise<void> {
    await new Promise<void>((resolve) => this.#clock.defer(resolve))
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
