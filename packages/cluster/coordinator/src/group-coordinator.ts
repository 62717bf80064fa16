/**
 * The group coordinator of a broker. It routes each group request to the shard of its group id, and builds the response
 * for the request's version. There is one shard per `__consumer_offsets` partition that this broker leads.
 */
import { type Clock, type Logger, LogSummarizer, type Metrics, type Random } from '@ottla/base'
import type { MetadataDelta } from '@ottla/metadata'
import {
  type ConsumerGroupHeartbeatResponse,
  createConsumerGroupDescribeResponseDescribedGroup,
  createConsumerGroupHeartbeatResponse,
  createDeleteGroupsResponse,
  createDeleteGroupsResponseDeletableGroupResult,
  createDescribeGroupsResponse,
  createDescribeGroupsResponseDescribedGroup,
  createHeartbeatResponse,
  createLeaveGroupResponse,
  createListGroupsResponse,
  createOffsetCommitRequest,
  createOffsetCommitRequestTopic,
  createOffsetCommitResponse,
  createOffsetDeleteResponse,
  createStreamsGroupDescribeResponseDescribedGroup,
  createStreamsGroupHeartbeatResponse,
  createTxnOffsetCommitResponse,
  type DeleteGroupsRequest,
  type DeleteGroupsResponse,
  type DescribeGroupsRequest,
  type DescribeGroupsResponse,
  ErrorCode,
  type HeartbeatRequest,
  type HeartbeatResponse,
  type JoinGroupRequest,
  type JoinGroupResponse,
  type LeaveGroupRequest,
  type LeaveGroupResponse,
  type ListGroupsRequest,
  type ListGroupsResponse,
  type OffsetCommitRequest,
  OffsetCommitRequestType,
  type OffsetCommitResponse,
  type OffsetDeleteRequest,
  type OffsetDeleteResponse,
  type OffsetFetchRequest,
  type OffsetFetchResponse,
  type SyncGroupRequest,
  type SyncGroupResponse,
  type TxnOffsetCommitRequest,
  type TxnOffsetCommitResponse,
} from '@ottla/protocol'
import type { EndTransaction, ReplicatedLog } from '@ottla/state-machine'
import { coordinatorFetchError } from './append-errors.ts'
import type { Coordinator } from './coordinator.ts'
import { joinError, syncError } from './group/classic/group.ts'
import type { Outcome } from './group/classic/scope.ts'
import type { GroupConfig } from './group/config.ts'
import type { DescribedConsumerGroup } from './group/consumer/consumer-group.ts'
import type { ConsumerHeartbeat } from './group/consumer/scope.ts'
import type { GroupRequestContext, TopicResolver } from './group/context.ts'
import {
  type FetchedGroup,
  type FetchGroup,
  fetchFromGroup,
  fetchGroupsOf,
  fetchResponse,
} from './group/fetch-response.ts'
import { silentObserver } from './group/observer.ts'
import { type GroupRecord, groupRecordCodec } from './group/records.ts'
import { GroupShard } from './group/shard.ts'
import { type DisconnectedMember, isSessionTimerOf, skippedMsOf } from './group/skipped-time.ts'
import type { StreamsReply } from './group/streams/heartbeat.ts'
import type { StreamsHeartbeat } from './group/streams/scope.ts'
import type { DescribedStreamsGroup } from './group/streams/streams-group.ts'
import { commitError, mergeCommitted, mergeDeleted, resolveCommitTopics, resolveDeleteTopics } from './group/topics.ts'
import { registerGroupMetrics } from './group-metrics.ts'
import { partitionFor } from './partition-for.ts'
import { ShardHosts } from './shard-hosts.ts'
import { ShareGroups, type ShareStateStore } from './share-groups.ts'

export interface GroupCoordinatorOptions {
  readonly config: GroupConfig
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly metrics?: Metrics
  /** Called when a group has a new generation whose assignment is committed. */
  readonly onGroupStable?: (groupId: string, generation: number, memberCount: number) => void
  readonly topics: TopicResolver
  /** The number of partitions of `__consumer_offsets`. 0 if the topic does not exist. */
  readonly partitionCount: () => number
  readonly shareState: ShareStateStore
}

