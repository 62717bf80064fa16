/** Adapts a consumer group (KIP-848) to the `Group` interface. */
import {
  type ConsumerGroupDescribeResponse,
  createConsumerGroupDescribeResponseDescribedGroup,
  createConsumerGroupDescribeResponseMember,
  createConsumerGroupDescribeResponseTopicPartitions,
  type DescribeGroupsResponse,
  ErrorCode,
  type OffsetCommitRequest,
} from '@ottla/protocol'
import { describeMissingGroup } from '../admin.ts'
import type { TopicResolver } from '../context.ts'
import { FIRST_COMMIT_VERSION_WITH_MEMBER_EPOCH, type Group, type RetentionStart } from '../group.ts'
import { consumerRecords, type GroupRecord } from '../records.ts'
import { groupByTopic, type PartitionKey, partitionKey } from './partitions.ts'
import { MemberState, NEW_MEMBER } from './reconcile.ts'
import type { StoredConsumerGroup } from './stored-group.ts'
import { isClassic, topicsOf } from './subscriptions.ts'

export type DescribedConsumerGroup = ConsumerGroupDescribeResponse['groups'][number]

const CLASSIC_MEMBER = 0
const CONSUMER_MEMBER = 1

export class ConsumerGroup implements Group {
  readonly type = 'consumer'
  readonly protocolType = 'consumer'
  readonly hasOffsets = true
  readonly #groupId: string
  readonly #stored: StoredConsumerGroup
  readonly #topics: TopicResolver

  constructor(groupId: string, stored: StoredConsumerGroup, topics: TopicResolver) {
    this.#groupId = groupId
    this.#stored = stored
    this.#topics = topics
  }

  get state(): 'Empty' | 'Assigning' | 'Reconciling' | 'Stable' {
    const { members, assignments, epoch, assignmentEpoch } = this.#stored
    if (members.size === 0) return 'Empty'
    if (epoch > assignmentEpoch) return 'Assigning'
    for (const memberId of members.keys()) {
      const assignment = assignments.get(memberId) ?? NEW_MEMBER
      if (assignment.epoch !== assignmentEpoch || assignment.state !== MemberState.STABLE) return 'Reconciling'
    }
    return 'Stable'
  }

  get isUnused(): boolean {
    return this.#stored.members.size === 0
  }

  /** An older epoch is accepted if the member has owned the partitions since that epoch (KIP-1251). */
  checkCommit(request: OffsetCommitRequest, apiVersion: number): number {
    const { memberId, generationIdOrMemberEpoch: epoch } = request
    if (epoch < 0 && this.isUnused) return ErrorCode.NONE
    const member = this.#stored.assignments.get(memberId)
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID
    if (isClassic(this.#stored.members.get(memberId))) {
      return epoch === member.epoch ? ErrorCode.NONE : ErrorCode.ILLEGAL_GENERATION
    }
    if (apiVersion < FIRST_COMMIT_VERSION_WITH_MEMBER_EPOCH) return ErrorCode.UNSUPPORTED_VERSION
    if (epoch === member.epoch) return ErrorCode.NONE
    const wasOwnedAtEpoch = (partition: PartitionKey): boolean =>
      (member.assigned.get(partition) ?? member.revoking.get(partition) ?? Number.POSITIVE_INFINITY) <= epoch
    const isCurrent =
      epoch < member.epoch &&
      request.topics.every(({ name, partitions }) =>
        partitions.every(({ partitionIndex }) =>
          wasOwnedAtEpoch(partitionKey(this.#topics.idOf(name) ?? '', partitionIndex)),
        ),
      )
    return isCurrent ? ErrorCode.NONE : ErrorCode.STALE_MEMBER_EPOCH
  }

  checkTransactionalCommit(request: OffsetCommitRequest): number {
    return this.checkCommit(request, FIRST_COMMIT_VERSION_WITH_MEMBER_EPOCH)
  }

  checkFetch(memberId: string | null, memberEpoch: number): number {
    if (memberId === null && memberEpoch < 0) return ErrorCode.NONE
    const member = this.#stored.assignments.get(memberId ?? '')
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID
    if (member.epoch === memberEpoch) return ErrorCode.NONE
    return isClassic(this.#stored.members.get(memberId ?? ''))
      ? ErrorCode.ILLEGAL_GENERATION
      : ErrorCode.STALE_MEMBER_EPOCH
  }

  checkDeleteOffsets(): number {
    return ErrorCode.NONE
  }

  checkDelete(): number {
    return this.isUnused ? ErrorCode.NONE : ErrorCode.NON_EMPTY_GROUP
  }

  isSubscribedTo(topic: string): boolean {
    const { members } = this.#stored
    return [...members.values()].some((member) => topicsOf(member, this.#patterns()).includes(topic))
  }

  /** Offsets of topics that members read do not expire. */
  retentionStart(): RetentionStart {
    return ({ value }) => Number(value.commitTimestamp)
  }

  tombstones(): GroupRecord[] {
    return consumerRecords(this.#stored.tombstones(this.#groupId))
  }

  describe(apiVersion: number): DescribeGroupsResponse['groups'][number] {
    return describeMissingGroup(this.#groupId, apiVersion, true)
  }

  /** The response for ConsumerGroupDescribe. */
  describeMembers(assignorName: string): DescribedConsumerGroup {
    const { members, assignments, epoch, assignmentEpoch } = this.#stored
    return createConsumerGroupDescribeResponseDescribedGroup({
      groupId: this.#groupId,
      groupState: this.state,
      groupEpoch: epoch,
      assignmentEpoch,
      assignorName,
      members: Array.from(members, ([memberId, member]) => {
        const assignment = assignments.get(memberId) ?? NEW_MEMBER
        return createConsumerGroupDescribeResponseMember({
          memberId,
          instanceId: member.instanceId,
          rackId: member.rackId,
          memberEpoch: assignment.epoch,
          clientId: member.clientId,
          clientHost: member.clientHost,
          subscribedTopicNames: [...member.subscribedTopicNames],
          subscribedTopicRegex: member.subscribedTopicRegex ?? '',
          assignment: this.#describeAssignment([...assignment.assigned.keys(), ...assignment.revoking.keys()]),
          targetAssignment: this.#describeAssignment(this.#stored.targetOf(memberId)),
          memberType: isClassic(member) ? CLASSIC_MEMBER : CONSUMER_MEMBER,
        })
      }),
    })
  }

  /** Deleted topics are left out. */
  #describeAssignment(partitions: Iterable<PartitionKey>): DescribedConsumerGroup['members'][number]['assignment'] {
    const topicPartitions = groupByTopic(partitions).flatMap((topic) => {
      const topicName = this.#topics.nameOf(topic.topicId)
      return topicName === null ? [] : createConsumerGroupDescribeResponseTopicPartitions({ ...topic, topicName })
    })
    return { topicPartitions, unknownTags: null }
  }

  #patterns(): ReadonlyMap<string, readonly string[]> {
    return new Map([...this.#stored.patterns].map(([pattern, { topics }]) => [pattern, topics]))
  }
}
