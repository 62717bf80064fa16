import type { StreamRecord } from '../record.ts'
import type { ProcessorSupplier } from '../runtime/processor.ts'
import type { KeyValueStore } from '../state/key-value-store.ts'
import { type Awaitable, after } from './stream-steps.ts'
import { bothOf, type Change, createForwarder, OUT_OF_ORDER_REASON } from './table-steps.ts'
import type { TableView } from './table-view.ts'

/** The sides that must have a value: both for an inner join, neither for an outer join. */
export interface RequiredSides {
  readonly left: boolean
  readonly right: boolean
}

type Joiner<K, V, O> = (value: V | null, other: O | null, key: K) => unknown

/**
 * Joins each change of one table with the current value of the other. `needs.left` is about the table that has changed.
 */
export function joinChanges<K, V, O>(
  other: TableView<K, O>,
  joiner: Joiner<K, V, O>,
  needs: RequiredSides,
  state: { oldValues: boolean },
): ProcessorSupplier {
  return (context) => {
    const get = other.open(context, 'flushed')
    return (record) => {
      const { key, value: change, timestamp } = record as StreamRecord<K, Change<V>>
      if (change.isOlder === true) return context.drop(record, OUT_OF_ORDER_REASON)
      // Read the other table now, because an async function may run after its next change.
      const found = get(key)
      const run = () =>
        after(found, (stored) => {
          const isNew = change.newValue !== null || change.oldValue !== null
          if (stored === null && (needs.right || !isNew)) return null
          const join = (value: V | null): unknown =>
            value === null && (needs.left || stored === null) ? null : joiner(value, stored?.value ?? null, key)
          const time = Math.max(timestamp, stored?.timestamp ?? timestamp)
          const results = bothOf(join(change.newValue), state.oldValues ? join(change.oldValue) : null)
          return after(results, ([newValue, oldValue]) => ({ value: { newValue, oldValue }, timestamp: time }))
        })
      return context.call(record, run, (result) => {
        if (result !== null) context.forward({ ...record, ...result })
      })
    }
  }
}

/** Forwards the changes of both sides. With a store, it also keeps the results. */
export function mergeChanges<K, V>(storeName: string | undefined): ProcessorSupplier {
  return (context) => {
    if (storeName === undefined) return context.forward
    const store = context.store<KeyValueStore<K, V>>(storeName)
    const forward = createForwarder(context, store)
    return (record) => {
      const { key, value, timestamp } = record as StreamRecord<K, Change<V>>
      store.update(key, value.newValue, timestamp, record)
      forward(record)
    }
  }
}

/** Joins the current values of two tables. */
export function joinedView<K, V, O, R>(
  left: TableView<K, V>,
  right: TableView<K, O>,
  joiner: (value: V | null, other: O | null, key: K) => Awaitable<R>,
  needs: RequiredSides,
): TableView<K, R> {
  return {
    stores: [...new Set([...left.stores, ...right.stores])],
    open: (context, reading) => {
      const getLeft = left.open(context, reading)
      const getRight = right.open(context, reading)
      return (key) =>
        after(bothOf(getLeft(key), getRight(key)), ([first, second]) => {
          if ((first === null && (needs.left || second === null)) || (second === null && needs.right)) return null
          const timestamp = Math.max(first?.timestamp ?? 0, second?.timestamp ?? 0)
          const result = joiner(first?.value ?? null, second?.value ?? null, key)
          return after(result, (value) => (value === null ? null : { value, timestamp }))
        })
    },
  }
}
