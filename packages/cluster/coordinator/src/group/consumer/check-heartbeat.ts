import { ErrorCode } from '@ottla/protocol'
import { isBlank } from '../blank-id.ts'
import { GroupError } from '../group-error.ts'
import { LEAVE_GROUP_STATIC_MEMBER_EPOCH } from './heartbeat.ts'
import type { ConsumerHeartbeat } from './scope.ts'

/** Since this version, the client generates its member id (KIP-1082). */
const FIRST_VERSION_WITH_CLIENT_MEMBER_ID = 1

/** Checks everything that does not depend on the group. Throws GroupError. */
export function checkHeartbeat({ request, context }: ConsumerHeartbeat, assignors: readonly string[]): void {
  const { groupId, memberId, memberEpoch, instanceId, rackId, topicPartitions, serverAssignor } = request
  const requireValid = (isValid: boolean, message: string): void => {
    if (!isValid) throw new GroupError(ErrorCode.INVALID_REQUEST, message)
  }
  requireValid(!isBlank(groupId), "GroupId can't be empty.")
  requireValid(!isBlank(instanceId), "InstanceId can't be empty.")
  requireValid(!isBlank(rackId), "RackId can't be empty.")
  requireValid(
    memberEpoch >= LEAVE_GROUP_STATIC_MEMBER_EPOCH,
    `MemberEpoch is ${memberEpoch}, but must be greater than or equal to -2.`,
  )
  if (memberEpoch !== 0 || context.apiVersion >= FIRST_VERSION_WITH_CLIENT_MEMBER_ID) {
    requireValid(!isBlank(memberId), "MemberId can't be empty.")
  }
  if (memberEpoch === LEAVE_GROUP_STATIC_MEMBER_EPOCH) requireValid(instanceId !== null, "InstanceId can't be null.")
  if (memberEpoch === 0) {
    requireValid(request.rebalanceTimeoutMs !== -1, 'RebalanceTimeoutMs must be provided in first request.')
    requireValid(topicPartitions?.length === 0, 'TopicPartitions must be empty when (re-)joining.')
    requireValid(
      request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null,
      'Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.',
    )
  }
  if (serverAssignor !== null && !assignors.includes(serverAssignor)) {
    throw new GroupError(
      ErrorCode.UNSUPPORTED_ASSIGNOR,
      `ServerAssignor ${serverAssignor} is not supported. Supported assignors: ${assignors.join(', ')}.`,
    )
  }
}
