import type { ProcessorSupplier } from '../runtime/processor.ts'
import { type KeyValueSerdes, long } from '../serdes.ts'
import type { StoreBuilder } from '../state/store.ts'
import { auxiliaryStore, withAuxiliary } from './auxiliary-store.ts'
import type { Graph, GraphNode, WindowTiming } from './graph.ts'
import type { StoreOptions } from './options.ts'
import { repartitionNode } from './repartition.ts'
import { KTable } from './table.ts'
import type { TableView } from './table-view.ts'

export interface Grouping {
  readonly isRekeyed: boolean
  readonly name: string | undefined
}

/** What an aggregation adds to the topology. */
interface AggregationSpec<K, A> {
  readonly serdes: KeyValueSerdes<K, A>
  readonly store: StoreBuilder
  readonly supplier: ProcessorSupplier
  readonly view: TableView<K, A>
  readonly timing?: WindowTiming
  readonly emitsFinal?: boolean
}

/** Adds aggregations of one group to the graph, with a repartition topic before them if keys have changed. */
export class Aggregates<K, V> {
  readonly serdes: KeyValueSerdes<K, V>
  readonly #graph: Graph
  readonly #node: GraphNode
  readonly #grouping: Grouping
  #repartition: GraphNode | null = null

  constructor(graph: Graph, node: GraphNode, serdes: KeyValueSerdes<K, V>, grouping: Grouping) {
    this.#graph = graph
    this.#node = node
    this.serdes = serdes
    this.#grouping = grouping
  }

  forCount(options: StoreOptions<number>): StoreOptions<number> {
    // Java consumes a name index if a serde is set without a store name.
    if (options.value !== undefined && options.store === undefined) this.#graph.storeName('')
    return { ...options, value: options.value ?? long(), order: 'ignored' }
  }

  table<K2, A>(
    prefix: string,
    options: StoreOptions<A>,
    make: (store: string, value: KeyValueSerdes<K2, A>['value']) => AggregationSpec<K2, A>,
  ): KTable<K2, A> {
    const storeName = this.#graph.storeName(prefix, options.store)
    const name = this.#graph.name(prefix, options.name)
    const {
      serdes,
      store,
      supplier,
      view,
      timing,
      emitsFinal = false,
    } = make(storeName, (options.value ?? this.#graph.defaults.value) as KeyValueSerdes<K2, A>['value'])
    const node = this.#graph.add({
      name,
      store: options.store,
      parents: [this.source(storeName)],
      timing,
      emitsFinal,
      write: (topology, parents) => {
        const { auxiliary, order } = options
        const step = auxiliary === undefined ? supplier : withAuxiliary(supplier, storeName, auxiliary)
        topology
          .addStep({ name, supplier: step, parents })
          .addStateStore({ ...store, contents: { ...store.contents, order } }, name)
        if (auxiliary !== undefined) topology.addStateStore(auxiliaryStore(auxiliary), name)
        topology.needsOffsetMetadata ||= emitsFinal
        if (emitsFinal) topology.outputDelays.set(name, timing!.graceMs + timing!.spanMs)
      },
    })
    return new KTable(this.#graph, node, serdes, {
      sendOldValues: () => true,
      view: () => view,
      isVersioned: store.isVersioned === true,
    })
  }

  /** All aggregations of a group with a name share one repartition topic. */
  source(storeName: string): GraphNode {
    const { isRekeyed, name } = this.#grouping
    if (!isRekeyed || this.#graph.hasSingleTask) return this.#node
    const node = repartitionNode(this.#graph, this.#node, name ?? storeName, this.serdes)
    if (this.#repartition !== null && name !== undefined) {
      this.#graph.addAgain(this.#repartition)
      return this.#repartition
    }
    this.#repartition = this.#graph.add(node)
    return node
  }
}
