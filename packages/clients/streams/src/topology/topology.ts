import type { Serde } from '@ottla/client'
import type { ManifestPart } from '@ottla/platform/manifest'
import { StreamsError } from '../errors.ts'
import { type Processor, processorStep } from '../processing.ts'
import type { StreamRecord } from '../record.ts'
import type { ProcessorSupplier } from '../runtime/processor.ts'
import type { StoreBuilder } from '../state/store.ts'
import { describe } from './describe.ts'
import { type SubTopology, subTopologiesOf } from './sub-topologies.ts'

interface GlobalStoreOptions {
  readonly store: StoreBuilder
  readonly source: SourceOptions
  /** The step that fills the store. */
  readonly name: string
  readonly supplier: ProcessorSupplier
}

interface NodeOptions {
  readonly name: string
}

/** Where to start without a committed offset. `none` fails, and `byDurationMs` starts that far in the past. */
export type OffsetResetPolicy = 'earliest' | 'latest' | 'none' | { readonly byDurationMs: number }

/** Options for consuming a source topic. */
export interface ConsumedOptions<K = unknown, V = unknown> {
  /**
   * Returns the time of a record in ms since the epoch, for example from its value. A negative time drops the record.
   * Default: its time in the topic.
   */
  readonly timestampExtractor?: ((record: StreamRecord<K, V | null>) => number) | undefined
  /** Default `earliest`. */
  readonly offsetResetPolicy?: OffsetResetPolicy | undefined
}

/**
 * Returns the partition of a record. With a list, each of these partitions gets the record. With undefined, the key
 * chooses the partition.
 */
export type Partitioner<K = unknown, V = unknown> = (
  key: K,
  value: V,
  partitions: number,
  topic: string,
) => number | readonly number[] | undefined

/** Returns the name of the topic for a record. */
export type TopicNameExtractor<K = unknown, V = unknown> = (key: K, value: V, record: StreamRecord<K, V>) => string

export interface SourceOptions extends NodeOptions, ConsumedOptions {
  readonly topics: readonly string[]
  /** The source also reads the topics whose whole names match, if no other source reads them. */
  readonly pattern?: RegExp | undefined
  readonly key: Serde<unknown>
  readonly value: Serde<unknown>
}

interface ProcessorOptions<K, V> extends NodeOptions {
  readonly processor: Processor<K, V, unknown, unknown>
  readonly parents: readonly string[]
  readonly stores?: readonly (string | StoreBuilder)[]
}

export interface StepOptions extends NodeOptions {
  readonly supplier: ProcessorSupplier
  readonly parents: readonly string[]
}

export interface SinkOptions extends NodeOptions {
  readonly topic: string | TopicNameExtractor
  readonly key: Serde<unknown>
  readonly value: Serde<unknown>
  readonly parents: readonly string[]
  readonly partitioner?: Partitioner | undefined
}

export interface SourceNode extends SourceOptions {
  readonly type: 'source'
  readonly parents: readonly string[]
}

export interface ProcessorNode extends StepOptions {
  readonly type: 'processor'
  /** The names of its state stores. */
  readonly stores: Set<string>
}

export interface SinkNode extends SinkOptions {
  readonly type: 'sink'
}

export type TopologyNode = SourceNode | ProcessorNode | SinkNode

/** True if the pattern of a source matches the whole name of a topic, as in Java. */
export function matches({ pattern }: SourceNode, topic: string): boolean {
  return pattern !== undefined && new RegExp(`^(?:${pattern.source})$`, pattern.flags).test(topic)
}

/** Sources, processors and sinks, and the connections between them. `StreamsBuilder` writes one. */
export class Topology {
  /** @internal */
  readonly nodes: Map<string, TopologyNode> = new Map()
  /** @internal */
  readonly stores: Map<string, StoreBuilder> = new Map()
  /** @internal The topics that each process reads as a whole, with the names of their stores. */
  readonly globalStores: Map<string, string> = new Map()
  /** @internal True if a processor stores times together with the offsets of the input. */
  needsOffsetMetadata = false
  /** @internal Topics that belong to the application. Their names in the cluster begin with the application id. */
  readonly internalTopics: Set<string> = new Set()
  /** @internal The numbers of partitions that the application has chosen for internal topics. */
  readonly partitionCounts: Map<string, number> = new Map()

