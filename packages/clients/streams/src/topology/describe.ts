import { hashOrder } from './java-order.ts'
import { type SubTopology, subTopologiesOf } from './sub-topologies.ts'
import type { Topology, TopologyNode } from './topology.ts'

interface NodeDescription {
  readonly node: TopologyNode
  readonly predecessors: NodeDescription[]
  readonly successors: NodeDescription[]
  /** The size of this node's subtree. Descendants count once per path. */
  size: number
}

/** Reproduces Java's `Topology.describe()` exactly, including whitespace, because tools compare the text. */
export function describe(topology: Topology): string {
  return `Topologies:\n ${subTopologiesOf(topology).map(formatSubTopology).join('')}`
}

function formatSubTopology({ id, nodes, isGlobal }: SubTopology): string {
  const described = new Map<string, NodeDescription>()
  for (const name of hashOrder(nodes.map((node) => node.name))) {
    described.set(name, { node: nodes.find((node) => node.name === name)!, predecessors: [], successors: [], size: 1 })
  }
  for (const description of described.values()) {
    for (const parent of description.node.parents) {
      const before = described.get(parent)!
      insertSorted(description.predecessors, before)
      insertSorted(before.successors, description)
      increaseSize(before, description.size)
    }
  }
  if (isGlobal) {
    const [source, processor] = nodes.map(({ name }) => formatNode(described.get(name)!))
    return `  Sub-topology: ${id} for global store (will not generate tasks)\n    ${source}\n    ${processor}\n`
  }
  const lines = [...described.values()].sort(compare).map((node) => `    ${formatNode(node)}\n`)
  return `  Sub-topology: ${id}\n${lines.join('')}\n`
}

function formatNode({ node, predecessors, successors }: NodeDescription): string {
  const next = `\n      --> ${formatNames(successors)}`
  const previous = `\n      <-- ${formatNames(predecessors)}`
  if (node.type === 'source') {
    return `Source: ${node.name} (topics: ${node.pattern?.source ?? `[${hashOrder(node.topics).join(', ')}]`})${next}`
  }
  if (node.type === 'sink') {
    const { topic } = node
    const target = typeof topic === 'string' ? `topic: ${topic}` : `extractor class: ${topic.name || 'a function'}`
    return `Sink: ${node.name} (${target})${previous}`
  }
  return `Processor: ${node.name} (stores: [${hashOrder([...node.stores]).join(', ')}])${next}${previous}`
}

function formatNames(nodes: readonly NodeDescription[]): string {
  return nodes.length === 0 ? 'none' : nodes.map(({ node }) => node.name).join(', ')
}

function increaseSize(node: NodeDescription, by: number): void {
  node.size += by
  for (const before of node.predecessors) increaseSize(before, by)
}

/** Java sorts neighbours while it still counts sizes, so their order depends on the sizes at that time. */
function insertSorted(sorted: NodeDescription[], node: NodeDescription): void {
  const index = sorted.findIndex((other) => compare(node, other) < 0)
  sorted.splice(index < 0 ? sorted.length : index, 0, node)
}

function compare(a: NodeDescription, b: NodeDescription): number {
  return b.size - a.size || (a.node.name < b.node.name ? -1 : 1)
}
