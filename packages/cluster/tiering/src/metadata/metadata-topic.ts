/** Creates, writes and follows `__remote_log_metadata`. Each broker reads all of it. */

import { type Logger, settledWithin, type Uuid } from '@ottla/base'
import { REMOTE_LOG_METADATA_TOPIC as METADATA_TOPIC } from '@ottla/base/system-topics'
import { type Broker, type BrokerPeers, StateTopicReader, writeToTopic } from '@ottla/broker'
import {
  BatchBuilder,
  CreateTopicsRequestType,
  createCreateTopicsRequest,
  createCreateTopicsRequestCreatableTopic,
  createCreateTopicsRequestCreatableTopicConfig,
  decodeRemoteLogRecord,
  ErrorCode,
  errorInfo,
} from '@ottla/protocol'
import type { TieringSettings } from '../context.ts'
import { encodeSegmentRecord, metadataPartitionOf } from './records.ts'
import { type PartitionId, type RemoteSegment, RemoteSegments, SegmentState } from './remote-segments.ts'

/** Covers both writing a record and reading it back. */
const WRITE_TIMEOUT_MS = 60_000
const MAX_WAIT_MS = 1000
const MAX_BATCH_RECORDS = 100

export type MetadataTopicBroker = Pick<Broker, 'clock' | 'controller' | 'id' | 'metadata' | 'replicas'>

export class MetadataTopic {
  readonly segments: RemoteSegments = new RemoteSegments()
  readonly #broker: MetadataTopicBroker
  readonly #peers: BrokerPeers
  readonly #logger: Logger
  readonly #settings: TieringSettings['metadataTopic']
  readonly #waiters = new Set<() => void>()
  #reader: StateTopicReader | null = null
  #topicId: Uuid | null = null
  #isClosed = false

  /** `peers` must not be shared, because long-polling fetches block its connections. */
  constructor(
    broker: MetadataTopicBroker,
    peers: BrokerPeers,
    logger: Logger,
    settings: TieringSettings['metadataTopic'],
  ) {
    this.#broker = broker
    this.#peers = peers
    this.#logger = logger
    this.#settings = settings
  }

  /** Call it for each metadata image. */
  update(): void {
    const topic = this.#broker.metadata.image.topics.topic(METADATA_TOPIC)
    if (topic === undefined || this.#isClosed) return
    if (topic.id !== this.#topicId) {
      this.#topicId = topic.id
      this.#reader?.close()
      const { clock, metadata } = this.#broker
      const context = { clock, metadata, peers: this.#peers, logger: this.#logger }
      // The known segments stay, because their objects still exist. Replaying a record twice changes nothing.
      this.#reader = new StateTopicReader(context, {
        topic,
        isCompacted: false,
        maxWaitMs: MAX_WAIT_MS,
        apply: ({ value }) => this.segments.replay(decodeRemoteLogRecord(value ?? Buffer.alloc(0))),
        onProgress: () => this.#wake(),
      })
    }
    this.#reader!.update()
  }

