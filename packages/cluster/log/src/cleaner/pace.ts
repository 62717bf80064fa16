/** Spreads the work of the cleaner over time, so that requests are served meanwhile and disks are not overloaded. */
import { type Clock, sleep } from '@ottla/base'

/** A long pause has several parts. After each part, the cleaner checks whether it must stop. */
const MAX_PAUSE_MS = 100

export class Pace {
  readonly #clock: Clock
  readonly #bytesPerSecond: () => number
  /** The next bytes must wait until this time. */
  #freeAtMs: number

  constructor(clock: Clock, bytesPerSecond: () => number) {
    this.#clock = clock
    this.#bytesPerSecond = bytesPerSecond
    this.#freeAtMs = clock.monotonic()
  }

  /**
   * Call this after each step. It lets other work run, and waits longer if the limit for bytes requires it. Returns
   * early if `isOver` becomes true.
   */
  async pause(bytes: number, isOver: () => boolean): Promise<void> {
    const clock = this.#clock
    this.#freeAtMs = Math.max(this.#freeAtMs, clock.monotonic()) + (bytes / Math.max(1, this.#bytesPerSecond())) * 1000
    do {
      const waitMs = this.#freeAtMs - clock.monotonic()
      await sleep(clock, Math.max(0, Math.min(waitMs, MAX_PAUSE_MS)))
    } while (!isOver() && this.#freeAtMs > clock.monotonic())
  }
}
