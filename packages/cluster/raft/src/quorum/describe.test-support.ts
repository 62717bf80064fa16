/** Short texts for messages and work in a trace. */
import { errorInfo } from '@ottla/protocol'
import type { ControlRecord, QuorumWork, RaftRequest, RaftResponse } from './interface.ts'

export function describeRequest({ api, body }: RaftRequest): string {
  switch (api) {
    case 'Vote': {
      const { replicaEpoch, lastOffset, lastOffsetEpoch, preVote } = body.topics[0]!.partitions[0]!
      return `${preVote ? 'PreVote' : 'Vote'} epoch=${replicaEpoch} log=${lastOffset}@${lastOffsetEpoch}`
    }
    case 'BeginQuorumEpoch':
      return `BeginQuorumEpoch epoch=${body.topics[0]!.partitions[0]!.leaderEpoch}`
    case 'EndQuorumEpoch': {
      const { leaderEpoch, preferredSuccessors } = body.topics[0]!.partitions[0]!
      return `EndQuorumEpoch epoch=${leaderEpoch} successors=${preferredSuccessors.join(',') || 'none'}`
    }
    case 'Fetch': {
      const { currentLeaderEpoch, fetchOffset, lastFetchedEpoch } = body.topics[0]!.partitions[0]!
      return `Fetch epoch=${currentLeaderEpoch} log=${fetchOffset}@${lastFetchedEpoch}`
    }
    case 'FetchSnapshot': {
      const { snapshotId, position } = body.topics[0]!.partitions[0]!
      return `FetchSnapshot ${snapshotId.endOffset}@${snapshotId.epoch} position=${position}`
    }
    case 'ApiVersions':
      return api
    case 'AddRaftVoter':
    case 'RemoveRaftVoter':
    case 'UpdateRaftVoter':
      return `${api} ${body.voterId}`
  }
}

export function describeResponse({ api, body }: RaftResponse): string {
  switch (api) {
    case 'Vote': {
      const partition = body.topics[0]?.partitions[0]
      if (partition === undefined) return `${api}: ${errorName(body.errorCode)}`
      const outcome =
        partition.errorCode === 0 ? (partition.voteGranted ? 'yes' : 'no') : errorName(partition.errorCode)
      return `${api}: ${outcome}, ${leaderOf(partition)}`
    }
    case 'BeginQuorumEpoch':
    case 'EndQuorumEpoch': {
      const partition = body.topics[0]?.partitions[0]
      if (partition === undefined) return `${api}: ${errorName(body.errorCode)}`
      return `${api}: ${errorName(partition.errorCode)}, ${leaderOf(partition)}`
    }
    case 'Fetch': {
      const partition = body.responses[0]?.partitions[0]
      if (partition === undefined) return `${api}: ${errorName(body.errorCode)}`
      const { errorCode, divergingEpoch, snapshotId, highWatermark, currentLeader, records } = partition
      if (errorCode !== 0) return `${api}: ${errorName(errorCode)}, ${leaderOf(currentLeader)}`
      if (divergingEpoch.epoch >= 0) {
        return `${api}: diverging, epoch ${divergingEpoch.epoch} ends at ${divergingEpoch.endOffset}`
      }
      if (snapshotId.epoch >= 0) return `${api}: snapshot ${snapshotId.endOffset}@${snapshotId.epoch}`
      return `${api}: ${records === null || records.length === 0 ? 'nothing' : 'records'}, hw=${highWatermark}`
    }
    case 'FetchSnapshot': {
      const piece = body.topics[0]?.partitions[0]
      if (piece === undefined) return `${api}: ${errorName(body.errorCode)}`
      if (piece.errorCode !== 0) return `${api}: ${errorName(piece.errorCode)}`
      return `${api}: bytes ${piece.position}-${piece.position + piece.unalignedRecords.length} of ${piece.size}`
    }
    case 'ApiVersions':
      return api
    case 'AddRaftVoter':
    case 'RemoveRaftVoter': {
      const message = body.errorMessage === null ? '' : ` (${body.errorMessage})`
      return `${api}: ${errorName(body.errorCode)}${message}`
    }
    case 'UpdateRaftVoter':
      return `${api}: ${errorName(body.errorCode)}`
  }
}

/** Returns null for messages, because they have their own lines in a trace. */
export function describeWork(work: QuorumWork): string | null {
  switch (work.type) {
    case 'storeElection': {
      const { epoch, leaderId, voted } = work.election
      const leader = leaderId < 0 ? '' : `, leader ${leaderId}`
      return `stores epoch ${epoch}${leader}${voted === null ? '' : `, vote for ${voted.id}`}`
    }
    case 'truncate':
      return `truncates its log to ${work.offset}`
    case 'append':
      return `appends ${work.baseOffset}-${work.endOffset - 1}`
    case 'appendControl':
      return `appends ${work.baseOffset}: ${work.records.map(describeControl).join(', ')}`
    case 'installSnapshot':
      return `installs snapshot ${work.id.offset}@${work.id.epoch}`
    case 'commit':
      return `commits to ${work.offset}`
    case 'beginTerm':
      return `LEADS epoch ${work.epoch}`
    case 'endTerm':
      return `leads epoch ${work.epoch} no more`
    case 'kraftVersionResponse':
      return `answers the upgrade: ${work.errorMessage ?? 'done'}`
    case 'log':
      return `says: ${work.message}`
    case 'caughtUp':
      return 'has caught up'
    case 'diverged':
      return `stops: ${work.reason}`
    case 'stopped':
      return 'has stopped'
    case 'respond':
    case 'send':
    case 'probeLeader':
    case 'writeSnapshot':
    case 'leader':
      return null
  }
}

function describeControl(record: ControlRecord): string {
  switch (record.type) {
    case 'leaderChange':
      return `LeaderChange to ${record.leaderId}`
    case 'kraftVersion':
      return `KRaftVersion ${record.version}`
    case 'voters':
      return `Voters ${record.voters.map(({ id }) => id).join(',')}`
  }
}

function leaderOf({ leaderId, leaderEpoch }: { readonly leaderId: number; readonly leaderEpoch: number }): string {
  return `leader ${leaderId < 0 ? 'unknown' : leaderId} of epoch ${leaderEpoch}`
}

function errorName(code: number): string {
  return errorInfo(code).name
}
