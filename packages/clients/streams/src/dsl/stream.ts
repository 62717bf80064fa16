import type { Serde, Topic, TypedTopic } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import { type Processor, processorStep } from '../processing.ts'
import type { ProcessorSupplier } from '../runtime/processor.ts'
import type { KeyValueSerdes } from '../serdes.ts'
import { graceBuffer } from '../state/grace-buffer.ts'
import type { Partitioner, TopicNameExtractor } from '../topology/topology.ts'
import type { JoinWindows } from '../windows.ts'
import { type BatchMapper, batchStep } from './batches.ts'
import { GlobalKTable } from './global-table.ts'
import type { Graph, GraphNode } from './graph.ts'
import { KGroupedStream } from './grouped-stream.ts'
import { joinStreams } from './join-streams.ts'
import { joinTable } from './join-table.ts'
import type {
  BatchOptions,
  KeyOptions,
  KeyValueOptions,
  PrintOptions,
  ProcessorOptions,
  RepartitionOptions,
  SinkOptions,
  StepOptions,
  StoreOptions,
  StreamJoinOptions,
  TableJoinOptions,
  TableOptions,
  ValueOptions,
} from './options.ts'
import { print } from './print.ts'
import { repartitionNode } from './repartition.ts'
import { sourceTable } from './source-table.ts'
import { type Branch, split } from './split.ts'
import type { Awaitable } from './stream-steps.ts'
import * as steps from './stream-steps.ts'
import { KTable } from './table.ts'

type Joiner<V, O, K, V2> = (value: V | null, otherValue: O | null, key: K) => Awaitable<V2>

/** Records of both sides need a match. */
const INNER_JOIN = { left: false, right: false }

/**
 * A stream of records. All functions may be async, for example to ask a database. Then calls for different keys run
 * concurrently, and the records keep their order. A method throws StreamsError for a wrong option, and
 * `StreamsBuilder.build` for a wrong topology, for example with two steps of the same name. If your function throws
 * later, `KafkaStreams.run` rejects with a ProcessingError, unless an exception handler continues.
 */
export class KStream<K, V> {
  readonly #graph: Graph
  readonly #node: GraphNode
  readonly #serdes: KeyValueSerdes<K, V>
  /**
   * True if the key may have changed since the last topic. Then records with the same key can be in different
   * partitions.
   */
  readonly #isRekeyed: boolean
  #repartition: GraphNode | null = null
  #withoutTombstones: GraphNode | null = null

  /** @internal */
  constructor(graph: Graph, node: GraphNode, serdes: KeyValueSerdes<K, V>, isRekeyed = false) {
    this.#graph = graph
    this.#node = node
    this.#serdes = serdes
    this.#isRekeyed = isRekeyed
  }

