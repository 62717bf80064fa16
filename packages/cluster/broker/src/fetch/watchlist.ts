/**
 * Tracks which partitions of a fetch need reading, so that its cost follows the partitions that changed.
 *
 * An entry is either pending or idle, and fetches read only the pending ones. The reader calls `watch` before it reads
 * an entry, and `markIdle` if it found nothing to report. The next change of the partition makes the entry pending
 * again and wakes the parked request.
 *
 * A subscription fires once, and only an entry that is still subscribed can become idle. Therefore a change during an
 * asynchronous read is never lost, and an abandoned session costs each partition at most one notification.
 */

import { LinkedList, type ListNode } from '@ottla/base'
import type { DelayedOperation, ParkedOperation, Purgatory, Subscriber, Subscription } from './purgatory.ts'

/** One partition of a `Watchlist`. All fields but `value` belong to the list. */
export class WatchlistEntry<K extends object, V> implements Subscriber {
  readonly value: V
  /** Entries are read in ascending order of position. */
  position: number
  subscription: Subscription<K> | null = null
  /** null while the entry is idle. */
  pendingNode: ListNode<WatchlistEntry<K, V>> | null = null
  onIdleEnd: (() => void) | null = null
  readonly #list: Watchlist<K, V>

  constructor(list: Watchlist<K, V>, value: V, position: number) {
    this.#list = list
    this.value = value
    this.position = position
  }

  changed(): void {
    this.subscription = null
    this.#list.markPending(this)
  }
}

export class Watchlist<K extends object, V> {
  readonly #purgatory: Purgatory<K>
  readonly #entries = new Set<WatchlistEntry<K, V>>()
  readonly #pending = new LinkedList<WatchlistEntry<K, V>>()
  #assumptions: readonly unknown[] = []
  #nextPosition = 0
  #changedSinceRead = false

  constructor(purgatory: Purgatory<K>) {
    this.#purgatory = purgatory
  }

  get size(): number {
    return this.#entries.size
  }

  /** The values that the next read will visit, in no particular order. */
  pendingValues(): V[] {
    return this.#pending.toArray().map(({ value }) => value)
  }

  /** The new entry is pending, and last in the read order. */
  add(value: V): WatchlistEntry<K, V> {
    const entry = new WatchlistEntry(this, value, this.#nextPosition++)
    this.#entries.add(entry)
    entry.pendingNode ??= this.#pending.push(entry)
    return entry
  }

  delete(entry: WatchlistEntry<K, V>): void {
    this.#unwatch(entry)
    this.#entries.delete(entry)
    this.#removePending(entry)
  }

  /** Releases all subscriptions. A parked request wakes up and finds the list empty. */
  clear(): void {
    for (const entry of this.#entries) this.delete(entry)
    this.#wake()
  }

  /**
   * Declares what a read depends on besides the partition itself, such as the ACLs or the isolation level. If a value
   * differs from that of the previous request, every entry becomes pending.
   */
  assume(assumptions: readonly unknown[]): void {
    if (assumptions.every((value, index) => value === this.#assumptions[index])) return
    this.#assumptions = assumptions
    for (const entry of this.#entries) this.markPending(entry)
  }

  /** Returns the pending entries in read order. They stay pending until `markIdle`. */
  beginRead(): WatchlistEntry<K, V>[] {
    this.#changedSinceRead = false
    return this.#pending.toArray().sort((a, b) => a.position - b.position)
  }

  /** Subscribes a pending entry to the next change of `key`. */
  watch(entry: WatchlistEntry<K, V>, key: K): void {
    if (entry.subscription?.key === key) return
    this.#unwatch(entry)
    entry.subscription = this.#purgatory.subscribe(key, entry)
  }

  /**
   * Does nothing if the partition has changed since `watch`. `onIdleEnd` runs synchronously when the entry becomes
   * pending again or is removed.
   */
  markIdle(entry: WatchlistEntry<K, V>, onIdleEnd: (() => void) | null = null): void {
    if (entry.subscription === null) return
    entry.onIdleEnd = onIdleEnd
    this.#removePending(entry)
  }

  markPending(entry: WatchlistEntry<K, V>): void {
    if (!this.#entries.has(entry)) return
    this.#endIdle(entry)
    entry.pendingNode ??= this.#pending.push(entry)
    this.#wake()
  }

  /** Moves a partition that returned records to the back, so that a size limit starves no partition. */
  moveToEnd(entry: WatchlistEntry<K, V>): void {
    entry.position = this.#nextPosition++
  }

  /** Parks a request until an entry changes. A change since `beginRead` counts too. */
  park(delayMs: number, waiter: DelayedOperation): ParkedOperation {
    const parked = this.#purgatory.park([this], delayMs, waiter)
    if (this.#changedSinceRead) this.#purgatory.wake(this)
    return parked
  }

  #wake(): void {
    if (this.#changedSinceRead) return
    this.#changedSinceRead = true
    this.#purgatory.wake(this)
  }

  #removePending(entry: WatchlistEntry<K, V>): void {
    if (entry.pendingNode !== null) this.#pending.remove(entry.pendingNode)
    entry.pendingNode = null
  }

  #unwatch(entry: WatchlistEntry<K, V>): void {
    if (entry.subscription !== null) this.#purgatory.unsubscribe(entry.subscription)
    entry.subscription = null
    this.#endIdle(entry)
  }

  #endIdle(entry: WatchlistEntry<K, V>): void {
    entry.onIdleEnd?.()
    entry.onIdleEnd = null
  }
}
