/** Removes members that leave, that send no heartbeats, or that do not revoke their tasks in time. */
import {
  createStreamsGroupHeartbeatResponse,
  type StreamsGroupHeartbeatRequest,
  type StreamsGroupHeartbeatResponse,
} from '@ottla/protocol'
import { requireMember } from '../member-of.ts'
import { type Expiry, type Removal, removeAfter } from '../member-timers.ts'
import { logRebalance, RebalanceReason } from '../rebalance-log.ts'
import { type GroupRecord, streamsRecords } from '../records.ts'
import { LEAVE_GROUP_STATIC_MEMBER_EPOCH } from './members.ts'
import { type MemberAssignment, MemberState, NEW_MEMBER } from './reconcile.ts'
import { type StreamsScope, softStateOf } from './scope.ts'
import type { StoredStreamsGroup } from './stored-group.ts'
import { assignmentRecord, epochRecord, memberTombstones, targetEpochRecord } from './streams-records.ts'
import { NO_TASK_EPOCHS, perKind } from './tasks.ts'

/** Restarts the session timeout of a member. */
export function scheduleSessionTimeout(scope: StreamsScope, groupId: string, memberId: string): void {
  const { sessionTimeoutMs } = scope.config.streams.settings(groupId)
  const key = `streams-session/${groupId}/${memberId}`
  expireAfter(scope, { key, groupId, memberId, timeoutMs: sessionTimeoutMs, reason: RebalanceReason.SESSION_EXPIRED })
}

/** Starts the rebalance timeout if the member must revoke tasks, and cancels it otherwise. */
export function scheduleRebalanceTimeout(
  scope: StreamsScope,
  groupId: string,
  memberId: string,
  { state, epoch }: MemberAssignment,
  timeoutMs: number,
): void {
  const key = rebalanceKey(groupId, memberId)
  if (state !== MemberState.UNREVOKED_TASKS) {
    scope.timers.cancel(key)
    return
  }
  expireAfter(scope, {
    key,
    groupId,
    memberId,
    timeoutMs,
    reason: RebalanceReason.REVOCATION_EXPIRED,
    isDue: ({ assignments }) => {
      const member = assignments.get(memberId)
      return member?.epoch === epoch && member.state === MemberState.UNREVOKED_TASKS
    },
  })
}

/** Restarts the timers of all members, because the times of their last heartbeats are unknown. */
export function scheduleAllTimeouts(scope: StreamsScope, groupId: string, group: StoredStreamsGroup): void {
  for (const [memberId, { rebalanceTimeoutMs }] of group.members) {
    scheduleSessionTimeout(scope, groupId, memberId)
    const assignment = group.assignments.get(memberId)
    if (assignment !== undefined) scheduleRebalanceTimeout(scope, groupId, memberId, assignment, rebalanceTimeoutMs)
  }
}

/**
 * A member leaves. A static member may leave temporarily. Then it keeps its tasks until its session ends. Throws
 * GroupError if the member is unknown.
 */
export function leave(
  scope: StreamsScope,
  group: StoredStreamsGroup,
  { groupId, memberId, memberEpoch, instanceId, shutdownApplication }: StreamsGroupHeartbeatRequest,
): { readonly records: readonly GroupRecord[]; readonly response: StreamsGroupHeartbeatResponse } {
  requireMember(group, groupId, memberId, instanceId)
  if (shutdownApplication) softStateOf(scope, groupId).shutdownRequestedBy ??= memberId
  const response = createStreamsGroupHeartbeatResponse({ memberId, memberEpoch, status: [] })
  if (memberEpoch !== LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
    logRebalance(scope.logger, {
      type: 'streams',
      groupId,
      epoch: group.epoch + 1,
      reason: RebalanceReason.LEFT,
      memberId,
      member: group.members.get(memberId),
    })
    return { records: removeMember(scope, groupId, group, memberId), response }
  }
  const assignment = group.assignments.get(memberId) ?? NEW_MEMBER
  // The member will rejoin with epoch 0, so reset the assignment epochs of its tasks to 0.
  const assigned = perKind((kind) => new Map([...assignment.assigned[kind].keys()].map((task) => [task, 0])))
  const leftAssignment = { ...assignment, epoch: LEAVE_GROUP_STATIC_MEMBER_EPOCH, assigned, revoking: NO_TASK_EPOCHS }
  return { records: streamsRecords([assignmentRecord(groupId, memberId, leftAssignment)]), response }
}

function expireAfter(scope: StreamsScope, expiry: Expiry<StoredStreamsGroup>): void {
  const removal: Removal<StoredStreamsGroup> = {
    type: 'streams',
    find: (id) => scope.findStreamsGroup(id),
    remove: (groupId, group, memberId) => removeMember(scope, groupId, group, memberId),
  }
  removeAfter(scope, removal, expiry)
}

/** The next heartbeat of another member computes a new assignment. */
function removeMember(
  scope: StreamsScope,
  groupId: string,
  group: StoredStreamsGroup,
  memberId: string,
): GroupRecord[] {
  scope.timers.cancel(rebalanceKey(groupId, memberId))
  // A shutdown request is cleared when the last member leaves.
  const softState = softStateOf(scope, groupId)
  softState.taskOffsets.delete(memberId)
  const isLast = group.members.size === 1
  if (isLast) softState.shutdownRequestedBy = null
  const metadata = group.metadata!
  const assignmentConfigs = new Map((metadata.lastAssignmentConfigs ?? []).map(({ key, value }) => [key, value]))
  const next = { ...metadata, epoch: group.epoch + 1, assignmentConfigs }
  return streamsRecords([
    ...memberTombstones(groupId, memberId),
    epochRecord(groupId, metadata, next),
    // An empty group's assignment is trivially current. Timestamp 0 exempts the next member from the interval.
    ...(isLast ? [targetEpochRecord(groupId, next.epoch, 0)] : []),
  ])
}

function rebalanceKey(groupId: string, memberId: string): string {
  return `streams-rebalance/${groupId}/${memberId}`
}
