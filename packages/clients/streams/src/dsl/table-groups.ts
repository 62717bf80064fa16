// The steps that group the values of a table by another key, and aggregate them.
import type { StreamRecord } from '../record.ts'
import { identityOf } from '../runtime/ordered-calls.ts'
import type { ProcessorSupplier } from '../runtime/processor.ts'
import type { KeyValueStore } from '../state/key-value-store.ts'
import { type Awaitable, after, isPresent } from './stream-steps.ts'
import { bothOf, type Change, createForwarder } from './table-steps.ts'

export interface ChangeAggregation<K, V, A> {
  /** The result before the first value. */
  readonly initial: () => A | null
  readonly add: (key: K, value: V, result: A | null) => Awaitable<A | null>
  readonly remove: (key: K, value: V, result: A) => Awaitable<A | null>
}

type Pair<K, V> = readonly [K | null | undefined, V | null | undefined]

/** Re-keys the old and the new value. They are forwarded separately if their keys differ. */
export function regroup<K, V, K2, V2>(selector: (key: K, value: V) => Awaitable<readonly [K2, V2]>): ProcessorSupplier {
  return ({ call, forward }) =>
    (record) => {
      const { key, value: change } = record as StreamRecord<K, Change<V>>
      // Out-of-order updates of a versioned table do not affect aggregates.
      if (change.isOlder === true) return
      const select = (value: V | null): Awaitable<Pair<K2, V2>> =>
        value === null ? [null, null] : selector(key, value)
      call(
        record,
        () => bothOf(select(change.oldValue), select(change.newValue)),
        ([[oldKey, oldValue = null], [newKey, newValue = null]]) => {
          const hasOld = isPresent(oldKey) && oldValue !== null
          const hasNew = isPresent(newKey) && newValue !== null
          if (hasOld && hasNew && identityOf(oldKey) === identityOf(newKey)) {
            forward({ ...record, key: newKey, value: { newValue, oldValue } })
            return
          }
          if (hasOld) forward({ ...record, key: oldKey, value: { newValue: null, oldValue } })
          if (hasNew) forward({ ...record, key: newKey, value: { newValue, oldValue: null } })
        },
      )
    }
}

/** Takes the old value out of the result of its group, and adds the new one. */
export function aggregateChanges<K, V, A>(
  storeName: string,
  { initial, add, remove }: ChangeAggregation<K, V, A>,
  isEmpty: (result: A) => boolean = () => false,
): ProcessorSupplier {
  return (context) => {
    const store = context.store<KeyValueStore<K, A>>(storeName)
    const forward = createForwarder(context, store)
    return (record) => {
      const { key, value: change, timestamp } = record as StreamRecord<K, Change<V>>
      const run = () => {
        const stored = store.get(key)
        const oldValue = stored?.value ?? null
        const rest = change.oldValue === null || oldValue === null ? oldValue : remove(key, change.oldValue, oldValue)
        const result = after(rest, (left) =>
          change.newValue === null ? left : add(key, change.newValue, left ?? initial()),
        )
        const newest = Math.max(timestamp, stored?.timestamp ?? timestamp)
        return after(result, (newValue) => ({
          value: { newValue: newValue === null || isEmpty(newValue) ? null : newValue, oldValue },
          timestamp: newest,
        }))
      }
      context.call(record, run, (result) => {
        const { newValue } = result.value
        store.update(key, newValue, newValue === null ? timestamp : result.timestamp, record)
        forward({ ...record, ...result })
      })
    }
  }
}
