import { StreamsError } from '../errors.ts'
import { openTransformer, type ValueTransformer } from '../processing.ts'
import type { ProcessorSupplier } from '../runtime/processor.ts'
import type { KeyValueSerdes } from '../serdes.ts'
import { keyValueStore } from '../state/key-value-store.ts'
import { withCache } from '../state/record-cache.ts'
import { suppressBuffer } from '../state/suppress-buffer.ts'
import type { Suppressed } from '../suppressed.ts'
import { type Derivation, type Derive, derivedTable } from './derived-table.ts'
import { joinForeignKey } from './foreign-key-join.ts'
import type { Graph, GraphNode, WindowTiming } from './graph.ts'
import { KGroupedTable } from './grouped-table.ts'
import { joinChanges, joinedView, mergeChanges, type RequiredSides } from './join-tables.ts'
import type {
  KeyOptions,
  KeyValueOptions,
  ProcessorOptions,
  StepOptions,
  StoreOptions,
  TableOptions,
} from './options.ts'
import type { KStream } from './stream.ts'
import { type Awaitable, after } from './stream-steps.ts'
import { suppress } from './suppress.ts'
import { regroup } from './table-groups.ts'
import { type TableStep, tableToStream } from './table-steps.ts'
import { storeView, type TableView } from './table-view.ts'

/** A table that deletes no keys, such as a count, so its stream has no tombstones. */
export type UpsertTable<K, V> = {
  toStream<K2>(mapper: (key: K, value: V) => Awaitable<K2>, options?: KeyOptions<K2>): KStream<K2, V>
  toStream(options?: StepOptions): KStream<K, V>
  mapValues<V2>(mapper: (value: V, key: K) => Awaitable<V2>, options?: TableOptions<V2>): UpsertTable<K, V2>
  suppress(suppressed: Suppressed<K>): UpsertTable<K, V>
} & KTable<K, V>

/**
 * The latest value of each key. Every change of a value flows to downstream steps. The errors are those of `KStream`.
 */
export class KTable<K, V> {
  readonly #graph: Graph
  readonly #node: GraphNode
  readonly #serdes: KeyValueSerdes<K, V>
  readonly #step: TableStep<K, V>

  /** @internal */
  constructor(graph: Graph, node: GraphNode, serdes: KeyValueSerdes<K, V>, step: TableStep<K, V>) {
    this.#graph = graph
    this.#node = node
    this.#serdes = serdes
    this.#step = step
    graph.tables.add(node)
  }

  /** The name of the table's store, for queries. null if the application has not chosen one. */
  get queryableStoreName(): string | null {
    return this.#node.store ?? null
  }

  /** True if the table retains earlier versions of its values. */
  get isVersioned(): boolean {
    return this.#step.isVersioned === true
  }

  /** Returns the changes as records with new keys. */
  toStream<K2>(mapper: (key: K, value: V | null) => Awaitable<K2>, options?: KeyOptions<K2>): KStream<K2, V | null>
  /** Returns the changes as records. If a key is deleted, its value is null. */
  toStream(options?: StepOptions): KStream<K, V | null>
  toStream<K2>(first: StepOptions | ((key: K, value: V) => Awaitable<K2>) = {}, second: KeyOptions<K2> = {}): unknown {
    const { name } = typeof first === 'function' ? second : first
    const node = this.#add(this.#graph.name('KTABLE-TOSTREAM-', name), tableToStream())
    const stream = this.#graph.newStream(node, this.#serdes)
    return typeof first === 'function'
      ? stream.selectKey(first as (key: K, value: V) => Awaitable<K2>, second.key && { key: second.key })
      : stream
  }

  /** Keeps the keys for whose value the function returns true. */
  filter(predicate: (key: K, value: V) => Awaitable<boolean>, options: TableOptions<V> = {}): KTable<K, V> {
    return this.#filter(predicate, true, options)
  }

  /** Omits the keys for whose value the function returns true. */
  filterNot(predicate: (key: K, value: V) => Awaitable<boolean>, options: TableOptions<V> = {}): KTable<K, V> {
    return this.#filter(predicate, false, options)
  }

  /** Changes each value. The function is not called for deleted keys. */
  mapValues<V2>(mapper: (value: V, key: K) => Awaitable<V2>, options: TableOptions<V2> = {}): KTable<K, V2> {
    const derive: Derive<K, V, V2> = ({ key, value }) => (value === null ? null : mapper(value, key))
    return this.#derive('KTABLE-MAPVALUES-', options, { open: () => derive })
  }

  /**
   * Like `mapValues`, but the function can use the stores of the option `stores`. Without the option `store`, later
   * steps can call it again for the same value.
   *
   *     prices.transformValues(({ getStateStore }) => (id, price) => ..., { stores: [history] })
   */
  transformValues<V2>(
    transformer: ValueTransformer<K, V, V2>,
    options: TableOptions<V2> & ProcessorOptions = {},
  ): KTable<K, V2> {
    const open: Derivation<K, V, V2>['open'] = (context) => openTransformer(transformer, context)
    return this.#derive('KTABLE-TRANSFORMVALUES-', options, { open, isExclusive: true })
  }

