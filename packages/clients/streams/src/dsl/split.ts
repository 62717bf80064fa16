import type { StreamRecord } from '../record.ts'
import { type ProcessorSupplier, repeatable } from '../runtime/processor.ts'
import type { Awaitable } from './stream-steps.ts'

/** A branch predicate. `true` is the default branch. */
export type Branch<K, V> = true | ((key: K, value: V) => Awaitable<boolean>)

/** Forwards each record to the first matching branch. `branches` is keyed by child step name. */
export function split<K, V>(branches: readonly (readonly [string, Branch<K, V>])[]): ProcessorSupplier {
  const find = (key: K, value: V, from: number): Awaitable<string | undefined> => {
    for (let at = from; at < branches.length; at++) {
      const [name, predicate] = branches[at]!
      const matched = predicate === true || predicate(key, value)
      if (matched === true) return name
      if (matched !== false) return matched.then((isMatch) => (isMatch ? name : find(key, value, at + 1)))
    }
    return undefined
  }
  const supplier: ProcessorSupplier =
    ({ call, forward }) =>
    (record) => {
      const { key, value } = record as StreamRecord<K, V>
      call(
        record,
        () => find(key, value, 0),
        (name) => {
          if (name !== undefined) forward(record, name)
        },
      )
    }
  return repeatable(supplier, 'one')
}
