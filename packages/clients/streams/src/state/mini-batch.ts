import type { RecordContext } from './record-cache.ts'
import type { ValueAndTimestamp } from './store.ts'

/** The total size of the updates after which a batch ends early. */
const MAX_BYTES = 2 * 1024 * 1024

export interface MiniBatchOptions {
  /** Estimates the memory of an aggregate, in bytes. */
  readonly sizeOf: (value: unknown) => number
}

/** The aggregates of a store. Without windows, `windowStart` is 0. */
export interface AggregateState<K, A> {
  get(key: K, windowStart: number): ValueAndTimestamp<A> | null
  put(key: K, windowStart: number, value: A | null, timestamp: number, cause: RecordContext): void
}

interface Update<A> extends ValueAndTimestamp<A | null> {
  readonly cause: RecordContext
}

/**
 * Keeps aggregates as objects while a task processes a run of records, so that each is deserialized, serialized and
 * logged once per run, as in Flink's mini-batch aggregation. Unlike the record cache, it withholds no results.
 */
export class MiniBatch<K, A> implements AggregateState<K, A> {
  readonly #store: AggregateState<K, A>
  readonly #options: MiniBatchOptions
  readonly #windows = new Map<number, Map<K, Update<A>>>()
  #bytes = 0

  constructor(store: AggregateState<K, A>, options: MiniBatchOptions) {
    this.#store = store
    this.#options = options
  }

  get(key: K, windowStart: number): ValueAndTimestamp<A> | null {
    const update = this.#windows.get(windowStart)?.get(key)
    if (update === undefined) return this.#store.get(key, windowStart)
    return update.value === null ? null : (update as ValueAndTimestamp<A>)
  }

  put(key: K, windowStart: number, value: A | null, timestamp: number, cause: RecordContext): void {
    let updates = this.#windows.get(windowStart)
    if (updates === undefined) {
      updates = new Map()
      this.#windows.set(windowStart, updates)
    }
    // Callers pass the whole record, whose value can be far larger than the aggregate.
    updates.set(key, { value, timestamp, cause: { headers: cause.headers, origin: cause.origin } })
    this.#bytes += this.#options.sizeOf(value)
    if (this.#bytes > MAX_BYTES) this.flush()
  }

  flush(): void {
    for (const [windowStart, updates] of this.#windows) {
      for (const [key, { value, timestamp, cause }] of updates) {
        this.#store.put(key, windowStart, value, timestamp, cause)
      }
      this.#windows.delete(windowStart)
    }
    this.#bytes = 0
  }
}
