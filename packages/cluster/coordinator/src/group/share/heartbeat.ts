/**
 * ShareGroupHeartbeat (KIP-932): the only request that a member sends to the group coordinator. The member joins with
 * epoch 0. The response has its partitions.
 *
 * Before members may read a partition, the share coordinator must have its state. So a heartbeat also finds partitions
 * that must be initialized. The next heartbeats assign them.
 */

import { pushAll } from '@ottla/base/arrays'
import {
  createShareGroupHeartbeatResponse,
  createShareGroupMemberMetadataValue,
  ErrorCode,
  type ShareGroupHeartbeatRequest,
  type ShareGroupHeartbeatResponse,
  type ShareGroupMemberMetadataValue,
} from '@ottla/protocol'
import { isBlank } from '../blank-id.ts'
import { groupByTopic, type PartitionKey, partitionKey, topicOf } from '../consumer/partitions.ts'
import { GroupError } from '../group-error.ts'
import { heartbeatReason, logRebalance, RebalanceReason } from '../rebalance-log.ts'
import { type GroupRecord, shareRecords } from '../records.ts'
import { topicsHash } from '../topics-hash.ts'
import { assignShares } from './assignor.ts'
import { scheduleSessionTimeout } from './members.ts'
import type { ShareHeartbeat, ShareScope } from './scope.ts'
import {
  assignmentRecord,
  epochRecord,
  memberRecord,
  type ShareAssignment,
  type ShareGroupRecord,
  stateRecord,
  targetEpochRecord,
  targetRecord,
} from './share-records.ts'
import { markInitializing, startOffsets } from './state-partitions.ts'
import type { StoredShareGroup } from './stored-group.ts'

/** The shorter heartbeat interval of a member that awaits partitions, so that a group starts sooner. */
const FAST_HEARTBEAT_INTERVAL_MS = 500
const NEW_MEMBER: ShareAssignment = { epoch: 0, previousEpoch: 0, partitions: new Set() }

type Members = ReadonlyMap<string, ShareGroupMemberMetadataValue>

export interface ShareReply {
  readonly response: ShareGroupHeartbeatResponse
  /** The partitions that the share coordinator must initialize in the epoch of the group, with their start offsets. */
  readonly uninitialized: ReadonlyMap<PartitionKey, number>
  readonly groupEpoch: number
}

/** Checks everything that does not depend on the group. Throws GroupError. */
export function checkHeartbeat(request: ShareGroupHeartbeatRequest): void {
  const { groupId, memberId, memberEpoch, rackId, subscribedTopicNames } = request
  const requireValid = (isValid: boolean, message: string): void => {
    if (!isValid) throw new GroupError(ErrorCode.INVALID_REQUEST, message)
  }
  requireValid(!isBlank(memberId), "MemberId can't be empty.")
  requireValid(!isBlank(groupId), "GroupId can't be empty.")
  requireValid(!isBlank(rackId), "RackId can't be empty.")
  requireValid(memberEpoch >= -1, 'MemberEpoch is invalid.')
  requireValid(
    memberEpoch !== 0 || (subscribedTopicNames?.length ?? 0) > 0,
    'SubscribedTopicNames must be set in first request.',
  )
}

