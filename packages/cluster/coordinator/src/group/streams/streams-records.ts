/** Creates the records of a streams group. The codec of the protocol package encodes them. */
import {
  type GroupRecord as AnyGroupRecord,
  createStreamsGroupCurrentMemberAssignmentValue,
  createStreamsGroupMetadataValue,
  createStreamsGroupMetadataValueLastAssignmentConfig,
  createStreamsGroupTargetAssignmentMemberValue,
  createStreamsGroupTargetAssignmentMetadataValue,
  type StreamsGroupMemberMetadataValue,
  type StreamsGroupMetadataValue,
  type StreamsGroupTopologyValue,
} from '@ottla/protocol'
import type { MemberAssignment } from './reconcile.ts'
import { groupBySubtopology, type TaskKey, type Tasks } from './tasks.ts'

export type StreamsRecord = Extract<AnyGroupRecord, { type: `StreamsGroup${string}` }>

const VERSION_FIELDS = { version: 0 }
const TOMBSTONE_FIELDS = { version: 0, value: null }

export interface GroupEpoch {
  readonly epoch: number
  readonly metadataHash: bigint
  /** The topology epoch if all required topics exist, and -1 otherwise. */
  readonly validatedTopologyEpoch: number
  readonly assignmentConfigs: ReadonlyMap<string, string>
}

/** Preserves the fields of `before` that only Apache Kafka uses. */
export function epochRecord(
  groupId: string,
  before: StreamsGroupMetadataValue | null,
  { assignmentConfigs, ...next }: GroupEpoch,
): StreamsRecord {
  const lastAssignmentConfigs = Array.from(assignmentConfigs, ([key, value]) =>
    createStreamsGroupMetadataValueLastAssignmentConfig({ key, value }),
  )
  const value = createStreamsGroupMetadataValue({ ...before, ...next, lastAssignmentConfigs })
  return { type: 'StreamsGroupMetadata', key: { groupId }, ...VERSION_FIELDS, value }
}

export function topologyRecord(groupId: string, value: StreamsGroupTopologyValue): StreamsRecord {
  return { type: 'StreamsGroupTopology', key: { groupId }, ...VERSION_FIELDS, value }
}

export function memberRecord(groupId: string, memberId: string, value: StreamsGroupMemberMetadataValue): StreamsRecord {
  return { type: 'StreamsGroupMemberMetadata', key: { groupId, memberId }, ...VERSION_FIELDS, value }
}

export function targetEpochRecord(
  groupId: string,
  assignmentEpoch: number,
  assignmentTimestamp: number,
): StreamsRecord {
  const value = createStreamsGroupTargetAssignmentMetadataValue({ assignmentEpoch, assignmentTimestamp })
  return { type: 'StreamsGroupTargetAssignmentMetadata', key: { groupId }, ...VERSION_FIELDS, value }
}

export function targetRecord(groupId: string, memberId: string, { active, standby, warmup }: Tasks): StreamsRecord {
  const value = createStreamsGroupTargetAssignmentMemberValue({
    activeTasks: groupBySubtopology(active),
    standbyTasks: groupBySubtopology(standby),
    warmupTasks: groupBySubtopology(warmup),
  })
  return { type: 'StreamsGroupTargetAssignmentMember', key: { groupId, memberId }, ...VERSION_FIELDS, value }
}

export function assignmentRecord(groupId: string, memberId: string, member: MemberAssignment): StreamsRecord {
  const { assigned, revoking } = member
  const value = createStreamsGroupCurrentMemberAssignmentValue({
    memberEpoch: member.epoch,
    previousMemberEpoch: member.previousEpoch,
    state: member.state,
    activeTasks: withEpochs(assigned.active),
    standbyTasks: withoutEpochs(assigned.standby),
    warmupTasks: withoutEpochs(assigned.warmup),
    activeTasksPendingRevocation: withEpochs(revoking.active),
    standbyTasksPendingRevocation: withoutEpochs(revoking.standby),
    warmupTasksPendingRevocation: withoutEpochs(revoking.warmup),
  })
  return { type: 'StreamsGroupCurrentMemberAssignment', key: { groupId, memberId }, ...VERSION_FIELDS, value }
}

/** Apache Kafka can replay these tombstones only in this order. */
export function memberTombstones(groupId: string, memberId: string): StreamsRecord[] {
  const key = { groupId, memberId }
  return [
    { type: 'StreamsGroupCurrentMemberAssignment', key, ...TOMBSTONE_FIELDS },
    { type: 'StreamsGroupTargetAssignmentMember', key, ...TOMBSTONE_FIELDS },
    { type: 'StreamsGroupMemberMetadata', key, ...TOMBSTONE_FIELDS },
  ]
}

type Ids = ReturnType<typeof groupBySubtopology>[number] & { assignmentEpochs: number[] | null }

function withEpochs(tasks: ReadonlyMap<TaskKey, number>): Ids[] {
  return groupBySubtopology(tasks.keys()).map((ids) => ({
    ...ids,
    assignmentEpochs: ids.partitions.map((partition) => tasks.get(`${ids.subtopologyId}/${partition}`)!),
  }))
}

function withoutEpochs(tasks: ReadonlyMap<TaskKey, number>): Ids[] {
  return groupBySubtopology(tasks.keys()).map((ids) => ({ ...ids, assignmentEpochs: null }))
}
