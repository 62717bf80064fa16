/**
 * Drives a classic group from one generation to the next. JoinGroup requests are delayed until all members have joined
 * or the rebalance times out, and then complete together. SyncGroup requests are delayed until the leader's assignment
 * is committed.
 *
 * Three kinds of timers exist only in memory, and restart when the coordinator moves:
 * - join: ends the join phase after the rebalance timeout, or after the initial delay of an empty group
 * - sync: removes members that joined a generation but never sent SyncGroup
 * - session: one per member, which removes it if it stops sending requests
 */
import { assert } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import type { Decision } from '@ottla/state-machine'
import { logRebalance, RebalanceReason } from '../rebalance-log.ts'
import { classicGroupRecord, type GroupRecord } from '../records.ts'
import { type ClassicGroup, joinError, syncError } from './group.ts'
import { type ClassicMember, EMPTY_BYTES } from './member.ts'
import { type ClassicScope, EMPTY_OUTCOME, type Outcome } from './scope.ts'

/** Logs an event that starts a rebalance, or that changes the members during one. */
export function logCause(
  scope: ClassicScope,
  { groupId, generation }: ClassicGroup,
  reason: RebalanceReason,
  member?: ClassicMember,
  clientReason?: string | null,
): void {
  const cause = { reason, memberId: member?.memberId, member, clientReason }
  logRebalance(scope.logger, { type: 'classic', groupId, epoch: generation + 1, ...cause })
}

/** Starts a rebalance if the state allows it. If one is already running, checks if it is complete. */
export function rebalanceOrComplete(scope: ClassicScope, group: ClassicGroup, now: number): Outcome {
  return group.canRebalance ? prepareRebalance(scope, group, now) : maybeCompleteJoin(scope, group, now)
}

export function prepareRebalance(scope: ClassicScope, group: ClassicGroup, now: number): Outcome {
  // Members that wait for the assignment of this generation will not get it.
  if (group.state === 'CompletingRebalance') resetAssignments(scope, group, ErrorCode.REBALANCE_IN_PROGRESS)
  group.pendingSync.clear()
  scope.timers.cancel(syncTimerKey(group))
  const isInitial = group.state === 'Empty'
  group.transitionTo('PreparingRebalance', now)
  if (isInitial) {
    const delayMs = scope.config.initialRebalanceDelayMs
    scheduleInitialJoin(scope, group, delayMs, Math.max(group.rebalanceTimeoutMs - delayMs, 0))
    return EMPTY_OUTCOME
  }
  if (group.hasAllJoined) return completeJoin(scope, group, now)
  scheduleJoinTimeout(scope, group)
  return EMPTY_OUTCOME
}

/**
 * Completes the join phase if all members have joined. The first rebalance of a group always waits for its initial
 * delay.
 */
export function maybeCompleteJoin(scope: ClassicScope, group: ClassicGroup, now: number): Outcome {
  if (group.state !== 'PreparingRebalance' || group.previousState === 'Empty' || !group.hasAllJoined) {
    return EMPTY_OUTCOME
  }
  return completeJoin(scope, group, now)
}

/**
 * Completes the join phase with the members that have joined. Missing static members stay in the group until their
 * session ends. If there are no members, the group is Empty, and a record is written. Otherwise the record is written
 * with the leader's assignment.
 */
export function completeJoin(scope: ClassicScope, group: ClassicGroup, now: number): Outcome {
  scope.timers.cancel(joinTimerKey(group))
  for (const member of group.members) {
    if (member.awaitingJoin !== null || member.isStatic) continue
    logCause(scope, group, RebalanceReason.JOIN_EXPIRED, member)
    evictMember(scope, group, member.memberId)
  }
  if (group.size > 0 && !group.electLeader()) {
    // Only static members are left, and none has rejoined. Wait again until they rejoin or their sessions end.
    scheduleJoinTimeout(scope, group)
    return EMPTY_OUTCOME
  }
  group.nextGeneration(now)
  if (group.size === 0) return { records: [classicGroupRecord(group, new Map())], settled: null }
  for (const member of group.members) {
    group.respondToJoin(member, group.joinResponseFor(member))
    renewSession(scope, group, member)
    member.isNew = false
    group.pendingSync.add(member.memberId)
  }
  scheduleSyncTimeout(scope, group)
  return EMPTY_OUTCOME
}

/** Clears all assignments and fails the pending SyncGroup requests. */
export function resetAssignments(scope: ClassicScope, group: ClassicGroup, errorCode: number): void {
  for (const member of group.members) {
    member.assignment = EMPTY_BYTES
    if (group.respondToSync(member, syncError(errorCode))) renewSession(scope, group, member)
  }
}

/** Restarts a member's session timeout. */
export function renewSession(
  scope: ClassicScope,
  group: ClassicGroup,
  member: ClassicMember,
  timeoutMs: number = member.sessionTimeoutMs,
): void {
  scheduleExpiry(scope, group, member.memberId, timeoutMs)
}

/** Schedules the session expiry of a member or a pending member id. */
export function scheduleExpiry(scope: ClassicScope, group: ClassicGroup, memberId: string, timeoutMs: number): void {
  const { groupId } = group
  scope.timers.schedule(sessionTimerKey(group, memberId), timeoutMs, (now) => {
    const current = scope.find(groupId)
    return current === null ? timerDecision(EMPTY_OUTCOME) : timerDecision(expireMember(scope, current, memberId, now))
  })
}

