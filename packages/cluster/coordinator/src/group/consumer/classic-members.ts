/**
 * Handles members of a consumer group that still use the classic protocol, which allows a rolling migration. The broker
 * assigns the partitions. When such a member must revoke partitions or can get new ones, the response to its heartbeat
 * tells it to join again. The member never waits for other members.
 */
import {
  type ConsumerGroupMemberMetadataValue,
  createJoinGroupResponse,
  createSyncGroupResponse,
  ErrorCode,
  type HeartbeatRequest,
  type JoinGroupResponse,
  type SyncGroupRequest,
  type SyncGroupResponse,
} from '@ottla/protocol'
import { joinError, syncError } from '../classic/group.ts'
import { FIRST_VERSION_THAT_REQUIRES_MEMBER_ID, type JoinOperation } from '../classic/join.ts'
import { type LeaveResults, type LeavingMember, leaveResult } from '../classic/leave.ts'
import { generateMemberId } from '../classic/member-id.ts'
import type { Outcome } from '../classic/scope.ts'
import { CONSUMER_PROTOCOL_TYPE } from '../classic/subscription.ts'
import { GroupError } from '../group-error.ts'
import { requireMember } from '../member-of.ts'
import { logRebalance, RebalanceReason } from '../rebalance-log.ts'
import { consumerRecords, type GroupRecord } from '../records.ts'
import { type FoundMember, reconcileMember } from './advance.ts'
import { downgrade } from './downgrade.ts'
import { encodeAssignment, partitionsOf, readSubscription } from './embedded-protocol.ts'
import {
  cancelJoinSyncTimeout,
  cancelRebalanceTimers,
  removeMembers,
  scheduleJoinSyncTimeout,
  scheduleSessionTimeout,
} from './expiry.ts'
import { checkSize, isSameSubscription } from './heartbeat.ts'
import { type MemberAssignment, MemberState, NEW_MEMBER } from './reconcile.ts'
import type { ConsumerScope } from './scope.ts'
import type { StoredConsumerGroup } from './stored-group.ts'
import { isClassic } from './subscriptions.ts'
import { classicMemberMetadata } from './upgrade.ts'

/** JoinGroup. Throws GroupError. */
export function join(
  scope: ConsumerScope,
  groupId: string,
  group: StoredConsumerGroup,
  operation: JoinOperation,
  now: number,
): Outcome {
  const { context, protocols, reply } = operation
  if (scope.config.consumer.migrationPolicy === 'disabled') throw inconsistentProtocol()
  const isUnknown = operation.memberId === ''
  const memberId = isUnknown ? generateMemberId('', scope.random).slice(1) : operation.memberId
  checkSize(scope, group, memberId, operation.groupInstanceId)
  if (!supportsProtocols(group, operation)) throw inconsistentProtocol()
  if (isUnknown && operation.groupInstanceId === null && context.apiVersion >= FIRST_VERSION_THAT_REQUIRES_MEMBER_ID) {
    throw new GroupError(ErrorCode.MEMBER_ID_REQUIRED, '', memberId)
  }
  const member = classicMemberMetadata({ ...operation, ...context })
  if (member === null) throw inconsistentProtocol()
  const found = findMember(group, groupId, memberId, member.instanceId, isUnknown)
  const { metadata, replaces } = found
  if (replaces !== null) {
    const members = new Map(group.members).set(memberId, member)
    members.delete(replaces)
    // The group rebalances even if its assignment is current. Otherwise no member would know that it is the leader,
    // whose task it is to notice new partitions.
    const classic = downgrade(scope, groupId, group, members, now)
    if (classic !== null) {
      for (const id of group.members.keys()) cancelRebalanceTimers(scope, groupId, id)
      const response = joinResponse(memberId, group.epoch, classic.protocolName)
      return {
        records: classic.records,
        settled: (errorCode) => reply(errorCode === ErrorCode.NONE ? response : joinError(errorCode, '')),
      }
    }
  }
  const { records, assignment } = reconcileMember(
    scope,
    group,
    {
      ...found,
      groupId,
      member,
      hasChanged: true,
      hasTopicChanges: metadata === null || !isSameSubscription(metadata, member),
      owned: partitionsOf(readSubscription(protocols[0]!.metadata)!.ownedPartitions, scope.topics),
      describable: null,
    },
    now,
  )
  return {
    records: consumerRecords(records),
    settled: (errorCode) => {
      if (errorCode !== ErrorCode.NONE) return reply(joinError(errorCode, ''))
      scheduleSessionTimeout(scope, groupId, memberId, member)
      scheduleJoinSyncTimeout(scope, groupId, memberId, member.rebalanceTimeoutMs, true)
      reply(joinResponse(memberId, assignment.epoch, protocols[0]!.name))
    },
  }
}

/** The member is never the leader, because the broker assigns the partitions. */
function joinResponse(memberId: string, generationId: number, protocolName: string): JoinGroupResponse {
  return createJoinGroupResponse({ memberId, generationId, protocolType: CONSUMER_PROTOCOL_TYPE, protocolName })
}

function inconsistentProtocol(): GroupError {
  return new GroupError(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, '')
}

/** All members with the classic protocol need a common protocol, in case the group becomes a classic group again. */
function supportsProtocols(group: StoredConsumerGroup, { protocolType, protocols }: JoinOperation): boolean {
  const others = [...group.members.values()].flatMap(({ classicMemberMetadata: classic }) => classic ?? [])
  const isCommon = (name: string): boolean =>
    others.every(({ supportedProtocols }) => supportedProtocols.some((protocol) => protocol.name === name))
  return protocolType === CONSUMER_PROTOCOL_TYPE && protocols.some(({ name }) => isCommon(name))
}

