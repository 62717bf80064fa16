import type { ProcessorSupplier } from '../runtime/processor.ts'
import type { KeyValueSerdes } from '../serdes.ts'
import { keyValueStore } from '../state/key-value-store.ts'
import { withCache } from '../state/record-cache.ts'
import type { StoreBuilder } from '../state/store.ts'
import { SessionWindows, type SlidingWindows, type TimeWindows, type Windowed } from '../windows.ts'
import { type Aggregation, aggregate } from './aggregate.ts'
import type { Aggregates } from './aggregates.ts'
import type { Graph, WindowTiming } from './graph.ts'
import type { KGroupedStream } from './grouped-stream.ts'
import type { StoreOptions, WindowStoreOptions } from './options.ts'
import { type Awaitable, passThrough } from './stream-steps.ts'
import { KTable } from './table.ts'
import { storeView, type TableView } from './table-view.ts'
import { sessionWindowSpec, timeWindowSpec } from './window-specs.ts'

type Aggregator<K, A> = Aggregation<K, unknown, A>['next']

interface CogroupInput<K, A> {
  readonly group: Aggregates<K, unknown>
  readonly next: Aggregator<K, A>
}

/** The definition of the result table. `step` aggregates one input stream. */
interface CogroupSpec<K, K2, A> {
  readonly serdes: KeyValueSerdes<K2, A>
  readonly store: StoreBuilder
  readonly view: TableView<K2, A>
  readonly timing?: WindowTiming
  readonly step: (next: Aggregator<K, A>) => ProcessorSupplier
}

/** Groups of several streams, whose values are combined into one result for each key. */
export class CogroupedKStream<K, A> {
  readonly #graph: Graph
  readonly #inputs: readonly CogroupInput<K, A>[]

  /** @internal */
  constructor(graph: Graph, parts: readonly CogroupInput<K, A>[]) {
    this.#graph = graph
    this.#inputs = parts
  }

  /** Adds the records of another stream. The function adds their values to the result. */
  cogroup<V>(
    group: KGroupedStream<K, V>,
    aggregator: (key: K, value: V, result: A) => Awaitable<A>,
  ): CogroupedKStream<K, A> {
    return new CogroupedKStream(this.#graph, [...this.#inputs, ...group.cogroup(aggregator).#inputs])
  }

  /** Combines the values of all streams. `initializer` returns the result before the first value. */
  aggregate(initializer: () => A, options: StoreOptions<A> = {}): KTable<K, A> {
    return this.#table(options, (store, serdes) => ({
      serdes,
      store: withCache(keyValueStore(store, serdes), options),
      view: storeView(store),
      step: (next) => aggregate(store, { initial: initializer, next }),
    }))
  }

  /** Divides the records of each key by time: into windows of a fixed size, or into sessions. */
  windowedBy(windows: TimeWindows | SlidingWindows): TimeWindowedCogroupedKStream<K, A>
  windowedBy(windows: SessionWindows): SessionWindowedCogroupedKStream<K, A>
  windowedBy(
    windows: TimeWindows | SlidingWindows | SessionWindows,
  ): TimeWindowedCogroupedKStream<K, A> | SessionWindowedCogroupedKStream<K, A> {
    if (!(windows instanceof SessionWindows)) return this.#byTime(windows)
    return this.#bySession(windows)
  }

  #byTime(windows: TimeWindows | SlidingWindows): TimeWindowedCogroupedKStream<K, A> {
    return {
      aggregate: (initializer, options = {}) =>
        this.#table(options, (store, serdes) => {
          const parts = timeWindowSpec<K, unknown, A>(windows, store, serdes, options)
          return { ...parts, step: (next) => parts.step({ initial: initializer, next }) }
        }),
    }
  }

  #bySession(windows: SessionWindows): SessionWindowedCogroupedKStream<K, A> {
    return {
      aggregate: (initializer, merger, options = {}) =>
        this.#table(options, (store, serdes) => {
          const parts = sessionWindowSpec<K, unknown, A>(windows, store, serdes, options)
          const merge = merger as (key: K, left: A | null, right: A) => Awaitable<A>
          return { ...parts, step: (next) => parts.step({ initial: initializer, next, merge }) }
        }),
    }
  }

  #table<K2>(
    options: StoreOptions<A>,
    make: (store: string, serdes: KeyValueSerdes<K, A>) => CogroupSpec<K, K2, A>,
  ): KTable<K2, A> {
    const graph = this.#graph
    const prefix = 'COGROUPKSTREAM-AGGREGATE-'
    const storeName = graph.storeName(prefix, options.store)
    const sources = this.#inputs.map(({ group }) => group.source(storeName))
    const { key } = this.#inputs[0]!.group.serdes
    const result = make(storeName, { key, value: options.value ?? graph.defaults.value } as KeyValueSerdes<K, A>)
    const { serdes, store, view, timing } = result
    const steps = this.#inputs.map(({ next }, index) => {
      const name = graph.name(prefix, options.name && `${options.name}-cogroup-agg-${index}`)
      const supplier = result.step(next)
      return graph.add({
        name,
        parents: [sources[index]!],
        timing,
        write: (topology, parents) => {
          topology.addStep({ name, supplier, parents }).addStateStore(store, name)
        },
      })
    })
    const name = graph.name('COGROUPKSTREAM-MERGE-', options.name && `${options.name}-cogroup-merge`)
    const node = graph.add({
      name,
      parents: steps,
      write: (topology, parents) => {
        topology.addStep({ name, supplier: passThrough, parents }).copartition(name)
      },
    })
    return new KTable(graph, node, serdes, { sendOldValues: () => true, view: () => view })
  }
}

/** Groups of several streams, divided into windows. */
export interface TimeWindowedCogroupedKStream<K, A> {
  /** Combines the values of all streams in each window. */
  aggregate(initializer: () => A, options?: WindowStoreOptions<A>): KTable<Windowed<K>, A>
}

/** Groups of several streams, divided into sessions. */
export interface SessionWindowedCogroupedKStream<K, A> {
  /**
   * Combines the values of all streams in each session. `merger` combines the results of two sessions that become one.
   */
  aggregate(
    initializer: () => A,
    merger: (key: K, left: A, right: A) => Awaitable<A>,
    options?: WindowStoreOptions<A>,
  ): KTable<Windowed<K>, A>
}
