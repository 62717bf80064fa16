/**
 * Creates, opens and deletes this broker's replicas, and sets their roles, as the metadata image requires. When `apply`
 * resolves, all partitions that the image assigns to this broker can serve requests, except those in `waiting`.
 */

import {
  assert,
  awaitAll,
  type Clock,
  DiskError,
  type Logger,
  LogSummarizer,
  type Metrics,
  Scheduler,
  settledWithin,
  type Timer,
  TimeSlicer,
  type Uuid,
} from '@ottla/base'
import { chunksOf, pushAll } from '@ottla/base/arrays'
import type { LogManager, PartitionLog } from '@ottla/log'
import { DIRECTORY_UNASSIGNED, directoryOf, type LocalPartition, type TopicsDelta } from '@ottla/metadata'
import { ErrorCode } from '@ottla/protocol'
import type { MetadataView } from '../cluster/metadata-view.ts'
import type { ReplicationContext } from './in-sync-replicas.ts'
import { Partition, type PartitionListener } from './partition.ts'
import type { ReplicaFetchers } from './replica-fetchers.ts'
import { ReplicaMetrics } from './replica-metrics.ts'
import { mayOpenLater, WaitingReplicas, type WaitingReplicasOptions } from './waiting-replicas.ts'

const ROLE_CHANGES_PER_STEP = 128
/** A deletion that takes longer continues in the background, so that it does not delay leader changes. */
const DELETION_WAIT_MS = 250

export interface ReplicaManagerOptions extends Pick<WaitingReplicasOptions, 'runBetweenImages'> {
  readonly brokerId: number
  /** -1 until this process has registered. */
  readonly brokerEpoch: () => number
  readonly metadata: MetadataView
  readonly logs: LogManager
  readonly rules: ReplicationContext
  readonly fetchers: ReplicaFetchers
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly listener: PartitionListener & LeadershipListener
}

/** Gets an event for every leader epoch in which this broker is the leader of a partition. */
export interface LeadershipListener {
  /** This broker became leader in a new epoch. Called once for each epoch, after the partition accepts appends. */
  elected(partition: Partition): void
  /** This broker is no longer the leader, or a new epoch begins. Called before the partition rejects appends. */
  resigned(partition: Partition): void
}

export class ReplicaManager {
  readonly logs: LogManager
  /** The replicas whose logs are not open yet. `get` and `all` exclude them. */
  readonly waiting: WaitingReplicas
  readonly #options: ReplicaManagerOptions
  readonly #metrics: ReplicaMetrics
  readonly #summarizer: LogSummarizer
  readonly #byTopicId = new Map<Uuid, Map<number, Partition>>()
  /** The periodic check for lagging followers. null until this broker leads a replicated partition. */
  #lagCheck: Timer | null = null
  /** Ends with the last deletion, and never rejects. No log may be opened or replaced before: it could share a name. */
  #deletions: Promise<void> = Promise.resolve()
  #closing: Promise<unknown> | null = null

  constructor(options: ReplicaManagerOptions) {
    this.logs = options.logs
    this.#options = options
    this.#summarizer = new LogSummarizer(options.clock, ['topic', 'follower', 'reason'])
    this.waiting = new WaitingReplicas({
      runBetweenImages: options.runBetweenImages,
      open: (local) => this.#open(local),
    })
    this.#metrics = new ReplicaMetrics({ ...options, opened: () => this.all(), waiting: this.waiting })
  }

  get(topicId: Uuid, partition: number): Partition | undefined {
    return this.#byTopicId.get(topicId)?.get(partition)
  }

  /**
   * The replica of a partition that clients can see, or an error code: NOT_LEADER_OR_FOLLOWER if other brokers have it,
   * UNKNOWN_TOPIC_OR_PARTITION if the topic is being deleted. A waiting replica gets the first error, which is
   * retriable, and is opened now.
   */
  find(topicId: Uuid, partition: number): Partition | number {
    const found = this.get(topicId, partition)
    if (found !== undefined) return found
    void this.waiting.openTopic(topicId)
    return this.#missingReplicaError(topicId, partition)
  }

  /** Like `find`, by topic name. Returns UNKNOWN_TOPIC_OR_PARTITION if clients cannot see the partition. */
  findByName(name: string, partition: number): Partition | number {
    const topic = this.#options.metadata.image.topics.topic(name)
    if (topic === undefined || !topic.partitions.has(partition)) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    return this.find(topic.id, partition)
  }

