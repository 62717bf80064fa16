import type { Clock, Timer } from '@ottla/base'

/**
 * The clock of one process, on top of a shared clock. After a kill none of its timers run, even if code still has
 * references to its state. After a pause (SIGSTOP, a long garbage collection) the missed timers run late, all at once.
 * The process can have a wrong wall clock.
 */
export class ProcessClock implements Clock {
  readonly #clock: Clock
  #state: 'running' | 'paused' | 'dead' = 'running'
  #pausedWork: (() => void)[] = []
  /** Milliseconds by which this process's wall clock is ahead. */
  wallSkewMs = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  now(): number {
    return this.#clock.now() + this.wallSkewMs
  }

  monotonic(): number {
    return this.#clock.monotonic()
  }

  schedule(delayMs: number, fire: () => void): Timer {
    if (this.#state === 'dead') return { cancel: () => {} }
    let live = true
    const timer = this.#clock.schedule(delayMs, () =>
      this.#run(() => {
        if (live) fire()
      }),
    )
    return {
      cancel: () => {
        live = false
        timer.cancel()
      },
    }
  }

  defer(run: () => void): void {
    if (this.#state !== 'dead') this.#clock.defer(() => this.#run(run))
  }

  get alive(): boolean {
    return this.#state !== 'dead'
  }

  kill(): void {
    this.#state = 'dead'
    this.#pausedWork = []
  }

  pause(): void {
    if (this.#state === 'running') this.#state = 'paused'
  }

  resume(): void {
    if (this.#state !== 'paused') return
    this.#state = 'running'
    const pausedWork = this.#pausedWork
    this.#pausedWork = []
    for (const run of pausedWork) this.#clock.defer(() => this.#run(run))
  }

  #run(work: () => void): void {
    if (this.#state === 'running') work()
    else if (this.#state === 'paused') this.#pausedWork.push(work)
  }
}
