/**
 * ConsumerGroupHeartbeat (KIP-848). A member joins with epoch 0, and later reports subscription changes and
 * acknowledges revocations. The response carries its assignment and never waits for other members.
 */
import {
  type ConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponse,
  type ConsumerGroupMemberMetadataValue,
  createConsumerGroupHeartbeatResponse,
  createConsumerGroupMemberMetadataValue,
  ErrorCode,
} from '@ottla/protocol'
import { generateMemberId } from '../classic/member-id.ts'
import { GroupError } from '../group-error.ts'
import { requireMember } from '../member-of.ts'
import { type FoundMember, reconcileMember } from './advance.ts'
import type { ConsumerRecord } from './consumer-records.ts'
import { scheduleRebalanceTimeout, scheduleSessionTimeout } from './expiry.ts'
import { groupByTopic, isSameSet, partitionSet } from './partitions.ts'
import { type MemberAssignment, NEW_MEMBER } from './reconcile.ts'
import type { ConsumerHeartbeat, ConsumerScope } from './scope.ts'
import type { StoredConsumerGroup } from './stored-group.ts'
import { isClassic } from './subscriptions.ts'

/** The epoch of a static member that has left temporarily. */
export const LEAVE_GROUP_STATIC_MEMBER_EPOCH = -2

/** The shorter heartbeat interval of a member that awaits partitions, so that a rebalance completes sooner. */
const FAST_HEARTBEAT_INTERVAL_MS = 500

export interface HeartbeatResult {
  readonly records: readonly ConsumerRecord[]
  readonly response: ConsumerGroupHeartbeatResponse
}

/** `group` has no members if the group is new. Throws GroupError. */
export function heartbeat(
  scope: ConsumerScope,
  group: StoredConsumerGroup,
  call: ConsumerHeartbeat,
  now: number,
): HeartbeatResult {
  const { request, context, describable } = call
  const { groupId } = request
  const found = findMember(scope, group, request)
  const { memberId, metadata } = found
  const member = updateMember(metadata, request, context)
  const owned = request.topicPartitions === null ? null : partitionSet(request.topicPartitions)
  const hasTopicChanges = metadata === null || !isSameSubscription(metadata, member)
  const hasChanged = metadata === null || !isSameMember(metadata, member)
  const { records, assignment, isWaiting } = reconcileMember(
    scope,
    group,
    { ...found, groupId, member, hasChanged, hasTopicChanges, owned, describable },
    now,
  )
  if (assignment !== found.assignment) {
    scheduleRebalanceTimeout(scope, groupId, memberId, assignment, member.rebalanceTimeoutMs)
  }
  scheduleSessionTimeout(scope, groupId, memberId, member)

  const { heartbeatIntervalMs } = scope.config.consumer.settings(groupId)
  // Classic members set the pace of a mixed group's rebalance, and the broker cannot shorten their interval.
  const isFast = isWaiting && ![...group.members.values()].some(isClassic)
  const response = createConsumerGroupHeartbeatResponse({
    memberId,
    memberEpoch: assignment.epoch,
    heartbeatIntervalMs: isFast ? Math.min(heartbeatIntervalMs, FAST_HEARTBEAT_INTERVAL_MS) : heartbeatIntervalMs,
  })
  if (
    request.memberEpoch === 0 ||
    isFullRequest(request) ||
    !isSameSet(found.assignment.assigned, assignment.assigned)
  ) {
    response.assignment = { topicPartitions: groupByTopic(assignment.assigned.keys()), unknownTags: null }
  }
  return { records, response }
}

/** True if all fields are set. Members send a full request when joining and after an error or timeout. */
function isFullRequest(request: ConsumerGroupHeartbeatRequest): boolean {
  const hasTopics = request.subscribedTopicNames !== null || request.subscribedTopicRegex !== null
  return hasTopics && request.rebalanceTimeoutMs !== -1 && request.topicPartitions !== null
}

function findMember(
  scope: ConsumerScope,
  group: StoredConsumerGroup,
  request: ConsumerGroupHeartbeatRequest,
): FoundMember {
  const { groupId, memberEpoch, instanceId } = request
  checkSize(scope, group, request.memberId, instanceId)
  const memberId = request.memberId === '' ? generateMemberId('', scope.random).slice(1) : request.memberId
  const staticMemberId = instanceId === null ? null : group.staticMember(instanceId)
  if (memberEpoch === 0) {
    if (staticMemberId !== null && staticMemberId !== memberId) {
      return { memberId, ...replaceStaticMember(group, groupId, staticMemberId, instanceId!) }
    }
    const metadata = group.members.get(memberId) ?? null
    return { memberId, metadata, assignment: group.assignments.get(memberId) ?? NEW_MEMBER, replaces: null }
  }
  const metadata = requireMember(group, groupId, memberId, instanceId)
  const assignment = group.assignments.get(memberId) ?? NEW_MEMBER
  checkEpoch(assignment, request)
  return { memberId, metadata, assignment, replaces: null }
}

