/** A shard's keyed timers: a heap of deadlines, and a single clock timer for the earliest. */
import { backoffMs, type Clock, Heap, type Timer } from '@ottla/base'
import type { Decision, ShardTimers } from './shard.ts'

type Operation<R> = (now: number) => Decision<R, void>

interface Entry<R> {
  readonly key: string
  /** In monotonic ms. Updated in place when the key is rescheduled for later. */
  deadline: number
  /**
   * The heap's sort key, at most `deadline`. Postponing a deadline leaves the heap untouched, so renewing a session on
   * each heartbeat is cheap.
   */
  readonly queuedAt: number
  readonly sequence: number
  /** null if it was cancelled or replaced by an earlier deadline. */
  operation: Operation<R> | null
}

/** Cancelled entries are swept once there are at least this many and they outnumber the live ones. */
const MIN_DEAD_TO_SWEEP = 64
const INITIAL_BACKOFF_MS = 500
/** Short, because these timers also fence brokers and remove dead group members. */
const MAX_BACKOFF_MS = 4000
/** Thousands of sessions can expire at once. Timers that are still due after this long wait for the next turn. */
const MAX_TURN_MS = 5

export class Timers<R> implements ShardTimers<R> {
  readonly #clock: Clock
  readonly #fire: (key: string, operation: Operation<R>) => void
  readonly #live = new Map<string, Entry<R>>()
  /** Consecutive failures by key. */
  readonly #failures = new Map<string, number>()
  #heap = new Heap<Entry<R>>(isEarlier)
  #sequence = 0
  #armed: Timer | null = null
  #armedAt = Infinity

  /** `fire` runs the operation of a due timer as a write operation. */
  constructor(clock: Clock, fire: (key: string, operation: Operation<R>) => void) {
    this.#clock = clock
    this.#fire = fire
  }

  get size(): number {
    return this.#live.size
  }

  has(key: string): boolean {
    return this.#live.has(key)
  }

  schedule(key: string, delayMs: number, operation: Operation<R>): void {
    const deadline = this.#clock.monotonic() + Math.max(0, delayMs)
    const existing = this.#live.get(key)
    if (existing !== undefined && deadline >= existing.queuedAt) {
      existing.deadline = deadline
      existing.operation = operation
      return
    }
    if (existing !== undefined) existing.operation = null
    this.#push({ key, deadline, queuedAt: deadline, sequence: this.#sequence++, operation })
    this.#arm()
  }

  /** Retries a failed operation, or postpones the timer that has replaced it. Returns the delay in ms. */
  backOff(key: string, failed: Operation<R>): number {
    const failures = this.#failures.get(key) ?? 0
    this.#failures.set(key, failures + 1)
    const next = this.#live.get(key)
    const remainingMs = next === undefined ? 0 : Math.ceil(next.deadline - this.#clock.monotonic())
    const delayMs = Math.max(remainingMs, backoffMs(failures, INITIAL_BACKOFF_MS, MAX_BACKOFF_MS))
    this.schedule(key, delayMs, next?.operation ?? failed)
    return delayMs
  }

  resetBackoff(key: string): void {
    this.#failures.delete(key)
  }

  cancel(key: string): void {
    this.#failures.delete(key)
    const entry = this.#live.get(key)
    if (entry === undefined) return
    entry.operation = null
    this.#live.delete(key)
    this.#sweep()
  }

  /** Brings each deadline forward by the ms that `byMs` returns for its key, and fires the timers that become due. */
  fastForward(byMs: (key: string) => number): void {
    const now = this.#clock.monotonic()
    for (const { key, deadline, operation } of Array.from(this.#live.values())) {
      const ms = byMs(key)
      if (ms > 0) this.schedule(key, deadline - ms - now, operation!)
    }
    this.#armed?.cancel()
    this.#run(Infinity)
  }

  clear(): void {
    this.#live.clear()
    this.#failures.clear()
    this.#heap = new Heap<Entry<R>>(isEarlier)
    this.#armed?.cancel()
    this.#armed = null
    this.#armedAt = Infinity
  }

  #push(entry: Entry<R>): void {
    this.#live.set(entry.key, entry)
    this.#heap.push(entry)
  }

  #arm(): void {
    const next = this.#heap.peek()
    if (next === undefined || next.queuedAt >= this.#armedAt) return
    this.#armed?.cancel()
    this.#armedAt = next.queuedAt
    this.#armed = this.#clock.schedule(next.queuedAt - this.#clock.monotonic(), () => this.#run(MAX_TURN_MS))
  }

  #run(maxMs: number): void {
    this.#armed = null
    this.#armedAt = Infinity
    const now = this.#clock.monotonic()
    for (let next = this.#heap.peek(); next !== undefined && next.queuedAt <= now; next = this.#heap.peek()) {
      this.#heap.pop()
      const { key, operation, deadline } = next
      if (operation === null) continue
      if (deadline > now) {
        this.#push({ key, deadline, queuedAt: deadline, sequence: this.#sequence++, operation })
        continue
      }
      // Delete the key first, so that the operation may set it again.
      this.#live.delete(key)
      next.operation = null
      this.#fire(key, operation)
      if (this.#clock.monotonic() - now >= maxMs) break
    }
    this.#arm()
  }

  /**
   * Removes unused entries. Otherwise the entries of completed joins and members that left would stay until their
   * deadlines.
   */
  #sweep(): void {
    const dead = this.#heap.size - this.#live.size
    if (dead < MIN_DEAD_TO_SWEEP || dead <= this.#live.size) return
    this.#heap = new Heap<Entry<R>>(isEarlier)
    for (const entry of this.#live.values()) this.#heap.push(entry)
  }
}

function isEarlier(a: Entry<unknown>, b: Entry<unknown>): boolean {
  return a.queuedAt < b.queuedAt || (a.queuedAt === b.queuedAt && a.sequence < b.sequence)
}
