export const DEFAULT_MAX_CONCURRENT_CALLS = 100

/** Limits the concurrent calls of one step's function, across tasks. */
export class CallLimit {
  /** A cautious estimate of how long a call takes, in ms. Infinity until the first one has ended. */
  durationMs: number = Infinity
  readonly #max: number
  readonly #waiting: (() => void)[] = []
  #running = 0

  constructor(max: number) {
    this.#max = max
  }

  get hasRoom(): boolean {
    return this.#running < this.#max
  }

  /** How many calls, one after the other, a new one would have to wait for. */
  get waitingRounds(): number {
    return this.#waiting.length / this.#max
  }

  /** Calls `start` when there is room, in the order of arrival. */
  wait(start: () => void): void {
    this.#waiting.push(start)
  }

  began(): void {
    this.#running++
  }

  ended(durationMs: number): void {
    this.#running--
    const decayed = this.durationMs === Infinity ? 0 : 0.9 * this.durationMs + 0.1 * durationMs
    this.durationMs = Math.max(durationMs, decayed)
    while (this.hasRoom && this.#waiting.length > 0) this.#waiting.shift()!()
  }
}

/** The limits of a stream thread. They outlive its restarts, as the calls in progress do. */
export class CallLimits {
  /** True once a function of the application has returned a promise. */
  hasAsyncSteps = false
  readonly #max: number
  readonly #byStep = new Map<string, CallLimit>()

  constructor(max: number = DEFAULT_MAX_CONCURRENT_CALLS) {
    this.#max = max
  }

  of(step: string): CallLimit {
    if (!this.#byStep.has(step)) this.#byStep.set(step, new CallLimit(this.#max))
    return this.#byStep.get(step)!
  }
}
