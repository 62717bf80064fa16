/** Handles Vote, BeginQuorumEpoch and EndQuorumEpoch (KIP-595), including pre-votes (KIP-996). */
import { ZERO_UUID } from '@ottla/base'
import { decodeOffsetTag, ErrorCode, encodeOffsetTag, LOG_END_OFFSET_TAG } from '@ottla/protocol'
import type { Core } from './core.ts'
import { handleReportedLeader, learnLeader, type ResponseOutcome, voterRequestError } from './epochs.ts'
import type { ReplicaKey } from './interface.ts'
import type { RequestOf, ResponseOf } from './machine.ts'
import { onlyPartition } from './messages.ts'
import { beginQuorumEpochResponse, endQuorumEpochResponse, failedResponse, voteResponse } from './responses.ts'
import type { Prospective } from './roles.ts'
import { becomeCandidate, becomeFollower, becomeLeader, becomeUnattached, matchesLocalVoterKey } from './transitions.ts'
import { isSameVoter } from './voter-set.ts'

/** Long enough for another candidate to win its election. */
const RIVAL_ELECTION_GRACE_MS = 200

export function onVote(core: Core, { id, version, listenerName, body }: RequestOf<'Vote'>): void {
  const respond = (errorCode: number, granted = false): void => {
    const response = voteResponse(core.knownLeader(listenerName), version, errorCode, granted)
    if (granted) response.body.unknownTags = [encodeOffsetTag(LOG_END_OFFSET_TAG, core.log.endOffset)]
    core.respond(id, response)
  }
  const partition = onlyPartition(body.topics)
  if (partition === null) return core.respond(id, failedResponse('Vote', ErrorCode.INVALID_REQUEST))
  const { replicaId, replicaEpoch, replicaDirectoryId, lastOffset, lastOffsetEpoch, preVote } = partition
  // A candidate has started a new epoch, so it cannot have records of that epoch yet.
  const isEpochValid = preVote ? lastOffsetEpoch <= replicaEpoch : lastOffsetEpoch < replicaEpoch
  if (lastOffset < 0 || lastOffsetEpoch < 0 || !isEpochValid) return respond(ErrorCode.INVALID_REQUEST)
  const error = voterRequestError(core, replicaId, replicaEpoch)
  if (error !== ErrorCode.NONE) return respond(error)
  if (replicaEpoch > core.epoch) becomeUnattached(core, replicaEpoch)
  if (!matchesLocalVoterKey(core, body.voterId, partition.voterDirectoryId)) return respond(ErrorCode.INVALID_VOTER_KEY)
  const candidate = { id: replicaId, directoryId: replicaDirectoryId }
  const isUpToDate =
    lastOffsetEpoch > core.log.lastEpoch || (lastOffsetEpoch === core.log.lastEpoch && lastOffset >= core.log.endOffset)
  const granted =
    isUpToDate && core.catchUpOffset === null && (preVote ? mayGrantPreVote(core) : mayGrantVote(core, candidate))
  if (granted && preVote) postponeEarlyElection(core)
  else if (granted) vote(core, candidate)
  respond(ErrorCode.NONE, granted)
}

/** A follower rejects pre-votes while its leader is alive, so that a rejoining node cannot disrupt the quorum. */
function mayGrantPreVote({ role }: Core): boolean {
  if (role.name === 'Leader') return false
  return role.name !== 'Follower' || !role.hasFetched || role.suspectsLeader
}

/** Yields to the other candidate, to avoid a split vote. */
function postponeEarlyElection({ role, nowMs }: Core): void {
  if (role.name === 'Follower' && role.earlyElectionAtMs !== null) {
    role.earlyElectionAtMs = Math.max(role.earlyElectionAtMs, nowMs + RIVAL_ELECTION_GRACE_MS)
  }
}

function mayGrantVote({ role, voted, leaderId }: Core, candidate: ReplicaKey): boolean {
  if (role.name !== 'Unattached' && role.name !== 'Prospective') return false
  return voted === null ? leaderId < 0 : isSameVoter(voted, candidate)
}

function vote(core: Core, candidate: ReplicaKey): void {
  const { role } = core
  if (core.voted !== null || (role.name !== 'Unattached' && role.name !== 'Prospective')) return
  core.voted = candidate
  // Give the candidate some time before this node becomes a candidate itself.
  core.role = { ...role, electionAtMs: core.nowMs + core.randomElectionTimeoutMs() }
}

