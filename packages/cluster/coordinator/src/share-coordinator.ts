/**
 * The share coordinator of a broker (KIP-932). It persists the delivery state of share partitions for their leaders,
 * with one shard per `__share_group_state` partition that this broker leads.
 */
import type { Clock, Logger, Uuid } from '@ottla/base'
import type { MetadataDelta } from '@ottla/metadata'
import {
  createReadShareGroupStateResponseStateBatch,
  type DeleteShareGroupStateRequest,
  type DeleteShareGroupStateResponse,
  decodeShareRecord,
  encodeShareRecord,
  type InitializeShareGroupStateRequest,
  type InitializeShareGroupStateResponse,
  type ReadShareGroupStateRequest,
  type ReadShareGroupStateResponse,
  type ReadShareGroupStateSummaryRequest,
  type ReadShareGroupStateSummaryResponse,
  type ShareRecord,
  type ShareSnapshotValue,
  type WriteShareGroupStateRequest,
  type WriteShareGroupStateResponse,
} from '@ottla/protocol'
import type { Decision, ReplicatedLog } from '@ottla/state-machine'
import type { Coordinator, RecordCodec } from './coordinator.ts'
import { partitionFor } from './partition-for.ts'
import { ShardHosts } from './shard-hosts.ts'
import type { ShareStateConfig } from './share-state/config.ts'
import {
  deleteResponse,
  initializeResponse,
  type Results,
  readResponse,
  type ShareStateRequest,
  summaryResponse,
  writeResponse,
} from './share-state/responses.ts'
import { failure, type Outcome, ShareStateShard } from './share-state/shard.ts'
import { type SharePartitionKey, shareCoordinatorKey } from './share-state/share-partition.ts'

export interface ShareCoordinatorOptions {
  readonly config: ShareStateConfig
  readonly clock: Clock
  readonly logger: Logger
  /** The number of partitions of `__share_group_state`. 0 if the topic does not exist. */
  readonly partitionCount: () => number
  readonly partitionExists: (topicId: Uuid, partition: number) => boolean
  /** Deletes the records of a partition of `__share_group_state` before this offset. */
  readonly prune: (partition: number, offset: number) => void
}

/** The summary of a partition that the group has not begun to read. */
const NO_STATE = { stateEpoch: 0, leaderEpoch: 0, startOffset: -1, deliveryCompleteCount: -1 }

export class ShareCoordinator implements Coordinator<ShareRecord> {
  readonly codec: RecordCodec<ShareRecord> = {
    describe: ({ key }) => `share group ${key.groupId}`,
    encode: encodeShareRecord,
    decode: (key, value) => (key === null ? null : decodeShareRecord(key, value)),
  }
  readonly #options: ShareCoordinatorOptions
  readonly #hosts: ShardHosts<ShareRecord, ShareStateShard>

