/** Holds delayed requests, such as a fetch that waits for `minBytes`, until a partition changes or they time out. */
import { type Clock, LinkedList, type ListNode, type Metrics, type Timer } from '@ottla/base'

export interface DelayedOperation {
  /** Returns true if the operation is complete. If `expired`, it must complete now. */
  tryComplete(expired: boolean): boolean
}

/** A handle for cancelling a delayed operation. */
export interface ParkedOperation {
  cancel(): void
}

/** Unlike a waiter, a subscriber can outlive a request, and learns of a change synchronously. */
export interface Subscriber {
  changed(): void
}

export interface Subscription<K> {
  readonly key: K
  readonly node: ListNode<Subscriber>
}

/** A request waits either for partitions, or for a `Watchlist` that subscribes to them. */
type WaitKey<K> = K | { park(delayMs: number, waiter: DelayedOperation): ParkedOperation }

/** The keys are partitions. A waiter may have several keys. */
export class Purgatory<K extends object> {
  readonly #clock: Clock
  readonly #byKey = new Map<WaitKey<K>, Set<Entry<K>>>()
  readonly #subscribers = new WeakMap<WaitKey<K>, LinkedList<Subscriber>>()
  #subscriptionCount = 0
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

  /** Increments on every `wake`, so callers can detect that some key has changed. */
  get wakeCount(): number {
    return this.#wakeCount
  }

  get subscriptionCount(): number {
    return this.#subscriptionCount
  }

  /** The subscription ends with the next `wake` of the key. */
  subscribe(key: K, subscriber: Subscriber): Subscription<K> {
    let subscribers = this.#subscribers.get(key)
    if (subscribers === undefined) this.#subscribers.set(key, (subscribers = new LinkedList()))
    this.#subscriptionCount++
    return { key, node: subscribers.push(subscriber) }
  }

  /** The subscription must not have ended. */
  unsubscribe({ key, node }: Subscription<K>): void {
    this.#subscriptionCount--
    this.#subscribers.get(key)!.remove(node)
  }

  park(keys: Iterable<WaitKey<K>>, delayMs: number, waiter: DelayedOperation): ParkedOperation {
    const entry: Entry<K> = { waiter, keys: [...keys], timer: null, woken: false }
    for (const key of entry.keys) {
      let set = this.#byKey.get(key)
      if (set === undefined) this.#byKey.set(key, (set = new Set()))
      set.add(entry)
    }
    this.#size++
    entry.timer = this.#clock.schedule(delayMs, () => this.#tryComplete(entry, true))
    return { cancel: () => this.#remove(entry) }
  }

  /**
   * Signals a change of `key`. Its operations are retried at the end of this event loop iteration, so that several
   * changes share a response.
   */
  wake(key: WaitKey<K>): void {
    this.#wakeCount++
    const subscribers = this.#subscribers.get(key)
    while (subscribers !== undefined && subscribers.size > 0) {
      this.#subscriptionCount--
      subscribers.shift()!.changed()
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
    this.#clock.defer(() => this.#tryCompleteWoken())
  }

  /** Forces all operations to complete at shutdown. */
  expireAll(): void {
    for (const set of this.#byKey.values()) {
      for (const entry of set) this.#tryComplete(entry, true)
    }
  }

  #tryCompleteWoken(): void {
    this.#scheduled = false
    const woken = this.#woken
    this.#woken = []
    for (const entry of woken) {
      entry.woken = false
      this.#tryComplete(entry, false)
    }
  }

  #tryComplete(entry: Entry<K>, expired: boolean): void {
    if (entry.waiter?.tryComplete(expired) === true) this.#remove(entry)
  }

  #remove(entry: Entry<K>): void {
    if (entry.waiter === null) return
    entry.waiter = null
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
  /** null when done. The entry may linger in V8's hash tables (see `LinkedList`), but its request must not. */
  waiter: DelayedOperation | null
  readonly keys: readonly WaitKey<K>[]
  timer: Timer | null
  woken: boolean
}
