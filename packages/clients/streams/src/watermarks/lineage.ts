import { minOf } from '@ottla/base/arrays'
import { topicName } from '../runtime/topic-names.ts'
import type { LookupKey, Topology } from '../topology/topology.ts'

/** Input topics, each with the event time by which the steps in between can delay its records, in ms. */
export type Inputs = ReadonlyMap<string, number>

/** The watermark behind `inputs`, or -1 if there are none. */
export function combineWatermarks(inputs: Inputs, watermarkOf: (topic: string) => number): number {
  if (inputs.size === 0) return -1
  return Math.max(-1, minOf(Array.from(inputs, ([topic, delayMs]) => watermarkOf(topic) - delayMs)))
}

function mergeInputs(into: Map<string, number>, from: Inputs, extraDelayMs = 0): Map<string, number> {
  for (const [topic, delayMs] of from) into.set(topic, Math.max(into.get(topic) ?? 0, delayMs + extraDelayMs))
  return into
}

/**
 * Which topics feed each step, store and repartition topic, by their names in the cluster. This follows single steps,
 * because the sub-topologies of a foreign-key join form a cycle, but its steps do not.
 */
export class Lineage {
  /** All topics that tasks read, each after the topics that feed it. */
  readonly topics: readonly string[]
  /** An upper bound on the event time by which the application holds back its results. */
  readonly outputDelayMs: number
  /** The stores that streams join, and that keep no versions themselves. */
  readonly plainStores: Set<string> = new Set()
  readonly #nodeInputs = new Map<string, Inputs>()
  readonly #storeInputs = new Map<string, Inputs>()
  readonly #topicInputs = new Map<string, Inputs>()
  readonly #tables = new Map<string, readonly string[]>()
  readonly #lookupStores = new Map<string, readonly string[]>()
  readonly #lookupKeys = new Map<string, LookupKey>()
  readonly #globalJoinInputs = new Set<string>()
  readonly #versionedJoinInputs = new Set<string>()

  constructor(topology: Topology, applicationId: string) {
    const nameOf = (topic: string): string => topicName(applicationId, topology, topic)
    for (const node of topology.subTopologies().flatMap(({ nodes }) => nodes)) {
      const inputs = new Map(node.type === 'source' ? node.topics.map((topic) => [nameOf(topic), 0]) : [])
      for (const parent of node.parents) mergeInputs(inputs, this.ofNode(parent), topology.outputDelays.get(parent))
      this.#nodeInputs.set(node.name, inputs)
      if (node.type === 'processor') {
        for (const store of node.stores) this.#storeInputs.set(store, mergeInputs(new Map(inputs), this.ofStore(store)))
      }
      if (node.type === 'sink' && typeof node.topic === 'string' && topology.internalTopics.has(node.topic)) {
        this.#topicInputs.set(nameOf(node.topic), mergeInputs(new Map(inputs), this.ofTopic(nameOf(node.topic))))
      }
    }
    this.topics = this.withUpstream([...this.#nodeInputs.values()].flatMap((inputs) => [...inputs.keys()]))
    this.outputDelayMs = [...topology.outputDelays.values()].reduce((sum, delayMs) => sum + delayMs, 0)
    this.#findTables(topology)
  }

  ofNode(name: string): Inputs {
    return this.#nodeInputs.get(name) ?? new Map()
  }

  ofStore(name: string): Inputs {
    return this.#storeInputs.get(name) ?? new Map()
  }

  /** Empty unless the topic is a repartition topic. */
  ofTopic(topic: string): Inputs {
    return this.#topicInputs.get(topic) ?? new Map()
  }

  isRepartitionTopic(topic: string): boolean {
    return this.#topicInputs.has(topic)
  }

  /** These topics and all that feed them, in the order in which records pass through them. */
  withUpstream(topics: Iterable<string>): string[] {
    const sorted = new Set<string>()
    const visit = (topic: string): void => {
      if (sorted.has(topic)) return
      for (const upstream of this.ofTopic(topic).keys()) visit(upstream)
      sorted.add(topic)
    }
    for (const topic of topics) visit(topic)
    return [...sorted]
  }

  /**
   * The source topics whose records meet those of `topic` in some step, including itself. A table that a stream only
   * looks up is not its peer, because the two may use unrelated clocks.
   */
  peersOf(topic: string): string[] {
    const groups = Array.from(this.#nodeInputs.values(), (inputs) => this.withUpstream(inputs.keys()))
    const peers = new Set(groups.filter((group) => group.includes(topic)).flat())
    return [...peers].filter((peer) => !this.isRepartitionTopic(peer))
  }

  /** The topics that fill the tables for which the records of `topic` wait. */
  tablesOf(topic: string): readonly string[] {
    return this.#tables.get(topic) ?? []
  }

  /** The stores in which joins look up the keys of `topic`. */
  lookupStoresOf(topic: string): readonly string[] {
    return this.#lookupStores.get(topic) ?? []
  }

  /** Undefined if the records of `topic` look up their own keys. */
  lookupKeyOf(topic: string): LookupKey | undefined {
    return this.#lookupKeys.get(topic)
  }

  joinsGlobalTable(topic: string): boolean {
    return this.#globalJoinInputs.has(topic)
  }

  joinsOnlyPlainTables(topic: string): boolean {
    return !this.#versionedJoinInputs.has(topic)
  }

  /** True if a task can put the records of `topic` and of its tables in time order, by merging their partitions. */
  isMerged(topic: string): boolean {
    return this.joinsOnlyPlainTables(topic) && !this.tablesOf(topic).some((table) => this.isRepartitionTopic(table))
  }

  get hasTableLookups(): boolean {
    return this.topics.some((topic) => this.tablesOf(topic).length > 0)
  }

  #findTables({ nodes, tableJoins, lookups }: Topology): void {
    for (const [join, kind] of lookups) {
      if (kind !== 'global') continue
      for (const stream of this.ofNode(join).keys()) this.#globalJoinInputs.add(stream)
    }
    const processors = [...nodes.values()].filter((node) => node.type === 'processor')
    for (const join of processors.filter(({ name }) => tableJoins.has(name))) {
      // The step that fills a store precedes all steps that read it.
      const writers = [...join.stores].map((store) => processors.find((node) => node.stores.has(store))!)
      const tables = writers.flatMap(({ name }) => [...this.ofNode(name).keys()])
      const isPlain = lookups.get(join.name) === 'plain'
      for (const store of isPlain ? join.stores : []) this.plainStores.add(store)
      for (const stream of this.ofNode(join.name).keys()) {
        if (!isPlain) this.#versionedJoinInputs.add(stream)
        // A stream that waited for a table built from its own records would wait forever.
        const independent = tables.filter((table) => !this.#waitsFor(table, stream))
        this.#tables.set(stream, [...this.tablesOf(stream), ...independent])
        this.#lookupStores.set(stream, [...this.lookupStoresOf(stream), ...join.stores])
        const lookupKey = tableJoins.get(join.name)
        if (lookupKey !== undefined && !this.isRepartitionTopic(stream)) this.#lookupKeys.set(stream, lookupKey)
      }
    }
  }

  #waitsFor(topic: string, other: string): boolean {
    const prerequisites = [...this.ofTopic(topic).keys(), ...this.tablesOf(topic)]
    return topic === other || prerequisites.some((prerequisite) => this.#waitsFor(prerequisite, other))
  }
}
