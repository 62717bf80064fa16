import { AssignerProtocol } from './assigner-protocol.ts'
import type { Assignment, PartitionAssigner } from './types/assigner.ts'

/**
 * Assigns the partitions of all topics to the members in turn. The name and the data are the same as in KafkaJS, so you
 * can change the client of one member after the other. It is not compatible with Java's `roundrobin`.
 */
const roundRobin: PartitionAssigner = ({ cluster }) => ({
  name: 'RoundRobinAssigner',
  version: 0,
  assign: async ({ members, topics }) => {
    const memberIds = members.map(({ memberId }) => memberId).sort()
    const assignments = new Map<string, Assignment>()
    const partitions = topics.flatMap((topic) =>
      cluster.findTopicPartitionMetadata(topic).map(({ partitionId }) => ({ topic, partitionId })),
    )
    for (const [index, { topic, partitionId }] of partitions.entries()) {
      const memberId = memberIds[index % memberIds.length]!
      const assignment = assignments.get(memberId) ?? {}
      assignments.set(memberId, assignment)
      assignment[topic] ??= []
      assignment[topic].push(partitionId)
    }
    return Array.from(assignments, ([memberId, assignment]) => ({
      memberId,
      memberAssignment: AssignerProtocol.MemberAssignment.encode({ version: 0, assignment, userData: Buffer.alloc(0) }),
    }))
  },
  protocol: ({ topics }) => ({
    name: 'RoundRobinAssigner',
    metadata: AssignerProtocol.MemberMetadata.encode({ version: 0, topics, userData: Buffer.alloc(0) }),
  }),
})

export const PartitionAssigners: { roundRobin: PartitionAssigner } = { roundRobin }
