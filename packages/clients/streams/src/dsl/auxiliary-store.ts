// A second store for an aggregation whose state is too large to be rewritten with every record.
import { string } from '@ottla/client'
import type { ProcessorSupplier } from '../runtime/processor.ts'
import { type KeyValueStore, keyValueStore } from '../state/key-value-store.ts'
import { SessionStore } from '../state/session-store.ts'
import type { StoreBuilder } from '../state/store.ts'
import { WindowStore } from '../state/window-store.ts'

interface AuxiliaryStore {
  get(key: string): string | null
  /** `value` null deletes the key. */
  put(key: string, value: string | null): void
  /** Returns the first keys that begin with `prefix`, in order. */
  keys(prefix: string, limit: number): string[]
  /** True if the aggregation no longer retains any window that starts, or session that ends, up to this time. */
  isExpired(time: number): boolean
}

export interface Auxiliary {
  readonly store: string
  /** Called once for each task. The result maps each value, or each `Change` of a table, before it is aggregated. */
  readonly open: (store: AuxiliaryStore) => (value: unknown, timestamp: number) => unknown
}

export function auxiliaryStore({ store }: Auxiliary): StoreBuilder {
  const builder = keyValueStore(store, { key: string(), value: string() })
  return { ...builder, contents: { ...builder.contents, mayBeMissing: true } }
}

export function withAuxiliary(
  supplier: ProcessorSupplier,
  resultStore: string,
  auxiliary: Auxiliary,
): ProcessorSupplier {
  return (context) => {
    const step = supplier(context)
    const store = context.store<KeyValueStore<string, string>>(auxiliary.store)
    const results = context.store(resultStore)
    let timestamp = 0
    const map = auxiliary.open({
      get: (key) => store.get(key)?.value ?? null,
      put: (key, value) => void store.put(key, value, timestamp),
      keys: (prefix, limit) => store.keysWithPrefix(prefix, limit),
      isExpired: (time) =>
        (results instanceof WindowStore || results instanceof SessionStore) && results.rows.isExpired(time),
    })
    return (record) => {
      timestamp = record.timestamp
      step({ ...record, value: map(record.value, timestamp) })
    }
  }
}
