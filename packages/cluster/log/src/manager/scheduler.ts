/** Delayed and periodic work for a broker's logs. `stop` ends all of it. */
import type { Timer } from '@ottla/base'
import type { LogWorld } from '../types.ts'

export class Scheduler {
  readonly #world: LogWorld
  readonly #timers = new Set<Timer>()
  #stopped = false

  constructor(world: LogWorld) {
    this.#world = world
  }

  after(delayMs: number, work: () => void): void {
    if (this.#stopped) return
    const timer = this.#world.clock.schedule(delayMs, () => {
      this.#timers.delete(timer)
      work()
    })
    this.#timers.add(timer)
  }

  /**
   * Repeats `work`. The next run begins `intervalMs` after the last one ended. Errors are logged, and the repetition
   * continues.
   */
  every(intervalMs: number | (() => number), work: () => Promise<void>): void {
    this.after(typeof intervalMs === 'number' ? intervalMs : intervalMs(), () => {
      work()
        .catch((error: Error) => {
          this.#world.logger.log('error', 'periodic log maintenance failed', { problem: error.message })
        })
        .finally(() => this.every(intervalMs, work))
    })
  }

  stop(): void {
    this.#stopped = true
    for (const timer of this.#timers) timer.cancel()
    this.#timers.clear()
  }
}
