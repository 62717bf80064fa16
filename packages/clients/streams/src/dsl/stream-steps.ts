// The steps of streams that need no state.

import { type Awaitable, after } from '@ottla/base'
import type { StreamRecord } from '../record.ts'
import { type ProcessorSupplier, repeatable, type Step } from '../runtime/processor.ts'

export { type Awaitable, after }

/** Like `Promise.all`, but synchronous if no result is a promise. */
export function allOf<T>(results: readonly Awaitable<T>[]): Awaitable<T[]> {
  const isAsync = results.some((result) => result instanceof Promise)
  return isAsync ? Promise.all(results) : (results as T[])
}

type AnyRecord = StreamRecord<unknown, unknown>

/** Calls a user function. `emit` forwards the records that it derives from the result. */
function statelessProcessor<K, V, R>(
  work: (key: K, value: V) => Awaitable<R>,
  emit: (result: R, record: AnyRecord, forward: Step) => void,
): ProcessorSupplier {
  return ({ call, forward }) =>
    (record) =>
      call(
        record,
        () => work(record.key as K, record.value as V),
        (result) => emit(result, record, forward),
      )
}

export function filter<K, V>(
  predicate: (key: K, value: V) => Awaitable<boolean>,
  expected: boolean,
): ProcessorSupplier {
  return repeatable(
    statelessProcessor(predicate, (result, record, forward) => {
      if (Boolean(result) === expected) forward(record)
    }),
  )
}

export function map<K, V>(mapper: (key: K, value: V) => Awaitable<readonly [unknown, unknown]>): ProcessorSupplier {
  return repeatable(statelessProcessor(mapper, ([key, value], record, forward) => forward({ ...record, key, value })))
}

export function flatMap<K, V>(
  mapper: (key: K, value: V) => Awaitable<Iterable<readonly [unknown, unknown]>>,
): ProcessorSupplier {
  return statelessProcessor(mapper, (results, record, forward) => {
    for (const [key, value] of toArray(results)) forward({ ...record, key, value })
  })
}

export function mapValues<K, V>(mapper: (value: V, key: K) => unknown): ProcessorSupplier {
  return repeatable(
    statelessProcessor(
      (key: K, value: V) => mapper(value, key),
      (value, record, forward) => forward({ ...record, value }),
    ),
  )
}

export function flatMapValues<K, V>(mapper: (value: V, key: K) => Awaitable<Iterable<unknown>>): ProcessorSupplier {
  return statelessProcessor(
    (key: K, value: V) => mapper(value, key),
    (values, record, forward) => {
      for (const value of toArray(values)) forward({ ...record, value })
    },
  )
}

/** A generator must finish before anything is forwarded, so that a record that fails has no partial output. */
function toArray<T>(items: Iterable<T>): readonly T[] {
  return Array.isArray(items) ? (items as T[]) : Array.from(items)
}

/** Calls the function, and then passes the record on. */
export function peek<K, V>(action: (key: K, value: V) => unknown): ProcessorSupplier {
  return repeatable(statelessProcessor(action, (_result, record, forward) => forward(record)))
}

export const passThrough: ProcessorSupplier = repeatable(({ forward }) => forward)

export function selectKey<K, V>(selector: (key: K, value: V) => unknown): ProcessorSupplier {
  return repeatable(statelessProcessor(selector, (key, record, forward) => forward({ ...record, key })))
}

export function isPresent(value: unknown): boolean {
  return value !== null && value !== undefined
}

export const skipTombstones: ProcessorSupplier = repeatable(({ forward }) => (record) => {
  if (isPresent(record.value)) forward(record)
})

/** Like `selectKey`, but drops tombstones. */
export function selectGroup<K, V>(selector: (key: K, value: V) => unknown): ProcessorSupplier {
  const supplier = selectKey(selector)
  return repeatable((context) => {
    const step = supplier(context)
    return (record) => (isPresent(record.value) ? step(record) : context.drop(record, 'its value is null'))
  })
}
