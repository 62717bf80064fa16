import { compareStrings } from '@ottla/base'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import { allPartitions, type GroupMemberInfo, type PartitionAssignor, sortMembers } from './assignor.ts'

/** Assigns the partitions of all topics to the members in turn. */
export const roundRobin: PartitionAssignor = {
  name: 'roundrobin',
  assign: (members, partitions) => assignRoundRobin(sortMembers(members), partitions),
}

/** For groups with KafkaJS members, which use a different protocol name and read only subscription version 0. */
export const kafkaJsRoundRobin: PartitionAssignor = {
  name: 'RoundRobinAssigner',
  subscriptionVersion: 0,
  assign: (members, partitions) =>
    assignRoundRobin(
      [...members].sort((a, b) => compareStrings(a.memberId, b.memberId)),
      partitions,
    ),
}

function assignRoundRobin(
  members: readonly GroupMemberInfo[],
  partitions: ReadonlyMap<string, number>,
): Map<string, TopicPartition[]> {
  const assignments = new Map<string, TopicPartition[]>(members.map(({ memberId }) => [memberId, []]))
  let next = 0
  for (const partition of allPartitions(members, partitions)) {
    while (!members[next % members.length]!.topics.includes(partition.topic)) next++
    assignments.get(members[next++ % members.length]!.memberId)!.push(partition)
  }
  return assignments
}
