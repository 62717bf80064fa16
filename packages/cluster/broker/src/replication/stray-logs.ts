/**
 * Deletes the replicas that were reassigned or became outdated while this broker was down, once their leader shows that
 * it has their records, and reports all other `-stray` directories. See docs/design/storage.md.
 */
import { backoffMs, type Clock, type Logger, type Metrics, Scheduler } from '@ottla/base'
import type { LogDir, LogManager, MovedLog, StoredBatch } from '@ottla/log'
import { isReportedOffline, LEADER_RECOVERED, type PartitionRegistration, type TopicImage } from '@ottla/metadata'
import {
  batchBaseOffset,
  batchCrc,
  createFetchRequest,
  createFetchRequestFetchPartition,
  createFetchRequestFetchTopic,
  createOffsetForLeaderEpochRequest,
  createOffsetForLeaderEpochRequestOffsetForLeaderPartition,
  createOffsetForLeaderEpochRequestOffsetForLeaderTopic,
  ErrorCode,
  errorInfo,
  FetchRequestType,
  nextBatch,
  OffsetForLeaderEpochRequestType,
  toSingleBuffer,
} from '@ottla/protocol'
import type { BrokerPeers } from '../cluster/broker-peers.ts'
import type { MetadataView } from '../cluster/metadata-view.ts'

/** Moved logs appear only at startup, so the checks become less frequent. */
const FIRST_CHECK_MS = 2000
const MAX_CHECK_INTERVAL_MS = 60_000
/** The first versions that check the current leader epoch, and that name the topic by its id. */
const MIN_EPOCH_REQUEST_VERSION = 2
const MIN_FETCH_VERSION = 13

interface Dependencies {
  readonly id: number
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly metadata: MetadataView
  readonly peers: Pick<BrokerPeers, 'request'>
  readonly logs: LogManager
}

interface LedPartition {
  readonly topic: TopicImage
  readonly index: number
  readonly registration: PartitionRegistration
}

export class StrayLogs {
  readonly #broker: Dependencies
  readonly #scheduler: Scheduler
  readonly #bytes = new Map<LogDir, number>()
  /** The last reason that was logged for keeping each moved log. */
  readonly #reasons = new WeakMap<MovedLog, string>()
  #checks = 0

  constructor(broker: Dependencies) {
    this.#broker = broker
    this.#scheduler = new Scheduler(broker)
    broker.metrics.gauge({ group: 'ottla', type: 'Disk', name: 'StrayBytes' }, () =>
      broker.logs.dirs.reduce((sum, dir) => sum + this.bytesIn(dir), 0),
    )
  }

  /** Call this once the broker has current metadata. */
  start(): void {
    const intervalMs = (): number => backoffMs(Math.min(this.#checks++, 10), FIRST_CHECK_MS, MAX_CHECK_INTERVAL_MS)
    this.#scheduler.every('stray log check', intervalMs, async (signal) => {
      for (const dir of this.#broker.logs.dirs) {
        if (dir.online) await this.#check(dir, signal)
      }
    })
  }

  /** The size of the strays in a directory, as of the last check. */
  bytesIn(dir: LogDir): number {
    return this.#bytes.get(dir) ?? 0
  }

  close(): void {
    this.#scheduler.stop()
  }

  async #check(dir: LogDir, signal: AbortSignal): Promise<void> {
    const { logs, logger } = this.#broker
    let strays = await logs.strays(dir)
    for (const moved of strays.moved) {
      if (signal.aborted) return
      const reason = await this.#resolve(moved, signal).catch((error: Error) => error.message)
      if (reason === null || signal.aborted || reason === this.#reasons.get(moved)) continue
      this.#reasons.set(moved, reason)
      logger.log('info', 'keeping the copy of a former replica for now', { dir: moved.path, reason })
    }
    if (strays.moved.length > 0) strays = await logs.strays(dir)
    if (strays.bytes > this.bytesIn(dir)) {
      const message = 'stray directories occupy disk space. List them with `ottla storage strays`'
      logger.log('info', message, { dir: dir.path, bytes: strays.bytes })
    }
    this.#bytes.set(dir, strays.bytes)
  }