  /**
   * @internal Processors that join records with the same key. All their inputs must have the same number of partitions.
   */
  readonly joins: Set<string> = new Set()
  /** @internal The stream-table joins that, with watermarks, wait for their table to load. */
  readonly tableJoins: Map<string, LookupKey | undefined> = new Map()
  /** @internal The joins of a stream with a global table, or with one that keeps no versions. */
  readonly lookups: Map<string, 'global' | 'plain'> = new Map()
  /** @internal For processors that buffer results: how far their timestamps can lag behind the watermark, in ms. */
  readonly outputDelays: Map<string, number> = new Map()
  /** @internal Tells queries where to find a key, for stores whose input has a custom partitioner. */
  readonly storePartitioners: Map<string, (key: Buffer, count: number) => number> = new Map()
  /** @internal See `ProcessorOptions.hasEventTime`. */
  readonly timestampAssigners: Map<string, (value: unknown) => boolean> = new Map()
  /** @internal The processors with which each store was added. They write it, whereas others only read it. */
  readonly storeOwners: Map<string, Set<string>> = new Map()
  /** @internal The store names that the application has chosen. */
  readonly namedStores: Set<string> = new Set()
  /** @internal The repartition topics whose keys are those of their source, so each key's records stay in order. */
  readonly keyPreservingTopics: Set<string> = new Set()
  /** @internal The processors that keep only the last record of each key. */
  readonly tableSteps: Set<string> = new Set()
  /**
   * @internal The processors that also receive the records that skip a repartition topic, because they are in the right
   * partition already. Each maps to the source of that topic.
   */
  readonly localRoutes: Map<string, string> = new Map()
  /** @internal How the stores and repartition topics are stored, by name. Empty without a cluster. */
  readonly storedParts: Record<ManifestPart['type'], ReadonlyMap<string, ManifestPart>> = {
    store: new Map(),
    repartition: new Map(),
  }

  /** @internal */
  get hasPatterns(): boolean {
    return [...this.nodes.values()].some((node) => node.type === 'source' && node.pattern !== undefined)
  }

  /** @internal Returns a copy in which the sources with a pattern read those of these topics that match. */
  withTopics(names: readonly string[]): Topology {
    const nodes = new Map(this.nodes)
    const taken = new Set([...nodes.values()].flatMap((node) => (node.type === 'source' ? node.topics : [])))
    for (const node of this.nodes.values()) {
      if (node.type !== 'source' || node.pattern === undefined) continue
      const found = names.filter((name) => !taken.has(name) && matches(node, name))
      for (const name of found) taken.add(name)
      nodes.set(node.name, { ...node, topics: [...node.topics, ...found] })
    }
    return Object.assign(new Topology(), this, { nodes })
  }

  /** @internal Returns a copy that is stored as the manifest says. */
  withStoredParts(parts: readonly ManifestPart[]): Topology {
    const byName = (type: ManifestPart['type']): Map<string, ManifestPart> =>
      new Map(parts.flatMap((part) => (part.type === type ? [[part.name, part]] : [])))
    const storedParts = { store: byName('store'), repartition: byName('repartition') }
    return Object.assign(new Topology(), this, { storedParts })
  }

  /** @internal The parents whose partitioning the node relies on. */
  partitioningParents({ name, parents }: TopologyNode): TopologyNode[] {
    const source = this.localRoutes.get(name)
    return (source === undefined ? parents : [source]).map((parent) => this.nodes.get(parent)!)
  }

  /**
   * Adds a node that reads topics. Throws StreamsError if its name is in use, or if another source reads one of the
   * topics.
   */
  addSource(options: SourceOptions): this {
    for (const node of this.nodes.values()) {
      const topic = node.type === 'source' && options.topics.find((name) => node.topics.includes(name))
      if (typeof topic === 'string') {
        throw new StreamsError('INVALID_TOPOLOGY', `two sources read topic "${topic}": use a single source`)
      }
    }
    return this.#add({ ...options, type: 'source', parents: [] })
  }

  /** @internal Adds a store that has all records of a topic in each process. Every processor can read it. */
  addGlobalStore({ store, source, name, supplier }: GlobalStoreOptions): this {
    this.addSource(source).addStep({ name, supplier, parents: [source.name] })
    this.globalStores.set(source.topics[0]!, store.name)
    return this.addStateStore(store, name)
  }