/** `group` has no members if the group is new. Throws GroupError. */
export function heartbeat(
  scope: ShareScope,
  group: StoredShareGroup,
  { request, context }: ShareHeartbeat,
  now: number,
): { readonly records: readonly GroupRecord[]; readonly reply: ShareReply } {
  const { groupId, memberId } = request
  const settings = scope.config.share.settings(groupId)
  const before = findMember(group, request, scope.config.share.maxSize)
  const assigned = group.assignments.get(memberId) ?? NEW_MEMBER
  const member = updateMember(before, request, context)
  const members = new Map(group.members).set(memberId, member)
  const records: ShareGroupRecord[] = []
  if (before === null || !isSame(before, member)) records.push(memberRecord(groupId, memberId, member))

  const names = new Set([...members.values()].flatMap(({ subscribedTopicNames }) => subscribedTopicNames))
  const partitions = partitionsOf(scope, names)
  const ready = partitions.filter((partition) => group.state.initialized.has(partition))
  const hash = topicsHash(names, scope.topics)
  const hasTopicChanges = before === null || !isSameTopics(before, member)
  const isNewEpoch = hasTopicChanges || hash !== group.metadataHash || hasUnassigned(group, ready)
  const epoch = isNewEpoch ? group.epoch + 1 : group.epoch
  if (isNewEpoch) {
    records.push(epochRecord(groupId, epoch, hash))
    const change = { isNew: before === null, hasChanged: hasTopicChanges, hasNewTopics: hash !== group.metadataHash }
    const reason = heartbeatReason(change, RebalanceReason.PARTITIONS_INITIALIZED)
    logRebalance(scope.logger, { type: 'share', groupId, epoch, reason, memberId, member })
  }

  const targets = computeTargets(scope, group, { groupId, epoch, members, ready }, now)
  pushAll(records, targets.records)
  const topicIds = topicIdsOf(scope, member)
  const target = [...(targets.byMember.get(memberId) ?? [])].filter((partition) => topicIds.has(topicOf(partition)))
  let assignment = assigned
  if (assigned.epoch !== targets.epoch) {
    assignment = { epoch: targets.epoch, previousEpoch: assigned.epoch, partitions: new Set(target) }
  } else if (hasTopicChanges || !isSameSet(assigned.partitions, new Set(target))) {
    assignment = { ...assigned, partitions: new Set(target) }
  }
  if (assignment !== assigned) records.push(assignmentRecord(groupId, memberId, assignment))

  const uninitialized = partitions.filter((partition) => !group.state.initialized.has(partition))
  const isRecorded = uninitialized.every((partition) => group.state.initializing.has(partition))
  // Recorded before the share coordinator creates their state, so that deleting the group deletes that state too.
  if (!isRecorded) records.push(stateRecord(groupId, markInitializing(group.state, uninitialized), scope.topics))

  scheduleSessionTimeout(scope, groupId, memberId)
  const isWaiting = uninitialized.length > 0 || epoch > targets.epoch
  const response = createShareGroupHeartbeatResponse({
    memberId,
    memberEpoch: assignment.epoch,
    heartbeatIntervalMs: isWaiting
      ? Math.min(settings.heartbeatIntervalMs, FAST_HEARTBEAT_INTERVAL_MS)
      : settings.heartbeatIntervalMs,
  })
  // Only a full request includes the subscription.
  const isFullRequest = request.memberEpoch === 0 || request.subscribedTopicNames !== null
  if (isFullRequest || !isSameSet(assigned.partitions, assignment.partitions)) {
    response.assignment = { topicPartitions: groupByTopic(assignment.partitions), unknownTags: null }
  }
  return {
    records: shareRecords(records),
    reply: { response, uninitialized: startOffsets(group.state, uninitialized), groupEpoch: epoch },
  }
}

/** null if the member is new. */
function findMember(
  group: StoredShareGroup,
  { groupId, memberId, memberEpoch }: ShareGroupHeartbeatRequest,
  maxSize: number,
): ShareGroupMemberMetadataValue | null {
  const member = group.members.get(memberId) ?? null
  if (member === null && group.members.size >= maxSize) {
    const message = `The share group has reached its maximum capacity of ${maxSize} members.`
    throw new GroupError(ErrorCode.GROUP_MAX_SIZE_REACHED, message)
  }
  if (memberEpoch === 0) return member
  if (member === null) throw unknownMember(groupId, memberId)
  const { epoch, previousEpoch } = group.assignments.get(memberId) ?? NEW_MEMBER
  // The response with the new epoch may have been lost.
  if (memberEpoch === epoch || (memberEpoch < epoch && memberEpoch === previousEpoch)) return member
  const relation = memberEpoch > epoch ? 'greater' : 'smaller'
  throw new GroupError(
    ErrorCode.FENCED_MEMBER_EPOCH,
    `The share group member has a ${relation} member epoch (${memberEpoch}) than the one known by the group coordinator (${epoch}). The member must abandon all its partitions and rejoin.`,
  )
}

