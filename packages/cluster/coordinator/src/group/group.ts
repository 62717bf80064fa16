/**
 * The interface between a shard and a group of any protocol. Requests that only one protocol has, such as JoinGroup, do
 * not use it.
 *
 * To add a protocol, implement this interface. `GroupShard` finds the group by its id.
 */
import type { DescribeGroupsResponse, OffsetCommitRequest } from '@ottla/protocol'
import type { CommittedOffset } from './offset-table.ts'
import type { GroupRecord } from './records.ts'

/** OffsetCommit can return STALE_MEMBER_EPOCH since this version. */
export const FIRST_COMMIT_VERSION_WITH_MEMBER_EPOCH = 9

export type GroupType = 'classic' | 'consumer' | 'share' | 'streams'

/**
 * Returns the time at which the retention of an offset begins, in ms since the epoch. null: the offsets do not expire.
 */
export type RetentionStart = ((committed: CommittedOffset) => number) | null

/** Methods that begin with `check` return an error code, or NONE. */
export interface Group {
  readonly type: GroupType
  /** The state in ListGroups. */
  readonly state: string
  /** The protocol type in ListGroups. Empty if no member has set it. */
  readonly protocolType: string
  /** False for share groups, which do not commit offsets. */
  readonly hasOffsets: boolean
  /** True if the group has no current or pending members. Such a group is deleted when its last offset expires. */
  readonly isUnused: boolean
  /** Checks if this member may commit offsets. */
  checkCommit(request: OffsetCommitRequest, apiVersion: number): number
  /** Checks if a producer may commit offsets of this member in a transaction. */
  checkTransactionalCommit(request: OffsetCommitRequest): number
  /** Checks if this member may read offsets. An admin client has the member id null and a negative epoch. */
  checkFetch(memberId: string | null, memberEpoch: number): number
  /** Checks if an admin client may delete single offsets. `isSubscribedTo` still protects topics. */
  checkDeleteOffsets(): number
  /** Checks if an admin client may delete the group. */
  checkDelete(): number
  /** True if a member may be reading the topic. Then its offsets are not deleted. */
  isSubscribedTo(topic: string): boolean
  retentionStart(): RetentionStart
  /** The records that delete the group, without its offsets. Their order matters to Kafka. */
  tombstones(): GroupRecord[]
  /** The response for DescribeGroups. It only describes classic groups. Other protocols have their own requests. */
  describe(apiVersion: number): DescribeGroupsResponse['groups'][number]
}
