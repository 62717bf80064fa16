import type { Clock } from '@ottla/base'

/** The limits of all reads together while producers write, in bytes per ms. A search can go on for long. A plain list ends soon, and somebody waits for it. */
const BYTES_PER_MS = { search: 1000, list: 10_000 }
/** Producers count as active for this time after their last write. */
const ACTIVE_MS = 1000

/**
 * Leaves time for the broker in the same process. All searches read one after the other. While producers write to the broker, a rest
 * follows each read.
 */
export class Pace {
  readonly #clock: Clock
  readonly #writes: () => number
  #free: Promise<void> = Promise.resolve()
  #lastWrites: number
  #writtenAt = Number.NEGATIVE_INFINITY

  /** `writes` returns a number that grows with each write to the broker. */
  constructor(clock: Clock, writes: () => number) {
    this.#clock = clock
    this.#writes = writes
    this.#lastWrites = writes()
  }

  async read(kind: keyof typeof BYTES_PER_MS, work: () => Promise<Buffer>): Promise<Buffer> {
    const before = this.#free
    const { promise, resolve: rested } = Promise.withResolvers<void>()
    this.#free = promise
    await before
    let size = 0
    try {
      const bytes = await work()
      size = bytes.length
      return bytes
    } finally {
      const restMs = this.hasProducers() ? size / BYTES_PER_MS[kind] : 0
      if (restMs < 1) rested()
      else this.#clock.schedule(restMs, rested)
    }
  }

  hasProducers(): boolean {
    const [writes, now] = [this.#writes(), this.#clock.monotonic()]
    if (writes !== this.#lastWrites) [this.#lastWrites, this.#writtenAt] = [writes, now]
    return now - this.#writtenAt < ACTIVE_MS
  }
}
