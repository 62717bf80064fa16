import type { Topology, TopologyNode } from './topology.ts'

/** Returns the groups of topics that must be co-partitioned, one per join. */
export function copartitionedTopics(topology: Topology): string[][] {
  const nodes = [...topology.nodes.values()]
  const topicsBefore = (node: TopologyNode): readonly string[] =>
    node.type === 'source' ? node.topics : node.parents.flatMap((parent) => topicsBefore(topology.nodes.get(parent)!))
  return Array.from(topology.joins, (name) => {
    const join = topology.nodes.get(name)!
    const stores = join.type === 'processor' ? join.stores : new Set<string>()
    // The other side of a join writes to the store that the join reads.
    const sides = nodes.filter(
      (node) => node.type === 'processor' && [...node.stores].some((store) => stores.has(store)),
    )
    return [...new Set([join, ...sides].flatMap(topicsBefore))]
  })
}
