/**
 * Requests that wait for partitions, for example a fetch until there are enough bytes. A waiter checks again when one
 * of its partitions changes or when its time is over.
 */
import type { Clock, Metrics, Timer } from '@ottla/base'

export interface Waiter {
  /**
   * Checks again. Returns true when the request is answered. If `expired`, the time is over and the waiter must answer
   * now.
   */
  attempt(expired: boolean): boolean
}

/** A waiter that has not answered yet and was not cancelled. */
export interface Parked {
  cancel(): void
}

/** Unlike a waiter, a subscriber can outlive a request, and learns of a change synchronously. */
export interface Subscriber {
  changed(): void
}

/** A request waits either for partitions, or for a `Watchlist` that subscribes to them. */
type WaitKey<K> = K | { park(delayMs: number, waiter: Waiter): Parked }

/** The keys are partitions. A waiter may have several keys. */
export class Waiters<K> {
  readonly #clock: Clock
  readonly #byKey = new Map<WaitKey<K>, Set<Entry<K>>>()
  readonly #subscribers = new Map<WaitKey<K>, Set<Subscriber>>()
  #woken: Entry<K>[] = []
  #scheduled = false
  #size = 0
  #wakeCount = 0

  constructor(clock: Clock, metrics: Metrics, operation: string) {
    this.#clock = clock
    const tags = { delayedOperation: operation }
    metrics.gauge(
      { group: 'kafka.server', type: 'DelayedOperationPurgatory', name: 'PurgatorySize', tags },
      () => this.#size,
    )
  }

  get size(): number {
    return this.#size
  }

  /** While this number stays the same, no key has changed. */
  get wakeCount(): number {
    return this.#wakeCount
  }

  get subscriptionCount(): number {
    let count = 0
    for (const { size } of this.#subscribers.values()) count += size
    return count
  }

  /** The subscription ends with the next `wake` of the key. */
  subscribe(key: K, subscriber: Subscriber): void {
    let subscribers = this.#subscribers.get(key)
    if (subscribers === undefined) this.#subscribers.set(key, (subscribers = new Set()))
    subscribers.add(subscriber)
  }

  /** Keeps an empty set for the next request. `wake` removes it, at the latest when the partition closes. */
  unsubscribe(key: K, subscriber: Subscriber): void {
    this.#subscribers.get(key)?.delete(subscriber)
  }

  park(keys: Iterable<WaitKey<K>>, delayMs: number, waiter: Waiter): Parked {
    const entry: Entry<K> = { waiter, keys: [...keys], timer: null, done: false, woken: false }
    for (const key of entry.keys) {
      let set = this.#byKey.get(key)
      if (set === undefined) this.#byKey.set(key, (set = new Set()))
      set.add(entry)
    }
    this.#size++
    entry.timer = this.#clock.schedule(delayMs, () => {
      if (!entry.done) this.#finish(entry, entry.waiter.attempt(true))
    })
    return { cancel: () => this.#forget(entry) }
  }

  /**
   * Call this when something changed at `key`. Its waiters check again at the end of this turn of the event loop, so
   * all changes of one turn share a response.
   */
  wake(key: WaitKey<K>): void {
    this.#wakeCount++
    const subscribers = this.#subscribers.get(key)
    if (subscribers !== undefined) {
      this.#subscribers.delete(key)
      for (const subscriber of subscribers) subscriber.changed()
    }
    const set = this.#byKey.get(key)
    if (set === undefined) return
    for (const entry of set) {
      if (entry.woken) continue
      entry.woken = true
      this.#woken.push(entry)
    }
    if (this.#woken.length === 0 || this.#scheduled) return
    this.#scheduled = true
    this.#clock.defer(() => this.#attemptWoken())
  }

  /** Call this when the broker stops. Every waiter answers now. */
  expireAll(): void {
    for (const set of this.#byKey.values()) {
      for (const entry of set) if (!entry.done) this.#finish(entry, entry.waiter.attempt(true))
    }
  }

  #attemptWoken(): void {
    this.#scheduled = false
    const woken = this.#woken
    this.#woken = []
    for (const entry of woken) {
      entry.woken = false
      if (!entry.done) this.#finish(entry, entry.waiter.attempt(false))
    }
  }

  #finish(entry: Entry<K>, answered: boolean): void {
    if (answered) this.#forget(entry)
  }

  #forget(entry: Entry<K>): void {
    if (entry.done) return
    entry.done = true
    this.#size--
    entry.timer?.cancel()
    for (const key of entry.keys) {
      const set = this.#byKey.get(key)
      set?.delete(entry)
      if (set?.size === 0) this.#byKey.delete(key)
    }
  }
}

interface Entry<K> {
  readonly waiter: Waiter
  readonly keys: readonly WaitKey<K>[]
  timer: Timer | null
  done: boolean
  woken: boolean
}