  /** Omits the records whose value is null. Unlike `filter`, it changes no generated name. */
  skipTombstones(): KStream<K, NonNullable<V>> {
    this.#withoutTombstones ??= this.#add(`${this.#node.name}-values`, steps.skipTombstones, this.#node)
    const serdes = this.#serdes as KeyValueSerdes<K, NonNullable<V>>
    return new KStream(this.#graph, this.#withoutTombstones, serdes, this.#isRekeyed)
  }

  /** Keeps the records that pass a type guard, such as `(key, value) => value !== null`. */
  filter<V2 extends V>(predicate: (key: K, value: V) => value is V2, options?: StepOptions): KStream<K, V2>
  /** Keeps the records for which the function returns true. */
  filter(predicate: (key: K, value: V) => Awaitable<boolean>, options?: StepOptions): KStream<K, V>
  filter(predicate: (key: K, value: V) => Awaitable<boolean>, options: StepOptions = {}): KStream<K, V> {
    return this.#chain('KSTREAM-FILTER-', options, steps.filter(predicate, true), this.#serdes)
  }

  /** Omits the records for which the function returns true. */
  filterNot(predicate: (key: K, value: V) => Awaitable<boolean>, options: StepOptions = {}): KStream<K, V> {
    return this.#chain('KSTREAM-FILTER-', options, steps.filter(predicate, false), this.#serdes)
  }

  /** Changes keys and values: the function returns `[key, value]`. To change only values, `mapValues` is cheaper. */
  map<K2, V2>(
    mapper: (key: K, value: V) => Awaitable<readonly [K2, V2]>,
    options: KeyValueOptions<K2, V2> = {},
  ): KStream<K2, V2> {
    return this.#chain('KSTREAM-MAP-', options, steps.map(mapper), this.#serdesOrDefaults(options), true)
  }

  /** Maps each record to zero or more `[key, value]` pairs. */
  flatMap<K2, V2>(
    mapper: (key: K, value: V) => Awaitable<Iterable<readonly [K2, V2]>>,
    options: KeyValueOptions<K2, V2> = {},
  ): KStream<K2, V2> {
    return this.#chain('KSTREAM-FLATMAP-', options, steps.flatMap(mapper), this.#serdesOrDefaults(options), true)
  }

  /** Changes only the values. The keys stay, so downstream steps need no repartition topic. */
  mapValues<V2>(mapper: (value: V, key: K) => Awaitable<V2>, options: ValueOptions<V2> = {}): KStream<K, V2> {
    const serdes = { key: this.#serdes.key, value: this.#serdesOrDefaults(options).value }
    return this.#chain('KSTREAM-MAPVALUES-', options, steps.mapValues(mapper), serdes)
  }

  /**
   * Changes the values of many records with one call, for example of a model. The function returns one result for each
   * value, in their order. A result that is an Error fails only its record. No key is in two calls at the same time,
   * and the records keep their order.
   *
   * Commits wait for calls in progress, so the step reads only about two rounds of batches ahead. In
   * `TopologyTestDriver`, each `pipeInput` makes its own call, and `timeoutMs` is real time.
   *
   *     texts.mapValuesInBatches((values, { signal }) => embed(values, signal), { maxBatchSize: 64, concurrency: 4 })
   */
  mapValuesInBatches<V2>(mapper: BatchMapper<K, V, V2>, options: BatchOptions<V2> = {}): KStream<K, V2> {
    const serdes = { key: this.#serdes.key, value: this.#serdesOrDefaults(options).value }
    return this.#chain('KSTREAM-MAPVALUES-', options, batchStep(mapper as BatchMapper, options), serdes)
  }

  /** Maps each value to zero or more values with the same key. */
  flatMapValues<V2>(
    mapper: (value: V, key: K) => Awaitable<Iterable<V2>>,
    options: ValueOptions<V2> = {},
  ): KStream<K, V2> {
    const serdes = { key: this.#serdes.key, value: this.#serdesOrDefaults(options).value }
    return this.#chain('KSTREAM-FLATMAPVALUES-', options, steps.flatMapValues(mapper), serdes)
  }

  /** Gives each record a new key. A later join or aggregation repartitions the stream. */
  selectKey<K2>(mapper: (key: K, value: V) => Awaitable<K2>, options: KeyOptions<K2> = {}): KStream<K2, V> {
    return this.#chain('KSTREAM-KEY-SELECT-', options, steps.selectKey(mapper), this.#rekeyedSerdes(options), true)
  }

  /** Calls the function for each record, for example to log it. */
  peek(action: (key: K, value: V) => unknown, options: StepOptions = {}): KStream<K, V> {
    return this.#chain('KSTREAM-PEEK-', options, steps.peek(action), this.#serdes)
  }

  /** Calls the function for each record. This is a terminal operation. */
  forEach(action: (key: K, value: V) => unknown, options: StepOptions = {}): void {
    this.#chain('KSTREAM-FOREACH-', options, steps.peek(action), this.#serdes)
  }

  /** Prints each record as `[label]: key, value`. This is a terminal operation. */
  print(options: PrintOptions<K, V> = {}): void {
    const name = this.#graph.name('KSTREAM-PRINTER-', options.name)
    this.#add(name, print(name, options), this.#node)
  }

  /** Returns the records of both streams. */
  merge<O extends V | null>(other: KStream<K, O>, options: StepOptions = {}): KStream<K, V | O> {
    const name = this.#graph.name('KSTREAM-MERGE-', options.name)
    const node = this.#add(name, steps.passThrough, this.#node, other.#node)
    return new KStream<K, V | O>(this.#graph, node, this.#serdes, this.#isRekeyed || other.#isRekeyed)
  }

  /**
   * Divides the stream. Each record goes to the first branch whose function returns true. `true` takes all records that
   * are left.
   *
   *     const { large, small } = orders.split({ large: (key, order) => order.total > 100, small: true })
   */
  split<N extends string>(
    branches: Readonly<Record<N, Branch<K, V>>>,
    options: StepOptions = {},
  ): Record<N, KStream<K, V>> {
    const graph = this.#graph
    const splitter = graph.name('KSTREAM-BRANCH-', options.name)
    const parts = Object.entries(branches) as [N, Branch<K, V>][]
    const parent = this.#add(splitter, split(parts.map(([name, takes]) => [splitter + name, takes])), this.#node)
    const streams = parts.map(([name]) => {
      const node = this.#add(graph.name('', splitter + name), steps.passThrough, parent)
      return [name, new KStream(graph, node, this.#serdes, this.#isRekeyed)] as const
    })
    return Object.fromEntries(streams) as Record<N, KStream<K, V>>
  }

  /**
   * Writes the records to a topic. With a typed topic, its serdes are used. A function chooses the topic for each
   * record.
   */
  to(
    topic: string | Topic<K, V> | TypedTopic<unknown, unknown, K, NonNullable<V>> | TopicNameExtractor<K, V>,
    options: SinkOptions<K, V> = {},
  ): void {
    const name = this.#graph.name('KSTREAM-SINK-', options.name)
    const isTyped = typeof topic === 'object'
    const { key, value } = (isTyped ? topic : this.#resolveSerdes(options)) as KeyValueSerdes<unknown, unknown>
    const target = (isTyped ? topic.name : topic) as string | TopicNameExtractor
    const partitioner = options.partitioner as Partitioner | undefined
    this.#graph.add({
      name,
      parents: [this.#node],
      write: (topology, parents) => {
        topology.addSink({ name, topic: target, key, value, parents, partitioner })
      },
    })
  }

  /**
   * Writes the records to an internal topic and reads them back. Use it for another number of tasks, or so that several
   * downstream steps share one such topic. It omits records without a key, as Java does. Throws StreamsError if
   * `numberOfPartitions` is not a positive integer.
   */
  repartition(options: RepartitionOptions<K, V> = {}): KStream<K, V> {
    const { name = this.#graph.name('KSTREAM-REPARTITION-'), numberOfPartitions: count = 1 } = options
    if (!Number.isInteger(count) || count < 1) {
      throw new StreamsError('INVALID_TOPOLOGY', `\`numberOfPartitions\` must be a positive integer, but is ${count}`)
    }
    const serdes = this.#resolveSerdes(options)
    return new KStream(
      this.#graph,
      this.#graph.add(repartitionNode(this.#graph, this.#node, name, serdes, options, !this.#isRekeyed)),
      serdes,
    )
  }

  /** Keeps the latest value of each key. A null value deletes the key. */
  toTable(options: TableOptions<NonNullable<V>> = {}): KTable<K, NonNullable<V>> {
    const name = this.#graph.name('KSTREAM-TOTABLE-', options.name)
    const store = this.#graph.storeName('KSTREAM-TOTABLE-', options.store)
    const serdes = this.#presentSerdes(this.#serdes.key, options)
    let parent = this.#node
    if (this.#isRekeyed) parent = this.#graph.add(repartitionNode(this.#graph, parent, name, serdes))
    const parts = sourceTable(this.#graph, {
      ...options,
      name,
      parent,
      store,
      isStored: options.store !== undefined,
      serdes,
    })
    return new KTable(this.#graph, ...parts)
  }

  /**
   * Adds the table's current value of the same key to each record. Omits records whose key is not in the table.
   * All joins drop tombstones.
   *
   * @example
   * orders
   *   .skipTombstones()
   *   .selectKey((_id, order) => order.customerId)
   *   .join(customers, (order, customer) => ({ ...order, name: customer.name }))
   */
  join<T, V2>(
    table: KTable<K, T>,
    joiner: (value: NonNullable<V>, tableValue: T, key: K) => Awaitable<V2>,
    options?: TableJoinOptions<V2>,
  ): KStream<K, V2>
  /**
   * Adds a value of a global table to each record. `selector` returns its key in the table.
   *
   * @example
   * orders.join(products, (_id, order) => order.productId, (order, product) => ({ ...order, product }))
   */
  join<G, T, V2>(
    table: GlobalKTable<G, T>,
    selector: (key: K, value: NonNullable<V>) => G,
    joiner: (value: NonNullable<V>, tableValue: T, key: K) => Awaitable<V2>,
    options?: ValueOptions<V2>,
  ): KStream<K, V2>
  /**
   * Joins each record with those of another stream that have the same key and a similar time.
   *
   * @example
   * const windows = new JoinWindows({ beforeMs: 0, afterMs: 60_000, graceMs: 10_000 })
   * orders.join(payments, (order, payment) => ({ order, payment }), windows)
   */
  join<O, V2>(
    other: KStream<K, O>,
    joiner: (value: NonNullable<V>, otherValue: NonNullable<O>, key: K) => Awaitable<V2>,
    windows: JoinWindows,
    options?: StoreOptions<V2>,
  ): KStream<K, V2>
  join<V2>(other: unknown, ...rest: unknown[]): KStream<K, V2> {
    return this.#joinAny(other, rest, INNER_JOIN)
  }

  /** Like `join`, but keeps all records. If the key is not in the table, its value is null. */
  leftJoin<T, V2>(
    table: KTable<K, T>,
    joiner: (value: NonNullable<V>, tableValue: T | null, key: K) => Awaitable<V2>,
    options?: TableJoinOptions<V2>,
  ): KStream<K, V2>
  /** Like `join`, but keeps all records. If the key is not in the table, its value is null. */
  leftJoin<G, T, V2>(
    table: GlobalKTable<G, T>,
    selector: (key: K, value: NonNullable<V>) => G,
    joiner: (value: NonNullable<V>, tableValue: T | null, key: K) => Awaitable<V2>,
    options?: ValueOptions<V2>,
  ): KStream<K, V2>
  /**
   * Like `join`, but also emits unmatched records of this stream, with null, once event time passes the window and its
   * grace period.
   */
  leftJoin<O, V2>(
    other: KStream<K, O>,
    joiner: (value: NonNullable<V>, otherValue: NonNullable<O> | null, key: K) => Awaitable<V2>,
    windows: JoinWindows,
    options?: StoreOptions<V2>,
  ): KStream<K, V2>
  leftJoin<V2>(other: unknown, ...rest: unknown[]): KStream<K, V2> {
    return this.#joinAny(other, rest, { left: true, right: false })
  }

  /** Like `leftJoin`, but keeps all records of both streams. */
  outerJoin<O, V2>(
    other: KStream<K, O>,
    joiner: (value: NonNullable<V> | null, otherValue: NonNullable<O> | null, key: K) => Awaitable<V2>,
    windows: JoinWindows,
    options: StoreOptions<V2> = {},
  ): KStream<K, V2> {
    return this.#joinStream(other, joiner, windows, options, { left: true, right: true })
  }

  /**
   * Adds a step that you write yourself, with its own state and timers.
   *
   *     clicks.process(({ forward }) => (record) => forward(record))
   */
  process<K2 = unknown, V2 = unknown>(
    processor: Processor<K, V, K2, V2>,
    options: KeyValueOptions<K2, V2> & ProcessorOptions = {},
  ): KStream<K2, V2> {
    const name = options.name ?? this.#graph.name('KSTREAM-PROCESSOR-')
    const node = this.#process(name, processorStep(processor, false), options)
    return new KStream(this.#graph, node, this.#serdesOrDefaults(options), true)
  }

  /** Like `process`, but the step cannot change keys. So a later `groupByKey` needs no repartition topic. */
  processValues<V2 = unknown>(
    processor: Processor<K, V, K, V2>,
    options: ValueOptions<V2> & ProcessorOptions = {},
  ): KStream<K, V2> {
    const name = options.name ?? this.#graph.name('KSTREAM-PROCESSVALUES-')
    const node = this.#process(name, processorStep(processor, true), options)
    const serdes = { key: this.#serdes.key, value: this.#serdesOrDefaults(options).value }
    return new KStream(this.#graph, node, serdes, this.#isRekeyed)
  }

  /** Groups the records by their key. The name is also that of the repartition topic, if the group needs one. */
  groupByKey(options: KeyValueOptions<K, V> = {}): KGroupedStream<K, V> {
    const serdes = this.#resolveSerdes(options)
    return new KGroupedStream(this.#graph, this.#node, serdes, { isRekeyed: this.#isRekeyed, name: options.name })
  }

  /** Groups the records by a new key. It drops tombstones, which delete only their own key. */
  groupBy<K2>(
    selector: (key: K, value: NonNullable<V>) => Awaitable<K2>,
    options: KeyValueOptions<K2, NonNullable<V>> = {},
  ): KGroupedStream<K2, NonNullable<V>> {
    const name = this.#graph.name('KSTREAM-KEY-SELECT-', options.name)
    const node = this.#add(name, steps.selectGroup(selector), this.#node)
    const serdes = this.#presentSerdes(this.#rekeyedSerdes(options).key, options)
    return new KGroupedStream(this.#graph, node, serdes, { isRekeyed: true, name: options.name })
  }

  /** `rest` has the other arguments of `join` or `leftJoin`. They depend on the kind of the other side. */
  #joinAny<V2>(other: unknown, rest: readonly unknown[], emitsUnmatched: typeof INNER_JOIN): KStream<K, V2> {
    if (other instanceof KStream) {
      const [joiner, windows, options = {}] = rest as [Joiner<V, unknown, K, V2>, JoinWindows, StoreOptions<V2>?]
      return this.#joinStream(other as KStream<K, unknown>, joiner, windows, options, emitsUnmatched)
    }
    if (other instanceof GlobalKTable) {
      const [selector, joiner, options = {}] = rest as [
        (key: K, value: V) => unknown,
        Joiner<V, unknown, K, V2>,
        ValueOptions<V2>?,
      ]
      return this.#joinGlobal(other as GlobalKTable<unknown, unknown>, selector, joiner, emitsUnmatched.left, options)
    }
    const [joiner, options = {}] = rest as [Joiner<V, unknown, K, V2>, ValueOptions<V2>?]
    return this.#join(other as KTable<K, unknown>, joiner, emitsUnmatched.left, options)
  }

  #joinGlobal<G, T, V2>(
    table: GlobalKTable<G, T>,
    selector: (key: K, value: V) => G,
    joiner: (value: V, tableValue: T | null, key: K) => Awaitable<V2>,
    isLeft: boolean,
    options: ValueOptions<V2>,
  ): KStream<K, V2> {
    const name = this.#graph.name('KSTREAM-LEFTJOIN-', options.name)
    const supplier = joinTable(table.view(), selector, joiner, isLeft)
    const node = this.#graph.add({
      name,
      parents: [this.#node],
      keepsNullKeys: isLeft,
      write: (topology, parents) => {
        topology.addStep({ name, supplier, parents }).lookups.set(name, 'global')
      },
    })
    const serdes = { key: this.#serdes.key, value: this.#serdesOrDefaults(options).value }
    return new KStream(this.#graph, node, serdes, this.#isRekeyed)
  }

  #joinStream<O, V2>(
    other: KStream<K, O>,
    joiner: Joiner<NonNullable<V>, NonNullable<O>, K, V2>,
    windows: JoinWindows,
    options: StreamJoinOptions<V2>,
    emitsUnmatched: typeof INNER_JOIN,
  ): KStream<K, V2> {
    const { name, store, onUnmatched } = options
    const left = { node: this.#repartitionForJoin(name && `${name}-left`), serdes: this.#serdes }
    const right = { node: other.#repartitionForJoin(name && `${name}-right`), serdes: other.#serdes }
    const node = joinStreams(this.#graph, left, right, joiner as Joiner<V, O, K, V2>, windows, {
      name,
      store,
      emitsUnmatched,
      onUnmatched,
    })
    return new KStream(this.#graph, node, { key: this.#serdes.key, value: this.#serdesOrDefaults(options).value })
  }

  #join<T, V2>(
    table: KTable<K, T>,
    joiner: (value: V, tableValue: T | null, key: K) => Awaitable<V2>,
    isLeft: boolean,
    options: TableJoinOptions<V2>,
  ): KStream<K, V2> {
    const { gracePeriodMs } = options
    if (gracePeriodMs !== undefined && !(table.isVersioned && gracePeriodMs >= 0)) {
      throw new StreamsError(
        'INVALID_TOPOLOGY',
        '`gracePeriodMs` must not be negative, and requires a table with `historyRetentionMs`',
      )
    }
    const parent = this.#repartitionForJoin(options.name)
    const name = this.#graph.name(isLeft ? 'KSTREAM-LEFTJOIN-' : 'KSTREAM-JOIN-', options.name)
    const view = table.view()
    const buffer = gracePeriodMs === undefined ? [] : [graceBuffer(`${name}-Buffer`, this.#serdes, gracePeriodMs)]
    const node = this.#graph.add({
      name,
      parents: [parent],
      keepsNullKeys: isLeft,
      write: (topology, parents) => {
        topology.addStep({
          name,
          supplier: joinTable(view, (key: K) => key, joiner, isLeft, { ...options, bufferName: buffer[0]?.name }),
          parents,
        })
        topology.tableJoins.set(name, options.lookupKey)
        if (!table.isVersioned && options.awaitsTable !== true) topology.lookups.set(name, 'plain')
        if (gracePeriodMs !== undefined) topology.outputDelays.set(name, gracePeriodMs)
        topology.addStores([...view.stores, ...buffer], name).copartition(name)
      },
    })
    return new KStream(this.#graph, node, { key: this.#serdes.key, value: this.#serdesOrDefaults(options).value })
  }

  /** Adds a repartition topic if keys have changed. All joins of this stream without a name share one. */
  #repartitionForJoin(name: string | undefined): GraphNode {
    if (!this.#isRekeyed) return this.#node
    const node = repartitionNode(this.#graph, this.#node, name ?? this.#node.name, this.#serdes)
    if (name !== undefined) return this.#graph.add(node)
    this.#repartition ??= this.#graph.add(node)
    return this.#repartition
  }

  #chain<K2, V2>(
    prefix: string,
    options: StepOptions,
    supplier: ProcessorSupplier,
    serdes: KeyValueSerdes<K2, V2>,
    isRekeyed = false,
  ): KStream<K2, V2> {
    const node = this.#add(this.#graph.name(prefix, options.name), supplier, this.#node)
    return new KStream(this.#graph, node, serdes, isRekeyed || this.#isRekeyed)
  }

  #add(name: string, supplier: ProcessorSupplier, ...parents: readonly GraphNode[]): GraphNode {
    return this.#graph.add({
      name,
      parents,
      write: (topology, parents) => {
        topology.addStep({ name, supplier, parents })
      },
    })
  }

  #process(name: string, supplier: ProcessorSupplier, { stores = [], hasEventTime }: ProcessorOptions): GraphNode {
    return this.#graph.add({
      name,
      parents: [this.#node],
      write: (topology, parents) => {
        topology.addStep({ name, supplier, parents }).addStores(stores, name)
        if (hasEventTime !== undefined) topology.timestampAssigners.set(name, hasEventTime)
      },
    })
  }

  #serdesOrDefaults<K2, V2>({ key, value }: KeyValueOptions<K2, V2>): KeyValueSerdes<K2, V2> {
    const { defaults } = this.#graph
    return { key: key ?? defaults.key, value: value ?? defaults.value } as KeyValueSerdes<K2, V2>
  }

  #resolveSerdes({ key = this.#serdes.key, value = this.#serdes.value }: KeyValueOptions<K, V>): KeyValueSerdes<K, V> {
    return { key, value }
  }

  #presentSerdes<K2>(key: Serde<K2>, { value }: ValueOptions<NonNullable<V>>): KeyValueSerdes<K2, NonNullable<V>> {
    return { key, value: value ?? (this.#serdes.value as Serde<NonNullable<V>>) }
  }

  #rekeyedSerdes<K2>(options: KeyOptions<K2>): KeyValueSerdes<K2, V> {
    return { key: this.#serdesOrDefaults(options).key, value: this.#serdes.value }
  }
}
