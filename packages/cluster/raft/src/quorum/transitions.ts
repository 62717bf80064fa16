/** All role transitions. */
import { assert, ZERO_UUID } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import type { ControllerEndpoint } from '../voters.ts'
import { Ballot } from './ballot.ts'
import type { Core } from './core.ts'
import type { ControlRecord, QuorumOptions, ReplicaKey } from './interface.ts'
import { Leadership } from './leadership.ts'
import { failedResponse, fetchResponse } from './responses.ts'
import type { Follower, Role } from './roles.ts'
import { isSameVoter, needsUpdate, voterOf, withVoter } from './voter-set.ts'

/** The leader resigns if no majority has fetched for this many fetch timeouts. */
const CHECK_QUORUM_FACTOR = 1.5

export function checkQuorumTimeoutMs({ timeouts }: QuorumOptions): number {
  return timeouts.fetchTimeoutMs * CHECK_QUORUM_FACTOR
}

/** Sets the role at startup. A former leader never resumes its epoch, because it may have lost unflushed records. */
export function startRole(core: Core, leaderId: number): void {
  const { voted, options } = core
  if (leaderId === options.nodeId) {
    core.role = resignedRole(core, [])
  } else if (core.isVoter && leaderId < 0 && voted !== null && isSameVoter(voted, core.self)) {
    core.role = candidateRole(core)
  } else {
    const endpoints = voterOf(core.log.voters, leaderId)?.endpoints ?? []
    if (leaderId >= 0 && endpoints.length > 0) core.role = followerRole(core, leaderId, endpoints)
    else core.role = { name: 'Unattached', leaderId, electionAtMs: core.nowMs + core.randomElectionTimeoutMs() }
  }
  // No other node could become leader.
  if (core.isVoter && core.log.voters.length === 1) becomeProspective(core, null)
}

/** Begins a higher epoch without a vote and a leader. After a lost pre-vote, the epoch stays the same. */
export function becomeUnattached(core: Core, epoch: number, leaderId = -1): void {
  assert(epoch > core.epoch || core.role.name === 'Prospective', 'a node gives up its role only for a later epoch')
  const electionAtMs = unattachedUntilMs(core)
  enterEpoch(core, epoch)
  transitionTo(core, { name: 'Unattached', leaderId, electionAtMs })
}

/** Preserves a running election timeout. Otherwise a node that keeps raising the epoch could prevent every election. */
function unattachedUntilMs(core: Core): number {
  const { role } = core
  const isWaiting =
    role.name === 'Candidate' ||
    role.name === 'Unattached' ||
    role.name === 'Resigned' ||
    (role.name === 'Prospective' && !role.ballot.isLost)
  return isWaiting ? role.electionAtMs : core.nowMs + core.randomElectionTimeoutMs()
}

export function becomeFollower(
  core: Core,
  epoch: number,
  leaderId: number,
  endpoints: readonly ControllerEndpoint[],
): void {
  assert(epoch > core.epoch || core.role.name !== 'Leader', 'an epoch has one leader')
  assert(leaderId !== core.options.nodeId, 'a node does not follow itself')
  const regularElectionAtMs =
    core.role.name === 'Prospective' && epoch === core.epoch ? core.role.regularElectionAtMs : null
  enterEpoch(core, epoch)
  const next = followerRole(core, leaderId, endpoints)
  // A failed early election does not delay the normal one.
  if (regularElectionAtMs !== null) next.fetchDeadlineMs = regularElectionAtMs
  transitionTo(core, next)
}

function followerRole(core: Core, leaderId: number, leaderEndpoints: readonly ControllerEndpoint[]): Follower {
  const { fetchTimeoutMs } = core.options.timeouts
  return {
    name: 'Follower',
    leaderId,
    leaderEndpoints,
    fetchDeadlineMs: core.nowMs + core.randomFetchTimeoutMs(),
    updateVoterAtMs: core.nowMs + fetchTimeoutMs,
    hasFetched: false,
    hasUpdatedLeader: false,
    snapshot: null,
    isInstalling: false,
    suspectsLeader: false,
    earlyElectionAtMs: null,
  }
}

/**
 * `regularElectionAtMs` is only set for an early election: the time at which the follower would normally have started
 * it.
 */
export function becomeProspective(core: Core, regularElectionAtMs: number | null): void {
  assert(core.isVoter, 'only a voter stands for election')
  const { leaderId, leaderEndpoints } = core
  const electionAtMs = core.nowMs + core.randomElectionTimeoutMs()
  const ballot = newBallot(core)
  transitionTo(core, {
    name: 'Prospective',
    leaderId,
    leaderEndpoints,
    ballot,
    electionAtMs,
    regularElectionAtMs,
  })
  if (ballot.isWon) becomeCandidate(core)
}

