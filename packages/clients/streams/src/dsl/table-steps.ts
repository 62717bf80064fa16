import type { StreamRecord } from '../record.ts'
import type { ProcessorContext, ProcessorSupplier, Step } from '../runtime/processor.ts'
import type { KeyValueStore } from '../state/key-value-store.ts'
import type { CachingStore } from '../state/record-cache.ts'
import type { Awaitable } from './stream-steps.ts'
import type { TableView } from './table-view.ts'

/** A table update. `oldValue` is null if no downstream step needs it. */
export interface Change<V> {
  readonly newValue: V | null
  readonly oldValue: V | null
  /** True if a versioned table has a newer value of the key. */
  readonly isOlder?: boolean | undefined
}

/** The reason why a join skips a change with `isOlder`. */
export const OUT_OF_ORDER_REASON = 'its table has a newer value'

/** The step that produces a table. Downstream steps can request its old and current values. */
export interface TableStep<K, V> {
  readonly isVersioned?: boolean
  /** Makes sure that the current values can be read. This may need a store. */
  view(): TableView<K, V>
  /** Makes the step forward old values too. Returns false if this needs a store, and `force` is false. */
  sendOldValues(force: boolean): boolean
}

/**
 * Returns the function with which a step forwards the changes of its store. If the store has a cache, this function
 * does nothing, and the cache passes them on later.
 */
export function createForwarder<V>(context: ProcessorContext, store: CachingStore<V> | null, oldValues = true): Step {
  if (store === null || store.cache === null) return context.forward
  store.cache.listener = (bytes, { value, old, timestamp: time, headers }, origin) => {
    const { key, timestamp } = store.flushed(bytes, time)
    const newValue = value && store.decode({ value, timestamp })
    const oldValue = oldValues && old !== null ? store.decode(old) : null
    context.forward({ key, value: { newValue, oldValue }, timestamp, headers, origin })
  }
  return () => {}
}

/** See `StoreOptions`. */
export type IsUnchanged = (value: never, previous: never) => boolean

/** False for an insertion or a deletion. */
export function isRepeated(value: unknown, previous: unknown, isUnchanged: IsUnchanged | undefined): boolean {
  return value != null && previous != null && isUnchanged?.(value as never, previous as never) === true
}

/** Keeps the latest value of each key, if a store is needed. */
export function tableSource<K, V>(
  state: { store: string | null; oldValues: boolean },
  isUnchanged?: IsUnchanged,
): ProcessorSupplier {
  return (context) => {
    const store = state.store === null ? null : context.store<KeyValueStore<K, V>>(state.store)
    const forward = createForwarder(context, store, state.oldValues)
    return (record) => {
      const { key, value, timestamp } = record as StreamRecord<K, V>
      if (key === null || key === undefined) return context.drop(record, 'its key is null')
      if (isUnchanged !== undefined && isRepeated(value, store?.get(key)?.value, isUnchanged)) return
      const oldValue = state.oldValues && !store?.cache ? (store?.get(key)?.value ?? null) : null
      const result = store?.update(key, value, timestamp, record)
      if (result === 'refused') return context.drop(record, 'it is older than the history of its table')
      return forward({ ...record, value: { newValue: value ?? null, oldValue, isOlder: result === 'older' } })
    }
  }
}

export function tableToStream(): ProcessorSupplier {
  return ({ forward }) =>
    (record) =>
      forward({ ...record, value: (record.value as Change<unknown>).newValue })
}

/** Waits for both results only if one of them is async. */
export function bothOf<A, B>(left: Awaitable<A>, right: Awaitable<B>): Awaitable<[A, B]> {
  return left instanceof Promise || right instanceof Promise ? Promise.all([left, right]) : [left, right]
}
