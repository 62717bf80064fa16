import type { KeyValueStore } from '../state/key-value-store.ts'
import type { ValueAndTimestamp } from '../state/store.ts'

/** A read-only view of a store across the local tasks. */
export class ReadOnlyStore<K, V> {
  readonly #stores: () => readonly KeyValueStore<K, V>[]

  /** @internal */
  constructor(stores: () => readonly KeyValueStore<K, V>[]) {
    this.#stores = stores
  }

  /** Returns the value of a key, or null. */
  get(key: K): V | null {
    for (const store of this.#stores()) {
      const found = store.get(key)
      if (found !== null) return found.value
    }
    return null
  }

  /** All keys with their values. `timestamp` is the time of the newest record in the value. */
  *all(): Generator<ValueAndTimestamp<V> & { readonly key: K }> {
    for (const store of this.#stores()) yield* store.all()
  }
}
