/**
 * Request handling shared by consumer group members of both protocols. A change of members, subscriptions or topics
 * bumps the group epoch. The assignor then computes a new target assignment, and each member reconciles toward it in
 * its own requests.
 */

import { pushAll } from '@ottla/base/arrays'
import type { ConsumerGroupMemberMetadataValue } from '@ottla/protocol'
import { heartbeatReason, logRebalance, RebalanceReason } from '../rebalance-log.ts'
import {
  assignmentRecord,
  type ConsumerRecord,
  epochRecord,
  memberRecord,
  memberTombstones,
  targetRecord,
} from './consumer-records.ts'
import { type PartitionKey, topicOf } from './partitions.ts'
import { type MemberAssignment, MemberState, reconcile, revokeUnsubscribed } from './reconcile.ts'
import { resolvePatterns } from './resolve-patterns.ts'
import type { ConsumerHeartbeat, ConsumerScope } from './scope.ts'
import type { StoredConsumerGroup } from './stored-group.ts'
import { type Members, metadataHash, type ResolvedPatterns, topicIdsOf } from './subscriptions.ts'
import { computeTarget, preferredAssignor } from './target.ts'

/** A member's stored state before the request is applied. */
export interface FoundMember {
  readonly memberId: string
  /** null if the member is new. */
  readonly metadata: ConsumerGroupMemberMetadataValue | null
  readonly assignment: MemberAssignment
  /** The id of the static member that this one replaces. */
  readonly replaces: string | null
}

export interface MemberRequest extends FoundMember {
  readonly groupId: string
  /** The member as the request describes it. */
  readonly member: ConsumerGroupMemberMetadataValue
  /** True if `member` must be written. */
  readonly hasChanged: boolean
  readonly hasTopicChanges: boolean
  /** The partitions that the member reports owning. null if unchanged since its last request. */
  readonly owned: ReadonlySet<PartitionKey> | null
  /** null for classic protocol members, whose requests do not refresh regex subscriptions. */
  readonly describable: ConsumerHeartbeat['describable'] | null
}

export interface ReconciledMember {
  readonly records: readonly ConsumerRecord[]
  readonly assignment: MemberAssignment
  /** True if the member will soon get another assignment. */
  readonly isWaiting: boolean
}

/** `group` has no members if the group is new. Throws GroupError. */
export function reconcileMember(
  scope: ConsumerScope,
  group: StoredConsumerGroup,
  request: MemberRequest,
  now: number,
): ReconciledMember {
  const { groupId, memberId, replaces, member, hasTopicChanges, owned } = request
  const records = replacementRecords(groupId, group, request)
  if (replaces !== null || request.hasChanged) records.push(memberRecord(groupId, memberId, member))

  let { epoch } = group
  let members: Members = group.members
  let patterns: ResolvedPatterns = new Map([...group.patterns].map(([pattern, { topics }]) => [pattern, topics]))
  const mustCheck = hasTopicChanges || isCheckDue(scope, group, now)
  if (mustCheck || records.length > 0) {
    const changed = new Map(group.members)
    if (replaces !== null) changed.delete(replaces)
    members = changed.set(memberId, member)
  }
  const hasNewAssignor =
    request.hasChanged && preferredAssignor(scope, members) !== preferredAssignor(scope, group.members)
  if (mustCheck || hasNewAssignor) {
    const resolved = resolvePatterns(scope, group, members, request, now)
    pushAll(records, resolved.records)
    patterns = resolved.patterns
    const hash = metadataHash(members, patterns, scope.topics)
    const hasChanged = hasTopicChanges || hasNewAssignor
    if (hasChanged || resolved.records.length > 0 || hash !== group.metadataHash) {
      epoch++
      const change = { isNew: request.metadata === null, hasChanged }
      const reason = heartbeatReason(change, RebalanceReason.TOPICS_CHANGED)
      logRebalance(scope.logger, { type: 'consumer', groupId, epoch, reason, memberId, member })
      records.push(epochRecord(groupId, epoch, hash))
    }
    if (resolved.isComplete) {
      scope.subscriptionChecks.set(group, { topicsVersion: scope.topics.version, metadataHash: hash, timestamp: now })
    }
  }

  const target = computeTarget(scope, group, { groupId, epoch, members, patterns, memberId, replaces }, now)
  pushAll(records, target.records)
  const before = request.assignment
  let assignment = before
  if (before.state !== MemberState.STABLE || before.epoch !== target.epoch || hasTopicChanges) {
    const topicIds = topicIdsOf(member, patterns, scope.topics)
    const isSubscribed = (partition: PartitionKey): boolean => topicIds.has(topicOf(partition))
    const partitions = new Set([...target.partitions].filter(isSubscribed))
    const isTaken = (partition: PartitionKey): boolean => group.hasOwner(partition)
    assignment = reconcile(before, { epoch: target.epoch, partitions }, owned, isTaken)
    assignment = revokeUnsubscribed(assignment, isSubscribed)
  }
  if (assignment !== before) records.push(assignmentRecord(groupId, memberId, assignment))
  const isWaiting = assignment.state === MemberState.UNRELEASED_PARTITIONS || epoch > target.epoch
  return { records, assignment, isWaiting }
}

function isCheckDue(scope: ConsumerScope, group: StoredConsumerGroup, now: number): boolean {
  const last = scope.subscriptionChecks.get(group)
  if (last?.topicsVersion !== scope.topics.version || last.metadataHash !== group.metadataHash) return true
  // The difference is negative if the clock was set back.
  return group.patterns.size > 0 && Math.abs(now - last.timestamp) >= scope.config.consumer.regexRefreshIntervalMs
}

/** The new process of a static member takes over the partitions of the old one. */
function replacementRecords(groupId: string, group: StoredConsumerGroup, found: FoundMember): ConsumerRecord[] {
  const { memberId, replaces, assignment } = found
  if (replaces === null) return []
  return [
    ...memberTombstones(groupId, replaces),
    targetRecord(groupId, memberId, group.targetOf(replaces)),
    assignmentRecord(groupId, memberId, assignment),
  ]
}
