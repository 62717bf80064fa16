/**
 * The inputs and outputs of the quorum's state machine. The machine does no I/O and has no clock. Its driver has both,
 * and `README.md` in this folder has the rules for the driver. KIP-595, KIP-630, KIP-853, KIP-996.
 */
import type { Random, Uuid } from '@ottla/base'
import type {
  AddRaftVoterRequest,
  AddRaftVoterResponse,
  ApiVersionsRequest,
  ApiVersionsResponse,
  BeginQuorumEpochRequest,
  BeginQuorumEpochResponse,
  EndQuorumEpochRequest,
  EndQuorumEpochResponse,
  FetchRequest,
  FetchResponse,
  FetchSnapshotRequest,
  FetchSnapshotResponse,
  RemoveRaftVoterRequest,
  RemoveRaftVoterResponse,
  UpdateRaftVoterRequest,
  UpdateRaftVoterResponse,
  VoteRequest,
  VoteResponse,
} from '@ottla/protocol'
import type { SnapshotId } from '../snapshot-file.ts'
import type { ControllerEndpoint } from '../voters.ts'

/** A node together with the directory of its metadata log. A node with a new disk is a different replica. */
export interface ReplicaKey {
  readonly id: number
  /** ZERO_UUID if it is unknown, as for the voters of `controller.quorum.voters`. */
  readonly directoryId: Uuid
}

export interface Voter extends ReplicaKey {
  readonly endpoints: readonly ControllerEndpoint[]
  /** Levels of `kraft.version` that the voter supports. */
  readonly kraftVersions: { readonly min: number; readonly max: number }
}

/** Sorted by id. Each id occurs once. */
export type VoterSet = readonly Voter[]

/** The content of `quorum-state`. */
export interface ElectionState {
  readonly epoch: number
  /** -1 if this node does not know the leader. */
  readonly leaderId: number
  /** The candidate that got this node's vote in this epoch. */
  readonly voted: ReplicaKey | null
}

/** The first offset that was written in an epoch. */
export interface EpochStart {
  readonly epoch: number
  readonly startOffset: number
}

export interface SizedSnapshot extends SnapshotId {
  readonly sizeInBytes: number
}

/**
 * A change of `kraft.version` or of the voters by a control record. Fields that the record does not change are null.
 */
export interface ControlEntry {
  /** For a snapshot, the last offset that it contains. -1 for the bootstrap snapshot. */
  readonly offset: number
  readonly kraftVersion: number | null
  readonly voters: VoterSet | null
}

/** The data on the disk when the node starts. All of it is flushed. */
export interface StoredQuorum {
  /** True if the log may lack records that this node has acknowledged. Then it does not vote until it has caught up. */
  readonly isCatchingUp?: boolean
  /** From the commit checkpoint. A leader that lacks any of these records is refused. */
  readonly committedOffset?: number
  /** See `Core.fullyReplicatedOffset`. */
  readonly fullyReplicatedOffset?: number
  /** null if there is no `quorum-state` yet. */
  readonly election: ElectionState | null
  readonly startOffset: number
  readonly endOffset: number
  /** The epochs of the batches in the log, oldest first. */
  readonly epochs: readonly EpochStart[]
  /** Oldest first. */
  readonly snapshots: readonly SizedSnapshot[]
  /** The changes in the newest snapshot and in the log after it, in order. */
  readonly control: readonly ControlEntry[]
}

/** Times in ms. Defaults are Kafka's. */
export interface QuorumTimeouts {
  /** `controller.quorum.election.timeout.ms`. The real timeout is up to twice as long, at random. */
  readonly electionTimeoutMs: number
  /** `controller.quorum.fetch.timeout.ms`. */
  readonly fetchTimeoutMs: number
  /** `controller.quorum.election.backoff.max.ms`. */
  readonly electionBackoffMaxMs: number
  /** `controller.quorum.request.timeout.ms`. */
  readonly requestTimeoutMs: number
  /** `controller.quorum.retry.backoff.ms`. */
  readonly retryBackoffMs: number
}

export interface QuorumOptions {
  readonly nodeId: number
  /** The id in meta.properties of the metadata directory. */
  readonly directoryId: Uuid
  readonly clusterId: string
  /** A controller can become a voter. A broker always stays an observer. */
  readonly isController: boolean
  /** `controller.quorum.auto.join.enable`: if this controller is an observer, it adds itself to the voters. */
  readonly autoJoin: boolean
  /** This node's controller listeners. The first is used for traffic between controllers. */
  readonly endpoints: readonly ControllerEndpoint[]
  /** The listener of other controllers to which this node connects. */
  readonly listenerName: string
  /**
   * The voters from `controller.quorum.voters`. They are only used while the log and its snapshots contain no voters.
   */
  readonly staticVoters: VoterSet
  /** `controller.quorum.bootstrap.servers`, or the static voters. Used for leader discovery. */
  readonly bootstrapServers: readonly { readonly host: string; readonly port: number }[]
  readonly timeouts: QuorumTimeouts
  readonly random: Random
}