  *all(): Generator<Partition> {
    for (const partitions of this.#byTopicId.values()) yield* partitions.values()
  }

  async apply(delta: TopicsDelta): Promise<void> {
    const { deletes, leaders, followers } = delta.localChanges(this.#options.brokerId)
    await this.#delete(deletes)
    const changed = [...leaders, ...followers].filter((local) => !this.#deferOpening(local))
    const isOpen = ({ topicId, partition }: LocalPartition): boolean => this.get(topicId, partition) !== undefined
    // New logs start together, so that they share one flush of their directory.
    const opening = changed.filter((local) => !isOpen(local)).map((local) => this.#assumeRole(local))
    await awaitAll([this.#changeRoles(changed.filter(isOpen)), ...opening])
  }

  /** A failover changes thousands of roles. If some fail, the others still change before the error is thrown. */
  async #changeRoles(replicas: readonly LocalPartition[]): Promise<void> {
    const changes: Promise<void>[] = []
    await TimeSlicer.of(this.#options.clock).forEach(chunksOf(replicas, ROLE_CHANGES_PER_STEP), async (chunk) => {
      if (this.#closing !== null) return
      const started = chunk.map((local) => this.#assumeRole(local))
      pushAll(changes, started)
      await Promise.allSettled(started)
    })
    await Promise.all(changes)
  }

  /** Call this after configs have changed. Must not run during `apply`. */
  async applyConfigs(): Promise<void> {
    await Promise.all(
      [...this.waiting.all()].filter((local) => !this.#deferOpening(local)).map((local) => this.#open(local)),
    )
  }

  /**
   * Sets a follower's log aside and replicates into a new one. Resolves to the path of the old files, or to null if
   * the broker stops. Must not run during `apply`. Throws DiskError.
   */
  async rebuildFromLeader(old: Partition): Promise<string | null> {
    if (this.#closing !== null || old.log === null) return null
    return await this.replaceLog(old, (log) =>
      log.damage === null ? this.logs.replaceOutdated(log, old.topicId) : this.logs.quarantine(log, old.topicId),
    )
  }

  /**
   * Lets `replace` exchange a replica's log in the log manager. The replica has no role meanwhile, and then resumes its
   * previous one. Must not run during `apply`. Throws what `replace` throws.
   */
  async replaceLog<T>(old: Partition, replace: (log: PartitionLog) => Promise<T>): Promise<T> {
    const { topic, topicId, index, registration, log } = old
    assert(log !== null, 'the replica has a log to replace')
    await this.#closePartition(old, ErrorCode.NOT_LEADER_OR_FOLLOWER)
    try {
      await this.#deletions
      return await replace(log)
    } finally {
      this.#byTopicId.get(topicId)?.delete(index)
      if (this.#closing === null) await this.#assumeRole({ topic, topicId, partition: index, registration })
    }
  }

  /**
   * Lets `truncate` remove records from the log of a leader. The partition has no role meanwhile, and then becomes
   * leader again with fresh follower state. Does nothing if the partition does not lead. Must not run during `apply`.
   * Throws what `truncate` throws.
   */
  async truncateAsLeader(partition: Partition, truncate: (log: PartitionLog) => Promise<void>): Promise<void> {
    const { topic, topicId, index, registration, log, isLeader } = partition
    if (this.#closing !== null || log === null || !isLeader) return
    await this.#closePartition(partition, ErrorCode.NOT_LEADER_OR_FOLLOWER)
    try {
      await truncate(log)
    } finally {
      if (this.#closing === null) await this.#makeLeader({ topic, topicId, partition: index, registration })
    }
  }

  /**
   * Call this when the broker stops. Waiting requests are completed. The logs stay open. Their owner closes them after
   * `whenClosed`.
   */
  close(): void {
    this.#lagCheck?.cancel()
    this.waiting.clear()
    this.#summarizer.flush()
    const ended = [...this.all()].map((partition) => this.#closePartition(partition, ErrorCode.NOT_LEADER_OR_FOLLOWER))
    this.#closing = Promise.all([this.#options.fetchers.close(), ...ended])
  }

  /** After `close`, resolves when no fetch, truncation or deletion is still using the logs. */
  async whenClosed(): Promise<void> {
    await this.#closing
    await this.#deletions
  }

  #missingReplicaError(topicId: Uuid, partition: number): number {
    const exists = this.#options.metadata.newest.topics.partition(topicId, partition) !== undefined
    return exists ? ErrorCode.NOT_LEADER_OR_FOLLOWER : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
  }

  /** Adds the replica to `waiting` or removes it. Tiered and mirror topics need their logs even without requests. */
  #deferOpening(local: LocalPartition): boolean {
    const { topic, topicId, partition, registration } = local
    if (!this.logs.isUnopened(topic, partition)) return false
    const { log, mirror } = this.#options.metadata.topicConfig(topic)
    const isDeferred =
      !log.remoteStorage && mirror === null && mayOpenLater(topic, registration, this.#options.brokerId)
    if (!isDeferred) this.waiting.take(topicId, partition)
    else if (this.#closing === null) this.waiting.set(local)
    return isDeferred
  }

  async #open(local: LocalPartition): Promise<void> {
    await this.#getOrCreatePartition(local)
    if (this.#closing !== null) return
    await this.#assumeRole(local)
    this.logs.announce(local)
  }

  #assumeRole(local: LocalPartition): Promise<void> {
    return local.registration.leader === this.#options.brokerId ? this.#makeLeader(local) : this.#makeFollower(local)
  }

  async #makeLeader(local: LocalPartition): Promise<void> {
    const partition = await this.#getOrCreatePartition(local)
    const { listener, fetchers } = this.#options
    fetchers.forget(partition)
    if (this.#isFormerLeadership(local)) return partition.becomeFollower(local.registration)
    await partition.followerRole?.end()
    const isNewEpoch = !partition.isLeader || partition.leaderEpoch !== local.registration.leaderEpoch
    if (partition.isLeader && isNewEpoch) listener.resigned(partition)
    this.#metrics.recordIsrChange(partition.registration, local.registration)
    partition.becomeLeader(local.registration)
    if (partition.isLeader && isNewEpoch) listener.elected(partition)
    if (local.registration.replicas.length > 1 && this.#closing === null) this.#lagCheck ??= this.#scheduleLagCheck()
  }

  /**
   * True if the leader epoch was granted to this broker's previous process. Followers may hold records of that epoch
   * that a crash has removed here, and no fetch could detect different records at their offsets. The registration of
   * this process ends the epoch.
   */
  #isFormerLeadership({ registration }: LocalPartition): boolean {
    const { brokerEpoch, metadata } = this.#options
    return registration.replicas.length > 1 && (brokerEpoch() < 0 || metadata.appliedOffset < brokerEpoch())
  }

  async #makeFollower(local: LocalPartition): Promise<void> {
    const partition = await this.#getOrCreatePartition(local)
    if (partition.isLeader) this.#options.listener.resigned(partition)
    partition.becomeFollower(local.registration)
    this.#options.fetchers.follow(partition)
  }

  /** Fails waiting requests immediately. Resolves once any running truncation has finished. */
  #closePartition(partition: Partition, errorCode: number): Promise<void> {
    if (partition.isLeader) this.#options.listener.resigned(partition)
    this.#options.fetchers.forget(partition)
    const ended = partition.followerRole?.end() ?? Promise.resolve()
    partition.close(errorCode)
    return ended
  }

  /** Runs twice in every `replica.lag.time.max.ms`, as in Kafka. */
  #scheduleLagCheck(): Timer {
    const { clock, rules } = this.#options
    return new Scheduler(this.#options).every('follower lag check', rules.lagTimeMaxMs / 2, () =>
      TimeSlicer.of(clock).forEach(this.all(), (partition) => {
        if (partition.isLeader && partition.registration.replicas.length > 1) this.#checkLag(partition)
      }),
    )
  }

  /** The controller logs the ISR change, but only the leader knows its cause. */
  #checkLag({ topic, index, leaderRole, log }: Partition): void {
    const { logger, rules } = this.#options
    const { isr } = leaderRole!
    for (const follower of leaderRole!.checkLag()) {
      const endOffset = isr.followerEndOffset(follower)
      this.#summarizer.wrap(logger).log('warn', 'removing a lagging follower from the ISR', {
        topic,
        partition: index,
        follower,
        reason: isr.msSinceFetch(follower) > rules.lagTimeMaxMs / 2 ? 'it stopped fetching' : 'it fetches too slowly',
        lagRecords: endOffset < 0 ? undefined : log!.endOffset - endOffset,
        maxLagMs: rules.lagTimeMaxMs,
      })
    }
  }

  async #getOrCreatePartition({ topic, topicId, partition: index, registration }: LocalPartition): Promise<Partition> {
    const existing = this.get(topicId, index)
    if (existing !== undefined) return existing
    const { brokerId, listener, metadata, rules } = this.#options
    const log = await this.#openLog(topic, topicId, index, directoryOf(registration, brokerId))
    const minInsyncReplicas = (): number => metadata.topicConfig(topic).minInsyncReplicas
    const partition = new Partition({
      topic,
      topicId,
      index,
      brokerId,
      registration,
      log,
      minInsyncReplicas,
      hasCrashed: this.logs.flushMarkers.hasCrashed,
      lostRanges: () => this.logs.losses.of(`${topic}-${index}`).flatMap(({ ranges }) => ranges),
      mirror: () => metadata.topicConfig(topic).mirror,
      rules,
      listener,
    })
    let siblings = this.#byTopicId.get(topicId)
    if (siblings === undefined) this.#byTopicId.set(topicId, (siblings = new Map<number, Partition>()))
    siblings.set(index, partition)
    return partition
  }

  /** null if the log cannot be created. Then the partition returns KAFKA_STORAGE_ERROR. */
  async #openLog(topic: string, topicId: Uuid, index: number, directory: Uuid): Promise<PartitionLog | null> {
    const { logs, logger } = this.#options
    await this.#deletions
    try {
      if (logs.isUnopened(topic, index)) await logs.openLater(topic, index)
      const found = logs.get(topic, index)
      if (found !== null && (found.topicId === null || found.topicId === topicId)) return found
      if (found !== null) {
        logger.log('warn', 'topic id mismatch: marking the partition directory as stray', {
          topic,
          partition: index,
          found: found.topicId,
          expected: topicId,
        })
        // Like Kafka, keep the directory: if only partition.metadata is wrong, the records are still needed.
        await logs.renameStrayLogs((log) => log !== found)
      }
      return this.#mayBeOffline(directory) ? null : await logs.create(topic, index, topicId)
    } catch (error) {
      if (!(error instanceof DiskError)) throw error
      logger.log('error', 'failed to create a partition directory; the partition is offline', {
        topic,
        partition: index,
        error: error.message,
      })
      return null
    }
  }

  /**
   * True if the replica's assigned directory may be an offline one. Creating an empty log would then hide its records,
   * and leave the partition in two directories after the repair.
   */
  #mayBeOffline(directory: Uuid): boolean {
    const { dirs } = this.logs
    if (directory === DIRECTORY_UNASSIGNED || dirs.every(({ online }) => online)) return false
    return !dirs.some(({ online, directoryId }) => online && directoryId === directory)
  }

  async #delete(deletes: readonly { topic: string; topicId: Uuid; partition: number }[]): Promise<void> {
    const { clock, logs, logger, metadata } = this.#options
    const slicer = TimeSlicer.of(clock)
    const hasLog = await Promise.all(
      deletes.map(({ topic, topicId, partition }) =>
        slicer.run(() => this.#removePartition(topic, topicId, partition)),
      ),
    )
    const logsToDelete = deletes.filter((_, index) => hasLog[index])
    if (logsToDelete.length === 0) return
    const hasMoved = ({ topicId, partition }: PartitionLog): boolean =>
      topicId !== null && metadata.newest.topics.partition(topicId, partition) !== undefined
    this.#deletions = this.#deletions
      .then(() => logs.delete(logsToDelete, hasMoved))
      .catch((error: unknown) => {
        logger.log('error', 'failed to remove the directories of deleted partitions', {
          partitions: logsToDelete.map(({ topic, partition }) => `${topic}-${partition}`).join(','),
          error: error instanceof DiskError ? error.message : error,
        })
      })
    await settledWithin(clock, DELETION_WAIT_MS, this.#deletions)
  }

  /** Removes the partition, so that no request finds it. Resolves to true if it has a log to delete. */
  async #removePartition(topic: string, topicId: Uuid, index: number): Promise<boolean> {
    const waiting = this.waiting.take(topicId, index)
    // Only an open log knows its topic id, and so whether its records may be deleted.
    if (waiting !== undefined) await this.#getOrCreatePartition(waiting)
    const siblings = this.#byTopicId.get(topicId)
    const partition = siblings?.get(index)
    if (siblings === undefined || partition === undefined) return false
    siblings.delete(index)
    if (siblings.size === 0) {
      this.#byTopicId.delete(topicId)
      this.#options.metrics.remove({ topic })
    }
    // After a reassignment, the records of waiting requests may be in the log of the next leader.
    await this.#closePartition(partition, this.#missingReplicaError(topicId, index))
    return partition.log !== null
  }
}
