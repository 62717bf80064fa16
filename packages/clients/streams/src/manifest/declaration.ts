// Derives from a topology what its manifest declares. Nothing here depends on the cluster.
import { crc32 } from '@ottla/base'
import type { ManifestInput, ManifestPart } from '@ottla/platform/manifest'
import { formatOf } from '../serdes.ts'
import { changelogConfigs, REPARTITION_CONFIGS } from '../topology/topic-configs.ts'
import type { SinkNode, SourceNode, Topology, TopologyNode } from '../topology/topology.ts'

export interface DeclaredPart extends Omit<ManifestPart, 'storedName' | 'partitions'> {
  /** `sources` and `inputs`, with the topics that match their patterns now. */
  readonly sourceTopics: readonly string[]
  readonly inputTopics: readonly string[]
  /** See `StoreContents`. */
  readonly mayBeMissing: boolean
}

export type DeclaredInput = Pick<ManifestInput, 'topic' | 'roles' | 'stores' | 'keyedStores' | 'orderedStores'>

export interface Declaration {
  readonly inputs: readonly DeclaredInput[]
  readonly outputs: readonly string[]
  readonly hasDynamicOutputs: boolean
  readonly parts: readonly DeclaredPart[]
}

const NAME_INDEX = /(?<=-)\d{10}(?!\d)/

export function checksum(value: unknown): string {
  return crc32(Buffer.from(JSON.stringify(value)))
    .toString(16)
    .padStart(8, '0')
}

/** A generated name without its number. */
export function stemOf(name: string): string {
  return name.replace(NAME_INDEX, '')
}

export function declarationOf(topology: Topology): Declaration {
  const flow = new Flow(topology)
  const stores = [...topology.stores.keys()].filter(
    (name) => flow.usersOf(name).length > 0 && ![...topology.globalStores.values()].includes(name),
  )
  const parts = [
    ...Array.from(topology.internalTopics, (topic) => {
      const sinks = flow.sinksOf(topic)
      const formats = { keyFormat: formatOf(sinks[0]!.key, 'key'), valueFormat: formatOf(sinks[0]!.value, 'value') }
      const contents = { kind: 'repartition', ...formats, mayBeMissing: false, configs: REPARTITION_CONFIGS }
      return {
        type: 'repartition',
        ...flow.position(topic, sinks),
        ...contents,
        steps: flow.stepsAround(sinks),
      } as const
    }),
    ...stores.map((name) => {
      const store = topology.storeOf(name)
      const { kind, keyFormat, valueFormat, mayBeMissing = false } = store.contents
      const contents = { kind, keyFormat, valueFormat, mayBeMissing, configs: changelogConfigs(store) }
      return { type: 'store', ...flow.position(name, flow.writersOf(name)), ...contents, steps: null } as const
    }),
  ]
  const inputs = flow.sources
    .flatMap((source) => source.topics.map((topic) => ({ source, topic })))
    .filter(({ topic }) => !topology.internalTopics.has(topic))
    .map(({ source, topic }): DeclaredInput => {
      const global = topology.globalStores.get(topic)
      if (global !== undefined) {
        return { topic, roles: ['global'], stores: [global], keyedStores: [global], orderedStores: [] }
      }
      const reached = stores.filter((name) => flow.upstream(flow.writersOf(name)).has(source))
      const ordered = reached.filter((name) => flow.needsKeyOrder(name))
      // A table is certain to go wrong if its updates overtake each other, whereas a sum is not.
      const isTable = (name: string): boolean => flow.writersOf(name).some((node) => topology.tableSteps.has(node.name))
      const isKeyed = (name: string): boolean =>
        flow.withinTask(flow.usersOf(name)).has(source) || (ordered.includes(name) && isTable(name))
      const [keyedStores, orderedStores] = [stores.filter(isKeyed), ordered.filter((name) => !isKeyed(name))]
      return { topic, roles: flow.rolesOf(source), stores: reached, keyedStores, orderedStores }
    })
  const nodes = [...topology.nodes.values()]
  const hasDynamicOutputs = nodes.some((node) => node.type === 'sink' && typeof node.topic !== 'string')
  return { inputs, outputs: flow.outputsAmong(nodes), hasDynamicOutputs, parts }
}

/** How records flow through a topology, including through its repartition topics. */
class Flow {
  readonly sources: readonly SourceNode[]
  readonly #topology: Topology
  readonly #nodes: readonly TopologyNode[]
  readonly #children = new Map<TopologyNode, TopologyNode[]>()

