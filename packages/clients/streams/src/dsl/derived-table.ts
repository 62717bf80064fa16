// Tables whose values come from those of one other table: `filter`, `mapValues` and `transformValues`.
import { atomically } from '../processing.ts'
import { NO_HEADERS, PUNCTUATOR_ORIGIN, type StreamRecord } from '../record.ts'
import type { ProcessorContext, ProcessorSupplier } from '../runtime/processor.ts'
import type { KeyValueSerdes } from '../serdes.ts'
import type { KeyValueStore } from '../state/key-value-store.ts'
import { tableStore } from '../state/table-store.ts'
import type { Graph, GraphNode } from './graph.ts'
import type { ProcessorOptions, StoreOptions } from './options.ts'
import type { TableArguments } from './source-table.ts'
import { type Awaitable, after } from './stream-steps.ts'
import { bothOf, type Change, createForwarder, type TableStep } from './table-steps.ts'
import { storeView, type TableView } from './table-view.ts'

/** Returns the new value of a key. `record.value` is null if the key is deleted. */
export type Derive<K, V, V2> = (record: StreamRecord<K, V | null>) => Awaitable<V2 | null>

export interface Derivation<K, V, V2> extends StoreOptions<V2>, ProcessorOptions {
  readonly historyRetentionMs?: number | undefined
  readonly name: string
  readonly serdes: KeyValueSerdes<K, V2>
  /** Each task calls it once. */
  readonly open: (context: ProcessorContext) => Derive<K, V, V2>
  /** Suppresses tombstones for keys that the new table never contained. */
  readonly isFilter?: boolean
  /** True if the function uses stores. Then its calls must not overlap. */
  readonly isExclusive?: boolean
}

export function derivedTable<K, V, V2>(
  graph: Graph,
  parent: GraphNode,
  parentStep: TableStep<K, V>,
  derivation: Derivation<K, V, V2>,
): TableArguments<K, V2> {
  const { name, serdes, store, historyRetentionMs, stores = [], isFilter = false } = derivation
  const isVersioned = parentStep.isVersioned === true
  // In a versioned table, each delete is a version.
  const state = { oldValues: isFilter && parentStep.sendOldValues(false), skipsDeletes: isFilter && !isVersioned }
  const materialized = store === undefined ? [] : [tableStore(store, serdes, derivation)]
  const node = graph.add({
    name,
    store,
    parents: [parent],
    write: (topology, parents) => {
      topology
        .addStep({ name, supplier: derivedStep(derivation, state), parents })
        .addStores([...stores, ...materialized], name)
    },
  })
  const step: TableStep<K, V2> = {
    isVersioned: store === undefined ? isVersioned : historyRetentionMs !== undefined,
    view: () => (store === undefined ? derivedView(parentStep.view(), derivation) : storeView(store)),
    sendOldValues: (force) => {
      state.oldValues ||= store !== undefined || parentStep.sendOldValues(force)
      return state.oldValues
    },
  }
  return [node, serdes, step]
}

function derivedStep<K, V, V2>(
  { open, store: storeName, isExclusive = false }: Derivation<K, V, V2>,
  state: { readonly oldValues: boolean; readonly skipsDeletes: boolean },
): ProcessorSupplier {
  return (context) => {
    const derive = open(context)
    const store = storeName === undefined ? null : context.store<KeyValueStore<K, V2>>(storeName)
    const forward = createForwarder(context, store, state.oldValues)
    return (untyped) => {
      const record = untyped as StreamRecord<K, Change<V>>
      const { key, value: change, timestamp } = record
      const needsOld = state.oldValues && store === null
      const run = (): Awaitable<[V2 | null, V2 | null]> =>
        after(derive({ ...record, value: change.newValue }), (newValue) =>
          bothOf<V2 | null, V2 | null>(newValue, needsOld ? derive({ ...record, value: change.oldValue }) : null),
        )
      const use = ([newValue, derived]: [V2 | null, V2 | null]): void => {
        const oldValue = state.oldValues && store !== null ? (store.get(key)?.value ?? null) : derived
        if (state.skipsDeletes && state.oldValues && newValue === null && oldValue === null) return
        const result = store?.update(key, newValue, timestamp, record)
        if (result === 'refused') return context.drop(record, 'it is older than the history of its table')
        const isOlder = result === undefined ? change.isOlder : result === 'older'
        return forward({ ...record, value: { newValue, oldValue, isOlder } })
      }
      if (isExclusive) context.call(record, atomically(context, run), use, { order: 'serial' })
      else context.call(record, run, use)
    }
  }
}

/** Computes the values of a table from those of the table before it. */
function derivedView<K, V, V2>(view: TableView<K, V>, { open, stores = [] }: Derivation<K, V, V2>): TableView<K, V2> {
  return {
    stores: [...view.stores, ...stores.map((store) => (typeof store === 'string' ? store : store.name))],
    open: (context, reading) => {
      const get = view.open(context, reading)
      const derive = open(context)
      return (key, asOf) =>
        after(get(key, asOf), (stored) => {
          if (stored === null) return null
          const { timestamp } = stored
          const record = { key, value: stored.value, timestamp, headers: NO_HEADERS, origin: PUNCTUATOR_ORIGIN }
          return after(derive(record), (value) => (value === null ? null : { value, timestamp }))
        })
    },
  }
}
