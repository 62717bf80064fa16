/** The graph of a cluster's applications and topics, and the selection of a subgraph to display. */
import type { Flow, FlowProducer } from '../../../src/api-types.ts'
import { formatDuration, formatRate } from '../../format.ts'

export interface FlowNode {
  /** `topic:orders`, `group:billing`, `producer:shop` */
  readonly key: string
  readonly kind: 'producer' | 'connector' | 'topic' | 'group'
  readonly name: string
  /** A short status text. */
  readonly note: string
  readonly isBad: boolean
  /** Records per second, for a topic. */
  readonly speed: number
  /** True if it may receive classified fields, but this is unconfirmed. */
  readonly isUnconfirmed?: boolean
}

export interface Edge {
  readonly from: string
  readonly to: string
  readonly isUnconfirmed?: boolean
}

export interface Graph {
  readonly nodes: readonly FlowNode[]
  readonly edges: readonly Edge[]
}

/** Larger graphs are unreadable. */
export const MAX_NODES = 36
const GROUP_KIND_LABELS = { consumer: '', sink: 'sink, ', streams: 'Streams, ', sql: 'SQL, ' } as const

export function buildGraph({ producers, topics, groups, failedConnectors }: Flow): Graph {
  const failed = new Set<string | null>(failedConnectors)
  const node = (kind: FlowNode['kind'], name: string, note: string, isBad = false, speed = 0): FlowNode => ({
    key: `${kind}:${name}`,
    kind,
    name,
    note,
    isBad,
    speed,
  })
  const nodes = [
    ...producers.map(({ id, kind }) =>
      kind === 'client'
        ? node('producer', id, 'client')
        : node(kind, id, failed.has(id) ? 'source, failed' : 'source', failed.has(id)),
    ),
    ...topics.map(({ name, perSecond }) =>
      node('topic', name, `${formatRate(perSecond)} records/s`, false, perSecond ?? 0),
    ),
    ...groups.map(({ id, status, lagMs, kind, connector }) => {
      const state = failed.has(connector) ? 'failed' : status
      const note = GROUP_KIND_LABELS[kind] + (state === 'behind' ? `${formatDuration(lagMs)} behind` : state)
      return node('group', id, note, ['failed', 'behind', 'stopped', 'out of range'].includes(state))
    }),
  ]
  const written = (from: string, names: readonly string[]): Edge[] =>
    names.map((name) => ({ from, to: `topic:${name}` }))
  const edges = [
    ...producers.flatMap(({ id, kind, writes }) => written(`${kindOf(kind)}:${id}`, writes)),
    ...groups.flatMap(({ id, reads, writes }) => [
      ...reads.map((name) => ({ from: `topic:${name}`, to: `group:${id}` })),
      ...written(`group:${id}`, writes),
    ]),
  ]
  return { nodes, edges }
}

function kindOf(kind: FlowProducer['kind']): FlowNode['kind'] {
  return kind === 'client' ? 'producer' : kind
}

export interface Subgraph extends Graph {
  /** The nodes omitted because of the limit. */
  readonly omitted: readonly FlowNode[]
}

/**
 * Selects the matching nodes and everything upstream and downstream of them. Above the limit, unhealthy groups have
 * priority, then nearby nodes, then active topics.
 */
export function selectSubgraph(graph: Graph, isSelected: (node: FlowNode) => boolean, limit: number): Subgraph {
  const byKey = new Map(graph.nodes.map((node) => [node.key, node]))
  const linked = new Set(graph.edges.flatMap(({ from, to }) => [from, to]))
  // Weighting by the exact rate would make the selection flicker.
  const weight = ({ key, kind, isBad, speed }: FlowNode): number =>
    (isBad ? 8 : 0) + (linked.has(key) ? 4 : 0) + (kind === 'topic' ? 0 : 2) + (speed > 0 ? 1 : 0)
  const sortByWeight = (keys: readonly string[]): string[] =>
    keys.toSorted((a, b) => weight(byKey.get(b)!) - weight(byKey.get(a)!))
  const sides = (['from', 'to'] as const).map((side) => {
    const groups = Map.groupBy(graph.edges, (edge) => edge[side])
    return new Map(
      Array.from(groups, ([key, edges]) => [
        key,
        sortByWeight(edges.map((edge) => edge[side === 'from' ? 'to' : 'from'])),
      ]),
    )
  })
  const withReachable = (keys: readonly string[]): string[] =>
    interleave(sides.map((side) => reachableFrom(keys, side)))
  const matches = sortByWeight(graph.nodes.filter(isSelected).map(({ key }) => key))
  // Leave room for the neighbours of the first matches.
  const first = matches.slice(0, Math.ceil(limit / 3))
  const all = [...new Set([...withReachable(first), ...withReachable(matches)])]
  const shown = new Set(all.slice(0, limit))
  return {
    nodes: graph.nodes.filter(({ key }) => shown.has(key)),
    edges: graph.edges.filter(({ from, to }) => shown.has(from) && shown.has(to)),
    omitted: all.slice(limit).map((key) => byKey.get(key)!),
  }
}

/** Returns the keys and everything reachable from them, in breadth-first order. */
function reachableFrom(keys: readonly string[], next: ReadonlyMap<string, readonly string[]>): string[] {
  const found = new Set(keys)
  for (let level = keys; level.length > 0;) {
    level = [...new Set(interleave(level.map((key) => next.get(key) ?? [])))].filter((key) => !found.has(key))
    for (const key of level) found.add(key)
  }
  return [...found]
}

/** Interleaves the lists round-robin, so that one long list cannot exhaust the limit. */
function interleave(lists: readonly (readonly string[])[]): string[] {
  const byPosition: string[][] = []
  for (const list of lists) {
    for (const [index, key] of list.entries()) (byPosition[index] ??= []).push(key)
  }
  return byPosition.flat()
}

/** Splits a graph into connected components: those with the most applications first, isolated nodes last. */
export function connectedComponents({ nodes, edges }: Graph): Graph[] {
  const ends = (key: string): string[] =>
    edges.flatMap(({ from, to }) => (from === key ? [to] : to === key ? [from] : []))
  const next = new Map(nodes.map(({ key }) => [key, ends(key)]))
  // A component is identified by its lowest key. All isolated nodes share one component.
  const components = Map.groupBy(nodes, ({ key }) =>
    next.get(key)!.length === 0 ? '' : reachableFrom([key], next).sort()[0]!,
  )
  const size = ([name, members]: [string, FlowNode[]]): number =>
    name === '' ? 0 : members.filter(({ kind }) => kind !== 'topic').length
  return [...components]
    .sort((a, b) => size(b) - size(a))
    .map(([, members]) => ({
      nodes: members,
      edges: edges.filter(({ from }) => members.some(({ key }) => key === from)),
    }))
}
