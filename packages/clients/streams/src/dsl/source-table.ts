import type { KeyValueSerdes } from '../serdes.ts'
import { tableStore } from '../state/table-store.ts'
import type { IndexOptions } from '../state/versioned-index.ts'
import type { Topology } from '../topology/topology.ts'
import type { Graph, GraphNode } from './graph.ts'
import { type IsUnchanged, type TableStep, tableSource } from './table-steps.ts'
import { storeView, type TableView } from './table-view.ts'

interface SourceTableOptions<K, V> {
  readonly name: string
  readonly parent: GraphNode | null
  readonly store: string
  /** False: the table gets the store only if a downstream step needs it. */
  readonly isStored: boolean
  readonly serdes: KeyValueSerdes<K, V>
  /** Set if the table is versioned. */
  readonly historyRetentionMs?: number | undefined
  readonly revokesTombstones?: boolean
  readonly winsTie?: (value: V, stored: V) => boolean
  readonly index?: IndexOptions<V>
  readonly caching?: boolean | undefined
  readonly isUnchanged?: IsUnchanged | undefined
  /** Writes the source of the records, if it is a part of this operation. Returns its name. */
  readonly writeSource?: (topology: Topology) => string
}

/** The arguments of `KTable`, after the graph. */
export type TableArguments<K, V> = [node: GraphNode, serdes: KeyValueSerdes<K, V>, step: TableStep<K, V>]

/** Makes a table of the latest value of each key. */
export function sourceTable<K, V>(graph: Graph, options: SourceTableOptions<K, V>): TableArguments<K, V> {
  const { name, parent, store, isStored, serdes, historyRetentionMs, writeSource } = options
  const builder = tableStore(store, serdes, options)
  const state: { store: string | null; oldValues: boolean } = { store: isStored ? store : null, oldValues: false }
  const node = graph.add({
    name,
    store: isStored ? store : undefined,
    parents: parent === null ? [] : [parent],
    write: (topology, parents) => {
      const after = writeSource === undefined ? parents : [writeSource(topology)]
      topology.addStep({ name, supplier: tableSource(state, options.isUnchanged), parents: after }).tableSteps.add(name)
      if (state.store !== null) topology.addStateStore(builder, name)
    },
  })
  const sendOldValues = (force: boolean): boolean => {
    if (state.store === null && !force) return false
    state.store = store
    state.oldValues = true
    return true
  }
  const view = (): TableView<K, V> => {
    state.store = store
    return storeView(store)
  }
  return [node, serdes, { sendOldValues, view, isVersioned: historyRetentionMs !== undefined }]
}
