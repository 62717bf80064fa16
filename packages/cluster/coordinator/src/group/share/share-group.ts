/**
 * Adapts a share group (KIP-932) to the `Group` interface. Instead of committing offsets, share groups keep their state
 * in the share coordinator.
 */
import {
  createShareGroupDescribeResponseDescribedGroup,
  createShareGroupDescribeResponseMember,
  createShareGroupDescribeResponseTopicPartitions,
  type DescribeGroupsResponse,
  ErrorCode,
  type ShareGroupDescribeResponse,
} from '@ottla/protocol'
import { describeMissingGroup } from '../admin.ts'
import { groupByTopic, type PartitionKey } from '../consumer/partitions.ts'
import type { TopicResolver } from '../context.ts'
import type { Group, RetentionStart } from '../group.ts'
import { type GroupRecord, shareRecords } from '../records.ts'
import { groupTombstones } from './share-records.ts'
import type { StoredShareGroup } from './stored-group.ts'

export type DescribedShareGroup = ShareGroupDescribeResponse['groups'][number]

const ASSIGNOR = 'simple'

export class ShareGroup implements Group {
  readonly type = 'share'
  readonly protocolType = 'share'
  readonly hasOffsets = false
  readonly #groupId: string
  readonly #stored: StoredShareGroup

  constructor(groupId: string, stored: StoredShareGroup) {
    this.#groupId = groupId
    this.#stored = stored
  }

  get state(): 'Empty' | 'Stable' {
    return this.isUnused ? 'Empty' : 'Stable'
  }

  get isUnused(): boolean {
    return this.#stored.members.size === 0
  }

  checkCommit(): number {
    return ErrorCode.GROUP_ID_NOT_FOUND
  }

  checkTransactionalCommit(): number {
    return ErrorCode.GROUP_ID_NOT_FOUND
  }

  checkFetch(): number {
    return ErrorCode.NONE
  }

  checkDeleteOffsets(): number {
    return ErrorCode.GROUP_ID_NOT_FOUND
  }

  checkDelete(): number {
    return this.isUnused ? ErrorCode.NONE : ErrorCode.NON_EMPTY_GROUP
  }

  isSubscribedTo(topic: string): boolean {
    return [...this.#stored.members.values()].some(({ subscribedTopicNames }) => subscribedTopicNames.includes(topic))
  }

  retentionStart(): RetentionStart {
    return null
  }

  tombstones(): GroupRecord[] {
    return shareRecords(groupTombstones(this.#groupId))
  }

  describe(apiVersion: number): DescribeGroupsResponse['groups'][number] {
    return describeMissingGroup(this.#groupId, apiVersion, true)
  }

  /** The response for ShareGroupDescribe. */
  describeMembers(topics: TopicResolver): DescribedShareGroup {
    const { members, assignments, epoch, assignmentEpoch } = this.#stored
    return createShareGroupDescribeResponseDescribedGroup({
      groupId: this.#groupId,
      groupState: this.state,
      groupEpoch: epoch,
      assignmentEpoch,
      assignorName: ASSIGNOR,
      members: Array.from(members, ([memberId, { rackId, clientId, clientHost, subscribedTopicNames }]) => {
        const assignment = assignments.get(memberId)
        return createShareGroupDescribeResponseMember({
          memberId,
          rackId,
          memberEpoch: assignment?.epoch ?? 0,
          clientId,
          clientHost,
          subscribedTopicNames: [...subscribedTopicNames],
          assignment: { topicPartitions: withTopicNames(assignment?.partitions ?? [], topics), unknownTags: null },
        })
      }),
    })
  }
}

/** Deleted topics are left out. */
function withTopicNames(
  partitions: Iterable<PartitionKey>,
  topics: TopicResolver,
): DescribedShareGroup['members'][number]['assignment']['topicPartitions'] {
  return groupByTopic(partitions).flatMap((topic) => {
    const topicName = topics.nameOf(topic.topicId)
    return topicName === null ? [] : createShareGroupDescribeResponseTopicPartitions({ ...topic, topicName })
  })
}