  /** Deletes the log or keeps it for good. Resolves to the reason if that cannot be decided yet. */
  async #resolve(moved: MovedLog, signal: AbortSignal): Promise<string | null> {
    const { id, metadata, logger, logs } = this.#broker
    if (moved.isEmpty) return await moved.delete(null)
    const topic = moved.topicId === null ? undefined : metadata.newest.topics.topicById(moved.topicId)
    const registration = topic?.partitions.get(moved.partition)
    if (topic === undefined || registration === undefined) return 'its partition is not in the cluster metadata'
    const isFull = logs.get(topic.name, moved.partition)?.state === 'full'
    if (!isFullyInSync(registration, isFull ? [id] : [])) return 'its partition is not fully in sync'
    const shared = await this.#lastSharedBatch(moved, { topic, index: moved.partition, registration })
    if (signal.aborted) return null
    const kept = shared === null ? await moved.keep() : await moved.delete(shared)
    const fields = { partition: `${topic.name}-${moved.partition}`, leader: registration.leader }
    if (kept === null) logger.log('info', 'deleted the copy of a former replica', { ...fields, dir: moved.path })
    else logger.log('warn', 'keeping the records of a former replica that its leader lacks', { ...fields, kept })
    return null
  }

  /** Finds the end of the common prefix as a follower does (KIP-101). null if there is none. */
  async #lastSharedBatch(moved: MovedLog, partition: LedPartition): Promise<StoredBatch | null> {
    for (let batch = await moved.lastBatch(); batch !== null;) {
      const { leaderEpoch, endOffset } = await this.#epochEnd(partition, batch.leaderEpoch)
      if (leaderEpoch < 0 || leaderEpoch > batch.leaderEpoch) return null
      if (leaderEpoch === batch.leaderEpoch && endOffset > batch.lastOffset) {
        return (await this.#confirms(partition, batch)) ? batch : null
      }
      batch = await moved.lastBatch(leaderEpoch, endOffset)
    }
    return null
  }

  async #epochEnd({ topic, index, registration }: LedPartition, leaderEpoch: number) {
    const query = { partition: index, currentLeaderEpoch: registration.leaderEpoch, leaderEpoch }
    const partitions = [createOffsetForLeaderEpochRequestOffsetForLeaderPartition(query)]
    const request = createOffsetForLeaderEpochRequest({
      replicaId: -1,
      topics: [createOffsetForLeaderEpochRequestOffsetForLeaderTopic({ topic: topic.name, partitions })],
    })
    const { peers } = this.#broker
    const type = OffsetForLeaderEpochRequestType
    const { topics } = await peers.request(registration.leader, type, request, MIN_EPOCH_REQUEST_VERSION)
    const result = topics[0]!.partitions[0]!
    throwIfError(result.errorCode)
    return result
  }

  /**
   * Metadata that was recovered from an old copy issues leader epochs again, so the batch itself is compared too. The
   * read is a consumer's, so it also shows that the batch is committed.
   */
  async #confirms({ topic, index, registration }: LedPartition, batch: StoredBatch): Promise<boolean> {
    const { peers, metadata } = this.#broker
    const query = { partition: index, currentLeaderEpoch: registration.leaderEpoch, fetchOffset: batch.baseOffset }
    const partitions = [createFetchRequestFetchPartition({ ...query, partitionMaxBytes: 1 })]
    const request = createFetchRequest({ topics: [createFetchRequestFetchTopic({ topicId: topic.id, partitions })] })
    const { errorCode, responses } = await peers.request(
      registration.leader,
      FetchRequestType,
      request,
      MIN_FETCH_VERSION,
    )
    throwIfError(errorCode)
    const result = responses[0]!.partitions[0]!
    // The leader's epoch ends after the batch, so its log starts after it: retention or DeleteRecords has deleted it.
    if (result.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return true
    throwIfError(result.errorCode)
    if (result.highWatermark <= batch.lastOffset) throw new Error('its last records are not committed')
    // Compaction may have rewritten or removed the batch.
    if (metadata.topicConfig(topic.name).log.cleanupCompact) return true
    const records = toSingleBuffer(result.records ?? [])
    if (nextBatch(records, 0) <= 0) throw new Error('its leader has returned no records')
    return batchBaseOffset(records, 0) === batch.baseOffset && batchCrc(records, 0) === batch.crc
  }
}

/** A replica that is being added, or is in `full`, does not count, because it may need the space of the stray. */
function isFullyInSync(registration: PartitionRegistration, full: readonly number[]): boolean {
  const { leader, leaderRecoveryState, replicas, isr, addingReplicas } = registration
  const isInSync = (id: number): boolean => isr.includes(id) && !isReportedOffline(registration, id)
  if (!isInSync(leader) || leaderRecoveryState !== LEADER_RECOVERED) return false
  return replicas.every((id) => isInSync(id) || addingReplicas.includes(id) || full.includes(id))
}

function throwIfError(errorCode: number): void {
  if (errorCode !== ErrorCode.NONE) throw new Error(`its leader has responded with ${errorInfo(errorCode).name}`)
}
