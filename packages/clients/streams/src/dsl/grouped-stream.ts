import type { Serde } from '@ottla/client'
import type { KeyValueSerdes } from '../serdes.ts'
import { tableStore } from '../state/table-store.ts'
import { SessionWindows, type SlidingWindows, type TimeWindows } from '../windows.ts'
import { type Aggregation, aggregate, countAggregation, reduceAggregation } from './aggregate.ts'
import { Aggregates, type Grouping } from './aggregates.ts'
import { CogroupedKStream } from './cogrouped-stream.ts'
import type { Graph, GraphNode } from './graph.ts'
import type { StoreOptions, TableOptions } from './options.ts'
import { SessionWindowedKStream } from './session-windowed-stream.ts'
import type { Awaitable } from './stream-steps.ts'
import type { UpsertTable } from './table.ts'
import { storeView } from './table-view.ts'
import { TimeWindowedKStream } from './time-windowed-stream.ts'

/** The records of each key, ready to be counted or combined. As in Java, only aggregations by window see tombstones. */
export class KGroupedStream<K, V> {
  readonly #graph: Graph
  readonly #aggregates: Aggregates<K, V>

  /** @internal */
  constructor(graph: Graph, node: GraphNode, serdes: KeyValueSerdes<K, V>, grouping: Grouping) {
    this.#graph = graph
    this.#aggregates = new Aggregates(graph, node, serdes, grouping)
  }

  /** Counts the records of each key. */
  count(options: StoreOptions<number> = {}): UpsertTable<K, number> {
    return this.#table('KSTREAM-AGGREGATE-', countAggregation, this.#aggregates.forCount(options))
  }

  /** Combines the values of each key. The first value of a key is its first result. */
  reduce(
    reducer: (aggregate: NonNullable<V>, value: NonNullable<V>) => Awaitable<NonNullable<V>>,
    options: StoreOptions<NonNullable<V>> = {},
  ): UpsertTable<K, NonNullable<V>> {
    const value = options.value ?? (this.#aggregates.serdes.value as Serde<NonNullable<V>>)
    const reduction = reduceAggregation<K, NonNullable<V>>(reducer) as Aggregation<K, V, NonNullable<V>>
    return this.#table('KSTREAM-REDUCE-', reduction, { ...options, value })
  }

  /**
   * Combines the values of each key into a result of another type. `initializer` returns the result before the first
   * value.
   *
   * @example
   * const revenue = orders
   *   .groupBy((_id, order) => order.customerId)
   *   .aggregate(() => 0, (_customerId, order, sum) => sum + order.total)
   */
  aggregate<A>(
    initializer: () => A,
    aggregator: (key: K, value: NonNullable<V>, aggregate: A) => Awaitable<A>,
    options: TableOptions<A> = {},
  ): UpsertTable<K, A> {
    const aggregation = {
      initial: initializer,
      next: aggregator as Aggregation<K, V, A>['next'],
      miniBatch: options.miniBatch,
    }
    return this.#table('KSTREAM-AGGREGATE-', aggregation, options)
  }

  /**
   * Combines the values with those of other streams. Each stream has its own function that adds a value to the result.
   *
   *     const activity = clicks.cogroup(addClick).cogroup(purchases, addPurchase).aggregate(() => nothing)
   */
  cogroup<A>(aggregator: (key: K, value: V, result: A) => Awaitable<A>): CogroupedKStream<K, A> {
    const group = this.#aggregates as Aggregates<K, unknown>
    return new CogroupedKStream(this.#graph, [{ group, next: aggregator as Aggregation<K, unknown, A>['next'] }])
  }

  /**
   * Divides the records of each key by time: into windows of a fixed size, or into sessions.
   *
   * @example
   * orders.groupByKey().windowedBy(new TimeWindows({ sizeMs: 60_000, graceMs: 10_000 })).count()
   */
  windowedBy(windows: TimeWindows | SlidingWindows): TimeWindowedKStream<K, V>
  windowedBy(windows: SessionWindows): SessionWindowedKStream<K, V>
  windowedBy(
    windows: TimeWindows | SlidingWindows | SessionWindows,
  ): TimeWindowedKStream<K, V> | SessionWindowedKStream<K, V> {
    return windows instanceof SessionWindows
      ? new SessionWindowedKStream(this.#aggregates, windows)
      : new TimeWindowedKStream(this.#aggregates, windows)
  }

  #table<A>(prefix: string, aggregation: Aggregation<K, V, A>, options: TableOptions<A>): UpsertTable<K, A> {
    return this.#aggregates.table(prefix, options, (store, value) => {
      const serdes = { key: this.#aggregates.serdes.key, value }
      const supplier = aggregate(store, aggregation)
      return { serdes, store: tableStore(store, serdes, options), supplier, view: storeView(store) }
    }) as UpsertTable<K, A>
  }
}
