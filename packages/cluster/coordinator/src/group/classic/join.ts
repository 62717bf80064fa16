/** JoinGroup: decides if a member may join, with which member id, and if the group has to rebalance. */
import { ErrorCode, type JoinGroupRequest } from '@ottla/protocol'
import { NEW_MEMBER_JOIN_TIMEOUT_MS } from '../config.ts'
import type { GroupRequestContext } from '../context.ts'
import { RebalanceReason } from '../rebalance-log.ts'
import { classicGroupRecord } from '../records.ts'
import { type ClassicGroup, joinError } from './group.ts'
import { ClassicMember, EMPTY_BYTES, type JoinReply, type MemberProtocol } from './member.ts'
import { generateMemberId } from './member-id.ts'
import {
  logCause,
  maybeCompleteJoin,
  prepareRebalance,
  rebalanceOrComplete,
  renewSession,
  scheduleExpiry,
} from './rebalance.ts'
import { type ClassicScope, EMPTY_OUTCOME, type Outcome } from './scope.ts'

/** Since this version, a new dynamic member first gets a member id and must join again with it (KIP-394). */
export const FIRST_VERSION_THAT_REQUIRES_MEMBER_ID = 4
/** Since this version, a static leader that comes back can be told to skip the assignment (KIP-814). */
const FIRST_VERSION_WITH_SKIP_ASSIGNMENT = 9

/**
 * A request, independent of its version. Protocols are copied, because the group lives longer than the request's
 * buffer.
 */
export interface JoinOperation {
  readonly memberId: string
  readonly groupInstanceId: string | null
  readonly protocolType: string
  readonly protocols: readonly MemberProtocol[]
  readonly sessionTimeoutMs: number
  readonly rebalanceTimeoutMs: number
  /** The client's explanation (KIP-800). */
  readonly reason: string | null
  readonly context: GroupRequestContext
  readonly reply: JoinReply
}

export function joinOperation(
  request: JoinGroupRequest,
  context: GroupRequestContext,
  reply: JoinReply,
): JoinOperation {
  return {
    memberId: request.memberId,
    groupInstanceId: request.groupInstanceId,
    protocolType: request.protocolType,
    protocols: request.protocols.map(({ name, metadata }) => ({ name, metadata: Buffer.from(metadata) })),
    sessionTimeoutMs: request.sessionTimeoutMs,
    // Version 0 has no rebalance timeout. Its clients rejoin within the session timeout.
    rebalanceTimeoutMs: context.apiVersion === 0 ? request.sessionTimeoutMs : request.rebalanceTimeoutMs,
    reason: request.reason,
    context,
    reply,
  }
}

export function join(scope: ClassicScope, group: ClassicGroup, operation: JoinOperation, now: number): Outcome {
  const { memberId, protocolType, protocols, reply } = operation
  if (!canAcceptMember(scope, group, memberId)) {
    const member = group.member(memberId)
    if (member !== undefined) group.respondToJoin(member, joinError(ErrorCode.GROUP_MAX_SIZE_REACHED, ''))
    group.remove(memberId)
    reply(joinError(ErrorCode.GROUP_MAX_SIZE_REACHED, ''))
    return maybeCompleteJoin(scope, group, now)
  }
  if (!group.supportsProtocols(protocolType, protocols)) {
    reply(joinError(ErrorCode.INCONSISTENT_GROUP_PROTOCOL, memberId))
    return EMPTY_OUTCOME
  }
  return memberId === '' ? joinNewMember(scope, group, operation, now) : rejoin(scope, group, operation, now)
}

/**
 * `group.max.size` rejects only new members. During a rebalance, only members that have rejoined count toward it, so
 * after the limit is lowered, the last members to rejoin are rejected.
 */
function canAcceptMember(scope: ClassicScope, group: ClassicGroup, memberId: string): boolean {
  const member = group.member(memberId)
  switch (group.state) {
    case 'Empty':
      return true
    case 'PreparingRebalance':
      return (member !== undefined && member.awaitingJoin !== null) || group.awaitingJoinCount < scope.config.maxSize
    case 'CompletingRebalance':
    case 'Stable':
      return member !== undefined || group.size < scope.config.maxSize
  }
}

function joinNewMember(scope: ClassicScope, group: ClassicGroup, operation: JoinOperation, now: number): Outcome {
  const { groupInstanceId, context } = operation
  const memberId = generateMemberId(groupInstanceId ?? context.clientId, scope.random)
  if (groupInstanceId !== null) {
    const existing = group.staticMemberId(groupInstanceId)
    if (existing === undefined) return admit(scope, group, operation, memberId, now)
    return replaceStaticMember(scope, group, operation, existing, memberId, now)
  }
  if (context.apiVersion < FIRST_VERSION_THAT_REQUIRES_MEMBER_ID) return admit(scope, group, operation, memberId, now)
  group.pendingJoin.add(memberId)
  scheduleExpiry(scope, group, memberId, operation.sessionTimeoutMs)
  operation.reply(joinError(ErrorCode.MEMBER_ID_REQUIRED, memberId))
  return EMPTY_OUTCOME
}

