/** Creates the records of a share group. The codec of the protocol package encodes them. */
import type { Uuid } from '@ottla/base'
import {
  type GroupRecord as AnyGroupRecord,
  createShareGroupCurrentMemberAssignmentValue,
  createShareGroupMetadataValue,
  createShareGroupStatePartitionMetadataValue,
  createShareGroupTargetAssignmentMemberValue,
  createShareGroupTargetAssignmentMetadataValue,
  type ShareGroupMemberMetadataValue,
} from '@ottla/protocol'
import { groupByTopic, type PartitionKey } from '../consumer/partitions.ts'
import type { TopicResolver } from '../context.ts'

export type ShareGroupRecord = Extract<AnyGroupRecord, { type: `ShareGroup${string}` }>

const VERSION_FIELDS = { version: 0 }
const TOMBSTONE_FIELDS = { version: 0, value: null }
/** Kafka writes this name for topics that it does not know any more. */
const UNKNOWN_TOPIC = '<UNKNOWN>'

export interface ShareAssignment {
  readonly epoch: number
  /** The member may repeat a heartbeat with this epoch, because the response may have been lost. */
  readonly previousEpoch: number
  readonly partitions: ReadonlySet<PartitionKey>
}

/** The partitions for which the share coordinator has the state of the group. */
export interface StatePartitions {
  /** Initialization was requested but is not confirmed yet. */
  readonly initializing: ReadonlySet<PartitionKey>
  readonly initialized: ReadonlySet<PartitionKey>
  /** Topics whose state deletion was requested but is not confirmed yet. */
  readonly deleting: ReadonlySet<Uuid>
}

export function epochRecord(groupId: string, epoch: number, metadataHash: bigint): ShareGroupRecord {
  const value = createShareGroupMetadataValue({ epoch, metadataHash })
  return { type: 'ShareGroupMetadata', key: { groupId }, ...VERSION_FIELDS, value }
}

export function memberRecord(
  groupId: string,
  memberId: string,
  value: ShareGroupMemberMetadataValue,
): ShareGroupRecord {
  return { type: 'ShareGroupMemberMetadata', key: { groupId, memberId }, ...VERSION_FIELDS, value }
}

export function targetEpochRecord(
  groupId: string,
  assignmentEpoch: number,
  assignmentTimestamp: number,
): ShareGroupRecord {
  const value = createShareGroupTargetAssignmentMetadataValue({ assignmentEpoch, assignmentTimestamp })
  return { type: 'ShareGroupTargetAssignmentMetadata', key: { groupId }, ...VERSION_FIELDS, value }
}

export function targetRecord(groupId: string, memberId: string, partitions: Iterable<PartitionKey>): ShareGroupRecord {
  const value = createShareGroupTargetAssignmentMemberValue({ topicPartitions: groupByTopic(partitions) })
  return { type: 'ShareGroupTargetAssignmentMember', key: { groupId, memberId }, ...VERSION_FIELDS, value }
}

export function assignmentRecord(groupId: string, memberId: string, assignment: ShareAssignment): ShareGroupRecord {
  const value = createShareGroupCurrentMemberAssignmentValue({
    memberEpoch: assignment.epoch,
    previousMemberEpoch: assignment.previousEpoch,
    assignedPartitions: groupByTopic(assignment.partitions),
  })
  return { type: 'ShareGroupCurrentMemberAssignment', key: { groupId, memberId }, ...VERSION_FIELDS, value }
}

export function stateRecord(groupId: string, state: StatePartitions, topics: TopicResolver): ShareGroupRecord {
  const nameOf = (topicId: Uuid): string => topics.nameOf(topicId) ?? UNKNOWN_TOPIC
  const named = (partitions: Iterable<PartitionKey>) =>
    groupByTopic(partitions).map((topic) => ({ ...topic, topicName: nameOf(topic.topicId) }))
  const value = createShareGroupStatePartitionMetadataValue({
    initializingTopics: named(state.initializing),
    initializedTopics: named(state.initialized),
    deletingTopics: [...state.deleting].map((topicId) => ({ topicId, topicName: nameOf(topicId), unknownTags: null })),
  })
  return { type: 'ShareGroupStatePartitionMetadata', key: { groupId }, ...VERSION_FIELDS, value }
}

/** Apache Kafka can replay these tombstones only in this order. */
export function memberTombstones(groupId: string, memberId: string): ShareGroupRecord[] {
  const key = { groupId, memberId }
  return [
    { type: 'ShareGroupCurrentMemberAssignment', key, ...TOMBSTONE_FIELDS },
    { type: 'ShareGroupTargetAssignmentMember', key, ...TOMBSTONE_FIELDS },
    { type: 'ShareGroupMemberMetadata', key, ...TOMBSTONE_FIELDS },
  ]
}

/** Deletes an empty group. Apache Kafka requires the group metadata tombstone to come last. */
export function groupTombstones(groupId: string): ShareGroupRecord[] {
  const key = { groupId }
  return [
    { type: 'ShareGroupTargetAssignmentMetadata', key, ...TOMBSTONE_FIELDS },
    { type: 'ShareGroupStatePartitionMetadata', key, ...TOMBSTONE_FIELDS },
    { type: 'ShareGroupMetadata', key, ...TOMBSTONE_FIELDS },
  ]
}