export function becomeCandidate(core: Core): void {
  assert(core.role.name === 'Prospective', 'a candidate knows that it could win')
  enterEpoch(core, core.epoch + 1)
  core.voted = core.self
  const next = candidateRole(core)
  transitionTo(core, next)
  if (next.ballot.isWon) becomeLeader(core)
}

function candidateRole(core: Core): Extract<Role, { name: 'Candidate' }> {
  const electionAtMs = core.nowMs + core.backoffFactor * core.randomElectionTimeoutMs()
  return { name: 'Candidate', ballot: newBallot(core), electionAtMs }
}

function newBallot(core: Core): Ballot {
  return new Ballot(
    core.log.voters.map(({ id }) => id),
    core.options.nodeId,
  )
}

export function becomeLeader(core: Core): void {
  const { role, log, options } = core
  assert(role.name === 'Candidate' && role.ballot.isWon, 'a leader has the votes of a majority')
  const voters = log.voters
  const reported = log.kraftVersion === 0 ? withVoter(voters, core.selfAsVoter) : voters
  const leadership = new Leadership(core.self, log.endOffset, voters, reported, core.nowMs)
  leadership.backoffFactor = core.backoffFactor
  leadership.checkQuorumAtMs = core.nowMs + core.backoffFactor * checkQuorumTimeoutMs(options)
  core.voted = null
  core.startupGraceUntilMs = core.nowMs
  transitionTo(core, leadership)
  const granting = role.ballot.granting
  const records: ControlRecord[] = [
    { type: 'leaderChange', leaderId: options.nodeId, voters: voters.map(({ id }) => id), grantingVoters: granting },
  ]
  // The voters from formatting are written to the log once, and again if the leader has new listeners.
  if (log.kraftVersion > 0 && (log.votersOffset === -1 || needsUpdate(voters, core.selfAsVoter))) {
    records.push({ type: 'kraftVersion', version: log.kraftVersion })
    records.push({ type: 'voters', voters: withVoter(voters, core.selfAsVoter) })
  }
  core.appendControl(records)
  leadership.setVoters(log.voters)
  core.logMessage('info', `elected leader of epoch ${core.epoch} by the voters ${granting.join(', ')}`)
}

export function becomeResigned(core: Core, reason: string): void {
  assert(core.role.name === 'Leader', 'only a leader resigns')
  core.logMessage('info', `resigned from epoch ${core.epoch}: ${reason}`)
  transitionTo(core, resignedRole(core, core.role.successors()))
}

function resignedRole(core: Core, successors: readonly ReplicaKey[]): Extract<Role, { name: 'Resigned' }> {
  const others = core.log.voters.map(({ id }) => id).filter((id) => id !== core.options.nodeId)
  const electionAtMs = core.nowMs + core.randomElectionTimeoutMs()
  return { name: 'Resigned', electionAtMs, unacked: new Set(others), unreachable: new Set(), successors }
}

function enterEpoch(core: Core, epoch: number): void {
  if (epoch === core.epoch) return
  core.epoch = epoch
  core.voted = null
  core.epochsWithoutCommit++
}

function transitionTo(core: Core, next: Role): void {
  const before = core.role
  core.role = next
  core.peers.forgetAll()
  if (before.name !== 'Leader') return
  // Fail the pending requests, so that their senders retry with the new leader.
  for (const { id, version, listenerName } of before.delayedFetches) {
    const errorCode = ErrorCode.NOT_LEADER_OR_FOLLOWER
    core.respond(id, fetchResponse(core.knownLeader(listenerName), version, { errorCode }))
  }
  completeVoterChange(core, before, ErrorCode.NOT_LEADER_OR_FOLLOWER, null)
}

/** Responds to the client that awaits the voter change, so that the next change can begin. */
export function completeVoterChange(core: Core, leader: Leadership, errorCode: number, message: string | null): void {
  const pending = leader.change
  leader.change = null
  if (pending === null || pending.requestId === null) return
  core.respond(pending.requestId, failedResponse(pending.api, errorCode, message))
}

/** True if the request is addressed to this node's id, and to its directory or an unspecified one. */
export function matchesLocalVoterKey(core: Core, voterId: number, directoryId: string): boolean {
  // Older versions do not contain the voter.
  if (voterId < 0) return true
  return voterId === core.options.nodeId && (directoryId === ZERO_UUID || directoryId === core.options.directoryId)
}
