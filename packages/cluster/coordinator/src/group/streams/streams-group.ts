/** Adapts a streams group (KIP-1071) to the `Group` interface. */
import {
  createStreamsGroupDescribeResponseAssignment,
  createStreamsGroupDescribeResponseDescribedGroup,
  createStreamsGroupDescribeResponseMember,
  createStreamsGroupDescribeResponseSubtopology,
  createStreamsGroupDescribeResponseTopicInfo,
  createStreamsGroupDescribeResponseTopology,
  type DescribeGroupsResponse,
  ErrorCode,
  type OffsetCommitRequest,
  type StreamsGroupDescribeResponse,
  streamsSourcesOf,
  type StreamsGroupTopologyValueTopicInfo as TopicInfo,
} from '@ottla/protocol'
import { describeMissingGroup } from '../admin.ts'
import { FIRST_COMMIT_VERSION_WITH_MEMBER_EPOCH, type Group, type RetentionStart } from '../group.ts'
import { type GroupRecord, streamsRecords } from '../records.ts'
import { MemberState, NEW_MEMBER } from './reconcile.ts'
import type { StoredStreamsGroup } from './stored-group.ts'
import { groupBySubtopology, type TaskKey, type TaskKind, taskKey } from './tasks.ts'
import type { ConfiguredTopology } from './topology.ts'

export type DescribedStreamsGroup = StreamsGroupDescribeResponse['groups'][number]
type Topology = NonNullable<DescribedStreamsGroup['topology']>

export class StreamsGroup implements Group {
  readonly type = 'streams'
  readonly protocolType = 'streams'
  readonly hasOffsets = true
  readonly #groupId: string
  readonly #stored: StoredStreamsGroup

  constructor(groupId: string, stored: StoredStreamsGroup) {
    this.#groupId = groupId
    this.#stored = stored
  }

