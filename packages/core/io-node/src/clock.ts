import { type Address, type Clock, type Timer, TimerQueue } from '@ottla/base'
import { clearTimeout, dateNow, performance, setImmediate, setTimeout } from './real-timers.ts'
import { type Alarm, publishedTime, type TestTime } from './test-time.ts'

/**
 * Real time. All timers share one queue and one timer of Node, so that setting a timer costs no system call.
 *
 * `defer` runs after all sockets that were readable in this turn of the event loop have been handled. So the records of
 * all these requests are written and flushed together.
 */
export class NodeClock implements Clock {
  readonly #timers = new TimerQueue(() => this.#disarm())
  readonly #keepsProcess: boolean
  #timeout: NodeJS.Timeout | null = null
  #timeoutAt = Infinity
  #deferred: (() => void)[] = []
  #stopped = false
  #time: TestTime | undefined

  /**
   * With `unref`, timers do not keep the process alive. For brokers inside another program. `time` moves only the wall
   * clock, so that no request times out when a test advances it.
   */
  constructor(options: { readonly unref?: boolean; readonly time?: TestTime } = {}) {
    this.#time = options.time
    this.#keepsProcess = options.unref !== true
  }

  now(): number {
    return dateNow() + (this.#time?.offsetMs ?? 0)
  }

  monotonic(): number {
    return performance.now()
  }

  schedule(delayMs: number, fire: () => void): Timer {
    const at = performance.now() + Math.max(0, delayMs)
    const timer = this.#timers.add(at, fire)
    this.#arm(at)
    return timer
  }

  scheduleAt(timeMs: number, fire: () => void): Timer {
    const alarms = this.#time?.alarms
    const arm = (): Timer =>
      this.schedule(timeMs - this.now(), () => {
        alarms?.delete(alarm)
        fire()
      })
    let timer = arm()
    const alarm: Alarm = {
      timeMs,
      clockMoved: () => {
        timer.cancel()
        timer = arm()
      },
    }
    alarms?.add(alarm)
    return {
      cancel: () => {
        alarms?.delete(alarm)
        timer.cancel()
      },
    }
  }

  follow(broker: Address): void {
    this.#time = publishedTime(broker) ?? this.#time
  }

  defer(run: () => void): void {
    this.#deferred.push(run)
    if (this.#deferred.length === 1) setImmediate(this.#runDeferred)
  }

  /** Cancels all pending work and lets the process exit. Used when a test kills a broker. */
  stop(): void {
    this.#stopped = true
    this.#disarm()
  }

  #arm(at: number): void {
    if (this.#stopped || at >= this.#timeoutAt) return
    if (this.#timeout !== null) clearTimeout(this.#timeout)
    this.#timeoutAt = at
    const delayMs = Math.min(MAX_TIMEOUT_MS, Math.max(1, Math.ceil(at - performance.now())))
    this.#timeout = setTimeout(this.#onTimeout, delayMs)
    if (!this.#keepsProcess) this.#timeout.unref()
  }

  /** Clears the Node timer, which would otherwise keep the process alive. */
  #disarm(): void {
    if (this.#timeout !== null) clearTimeout(this.#timeout)
    this.#timeout = null
    this.#timeoutAt = Infinity
  }

  readonly #onTimeout = (): void => {
    this.#timeout = null
    this.#timeoutAt = Infinity
    // A timer scheduled by a firing timer waits for the next turn, so that timers cannot starve I/O.
    const now = performance.now()
    try {
      for (let fire = this.#timers.takeDue(now); fire !== null; fire = this.#timers.takeDue(now)) fire()
    } finally {
      const next = this.#timers.nextAt()
      if (next !== Infinity) this.#arm(next)
    }
  }

  readonly #runDeferred = (): void => {
    const runs = this.#stopped ? [] : this.#deferred
    this.#deferred = []
    let done = 0
    try {
      for (; done < runs.length; done++) runs[done]!()
    } finally {
      // An exception ends the process, unless a listener handles it. In that case the remaining functions must still
      // run.
      if (done < runs.length) {
        if (this.#deferred.length === 0) setImmediate(this.#runDeferred)
        this.#deferred.unshift(...runs.slice(done + 1))
      }
    }
  }
}

/** The longest delay that Node's timers support. After that the queue is checked again. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1
