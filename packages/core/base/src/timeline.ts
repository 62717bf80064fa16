/**
 * An undo log, keyed by record offset. State machines apply records before they are committed, and roll them back if
 * the append fails.
 */
export class Timeline {
  #undo: { offset: number; revert: () => void }[] = []
  #head = 0
  #offset = 0

  /** The following changes belong to the record at `offset`. Offsets never go down, except after `revertTo`. */
  advance(offset: number): void {
    this.#offset = offset
  }

  record(revert: () => void): void {
    this.#undo.push({ offset: this.#offset, revert })
  }

  /** Changes made by records below `offset` are final. */
  commitTo(offset: number): void {
    while (this.#head < this.#undo.length && this.#undo[this.#head]!.offset < offset) this.#head++
    if (this.#head === this.#undo.length) {
      this.#undo = []
      this.#head = 0
    } else if (this.#head > 1024 && this.#head * 2 > this.#undo.length) {
      this.#undo = this.#undo.slice(this.#head)
      this.#head = 0
    }
  }

  /** Undoes all changes of the records from `offset` on, with the newest one first. They must not be final. */
  revertTo(offset: number): void {
    while (this.#undo.length > this.#head && this.#undo.at(-1)!.offset >= offset) this.#undo.pop()!.revert()
    this.#offset = offset
  }

  /** The number of changes that can still be undone. */
  get pending(): number {
    return this.#undo.length - this.#head
  }
}

/**
 * A Map on a timeline. Replace values, never change them in place: after a revert, a changed object would be wrong. A
 * revert may also change the order of iteration.
 */
export class TimelineMap<K, V> {
  readonly #timeline: Timeline
  readonly #map = new Map<K, V>()

  constructor(timeline: Timeline) {
    this.#timeline = timeline
  }

  get size(): number {
    return this.#map.size
  }

  get(key: K): V | undefined {
    return this.#map.get(key)
  }

  has(key: K): boolean {
    return this.#map.has(key)
  }

  set(key: K, value: V): void {
    this.#remember(key)
    this.#map.set(key, value)
  }

  delete(key: K): boolean {
    if (!this.#map.has(key)) return false
    this.#remember(key)
    return this.#map.delete(key)
  }

  keys(): MapIterator<K> {
    return this.#map.keys()
  }

  values(): MapIterator<V> {
    return this.#map.values()
  }

  entries(): MapIterator<[K, V]> {
    return this.#map.entries()
  }

  [Symbol.iterator](): MapIterator<[K, V]> {
    return this.#map.entries()
  }

  #remember(key: K): void {
    const map = this.#map
    const before = map.get(key)
    if (before !== undefined || map.has(key)) this.#timeline.record(() => void map.set(key, before as V))
    else this.#timeline.record(() => void map.delete(key))
  }
}

export class TimelineValue<T> {
  readonly #timeline: Timeline
  #value: T

  constructor(timeline: Timeline, initial: T) {
    this.#timeline = timeline
    this.#value = initial
  }

  get value(): T {
    return this.#value
  }

  set value(next: T) {
    const before = this.#value
    this.#timeline.record(() => {
      this.#value = before
    })
    this.#value = next
  }
}
