/**
 * Voter changes, one at a time (KIP-853). A VotersRecord takes effect when appended, and is reverted if it is
 * truncated.
 */
import { ZERO_UUID } from '@ottla/base'
import { createApiVersionsRequest, ErrorCode, errorInfo } from '@ottla/protocol'
import type { Core } from './core.ts'
import { handleReportedLeader, leaderRequestError, type ResponseOutcome } from './epochs.ts'
import { recordLeaderContact } from './fetching.ts'
import type { ControlRecord, ReplicaKey, Voter, VoterSet } from './interface.ts'
import type { Leadership } from './leadership.ts'
import type { RequestOf, ResponseOf } from './machine.ts'
import { failedResponse, updateVoterResponse } from './responses.ts'
import { checkQuorumTimeoutMs, completeVoterChange } from './transitions.ts'
import { isSameSet, isSameVoter, supportsVersion, voterOf, withoutVoter, withVoter } from './voter-set.ts'

export function onAddVoter(core: Core, { id, body }: RequestOf<'AddRaftVoter'>): void {
  const refuse = (errorCode: number, message: string | null): void =>
    core.respond(id, failedResponse('AddRaftVoter', errorCode, message))
  const error = leaderRequestError(core, core.epoch)
  if (error !== ErrorCode.NONE || core.role.name !== 'Leader') return refuse(error, null)
  const voter = { id: body.voterId, directoryId: body.voterDirectoryId, endpoints: body.listeners }
  if (voter.id < 0 || voter.directoryId === ZERO_UUID) {
    return refuse(ErrorCode.INVALID_REQUEST, "Add voter request didn't include a valid voter")
  }
  const peer = core.peerAt(voter.id, voter.endpoints)
  if (peer === null) {
    const listener = core.options.listenerName
    return refuse(
      ErrorCode.INVALID_REQUEST,
      `Add voter request didn't include the endpoint for the listener ${listener}`,
    )
  }
  const refusal = core.role.checkVoterChange(core.log)
  if (refusal !== null) return refuse(refusal.errorCode, refusal.message)
  if (voterOf(core.log.voters, voter.id) !== null) {
    return refuse(ErrorCode.DUPLICATE_VOTER, `The voter id ${voter.id} is already part of the set of voters`)
  }
  if (core.peers.readyAtMs(voter.id) > core.nowMs) {
    return refuse(ErrorCode.REQUEST_TIMED_OUT, `New voter ${voter.id} is not ready to receive requests`)
  }
  // First check that the new voter can be reached and supports this kraft.version.
  const expiresAtMs = core.trySend(peer, () => ({ api: 'ApiVersions', body: createApiVersionsRequest() }))
  const { ackWhenCommitted } = body
  core.role.change = { api: 'AddRaftVoter', requestId: id, expiresAtMs, voter, ackWhenCommitted, offset: null }
}

/** Handles the response of a new voter, or of a voter at its new address. */
export function onApiVersionsResponse(core: Core, from: number, body: ResponseOf<'ApiVersions'>): ResponseOutcome {
  const { role: leader, log } = core
  const pending = leader.name === 'Leader' ? leader.change : null
  if (leader.name !== 'Leader' || pending === null || pending.voter?.id !== from || pending.offset !== null) {
    const check = leader.name === 'Leader' ? leader.addressChecks.get(from) : undefined
    if (check !== undefined && body.errorCode === ErrorCode.NONE) check.state = 'reachable'
    return 'done'
  }
  const { errorCode, supportedFeatures } = body
  const { voter } = pending
  if (errorCode !== ErrorCode.NONE) {
    const message = `Aborted add voter operation since API_VERSIONS returned error ${errorInfo(errorCode).name}`
    completeVoterChange(core, leader, ErrorCode.REQUEST_TIMED_OUT, message)
    return 'failed'
  }
  const range = supportedFeatures.find(({ name }) => name === 'kraft.version')
  const kraftVersions = { min: range?.minVersion ?? 0, max: range?.maxVersion ?? 0 }
  const added: Voter = { ...voter, kraftVersions }
  if (range === undefined || !supportsVersion(added, log.kraftVersion)) {
    const message = `Aborted add voter operation for ${from}: it supports kraft.version ${kraftVersions.min} to ${kraftVersions.max}, and the cluster has ${log.kraftVersion}`
    completeVoterChange(core, leader, ErrorCode.INVALID_REQUEST, message)
  } else if (!leader.isCaughtUp(voter, core.nowMs)) {
    const message = `Aborted add voter operation for ${from} since it is lagging behind`
    completeVoterChange(core, leader, ErrorCode.REQUEST_TIMED_OUT, message)
  } else {
    pending.offset = appendVoters(core, leader, withVoter(log.voters, added))
    if (!pending.ackWhenCommitted && pending.requestId !== null) {
      core.respond(pending.requestId, failedResponse('AddRaftVoter', ErrorCode.NONE))
      pending.requestId = null
    }
  }
  return 'done'
}

