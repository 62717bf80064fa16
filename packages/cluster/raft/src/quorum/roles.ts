/** The roles of a node in an epoch, with the data of each. Times are monotonic, in ms. KIP-595, KIP-996. */
import type { SnapshotId } from '../snapshot-file.ts'
import type { ControllerEndpoint } from '../voters.ts'
import type { Ballot } from './ballot.ts'
import type { ReplicaKey } from './interface.ts'
import type { Leadership } from './leadership.ts'

/** The node has no leader that it could follow. */
export interface Unattached {
  readonly name: 'Unattached'
  /** The epoch's leader if its address is not known; else -1. */
  readonly leaderId: number
  readonly electionAtMs: number
}

/** The node is collecting pre-votes (KIP-996), without raising its epoch. */
export interface Prospective {
  readonly name: 'Prospective'
  readonly leaderId: number
  readonly leaderEndpoints: readonly ControllerEndpoint[]
  readonly ballot: Ballot
  readonly electionAtMs: number
  /** For an early election: the time at which the follower would normally have started it. Otherwise null. */
  readonly regularElectionAtMs: number | null
}

/** The node has started a new epoch and asks for votes. */
export interface Candidate {
  readonly name: 'Candidate'
  readonly ballot: Ballot
  readonly electionAtMs: number
}

export interface Follower {
  readonly name: 'Follower'
  readonly leaderId: number
  leaderEndpoints: readonly ControllerEndpoint[]
  /** At this time a voter starts an election, unless a fetch has succeeded before. */
  fetchDeadlineMs: number
  /** The next time to check whether this node must send UpdateRaftVoter. */
  updateVoterAtMs: number
  hasFetched: boolean
  /** True if the leader already has this voter's directory and versions. Only with kraft.version 0. */
  hasUpdatedLeader: boolean
  /** The snapshot that is being fetched, and the number of bytes so far. */
  snapshot: { readonly id: SnapshotId; readonly position: number } | null
  /** True while the driver installs the complete snapshot. */
  isInstalling: boolean
  /** True if the leader's port refused a connection. Then pre-votes are granted. */
  suspectsLeader: boolean
  /** The time of an early election, or null. */
  earlyElectionAtMs: number | null
}

/**
 * The former leader asks the voters to elect a successor. A leader also restarts in this role, because it may have lost
 * records.
 */
export interface Resigned {
  readonly name: 'Resigned'
  readonly electionAtMs: number
  /** Voters that have not acknowledged EndQuorumEpoch. */
  readonly unacked: Set<number>
  /** Voters that could not be reached, or are stopping, too. */
  readonly unreachable: Set<number>
  readonly successors: readonly ReplicaKey[]
}

export type Role = Unattached | Prospective | Candidate | Follower | Leadership | Resigned
