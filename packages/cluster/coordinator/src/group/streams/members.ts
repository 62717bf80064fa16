/** Finds the member that sent a heartbeat, and applies the changes that it reports. */
import {
  createStreamsGroupMemberMetadataValue,
  ErrorCode,
  encodeMessage,
  type StreamsGroupHeartbeatRequest,
  type StreamsGroupMemberMetadataValue,
  StreamsGroupMemberMetadataValueType,
} from '@ottla/protocol'
import type { GroupRequestContext } from '../context.ts'
import { GroupError } from '../group-error.ts'
import { requireMember } from '../member-of.ts'
import { type MemberAssignment, NEW_MEMBER } from './reconcile.ts'
import type { StoredStreamsGroup } from './stored-group.ts'
import { TASK_KINDS, type Tasks, taskSet } from './tasks.ts'

/** The epoch of a static member that has left temporarily. */
export const LEAVE_GROUP_STATIC_MEMBER_EPOCH = -2

/** A member's stored state before the heartbeat is applied. */
export interface FoundMember {
  /** null if the member is new. */
  readonly metadata: StreamsGroupMemberMetadataValue | null
  readonly assignment: MemberAssignment
  /** The id of the static member that this one replaces. */
  readonly replaces: string | null
}

/** Throws GroupError if the member is unknown, or if it has missed a change of its tasks. */
export function findMember(
  group: StoredStreamsGroup,
  { groupId, memberId, memberEpoch, instanceId }: StreamsGroupHeartbeatRequest,
  owned: Tasks | null,
  maxSize: number,
): FoundMember {
  const assignment = group.assignments.get(memberId) ?? NEW_MEMBER
  if (memberEpoch === 0) {
    const staticMemberId = instanceId === null ? null : group.staticMember(instanceId)
    if (staticMemberId !== null && staticMemberId !== memberId) {
      return replaceStaticMember(group, memberId, staticMemberId, instanceId!)
    }
    const metadata = group.members.get(memberId) ?? null
    if (metadata === null && group.members.size >= maxSize) {
      throw new GroupError(
        ErrorCode.GROUP_MAX_SIZE_REACHED,
        `The streams group has reached its maximum capacity of ${maxSize} members.`,
      )
    }
    return { metadata, assignment, replaces: null }
  }
  const metadata = requireMember(group, groupId, memberId, instanceId)
  checkEpoch(assignment, memberEpoch, owned)
  return { metadata, assignment, replaces: null }
}

/** A static member comes back with a new member id. It keeps its tasks. */
function replaceStaticMember(
  group: StoredStreamsGroup,
  memberId: string,
  staticMemberId: string,
  instanceId: string,
): FoundMember {
  const assignment = group.assignments.get(staticMemberId) ?? NEW_MEMBER
  if (assignment.epoch !== LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
    throw new GroupError(
      ErrorCode.UNRELEASED_INSTANCE_ID,
      `Static member ${memberId} with instance id ${instanceId} cannot join the group because the instance id is owned by ${staticMemberId} member.`,
    )
  }
  return {
    metadata: group.members.get(staticMemberId)!,
    assignment: { ...assignment, epoch: 0, previousEpoch: 0 },
    replaces: staticMemberId,
  }
}

/** The previous epoch is accepted if the response with the new one may have been lost. */
function checkEpoch({ epoch, previousEpoch, assigned }: MemberAssignment, received: number, owned: Tasks | null): void {
  if (received === epoch) return
  const isRetry =
    received === previousEpoch &&
    owned !== null &&
    TASK_KINDS.every((kind) => [...owned[kind]].every((task) => assigned[kind].has(task)))
  if (received < epoch && isRetry) return
  const relation = received > epoch ? 'greater' : 'smaller'
  throw new GroupError(
    ErrorCode.FENCED_MEMBER_EPOCH,
    `The streams group member has a ${relation} member epoch (${received}) than the one known by the group coordinator (${epoch}). The member must abandon all its partitions and rejoin.`,
  )
}

/** The tasks that the member reports. null if they have not changed since its last request. */
export function ownedTasks({ activeTasks, standbyTasks, warmupTasks }: StreamsGroupHeartbeatRequest): Tasks | null {
  if (activeTasks === null || standbyTasks === null || warmupTasks === null) return null
  return { active: taskSet(activeTasks), standby: taskSet(standbyTasks), warmup: taskSet(warmupTasks) }
}

/** Fields that are null in the request have not changed. */
export function updatedMember(
  before: StreamsGroupMemberMetadataValue | null,
  request: StreamsGroupHeartbeatRequest,
  { clientId, clientHost }: GroupRequestContext,
): StreamsGroupMemberMetadataValue {
  const { instanceId, rackId, rebalanceTimeoutMs, topology, processId, userEndpoint, clientTags } = request
  const previous = before ?? {
    instanceId: null,
    rackId: null,
    rebalanceTimeoutMs: -1,
    topologyEpoch: -1,
    processId: '',
    userEndpoint: null,
    clientTags: [],
  }
  return createStreamsGroupMemberMetadataValue({
    instanceId: instanceId ?? previous.instanceId,
    rackId: rackId ?? previous.rackId,
    clientId,
    clientHost,
    rebalanceTimeoutMs: rebalanceTimeoutMs === -1 ? previous.rebalanceTimeoutMs : rebalanceTimeoutMs,
    topologyEpoch: topology?.epoch ?? previous.topologyEpoch,
    processId: processId ?? previous.processId,
    userEndpoint: userEndpoint ?? (request.memberEpoch === 0 ? null : previous.userEndpoint),
    clientTags: clientTags?.toSorted((a, b) => (a.key < b.key ? -1 : 1)) ?? previous.clientTags,
  })
}

export function isSameMember(a: StreamsGroupMemberMetadataValue, b: StreamsGroupMemberMetadataValue): boolean {
  const bytes = (value: StreamsGroupMemberMetadataValue): Buffer =>
    encodeMessage(StreamsGroupMemberMetadataValueType, value, 0)
  return bytes(a).equals(bytes(b))
}

/** A static member often comes back with another client id or address. This does not change the tasks of the group. */
export function isSameForTasks(a: StreamsGroupMemberMetadataValue, b: StreamsGroupMemberMetadataValue): boolean {
  const { clientId, clientHost, rebalanceTimeoutMs, userEndpoint, instanceId } = b
  return isSameMember({ ...a, clientId, clientHost, rebalanceTimeoutMs, userEndpoint, instanceId }, b)
}
