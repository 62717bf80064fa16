/** LeaveGroup: members leave by themselves, or an administrator removes static members by their instance id. */
import { createLeaveGroupResponseMemberResponse, ErrorCode, type LeaveGroupResponse } from '@ottla/protocol'
import { RebalanceReason } from '../rebalance-log.ts'
import { type ClassicGroup, joinError, syncError } from './group.ts'
import { evictMember, logCause, maybeCompleteJoin, rebalanceOrComplete } from './rebalance.ts'
import { type ClassicScope, EMPTY_OUTCOME, type Outcome } from './scope.ts'

export interface LeavingMember {
  /** Empty if only the instance id is known. */
  readonly memberId: string
  readonly groupInstanceId: string | null
  /** The client's explanation (KIP-800). */
  readonly reason?: string | null
}

export type LeaveResults = LeaveGroupResponse['members']

export function leave(
  scope: ClassicScope,
  group: ClassicGroup,
  leaving: readonly LeavingMember[],
  now: number,
): { readonly outcome: Outcome; readonly results: LeaveResults } {
  const results = leaving.map((each) => leaveResult(each, removeOne(scope, group, each)))
  const anyLeft = results.some((result) => result.errorCode === ErrorCode.NONE)
  return { outcome: anyLeft ? afterLeaving(scope, group, now) : EMPTY_OUTCOME, results }
}

export function leaveResult({ memberId, groupInstanceId }: LeavingMember, errorCode: number): LeaveResults[number] {
  return createLeaveGroupResponseMemberResponse({ memberId, groupInstanceId, errorCode })
}

function afterLeaving(scope: ClassicScope, group: ClassicGroup, now: number): Outcome {
  switch (group.state) {
    case 'Stable':
    case 'CompletingRebalance':
      return rebalanceOrComplete(scope, group, now)
    case 'PreparingRebalance':
      return maybeCompleteJoin(scope, group, now)
    case 'Empty':
      return EMPTY_OUTCOME
  }
}

function removeOne(scope: ClassicScope, group: ClassicGroup, leaving: LeavingMember): number {
  const { memberId, groupInstanceId, reason = null } = leaving
  if (memberId === '') {
    const current = groupInstanceId === null ? undefined : group.staticMemberId(groupInstanceId)
    if (current === undefined) return ErrorCode.UNKNOWN_MEMBER_ID
    removeMember(scope, group, current, reason)
    return ErrorCode.NONE
  }
  if (group.pendingJoin.has(memberId)) {
    evictMember(scope, group, memberId)
    return ErrorCode.NONE
  }
  const error = group.validateMember(memberId, groupInstanceId)
  if (error === ErrorCode.NONE) removeMember(scope, group, memberId, reason)
  return error
}

function removeMember(scope: ClassicScope, group: ClassicGroup, memberId: string, clientReason: string | null): void {
  const member = group.member(memberId)
  if (member !== undefined) {
    logCause(scope, group, RebalanceReason.LEFT, member, clientReason)
    group.respondToJoin(member, joinError(ErrorCode.UNKNOWN_MEMBER_ID, ''))
    group.respondToSync(member, syncError(ErrorCode.UNKNOWN_MEMBER_ID))
  }
  evictMember(scope, group, memberId)
}