export function onVoteResponse(core: Core, from: number, body: ResponseOf<'Vote'>): ResponseOutcome {
  const partition = onlyPartition(body.topics)
  if (partition === null) return 'failed'
  const handled = handleReportedLeader(core, { ...partition, endpoint: body.nodeEndpoints[0] ?? null })
  const { role } = core
  if (handled !== 'open' || (role.name !== 'Prospective' && role.name !== 'Candidate')) return handled
  role.ballot.record(from, partition.voteGranted)
  if ((decodeOffsetTag(body.unknownTags, LOG_END_OFFSET_TAG) ?? Infinity) < core.fullyReplicatedOffset) {
    role.ballot.distrust(from)
    core.logMessage(
      'error',
      `node ${from} lacks metadata that it has acknowledged, as if restored from a snapshot, so its vote cannot complete a majority. Start all controllers. If the others are lost, see "A lost majority" in the runbook`,
    )
  }
  if (role.ballot.isWon) {
    if (role.name === 'Candidate') becomeLeader(core)
    else if (role.ballot.isUnanimous || core.nowMs >= core.startupGraceUntilMs) becomeCandidate(core)
  } else if (role.name === 'Prospective' && role.ballot.isLost) {
    loseElection(core, role)
  }
  return 'done'
}

/** Returns to the previous leader, if there was one. */
export function loseElection(core: Core, { leaderId, leaderEndpoints, regularElectionAtMs }: Prospective): void {
  if (regularElectionAtMs !== null) core.earlyElectionFailed = true
  if (leaderId >= 0 && leaderEndpoints.length > 0) becomeFollower(core, core.epoch, leaderId, leaderEndpoints)
  else becomeUnattached(core, core.epoch, leaderId)
}

export function onBeginQuorumEpoch(core: Core, request: RequestOf<'BeginQuorumEpoch'>): void {
  const { id, version, listenerName, body } = request
  const respond = (errorCode: number): void =>
    core.respond(id, beginQuorumEpochResponse(core.knownLeader(listenerName), version, errorCode))
  const partition = onlyPartition(body.topics)
  if (partition === null) return core.respond(id, failedResponse('BeginQuorumEpoch', ErrorCode.INVALID_REQUEST))
  const error = voterRequestError(core, partition.leaderId, partition.leaderEpoch)
  if (error !== ErrorCode.NONE) return respond(error)
  if (!learnLeader(core, partition.leaderEpoch, partition.leaderId, body.leaderEndpoints)) {
    return respond(ErrorCode.INVALID_REQUEST)
  }
  respond(
    matchesLocalVoterKey(core, body.voterId, partition.voterDirectoryId) ? ErrorCode.NONE : ErrorCode.INVALID_VOTER_KEY,
  )
}

export function onBeginQuorumEpochResponse(core: Core, body: ResponseOf<'BeginQuorumEpoch'>): ResponseOutcome {
  const partition = onlyPartition(body.topics)
  if (partition === null) return 'failed'
  return handleReportedLeader(core, { ...partition, endpoint: body.nodeEndpoints[0] ?? null })
}

export function onEndQuorumEpoch(core: Core, request: RequestOf<'EndQuorumEpoch'>): void {
  const { id, version, listenerName, body } = request
  const respond = (errorCode: number): void =>
    core.respond(id, endQuorumEpochResponse(core.knownLeader(listenerName), version, errorCode))
  const partition = onlyPartition(body.topics)
  if (partition === null) return core.respond(id, failedResponse('EndQuorumEpoch', ErrorCode.INVALID_REQUEST))
  const error = voterRequestError(core, partition.leaderId, partition.leaderEpoch)
  if (error !== ErrorCode.NONE) return respond(error)
  if (!learnLeader(core, partition.leaderEpoch, partition.leaderId, body.leaderEndpoints)) {
    return respond(ErrorCode.INVALID_REQUEST)
  }
  if (core.role.name === 'Follower' && core.role.leaderId === partition.leaderId) {
    const candidates =
      partition.preferredCandidates.length > 0
        ? partition.preferredCandidates.map((candidate) => ({
            id: candidate.candidateId,
            directoryId: candidate.candidateDirectoryId,
          }))
        : partition.preferredSuccessors.map((successor) => ({ id: successor, directoryId: ZERO_UUID }))
    const position = candidates.findIndex((candidate) => isSameVoter(candidate, core.self))
    core.role.fetchDeadlineMs = core.nowMs + successorBackoffMs(core, position, candidates.length)
    // Grant pre-votes to higher-ranked successors without waiting for the fetch timeout.
    core.role.suspectsLeader = true
  }
  respond(ErrorCode.NONE)
}

/** The preferred successor starts an election immediately. The backoff doubles with each further rank. */
function successorBackoffMs({ options }: Core, position: number, count: number): number {
  const maxBackoffMs = options.timeouts.electionBackoffMaxMs
  if (position === 0) return 0
  if (position < 0) return maxBackoffMs
  return Math.min(maxBackoffMs, (maxBackoffMs >> (count - 1)) << (position - 1))
}

export function onEndQuorumEpochResponse(
  core: Core,
  from: number,
  body: ResponseOf<'EndQuorumEpoch'>,
): ResponseOutcome {
  const partition = onlyPartition(body.topics)
  if (partition === null) return 'failed'
  const handled = handleReportedLeader(core, { ...partition, endpoint: body.nodeEndpoints[0] ?? null })
  if (handled === 'open' && core.role.name === 'Resigned') {
    core.role.unacked.delete(from)
    core.role.unreachable.delete(from)
  }
  return handled
}
