/** Adapts a classic group to the `Group` interface. */
import { type DescribeGroupsResponse, ErrorCode, type OffsetCommitRequest } from '@ottla/protocol'
import { describeClassicGroup } from '../admin.ts'
import type { Group, RetentionStart } from '../group.ts'
import { classicGroupTombstone, type GroupRecord } from '../records.ts'
import type { ClassicGroup } from './group.ts'

export class ClassicGroupAdapter implements Group {
  readonly type = 'classic'
  readonly hasOffsets = true
  readonly #group: ClassicGroup

  constructor(group: ClassicGroup) {
    this.#group = group
  }

  get state(): string {
    return this.#group.state
  }

  get protocolType(): string {
    return this.#group.protocolType ?? ''
  }

  get isUnused(): boolean {
    return this.#group.state === 'Empty' && this.#group.pendingJoin.size === 0
  }

  /** A consumer without a group commits with a negative generation. */
  checkCommit({ memberId, groupInstanceId, generationIdOrMemberEpoch: generation }: OffsetCommitRequest): number {
    const group = this.#group
    if (generation < 0 && group.state === 'Empty') return ErrorCode.NONE
    if (generation < 0 && memberId === '' && groupInstanceId === null) return ErrorCode.UNKNOWN_MEMBER_ID
    const error = group.validateMember(memberId, groupInstanceId)
    if (error !== ErrorCode.NONE) return error
    if (generation !== group.generation) return ErrorCode.ILLEGAL_GENERATION
    // In CompletingRebalance the member has no assignment yet, so its offsets belong to the previous generation, and it
    // should rejoin. In PreparingRebalance commits are allowed, because members commit before they rejoin.
    return group.state === 'CompletingRebalance' ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE
  }

  /** A transaction may commit offsets while the group waits for its assignment. A plain commit may not. */
  checkTransactionalCommit(request: OffsetCommitRequest): number {
    const error = this.checkCommit(request)
    return error === ErrorCode.REBALANCE_IN_PROGRESS ? ErrorCode.NONE : error
  }

  checkFetch(): number {
    return ErrorCode.NONE
  }

  checkDeleteOffsets(): number {
    const knowsTopics = this.#group.state === 'Empty' || this.#group.usesConsumerProtocol
    return knowsTopics ? ErrorCode.NONE : ErrorCode.NON_EMPTY_GROUP
  }

  checkDelete(): number {
    return this.#group.state === 'Empty' ? ErrorCode.NONE : ErrorCode.NON_EMPTY_GROUP
  }

  isSubscribedTo(topic: string): boolean {
    return this.#group.isSubscribedTo(topic)
  }

  /**
   * For a group without a protocol type, the retention of an offset begins at its commit. A group with members keeps
   * its offsets. The exception is a Stable group of consumers: offsets of topics that no member reads may expire.
   */
  retentionStart(): RetentionStart {
    const group = this.#group
    const sinceCommit: RetentionStart = ({ value }) => Number(value.commitTimestamp)
    if (group.protocolType === null) return sinceCommit
    if (group.state === 'Empty') return group.stateTimestamp < 0 ? sinceCommit : () => group.stateTimestamp
    return group.usesConsumerProtocol && group.knowsSubscriptions && group.state === 'Stable' ? sinceCommit : null
  }

  tombstones(): GroupRecord[] {
    return [classicGroupTombstone(this.#group.groupId)]
  }

  describe(): DescribeGroupsResponse['groups'][number] {
    return describeClassicGroup(this.#group)
  }
}
