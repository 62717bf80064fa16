/** The time-driven work of each role. The poll functions return their next deadline in monotonic ms. */

import { minOf } from '@ottla/base/arrays'
import {
  createAddRaftVoterRequest,
  createAddRaftVoterRequestListener,
  createRemoveRaftVoterRequest,
  createUpdateRaftVoterRequest,
  createUpdateRaftVoterRequestKRaftVersionFeature,
  createUpdateRaftVoterRequestListener,
  ErrorCode,
} from '@ottla/protocol'
import type { Core } from './core.ts'
import { KRAFT_VERSIONS } from './core.ts'
import { loseElection } from './elections.ts'
import { completeDelayedFetches } from './fetching.ts'
import type { Peer, RaftRequest } from './interface.ts'
import type { Leadership } from './leadership.ts'
import {
  beginQuorumEpochRequest,
  endQuorumEpochRequest,
  fetchRequest,
  fetchSnapshotRequest,
  voteRequest,
} from './messages.ts'
import type { Candidate, Follower, Prospective, Resigned, Unattached } from './roles.ts'
import { becomeProspective, becomeResigned, becomeUnattached, completeVoterChange } from './transitions.ts'
import { needsUpdate, voterOf } from './voter-set.ts'

export function pollRole(core: Core): number {
  const { role } = core
  switch (role.name) {
    case 'Unattached':
      return pollUnattached(core, role)
    case 'Prospective':
    case 'Candidate':
      return pollElection(core, role)
    case 'Follower':
      return pollFollower(core, role)
    case 'Leader':
      return pollLeader(core, role)
    case 'Resigned':
      return pollResigned(core, role)
  }
}

function pollUnattached(core: Core, { electionAtMs }: Unattached): number {
  if (!core.isVoter) return fetchFromBootstrapServer(core)
  if (core.isStopping) return Infinity
  if (electionAtMs > core.nowMs) return Math.min(electionAtMs, fetchFromBootstrapServer(core))
  becomeProspective(core, null)
  return core.nowMs
}

function pollElection(core: Core, role: Prospective | Candidate): number {
  if (role.electionAtMs <= core.nowMs && !core.isStopping) {
    if (role.name === 'Prospective') loseElection(core, role)
    else if (core.isVoter) becomeProspective(core, null)
    // A full disk lost the record that made this node a voter.
    else becomeUnattached(core, core.epoch + 1)
    return core.nowMs
  }
  const preVote = role.name === 'Prospective'
  const pendingVoters = role.ballot.isLost ? [] : role.ballot.pendingVoters
  const retryTimes = pendingVoters.map((id) => {
    const voter = voterOf(core.log.voters, id)
    const peer = core.voterPeer(id)
    if (voter === null || peer === null) return Infinity
    return core.trySend(peer, () => voteRequest(core.sender, voter, core.log, preVote))
  })
  // A stopping node starts no election, so it ignores the election timeout.
  return Math.min(core.isStopping ? Infinity : role.electionAtMs, minOf(retryTimes))
}

function pollFollower(core: Core, role: Follower): number {
  if (core.isStopping) return Infinity
  // While this node's own disk is slow, a missing fetch does not mean that the leader is dead.
  const isStoring = role.isInstalling || core.log.flushedOffset < core.log.endOffset
  if (core.isVoter && !isStoring) {
    const isEarly = role.earlyElectionAtMs !== null && role.earlyElectionAtMs <= core.nowMs
    if (isEarly || role.fetchDeadlineMs <= core.nowMs) {
      becomeProspective(core, isEarly && role.fetchDeadlineMs > core.nowMs ? role.fetchDeadlineMs : null)
      return core.nowMs
    }
  }
  const deadlineMs =
    core.isVoter && !isStoring ? Math.min(role.fetchDeadlineMs, role.earlyElectionAtMs ?? Infinity) : Infinity
  const leader = core.peerAt(role.leaderId, role.leaderEndpoints)
  if (leader === null) return Math.min(deadlineMs, fetchFromBootstrapServer(core))
  if (role.updateVoterAtMs <= core.nowMs) {
    const request = voterRequest(core, role)
    if (request === null || core.peers.readyAtMs(leader.id) <= core.nowMs) {
      role.updateVoterAtMs = core.nowMs + core.options.timeouts.fetchTimeoutMs
    }
    if (request !== null) {
      return Math.min(
        deadlineMs,
        core.trySend(leader, () => request),
      )
    }
  }
  return Math.min(deadlineMs, role.updateVoterAtMs, fetchFromLeader(core, role, leader, isStoring))
}