export function cancelExpiry(scope: ClassicScope, group: ClassicGroup, memberId: string): void {
  scope.timers.cancel(sessionTimerKey(group, memberId))
}

/** Removes a member or a pending member id, and its timer. Complete its pending requests first. */
export function evictMember(scope: ClassicScope, group: ClassicGroup, memberId: string): void {
  group.remove(memberId)
  cancelExpiry(scope, group, memberId)
}

/** Records that the member sent a SyncGroup. After the last one, the sync timer is cancelled. */
export function syncReceived(scope: ClassicScope, group: ClassicGroup, memberId: string): void {
  group.pendingSync.delete(memberId)
  if (group.pendingSync.size === 0) scope.timers.cancel(syncTimerKey(group))
}

/** Cancels every timer of a group that is removed. */
export function cancelTimers(scope: ClassicScope, group: ClassicGroup): void {
  scope.timers.cancel(joinTimerKey(group))
  scope.timers.cancel(syncTimerKey(group))
  for (const memberId of group.pendingJoin) cancelExpiry(scope, group, memberId)
  for (const member of group.members) cancelExpiry(scope, group, member.memberId)
}

function expireMember(scope: ClassicScope, group: ClassicGroup, memberId: string, now: number): Outcome {
  if (group.pendingJoin.has(memberId)) {
    group.remove(memberId)
    return group.state === 'PreparingRebalance' && group.hasAllJoined ? completeJoin(scope, group, now) : EMPTY_OUTCOME
  }
  const member = group.member(memberId)
  if (member === undefined || member.hasSatisfiedHeartbeat) return EMPTY_OUTCOME
  logCause(scope, group, RebalanceReason.SESSION_EXPIRED, member)
  // A new member may have a waiting join here. If its client is still alive, it joins again.
  group.respondToJoin(member, joinError(ErrorCode.UNKNOWN_MEMBER_ID, ''))
  group.remove(memberId)
  if (group.state === 'Stable' || group.state === 'CompletingRebalance') return rebalanceOrComplete(scope, group, now)
  return group.state === 'PreparingRebalance' && group.hasAllJoined ? completeJoin(scope, group, now) : EMPTY_OUTCOME
}

function scheduleJoinTimeout(scope: ClassicScope, group: ClassicGroup): void {
  const { groupId } = group
  scope.timers.schedule(joinTimerKey(group), group.rebalanceTimeoutMs, (now) => {
    const current = scope.find(groupId)
    if (current === null || current.state !== 'PreparingRebalance') return timerDecision(EMPTY_OUTCOME)
    return timerDecision(completeJoin(scope, current, now))
  })
}

/** Each new member extends the wait by another delay, up to the rebalance timeout. */
function scheduleInitialJoin(scope: ClassicScope, group: ClassicGroup, delayMs: number, remainingMs: number): void {
  const { groupId } = group
  scope.timers.schedule(joinTimerKey(group), delayMs, (now) => {
    const current = scope.find(groupId)
    if (current === null || current.state !== 'PreparingRebalance') return timerDecision(EMPTY_OUTCOME)
    if (!current.newMemberAdded || remainingMs === 0) return timerDecision(completeJoin(scope, current, now))
    current.newMemberAdded = false
    const nextDelayMs = Math.min(scope.config.initialRebalanceDelayMs, remainingMs)
    scheduleInitialJoin(scope, current, nextDelayMs, Math.max(remainingMs - delayMs, 0))
    return timerDecision(EMPTY_OUTCOME)
  })
}

function scheduleSyncTimeout(scope: ClassicScope, group: ClassicGroup): void {
  const { groupId, generation } = group
  scope.timers.schedule(syncTimerKey(group), group.rebalanceTimeoutMs, (now) => {
    const current = scope.find(groupId)
    if (current === null || current.generation !== generation) return timerDecision(EMPTY_OUTCOME)
    if (current.state !== 'CompletingRebalance' && current.state !== 'Stable') return timerDecision(EMPTY_OUTCOME)
    if (current.pendingSync.size === 0) return timerDecision(EMPTY_OUTCOME)
    for (const memberId of current.pendingSync) {
      logCause(scope, current, RebalanceReason.SYNC_EXPIRED, current.member(memberId))
      evictMember(scope, current, memberId)
    }
    return timerDecision(prepareRebalance(scope, current, now))
  })
}

/** Timers may only write records. They have no client that waits for the result. */
function timerDecision(outcome: Outcome): Decision<GroupRecord, void> {
  assert(outcome.settled === null, 'a timer waits for no commit')
  return { records: outcome.records, reply: undefined }
}

// Different groups or members could get the same key only with very unusual ids. Then one timer is lost, but never a
// wrong member removed, because every timer looks up its group and member again.
function joinTimerKey(group: ClassicGroup): string {
  return `join\0${group.groupId}`
}

function syncTimerKey(group: ClassicGroup): string {
  return `sync\0${group.groupId}`
}

function sessionTimerKey(group: ClassicGroup, memberId: string): string {
  return `session\0${group.groupId.length}\0${group.groupId}\0${memberId}`
}
