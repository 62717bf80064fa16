import type { Clock } from '@ottla/base'

/** Repeats a step until it is closed. Steps never overlap. */
export class Loop {
  readonly #clock: Clock
  #isClosed = false
  #isDue = false
  #endPause: (() => void) | null = null

  /** `step` resolves to the pause before the next one, in ms. It must not reject. */
  constructor(clock: Clock, step: () => number | Promise<number>) {
    this.#clock = clock
    void this.#run(step)
  }

  /** The next step begins without a pause. */
  wake(): void {
    this.#isDue = true
    this.#endPause?.()
  }

  close(): void {
    this.#isClosed = true
    this.wake()
  }

  async #run(step: () => number | Promise<number>): Promise<void> {
    // The owner is still being constructed.
    await Promise.resolve()
    while (!this.#isClosed) {
      this.#isDue = false
      await this.#pause(await step())
    }
  }

  async #pause(ms: number): Promise<void> {
    if (this.#isDue || ms === 0) return
    await new Promise<void>((resolve) => {
      const timer = this.#clock.schedule(ms, resolve)
      this.#endPause = () => {
        timer.cancel()
        resolve()
      }
    })
    this.#endPause = null
  }
}
