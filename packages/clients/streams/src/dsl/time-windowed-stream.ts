import { StreamsError } from '../errors.ts'
import {
  type EmitStrategy,
  type SlidingWindows,
  type TimeWindows,
  UnlimitedWindows,
  type Windowed,
} from '../windows.ts'
import { type Aggregation, countAggregation, reduceAggregation } from './aggregate.ts'
import type { Aggregates } from './aggregates.ts'
import { emitFinal } from './emit-final.ts'
import type { WindowStoreOptions } from './options.ts'
import type { Awaitable } from './stream-steps.ts'
import type { UpsertTable } from './table.ts'
import { timeWindowSpec } from './window-specs.ts'

/** The records of each key and window. */
export class TimeWindowedKStream<K, V> {
  readonly #aggregates: Aggregates<K, V>
  readonly #windows: TimeWindows | SlidingWindows
  readonly #emit: EmitStrategy

  /** @internal */
  constructor(
    aggregates: Aggregates<K, V>,
    windows: TimeWindows | SlidingWindows,
    emit: EmitStrategy = 'onWindowUpdate',
  ) {
    this.#aggregates = aggregates
    this.#windows = windows
    this.#emit = emit
  }

  /**
   * With `onWindowClose`, each window has only one result, after its grace period. This needs no second store, as
   * `suppress` does. This uses event time: without new records, no window closes. Throws StreamsError for
   * `onWindowClose` with `UnlimitedWindows`.
   */
  emitStrategy(strategy: EmitStrategy): TimeWindowedKStream<K, V> {
    if (strategy === 'onWindowClose' && this.#windows instanceof UnlimitedWindows) {
      throw new StreamsError(
        'INVALID_TOPOLOGY',
        '`UnlimitedWindows` never close, so `onWindowClose` would emit no results',
      )
    }
    return new TimeWindowedKStream(this.#aggregates, this.#windows, strategy)
  }

  /** Counts the records of each key in each window. */
  count(options: WindowStoreOptions<number> = {}): UpsertTable<Windowed<K>, number> {
    return this.#table('KSTREAM-AGGREGATE-', countAggregation, this.#aggregates.forCount(options))
  }

  /** Combines the values of each key in each window. */
  reduce(
    reducer: (aggregate: V, value: V) => Awaitable<V>,
    options: WindowStoreOptions<V> = {},
  ): UpsertTable<Windowed<K>, V> {
    const value = options.value ?? this.#aggregates.serdes.value
    return this.#table('KSTREAM-REDUCE-', reduceAggregation<K, V>(reducer), { ...options, value })
  }

  /** Combines the values of each key in each window into a result of another type. */
  aggregate<A>(
    initializer: () => A,
    aggregator: (key: K, value: V, aggregate: A) => Awaitable<A>,
    options: WindowStoreOptions<A> = {},
  ): UpsertTable<Windowed<K>, A> {
    const aggregation = {
      initial: initializer,
      next: aggregator as Aggregation<K, V, A>['next'],
      miniBatch: options.miniBatch,
    }
    return this.#table('KSTREAM-AGGREGATE-', aggregation, options)
  }

  #table<A>(
    prefix: string,
    aggregation: Aggregation<K, V, A>,
    options: WindowStoreOptions<A>,
  ): UpsertTable<Windowed<K>, A> {
    const { key } = this.#aggregates.serdes
    const specOptions = { ...options, emit: this.#emit }
    return this.#aggregates.table(prefix, options, (store, value) => {
      const { step, closing, ...spec } = timeWindowSpec<K, V, A>(this.#windows, store, { key, value }, specOptions)
      const supplier = step(aggregation)
      if (this.#emit === 'onWindowUpdate') return { ...spec, supplier }
      return { ...spec, supplier: emitFinal(store, supplier, closing), emitsFinal: true }
    }) as UpsertTable<Windowed<K>, A>
  }
}