  constructor(topology: Topology) {
    this.#topology = topology
    this.#nodes = [...topology.nodes.values()]
    this.sources = this.#nodes.filter((node) => node.type === 'source')
    for (const node of this.#nodes) {
      for (const parent of this.#before(node)) this.#children.set(parent, [...this.#after(parent), node])
    }
  }

  sinksOf(topic: string): SinkNode[] {
    return this.#nodes.filter((node): node is SinkNode => node.type === 'sink' && node.topic === topic)
  }

  usersOf(store: string): TopologyNode[] {
    return this.#nodes.filter((node) => node.type === 'processor' && node.stores.has(store))
  }

  /** A join that only reads a table is not among them, so adding one leaves the table as it is. */
  writersOf(store: string): TopologyNode[] {
    const owners = this.#topology.storeOwners.get(store)
    return this.usersOf(store).filter(({ name }) => owners?.has(name) ?? true)
  }

  upstream(nodes: readonly TopologyNode[]): Set<TopologyNode> {
    return reachable(nodes, (node) => this.#before(node))
  }

  withinTask(nodes: readonly TopologyNode[]): Set<TopologyNode> {
    return reachable(nodes, (node) => this.#topology.partitioningParents(node))
  }

  outputsAmong(nodes: Iterable<TopologyNode>): string[] {
    const topics = [...nodes].flatMap((node) =>
      node.type === 'sink' && typeof node.topic === 'string' ? node.topic : [],
    )
    return sorted(topics.filter((topic) => !this.#topology.internalTopics.has(topic)))
  }

  /** A source is a table if its records reach one before any other store, and a stream if they also go elsewhere. */
  rolesOf(source: SourceNode): ManifestInput['roles'] {
    const { tableSteps } = this.#topology
    const isEnd = (node: TopologyNode): boolean =>
      tableSteps.has(node.name) ||
      this.#after(node).length === 0 ||
      (node.type === 'processor' && [...node.stores].some((store) => this.writersOf(store).includes(node)))
    const ends = [...reachable([source], (node) => (isEnd(node) ? [] : this.#after(node)))].filter(isEnd)
    return sorted(ends.map(({ name }) => (tableSteps.has(name) ? 'table' : 'stream')))
  }

  /** True if the store may rely on the order of each key's records in an input, across a repartition topic. */
  needsKeyOrder(name: string): boolean {
    const { contents, serdes } = this.#topology.storeOf(name)
    if (contents.order !== undefined) return contents.order === 'required'
    const { keyPreservingTopics } = this.#topology
    const keepsOrder = (node: TopologyNode): boolean =>
      node.type === 'source' && keyPreservingTopics.has(node.topics[0]!)
    // Only tables, aggregations and the stores of processors have serdes.
    return serdes !== undefined && [...this.withinTask(this.writersOf(name))].some(keepsOrder)
  }

  stepsAround(sinks: readonly TopologyNode[]): ManifestPart['steps'] {
    const counts = (nodes: Iterable<TopologyNode>): Record<string, number> => {
      const steps = [...nodes].filter(({ type }) => type === 'processor')
      return Object.fromEntries(
        Array.from(
          Map.groupBy(steps, ({ name }) => stemOf(name)),
          ([stem, all]) => [stem, all.length],
        ),
      )
    }
    return { before: counts(this.upstream(sinks)), after: counts(reachable(sinks, (node) => this.#after(node))) }
  }

  /** Where a part lies, in terms that stay the same when generated names change. */
  position(name: string, writers: readonly TopologyNode[]) {
    const { internalTopics, namedStores } = this.#topology
    const upstream = [...this.upstream(writers)]
    const downstream = reachable(writers, (node) => this.#after(node))
    const direct = this.sources.filter((source) => this.withinTask(writers).has(source))
    const [internal, external] = [true, false].map((isInternal) =>
      this.sources.filter((node) => upstream.includes(node) && internalTopics.has(node.topics[0]!) === isInternal),
    ) as [SourceNode[], SourceNode[]]
    const declared = ({ pattern, topics }: SourceNode): readonly string[] => (pattern ? [String(pattern)] : topics)
    const stems = (nodes: Iterable<TopologyNode>): string[] => Array.from(nodes, (node) => stemOf(node.name)).sort()
    return {
      name,
      isGenerated: NAME_INDEX.test(name) && !namedStores.has(name.replace(/-repartition$/, '')),
      sources: sorted(direct.flatMap(declared)),
      sourceTopics: direct.flatMap(({ topics }) => topics),
      inputs: sorted(external.flatMap(declared)),
      inputTopics: external.flatMap(({ topics }) => topics),
      outputs: this.outputsAmong(downstream),
      labels: sorted(upstream.flatMap((node) => labelOf(node.name))),
      depth: internal.length,
      path: checksum([stems(upstream), stems(downstream)]),
    }
  }

  #before(node: TopologyNode): readonly TopologyNode[] {
    if (node.type !== 'source') return this.#topology.partitioningParents(node)
    return node.topics.flatMap((topic) => (this.#topology.internalTopics.has(topic) ? this.sinksOf(topic) : []))
  }

  #after(node: TopologyNode): readonly TopologyNode[] {
    return this.#children.get(node) ?? []
  }
}

/** The part of a step's name that the application has chosen. The name of a branch follows a generated one. */
function labelOf(name: string): string[] {
  const label = name.split(NAME_INDEX).at(-1)!
  return label === '' || label.startsWith('-') ? [] : [label]
}

/** Includes the nodes at which it starts. */
function reachable(
  nodes: readonly TopologyNode[],
  next: (node: TopologyNode) => readonly TopologyNode[],
): Set<TopologyNode> {
  const found = new Set(nodes)
  for (const node of found) {
    for (const other of next(node)) found.add(other)
  }
  return found
}

function sorted<T extends string>(values: readonly T[]): T[] {
  return [...new Set(values)].sort()
}
