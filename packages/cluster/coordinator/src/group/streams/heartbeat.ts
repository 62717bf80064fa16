/**
 * StreamsGroupHeartbeat (KIP-1071): the only request that a member needs. The member joins with epoch 0 and describes
 * the topology of its application. Later it confirms that it revoked tasks. The response has the tasks of the member,
 * or the reason why the application cannot run yet.
 */

import { pushAll } from '@ottla/base/arrays'
import type { StreamsGroupHeartbeatResponse, StreamsGroupTopologyValueTopicInfo } from '@ottla/protocol'
import { heartbeatReason, logRebalance, RebalanceReason } from '../rebalance-log.ts'
import { scheduleRebalanceTimeout, scheduleSessionTimeout } from './expiry.ts'
import { checkTasks, configureCached, resolveTopology } from './member-topology.ts'
import { type FoundMember, findMember, isSameForTasks, isSameMember, ownedTasks, updatedMember } from './members.ts'
import { reconcile } from './reconcile.ts'
import { buildResponse } from './response.ts'
import { type StreamsHeartbeat, type StreamsScope, softStateOf } from './scope.ts'
import type { StoredStreamsGroup } from './stored-group.ts'
import {
  assignmentRecord,
  epochRecord,
  memberRecord,
  memberTombstones,
  type StreamsRecord,
  targetRecord,
  topologyRecord,
} from './streams-records.ts'
import { assignmentConfigs, computeTarget, createTaskConflictCheck } from './target.ts'
import { taskOffsets } from './tasks.ts'

export interface StreamsReply {
  readonly response: StreamsGroupHeartbeatResponse
  /** Internal topics of the application that the broker must create. */
  readonly missingTopics: readonly StreamsGroupTopologyValueTopicInfo[]
}

/** `group` has no members if the group is new. Throws GroupError. */
export function heartbeat(
  scope: StreamsScope,
  group: StoredStreamsGroup,
  call: StreamsHeartbeat,
  now: number,
): { readonly records: readonly StreamsRecord[]; readonly reply: StreamsReply } {
  const { request, context } = call
  const { groupId, memberId } = request
  const settings = scope.config.streams.settings(groupId)
  const owned = ownedTasks(request)
  const found = findMember(group, request, owned, scope.config.streams.maxSize)
  const { metadata, assignment: before, replaces } = found
  const topology = resolveTopology(group, request)
  const member = updatedMember(metadata, request, context)
  const softState = softStateOf(scope, groupId)
  const configured = configureCached(scope, softState, topology)
  if (owned !== null) checkTasks(owned, configured)
  if (request.taskOffsets !== null) softState.taskOffsets.set(memberId, taskOffsets(request.taskOffsets))
  if (request.shutdownApplication) softState.shutdownRequestedBy ??= memberId

  const records = replacementRecords(group, groupId, memberId, found)
  const hasChanged = metadata === null || !isSameMember(metadata, member)
  if (hasChanged || replaces !== null) records.push(memberRecord(groupId, memberId, member))
  if (topology !== group.topology) records.push(topologyRecord(groupId, topology))
  const { metadataHash, problem } = configured
  const next = {
    epoch: group.epoch + 1,
    metadataHash,
    validatedTopologyEpoch: problem === null ? topology.epoch : -1,
    assignmentConfigs: assignmentConfigs(settings),
  }
  const affectsAssignment =
    hasChanged && (metadata === null || member.instanceId === null || !isSameForTasks(metadata, member))
  const isNewEpoch = affectsAssignment || hasTopicChanges(group, next) || hasNewConfigs(group, next.assignmentConfigs)
  if (isNewEpoch) {
    records.push(epochRecord(groupId, group.metadata, next))
    const change = {
      isNew: metadata === null,
      hasChanged: affectsAssignment,
      hasNewTopics: hasTopicChanges(group, next),
    }
    const reason = heartbeatReason(change, RebalanceReason.CONFIG_CHANGED)
    logRebalance(scope.logger, { type: 'streams', groupId, epoch: next.epoch, reason, memberId, member })
  }

  if (group.members.size === 0) softState.delayedUntil = now + settings.initialRebalanceDelayMs
  const epoch = isNewEpoch ? next.epoch : group.epoch
  const target = computeTarget(scope, group, { groupId, epoch, memberId, replaces, member, configured }, now)
  pushAll(records, target.records)
  const assignment = reconcile(
    before,
    target,
    owned,
    createTaskConflictCheck(group, replaces ?? memberId, member.processId),
  )
  if (assignment !== before) {
    records.push(assignmentRecord(groupId, memberId, assignment))
    scheduleRebalanceTimeout(scope, groupId, memberId, assignment, member.rebalanceTimeoutMs)
  }
  scheduleSessionTimeout(scope, groupId, memberId)
  const response = buildResponse(scope, group, call, { found, member, owned, assignment, topology, configured, target })
  return { records, reply: { response, missingTopics: configured.missing } }
}

/** The new client of a static member takes over the tasks of the old one. */
function replacementRecords(
  group: StoredStreamsGroup,
  groupId: string,
  memberId: string,
  { replaces, assignment }: FoundMember,
): StreamsRecord[] {
  if (replaces === null) return []
  return [
    ...memberTombstones(groupId, replaces),
    targetRecord(groupId, memberId, group.targetOf(replaces)),
    assignmentRecord(groupId, memberId, assignment),
  ]
}

function hasTopicChanges(
  { metadata }: StoredStreamsGroup,
  next: { metadataHash: bigint; validatedTopologyEpoch: number },
): boolean {
  return metadata?.metadataHash !== next.metadataHash || metadata.validatedTopologyEpoch !== next.validatedTopologyEpoch
}

function hasNewConfigs({ metadata }: StoredStreamsGroup, configs: ReadonlyMap<string, string>): boolean {
  const last = metadata?.lastAssignmentConfigs ?? []
  return last.length !== configs.size || last.some(({ key, value }) => configs.get(key) !== value)
}
