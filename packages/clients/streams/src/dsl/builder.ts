import { json, type Topic } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import { type Processor, processorStep } from '../processing.ts'
import { defaultValueSerde, type KeyValueSerdes } from '../serdes.ts'
import { keyValueStore } from '../state/key-value-store.ts'
import type { StoreBuilder } from '../state/store.ts'
import { type ConsumedOptions, Topology } from '../topology/topology.ts'
import { GlobalKTable } from './global-table.ts'
import { Graph } from './graph.ts'
import type { GlobalTableOptions, SourceOptions, StepOptions, StoreOptions, TableOptions } from './options.ts'
import { sourceTable } from './source-table.ts'
import { KStream } from './stream.ts'
import { KTable } from './table.ts'
import { tableSource } from './table-steps.ts'

type Source<K, V> = string | Topic<K, V>

/**
 * Describes an application that reads topics and writes its results to topics.
 *
 *     const builder = new StreamsBuilder()
 *     builder.stream(orders).groupBy((id, order) => order.region).count().toStream().to(ordersByRegion)
 */
export class StreamsBuilder {
  readonly #graph: Graph

  /**
   * `key` and `value` are the serdes for which a step does not choose one. Default: strings for keys, JSON for values.
   */
  constructor(defaults: Partial<KeyValueSerdes<unknown, unknown>> = {}) {
    this.#graph = new Graph(defaults, (graph, node, serdes) => new KStream(graph, node, serdes))
  }

  /** @internal Declares that only a `TopologyRunner` will run the topology. Call it before adding steps. */
  assumeSingleTask(): void {
    this.#graph.hasSingleTask = true
  }

  /**
   * Reads one or more topics. A record without a key has the key null, and a tombstone has the value null. With a
   * pattern, it reads all topics whose whole names match, including those that are created later. Throws StreamsError
   * if the list is empty. Several streams may read the same topics with the same options. For any other overlap,
   * `build` throws.
   *
   * @example
   * const orders = builder.stream<string, Order>('orders')
   * orders.skipTombstones().filter((_id, order) => order.total > 1000).to('large-orders')
   */
  stream<K = string, V = unknown>(
    topics: Source<K, V> | readonly Source<K, V>[] | RegExp,
    options: SourceOptions<K, V> = {},
  ): KStream<K, V | null> {
    const pattern = topics instanceof RegExp ? topics : undefined
    const sources = (pattern === undefined ? [topics].flat() : []) as readonly Source<K, V>[]
    if (sources.length === 0 && pattern === undefined) {
      throw new StreamsError('INVALID_TOPOLOGY', '`stream` requires at least one topic')
    }
    const serdes = this.#serdesOf(sources[0] ?? '', options)
    const names = sources.map(nameOf)
    const name = this.#graph.name('KSTREAM-SOURCE-', options.name)
    const node = this.#graph.add({
      name,
      parents: [],
      topics: pattern === undefined ? names : [String(pattern)],
      consumed: options as ConsumedOptions,
      write: (topology) => {
        topology.addSource({ ...sourceOf(name, names, serdes, options), pattern })
      },
    })
    return new KStream<K, V | null>(this.#graph, node, serdes)
  }

  /**
   * Reads a topic as a table: each record replaces the last one with the same key, and a null value deletes the key.
   */
  table<K = string, V = unknown>(
    topic: Source<K, V>,
    options: TableOptions<V> & SourceOptions<K, V> = {},
  ): KTable<K, V> {
    const { store, source, name, serdes } = this.#tableOf(topic, options)
    const writeSource = (topology: Topology): string => {
      topology.addSource(source)
      return source.name
    }
    const isStored = options.store !== undefined
    const parts = sourceTable(this.#graph, { ...options, name, parent: null, store, isStored, serdes, writeSource })
    return new KTable(this.#graph, ...parts)
  }

  /**
   * Reads a whole topic as a table in each process. Streams can join it by any value, and its topic can have any number
   * of partitions.
   */
  globalTable<K = string, V = unknown>(topic: Source<K, V>, options: GlobalTableOptions = {}): GlobalKTable<K, V> {
    const { store, source, name, serdes } = this.#tableOf(topic, options)
    const supplier = tableSource({ store, oldValues: false })
    this.#write(name, (topology) =>
      topology.addGlobalStore({ store: keyValueStore(store, serdes), source, name, supplier }),
    )
    return new GlobalKTable(store)
  }

  /** Adds a store that steps can name in their option `stores`. `build` throws if another store has its name. */
  addStateStore(store: StoreBuilder): this {
    return this.#write(store.name, (topology) => topology.addStateStore(store))
  }

  /**
   * Adds a store that is fully replicated to each process. The processor populates it from the topic, and all other
   * processors can read it.
   */
  addGlobalStore<K = string, V = unknown>(
    store: StoreBuilder,
    topic: Source<K, V>,
    processor: Processor<K, V | null, never, never>,
    options: StepOptions = {},
  ): this {
    const { source, name } = this.#tableOf(topic, { ...options, store: store.name })
    const supplier = processorStep(processor, false)
    return this.#write(name, (topology) => topology.addGlobalStore({ store, source, name, supplier }))
  }

  /**
   * Returns the topology, for `KafkaStreams` or `TopologyTestDriver`. Throws StreamsError if it is wrong, for example
   * if two steps or stores have the same name.
   */
  build(): Topology {
    const topology = new Topology()
    this.#graph.write(topology)
    return topology
  }

  #write(name: string, write: (topology: Topology) => unknown): this {
    this.#graph.add({ name, parents: [], write })
    return this
  }

  #tableOf<K, V>(topic: Source<K, V>, options: StoreOptions<V> & SourceOptions<K, V>) {
    const declared = this.#serdesOf(topic, options)
    // The store may be restored from the source topic, so both must read numbers in the same way.
    const serdes = declared.value === defaultValueSerde ? { ...declared, value: json<V>() } : declared
    const store = this.#graph.storeName(`${nameOf(topic)}-`, options.store)
    const source = this.#graph.name('KSTREAM-SOURCE-', options.name && `${options.name}-source`)
    const name = this.#graph.name('KTABLE-SOURCE-', options.name)
    return { store, source: sourceOf(source, [nameOf(topic)], serdes, options), name, serdes }
  }

  #serdesOf<K, V>(source: Source<K, V>, { key, value }: SourceOptions<K, V>): KeyValueSerdes<K, V> {
    const defaults = this.#graph.defaults as KeyValueSerdes<K, V>
    return typeof source === 'string' ? { key: key ?? defaults.key, value: value ?? defaults.value } : source
  }
}

function sourceOf<K, V>(
  name: string,
  topics: string[],
  { key, value }: KeyValueSerdes<K, V>,
  options: ConsumedOptions<K, V>,
) {
  const { timestampExtractor, offsetResetPolicy } = options
  return { name, topics, key, value, timestampExtractor, offsetResetPolicy } as Parameters<Topology['addSource']>[0]
}

function nameOf(source: Source<never, never> | Topic<unknown, unknown> | string): string {
  return typeof source === 'string' ? source : source.name
}
