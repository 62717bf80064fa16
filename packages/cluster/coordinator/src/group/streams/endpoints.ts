/** Maps partitions to the endpoints of the members that host their state, for interactive queries. */
import {
  createStreamsGroupHeartbeatResponseEndpoint,
  createStreamsGroupHeartbeatResponseEndpointToPartitions,
  createStreamsGroupHeartbeatResponseTopicPartition,
  type StreamsGroupHeartbeatResponseEndpointToPartitions,
  type StreamsGroupHeartbeatResponseTopicPartition,
  type StreamsGroupMemberMetadataValue,
  type StreamsGroupTopologyValue,
  streamsSourcesOf,
} from '@ottla/protocol'
import type { TopicResolver } from '../context.ts'
import type { StoredStreamsGroup } from './stored-group.ts'
import { groupBySubtopology, type TaskEpochs, type TaskKey } from './tasks.ts'

interface ChangedMember {
  readonly memberId: string
  readonly replaces: string | null
  readonly member: StreamsGroupMemberMetadataValue
  readonly assigned: TaskEpochs
}

/** Members without an endpoint are left out. `changed` is the member after its heartbeat. */
export function partitionsByEndpoint(
  group: StoredStreamsGroup,
  topology: StreamsGroupTopologyValue,
  topics: TopicResolver,
  changed: ChangedMember,
): StreamsGroupHeartbeatResponseEndpointToPartitions[] {
  const others = [...group.members].flatMap(([memberId, member]) => {
    const assigned = group.assignments.get(memberId)?.assigned
    const isChanged = memberId === changed.memberId || memberId === changed.replaces
    return isChanged || assigned === undefined ? [] : [{ memberId, member, assigned }]
  })
  return [...others, changed].flatMap(({ member: { userEndpoint }, assigned }) => {
    if (userEndpoint === null) return []
    return createStreamsGroupHeartbeatResponseEndpointToPartitions({
      userEndpoint: createStreamsGroupHeartbeatResponseEndpoint({ host: userEndpoint.host, port: userEndpoint.port }),
      activePartitions: partitionsOf(assigned.active.keys(), topology, topics),
      standbyPartitions: partitionsOf(assigned.standby.keys(), topology, topics),
    })
  })
}

function partitionsOf(
  tasks: Iterable<TaskKey>,
  { subtopologies }: StreamsGroupTopologyValue,
  topics: TopicResolver,
): StreamsGroupHeartbeatResponseTopicPartition[] {
  return groupBySubtopology(tasks).flatMap(({ subtopologyId, partitions }) => {
    const subtopology = subtopologies.find((candidate) => candidate.subtopologyId === subtopologyId)
    return (subtopology === undefined ? [] : streamsSourcesOf(subtopology)).flatMap((topic) => {
      const existing = partitions.filter((partition) => partition < (topics.partitionCountOf(topic) ?? 0))
      return existing.length === 0
        ? []
        : createStreamsGroupHeartbeatResponseTopicPartition({ topic, partitions: existing })
    })
  })
}
