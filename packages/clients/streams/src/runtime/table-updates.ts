/**
 * A redriven record arrives after newer ones. As an update of a table, it would overwrite a newer value or restore a
 * deleted row, in stores and in outputs. Nothing records whether its key has changed since, so it is never applied.
 */
import type { Topology, TopologyNode } from '../topology/topology.ts'

/** Whether a table can change a key again after it has emitted a value. */
type TableKind = 'changing' | 'final'

const tables = new WeakMap<TopologyNode, TableKind>()

/** Declares that the output of a step is a table. */
export function declareTable(node: TopologyNode, kind: TableKind): void {
  tables.set(node, kind)
}

/** True if the input of a step derives from the updates of a table, or would replace a row of one. */
export function carriesTableUpdates(topology: Topology, start: TopologyNode): boolean {
  const upstream = new Set(inputsOf(topology, start))
  for (const node of upstream) {
    if (tables.get(node) === 'changing') return true
    if (tables.has(node)) continue
    for (const input of inputsOf(topology, node)) upstream.add(input)
  }
  const downstream = new Set([start])
  for (const node of downstream) {
    if (topology.tableSteps.has(node.name)) return true
    // An aggregation adds the record to its current value, so what it emits is up to date.
    if (tables.has(node)) continue
    for (const other of topology.nodes.values()) {
      if (inputsOf(topology, other).includes(node)) downstream.add(other)
    }
  }
  return false
}

/** The parents of a step, or the sinks that write the repartition topic of a source. */
function inputsOf({ nodes, internalTopics }: Topology, node: TopologyNode): TopologyNode[] {
  if (node.type !== 'source') return node.parents.map((parent) => nodes.get(parent)!)
  const topics = node.topics.filter((topic) => internalTopics.has(topic))
  return [...nodes.values()].filter((other) => other.type === 'sink' && topics.some((topic) => topic === other.topic))
}
