import { ErrorCode, type StreamsGroupHeartbeatRequest } from '@ottla/protocol'
import { isBlank } from '../blank.ts'
import { Refusal } from '../consumer/refusal.ts'
import { AWAY } from './members.ts'

/** Checks everything that does not depend on the group. Throws GroupError. */
export function checkHeartbeat(request: StreamsGroupHeartbeatRequest): void {
  const { groupId, memberId, memberEpoch, instanceId, rackId, topology } = request
  const { activeTasks, standbyTasks, warmupTasks } = request
  const tasks = [activeTasks, standbyTasks, warmupTasks]
  demand(
    topology === null || topology.subtopologies.every(({ sourceTopicRegex }) => sourceTopicRegex.length === 0),
    'Regular expressions for source topics are not supported yet.',
  )
  demand(!isBlank(memberId), "MemberId can't be empty.")
  demand(!isBlank(groupId), "GroupId can't be empty.")
  demand(!isBlank(instanceId), "InstanceId can't be empty.")
  demand(!isBlank(rackId), "RackId can't be empty.")
  demand(memberEpoch >= AWAY, `MemberEpoch is ${memberEpoch}, but must be greater than or equal to -2.`)
  if (memberEpoch === AWAY) demand(instanceId !== null, "InstanceId can't be null.")
  if (memberEpoch === 0) checkJoin(request)
  else demand(topology === null, 'Topology can only be provided when (re-)joining.')
  demand(
    tasks.every((each) => each === null) || tasks.every((each) => each !== null),
    'If one task-type is non-null, all must be non-null.',
  )
}

function checkJoin({ rebalanceTimeoutMs, topology, ...tasks }: StreamsGroupHeartbeatRequest): void {
  demand(rebalanceTimeoutMs !== -1, 'RebalanceTimeoutMs must be provided in first request.')
  demand(tasks.activeTasks?.length === 0, 'ActiveTasks must be empty when (re-)joining.')
  demand(tasks.standbyTasks?.length === 0, 'StandbyTasks must be empty when (re-)joining.')
  demand(tasks.warmupTasks?.length === 0, 'WarmupTasks must be empty when (re-)joining.')
  demand(topology !== null, 'Topology must be non-null when (re-)joining.')
  for (const { name, partitions } of topology?.subtopologies.flatMap((one) => one.stateChangelogTopics) ?? []) {
    if (partitions === 0) continue
    throw new Refusal(
      ErrorCode.STREAMS_INVALID_TOPOLOGY,
      `Changelog topic ${name} must have an undefined partition count, but it is set to ${partitions}.`,
    )
  }
}

function demand(isRight: boolean, message: string): void {
  if (!isRight) throw new Refusal(ErrorCode.INVALID_REQUEST, message)
}
