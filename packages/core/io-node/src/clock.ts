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
  readonly #keepsProcessAlive: boolean
  #timeout: NodeJS.Timeout | null = null
  #timeoutAt = Infinity
  #deferred: (() => void)[] = []
  #stopped = false
  #testTime: TestTime | undefined

  /**
   * With `unref`, timers do not keep the process alive. For brokers inside another program. `time` moves only the wall
   * clock, so that no request times out when a test advances it.
   */
  constructor(options: { readonly unref?: boolean; readonly time?: TestTime } = {}) {
    this.#testTime = options.time
    this.#keepsProcessAlive = options.unref !== true
  }

  now(): number {
    return dateNow() + (this.#testTime?.offsetMs ?? 0)
  }

  monotonic(): number {
    return performance.now()
  }

  schedule(delayMs: number, fire: () => void): Timer {
    const deadlineMs = performance.now() + Math.max(0, delayMs)
    const timer = this.#timers.add(deadlineMs, fire)
    this.#arm(deadlineMs)
    return timer
  }

  scheduleAt(timeMs: number, fire: () => void): Timer {
    const alarms = this.#testTime?.alarms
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
    this.#testTime = publishedTime(broker) ?? this.#testTime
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

  #arm(deadlineMs: number): void {
    if (this.#stopped || deadlineMs >= this.#timeoutAt) return
    if (this.#timeout !== null) clearTimeout(this.#timeout)
    this.#timeoutAt = deadlineMs
    const delayMs = Math.min(MAX_TIMEOUT_MS, Math.max(1, Math.ceil(deadlineMs - performance.now())))
    this.#timeout = setTimeout(this.#onTimeout, delayMs)
    if (!this.#keepsProcessAlive) this.#timeout.unref()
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
    const callbacks = this.#stopped ? [] : this.#deferred
    this.#deferred = []
    let done = 0
    try {
      for (; done < callbacks.length; done++) callbacks[done]!()
    } finally {
      // An exception ends the process, unless a listener handles it. In that case the remaining functions must still
      // run.
      if (done < callbacks.length) {
        if (this.#deferred.length === 0) setImmediate(this.#runDeferred)
        this.#deferred = [...callbacks.slice(done + 1), ...this.#deferred]
      }
    }
  }
}

/** The longest delay that Node's timers support. After that the queue is checked again. */
const MAX_TIMEOUT_MS = 2 ** 31 - 1