function findMember(
  group: StoredConsumerGroup,
  groupId: string,
  memberId: string,
  instanceId: string | null,
  isUnknown: boolean,
): FoundMember {
  const staticMemberId = instanceId === null ? null : group.staticMember(instanceId)
  if (staticMemberId !== null && isUnknown) {
    // The static member has restarted.
    const assignment = { ...(group.assignments.get(staticMemberId) ?? NEW_MEMBER), epoch: 0, previousEpoch: 0 }
    return { memberId, metadata: group.members.get(staticMemberId)!, assignment, replaces: staticMemberId }
  }
  if (instanceId !== null && !isUnknown) requireMember(group, groupId, memberId, instanceId)
  const metadata = group.members.get(memberId) ?? null
  return { memberId, metadata, assignment: group.assignments.get(memberId) ?? NEW_MEMBER, replaces: null }
}

/** SyncGroup. Throws GroupError. */
export function sync(scope: ConsumerScope, group: StoredConsumerGroup, request: SyncGroupRequest): SyncGroupResponse {
  const { groupId, memberId, protocolType, protocolName } = request
  const { member, assignment } = requireClassicMember(group, request)
  const { supportedProtocols } = member.classicMemberMetadata!
  const isKnown = protocolName === null || supportedProtocols.some(({ name }) => name === protocolName)
  if ((protocolType ?? CONSUMER_PROTOCOL_TYPE) !== CONSUMER_PROTOCOL_TYPE || !isKnown) {
    return syncError(ErrorCode.INCONSISTENT_GROUP_PROTOCOL)
  }
  // If the member must revoke partitions, it gets the partitions that it keeps now, and joins again later.
  if (group.assignmentEpoch > assignment.epoch && assignment.state !== MemberState.UNREVOKED_PARTITIONS) {
    scheduleJoinSyncTimeout(scope, groupId, memberId, member.rebalanceTimeoutMs, false)
    return syncError(ErrorCode.REBALANCE_IN_PROGRESS)
  }
  cancelJoinSyncTimeout(scope, groupId, memberId)
  scheduleSessionTimeout(scope, groupId, memberId, member)
  return createSyncGroupResponse({
    protocolType,
    protocolName,
    assignment: encodeAssignment(assignment.assigned.keys(), supportedProtocols[0]!.metadata, scope.topics),
  })
}

/** Heartbeat. Returns the error code of the response. Throws GroupError. */
export function heartbeat(scope: ConsumerScope, group: StoredConsumerGroup, request: HeartbeatRequest): number {
  const { groupId, memberId } = request
  const { member, assignment } = requireClassicMember(group, request)
  scheduleSessionTimeout(scope, groupId, memberId, member)
  if (!mustRejoin(group, memberId, assignment)) return ErrorCode.NONE
  scheduleJoinSyncTimeout(scope, groupId, memberId, member.rebalanceTimeoutMs, false)
  return ErrorCode.REBALANCE_IN_PROGRESS
}

function mustRejoin(
  group: StoredConsumerGroup,
  memberId: string,
  { epoch, state, assigned }: MemberAssignment,
): boolean {
  if (epoch < group.assignmentEpoch || state === MemberState.UNREVOKED_PARTITIONS) return true
  // A new assignment is due. A heartbeat of the classic protocol cannot compute it, so a member must join again.
  if (group.epoch > group.assignmentEpoch && [...group.members.values()].every(isClassic)) return true
  if (state !== MemberState.UNRELEASED_PARTITIONS) return false
  return [...group.targetOf(memberId)].every((partition) => assigned.has(partition) || !group.hasOwner(partition))
}

/** LeaveGroup. An administrator can remove members of either protocol. */
export function leave(
  scope: ConsumerScope,
  groupId: string,
  group: StoredConsumerGroup,
  leaving: readonly LeavingMember[],
  now: number,
): { readonly records: GroupRecord[]; readonly results: LeaveResults } {
  const removedIds = new Set<string>()
  const results = leaving.map((each) => {
    const { groupInstanceId } = each
    const memberId =
      each.memberId === '' && groupInstanceId !== null ? (group.staticMember(groupInstanceId) ?? '') : each.memberId
    try {
      requireMember(group, groupId, memberId, groupInstanceId)
    } catch (error) {
      if (!(error instanceof GroupError)) throw error
      return leaveResult(each, error.errorCode)
    }
    logRebalance(scope.logger, {
      type: 'consumer',
      groupId,
      epoch: group.epoch + 1,
      reason: RebalanceReason.LEFT,
      memberId,
      member: group.members.get(memberId),
      clientReason: each.reason,
    })
    removedIds.add(memberId)
    return leaveResult(each, ErrorCode.NONE)
  })
  return { records: removeMembers(scope, groupId, group, [...removedIds], now), results }
}

/** Throws GroupError. */
function requireClassicMember(
  group: StoredConsumerGroup,
  { groupId, memberId, groupInstanceId, generationId }: SyncGroupRequest | HeartbeatRequest,
): { readonly member: ConsumerGroupMemberMetadataValue; readonly assignment: MemberAssignment } {
  const member = requireMember(group, groupId, memberId, groupInstanceId)
  if (!isClassic(member)) throw new GroupError(ErrorCode.UNKNOWN_MEMBER_ID, '')
  const assignment = group.assignments.get(memberId) ?? NEW_MEMBER
  if (assignment.epoch !== generationId) throw new GroupError(ErrorCode.ILLEGAL_GENERATION, '')
  return { member, assignment }
}