function rejoin(scope: ClassicScope, group: ClassicGroup, operation: JoinOperation, now: number): Outcome {
  const { memberId, groupInstanceId, protocols, reply } = operation
  // A pending member id belongs to a dynamic member. A request with an instance id cannot own it.
  if (groupInstanceId === null && group.pendingJoin.has(memberId)) return admit(scope, group, operation, memberId, now)
  const error = group.validateMember(memberId, groupInstanceId)
  const member = group.member(memberId)
  if (error !== ErrorCode.NONE || member === undefined) {
    reply({ ...joinError(error, memberId), protocolName: null })
    return EMPTY_OUTCOME
  }
  switch (group.state) {
    case 'PreparingRebalance':
      return updateAndRebalance(scope, group, member, operation, now)
    case 'CompletingRebalance':
      // The metadata is unchanged. Most likely the first response was lost, so send it again.
      if (!member.matchesProtocols(protocols)) return updateAndRebalance(scope, group, member, operation, now)
      reply(group.joinResponseFor(member))
      return EMPTY_OUTCOME
    case 'Stable':
      // A leader that joins again always causes a rebalance: it may know about changes that are not in the metadata of
      // any member.
      if (group.isLeader(memberId) || !member.matchesProtocols(protocols)) {
        return updateAndRebalance(scope, group, member, operation, now)
      }
      reply(group.joinResponseFor(member))
      return EMPTY_OUTCOME
    case 'Empty':
      // The group has no members, so the member id cannot be valid.
      reply(joinError(ErrorCode.UNKNOWN_MEMBER_ID, memberId))
      return EMPTY_OUTCOME
  }
}

function admit(
  scope: ClassicScope,
  group: ClassicGroup,
  operation: JoinOperation,
  memberId: string,
  now: number,
): Outcome {
  const { context } = operation
  const member = new ClassicMember({
    memberId,
    groupInstanceId: operation.groupInstanceId,
    clientId: context.clientId,
    clientHost: context.clientHost,
    protocolType: operation.protocolType,
    rebalanceTimeoutMs: operation.rebalanceTimeoutMs,
    sessionTimeoutMs: operation.sessionTimeoutMs,
    protocols: operation.protocols,
    assignment: EMPTY_BYTES,
  })
  member.isNew = true
  if (group.state === 'PreparingRebalance' && group.previousState === 'Empty') group.newMemberAdded = true
  group.add(member, operation.reply)
  logCause(scope, group, RebalanceReason.JOINED, member, operation.reason)
  // The client may not know its new member id yet, so it cannot send heartbeats. If it gave up, it joins again with
  // another id. So the waiting join needs its own time limit.
  renewSession(scope, group, member, NEW_MEMBER_JOIN_TIMEOUT_MS)
  return rebalanceOrComplete(scope, group, now)
}

function updateAndRebalance(
  scope: ClassicScope,
  group: ClassicGroup,
  member: ClassicMember,
  operation: JoinOperation,
  now: number,
): Outcome {
  const { protocols, rebalanceTimeoutMs, sessionTimeoutMs, reply } = operation
  // Every member rejoins during a rebalance, but only the one that starts it is a cause.
  if (group.canRebalance) {
    const reason = member.matchesProtocols(protocols) ? RebalanceReason.REJOINED : RebalanceReason.MEMBER_CHANGED
    logCause(scope, group, reason, member, operation.reason)
  }
  group.update(member, protocols, rebalanceTimeoutMs, sessionTimeoutMs, reply)
  return rebalanceOrComplete(scope, group, now)
}

/**
 * A static member came back without its member id. If the group is Stable and its protocol stays the same, the member
 * gets its old assignment, and the other members notice nothing. The new id is committed before the client gets it.
 */
function replaceStaticMember(
  scope: ClassicScope,
  group: ClassicGroup,
  operation: JoinOperation,
  oldMemberId: string,
  newMemberId: string,
  now: number,
): Outcome {
  const instanceId = operation.groupInstanceId!
  const oldMember = group.member(oldMemberId)!
  const leaderBefore = group.leaderId
  const member = group.replaceStatic(instanceId, oldMemberId, newMemberId)
  renewSession(scope, group, member)
  const { protocols, rebalanceTimeoutMs, sessionTimeoutMs, reply } = operation
  group.update(member, protocols, rebalanceTimeoutMs, sessionTimeoutMs, reply)
  switch (group.state) {
    case 'PreparingRebalance':
      return maybeCompleteJoin(scope, group, now)
    case 'CompletingRebalance':
      // The leader may be working on the assignment right now. It only knows the old member id, so this member would
      // get nothing.
      logCause(scope, group, RebalanceReason.REPLACED, member, operation.reason)
      return prepareRebalance(scope, group, now)
    case 'Stable':
      break
    case 'Empty':
      return EMPTY_OUTCOME
  }
  if (group.selectProtocol() !== group.protocolName) {
    logCause(scope, group, RebalanceReason.REPLACED, member, operation.reason)
    return rebalanceOrComplete(scope, group, now)
  }
  const assignments = new Map([...group.members].map((each) => [each.memberId, each.assignment]))
  const { generation } = group
  return {
    records: [classicGroupRecord(group, assignments)],
    settled: (errorCode) => {
      // In the meantime the member may have been replaced again, removed, or included in a rebalance, which will
      // respond to it.
      if (group.member(newMemberId) !== member || group.state !== 'Stable' || group.generation !== generation) return
      if (errorCode !== ErrorCode.NONE) {
        const pendingReply = member.awaitingJoin
        group.update(member, oldMember.protocols, oldMember.rebalanceTimeoutMs, oldMember.sessionTimeoutMs, null)
        const old = group.replaceStatic(instanceId, newMemberId, oldMemberId)
        renewSession(scope, group, old)
        pendingReply?.(joinError(errorCode, ''))
        return
      }
      const response = group.joinResponseFor(member)
      if (operation.context.apiVersion >= FIRST_VERSION_WITH_SKIP_ASSIGNMENT) {
        response.skipAssignment = group.isLeader(newMemberId)
      } else {
        // An old client that learns that it is the leader would send a new assignment, which a Stable group refuses. So
        // the response contains its old id as the leader, and the client acts as a follower.
        response.leader = leaderBefore ?? ''
        response.members = []
      }
      // Restart the session, which was not enforced while the JoinGroup was pending.
      if (group.respondToJoin(member, response)) renewSession(scope, group, member)
    },
  }
}