  get state(): 'Empty' | 'NotReady' | 'Assigning' | 'Reconciling' | 'Stable' {
    const { members, assignments, epoch, assignmentEpoch, topology, metadata } = this.#stored
    if (members.size === 0) return 'Empty'
    if (topology === null || topology.epoch !== metadata?.validatedTopologyEpoch) return 'NotReady'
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

  /** An older epoch is accepted if the member has owned the tasks since that epoch. */
  checkCommit(request: OffsetCommitRequest, apiVersion: number): number {
    const { memberId, generationIdOrMemberEpoch: epoch } = request
    if (epoch < 0 && this.isUnused) return ErrorCode.NONE
    if (!this.#stored.members.has(memberId)) return ErrorCode.UNKNOWN_MEMBER_ID
    if (apiVersion < FIRST_COMMIT_VERSION_WITH_MEMBER_EPOCH) return ErrorCode.UNSUPPORTED_VERSION
    const member = this.#stored.assignments.get(memberId) ?? NEW_MEMBER
    if (epoch === member.epoch) return ErrorCode.NONE
    const wasOwnedAtEpoch = (task: TaskKey | null): boolean => {
      const since = task === null ? undefined : (member.assigned.active.get(task) ?? member.revoking.active.get(task))
      return since !== undefined && since <= epoch
    }
    const isCurrent =
      epoch < member.epoch &&
      request.topics.every(({ name, partitions }) =>
        partitions.every(({ partitionIndex }) => wasOwnedAtEpoch(this.#taskOf(name, partitionIndex))),
      )
    return isCurrent ? ErrorCode.NONE : ErrorCode.STALE_MEMBER_EPOCH
  }

  checkTransactionalCommit(request: OffsetCommitRequest): number {
    return this.checkCommit(request, FIRST_COMMIT_VERSION_WITH_MEMBER_EPOCH)
  }

  checkFetch(memberId: string | null, memberEpoch: number): number {
    if (memberId === null && memberEpoch < 0) return ErrorCode.NONE
    if (!this.#stored.members.has(memberId ?? '')) return ErrorCode.UNKNOWN_MEMBER_ID
    const { epoch } = this.#stored.assignments.get(memberId ?? '') ?? NEW_MEMBER
    return epoch === memberEpoch ? ErrorCode.NONE : ErrorCode.STALE_MEMBER_EPOCH
  }

  checkDeleteOffsets(): number {
    return ErrorCode.NONE
  }

  checkDelete(): number {
    return this.isUnused ? ErrorCode.NONE : ErrorCode.NON_EMPTY_GROUP
  }

  isSubscribedTo(topic: string): boolean {
    return !this.isUnused && this.#taskOf(topic, 0) !== null
  }

  /** Offsets of topics that the application reads do not expire. */
  retentionStart(): RetentionStart {
    return ({ value }) => Number(value.commitTimestamp)
  }

  tombstones(): GroupRecord[] {
    return streamsRecords(this.#stored.tombstones(this.#groupId))
  }

  describe(apiVersion: number): DescribeGroupsResponse['groups'][number] {
    return describeMissingGroup(this.#groupId, apiVersion, true)
  }

  /**
   * The response for StreamsGroupDescribe. `configured` has the numbers of partitions, if the topics have been checked.
   */
  describeMembers(configured: ConfiguredTopology | null): DescribedStreamsGroup {
    const { members, assignments, epoch, assignmentEpoch } = this.#stored
    const described = (tasks: Readonly<Record<TaskKind, { keys(): Iterable<TaskKey> }>>) =>
      createStreamsGroupDescribeResponseAssignment({
        activeTasks: groupBySubtopology(tasks.active.keys()),
        standbyTasks: groupBySubtopology(tasks.standby.keys()),
        warmupTasks: groupBySubtopology(tasks.warmup.keys()),
      })
    return createStreamsGroupDescribeResponseDescribedGroup({
      groupId: this.#groupId,
      groupState: this.state,
      groupEpoch: epoch,
      assignmentEpoch,
      assignorName: 'sticky',
      topology: this.#describeTopology(configured?.problem === null ? configured.partitionCounts : new Map()),
      members: Array.from(members, ([memberId, member]) => {
        const assignment = assignments.get(memberId) ?? NEW_MEMBER
        return createStreamsGroupDescribeResponseMember({
          ...member,
          memberId,
          memberEpoch: assignment.epoch,
          assignment: described(assignment.assigned),
          targetAssignment: described(this.#stored.targetOf(memberId)),
        })
      }),
    })
  }

  #describeTopology(counts: ReadonlyMap<string, number>): Topology | null {
    const { topology } = this.#stored
    if (topology === null) return null
    const described = (topics: readonly TopicInfo[]) =>
      topics
        .toSorted((a, b) => (a.name < b.name ? -1 : 1))
        .map((topic) =>
          createStreamsGroupDescribeResponseTopicInfo({
            ...topic,
            partitions: counts.get(topic.name) ?? topic.partitions,
          }),
        )
    const subtopologies = topology.subtopologies
      .toSorted((a, b) => (a.subtopologyId < b.subtopologyId ? -1 : 1))
      .map((subtopology) =>
        createStreamsGroupDescribeResponseSubtopology({
          subtopologyId: subtopology.subtopologyId,
          sourceTopics: subtopology.sourceTopics.toSorted(),
          repartitionSinkTopics: subtopology.repartitionSinkTopics.toSorted(),
          repartitionSourceTopics: described(subtopology.repartitionSourceTopics),
          stateChangelogTopics: described(subtopology.stateChangelogTopics),
        }),
      )
    return createStreamsGroupDescribeResponseTopology({ epoch: topology.epoch, subtopologies })
  }

  /** The task that reads the partition. null if the application does not read the topic. */
  #taskOf(topic: string, partition: number): TaskKey | null {
    const subtopology = this.#stored.topology?.subtopologies.find((candidate) =>
      streamsSourcesOf(candidate).includes(topic),
    )
    return subtopology === undefined ? null : taskKey(subtopology.subtopologyId, partition)
  }
}
