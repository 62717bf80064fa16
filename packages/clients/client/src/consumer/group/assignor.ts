import { compareStrings } from '@ottla/base'
import type { TopicPartition } from '../../engine/call-leaders.ts'

/** A member's subscription, as the group leader sees it during assignment. */
export interface GroupMemberInfo {
  readonly memberId: string
  /** null if the member is not static. */
  readonly groupInstanceId: string | null
  readonly topics: readonly string[]
  /** The partitions that the member read before this rebalance. */
  readonly owned: readonly TopicPartition[]
  /** The generation in which it read them. -1 if the member does not send it. */
  readonly generation: number
  readonly rack: string | null
  /** The result of this assignor's `userData` on the member. */
  readonly userData: Buffer | null
}

/** The partitions of a member, with additional data for its `onAssignment`. */
export interface MemberAssignment {
  readonly partitions: readonly TopicPartition[]
  readonly userData: Buffer | null
}

type GroupAssignment = ReadonlyMap<string, readonly TopicPartition[] | MemberAssignment>

/**
 * Assigns the partitions of the group's topics to its members. The broker chooses an assignor whose `name` all members
 * support, and one member, the leader, calls `assign`. Members in other languages need an assignor with the same name
 * and the same data format.
 */
export interface PartitionAssignor {
  /** The name in the protocol, for example `range`. */
  readonly name: string
  /**
   * If true, members continue to read during a rebalance, and stop only for partitions that move (KIP-429). Then
   * `assign` must omit partitions that another member still reads. The group assigns them in a second rebalance.
   */
  readonly cooperative?: boolean
  /** The latest version of the subscription message that all members with this assignor can read. Default 3. */
  readonly subscriptionVersion?: number
  /** Returns additional data for the leader. */
  readonly userData?: (owned: readonly TopicPartition[], generation: number) => Buffer | null
  /**
   * `partitions` has the number of partitions of each existing topic. A member that is not in the result gets no
   * partitions.
   */
  readonly assign: (
    members: readonly GroupMemberInfo[],
    partitions: ReadonlyMap<string, number>,
  ) => GroupAssignment | Promise<GroupAssignment>
  /**
   * Gets the leader's additional data for this member, before its partitions change. Returns the time at which this
   * member begins another rebalance, in ms since the epoch, or null. If it throws, the consumer fails with this error.
   */
  readonly onAssignment?: (userData: Buffer | null) => number | null
}

/** Sorts members like Kafka's assignors: first static members by instance id, then the others by member id. */
export function sortMembers(members: readonly GroupMemberInfo[]): GroupMemberInfo[] {
  return [...members].sort((a, b) => {
    if (a.groupInstanceId !== null && b.groupInstanceId !== null) {
      return compareStrings(a.groupInstanceId, b.groupInstanceId)
    }
    if (a.groupInstanceId !== null) return -1
    return b.groupInstanceId === null ? compareStrings(a.memberId, b.memberId) : 1
  })
}

/** Returns all partitions of all subscribed topics, sorted by topic name and partition number. */
export function allPartitions(
  members: readonly GroupMemberInfo[],
  partitions: ReadonlyMap<string, number>,
): TopicPartition[] {
  const topics = [...new Set(members.flatMap(({ topics }) => topics))].sort(compareStrings)
  return topics.flatMap((topic) =>
    Array.from({ length: partitions.get(topic) ?? 0 }, (_, partition) => ({ topic, partition })),
  )
}
