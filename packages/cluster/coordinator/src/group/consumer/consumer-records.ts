/** Creates the records of a consumer group. The codec of the protocol package encodes them. */
import {
  type GroupRecord as AnyGroupRecord,
  type ConsumerGroupMemberMetadataValue,
  createConsumerGroupCurrentMemberAssignmentValue,
  createConsumerGroupMetadataValue,
  createConsumerGroupRegularExpressionValue,
  createConsumerGroupTargetAssignmentMemberValue,
  createConsumerGroupTargetAssignmentMetadataValue,
} from '@ottla/protocol'
import { groupByTopic, type PartitionEpochs, type PartitionKey, partitionKey } from './partitions.ts'
import type { MemberAssignment } from './reconcile.ts'

export type ConsumerRecord = Extract<AnyGroupRecord, { type: `ConsumerGroup${string}` }>

const VERSION_FIELDS = { version: 0 }
const TOMBSTONE_FIELDS = { version: 0, value: null }

export function epochRecord(groupId: string, epoch: number, metadataHash: bigint): ConsumerRecord {
  const value = createConsumerGroupMetadataValue({ epoch, metadataHash })
  return { type: 'ConsumerGroupMetadata', key: { groupId }, ...VERSION_FIELDS, value }
}

export function memberRecord(
  groupId: string,
  memberId: string,
  value: ConsumerGroupMemberMetadataValue,
): ConsumerRecord {
  return { type: 'ConsumerGroupMemberMetadata', key: { groupId, memberId }, ...VERSION_FIELDS, value }
}

export function targetEpochRecord(
  groupId: string,
  assignmentEpoch: number,
  assignmentTimestamp: number,
): ConsumerRecord {
  const value = createConsumerGroupTargetAssignmentMetadataValue({ assignmentEpoch, assignmentTimestamp })
  return { type: 'ConsumerGroupTargetAssignmentMetadata', key: { groupId }, ...VERSION_FIELDS, value }
}

export function targetRecord(groupId: string, memberId: string, partitions: Iterable<PartitionKey>): ConsumerRecord {
  const value = createConsumerGroupTargetAssignmentMemberValue({ topicPartitions: groupByTopic(partitions) })
  return { type: 'ConsumerGroupTargetAssignmentMember', key: { groupId, memberId }, ...VERSION_FIELDS, value }
}

export function assignmentRecord(groupId: string, memberId: string, member: MemberAssignment): ConsumerRecord {
  const value = createConsumerGroupCurrentMemberAssignmentValue({
    memberEpoch: member.epoch,
    previousMemberEpoch: member.previousEpoch,
    state: member.state,
    assignedPartitions: withEpochs(member.assigned),
    partitionsPendingRevocation: withEpochs(member.revoking),
  })
  return { type: 'ConsumerGroupCurrentMemberAssignment', key: { groupId, memberId }, ...VERSION_FIELDS, value }
}

export function patternRecord(
  groupId: string,
  pattern: string,
  topics: string[],
  version: number,
  timestamp: number,
): ConsumerRecord {
  const value = createConsumerGroupRegularExpressionValue({ topics, version, timestamp })
  return {
    type: 'ConsumerGroupRegularExpression',
    key: { groupId, regularExpression: pattern },
    ...VERSION_FIELDS,
    value,
  }
}

export function patternTombstone(groupId: string, pattern: string): ConsumerRecord {
  return { type: 'ConsumerGroupRegularExpression', key: { groupId, regularExpression: pattern }, ...TOMBSTONE_FIELDS }
}

/** Apache Kafka can replay these tombstones only in this order. */
export function memberTombstones(groupId: string, memberId: string): ConsumerRecord[] {
  const key = { groupId, memberId }
  return [
    { type: 'ConsumerGroupCurrentMemberAssignment', key, ...TOMBSTONE_FIELDS },
    { type: 'ConsumerGroupTargetAssignmentMember', key, ...TOMBSTONE_FIELDS },
    { type: 'ConsumerGroupMemberMetadata', key, ...TOMBSTONE_FIELDS },
  ]
}

function withEpochs(
  partitions: PartitionEpochs,
): (ReturnType<typeof groupByTopic>[number] & { assignmentEpochs: number[] })[] {
  return groupByTopic(partitions.keys()).map((topic) => ({
    ...topic,
    assignmentEpochs: topic.partitions.map((partition) => partitions.get(partitionKey(topic.topicId, partition))!),
  }))
}
