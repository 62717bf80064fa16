/** The response to a heartbeat of a Streams client. */
import {
  createStreamsGroupHeartbeatResponse,
  type StreamsGroupHeartbeatResponse,
  type StreamsGroupHeartbeatResponseStatus,
  type StreamsGroupMemberMetadataValue,
  type StreamsGroupTopologyValue,
} from '@ottla/protocol'
import { partitionsByEndpoint } from './endpoints.ts'
import type { FoundMember } from './members.ts'
import { type MemberAssignment, MemberState } from './reconcile.ts'
import { type StreamsHeartbeat, type StreamsScope, softStateOf } from './scope.ts'
import { statusOf, TopologyStatus } from './status.ts'
import type { StoredStreamsGroup } from './stored-group.ts'
import type { ComputedTarget } from './target.ts'
import { groupBySubtopology, hasSameTasks, type Tasks } from './tasks.ts'
import type { ConfiguredTopology } from './topology.ts'

/** The shorter heartbeat interval of a member that awaits topics or tasks, so that the application starts sooner. */
const FAST_HEARTBEAT_INTERVAL_MS = 500

/** The member state and topology that result from a heartbeat. */
export interface HandledHeartbeat {
  readonly found: FoundMember
  readonly member: StreamsGroupMemberMetadataValue
  readonly owned: Tasks | null
  readonly assignment: MemberAssignment
  readonly topology: StreamsGroupTopologyValue
  readonly configured: ConfiguredTopology
  readonly target: ComputedTarget
}

export function buildResponse(
  scope: StreamsScope,
  group: StoredStreamsGroup,
  { request, context }: StreamsHeartbeat,
  handled: HandledHeartbeat,
): StreamsGroupHeartbeatResponse {
  const { groupId, memberId } = request
  const { found, member, owned, assignment, topology } = handled
  const settings = scope.config.streams.settings(groupId)
  const tasksChanged = !hasSameTasks(found.assignment.assigned, assignment.assigned)
  const endpointEpoch = nextEndpointEpoch(scope, group, groupId, handled, tasksChanged)
  const response = createStreamsGroupHeartbeatResponse({
    memberId,
    memberEpoch: assignment.epoch,
    heartbeatIntervalMs: Math.min(settings.heartbeatIntervalMs, maxHeartbeatIntervalMs(handled)),
    taskOffsetIntervalMs: settings.taskOffsetIntervalMs,
    acceptableRecoveryLag: settings.acceptableRecoveryLag,
    status: [
      ...statusesOf(scope, group, groupId, handled),
      ...missingTagsStatus(member, context.apiVersion, settings.rackAwareTags),
    ],
    endpointInformationEpoch: softStateOf(scope, groupId).endpointEpoch,
  })
  // A member that reports other tasks may have missed a response.
  if (request.memberEpoch === 0 || tasksChanged || (owned !== null && !hasSameTasks(owned, assignment.assigned))) {
    response.activeTasks = groupBySubtopology(assignment.assigned.active.keys())
    response.standbyTasks = groupBySubtopology(assignment.assigned.standby.keys())
    response.warmupTasks = groupBySubtopology(assignment.assigned.warmup.keys())
  }
  if (endpointEpoch !== request.endpointInformationEpoch) {
    const changed = { memberId, replaces: found.replaces, member, assigned: assignment.assigned }
    response.partitionsByUserEndpoint = partitionsByEndpoint(group, topology, scope.topics, changed)
  }
  return response
}

function maxHeartbeatIntervalMs({ assignment, configured, target }: HandledHeartbeat): number {
  const expectsChange = assignment.state === MemberState.UNRELEASED_TASKS || configured.missing.length > 0
  if (expectsChange) return FAST_HEARTBEAT_INTERVAL_MS
  return target.delay === null ? Number.POSITIVE_INFINITY : Math.max(target.delay.ms, FAST_HEARTBEAT_INTERVAL_MS)
}

/** As in Kafka, a new group does not store the epoch, so the next heartbeat returns the endpoints again. */
function nextEndpointEpoch(
  scope: StreamsScope,
  group: StoredStreamsGroup,
  groupId: string,
  { found, member: { userEndpoint } }: HandledHeartbeat,
  tasksChanged: boolean,
): number {
  const softState = softStateOf(scope, groupId)
  const before = found.metadata?.userEndpoint ?? null
  const isSame = before?.host === userEndpoint?.host && before?.port === userEndpoint?.port
  const next = softState.endpointEpoch + (!isSame || (tasksChanged && userEndpoint !== null) ? 1 : 0)
  if (group.metadata !== null) softState.endpointEpoch = next
  return next
}

function statusesOf(
  scope: StreamsScope,
  { topology }: StoredStreamsGroup,
  groupId: string,
  { member: { topologyEpoch }, target: { delay }, configured: { problem } }: HandledHeartbeat,
): StreamsGroupHeartbeatResponseStatus[] {
  const statuses: StreamsGroupHeartbeatResponseStatus[] = []
  if (topology !== null && topologyEpoch < topology.epoch) {
    const detail = `The member's topology epoch ${topologyEpoch} is behind the group's topology epoch ${topology.epoch}.`
    statuses.push(statusOf(TopologyStatus.STALE_TOPOLOGY, detail))
  }
  if (delay !== null) statuses.push(statusOf(TopologyStatus.ASSIGNMENT_DELAYED, delay.reason))
  if (problem !== null) statuses.push(statusOf(problem.code, problem.message))
  const { shutdownRequestedBy } = softStateOf(scope, groupId)
  if (shutdownRequestedBy !== null) {
    const detail = `Streams group member ${shutdownRequestedBy} encountered a fatal error and requested a shutdown for the entire application.`
    statuses.push(statusOf(TopologyStatus.SHUTDOWN_APPLICATION, detail))
  }
  return statuses
}

/** Older clients do not know this status. */
function missingTagsStatus(
  { clientTags }: StreamsGroupMemberMetadataValue,
  apiVersion: number,
  requiredTags: readonly string[],
): StreamsGroupHeartbeatResponseStatus[] {
  const missing = requiredTags.filter((tag) => !clientTags.some(({ key }) => key === tag))
  if (apiVersion === 0 || missing.length === 0) return []
  const detail = `Missing required client tags for rack-aware standby assignment: [${missing.join(', ')}]. Configure them via 'client.tag.<tagKey>' in your Streams config.`
  return [statusOf(TopologyStatus.MISSING_CLIENT_TAGS, detail)]
}