  constructor(options: ShareCoordinatorOptions) {
    this.#options = options
    const { clock, logger, config, partitionExists } = options
    this.#hosts = new ShardHosts({
      clock,
      logger,
      makeShard: (timers, _name, _logger, partition) => {
        const prune = (offset: number): void => options.prune(partition, offset)
        return new ShareStateShard({ config, timers, partitionExists, prune })
      },
    })
  }

  /**
   * The partition of `__share_group_state` for a key of `shareCoordinatorKey`. Its leader is the coordinator. -1 if the
   * topic does not exist.
   */
  partitionFor(key: string): number {
    const count = this.#options.partitionCount()
    return count === 0 ? -1 : partitionFor(key, count)
  }

  /**
   * Resolves when the partition of the key is loaded, or cannot be loaded. If another broker leads the partition,
   * resolves immediately.
   */
  async whenLoaded(key: string): Promise<void> {
    await this.#hosts.whenLoaded(this.partitionFor(key))
  }

  onElection(partition: number, log: ReplicatedLog<ShareRecord>, leaderEpoch: number): Promise<void> {
    return this.#hosts.elect(partition, log, leaderEpoch)
  }

  onResignation(partition: number): void {
    this.#hosts.resign(partition)
  }

  /** Deletes the state of deleted topics. */
  onMetadataUpdate({ topics }: Pick<MetadataDelta, 'topics'>): void {
    if (topics === null || topics.deletedTopicIds.size === 0) return
    for (const partition of this.#hosts.partitions()) {
      this.#deleteTopicState(partition, topics.deletedTopicIds).catch((error: unknown) => {
        this.#options.logger.log('error', 'failed to delete share group state for deleted topics', {
          error,
        })
      })
    }
  }

  async #deleteTopicState(partition: number, topicIds: ReadonlySet<Uuid>): Promise<void> {
    await this.#hosts.whenLoaded(partition)
    for (let hasMore = true; hasMore;) {
      const result = await this.#hosts.write(partition, (shard) => shard.topicsDeleted(topicIds))
      hasMore = 'reply' in result && result.reply
    }
  }

  close(): void {
    this.#hosts.close()
  }

  async initialize(request: InitializeShareGroupStateRequest): Promise<InitializeShareGroupStateResponse> {
    return initializeResponse(
      await this.#mapPartitions(request, (shard, key, data, now) => shard.initialize(key, data, now)),
    )
  }

  async read(request: ReadShareGroupStateRequest): Promise<ReadShareGroupStateResponse> {
    const topics = await this.#mapPartitions(request, (shard, key, { leaderEpoch }, now) => {
      const { records, reply } = shard.read(key, leaderEpoch, now)
      if ('errorCode' in reply) return { records, reply }
      const { stateEpoch, startOffset } = reply
      const stateBatches = reply.stateBatches.map(createReadShareGroupStateResponseStateBatch)
      return { records, reply: { stateEpoch, startOffset, stateBatches } }
    })
    return readResponse(topics)
  }

  async write(request: WriteShareGroupStateRequest): Promise<WriteShareGroupStateResponse> {
    return writeResponse(await this.#mapPartitions(request, (shard, key, data, now) => shard.write(key, data, now)))
  }

  async delete(request: DeleteShareGroupStateRequest): Promise<DeleteShareGroupStateResponse> {
    return deleteResponse(await this.#mapPartitions(request, (shard, key) => shard.delete(key)))
  }

  async summary(request: ReadShareGroupStateSummaryRequest): Promise<ReadShareGroupStateSummaryResponse> {
    const topics = await this.#mapPartitions(request, (shard, key) => {
      const state = shard.summary(key) ?? NO_STATE
      if ('errorCode' in state) return { records: [], reply: state }
      const { stateEpoch, leaderEpoch } = state
      return { records: [], reply: { stateEpoch, leaderEpoch, ...progressOf(state) } }
    })
    return summaryResponse(topics)
  }

  /** Runs the operation for each partition. They may belong to different shards. */
  async #mapPartitions<P extends { readonly partition: number }, T extends object>(
    { groupId, topics }: ShareStateRequest<P>,
    operation: (
      shard: ShareStateShard,
      key: SharePartitionKey,
      data: P,
      now: number,
    ) => Decision<ShareRecord, T | Outcome>,
  ): Promise<Results<{ partition: number } & (T | Outcome)>[]> {
    if (groupId === '') return []
    return await this.#hosts.budget.map(topics, async ({ topicId, partitions }) => ({
      topicId,
      partitions: await this.#hosts.budget.map(partitions, async (data) => {
        const { partition } = data
        const key = { groupId, topicId, partition }
        const result = await this.#hosts.write(this.partitionFor(shareCoordinatorKey(key)), (shard, now) =>
          operation(shard, key, data, now),
        )
        return { partition, ...('error' in result ? failure(result.error) : result.reply) }
      }),
    }))
  }
}

/** The delivery states Acknowledged and Archived (KIP-932). */
const TERMINAL_STATES: ReadonlySet<number> = new Set([2, 4])

type Progress = Pick<ShareSnapshotValue, 'startOffset' | 'deliveryCompleteCount'>

/**
 * A leader advances its start offset only after an acknowledgement is stored, so the stored offset lags by one write.
 * Mirrors and backups that copied it would deliver the finished records again.
 */
function progressOf(state: Progress & Partial<Pick<ShareSnapshotValue, 'stateBatches'>>): Progress {
  let { startOffset } = state
  for (const { firstOffset, lastOffset, deliveryState } of state.stateBatches ?? []) {
    if (firstOffset > startOffset || !TERMINAL_STATES.has(deliveryState)) break
    startOffset = Math.max(startOffset, lastOffset + 1)
  }
  const count = state.deliveryCompleteCount
  return {
    startOffset,
    deliveryCompleteCount: count < 0 ? count : Math.max(0, count - (startOffset - state.startOffset)),
  }
}
