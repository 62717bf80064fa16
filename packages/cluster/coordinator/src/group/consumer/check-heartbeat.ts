import { type ConsumerGroupHeartbeatRequest, ErrorCode } from '@ottla/protocol'
import { isBlank } from '../blank.ts'
import { AWAY } from './heartbeat.ts'
import { Refusal } from './refusal.ts'

const LEAVING = -1

/** Checks everything that does not depend on the group. Throws GroupError. */
export function checkHeartbeat(request: ConsumerGroupHeartbeatRequest, assignors: readonly string[]): void {
  const { groupId, memberId, memberEpoch, instanceId, rackId, topicPartitions, serverAssignor } = request
  const demand = (isRight: boolean, message: string): void => {
    if (!isRight) throw new Refusal(ErrorCode.INVALID_REQUEST, message)
  }
  demand(!isBlank(groupId), "GroupId can't be empty.")
  demand(!isBlank(instanceId), "InstanceId can't be empty.")
  demand(!isBlank(rackId), "RackId can't be empty.")
  demand(memberEpoch >= AWAY, `MemberEpoch is ${memberEpoch}, but must be greater than or equal to -2.`)
  if (memberEpoch > 0 || memberEpoch === LEAVING || memberEpoch === AWAY)
    demand(!isBlank(memberId), "MemberId can't be empty.")
  if (memberEpoch === AWAY) demand(instanceId !== null, "InstanceId can't be null.")
  if (memberEpoch === 0) {
    demand(request.rebalanceTimeoutMs !== -1, 'RebalanceTimeoutMs must be provided in first request.')
    demand(topicPartitions?.length === 0, 'TopicPartitions must be empty when (re-)joining.')
    demand(
      request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null,
      'Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.',
    )
  }
  if (serverAssignor !== null && !assignors.includes(serverAssignor)) {
    throw new Refusal(
      ErrorCode.UNSUPPORTED_ASSIGNOR,
      `ServerAssignor ${serverAssignor} is not supported. Supported assignors: ${assignors.join(', ')}.`,
    )
  }
}
