/** Removes members that leave, that send no heartbeats, or that do not follow a rebalance in time. */
import type { ConsumerGroupMemberMetadataValue } from '@ottla/protocol'
import { type Expiry, type Removal, removeAfter } from '../member-timers.ts'
import { RebalanceReason } from '../rebalance-log.ts'
import { consumerRecords, type GroupRecord } from '../records.ts'
import { epochRecord, memberTombstones, patternTombstone, targetEpochRecord } from './consumer-records.ts'
import { downgrade } from './downgrade.ts'
import { type MemberAssignment, MemberState, NEW_MEMBER } from './reconcile.ts'
import type { ConsumerScope } from './scope.ts'
import type { StoredConsumerGroup } from './stored-group.ts'
import { isClassic, metadataHash } from './subscriptions.ts'

/** Restarts the session timeout of a member. */
export function scheduleSessionTimeout(
  scope: ConsumerScope,
  groupId: string,
  memberId: string,
  { classicMemberMetadata }: ConsumerGroupMemberMetadataValue,
): void {
  const timeoutMs = classicMemberMetadata?.sessionTimeoutMs ?? scope.config.consumer.settings(groupId).sessionTimeoutMs
  expireAfter(scope, {
    groupId,
    memberId,
    key: sessionKey(groupId, memberId),
    timeoutMs,
    reason: RebalanceReason.SESSION_EXPIRED,
  })
}

/** Starts the rebalance timeout if the member must revoke partitions, and cancels it otherwise. */
export function scheduleRebalanceTimeout(
  scope: ConsumerScope,
  groupId: string,
  memberId: string,
  { state, epoch }: MemberAssignment,
  timeoutMs: number,
): void {
  const key = rebalanceKey(groupId, memberId)
  if (state !== MemberState.UNREVOKED_PARTITIONS) {
    scope.timers.cancel(key)
    return
  }
  expireAfter(scope, {
    groupId,
    memberId,
    key,
    timeoutMs,
    reason: RebalanceReason.REVOCATION_EXPIRED,
    isDue: ({ assignments }) => {
      const member = assignments.get(memberId) ?? NEW_MEMBER
      return member.epoch === epoch && member.state === MemberState.UNREVOKED_PARTITIONS
    },
  })
}

/**
 * A member with the classic protocol must send its next JoinGroup or SyncGroup within the rebalance timeout. If the
 * timeout is already running, it does not start again, unless `restart` is set.
 */
export function scheduleJoinSyncTimeout(
  scope: ConsumerScope,
  groupId: string,
  memberId: string,
  timeoutMs: number,
  restart: boolean,
): void {
  const key = joinSyncKey(groupId, memberId)
  if (scope.joinSyncTimers.has(key) && !restart) return
  scope.joinSyncTimers.add(key)
  expireAfter(scope, {
    groupId,
    memberId,
    key,
    timeoutMs,
    reason: RebalanceReason.JOIN_EXPIRED,
  })
}

/** Call this when the member's SyncGroup completes its rebalance. */
export function cancelJoinSyncTimeout(scope: ConsumerScope, groupId: string, memberId: string): void {
  const key = joinSyncKey(groupId, memberId)
  scope.joinSyncTimers.delete(key)
  scope.timers.cancel(key)
}

/**
 * Returns the records that remove members. The next request of another member computes a new assignment. If only
 * members with the classic protocol are left, the group becomes a classic group.
 */
export function removeMembers(
  scope: ConsumerScope,
  groupId: string,
  group: StoredConsumerGroup,
  memberIds: readonly string[],
  now: number,
): GroupRecord[] {
  if (memberIds.length === 0) return []
  for (const memberId of memberIds) cancelRebalanceTimers(scope, groupId, memberId)
  const members = new Map(group.members)
  for (const memberId of memberIds) members.delete(memberId)
  const classic = downgrade(scope, groupId, group, members, now)
  if (classic !== null) {
    for (const memberId of members.keys()) cancelRebalanceTimers(scope, groupId, memberId)
    return classic.records
  }
  const used = new Set([...members.values()].map(({ subscribedTopicRegex }) => subscribedTopicRegex))
  const unused = [...group.patterns.keys()].filter((pattern) => !used.has(pattern))
  const patterns = new Map([...group.patterns].map(([pattern, { topics }]) => [pattern, topics]))
  return consumerRecords([
    ...memberIds.flatMap((memberId) => memberTombstones(groupId, memberId)),
    ...unused.map((pattern) => patternTombstone(groupId, pattern)),
    epochRecord(groupId, group.epoch + 1, metadataHash(members, patterns, scope.topics)),
    // An empty group's assignment is trivially current. Timestamp 0 exempts the next member from the interval.
    ...(members.size === 0 ? [targetEpochRecord(groupId, group.epoch + 1, 0)] : []),
  ])
}

/** Restarts the timers of all members, because the times of their last heartbeats are unknown. */
export function scheduleAllTimeouts(scope: ConsumerScope, groupId: string, group: StoredConsumerGroup): void {
  for (const [memberId, member] of group.members) {
    scheduleSessionTimeout(scope, groupId, memberId, member)
    const assignment = group.assignments.get(memberId)
    if (assignment === undefined || isClassic(member)) continue
    scheduleRebalanceTimeout(scope, groupId, memberId, assignment, member.rebalanceTimeoutMs)
  }
}

export function cancelRebalanceTimers(scope: ConsumerScope, groupId: string, memberId: string): void {
  scope.timers.cancel(rebalanceKey(groupId, memberId))
  cancelJoinSyncTimeout(scope, groupId, memberId)
}

function expireAfter(scope: ConsumerScope, expiry: Expiry<StoredConsumerGroup>): void {
  const removal: Removal<StoredConsumerGroup> = {
    type: 'consumer',
    find: (id) => scope.findConsumerGroup(id),
    remove: (groupId, group, memberId, now) => removeMembers(scope, groupId, group, [memberId], now),
  }
  removeAfter(scope, removal, expiry)
}

function sessionKey(groupId: string, memberId: string): string {
  return `consumer-session/${groupId}/${memberId}`
}

function rebalanceKey(groupId: string, memberId: string): string {
  return `consumer-rebalance/${groupId}/${memberId}`
}

function joinSyncKey(groupId: string, memberId: string): string {
  return `consumer-step/${groupId}/${memberId}`
}
