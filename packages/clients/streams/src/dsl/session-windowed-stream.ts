import type { EmitStrategy, SessionWindows, Windowed } from '../windows.ts'
import { countAggregation, reduceAggregation } from './aggregate.ts'
import type { SessionAggregation } from './aggregate-sessions.ts'
import type { Aggregates } from './aggregates.ts'
import { emitFinal } from './emit-final.ts'
import type { WindowStoreOptions } from './options.ts'
import type { Awaitable } from './stream-steps.ts'
import type { KTable } from './table.ts'
import { sessionWindowSpec } from './window-specs.ts'

/**
 * The records of each key and session. If two sessions become one, both are deleted from the table, and the new one is
 * added.
 */
export class SessionWindowedKStream<K, V> {
  readonly #aggregates: Aggregates<K, V>
  readonly #windows: SessionWindows
  readonly #emit: EmitStrategy

  /** @internal */
  constructor(aggregates: Aggregates<K, V>, windows: SessionWindows, emit: EmitStrategy = 'onWindowUpdate') {
    this.#aggregates = aggregates
    this.#windows = windows
    this.#emit = emit
  }

  /**
   * With `onWindowClose`, each window has only one result, after its grace period. This needs no second store, as
   * `suppress` does. This uses event time: without new records, no window closes.
   */
  emitStrategy(strategy: EmitStrategy): SessionWindowedKStream<K, V> {
    return new SessionWindowedKStream(this.#aggregates, this.#windows, strategy)
  }

  /** Counts the records of each session. */
  count(options: WindowStoreOptions<number> = {}): KTable<Windowed<K>, number> {
    const merge = (_key: K, count: number | null, other: number): number => count! + other
    return this.#table('KSTREAM-AGGREGATE-', { ...countAggregation, merge }, this.#aggregates.forCount(options))
  }

  /** Combines the values of each session. */
  reduce(
    reducer: (aggregate: V, value: V) => Awaitable<V>,
    options: WindowStoreOptions<V> = {},
  ): KTable<Windowed<K>, V> {
    const value = options.value ?? this.#aggregates.serdes.value
    const reduction = reduceAggregation<K, V>(reducer)
    const merge = (key: K, left: V | null, right: V): Awaitable<V | null> => reduction.next(key, right, left)
    return this.#table('KSTREAM-REDUCE-', { ...reduction, merge }, { ...options, value })
  }

  /**
   * Combines the values of each session into a result of another type. `merger` combines the results of two sessions
   * that become one.
   */
  aggregate<A>(
    initializer: () => A,
    aggregator: (key: K, value: V, aggregate: A) => Awaitable<A>,
    merger: (key: K, left: A, right: A) => Awaitable<A>,
    options: WindowStoreOptions<A> = {},
  ): KTable<Windowed<K>, A> {
    const aggregation = { initial: initializer, next: aggregator, merge: merger } as SessionAggregation<K, V, A>
    return this.#table('KSTREAM-AGGREGATE-', aggregation, options)
  }

  #table<A>(
    prefix: string,
    aggregation: SessionAggregation<K, V, A>,
    options: WindowStoreOptions<A>,
  ): KTable<Windowed<K>, A> {
    const { key } = this.#aggregates.serdes
    const specOptions = { ...options, emit: this.#emit }
    return this.#aggregates.table(prefix, options, (store, value) => {
      const { step, closing, ...spec } = sessionWindowSpec<K, V, A>(this.#windows, store, { key, value }, specOptions)
      const supplier = step(aggregation)
      if (this.#emit === 'onWindowUpdate') return { ...spec, supplier }
      return { ...spec, supplier: emitFinal(store, supplier, closing), emitsFinal: true }
    })
  }
}