/** Gives up the change, because the new voter did not respond. */
export function abandonUnreachableVoter(core: Core, nodeId: number): void {
  const { role } = core
  if (role.name !== 'Leader' || role.change?.voter?.id !== nodeId || role.change.offset !== null) return
  const message = `Aborted add voter operation for ${nodeId} since it did not respond on the endpoint of the request`
  completeVoterChange(core, role, ErrorCode.REQUEST_TIMED_OUT, message)
}

export function onRemoveVoter(core: Core, { id, body }: RequestOf<'RemoveRaftVoter'>): void {
  const refuse = (errorCode: number, message: string | null): void =>
    core.respond(id, failedResponse('RemoveRaftVoter', errorCode, message))
  const error = leaderRequestError(core, core.epoch)
  if (error !== ErrorCode.NONE || core.role.name !== 'Leader') return refuse(error, null)
  const voter = { id: body.voterId, directoryId: body.voterDirectoryId }
  if (voter.id < 0 || voter.directoryId === ZERO_UUID) {
    return refuse(ErrorCode.INVALID_REQUEST, "Remove voter request didn't include a valid voter")
  }
  const refusal = core.role.checkVoterChange(core.log)
  if (refusal !== null) return refuse(refusal.errorCode, refusal.message)
  const voters = withoutVoter(core.log.voters, voter)
  if (voters === null) {
    const formatKey = ({ id, directoryId }: ReplicaKey): string => `ReplicaKey(id=${id}, directoryId=${directoryId})`
    const known = core.log.voters.map(formatKey).join(', ')
    const message = `Cannot remove voter ${formatKey(voter)} from the set of voters [${known}]`
    return refuse(ErrorCode.VOTER_NOT_FOUND, message)
  }
  const expiresAtMs = core.nowMs + core.options.timeouts.requestTimeoutMs
  const offset = appendVoters(core, core.role, voters)
  core.role.change = { api: 'RemoveRaftVoter', requestId: id, expiresAtMs, voter: null, ackWhenCommitted: true, offset }
}

/** A voter reports new endpoints, versions or a new directory to the leader. */
export function onUpdateVoter(core: Core, { id, listenerName, body }: RequestOf<'UpdateRaftVoter'>): void {
  const respond = (errorCode: number): void =>
    core.respond(id, updateVoterResponse(core.knownLeader(listenerName), errorCode))
  const error = leaderRequestError(core, body.currentLeaderEpoch)
  if (error !== ErrorCode.NONE || core.role.name !== 'Leader') return respond(error)
  const leader = core.role
  const { minSupportedVersion: min, maxSupportedVersion: max } = body.kRaftVersionFeature
  const voter: Voter = {
    id: body.voterId,
    directoryId: body.voterDirectoryId,
    endpoints: body.listeners.map(({ name, host, port }) => ({ name, host, port })),
    kraftVersions: { min, max },
  }
  const isComplete = voter.id >= 0 && voter.directoryId !== ZERO_UUID && core.peerAt(voter.id, voter.endpoints) !== null
  if (!isComplete || min < 0 || max < min || !supportsVersion(voter, core.log.kraftVersion)) {
    return respond(ErrorCode.INVALID_REQUEST)
  }
  if (leader.change !== null || leader.highWatermark < 0) return respond(ErrorCode.REQUEST_TIMED_OUT)
  if (core.log.kraftVersion === 0) {
    // Static voters have no record in the log. Keep their data for the upgrade, which writes it.
    if (leader.requestedKRaftVersion !== null) return respond(ErrorCode.REQUEST_TIMED_OUT)
    if (voterOf(leader.reportedVoters, voter.id) === null) return respond(ErrorCode.VOTER_NOT_FOUND)
    if (!checkAddress(core, leader, voter)) return respond(ErrorCode.REQUEST_TIMED_OUT)
    leader.reportedVoters = withVoter(leader.reportedVoters, voter)
  } else {
    if ((core.log.votersOffset ?? -1) >= leader.highWatermark) return respond(ErrorCode.REQUEST_TIMED_OUT)
    const known = voterOf(core.log.voters, voter.id)
    if (known === null || !isSameVoter(known, voter)) return respond(ErrorCode.VOTER_NOT_FOUND)
    if (!checkAddress(core, leader, voter)) return respond(ErrorCode.REQUEST_TIMED_OUT)
    appendVoters(core, leader, withVoter(core.log.voters, voter))
  }
  leader.recordContact(voter, core.nowMs, checkQuorumTimeoutMs(core.options))
  respond(ErrorCode.NONE)
}

