import type { SubTopology } from '../topology/sub-topologies.ts'
import type { Topology } from '../topology/topology.ts'

/** Returns the name of a topic in the cluster. Topics that belong to the application begin with its id. */
export function topicName(applicationId: string, topology: Topology, topic: string): string {
  return topology.internalTopics.has(topic) ? `${applicationId}-${topic}` : topic
}

export function changelogTopic(applicationId: string, store: string): string {
  return `${applicationId}-${store}-changelog`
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
