/**
 * The requests for share groups (KIP-932) that need the share coordinator, besides the group's own shard. The share
 * coordinator has the start offsets, and may be another broker.
 */
import { type Logger, type Uuid, ZERO_UUID } from '@ottla/base'
import {
  type AlterShareGroupOffsetsRequest,
  type AlterShareGroupOffsetsResponse,
  createAlterShareGroupOffsetsResponse,
  createAlterShareGroupOffsetsResponsePartition,
  createAlterShareGroupOffsetsResponseTopic,
  createDeleteShareGroupOffsetsResponse,
  createDeleteShareGroupOffsetsResponseTopic,
  createDescribeShareGroupOffsetsResponseGroup,
  createDescribeShareGroupOffsetsResponsePartition,
  createDescribeShareGroupOffsetsResponseTopic,
  createShareGroupDescribeResponseDescribedGroup,
  createShareGroupHeartbeatResponse,
  type DeleteShareGroupOffsetsRequest,
  type DeleteShareGroupOffsetsResponse,
  type DescribeShareGroupOffsetsRequest,
  type DescribeShareGroupOffsetsResponse,
  ErrorCode,
  errorInfo,
  type ShareGroupHeartbeatResponse,
} from '@ottla/protocol'
import { groupByTopic, type PartitionKey, partitionKey, partitionOf, topicOf } from './group/consumer/partitions.ts'
import type { TopicResolver } from './group/context.ts'
import type { GroupRecord } from './group/records.ts'
import type { GroupShard } from './group/shard.ts'
import type { ShareHeartbeat } from './group/share/scope.ts'
import type { DescribedShareGroup } from './group/share/share-group.ts'
import type { ShardHosts } from './shard-hosts.ts'
import { failure, type Outcome } from './share-state/shard.ts'
import type { SharePartitionKey } from './share-state/share-partition.ts'

type DescribedOffsets = DescribeShareGroupOffsetsResponse['groups'][number]
type DescribedTopic = DescribedOffsets['topics'][number]

export interface ShareSummary {
  readonly startOffset: number
  readonly leaderEpoch: number
  readonly deliveryCompleteCount: number
}

/** The group coordinator's client for the share coordinator. No method rejects. */
export interface ShareStateStore {
  /** A start offset of -1 means that the group's configs decide. */
  initialize(key: SharePartitionKey, stateEpoch: number, startOffset: number): Promise<Outcome>
  delete(key: SharePartitionKey): Promise<Outcome>
  summary(key: SharePartitionKey): Promise<ShareSummary & Outcome>
  /** The offset after the last record that consumers can read. */
  endOffset(topicId: Uuid, partition: number): Promise<{ readonly offset: number } | Outcome>
}

export interface ShareGroupsOptions {
  readonly hosts: ShardHosts<GroupRecord, GroupShard>
  readonly partitionFor: (groupId: string) => number
  readonly store: ShareStateStore
  readonly topics: TopicResolver
  readonly logger: Logger
}

const UNKNOWN = -1

export class ShareGroups {
  readonly #options: ShareGroupsOptions
  /** By group id: the number of partition initializations in flight. */
  readonly #initializing = new Map<string, number>()

  constructor(options: ShareGroupsOptions) {
    this.#options = options
  }