interface RequestBodies {
  Vote: VoteRequest
  BeginQuorumEpoch: BeginQuorumEpochRequest
  EndQuorumEpoch: EndQuorumEpochRequest
  Fetch: FetchRequest
  FetchSnapshot: FetchSnapshotRequest
  ApiVersions: ApiVersionsRequest
  AddRaftVoter: AddRaftVoterRequest
  RemoveRaftVoter: RemoveRaftVoterRequest
  UpdateRaftVoter: UpdateRaftVoterRequest
}

interface ResponseBodies {
  Vote: VoteResponse
  BeginQuorumEpoch: BeginQuorumEpochResponse
  EndQuorumEpoch: EndQuorumEpochResponse
  Fetch: FetchResponse
  FetchSnapshot: FetchSnapshotResponse
  ApiVersions: ApiVersionsResponse
  AddRaftVoter: AddRaftVoterResponse
  RemoveRaftVoter: RemoveRaftVoterResponse
  UpdateRaftVoter: UpdateRaftVoterResponse
}

export type RaftApi = keyof RequestBodies
export type RaftRequest = { [Api in RaftApi]: { readonly api: Api; readonly body: RequestBodies[Api] } }[RaftApi]
export type RaftResponse = { [Api in RaftApi]: { readonly api: Api; readonly body: ResponseBodies[Api] } }[RaftApi]

/** The destination of a request. The ids of bootstrap servers are unknown, so they get the ids -2, -3 and so on. */
export interface Peer {
  readonly id: number
  readonly host: string
  readonly port: number
}

export type QuorumInput =
  /** The time `wakeAtMs` is reached. */
  | { readonly type: 'tick' }
  /** A node has sent a request. The driver chooses `id`, and the response has the same id. */
  | {
      readonly type: 'request'
      readonly id: number
      readonly version: number
      /** The listener that received the request. The response contains the leader's address on this listener. */
      readonly listenerName: string
      readonly request: RaftRequest
    }
  /** The response to a request of this machine with the same id. */
  | { readonly type: 'response'; readonly id: number; readonly response: RaftResponse }
  /**
   * A request got no response. The error is BROKER_NOT_AVAILABLE if the connection failed or ended, UNSUPPORTED_VERSION
   * if the other node has no suitable version, or CLUSTER_AUTHORIZATION_FAILED.
   */
  | { readonly type: 'failed'; readonly id: number; readonly errorCode: number }
  /** The connection to the leader has ended, and this node did not close it. */
  | { readonly type: 'leaderDisconnected'; readonly leaderId: number }
  /** The result of `probeLeader`: the leader's port has accepted or refused the connection. */
  | { readonly type: 'leaderProbed'; readonly leaderId: number; readonly accepted: boolean }
  /**
   * This node is the leader, and its controller has appended records. The log now ends at `endOffset`. The driver
   * reports this before the next step.
   */
  | { readonly type: 'appended'; readonly endOffset: number }
  /** All records below `offset` are flushed. */
  | { readonly type: 'flushed'; readonly offset: number }
  /** The disk was full: the log lost records that were not flushed, and now ends at `endOffset`. */
  | { readonly type: 'lost'; readonly endOffset: number }
  /**
   * A snapshot was written, or old snapshots were deleted together with the log before them. `snapshots` has all that
   * exist now, oldest first.
   */
  | { readonly type: 'snapshots'; readonly snapshots: readonly SizedSnapshot[]; readonly startOffset: number }
  /** `installSnapshot` is complete. `control` has the kraft.version and the voters in the snapshot. */
  | { readonly type: 'snapshotInstalled'; readonly snapshot: SizedSnapshot; readonly control: ControlEntry | null }
  /** The fetched file is not a valid snapshot. It is deleted, and the machine requests it again. */
  | { readonly type: 'snapshotDamaged' }
  /** The leader must give up its epoch, for example because its controller failed. */
  | { readonly type: 'resign'; readonly epoch: number }
  /** Raises `kraft.version`. The same step returns `kraftVersionResponse`. */
  | { readonly type: 'upgradeKRaftVersion'; readonly version: number; readonly validateOnly: boolean }
  /**
   * The node stops. A leader first asks the others to elect a new one. When nothing is left to do, the machine returns
   * `stopped`.
   */
  | { readonly type: 'stop' }

/** A record that Raft itself writes. */
export type ControlRecord =
  | {
      readonly type: 'leaderChange'
      readonly leaderId: number
      readonly voters: readonly number[]
      readonly grantingVoters: readonly number[]
    }
  | { readonly type: 'kraftVersion'; readonly version: number }
  | { readonly type: 'voters'; readonly voters: VoterSet }

