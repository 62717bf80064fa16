// The steps of streams that need no state.

import type { StreamRecord } from '../record.ts'
import type { ProcessorSupplier } from '../runtime/processor.ts'

/** The result of a function that may be async. */
export type Awaitable<T> = T | Promise<T>

/** Like `then`, but synchronous if the result is not a promise. */
export function after<A, B>(result: Awaitable<A>, next: (result: A) => Awaitable<B>): Awaitable<B> {
  return result instanceof Promise ? result.then(next) : next(result)
}

/** Like `Promise.all`, but synchronous if no result is a promise. */
export function allOf<T>(results: readonly Awaitable<T>[]): Awaitable<T[]> {
  const isAsync = results.some((result) => result instanceof Promise)
  return isAsync ? Promise.all(results) : (results as T[])
}

type AnyRecord = StreamRecord<unknown, unknown>

/** Calls a user function, and forwards the records that `next` derives from its result. */
function step<K, V, R>(
  work: (key: K, value: V) => Awaitable<R>,
  next: (result: R, record: AnyRecord) => readonly AnyRecord[],
): ProcessorSupplier {
  return ({ call, forward }) =>
    (record) => {
      const { key, value } = record as StreamRecord<K, V>
      call(
        record,
        () => work(key, value),
        (result) => {
          for (const one of next(result, record)) forward(one)
        },
      )
    }
}

export function filter<K, V>(
  predicate: (key: K, value: V) => Awaitable<boolean>,
  expected: boolean,
): ProcessorSupplier {
  return step(predicate, (result, record) => (Boolean(result) === expected ? [record] : []))
}

export function map<K, V>(mapper: (key: K, value: V) => Awaitable<readonly [unknown, unknown]>): ProcessorSupplier {
  return step(mapper, ([key, value], record) => [{ ...record, key, value }])
}

export function flatMap<K, V>(
  mapper: (key: K, value: V) => Awaitable<Iterable<readonly [unknown, unknown]>>,
): ProcessorSupplier {
  return step(mapper, (results, record) => Array.from(results, ([key, value]) => ({ ...record, key, value })))
}

export function mapValues<K, V>(mapper: (value: V, key: K) => unknown): ProcessorSupplier {
  return step(
    (key: K, value: V) => mapper(value, key),
    (value, record) => [{ ...record, value }],
  )
}

export function flatMapValues<K, V>(mapper: (value: V, key: K) => Awaitable<Iterable<unknown>>): ProcessorSupplier {
  return step(
    (key: K, value: V) => mapper(value, key),
    (values, record) => Array.from(values, (value) => ({ ...record, value })),
  )
}

/** Calls the function, and then passes the record on. */
export function peek<K, V>(action: (key: K, value: V) => unknown): ProcessorSupplier {
  return step(action, (_result, record) => [record])
}

export const passThrough: ProcessorSupplier = ({ forward }) => forward

export function selectKey<K, V>(selector: (key: K, value: V) => unknown): ProcessorSupplier {
  return step(selector, (key, record) => [{ ...record, key }])
}