  #filter(
    predicate: (key: K, value: V) => Awaitable<boolean>,
    keepIf: boolean,
    options: TableOptions<V>,
  ): KTable<K, V> {
    const derive: Derive<K, V, V> = ({ key, value }) =>
      value === null ? null : after(predicate(key, value), (kept) => (Boolean(kept) === keepIf ? value : null))
    return this.#derive(
      'KTABLE-FILTER-',
      { value: this.#serdes.value, ...options },
      { open: () => derive, isFilter: true },
    )
  }

  #derive<V2>(
    prefix: string,
    options: TableOptions<V2>,
    work: Pick<Derivation<K, V, V2>, 'open' | 'isFilter' | 'isExclusive'>,
  ): KTable<K, V2> {
    const graph = this.#graph
    const serdes = { key: this.#serdes.key, value: options.value ?? graph.defaults.value } as KeyValueSerdes<K, V2>
    const derivation = { ...options, ...work, name: graph.name(prefix, options.name), serdes }
    return new KTable(graph, ...derivedTable(graph, this.#node, this.#step, derivation))
  }

  /**
   * Suppresses intermediate results. With `untilWindowCloses()`, each window has one final result. With
   * `untilTimeLimit(ms)`, a key has at most one result in this time. Throws StreamsError for a versioned table, and for
   * `untilWindowCloses` without windows.
   */
  suppress(suppressed: Suppressed<K> & { readonly waitMs: null }): UpsertTable<K, V>
  /** Limits the rate of results, which can include deletions. */
  suppress(suppressed: Suppressed<K>): KTable<K, V>
  suppress(suppressed: Suppressed<K>): unknown {
    if (this.isVersioned) {
      throw new StreamsError(
        'INVALID_TOPOLOGY',
        'a versioned table cannot use `suppress`: use `toStream().toTable()` first',
      )
    }
    const graph = this.#graph
    const name = suppressed.name ?? graph.name('KTABLE-SUPPRESS-')
    const store = graph.storeName('KTABLE-SUPPRESS-', suppressed.name && `${suppressed.name}-store`)
    const window = suppressed.waitMs === null ? timingOf(this.#node) : null
    const waitMs = suppressed.waitMs ?? window!.graceMs
    const supplier = suppress<K, V>(store, suppressed, waitMs, window)
    this.#step.sendOldValues(true)
    const node = graph.add({
      name,
      parents: [this.#node],
      emitsFinal: window !== null,
      write: (topology, parents) => {
        topology.addStep({ name, supplier, parents }).addStateStore(suppressBuffer(store, this.#serdes), name)
        topology.outputDelays.set(name, waitMs + (window?.spanMs ?? 0))
      },
    })
    const view = (): never => {
      throw new StreamsError(
        'INVALID_TOPOLOGY',
        'a table cannot be joined after `suppress`: use `toStream().toTable()` between them',
      )
    }
    return new KTable(graph, node, this.#serdes, { sendOldValues: () => true, view })
  }

  /**
   * Groups the values by a new key: the function returns `[key, value]`. The name is also that of the repartition
   * topic.
   */
  groupBy<K2, V2>(
    selector: (key: K, value: V) => Awaitable<readonly [K2, V2]>,
    options: KeyValueOptions<K2, V2> = {},
  ): KGroupedTable<K2, V2> {
    const graph = this.#graph
    const node = this.#add(graph.name('KTABLE-SELECT-', options.name), regroup(selector))
    this.#step.sendOldValues(true)
    const { defaults } = graph
    const serdes = { key: options.key ?? defaults.key, value: options.value ?? defaults.value } as KeyValueSerdes<
      K2,
      V2
    >
    return new KGroupedTable(graph, node, serdes, options.name, (...parts) => new KTable(graph, ...parts))
  }

  /**
   * Joins the values of two tables with the same keys. The new table has the keys that are in both.
   *
   * @example
   * customers.join(addresses, (customer, address) => ({ ...customer, address }))
   */
  join<O, R>(
    other: KTable<K, O>,
    joiner: (value: V, otherValue: O, key: K) => Awaitable<R>,
    options?: StoreOptions<R>,
  ): KTable<K, R>
  /**
   * Joins each value with that of another key in the other table. `foreignKeyOf` returns this key.
   *
   * @example
   * invoices.join(customers, (_id, invoice) => invoice.customerId, (invoice, customer) => ({ invoice, customer }))
   */
  join<F, O, R>(
    other: KTable<F, O>,
    foreignKeyOf: (key: K, value: V) => Awaitable<F | null | undefined>,
    joiner: (value: V, otherValue: O, key: K) => Awaitable<R>,
    options?: StoreOptions<R>,
  ): KTable<K, R>
  join<R>(other: unknown, ...rest: unknown[]): KTable<K, R> {
    return this.#joinAny(other, rest, { left: true, right: true })
  }

  /**
   * Like `join`, but keeps all keys of this table. If the other table does not have a key, its value is null.
   *
   * @example
   * customers.leftJoin(addresses, (customer, address) => ({ ...customer, city: address?.city ?? null }))
   */
  leftJoin<O, R>(
    other: KTable<K, O>,
    joiner: (value: V, otherValue: O | null, key: K) => Awaitable<R>,
    options?: StoreOptions<R>,
  ): KTable<K, R>
  /** Like `join` by a foreign key, but keeps all keys of this table. */
  leftJoin<F, O, R>(
    other: KTable<F, O>,
    foreignKeyOf: (key: K, value: V) => Awaitable<F | null | undefined>,
    joiner: (value: V, otherValue: O | null, key: K) => Awaitable<R>,
    options?: StoreOptions<R>,
  ): KTable<K, R>
  leftJoin<R>(other: unknown, ...rest: unknown[]): KTable<K, R> {
    return this.#joinAny(other, rest, { left: true, right: false })
  }

  /** Like `join`, but keeps the keys of both tables. If a table does not have a key, its value is null. */
  outerJoin<O, R>(
    other: KTable<K, O>,
    joiner: (value: V | null, otherValue: O | null, key: K) => Awaitable<R>,
    options: StoreOptions<R> = {},
  ): KTable<K, R> {
    return this.#join(other, joiner, { left: false, right: false }, options)
  }

  /** `rest` has the other arguments of `join` or `leftJoin`. */
  #joinAny<R>(other: unknown, rest: readonly unknown[], needs: RequiredSides): KTable<K, R> {
    type Joiner = (value: V | null, otherValue: unknown, key: K) => Awaitable<R>
    if (typeof rest[1] !== 'function') {
      const [joiner, options = {}] = rest as [Joiner, StoreOptions<R>?]
      return this.#join(other as KTable<K, unknown>, joiner, needs, options)
    }
    const [foreignKeyOf, joiner, options = {}] = rest as [(key: K, value: V) => unknown, Joiner, StoreOptions<R>?]
    const foreign = other as KTable<unknown, unknown>
    foreign.#step.sendOldValues(true)
    this.#step.sendOldValues(true)
    const left = { node: this.#node, serdes: this.#serdes, view: this.view() }
    const right = { node: foreign.#node, serdes: foreign.#serdes, view: foreign.view() }
    const parts = joinForeignKey(this.#graph, left, right, foreignKeyOf, joiner, !needs.right, options)
    return new KTable(this.#graph, ...parts)
  }

  #join<O, R>(
    other: KTable<K, O>,
    joiner: (value: V | null, otherValue: O | null, key: K) => Awaitable<R>,
    needs: RequiredSides,
    { name, store, value, caching }: StoreOptions<R>,
  ): KTable<K, R> {
    const graph = this.#graph
    const merge = graph.name('KTABLE-MERGE-', name)
    if (!needs.right) this.#step.sendOldValues(true)
    if (!needs.left) other.#step.sendOldValues(true)
    const joinThis = graph.name('KTABLE-JOINTHIS-', name && `${name}-join-this`)
    const joinOther = graph.name('KTABLE-JOINOTHER-', name && `${name}-join-other`)
    const left = this.view()
    const right = other.view()
    const state = { oldValues: false }
    const serdes = { key: this.#serdes.key, value: value ?? graph.defaults.value } as KeyValueSerdes<K, R>
    const reversed = (otherValue: O | null, own: V | null, key: K): unknown => joiner(own, otherValue, key)
    const node = graph.add({
      name: merge,
      store,
      parents: [this.#node, other.#node],
      write: (topology) => {
        const forLeft = joinChanges(right, joiner, needs, state)
        const forRight = joinChanges(left, reversed, { left: needs.right, right: needs.left }, state)
        topology
          .addStep({ name: joinThis, supplier: forLeft, parents: [this.#node.name] })
          .addStep({ name: joinOther, supplier: forRight, parents: [other.#node.name] })
          .addStep({ name: merge, supplier: mergeChanges(store), parents: [joinThis, joinOther] })
        if (store !== undefined) topology.addStateStore(withCache(keyValueStore(store, serdes), { caching }), merge)
        topology.connectStores(joinThis, right.stores).connectStores(joinOther, left.stores).copartition(merge)
      },
    })
    return new KTable(graph, node, serdes, {
      view: () => (store === undefined ? joinedView(left, right, joiner, needs) : storeView(store)),
      sendOldValues: () => {
        this.#step.sendOldValues(true)
        other.#step.sendOldValues(true)
        state.oldValues = true
        return true
      },
    })
  }

  /** @internal The current values, for a join. */
  view(): TableView<K, V> {
    return this.#step.view()
  }

  #add(name: string, supplier: ProcessorSupplier): GraphNode {
    return this.#graph.add({
      name,
      parents: [this.#node],
      write: (topology, parents) => {
        topology.addStep({ name, supplier, parents })
      },
    })
  }
}

/** Returns the grace of the windows before this operation. */
function timingOf(node: GraphNode): WindowTiming {
  if (node.timing !== undefined) return node.timing
  if (node.parents.length === 0) {
    throw new StreamsError('INVALID_TOPOLOGY', '`untilWindowCloses` requires a windowed table: use `windowedBy`')
  }
  return node.parents.map(timingOf).reduce((longest, other) => (other.graceMs > longest.graceMs ? other : longest))
}