/**
 * True if the voter's address is unchanged or has responded. Otherwise sends a request there, in time for the voter's
 * next attempt. Unreachable addresses in the voter set would prevent every later election (KAFKA-20661).
 */
function checkAddress(core: Core, { addressChecks }: Leadership, { id, endpoints }: Voter): boolean {
  const peer = core.peerAt(id, endpoints)!
  const current = core.voterPeer(id)
  if (current?.host === peer.host && current.port === peer.port) return true
  const address = `${peer.host}:${peer.port}`
  const check = addressChecks.get(id)
  if (check?.address !== address) {
    addressChecks.set(id, { address, state: 'pending' })
  } else if (check.state === 'reachable') {
    return true
  } else if (check.state === 'pending') {
    check.state = 'unreachable'
    core.logMessage(
      'warn',
      `voter ${id} does not respond at ${address}, so it keeps its previous address: check its advertised.listeners`,
    )
  }
  // A request to the previous address may still be waiting for its timeout.
  core.peers.forget(id)
  core.trySend(peer, () => ({ api: 'ApiVersions', body: createApiVersionsRequest() }))
  return false
}

export function onUpdateVoterResponse(core: Core, body: ResponseOf<'UpdateRaftVoter'>): ResponseOutcome {
  const { errorCode, currentLeader } = body
  const { leaderId, leaderEpoch, host, port } = currentLeader
  const endpoint = host === '' ? null : { host, port }
  const handled = handleReportedLeader(core, { errorCode, leaderId, leaderEpoch, endpoint })
  if (handled !== 'open' || core.role.name !== 'Follower') return handled
  core.role.hasUpdatedLeader = true
  recordLeaderContact(core, core.role)
  return 'done'
}

/** Handles the response to an observer that adds itself, or removes its old entry after it got a new disk. */
export function onJoinResponse(core: Core, errorCode: number): ResponseOutcome {
  const isExpectedResult =
    errorCode === ErrorCode.NONE ||
    errorCode === ErrorCode.REQUEST_TIMED_OUT ||
    errorCode === ErrorCode.DUPLICATE_VOTER ||
    errorCode === ErrorCode.VOTER_NOT_FOUND
  if (core.role.name === 'Follower') core.role.updateVoterAtMs = core.nowMs + core.options.timeouts.fetchTimeoutMs
  return isExpectedResult ? 'done' : 'failed'
}

/**
 * Raises kraft.version, so that the voters are in the log instead of the config. Returns an error message, or null on
 * success.
 */
export function upgradeKRaftVersion(core: Core, version: number, validateOnly: boolean): string | null {
  const { role: leader, log } = core
  if (leader.name !== 'Leader') return 'this node is not the leader of the quorum'
  if (log.kraftVersion === version || leader.requestedKRaftVersion === version) return null
  if (version < log.kraftVersion) return `kraft.version cannot be downgraded from ${log.kraftVersion} to ${version}`
  const voters = leader.reportedVoters
  const tooOld = voters.filter((voter) => !supportsVersion(voter, version)).map(({ id }) => id)
  if (tooOld.length > 0) {
    return `not all voters support kraft.version ${version}: ${tooOld.join(', ')} ${tooOld.length === 1 ? 'does' : 'do'} not, or support has not been reported yet`
  }
  if (validateOnly) return null
  const records: ControlRecord[] = [{ type: 'kraftVersion', version }]
  if (!isSameSet(voters, log.voters)) records.push({ type: 'voters', voters })
  core.appendControl(records)
  leader.requestedKRaftVersion = version
  leader.setVoters(log.voters)
  return null
}

function appendVoters(core: Core, leader: Leadership, voters: VoterSet): number {
  const offset = core.appendControl([{ type: 'voters', voters }])
  leader.setVoters(core.log.voters)
  core.logMessage('info', `the voter set is ${voters.map(({ id }) => id).join(', ')} as of offset ${offset}`)
  return offset
}
