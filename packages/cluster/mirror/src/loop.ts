import { type Clock, sleep } from '@ottla/base'

/** Repeats a step until it is closed. Steps never overlap. */
export class Loop {
  readonly #clock: Clock
  #isClosed = false
  #isDue = false
  #wakeup: AbortController | null = null

  /** `step` resolves to the pause before the next one, in ms. It must not reject. */
  constructor(clock: Clock, step: () => number | Promise<number>) {
    this.#clock = clock
    void this.#run(step)
  }

  /** Skips the pause before the next step. */
  wake(): void {
    this.#isDue = true
    this.#wakeup?.abort()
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
    this.#wakeup = new AbortController()
    await sleep(this.#clock, ms, this.#wakeup.signal)
  }
}
