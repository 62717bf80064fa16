import { type PartName, partTopic } from '@ottla/platform/manifest'
import type { SubTopology } from '../topology/sub-topologies.ts'
import type { Topology } from '../topology/topology.ts'

/** Returns the name of a topic in the cluster. Topics that belong to the application begin with its id. */
export function topicName(applicationId: string, topology: Topology, topic: string): string {
  return topology.internalTopics.has(topic)
    ? partTopic(applicationId, storedPart(topology, 'repartition', topic))
    : topic
}

export function changelogTopic(applicationId: string, topology: Topology, store: string): string {
  return partTopic(applicationId, storedPart(topology, 'store', store))
}

/** A part keeps the name under which it was first stored, even if the topology now generates another. */
export function storedPart(topology: Topology, type: PartName['type'], name: string): PartName {
  return topology.storedParts[type].get(name) ?? { type, storedName: name }
}

/** Returns the real names of all topics that this sub-topology reads. */
export function sourceTopics(
  applicationId: string,
  topology: Topology,
  { nodes }: Pick<SubTopology, 'nodes'>,
): string[] {
  return nodes.flatMap((node) =>
    node.type === 'source' ? node.topics.map((topic) => topicName(applicationId, topology, topic)) : [],
  )
}