  /**
   * Adds a processor that the application has written. `parents` are the names of the sources and processors before it.
   * Throws StreamsError if its name is in use, or if a parent or a store does not exist.
   */
  addProcessor<K, V>({ name, processor, parents, stores = [] }: ProcessorOptions<K, V>): this {
    this.addStep({ name, supplier: processorStep(processor, false), parents })
    return this.addStores(stores, name)
  }

  /** @internal Lets a processor use these stores. Names are those of stores that other processors have added. */
  addStores(stores: readonly (string | StoreBuilder)[], processor: string): this {
    for (const store of stores) {
      if (typeof store === 'string') this.connectStores(processor, [store])
      else this.addStateStore(store, processor)
    }
    return this
  }

  /** @internal */
  addStep(options: StepOptions): this {
    return this.#add({ ...options, type: 'processor', stores: new Set() })
  }

  /**
   * Adds a node that writes the records of `parents` to a topic. Throws StreamsError if its name is in use, or if a
   * parent does not exist.
   */
  addSink(options: SinkOptions): this {
    return this.#add({ ...options, type: 'sink' })
  }

  /** @internal */
  addInternalTopic(name: string, partitions?: number): this {
    if (partitions !== undefined) this.partitionCounts.set(name, partitions)
    this.internalTopics.add(name)
    return this
  }

  /**
   * Adds a store, and lets these processors use it. Throws StreamsError if another store has its name, or if a
   * processor does not exist.
   */
  addStateStore(store: StoreBuilder, ...processors: readonly string[]): this {
    const known = this.stores.get(store.name)
    if (known !== undefined && known !== store) {
      throw new StreamsError('INVALID_TOPOLOGY', `duplicate store name "${store.name}": rename one of the stores`)
    }
    this.stores.set(store.name, store)
    for (const name of processors) {
      this.connectStores(name, [store.name])
      this.storeOwners.set(store.name, new Set(this.storeOwners.get(store.name)).add(name))
    }
    return this
  }

  /** @internal */
  storeOf(name: string): StoreBuilder {
    const store = this.stores.get(name)
    if (store !== undefined) return store
    throw new StreamsError(
      'INVALID_TOPOLOGY',
      `a step uses store "${name}", which does not exist: add it with \`addStateStore\``,
    )
  }

  /** @internal Lets a processor use the stores of others. */
  connectStores(processor: string, stores: readonly string[]): this {
    for (const store of stores) {
      const node = this.nodes.get(processor)
      if (node?.type !== 'processor') {
        throw new StreamsError(
          'INVALID_TOPOLOGY',
          `cannot connect store "${store}" to processor "${processor}", which does not exist`,
        )
      }
      // Each processor can read a global store, and only its own processor is connected to it.
      if (!this.#isGlobalFor(store, node)) node.stores.add(store)
    }
    return this
  }

  /** @internal Marks a processor that joins records with the same key. */
  copartition(processor: string): this {
    this.joins.add(processor)
    return this
  }

  /** @internal Sub-topologies are connected only through topics. Each has one task per partition. */
  subTopologies(): SubTopology[] {
    return subTopologiesOf(this).filter(({ isGlobal }) => !isGlobal)
  }

  /** Describes the topology with the same text as Java's `Topology.describe()`. */
  describe(): string {
    return describe(this)
  }

  #isGlobalFor(store: string, { parents }: ProcessorNode): boolean {
    const parent = this.nodes.get(parents[0] ?? '')
    const own = parent?.type === 'source' ? this.globalStores.get(parent.topics[0] ?? '') : undefined
    return own !== store && [...this.globalStores.values()].includes(store)
  }

  #add(node: TopologyNode): this {
    if (this.nodes.has(node.name)) {
      throw new StreamsError('INVALID_TOPOLOGY', `duplicate step name "${node.name}": rename one of the steps`)
    }
    for (const parent of node.parents) {
      if (!this.nodes.has(parent)) {
        throw new StreamsError('INVALID_TOPOLOGY', `the parent "${parent}" of "${node.name}" does not exist`)
      }
    }
    this.nodes.set(node.name, node)
    return this
  }
}

/** Maps the key of a source record to the key that it looks up, or to null if another task joins it. */
export type LookupKey = (key: Buffer, partition: number, partitionCount: number) => Buffer | null
