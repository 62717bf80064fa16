import { type KeyValueSerdes, long } from '../serdes.ts'
import { keyValueStore } from '../state/key-value-store.ts'
import { withCache } from '../state/record-cache.ts'
import { auxiliaryStore, withAuxiliary } from './auxiliary-store.ts'
import { changeSerde } from './change-serde.ts'
import type { Graph, GraphNode } from './graph.ts'
import type { StoreOptions } from './options.ts'
import type { Awaitable } from './stream-steps.ts'
import type { KTable } from './table.ts'
import { aggregateChanges, type ChangeAggregation } from './table-groups.ts'
import type { TableStep } from './table-steps.ts'
import { storeView } from './table-view.ts'

type NewTable = <K, V>(node: GraphNode, serdes: KeyValueSerdes<K, V>, step: TableStep<K, V>) => KTable<K, V>

/** A table regrouped by a new key. Aggregations need a subtractor, which removes the old value when a row changes. */
export class KGroupedTable<K, V> {
  readonly #graph: Graph
  readonly #node: GraphNode
  readonly #serdes: KeyValueSerdes<K, V>
  readonly #name: string | undefined
  readonly #newTable: NewTable
  #repartition: GraphNode | null = null

  /** @internal */
  constructor(
    graph: Graph,
    node: GraphNode,
    serdes: KeyValueSerdes<K, V>,
    name: string | undefined,
    newTable: NewTable,
  ) {
    this.#graph = graph
    this.#node = node
    this.#serdes = serdes
    this.#name = name
    this.#newTable = newTable
  }

  /** Counts the values of each group. */
  count(options: StoreOptions<number> = {}): KTable<K, number> {
    const counting: ChangeAggregation<K, V, number> = {
      initial: () => 0,
      add: (_key, _value, count) => count! + 1,
      remove: (_key, _value, count) => count - 1,
    }
    return this.#table('KTABLE-AGGREGATE-', counting, { ...options, value: options.value ?? long() })
  }

  /** Combines the values of each group. `subtractor` takes a value out again. */
  reduce(
    adder: (result: V, value: V) => Awaitable<V>,
    subtractor: (result: V, value: V) => Awaitable<V>,
    options: StoreOptions<V> = {},
  ): KTable<K, V> {
    const reducing: ChangeAggregation<K, V, V> = {
      initial: () => null,
      add: (_key, value, result) => (result === null ? value : adder(result, value)),
      remove: (_key, value, result) => subtractor(result, value),
    }
    return this.#table('KTABLE-REDUCE-', reducing, { ...options, value: options.value ?? this.#serdes.value })
  }

  /** Combines the values of each group into a result of another type. `subtractor` takes a value out again. */
  aggregate<A>(
    initializer: () => A,
    adder: (key: K, value: V, result: A) => Awaitable<A>,
    subtractor: (key: K, value: V, result: A) => Awaitable<A>,
    options: StoreOptions<A> = {},
  ): KTable<K, A> {
    const add = adder as ChangeAggregation<K, V, A>['add']
    return this.#table('KTABLE-AGGREGATE-', { initial: initializer, add, remove: subtractor }, options)
  }

  #table<A>(prefix: string, aggregation: ChangeAggregation<K, V, A>, options: StoreOptions<A>): KTable<K, A> {
    const graph = this.#graph
    const store = graph.storeName('KTABLE-AGGREGATE-', options.store)
    const parent = this.#source(store, options.name)
    const name = graph.name(prefix, options.name)
    const serdes = { key: this.#serdes.key, value: options.value ?? graph.defaults.value } as KeyValueSerdes<K, A>
    const { auxiliary, isEmpty } = options
    const aggregate = aggregateChanges(store, aggregation, isEmpty as ((result: A) => boolean) | undefined)
    const supplier = auxiliary === undefined ? aggregate : withAuxiliary(aggregate, store, auxiliary)
    const node = graph.add({
      name,
      store: options.store,
      parents: [parent],
      write: (topology, parents) => {
        topology
          .addStep({ name, supplier, parents })
          .addStateStore(withCache(keyValueStore(store, serdes), options), name)
        if (auxiliary !== undefined) topology.addStateStore(auxiliaryStore(auxiliary), name)
      },
    })
    return this.#newTable(node, serdes, { sendOldValues: () => true, view: () => storeView(store) })
  }

  /** All aggregations of a group with a name share one repartition topic. */
  #source(store: string, step: string | undefined): GraphNode {
    const graph = this.#graph
    const sink = graph.name('KSTREAM-SINK-', step && `${step}-sink`)
    const source = graph.name('KSTREAM-SOURCE-', step && `${step}-source`)
    if (this.#repartition !== null && this.#name !== undefined) {
      graph.addAgain(this.#repartition)
      return this.#repartition
    }
    const topic = `${this.#name ?? store}-repartition`
    const key = this.#serdes.key as KeyValueSerdes<unknown, unknown>['key']
    const value = changeSerde(this.#serdes.value) as KeyValueSerdes<unknown, unknown>['value']
    this.#repartition = graph.add({
      name: source,
      parents: [this.#node],
      write: (topology, parents) => {
        topology
          .addInternalTopic(topic)
          .addSink({ name: sink, topic, key, value, parents })
          .addSource({ name: source, topics: [topic], key, value })
      },
    })
    return this.#repartition
  }
}