/** Since this version SyncGroup must contain the protocol (KIP-559). */
const FIRST_SYNC_VERSION_WITH_PROTOCOL = 5
/** Since this version LeaveGroup has several members, with a result for each (KIP-345). */
const FIRST_LEAVE_VERSION_WITH_MEMBERS = 3
const FIRST_JOIN_VERSION_WITH_NULL_PROTOCOL = 7
const FIRST_TXN_COMMIT_VERSION_WITH_TOPIC_IDS = 6
/** Versions of OffsetCommit with topic names and with topic ids. */
const FIRST_COMMIT_VERSION = OffsetCommitRequestType.minVersion
const LAST_COMMIT_VERSION = OffsetCommitRequestType.maxVersion

export class GroupCoordinator implements Coordinator<GroupRecord> {
  readonly codec: typeof groupRecordCodec = groupRecordCodec
  readonly shares: ShareGroups
  readonly #config: GroupConfig
  readonly #logger: Logger
  readonly #summarizer: LogSummarizer
  readonly #topics: TopicResolver & { version: number }
  readonly #partitionCount: () => number
  readonly #hosts: ShardHosts<GroupRecord, GroupShard>

  constructor(options: GroupCoordinatorOptions) {
    this.#config = options.config
    this.#logger = options.logger
    this.#topics = { ...options.topics, version: 0 }
    this.#partitionCount = options.partitionCount
    const { config, clock, random, logger, metrics, onGroupStable = () => {} } = options
    const observer =
      metrics === undefined
        ? { ...silentObserver, rebalanceCompleted: onGroupStable }
        : registerGroupMetrics(metrics, () => this.#hosts.shards(), onGroupStable)
    this.#summarizer = new LogSummarizer(clock, ['group', 'reason', 'clientId'])
    const eventLogger = this.#summarizer.wrap(logger)
    this.#hosts = new ShardHosts({
      clock,
      logger,
      makeShard: (timers, name) =>
        new GroupShard({
          config,
          timers,
          random: random.fork(name),
          logger: eventLogger,
          observer,
          topics: this.#topics,
        }),
    })
    this.shares = new ShareGroups({
      hosts: this.#hosts,
      partitionFor: (groupId) => this.partitionFor(groupId),
      store: options.shareState,
      topics: options.topics,
      logger,
    })
  }

  /**
   * The partition of `__consumer_offsets` whose leader is the coordinator of the group. -1 if the topic does not exist.
   */
  partitionFor(groupId: string): number {
    const count = this.#partitionCount()
    return count === 0 ? -1 : partitionFor(groupId, count)
  }

  /** For tests that advance the clock by `ms`. Expires offsets and the sessions of disconnected members. */
  async skipTime(ms: number, disconnected: readonly DisconnectedMember[]): Promise<void> {
    await this.#hosts.fastForward((key) => skippedMsOf(key, ms, disconnected, this.#config))
  }

  /** Ends the sessions of these members now, or of all members if `memberIds` is null. */
  async expireSessions(groupId: string, memberIds: readonly string[] | null): Promise<void> {
    const ids = memberIds ?? [...this.#hosts.shards()].flatMap((shard) => shard.memberIdsOf(groupId))
    if (ids.length === 0) return
    await this.#hosts.fastForward((key) => (ids.some((id) => isSessionTimerOf(key, groupId, id)) ? Infinity : 0))
  }

  /** Resolves when the group's partition is loaded or cannot be loaded; immediately if another broker leads it. */
  async whenLoaded(groupId: string): Promise<void> {
    await this.#hosts.whenLoaded(this.partitionFor(groupId))
  }

  onElection(partition: number, log: ReplicatedLog<GroupRecord>, leaderEpoch: number): Promise<void> {
    return this.#hosts.elect(partition, log, leaderEpoch)
  }

  onResignation(partition: number): void {
    this.#hosts.resign(partition)
  }

  /** Deletes the committed offsets of deleted topics. */
  onMetadataUpdate({ topics }: Pick<MetadataDelta, 'topics'>): void {
    if (topics === null) return
    this.#topics.version++
    if (topics.deletedTopicIds.size === 0) return
    const names = new Set([...topics.deletedTopicIds].flatMap((id) => topics.image.topicById(id)?.name ?? []))
    this.shares.onTopicsDeleted(topics.deletedTopicIds)
    // Do not wait for this: a log that cannot commit now must not delay the next image.
    this.onTopicsDeleted(names).catch((error: unknown) => {
      this.#logger.log('error', 'failed to delete the offsets of deleted topics; they will remain until they expire', {
        error,
      })
    })
  }

  /** Deletes all committed offsets of these topics. Resolves when every shard has committed the deletion or failed. */
  async onTopicsDeleted(topics: ReadonlySet<string>): Promise<void> {
    await Promise.all(this.#hosts.partitions().map((partition) => this.#deleteTopicState(partition, topics)))
  }

  /** Collects all tombstones in one step, because offsets committed later may belong to a recreated topic. */
  async #deleteTopicState(partition: number, topics: ReadonlySet<string>): Promise<void> {
    const loading = this.#hosts.whenLoaded(partition)
    if (loading !== null) await loading
    const result = await this.#hosts.write(partition, (shard) => shard.topicsDeleted(topics))
    if (!('error' in result)) return
    this.#logger.log('warn', 'failed to delete the offsets of deleted topics; they will remain until they expire', {
      partition,
      error: result.error,
    })
  }

  close(): void {
    this.#hosts.close()
    this.#summarizer.flush()
  }

  async joinGroup(request: JoinGroupRequest, context: GroupRequestContext): Promise<JoinGroupResponse> {
    const response = await this.#joinGroup(request, context)
    // Old versions use an empty name, new versions use null.
    if (context.apiVersion < FIRST_JOIN_VERSION_WITH_NULL_PROTOCOL) response.protocolName ??= ''
    else if (response.protocolName === '') response.protocolName = null
    return response
  }

  async #joinGroup(request: JoinGroupRequest, context: GroupRequestContext): Promise<JoinGroupResponse> {
    const { groupId, memberId, sessionTimeoutMs } = request
    if (groupId === '') return joinError(ErrorCode.INVALID_GROUP_ID, memberId)
    const { minSessionTimeoutMs, maxSessionTimeoutMs } = this.#config
    if (sessionTimeoutMs < minSessionTimeoutMs || sessionTimeoutMs > maxSessionTimeoutMs) {
      return joinError(ErrorCode.INVALID_SESSION_TIMEOUT, memberId)
    }
    return this.#runDelayed<JoinGroupResponse>(
      groupId,
      (shard, now, reply) => shard.join(request, context, now, reply),
      (error) => joinError(error, ''),
    )
  }

  async syncGroup(request: SyncGroupRequest, context: GroupRequestContext): Promise<SyncGroupResponse> {
    if (
      context.apiVersion >= FIRST_SYNC_VERSION_WITH_PROTOCOL &&
      (request.protocolType === null || request.protocolName === null)
    ) {
      return syncError(ErrorCode.INCONSISTENT_GROUP_PROTOCOL)
    }
    if (request.groupId === '') return syncError(ErrorCode.INVALID_GROUP_ID)
    return this.#runDelayed<SyncGroupResponse>(
      request.groupId,
      (shard, _now, reply) => shard.sync(request, reply),
      syncError,
    )
  }

  async heartbeat(request: HeartbeatRequest): Promise<HeartbeatResponse> {
    if (request.groupId === '') return createHeartbeatResponse({ errorCode: ErrorCode.INVALID_GROUP_ID })
    const result = await this.#hosts.write(this.partitionFor(request.groupId), (shard) => ({
      records: [],
      reply: shard.heartbeat(request),
      immediate: true,
    }))
    const errorCode = 'error' in result ? result.error : result.reply
    // The group is still loading. An error would make the member rejoin without a reason.
    const isLoading = errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
    return createHeartbeatResponse({ errorCode: isLoading ? ErrorCode.NONE : errorCode })
  }

  async leaveGroup(request: LeaveGroupRequest, context: GroupRequestContext): Promise<LeaveGroupResponse> {
    const isSingleMember = context.apiVersion < FIRST_LEAVE_VERSION_WITH_MEMBERS
    if (request.groupId === '') return createLeaveGroupResponse({ errorCode: ErrorCode.INVALID_GROUP_ID })
    const leaving = isSingleMember ? [{ memberId: request.memberId, groupInstanceId: null }] : request.members
    const result = await this.#hosts.write(this.partitionFor(request.groupId), (shard, now) =>
      shard.leave(request.groupId, leaving, now),
    )
    if ('error' in result) return createLeaveGroupResponse({ errorCode: result.error })
    const members = result.reply
    return createLeaveGroupResponse(
      isSingleMember ? { errorCode: members[0]?.errorCode ?? ErrorCode.NONE } : { members },
    )
  }

  /** Handles ConsumerGroupHeartbeat (KIP-848), which members also use to join and leave. */
  async consumerGroupHeartbeat(call: ConsumerHeartbeat): Promise<ConsumerGroupHeartbeatResponse> {
    const { groupId } = call.request
    const result = await this.#hosts.write(this.partitionFor(groupId), (shard, now) =>
      shard.consumerHeartbeat(call, now),
    )
    return 'error' in result ? createConsumerGroupHeartbeatResponse({ errorCode: result.error }) : result.reply
  }

  /** The caller fills in the authorized operations. */
  async describeConsumerGroups(groupIds: readonly string[]): Promise<DescribedConsumerGroup[]> {
    return await this.#hosts.budget.map(groupIds, async (groupId) => {
      const result = await this.#hosts.write(this.partitionFor(groupId), (shard) => ({
        records: [],
        reply: shard.describeConsumerGroup(groupId),
      }))
      if (!('error' in result)) return result.reply
      return createConsumerGroupDescribeResponseDescribedGroup({ groupId, errorCode: result.error })
    })
  }

  /** A heartbeat of a Kafka Streams application (KIP-1071). */
  async streamsGroupHeartbeat(call: StreamsHeartbeat): Promise<StreamsReply> {
    const result = await this.#hosts.write(this.partitionFor(call.request.groupId), (shard, now) =>
      shard.streamsHeartbeat(call, now),
    )
    if (!('error' in result)) return result.reply
    return { response: createStreamsGroupHeartbeatResponse({ errorCode: result.error }), missingTopics: [] }
  }

  /** The caller fills in the authorized operations. */
  async describeStreamsGroups(groupIds: readonly string[]): Promise<DescribedStreamsGroup[]> {
    return await this.#hosts.budget.map(groupIds, async (groupId) => {
      const result = await this.#hosts.write(this.partitionFor(groupId), (shard) => ({
        records: [],
        reply: shard.describeStreamsGroup(groupId),
      }))
      if (!('error' in result)) return result.reply
      return createStreamsGroupDescribeResponseDescribedGroup({ groupId, errorCode: result.error })
    })
  }

  async offsetCommit(request: OffsetCommitRequest, context: GroupRequestContext): Promise<OffsetCommitResponse> {
    const { known, refused } = resolveCommitTopics(request.topics, context.apiVersion, this.#topics)
    if (known.length === 0 && refused.length > 0) return createOffsetCommitResponse({ topics: refused })
    const result = await this.#hosts.write(this.partitionFor(request.groupId), (shard, now) =>
      shard.commitOffsets({ ...request, topics: known }, context.apiVersion, now),
    )
    const reply = 'error' in result ? result.error : result.reply
    const topics = typeof reply === 'number' ? commitError(known, reply) : reply
    return createOffsetCommitResponse({ topics: mergeCommitted(refused, topics) })
  }

  /** The broker has checked that the group's partition belongs to the producer's transaction. */
  async txnOffsetCommit(
    request: TxnOffsetCommitRequest,
    context: GroupRequestContext,
  ): Promise<TxnOffsetCommitResponse> {
    const { producerId, producerEpoch } = request
    const version =
      context.apiVersion >= FIRST_TXN_COMMIT_VERSION_WITH_TOPIC_IDS ? LAST_COMMIT_VERSION : FIRST_COMMIT_VERSION
    const { known, refused } = resolveCommitTopics(asCommit(request).topics, version, this.#topics)
    if (known.length === 0 && refused.length > 0) return createTxnOffsetCommitResponse({ topics: refused })
    const result = await this.#hosts.write(this.partitionFor(request.groupId), (shard, now) =>
      shard.commitInTransaction({ ...asCommit(request), topics: known }, version, { producerId, producerEpoch }, now),
    )
    const reply = 'error' in result ? result.error : result.reply
    const topics = typeof reply === 'number' ? commitError(known, reply) : reply
    return createTxnOffsetCommitResponse({ topics: mergeCommitted(refused, topics) })
  }

  /**
   * Writes the marker that ends a producer's transaction in a partition of `__consumer_offsets`. Resolves to NONE or an
   * error code when it is committed.
   */
  endTransaction(partition: number, end: EndTransaction): Promise<number> {
    return this.#hosts.endTransaction(partition, end)
  }

  async offsetFetch(request: OffsetFetchRequest, context: GroupRequestContext): Promise<OffsetFetchResponse> {
    const { apiVersion } = context
    const groups = await this.#hosts.budget.map(fetchGroupsOf(request, apiVersion), (group) =>
      fetchFromGroup(group, apiVersion, this.#topics, (known) => this.#readOffsets(known, request.requireStable)),
    )
    return fetchResponse(groups, apiVersion)
  }

  /** Reads from a shard, and waits until all records that the result depends on are committed. */
  async #readOffsets(
    group: FetchGroup,
    requireStable: boolean,
  ): Promise<{ error: number } | { reply: number | FetchedGroup['topics'] }> {
    const result = await this.#hosts.write(this.partitionFor(group.groupId), (shard) => ({
      records: [],
      reply: shard.fetchOffsets(group, requireStable),
    }))
    return 'error' in result ? { error: coordinatorFetchError(result.error) } : result
  }

  async offsetDelete(request: OffsetDeleteRequest): Promise<OffsetDeleteResponse> {
    if (request.groupId === '') return createOffsetDeleteResponse({ errorCode: ErrorCode.INVALID_GROUP_ID })
    const { known, refused } = resolveDeleteTopics(request.topics, this.#topics)
    const result = await this.#hosts.write(this.partitionFor(request.groupId), (shard) =>
      shard.deleteOffsets({ ...request, topics: known }),
    )
    const reply = 'error' in result ? result.error : result.reply
    if (typeof reply === 'number') return createOffsetDeleteResponse({ errorCode: reply })
    return createOffsetDeleteResponse({ topics: mergeDeleted(refused, reply) })
  }

  /** Lists the groups of all shards on this broker. If one of them is still loading, the whole response is an error. */
  async listGroups(request: ListGroupsRequest): Promise<ListGroupsResponse> {
    const results = await Promise.all(
      this.#hosts.partitions().map((partition) =>
        this.#hosts.write(partition, (shard) => ({
          records: [],
          reply: shard.listGroups(request.statesFilter, request.typesFilter),
        })),
      ),
    )
    const groups: ListGroupsResponse['groups'] = []
    for (const result of results) {
      if ('error' in result) {
        // The broker resigned in the meantime. The new leader lists these groups.
        if (result.error === ErrorCode.NOT_COORDINATOR) continue
        return createListGroupsResponse({ errorCode: result.error })
      }
      for (const group of result.reply) groups.push(group)
    }
    return createListGroupsResponse({ groups })
  }

  /** The caller fills in the authorized operations. */
  async describeGroups(request: DescribeGroupsRequest, context: GroupRequestContext): Promise<DescribeGroupsResponse> {
    const groups = await this.#hosts.budget.map(request.groups, async (groupId) => {
      const result = await this.#hosts.write(this.partitionFor(groupId), (shard) => ({
        records: [],
        reply: shard.describeGroups([groupId], context.apiVersion),
      }))
      if (!('error' in result)) return result.reply
      return [createDescribeGroupsResponseDescribedGroup({ groupId, errorCode: result.error })]
    })
    return createDescribeGroupsResponse({ groups: groups.flat() })
  }

  async deleteGroups(request: DeleteGroupsRequest): Promise<DeleteGroupsResponse> {
    const results = await this.#hosts.budget.map([...new Set(request.groupsNames)], async (groupId) => {
      const errorCode = await this.#deleteGroup(groupId)
      return createDeleteGroupsResponseDeletableGroupResult({ groupId, errorCode })
    })
    return createDeleteGroupsResponse({ results })
  }

  async #deleteGroup(groupId: string): Promise<number> {
    const errorCode = await this.shares.deleteAllState(groupId)
    if (errorCode !== ErrorCode.NONE) return errorCode
    const result = await this.#hosts.write(this.partitionFor(groupId), (shard) => shard.deleteGroup(groupId))
    return 'error' in result ? result.error : result.reply
  }

  /** Runs a request whose response the group may delay. A failed write completes it with an error. */
  #runDelayed<T>(
    groupId: string,
    operation: (shard: GroupShard, now: number, reply: (response: T) => void) => Outcome,
    onError: (errorCode: number) => T,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      this.#hosts
        .writeThenSettle(this.partitionFor(groupId), (shard, now) => operation(shard, now, resolve))
        .then((error) => {
          if (error !== ErrorCode.NONE) resolve(onError(error))
        }, reject)
    })
  }
}

function asCommit(request: TxnOffsetCommitRequest): OffsetCommitRequest {
  const { groupId, memberId, groupInstanceId, generationIdOrMemberEpoch, topics } = request
  return createOffsetCommitRequest({
    groupId,
    memberId,
    groupInstanceId,
    generationIdOrMemberEpoch,
    topics: topics.map((topic) => createOffsetCommitRequestTopic(topic)),
  })
}