  /** Handles ShareGroupHeartbeat, which members also use to join and leave. */
  async heartbeat(call: ShareHeartbeat): Promise<ShareGroupHeartbeatResponse> {
    const { groupId } = call.request
    const result = await this.#write(groupId, (shard, now) => shard.shares.heartbeat(call, now))
    if ('error' in result) return createShareGroupHeartbeatResponse({ errorCode: result.error })
    const { response, uninitialized, groupEpoch } = result.reply
    if (uninitialized.size > 0 && !this.#initializing.has(groupId)) {
      // The member does not wait for this. It gets the partitions with one of its next heartbeats.
      this.#whileInitializing(groupId, () => this.#initialize(groupId, uninitialized, groupEpoch)).catch(
        (error: unknown) => {
          this.#options.logger.log('error', 'failed to initialize new partitions for a share group', { groupId, error })
        },
      )
    }
    return response
  }

  /** Until the call ends, heartbeats do not initialize partitions of the group. */
  async #whileInitializing<T>(groupId: string, call: () => Promise<T>): Promise<T> {
    this.#initializing.set(groupId, (this.#initializing.get(groupId) ?? 0) + 1)
    try {
      return await call()
    } finally {
      const others = this.#initializing.get(groupId)! - 1
      if (others === 0) this.#initializing.delete(groupId)
      else this.#initializing.set(groupId, others)
    }
  }

  /** The caller fills in the authorized operations. */
  async describe(groupIds: readonly string[]): Promise<DescribedShareGroup[]> {
    return await this.#options.hosts.budget.map(groupIds, async (groupId) => {
      const result = await this.#write(groupId, (shard) => ({ records: [], reply: shard.shares.describe(groupId) }))
      if (!('error' in result)) return result.reply
      return createShareGroupDescribeResponseDescribedGroup({ groupId, errorCode: result.error })
    })
  }

  /** If the request has no topics, the response has all partitions that the group reads. */
  async describeOffsets({
    groupId,
    topics,
  }: DescribeShareGroupOffsetsRequest['groups'][number]): Promise<DescribedOffsets> {
    if (groupId === '') {
      return createDescribeShareGroupOffsetsResponseGroup({ groupId, ...failure(ErrorCode.INVALID_GROUP_ID) })
    }
    if (topics !== null) {
      const described = this.#options.hosts.budget.map(topics, ({ topicName, partitions }) =>
        this.#describeTopic(groupId, topicName, partitions),
      )
      return createDescribeShareGroupOffsetsResponseGroup({ groupId, topics: await described })
    }
    const result = await this.#write(groupId, (shard) => ({
      records: [],
      reply: shard.shares.initializedPartitions(groupId),
    }))
    if ('error' in result) {
      return createDescribeShareGroupOffsetsResponseGroup({ groupId, ...failure(result.error) })
    }
    const known = groupByTopic(result.reply).flatMap(({ topicId, partitions }) => {
      const name = this.#options.topics.nameOf(topicId)
      return name === null ? [] : [this.#describeTopic(groupId, name, partitions)]
    })
    return createDescribeShareGroupOffsetsResponseGroup({ groupId, topics: await Promise.all(known) })
  }

  /**
   * Sets start offsets. The group must have no members. A member that joins meanwhile must not replace the new offsets.
   */
  async alterOffsets(request: AlterShareGroupOffsetsRequest): Promise<AlterShareGroupOffsetsResponse> {
    const { groupId } = request
    if (groupId === '') return createAlterShareGroupOffsetsResponse(failure(ErrorCode.INVALID_GROUP_ID))
    return await this.#whileInitializing(groupId, () => this.#alterOffsets(request))
  }

  async #alterOffsets({ groupId, topics }: AlterShareGroupOffsetsRequest): Promise<AlterShareGroupOffsetsResponse> {
    const offsets = new Map<PartitionKey, number>()
    for (const { topicName, partitions } of topics) {
      const topicId = this.#options.topics.idOf(topicName)
      for (const { partitionIndex, startOffset } of partitions) {
        if (topicId === null || !this.#exists(topicName, partitionIndex)) continue
        offsets.set(partitionKey(topicId, partitionIndex), startOffset)
      }
    }
    const partitionKeys = [...offsets.keys()]
    const intent = await this.#write(groupId, (shard) => shard.shares.alterOffsets(groupId, partitionKeys))
    if ('error' in intent) return createAlterShareGroupOffsetsResponse(failure(intent.error))
    if ('errorCode' in intent.reply) return createAlterShareGroupOffsetsResponse(intent.reply)
    const outcomes = await this.#initialize(groupId, offsets, intent.reply.stateEpoch)
    return createAlterShareGroupOffsetsResponse({
      responses: topics.map(({ topicName, partitions }) => {
        const topicId = this.#options.topics.idOf(topicName) ?? ZERO_UUID
        return createAlterShareGroupOffsetsResponseTopic({
          topicName,
          topicId,
          partitions: partitions.map(({ partitionIndex }) => {
            const outcome = outcomes.get(partitionKey(topicId, partitionIndex))
            return createAlterShareGroupOffsetsResponsePartition({
              partitionIndex,
              ...(outcome ?? failure(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)),
            })
          }),
        })
      }),
    })
  }

  /** Deletes the group's start offsets for these topics. The group must be empty. */
  async deleteOffsets({ groupId, topics }: DeleteShareGroupOffsetsRequest): Promise<DeleteShareGroupOffsetsResponse> {
    if (groupId === '') return createDeleteShareGroupOffsetsResponse(failure(ErrorCode.INVALID_GROUP_ID))
    const ids = new Set(topics.flatMap(({ topicName }) => this.#options.topics.idOf(topicName) ?? []))
    const outcomes = await this.#deleteState(groupId, ids)
    if ('errorCode' in outcomes) return createDeleteShareGroupOffsetsResponse(outcomes)
    return createDeleteShareGroupOffsetsResponse({
      responses: topics.map(({ topicName }) => {
        const topicId = this.#options.topics.idOf(topicName)
        const notFound =
          topicId === null
            ? failure(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
            : failure(ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, 'There is no offset information to delete.')
        const outcome = outcomes.get(topicId ?? ZERO_UUID) ?? notFound
        return createDeleteShareGroupOffsetsResponseTopic({ topicName, topicId: topicId ?? ZERO_UUID, ...outcome })
      }),
    })
  }

  /** The share coordinator deletes the state of deleted topics itself. */
  onTopicsDeleted(topicIds: ReadonlySet<Uuid>): void {
    const { hosts, logger } = this.#options
    for (const partition of hosts.partitions()) {
      const done = Promise.resolve(hosts.whenLoaded(partition)).then(() =>
        hosts.write(partition, (shard) => ({ ...shard.shares.topicsDeleted(topicIds), isDivisible: true })),
      )
      done.catch((error: unknown) =>
        logger.log('error', 'failed to remove deleted topics from share groups', { error }),
      )
    }
  }

  /**
   * Call this before a group is deleted. Resolves to NONE or an error code. If the group is not a share group, there is
   * nothing to do.
   */
  async deleteAllState(groupId: string): Promise<number> {
    const outcomes = await this.#deleteState(groupId, null)
    if ('errorCode' in outcomes) {
      return outcomes.errorCode === ErrorCode.GROUP_ID_NOT_FOUND ? ErrorCode.NONE : outcomes.errorCode
    }
    return [...outcomes.values()].find(({ errorCode }) => errorCode !== ErrorCode.NONE)?.errorCode ?? ErrorCode.NONE
  }

  /** Resolves to an error for the group, or to the results by topic. */
  async #deleteState(groupId: string, topicIds: ReadonlySet<Uuid> | null): Promise<Outcome | Map<Uuid, Outcome>> {
    const intent = await this.#write(groupId, (shard) => shard.shares.deleteState(groupId, topicIds))
    if ('error' in intent) return failure(intent.error)
    if ('errorCode' in intent.reply) return intent.reply
    const outcomes = new Map<Uuid, Outcome>()
    await Promise.all(
      intent.reply.partitions.map(async (key) => {
        const outcome = await this.#options.store.delete(stateKey(groupId, key))
        const known = outcomes.get(topicOf(key))
        if (known === undefined || known.errorCode === ErrorCode.NONE) outcomes.set(topicOf(key), outcome)
      }),
    )
    const deleted = new Set(
      [...outcomes].filter(([, { errorCode }]) => errorCode === ErrorCode.NONE).map(([topicId]) => topicId),
    )
    if (deleted.size === 0) return outcomes
    const ended = await this.#write(groupId, (shard) => shard.shares.stateDeleted(groupId, deleted))
    return 'error' in ended ? failure(ended.error) : outcomes
  }

  /** Initializes partitions in the share coordinator. With the offset -1, the group's reset config applies. */
  async #initialize(
    groupId: string,
    offsets: ReadonlyMap<PartitionKey, number>,
    stateEpoch: number,
  ): Promise<Map<PartitionKey, Outcome>> {
    const { store, logger } = this.#options
    const partitions = [...offsets.keys()]
    const outcomes = new Map(
      await Promise.all(
        partitions.map(
          async (key): Promise<[PartitionKey, Outcome]> => [
            key,
            await store.initialize(stateKey(groupId, key), stateEpoch, offsets.get(key)!),
          ],
        ),
      ),
    )
    const failed = [...outcomes.values()].find(({ errorCode }) => errorCode !== ErrorCode.NONE)
    if (failed !== undefined) {
      const fields = { groupId, error: errorInfo(failed.errorCode).name }
      logger.log('warn', "the share coordinator failed to initialize a share group's partitions; retrying", fields)
    }
    const hasFailed = (key: PartitionKey): boolean => outcomes.get(key)!.errorCode !== ErrorCode.NONE
    // A new topic is confirmed as a whole. Otherwise the retry would take its remaining partitions for added ones.
    const incompleteTopics = new Set(partitions.filter(hasFailed).map(topicOf))
    const done = partitions.filter((key) =>
      offsets.get(key) === UNKNOWN ? !incompleteTopics.has(topicOf(key)) : !hasFailed(key),
    )
    if (done.length === 0) return outcomes
    const confirmation = await this.#write(groupId, (shard) => shard.shares.initialized(groupId, done))
    if ('error' in confirmation) {
      for (const key of done) outcomes.set(key, failure(confirmation.error))
    }
    return outcomes
  }

  async #describeTopic(groupId: string, topicName: string, partitions: readonly number[]): Promise<DescribedTopic> {
    const topicId = this.#options.topics.idOf(topicName)
    return createDescribeShareGroupOffsetsResponseTopic({
      topicName,
      topicId: topicId ?? ZERO_UUID,
      partitions: await this.#options.hosts.budget.map(partitions, async (partitionIndex) =>
        createDescribeShareGroupOffsetsResponsePartition({
          partitionIndex,
          startOffset: UNKNOWN,
          ...(topicId === null || !this.#exists(topicName, partitionIndex)
            ? {}
            : await this.#describePartition({ groupId, topicId, partition: partitionIndex })),
        }),
      ),
    })
  }

  async #describePartition(key: SharePartitionKey): Promise<Partial<DescribedTopic['partitions'][number]>> {
    const { store } = this.#options
    const { errorCode, startOffset, leaderEpoch, deliveryCompleteCount } = await store.summary(key)
    // As in OffsetFetch, it is not an error if there is no offset.
    if (errorCode !== ErrorCode.NONE) return {}
    if (startOffset === UNKNOWN || deliveryCompleteCount === UNKNOWN) return { startOffset, leaderEpoch }
    const end = await store.endOffset(key.topicId, key.partition)
    if ('errorCode' in end) return { startOffset: 0, ...end }
    return { startOffset, leaderEpoch, lag: end.offset - startOffset - deliveryCompleteCount }
  }

  #exists(topicName: string, partition: number): boolean {
    return partition >= 0 && partition < (this.#options.topics.partitionCountOf(topicName) ?? 0)
  }

  #write<T>(
    groupId: string,
    operation: (shard: GroupShard, now: number) => { readonly records: readonly GroupRecord[]; readonly reply: T },
  ) {
    return this.#options.hosts.write(this.#options.partitionFor(groupId), operation)
  }
}

function stateKey(groupId: string, key: PartitionKey): SharePartitionKey {
  return { groupId, topicId: topicOf(key), partition: partitionOf(key) }
}
