/**
 * A serialized work loop. `pump()` runs `step` repeatedly until it finds no work, never concurrently. A call during a
 * step causes at least one more step.
 */
export class Pump {
  readonly #step: () => Promise<boolean>
  #running = false
  #again = false
  #idle: (() => void)[] = []

  /** `step` does one piece of work and resolves to false when it found none. It must not throw. */
  constructor(step: () => Promise<boolean>) {
    this.#step = step
  }

  get running(): boolean {
    return this.#running
  }

  pump(): void {
    if (this.#running) {
      this.#again = true
      return
    }
    this.#running = true
    void this.#run()
  }

  /** Resolves when the loop runs out of work. */
  whenIdle(): Promise<void> {
    if (!this.#running) return Promise.resolve()
    return new Promise((resolve) => this.#idle.push(resolve))
  }

  async #run(): Promise<void> {
    do {
      this.#again = false
      while (await this.#step());
    } while (this.#again)
    this.#running = false
    const idle = this.#idle
    this.#idle = []
    for (const resolve of idle) resolve()
  }
}
