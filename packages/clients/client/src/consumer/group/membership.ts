import type { TopicPartition } from '../../engine/call-leaders.ts'

/** The identity of a consumer in its group. Commits contain it. */
export interface ConsumerGroupMetadata {
  readonly groupId: string
  readonly memberId: string
  /** With the protocol of KIP-848, this is the member epoch. -1 before the consumer has joined. */
  readonly generationId: number
  readonly groupInstanceId: string | null
  /** The member that assigns the partitions. undefined if the broker does that. */
  readonly leaderId?: string
  /** The name of the assignor, for example `range`. */
  readonly assignor?: string
}

type Offsets = readonly (TopicPartition & { readonly offset: number })[]

/** Sends `offsets` through `send`, which the consumer may call repeatedly and with adapted arguments. */
type TransactionalCommitter = (
  offsets: Offsets,
  send: (group: ConsumerGroupMetadata, offsets: Offsets) => Promise<void>,
) => Promise<void>

/** Links each `groupMetadata` to its consumer, which knows the records in flight and the current generation. */
export const transactionalCommitters: WeakMap<object, TransactionalCommitter> = new WeakMap()

/** The consumer's assignment callbacks. Calls never overlap. */
export interface Assignee {
  /** The partitions that the consumer currently reads. */
  readonly owned: readonly TopicPartition[]
  /** Adds partitions. Resolves when the consumer reads them. */
  assigned(partitions: readonly TopicPartition[]): Promise<void>
  /** Removes partitions. Resolves when their records are processed and committed. */
  revoked(partitions: readonly TopicPartition[]): Promise<void>
  /**
   * Removes partitions that another member may already read. Their offsets can no longer be committed. `failure` is the
   * error that ends the membership, if any. The call does not reject then.
   */
  lost(partitions: readonly TopicPartition[], failure?: Error): Promise<void>
  /** The assignment has topics that this member has not subscribed to. It does not read them. */
  unsubscribed?(assigned: readonly string[], subscribed: readonly string[]): void
  /** The membership has ended with a non-retriable error. */
  failed(error: Error): void
}

/** A member of a group, from `start` to `leave`. */
export interface Membership {
  readonly identity: ConsumerGroupMetadata
  /** False while the member joins, or cannot reach the coordinator. */
  readonly isStable: boolean
  /** In a classic group, settles with the latest SyncGroup request. The coordinator rejects commits until then. */
  readonly pendingSync?: Promise<unknown>
  start(): void
  /** Call when the topics have changed. */
  subscribe(topics: readonly string[]): void
  /**
   * Removes all partitions, and leaves the group. A static member stays in the group, because it may restart soon.
   * With the classic protocol, the coordinator logs `reason` (KIP-800).
   */
  leave(reason?: string): Promise<void>
}

export interface MembershipOptions {
  readonly groupId: string
  readonly groupInstanceId: string | null
  readonly sessionTimeoutMs: number
  readonly heartbeatIntervalMs: number
  readonly rebalanceTimeoutMs: number
  readonly clientRack: string
  /** The connection lane for requests that may block on the broker. See `Channel`. */
  readonly lane: string
}
