import { ErrorCode, type StreamsGroupHeartbeatRequest } from '@ottla/protocol'
import { isBlank } from '../blank-id.ts'
import { GroupError } from '../group-error.ts'
import { LEAVE_GROUP_STATIC_MEMBER_EPOCH } from './members.ts'
import { taskOffsets } from './tasks.ts'

/** Checks everything that does not depend on the group. Throws GroupError. */
export function checkHeartbeat(request: StreamsGroupHeartbeatRequest): void {
  const { groupId, memberId, memberEpoch, instanceId, rackId, topology } = request
  const { activeTasks, standbyTasks, warmupTasks } = request
  const tasks = [activeTasks, standbyTasks, warmupTasks]
  requireValid(
    topology === null || topology.subtopologies.every(({ sourceTopicRegex }) => sourceTopicRegex.length === 0),
    'Regular expressions for source topics are not supported yet.',
  )
  requireValid(!isBlank(memberId), "MemberId can't be empty.")
  requireValid(!isBlank(groupId), "GroupId can't be empty.")
  requireValid(!isBlank(instanceId), "InstanceId can't be empty.")
  requireValid(!isBlank(rackId), "RackId can't be empty.")
  requireValid(
    memberEpoch >= LEAVE_GROUP_STATIC_MEMBER_EPOCH,
    `MemberEpoch is ${memberEpoch}, but must be greater than or equal to -2.`,
  )
  if (memberEpoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH) requireValid(instanceId !== null, "InstanceId can't be null.")
  if (memberEpoch === 0) checkJoin(request)
  else requireValid(topology === null, 'Topology can only be provided when (re-)joining.')
  requireValid(
    tasks.every((each) => each === null) || tasks.every((each) => each !== null),
    'If one task-type is non-null, all must be non-null.',
  )
  for (const offsets of [request.taskOffsets ?? [], request.taskEndOffsets ?? []]) {
    requireValid(taskOffsets(offsets).size === offsets.length, 'Task offsets contain a duplicate entry.')
  }
}

function checkJoin({ rebalanceTimeoutMs, topology, ...tasks }: StreamsGroupHeartbeatRequest): void {
  requireValid(rebalanceTimeoutMs !== -1, 'RebalanceTimeoutMs must be provided in first request.')
  requireValid(tasks.activeTasks?.length === 0, 'ActiveTasks must be empty when (re-)joining.')
  requireValid(tasks.standbyTasks?.length === 0, 'StandbyTasks must be empty when (re-)joining.')
  requireValid(tasks.warmupTasks?.length === 0, 'WarmupTasks must be empty when (re-)joining.')
  requireValid(topology !== null, 'Topology must be non-null when (re-)joining.')
  for (const { name, partitions } of topology?.subtopologies.flatMap(
    (subtopology) => subtopology.stateChangelogTopics,
  ) ?? []) {
    if (partitions === 0) continue
    throw new GroupError(
      ErrorCode.STREAMS_INVALID_TOPOLOGY,
      `Changelog topic ${name} must have an undefined partition count, but it is set to ${partitions}.`,
    )
  }
}

function requireValid(isValid: boolean, message: string): void {
  if (!isValid) throw new GroupError(ErrorCode.INVALID_REQUEST, message)
}