/** Bytes that the driver must read and add to the response. */
export type RecordsToRead =
  /**
   * Complete batches from `offset` on and below `endOffset`. At least one batch, even if it is larger than `maxBytes`.
   */
  | { readonly from: 'log'; readonly offset: number; readonly endOffset: number; readonly maxBytes: number }
  | { readonly from: 'snapshot'; readonly id: SnapshotId; readonly position: number; readonly maxBytes: number }

/** An effect for the driver to execute, in the order returned. */
export type QuorumWork =
  /** Leadership is lost. The controller must stop appending and serving reads. */
  | { readonly type: 'endTerm'; readonly epoch: number }
  /** Write `quorum-state` and flush it, before any other work begins. */
  | { readonly type: 'storeElection'; readonly election: ElectionState }
  /** Remove all records from `offset` on. */
  | { readonly type: 'truncate'; readonly offset: number }
  /** Append the leader's batches unchanged at the end of the log. Report `flushed` when they are flushed. */
  | { readonly type: 'append'; readonly baseOffset: number; readonly endOffset: number; readonly records: Buffer }
  /** Append one batch of control records at the end of the log. Report `flushed` when it is flushed. */
  | {
      readonly type: 'appendControl'
      readonly baseOffset: number
      readonly epoch: number
      readonly records: readonly ControlRecord[]
    }
  /** Write a snapshot chunk from the leader. Position 0 restarts the file. */
  | { readonly type: 'writeSnapshot'; readonly id: SnapshotId; readonly position: number; readonly bytes: Buffer }
  /**
   * The snapshot is complete. Flush the file, rename it, and restart the log at its end offset. Then report
   * `snapshotInstalled` in the next step.
   */
  | { readonly type: 'installSnapshot'; readonly id: SnapshotId }
  | {
      readonly type: 'respond'
      readonly id: number
      readonly response: RaftResponse
      readonly records: RecordsToRead | null
    }
  | { readonly type: 'send'; readonly id: number; readonly to: Peer; readonly request: RaftRequest }
  /** Open a new connection to the leader's port, and report the result as `leaderProbed`. */
  | { readonly type: 'probeLeader'; readonly leader: Peer }
  /** All records below `offset` are committed. The offset never decreases. */
  | { readonly type: 'commit'; readonly offset: number; readonly fullyReplicatedOffset: number }
  /** The leader that this node knows, or -1. Returned when the leader or the epoch changes. */
  | { readonly type: 'leader'; readonly leaderId: number; readonly epoch: number }
  /**
   * This node is the leader and may append records from now on. The epoch began at `startOffset`. One of its records is
   * committed, so this node has all records that earlier leaders committed, and knows that they are committed.
   */
  | { readonly type: 'beginTerm'; readonly epoch: number; readonly startOffset: number }
  | { readonly type: 'kraftVersionResponse'; readonly errorMessage: string | null }
  /** A message for the server log. */
  | { readonly type: 'log'; readonly level: 'info' | 'warn' | 'error'; readonly message: string }
  /** Persist that a log that was set aside has caught up, so the node may vote again. */
  | { readonly type: 'caughtUp' }
  /** The quorum's log has diverged from this node's committed records. Stop without changing anything. */
  | { readonly type: 'diverged'; readonly reason: string }
  /** Graceful shutdown is complete. */
  | { readonly type: 'stopped' }

/** The leader's view of a replica. Times are monotonic, in ms, and -Infinity means never. */
export interface ReplicaDescription extends ReplicaKey {
  /** -1 if it has not fetched from this leader. */
  readonly logEndOffset: number
  readonly lastFetchMs: number
  readonly lastCaughtUpMs: number
}

/** For DescribeQuorum, metrics and tests. */
export interface QuorumDescription {
  readonly role: 'Unattached' | 'Prospective' | 'Candidate' | 'Follower' | 'Leader' | 'Resigned'
  readonly epoch: number
  /** -1 if there is none. */
  readonly leaderId: number
  /** All records below this offset are committed, as far as this node knows. */
  readonly highWatermark: number
  readonly logEndOffset: number
  readonly kraftVersion: number
  readonly voters: VoterSet
  /** Empty if this node is not the leader. */
  readonly voterStates: readonly ReplicaDescription[]
  readonly observerStates: readonly ReplicaDescription[]
}

/** Observes the quorum on one node, so that simulators can check the KRaft invariants. */
export interface QuorumWatcher {
  /** Called before each effect, once all earlier effects have completed. `input` triggered the step. */
  performing(work: QuorumWork, input: QuorumInput, now: QuorumDescription): void
  /** Called after all work of a step. */
  stepped(work: readonly QuorumWork[], now: QuorumDescription): void
}