export function unknownMember(groupId: string, memberId: string): GroupError {
  return new GroupError(ErrorCode.UNKNOWN_MEMBER_ID, `Member ${memberId} is not a member of group ${groupId}.`)
}

/** Fields that are null in the request have not changed. */
function updateMember(
  before: ShareGroupMemberMetadataValue | null,
  { rackId, subscribedTopicNames }: ShareGroupHeartbeatRequest,
  { clientId, clientHost }: ShareHeartbeat['context'],
): ShareGroupMemberMetadataValue {
  return createShareGroupMemberMetadataValue({
    rackId: rackId ?? before?.rackId ?? null,
    clientId,
    clientHost,
    subscribedTopicNames:
      subscribedTopicNames === null ? (before?.subscribedTopicNames ?? []) : [...new Set(subscribedTopicNames)].sort(),
  })
}

function isSame(a: ShareGroupMemberMetadataValue, b: ShareGroupMemberMetadataValue): boolean {
  const others = ['rackId', 'clientId', 'clientHost'] as const
  return isSameTopics(a, b) && others.every((field) => a[field] === b[field])
}

function isSameTopics(a: ShareGroupMemberMetadataValue, b: ShareGroupMemberMetadataValue): boolean {
  return a.subscribedTopicNames.join() === b.subscribedTopicNames.join()
}

function partitionsOf({ topics }: ShareScope, names: ReadonlySet<string>): PartitionKey[] {
  return [...names].flatMap((name) => {
    const topicId = topics.idOf(name)
    if (topicId === null) return []
    return Array.from({ length: topics.partitionCountOf(name) ?? 0 }, (_, i) => partitionKey(topicId, i))
  })
}

function topicIdsOf({ topics }: ShareScope, { subscribedTopicNames }: ShareGroupMemberMetadataValue): Set<string> {
  return new Set(subscribedTopicNames.flatMap((name) => topics.idOf(name) ?? []))
}

/** True if partitions have been initialized since the last assignment. */
function hasUnassigned(group: StoredShareGroup, ready: readonly PartitionKey[]): boolean {
  if (group.assignmentEpoch < group.epoch) return false
  const assigned = new Set([...group.targets.values()].flatMap((partitions) => [...partitions]))
  return ready.some((partition) => !assigned.has(partition))
}

interface ChangedGroup {
  readonly groupId: string
  readonly epoch: number
  readonly members: Members
  readonly ready: readonly PartitionKey[]
}

/**
 * If the group's epoch has changed, computes new targets for all members. It does this at most once in
 * `share.assignment.interval.ms`, because many members may join at the same time.
 */
function computeTargets(
  scope: ShareScope,
  group: StoredShareGroup,
  { groupId, epoch, members, ready }: ChangedGroup,
  now: number,
): {
  readonly epoch: number
  readonly byMember: { get(memberId: string): ReadonlySet<PartitionKey> | undefined }
  readonly records: readonly ShareGroupRecord[]
} {
  const sinceAssignmentMs = now - group.assignmentTimestamp
  // The difference is negative if the clock was set back.
  const isTooEarly =
    sinceAssignmentMs >= 0 && sinceAssignmentMs < scope.config.share.settings(groupId).assignmentIntervalMs
  if (group.assignmentEpoch >= epoch || isTooEarly) {
    return { epoch: group.assignmentEpoch, byMember: group.targets, records: [] }
  }
  const byMember = assignShares(
    Array.from(members, ([memberId, member]) => ({
      memberId,
      topics: topicIdsOf(scope, member),
      owned: group.targetOf(memberId),
    })),
    ready,
  )
  const records = [...byMember]
    .filter(([memberId, partitions]) => !isSameSet(partitions, group.targets.get(memberId)))
    .map(([memberId, partitions]) => targetRecord(groupId, memberId, partitions))
  return { epoch, byMember, records: [...records, targetEpochRecord(groupId, epoch, now)] }
}

function isSameSet(a: ReadonlySet<PartitionKey>, b: ReadonlySet<PartitionKey> | undefined): boolean {
  return b !== undefined && a.size === b.size && [...a].every((partition) => b.has(partition))
}
