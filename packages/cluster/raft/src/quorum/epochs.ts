/** Handles the epoch and leader in every message. */
import { ErrorCode } from '@ottla/protocol'
import type { ControllerEndpoint } from '../voters.ts'
import type { Core } from './core.ts'
import { becomeFollower, becomeUnattached } from './transitions.ts'
import { voterOf } from './voter-set.ts'

/** The fields that all of Raft's responses have. */
export interface ReportedLeader {
  readonly errorCode: number
  /** -1 if the other node knows no leader. */
  readonly leaderId: number
  readonly leaderEpoch: number
  /** The address on the controllers' listener. Older versions do not have it. */
  readonly endpoint: { readonly host: string; readonly port: number } | null
}

/** `done`: fully handled. `failed`: retry after a backoff. `open`: the caller handles the rest of the response. */
export type ResponseOutcome = 'done' | 'failed' | 'open'

/** Checks a request that only voters of this or a later epoch may send. NONE means that it is valid. */
export function voterRequestError(core: Core, remoteId: number, epoch: number): number {
  if (epoch < core.epoch) return ErrorCode.FENCED_LEADER_EPOCH
  return remoteId < 0 ? ErrorCode.INVALID_REQUEST : ErrorCode.NONE
}

/** Checks a request that only the leader of exactly this epoch may serve. */
export function leaderRequestError(core: Core, epoch: number): number {
  if (epoch < core.epoch) return ErrorCode.FENCED_LEADER_EPOCH
  if (epoch > core.epoch) return ErrorCode.UNKNOWN_LEADER_EPOCH
  if (core.role.name !== 'Leader') return ErrorCode.NOT_LEADER_OR_FOLLOWER
  return core.isStopping ? ErrorCode.BROKER_NOT_AVAILABLE : ErrorCode.NONE
}

/**
 * Adopts a newly reported leader. Returns false on a conflict with the known leader, and the message must then be
 * rejected.
 */
export function learnLeader(
  core: Core,
  epoch: number,
  reportedLeaderId: number,
  reportedEndpoints: readonly ControllerEndpoint[],
): boolean {
  // Other nodes may not know yet that this node resigned, or lost its disk.
  const leaderId = reportedLeaderId === core.options.nodeId ? -1 : reportedLeaderId
  const endpoints =
    reportedEndpoints.length > 0 ? reportedEndpoints : (voterOf(core.log.voters, leaderId)?.endpoints ?? [])
  if (epoch > core.epoch) {
    if (leaderId >= 0 && endpoints.length > 0) becomeFollower(core, epoch, leaderId, endpoints)
    else becomeUnattached(core, epoch, leaderId)
    return true
  }
  if (epoch < core.epoch || leaderId < 0) return true
  if (core.leaderId >= 0 && core.leaderId !== leaderId) {
    core.notify({
      type: 'diverged',
      reason: `epoch ${epoch} has two leaders: node ${core.leaderId} and node ${leaderId}`,
    })
    return false
  }
  if (endpoints.length === 0) return true
  if (core.leaderId < 0 || core.role.name === 'Unattached') {
    becomeFollower(core, epoch, leaderId, endpoints)
  }
  // BeginQuorumEpoch has all listeners of the leader, a response only one.
  else if (core.role.name === 'Follower' && endpoints.length > core.role.leaderEndpoints.length) {
    core.role.leaderEndpoints = endpoints
  }
  return true
}

/** Handles the epoch and leader in a response. */
export function handleReportedLeader(core: Core, reported: ReportedLeader): ResponseOutcome {
  const { errorCode, leaderId, leaderEpoch, endpoint } = reported
  const endpoints = endpoint === null ? [] : [{ name: core.options.listenerName, ...endpoint }]
  // Back off from a node with a stale epoch. Otherwise the two would exchange messages in a tight loop.
  if (leaderEpoch < core.epoch || errorCode === ErrorCode.UNKNOWN_LEADER_EPOCH) return 'failed'
  const isOutdated = errorCode === ErrorCode.FENCED_LEADER_EPOCH || errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER
  if (leaderEpoch > core.epoch || isOutdated) {
    const { role } = core
    learnLeader(core, leaderEpoch, leaderId, endpoints)
    return core.role === role ? 'failed' : 'done'
  }
  // A node that has lost its log remembers the leader's id, but not its address.
  if (leaderId >= 0 && (core.leaderId < 0 || core.role.name === 'Unattached')) {
    const { role } = core
    learnLeader(core, leaderEpoch, leaderId, endpoints)
    if (core.role !== role && errorCode !== ErrorCode.NONE) return 'done'
  }
  switch (errorCode) {
    case ErrorCode.NONE:
    case ErrorCode.SNAPSHOT_NOT_FOUND:
    case ErrorCode.UNSUPPORTED_VERSION:
      return 'open'
    default:
      return 'failed'
  }
}
