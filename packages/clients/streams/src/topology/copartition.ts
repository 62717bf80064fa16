import type { Topology, TopologyNode } from './topology.ts'

/**
 * Returns the groups of topics that must be co-partitioned, one per join. With `preferred`, they include the topics
 * whose records skip a repartition topic if they are in the right partition.
 */
export function copartitionedTopics(topology: Topology, extent: 'required' | 'preferred'): string[][] {
  const nodes = [...topology.nodes.values()]
  const parentsOf = (node: TopologyNode): readonly TopologyNode[] =>
    extent === 'required' ? topology.partitioningParents(node) : node.parents.map((name) => topology.nodes.get(name)!)
  const topicsBefore = (node: TopologyNode): readonly string[] =>
    node.type === 'source' ? node.topics : parentsOf(node).flatMap(topicsBefore)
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
