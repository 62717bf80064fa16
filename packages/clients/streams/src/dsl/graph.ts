import { StreamsError } from '../errors.ts'
import { declareTable } from '../runtime/table-updates.ts'
import { defaultKeySerde, defaultValueSerde, type KeyValueSerdes } from '../serdes.ts'
import type { ConsumedOptions, Topology } from '../topology/topology.ts'
import type { KStream } from './stream.ts'

export interface WindowTiming {
  /** How long after its end a window closes. */
  readonly graceMs: number
  /** How far the timestamp of a result can lie before the end of its window. */
  readonly spanMs: number
  readonly isEndInclusive: boolean
}

/** One operation of the application. It writes one or more nodes into the topology. */
export interface GraphNode {
  /** The name of the topology's node that the next operations follow. */
  readonly name: string
  readonly parents: readonly GraphNode[]
  /** `keepsNullKeys` is true if a later operation can use records without a key. */
  readonly write: (topology: Topology, parents: readonly string[], keepsNullKeys: boolean) => void
  /** Set for windowed aggregations. `suppress` needs it. */
  readonly timing?: WindowTiming | undefined
  /** True for a table that emits only the final result of each window. */
  readonly emitsFinal?: boolean
  /** The name that the application has chosen for the store of a table. */
  readonly store?: string | undefined
  /** True for left joins. */
  readonly keepsNullKeys?: boolean
  /** The topics of a source. Sources with the same topics become one. */
  readonly topics?: readonly string[]
  readonly consumed?: ConsumedOptions
}

type NewStream = (graph: Graph, node: GraphNode, serdes: KeyValueSerdes<unknown, unknown>) => KStream<unknown, unknown>

/**
 * All operations of an application. The topology is written at the end, because later operations can change earlier
 * ones: a table gets a store only when a join needs it. Names, numbers and order are Java's, so that both find the same
 * internal topics.
 */
export class Graph {
  /** The serdes of keys and values for which the application does not choose one. */
  readonly defaults: KeyValueSerdes<unknown, unknown>
  /** True if all records pass through one task, so that aggregations of streams need no repartition topic. */
  hasSingleTask = false
  /** The operations whose result is a table. */
  readonly tables: Set<GraphNode> = new Set()
  readonly #newStream: NewStream
  #nodes: GraphNode[] = []
  #nextNameIndex = 0
  readonly #namedStores = new Set<string>()

  /** `newStream` is injected to avoid an import cycle between KTable and KStream. */
  constructor(defaults: Partial<KeyValueSerdes<unknown, unknown>>, newStream: NewStream) {
    this.defaults = { key: defaults.key ?? defaultKeySerde, value: defaults.value ?? defaultValueSerde }
    this.#newStream = newStream
  }

  /** Returns the chosen name, or generates one with this prefix. Both consume a name index, as in Java. */
  name(prefix: string, chosen?: string): string {
    const generated = prefix + String(this.#nextNameIndex++).padStart(10, '0')
    return chosen ?? generated
  }

  /** Returns a store name. A chosen name does not consume a name index. */
  storeName(prefix: string, chosen?: string): string {
    if (chosen !== undefined) this.#namedStores.add(chosen)
    return chosen ?? this.name(`${prefix}STATE-STORE-`)
  }

  newStream<K, V>(node: GraphNode, serdes: KeyValueSerdes<K, V>): KStream<K, V> {
    return this.#newStream(this, node, serdes as KeyValueSerdes<unknown, unknown>) as KStream<K, V>
  }

  add(node: GraphNode): GraphNode {
    this.#nodes.push(node)
    return node
  }

  /** Moves a reused node to the end, as Java does, because the order determines the topology. */
  addAgain(node: GraphNode): void {
    this.#nodes = [...this.#nodes.filter((other) => other !== node), node]
  }

  write(topology: Topology): void {
    for (const name of this.#namedStores) topology.namedStores.add(name)
    const sourceByTopics = new Map<string, GraphNode>()
    const replaced = new Map<GraphNode, GraphNode>()
    for (const node of this.#nodes) {
      if (node.topics === undefined) continue
      const topics = node.topics.join('\n')
      const same = sourceByTopics.get(topics)
      if (same === undefined) {
        sourceByTopics.set(topics, node)
      } else if (hasSameOptions(node.consumed, same.consumed)) {
        replaced.set(node, same)
      } else {
        throw new StreamsError(
          'INVALID_TOPOLOGY',
          `two streams read "${node.topics.join('", "')}" with different options: use one stream for both`,
        )
      }
    }
    const unwritten = new Set(this.#nodes.filter((node) => !replaced.has(node)))
    const parentsOf = (node: GraphNode): GraphNode[] => [
      ...new Set(node.parents.map((parent) => replaced.get(parent) ?? parent)),
    ]
    const beforeLeftJoins = new Set<GraphNode>()
    const mark = (node: GraphNode): void => {
      for (const parent of parentsOf(node)) {
        beforeLeftJoins.add(parent)
        mark(parent)
      }
    }
    for (const node of this.#nodes) {
      if (node.keepsNullKeys === true) mark(node)
    }
    while (unwritten.size > 0) {
      const next = [...unwritten].find((node) => !parentsOf(node).some((parent) => unwritten.has(parent)))!
      unwritten.delete(next)
      const parents = parentsOf(next).map(({ name }) => name)
      next.write(topology, parents, beforeLeftJoins.has(next))
    }
    for (const { name, emitsFinal = false } of this.tables) {
      declareTable(topology.nodes.get(name)!, emitsFinal ? 'final' : 'changing')
    }
  }
}

function hasSameOptions(left: ConsumedOptions = {}, right: ConsumedOptions = {}): boolean {
  const [policy, otherPolicy] = [left, right].map((options) => JSON.stringify(options.offsetResetPolicy ?? 'earliest'))
  return left.timestampExtractor === right.timestampExtractor && policy === otherPolicy
}
