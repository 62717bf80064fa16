/** SyncGroup: the leader sends the assignment. When it is committed, every member gets its part. */
import { ErrorCode, type SyncGroupRequest } from '@ottla/protocol'
import { RebalanceReason } from '../rebalance-log.ts'
import { classicGroupRecord } from '../records.ts'
import { type ClassicGroup, syncError } from './group.ts'
import { EMPTY_BYTES, type SyncReply } from './member.ts'
import { logCause, rebalanceOrComplete, renewSession, resetAssignments, syncReceived } from './rebalance.ts'
import { type ClassicScope, EMPTY_OUTCOME, type Outcome } from './scope.ts'

export function sync(scope: ClassicScope, group: ClassicGroup, request: SyncGroupRequest, reply: SyncReply): Outcome {
  const error = validate(group, request)
  const member = group.member(request.memberId)
  if (error !== ErrorCode.NONE || member === undefined) {
    reply(syncError(error))
    return EMPTY_OUTCOME
  }
  syncReceived(scope, group, member.memberId)
  if (group.state === 'Stable') {
    reply(group.syncResponseFor(member))
    return EMPTY_OUTCOME
  }
  // A retried SyncGroup supersedes the pending one.
  group.respondToSync(member, syncError(ErrorCode.REBALANCE_IN_PROGRESS))
  member.awaitingSync = reply
  // Store one assignment per generation. Otherwise the next coordinator would load one that members never received.
  const isFirst = group.storingGeneration !== group.generation
  return group.isLeader(member.memberId) && isFirst ? storeAssignment(scope, group, request) : EMPTY_OUTCOME
}

function validate(group: ClassicGroup, request: SyncGroupRequest): number {
  if (group.state === 'Empty') return ErrorCode.UNKNOWN_MEMBER_ID
  const error = group.validateMember(request.memberId, request.groupInstanceId)
  if (error !== ErrorCode.NONE) return error
  if (request.generationId !== group.generation) return ErrorCode.ILLEGAL_GENERATION
  if (differs(request.protocolType, group.protocolType) || differs(request.protocolName, group.protocolName)) {
    return ErrorCode.INCONSISTENT_GROUP_PROTOCOL
  }
  return group.state === 'PreparingRebalance' ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE
}

function differs(requested: string | null, actual: string | null): boolean {
  return requested !== null && actual !== null && requested !== actual
}

function storeAssignment(scope: ClassicScope, group: ClassicGroup, request: SyncGroupRequest): Outcome {
  // Copy the bytes: the record and the members live longer than the request's buffer.
  const assignments = new Map(
    request.assignments.map(({ memberId, assignment }) => [memberId, Buffer.from(assignment)]),
  )
  const { generation } = group
  group.storingGeneration = generation
  return {
    records: [classicGroupRecord(group, assignments)],
    settled: (errorCode, now) => {
      if (group.storingGeneration === generation) group.storingGeneration = -1
      // While the record was being committed, a member may have joined or left. Then this assignment is invalid, and
      // the waiting SyncGroups have already failed.
      if (group.state !== 'CompletingRebalance' || group.generation !== generation) return
      if (errorCode === ErrorCode.NONE) {
        becomeStable(scope, group, assignments, now)
        return
      }
      resetAssignments(scope, group, errorCode)
      logCause(scope, group, RebalanceReason.WRITE_FAILED)
      const { records } = rebalanceOrComplete(scope, group, now)
      // No member has rejoined yet, so the rebalance cannot be complete and writes nothing.
      if (records.length > 0) {
        throw new Error('internal error: the rebalance after a failed assignment unexpectedly produced records')
      }
    },
  }
}

function becomeStable(
  scope: ClassicScope,
  group: ClassicGroup,
  assignments: ReadonlyMap<string, Buffer>,
  now: number,
): void {
  group.transitionTo('Stable', now)
  scope.logger.log('info', 'group is stable', { group: group.groupId, epoch: group.generation, members: group.size })
  scope.observer.rebalanceCompleted(group.groupId, group.generation, group.size)
  for (const member of group.members) {
    member.assignment = assignments.get(member.memberId) ?? EMPTY_BYTES
    // Restart the session, which was not enforced while the SyncGroup was pending.
    if (group.respondToSync(member, group.syncResponseFor(member))) renewSession(scope, group, member)
  }
}
