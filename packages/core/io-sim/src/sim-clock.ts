import { assert, type Clock, type Timer, TimerQueue } from '@ottla/base'

/**
 * Virtual time. Time moves only when you call `runFor`, `runUntil`, `drive`, `settle` or `step`.
 *
 * Events run one at a time, ordered by time and then by the order of scheduling. After each event its microtasks run to
 * the end, so a run depends only on the code and the seed. Code inside must not wait for the real world (timers, files,
 * sockets, worker threads): the wait would end at a different place in each run.
 */
export class SimClock implements Clock {
  #monotonicMs = 0
  #wallOffsetMs: number
  readonly #timers = new TimerQueue()
  #deferred: (() => void)[] = []
  #deferredHead = 0
  /** Incremented whenever work is scheduled. Without a barrier, this shows that code is still running. */
  #activity = 0
  #driving = false
  readonly #barrier: (() => Promise<void>) | null
  #eventsRun = 0

  constructor(options: SimClockOptions = {}) {
    this.#wallOffsetMs = options.wallMs ?? DEFAULT_WALL_MS
    this.#barrier = options.barrier ?? null
  }

  now(): number {
    return Math.floor(this.#monotonicMs + this.#wallOffsetMs)
  }

  monotonic(): number {
    return this.#monotonicMs
  }

  schedule(delayMs: number, fire: () => void): Timer {
    assert(!Number.isNaN(delayMs), 'a delay is a number')
    this.#activity++
    return this.#timers.add(this.#monotonicMs + Math.max(0, delayMs), fire)
  }

  defer(run: () => void): void {
    this.#activity++
    this.#deferred.push(run)
  }

  /** Events run since the start. Two runs with the same seed have the same number. */
  get eventsRun(): number {
    return this.#eventsRun
  }

  /** Timers that are set and not cancelled. To find leaks, check that it is 0 after everything was closed. */
  get pendingTimers(): number {
    return this.#timers.size
  }

  /** Moves the wall clock. The monotonic clock does not change. */
  jumpWall(deltaMs: number): void {
    this.#wallOffsetMs += deltaMs
  }

  /** Runs everything that is due now, including events that this creates, without moving time. */
  async settle(): Promise<void> {
    await this.#exclusively(() => this.#settle())
  }

  /** Moves time to the next event and runs it. Returns false if there is no event. */
  async step(): Promise<boolean> {
    return await this.#exclusively(async () => {
      await this.#drain()
      if (this.#runDeferred()) {
        await this.#drain()
        return true
      }
      if (!this.#fireNext(Infinity)) return false
      await this.#drain()
      return true
    })
  }

  async runFor(durationMs: number): Promise<void> {
    await this.runUntil(this.#monotonicMs + durationMs)
  }

  /** Runs everything up to and including `monotonicMs`, and sets the time to it. */
  async runUntil(monotonicMs: number): Promise<void> {
    await this.#exclusively(async () => {
      await this.#settle()
      while (this.#fireNext(monotonicMs)) {
        await this.#drain()
        await this.#settle()
      }
      if (monotonicMs > this.#monotonicMs) this.#monotonicMs = monotonicMs
    })
  }

  /**
   * Runs until `work` has settled, without any further event, and returns its result. Throws if the work hangs: no
   * events are left, or `limitMs` of virtual time have passed.
   */
  async drive<T>(work: Promise<T>, limitMs: number = DEFAULT_DRIVE_LIMIT_MS): Promise<T> {
    let settled = false
    const done = (): void => {
      settled = true
    }
    work.then(done, done)
    const deadline = this.#monotonicMs + limitMs
    await this.#exclusively(async () => {
      // Some work needs no event. Check for that first, so that no unrelated event runs.
      await this.#drain()
      while (!settled) {
        if (!this.#runDeferred() && !this.#fireNext(Infinity)) throw new Error('the simulation has nothing left to run')
        await this.#drain()
        if (this.#monotonicMs > deadline) {
          throw new Error(`the simulation timed out after ${limitMs} ms of virtual time`)
        }
      }
    })
    return await work
  }

  async #exclusively<T>(run: () => Promise<T>): Promise<T> {
    assert(!this.#driving, 'only one caller drives a clock at a time')
    this.#driving = true
    try {
      return await run()
    } finally {
      this.#driving = false
    }
  }

  async #settle(): Promise<void> {
    await this.#drain()
    for (let steps = 0; this.#runDeferred() || this.#fireNext(this.#monotonicMs); steps++) {
      assert(steps < MAX_STEPS_WITHOUT_TIME, 'time does not move: events make new events for the same moment')
      await this.#drain()
    }
  }

  #runDeferred(): boolean {
    if (this.#deferredHead === this.#deferred.length) return false
    const run = this.#deferred[this.#deferredHead++]!
    if (this.#deferredHead === this.#deferred.length) {
      this.#deferred = []
      this.#deferredHead = 0
    }
    this.#eventsRun++
    run()
    return true
  }

  #fireNext(latestMs: number): boolean {
    const at = this.#timers.nextAt()
    const fire = at === Infinity ? null : this.#timers.takeDue(latestMs)
    if (fire === null) return false
    if (at > this.#monotonicMs) this.#monotonicMs = at
    this.#eventsRun++
    fire()
    return true
  }

  async #drain(): Promise<void> {
    if (this.#barrier !== null) {
      await this.#barrier()
      return
    }
    // Without a barrier, nothing shows that the microtask queue is empty. Code that does not use clock, disk or network
    // for this many turns counts as done. Both ways are deterministic.
    for (let quiet = 0, seen = this.#activity; quiet < QUIET_MICROTASK_TURNS; quiet++) {
      await Promise.resolve()
      if (this.#activity !== seen) {
        seen = this.#activity
        quiet = 0
      }
    }
  }
}

export interface SimClockOptions {
  /** Wall clock at the start, milliseconds since the epoch. */
  readonly wallMs?: number
  /**
   * Resolves when the microtask queue is empty: `() => new Promise((resolve) => setImmediate(resolve))` in Node. You
   * must pass it, because this package has no timers. Without it, the clock waits for a fixed number of turns.
   */
  readonly barrier?: () => Promise<void>
}

/** 2026-01-01T00:00:00Z. Any fixed time would do. */
const DEFAULT_WALL_MS = 1_767_225_600_000
const DEFAULT_DRIVE_LIMIT_MS = 600_000
const MAX_STEPS_WITHOUT_TIME = 1_000_000
const QUIET_MICROTASK_TURNS = 48