/** Throws GroupError if the member is new and the group is full. */
export function checkSize(
  { config }: ConsumerScope,
  group: StoredConsumerGroup,
  memberId: string,
  instanceId: string | null,
): void {
  const { maxSize } = config.consumer
  if (group.members.size < maxSize || group.members.has(memberId)) return
  if (instanceId !== null && group.staticMember(instanceId) !== null) return
  throw new GroupError(
    ErrorCode.GROUP_MAX_SIZE_REACHED,
    `The consumer group has reached its maximum capacity of ${maxSize} members.`,
  )
}

/** A static member comes back with a new member id. It keeps its partitions. */
function replaceStaticMember(
  group: StoredConsumerGroup,
  groupId: string,
  staticMemberId: string,
  instanceId: string,
): Omit<FoundMember, 'memberId'> {
  const assignment = group.assignments.get(staticMemberId) ?? NEW_MEMBER
  // A static member using the classic protocol sends no leave request before a restart.
  if (assignment.epoch !== LEAVE_GROUP_STATIC_MEMBER_EPOCH && !isClassic(group.members.get(staticMemberId))) {
    throw new GroupError(
      ErrorCode.UNRELEASED_INSTANCE_ID,
      `Static member with instance id ${instanceId} cannot join the group ${groupId}, because member ${staticMemberId} owns the instance id.`,
    )
  }
  return {
    metadata: group.members.get(staticMemberId)!,
    assignment: { ...assignment, epoch: 0, previousEpoch: 0 },
    replaces: staticMemberId,
  }
}

/** The previous epoch is accepted if the response with the new one may have been lost. */
function checkEpoch(
  assignment: MemberAssignment,
  { memberEpoch, topicPartitions }: ConsumerGroupHeartbeatRequest,
): void {
  const { epoch, previousEpoch, assigned } = assignment
  if (memberEpoch === epoch) return
  const isRetry =
    memberEpoch === previousEpoch &&
    topicPartitions !== null &&
    [...partitionSet(topicPartitions)].every((partition) => assigned.has(partition))
  if (memberEpoch < epoch && isRetry) return
  const relation = memberEpoch > epoch ? 'greater' : 'smaller'
  throw new GroupError(
    ErrorCode.FENCED_MEMBER_EPOCH,
    `The consumer group member has a ${relation} member epoch (${memberEpoch}) than the one known by the group coordinator (${epoch}). The member must abandon all its partitions and rejoin.`,
  )
}

/** Fields that are null in the request have not changed. */
function updateMember(
  before: ConsumerGroupMemberMetadataValue | null,
  request: ConsumerGroupHeartbeatRequest,
  { clientId, clientHost }: ConsumerHeartbeat['context'],
): ConsumerGroupMemberMetadataValue {
  const { instanceId, rackId, rebalanceTimeoutMs, subscribedTopicNames, subscribedTopicRegex, serverAssignor } = request
  return createConsumerGroupMemberMetadataValue({
    instanceId: instanceId ?? before?.instanceId ?? null,
    rackId: rackId ?? before?.rackId ?? null,
    clientId,
    clientHost,
    subscribedTopicNames:
      subscribedTopicNames === null ? (before?.subscribedTopicNames ?? []) : [...new Set(subscribedTopicNames)].sort(),
    subscribedTopicRegex: subscribedTopicRegex ?? before?.subscribedTopicRegex ?? null,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? (before?.rebalanceTimeoutMs ?? -1) : rebalanceTimeoutMs,
    serverAssignor: serverAssignor ?? before?.serverAssignor ?? null,
    classicMemberMetadata: null,
  })
}

export function isSameSubscription(a: ConsumerGroupMemberMetadataValue, b: ConsumerGroupMemberMetadataValue): boolean {
  return (
    a.subscribedTopicNames.join() === b.subscribedTopicNames.join() &&
    (a.subscribedTopicRegex ?? '') === (b.subscribedTopicRegex ?? '')
  )
}

function isSameMember(a: ConsumerGroupMemberMetadataValue, b: ConsumerGroupMemberMetadataValue): boolean {
  const others = ['instanceId', 'rackId', 'clientId', 'clientHost', 'rebalanceTimeoutMs', 'serverAssignor'] as const
  return (
    isSameSubscription(a, b) &&
    a.subscribedTopicRegex === b.subscribedTopicRegex &&
    isClassic(a) === isClassic(b) &&
    others.every((field) => a[field] === b[field])
  )
}