  /** Creates the topic if it is missing. Rejects with the reason of the controller. */
  async create(): Promise<void> {
    const { metadata, controller } = this.#broker
    if (metadata.image.topics.topic(METADATA_TOPIC) !== undefined) return
    const { partitions: numPartitions, replicationFactor, minIsr, retentionMs } = this.#settings
    const configs = Object.entries({
      'cleanup.policy': 'delete',
      'retention.ms': String(retentionMs),
      'retention.bytes': '-1',
      'remote.storage.enable': 'false',
      'min.insync.replicas': String(minIsr),
    }).map(([name, value]) => createCreateTopicsRequestCreatableTopicConfig({ name, value }))
    const topic = createCreateTopicsRequestCreatableTopic({
      name: METADATA_TOPIC,
      numPartitions,
      replicationFactor,
      configs,
    })
    const request = createCreateTopicsRequest({ topics: [topic], timeoutMs: WRITE_TIMEOUT_MS })
    const { errorCode, errorMessage } = (await controller.send(CreateTopicsRequestType, request)).topics[0]!
    if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.TOPIC_ALREADY_EXISTS) {
      throw new Error(`cannot create ${METADATA_TOPIC}: ${errorMessage ?? errorInfo(errorCode).text}`)
    }
    await metadata.caughtUp()
    this.update()
  }

  /** True if this broker has read the records of the partition to their end, at least once. */
  isLoaded(partition: PartitionId): boolean {
    return this.#reader?.isLoaded(this.partitionOf(partition)) === true
  }

  /** True for the one broker that leads the first metadata partition, once it has loaded all of them. */
  get isFirstLeader(): boolean {
    const { metadata, id } = this.#broker
    const partitions = metadata.image.topics.topic(METADATA_TOPIC)?.partitions
    return partitions?.get(0)?.leader === id && [...partitions.keys()].every((index) => this.#reader?.isLoaded(index))
  }

  /** True if this broker leads the metadata partition that describes `partition`. */
  isLeaderFor(partition: PartitionId): boolean {
    const { metadata, id } = this.#broker
    return metadata.image.topics.topic(METADATA_TOPIC)?.partitions.get(this.partitionOf(partition))?.leader === id
  }

  /**
   * Writes a state transition for segments of one partition, and resolves once this broker has read it back. After a
   * rejection, the records may still have been written.
   */
  async write(segments: readonly RemoteSegment[], state: number): Promise<void> {
    for (let start = 0; start < segments.length; start += MAX_BATCH_RECORDS) {
      await this.#writeBatch(segments.slice(start, start + MAX_BATCH_RECORDS), state)
    }
  }

  async #writeBatch(segments: readonly RemoteSegment[], state: number): Promise<void> {
    const { id, clock, metadata, replicas } = this.#broker
    const { partition } = segments[0]!
    const builder = new BatchBuilder()
    for (const segment of segments) {
      builder.append(clock.now(), null, encodeSegmentRecord(segment, state, id, clock.now()))
    }
    const writer = { id, clock, metadata, replicas, peers: this.#peers, logger: this.#logger }
    await writeToTopic(writer, METADATA_TOPIC, this.partitionOf(partition), builder.build())
    const replayed = this.segments.of(partition)
    const stateIfAbsent = state === SegmentState.COPY_STARTED ? -1 : SegmentState.DELETE_FINISHED
    await this.until(() => segments.every((segment) => (replayed.get(segment.id)?.state ?? stateIfAbsent) >= state))
  }

  /** Resolves once the records of a loaded partition that were committed before this call are replayed. May reject. */
  async catchUp(partition: PartitionId): Promise<void> {
    const reader = this.#reader!
    const index = this.partitionOf(partition)
    const endOffset = await reader.lastStableOffset(index)
    await this.until(() => reader.position(index) >= endOffset)
  }

  /** Resolves when the replayed state satisfies `test`. Rejects after a minute. */
  async until(test: () => boolean): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    const check = (): void => {
      if (this.#isClosed || test()) resolve()
    }
    this.#waiters.add(check)
    check()
    await settledWithin(this.#broker.clock, WRITE_TIMEOUT_MS, promise)
    this.#waiters.delete(check)
    if (!test()) throw new Error(`this broker cannot read the latest records of ${METADATA_TOPIC}`)
  }

  close(): void {
    this.#isClosed = true
    this.#reader?.close()
    this.#peers.close()
    this.#wake()
  }

  /** The index of the metadata partition that describes `partition`. */
  partitionOf(partition: PartitionId): number {
    return metadataPartitionOf(
      partition,
      this.#broker.metadata.image.topics.topic(METADATA_TOPIC)?.partitions.size ?? 1,
    )
  }

  #wake(): void {
    for (const check of this.#waiters) check()
  }
}
