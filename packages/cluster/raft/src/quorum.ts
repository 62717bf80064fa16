import type { Uuid } from '@ottla/base'
import type { LeaderTerm } from './leader-term.ts'
import type { ControllerEndpoint } from './voters.ts'

/**
 * The voters of the metadata log and their leader, as one node sees them. This node can become the leader at any time,
 * lose the leadership, and become the leader again in a later epoch.
 */
export interface Quorum {
  readonly leader: LeaderAndEpoch
  /** The term of this node while it is the leader. Otherwise null. */
  readonly term: LeaderTerm | null
  /** Returns a function that unsubscribes. */
  subscribe(listener: QuorumListener): () => void
  /** Joins the quorum without waiting for a leader. */
  start(): Promise<void>
  /**
   * Ends the term of this node, because its controller cannot continue. The voters elect a leader again. Ignored if the
   * epoch has changed.
   */
  resign(epoch: number): void
  describe(): QuorumDescription
  /** Ends the term of this node and leaves the quorum. Does not close the log. Idempotent. */
  close(): Promise<void>
}

export interface LeaderAndEpoch {
  /** -1 if this node knows no leader. */
  readonly leaderId: number
  readonly epoch: number
}

export interface QuorumListener {
  /**
   * The leader or the epoch has changed. If this node is the leader, `term` is the log for its controller, until the
   * log calls `ended`. That happens before the next call of `leaderChanged`.
   */
  leaderChanged(leader: LeaderAndEpoch, term: LeaderTerm | null): void
}

/** The fields of DescribeQuorum. */
export interface QuorumDescription extends LeaderAndEpoch {
  readonly kraftVersion: number
  readonly highWatermark: number
  readonly voters: readonly ReplicaDescription[]
  readonly observers: readonly ReplicaDescription[]
}

export interface ReplicaDescription {
  readonly nodeId: number
  readonly directoryId: Uuid
  readonly endpoints: readonly ControllerEndpoint[]
  /** -1 if it is unknown. */
  readonly logEndOffset: number
  /**
   * The wall clock in ms at the last fetch, and at the last fetch that reached the end of the log. -1 if there was
   * none.
   */
  readonly lastFetchMs: number
  readonly lastCaughtUpMs: number
}