/** The request that brings this node's entry in the voter set up to date. null if nothing has changed. */
function voterRequest(core: Core, role: Follower): RaftRequest | null {
  const { clusterId, autoJoin, isController, timeouts, endpoints } = core.options
  const { id: voterId, directoryId: voterDirectoryId } = core.self
  const { voters, kraftVersion } = core.log
  if (core.isVoter) {
    if (kraftVersion > 0 ? !needsUpdate(voters, core.selfAsVoter) : role.hasUpdatedLeader) return null
    const kRaftVersionFeature = createUpdateRaftVoterRequestKRaftVersionFeature({
      minSupportedVersion: KRAFT_VERSIONS.min,
      maxSupportedVersion: KRAFT_VERSIONS.max,
    })
    const listeners = endpoints.map((endpoint) => createUpdateRaftVoterRequestListener(endpoint))
    const currentLeaderEpoch = core.epoch
    const body = { clusterId, currentLeaderEpoch, voterId, voterDirectoryId, listeners, kRaftVersionFeature }
    return { api: 'UpdateRaftVoter', body: createUpdateRaftVoterRequest(body) }
  }
  if (!isController || !autoJoin || kraftVersion === 0 || core.catchUpOffset !== null) return null
  const old = voterOf(voters, voterId)
  if (old !== null) {
    // The same node with its old disk, which will not come back.
    const body = createRemoveRaftVoterRequest({ clusterId, voterId, voterDirectoryId: old.directoryId })
    return { api: 'RemoveRaftVoter', body }
  }
  const listeners = endpoints.map((endpoint) => createAddRaftVoterRequestListener(endpoint))
  const timeoutMs = timeouts.requestTimeoutMs
  const body = { clusterId, timeoutMs, voterId, voterDirectoryId, listeners, ackWhenCommitted: false }
  return { api: 'AddRaftVoter', body: createAddRaftVoterRequest(body) }
}

function fetchFromLeader(core: Core, role: Follower, leader: Peer, isStoring: boolean): number {
  const { peers, nowMs } = core
  // A controller must flush before its next fetch. A broker need not, because its log does not count toward the high
  // watermark.
  if (isStoring && (core.options.isController || role.isInstalling)) return Infinity
  if (peers.hasTimedOut(leader.id, nowMs)) {
    peers.forget(leader.id)
    return fetchFromBootstrapServer(core)
  }
  if (peers.isBackingOff(leader.id, nowMs)) return fetchFromBootstrapServer(core)
  const untilMs = peers.nextRequestDeadlineMs(nowMs)
  if (untilMs !== null) return untilMs
  const { snapshot } = role
  return core.trySend(leader, () =>
    snapshot === null
      ? fetchRequest(core.sender, core.log, core.committed)
      : fetchSnapshotRequest(core.sender, snapshot.id, snapshot.position),
  )
}

/** Discovers the leader by fetching from a random bootstrap server. */
function fetchFromBootstrapServer(core: Core): number {
  const { options, peers, nowMs } = core
  const untilMs = peers.nextRequestDeadlineMs(nowMs)
  if (untilMs !== null) return untilMs
  const isOwn = (host: string, port: number): boolean =>
    options.endpoints.some((own) => own.host === host && own.port === port)
  const servers = options.bootstrapServers
    .map(({ host, port }, index) => ({ id: -2 - index, host, port }))
    .filter(({ host, port }) => !isOwn(host, port))
  if (servers.length === 0) return Infinity
  const first = options.random.below(servers.length)
  const rotated = [...servers.slice(first), ...servers.slice(0, first)]
  const ready = rotated.find(({ id }) => peers.readyAtMs(id) <= nowMs)
  if (ready === undefined) return minOf(servers.map(({ id }) => peers.readyAtMs(id)))
  return core.trySend(ready, () => fetchRequest(core.sender, core.log, core.committed))
}

function pollLeader(core: Core, leader: Leadership): number {
  const { nowMs, options } = core
  const isAlone = leader.voters.size === 1 && leader.voters.has(options.nodeId)
  const isCutOff = !isAlone && leader.checkQuorumAtMs <= nowMs
  if (isCutOff) leader.resignReason ??= 'a majority of the voters did not fetch within the timeout'
  if (core.isStopping) leader.resignReason ??= 'the node is shutting down'
  if (core.isDiskFull && leader.othersCanElect(nowMs, options.timeouts.fetchTimeoutMs)) {
    leader.resignReason ??= 'the disk is full, and another voter can lead'
  }
  if (leader.resignReason !== null) {
    becomeResigned(core, leader.resignReason)
    return nowMs
  }
  if (leader.change !== null && leader.change.expiresAtMs <= nowMs) {
    completeVoterChange(core, leader, ErrorCode.REQUEST_TIMED_OUT, null)
  }
  leader.expireObservers(nowMs)
  maybeSendBeginQuorumEpoch(core, leader)
  return Math.min(
    isAlone ? Infinity : Math.min(leader.checkQuorumAtMs, leader.beginQuorumEpochAtMs),
    leader.change?.expiresAtMs ?? Infinity,
    completeDelayedFetches(core, leader),
  )
}

/** Voters that have not fetched recently may not know the leader. */
function maybeSendBeginQuorumEpoch(core: Core, leader: Leadership): void {
  const { nowMs, options } = core
  const beginQuorumMs = options.timeouts.fetchTimeoutMs / 2
  if (leader.beginQuorumEpochAtMs <= nowMs) {
    for (const { key, lastFetchMs } of leader.voters.values()) {
      const peer = core.voterPeer(key.id)
      if (key.id === options.nodeId || peer === null || nowMs - lastFetchMs < beginQuorumMs) continue
      core.trySend(peer, () => beginQuorumEpochRequest(core.sender, key, options.endpoints))
    }
    leader.beginQuorumEpochAtMs = nowMs + beginQuorumMs
  }
}

function pollResigned(core: Core, role: Resigned): number {
  const retryTimes = [...role.unacked].map((id) => {
    const peer = core.voterPeer(id)
    return peer === null ? Infinity : core.trySend(peer, () => endQuorumEpochRequest(core.sender, role.successors))
  })
  if (core.isStopping) return Math.min(Infinity, minOf(retryTimes))
  if (role.electionAtMs > core.nowMs) return Math.min(role.electionAtMs, minOf(retryTimes))
  becomeUnattached(core, core.epoch + 1)
  return core.nowMs
}
