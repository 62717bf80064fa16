import type { StoreBuilder } from '../state/store.ts'
import type { Topology, TopologyNode } from './topology.ts'

export interface SubTopology {
  readonly id: number
  /** In the order in which they were added to the topology. */
  readonly nodes: readonly TopologyNode[]
  /** True for the two nodes of a global store. They have no tasks. */
  readonly isGlobal: boolean
}

/**
 * Groups nodes that are connected by an edge or by a common store. Java counts the groups in the same order, and tasks
 * have these numbers.
 */
export function subTopologiesOf(topology: Topology): SubTopology[] {
  const groups = new Map<string, Set<string>>()
  const join = (left: string, right: string): void => {
    const from = groups.get(right)
    const into = groups.get(left) ?? new Set([left])
    for (const name of from ?? [right]) {
      into.add(name)
      groups.set(name, into)
    }
    groups.set(left, into)
  }
  const firstUser = new Map<string, string>()
  for (const node of topology.nodes.values()) {
    join(node.name, node.name)
    for (const parent of node.parents) join(parent, node.name)
    if (node.type !== 'processor') continue
    for (const store of node.stores) {
      join(firstUser.get(store) ?? node.name, node.name)
      firstUser.set(store, node.name)
    }
  }
  const all = [...topology.nodes.values()]
  return [...new Set(all.map(({ name }) => groups.get(name)!))].map((names, id) => {
    const nodes = all.filter(({ name }) => names.has(name))
    return {
      id,
      nodes,
      isGlobal: nodes.some((node) => node.type === 'source' && topology.globalStores.has(node.topics[0]!)),
    }
  })
}

export function storesOf(topology: Topology, { nodes }: SubTopology): StoreBuilder[] {
  const names = new Set(nodes.flatMap((node) => (node.type === 'processor' ? [...node.stores] : [])))
  return Array.from(names, (name) => topology.storeOf(name))
}
