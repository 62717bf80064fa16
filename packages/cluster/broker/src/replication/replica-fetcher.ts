/**
 * Replicates partitions from one leader broker. It sends one request at a time:
 *
 * 1. The request contains the end of each log, and the epoch of the last record.
 * 2. The leader responds with the next records. If the logs differ, it responds with the offset where the difference
 *    begins (KIP-595). Then this broker removes its records from there on.
 * 3. When the new records are stored, the next request begins after them. So the leader knows that this broker has
 *    them.
 */
import {
  type Address,
  backoffMs,
  type Clock,
  formatAddress,
  type Logger,
  type Network,
  type Random,
  sleep,
} from '@ottla/base'
import type { LogManager, QuarantinedLog } from '@ottla/log'
import { type BrokerConfig, DIRECTORY_INCOMPLETE, directoryOf } from '@ottla/metadata'
import { type Authenticate, Channel } from '@ottla/net'
import {
  batchBaseOffset,
  createFetchRequest,
  createFetchRequestReplicaState,
  createListOffsetsRequest,
  createListOffsetsRequestListOffsetsPartition,
  createListOffsetsRequestListOffsetsTopic,
  decodePurgeState,
  EMPTY_BYTES,
  ErrorCode,
  errorInfo,
  type FetchRequest,
  FetchRequestType,
  type FetchResponse,
  type FetchResponsePartitionData,
  ListOffsetsRequestType,
} from '@ottla/protocol'
import type { MetadataView } from '../cluster/metadata-view.ts'
import type { ReplicationQuota } from '../quotas/replication-quota.ts'
import { type TopicMetrics } from '../telemetry/topic-metrics.ts'
import { CatchUpEstimate } from './catch-up-estimate.ts'
import {
  checkRemoteStart,
  decideFetchAction,
  decideOffsetReset,
  type FetchAction,
  isStaleResponse,
  type LeaderOffset,
  leaderLacksBatch,
  mayFetch,
} from './fetcher-decisions.ts'
import { FollowerFetchSession, type PartitionFetchState } from './follower-fetch-session.ts'
import type { FollowerRole, SavedRecords } from './follower-role.ts'
import { intactReplicaTags } from './intact-replica.ts'
import type { Partition } from './partition.ts'
import { findRemoteStart } from './remote-start.ts'

export interface ReplicaFetcherOptions {
  readonly brokerId: number
  readonly brokerEpoch: () => number
  readonly metadata: MetadataView
  /** See `SlowDisks`. */
  readonly isDemoted: (partition: Partition) => boolean
  readonly logs: Pick<LogManager, 'losses' | 'flushMarkers' | 'quarantinedFor'>
  readonly quota: ReplicationQuota
  readonly topicMetrics: TopicMetrics
  readonly config: BrokerConfig
  readonly network: Network
  readonly authenticate?: Authenticate | undefined
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
}

/** The first version that has topic ids. Older leaders are not supported. */
const TOPIC_IDS_SINCE = 13
/** The first version that contains the epoch of the follower's broker (KIP-903). */
const REPLICA_STATE_SINCE = 15
const LATEST = -1n
const EARLIEST = -2n
const EARLIEST_LOCAL = -4n
/** Doubles with each consecutive error, up to `replica.fetch.backoff.ms`. */
const FIRST_BACKOFF_MS = 50
/** The leader has records for a full replica, so it would answer each of its fetches at once. */
const FULL_REPLICA_FETCH_INTERVAL_MS = 2000

interface FollowedPartition {
  readonly catchUp: CatchUpEstimate
  readonly partition: Partition
  /** Stops listening to the log. */
  readonly unsubscribe: (() => void) | undefined
  failures: number
  /** After an error or on a full disk, the partition is not fetched before this time. */
  notBeforeMs: number
}

interface RequestedPartition extends PartitionFetchState {
  readonly followed: FollowedPartition
  readonly role: FollowerRole
}

export class ReplicaFetcher {
  readonly #options: ReplicaFetcherOptions
  readonly #channel: Channel
  readonly #session: FollowerFetchSession<RequestedPartition>
  readonly #followed = new Map<Partition, FollowedPartition>()
  /** The partitions whose entry in the session may be out of date. The next request examines only these. */
  readonly #stalePartitions = new Set<Partition>()
  #settingsGeneration = -1
  #brokerEpoch = -1
  #failures = 0
  #running: Promise<void> | null = null
  #closed = false

  constructor(options: ReplicaFetcherOptions, address: Address) {
    const { config, brokerId } = options
    this.#options = options
    this.#session = new FollowerFetchSession(config.number('replica.fetch.max.bytes'))
    this.#channel = new Channel({
      ...options,
      address,
      clientId: `broker-${brokerId}-fetcher`,
      softwareName: 'ottla',
      softwareVersion: '0',
      isWrongNode: () => true,
      requestTimeoutMs: config.number('replica.socket.timeout.ms'),
    })
  }

  get address(): Address {
    return this.#channel.address
  }

  get isIdle(): boolean {
    return this.#followed.size === 0
  }

  /** Starts fetching a partition. Call it again when the partition has a new leader epoch. */
  add(partition: Partition): void {
    this.#followed.get(partition)?.unsubscribe?.()
    const unsubscribe = partition.log?.onStored(() => this.#stalePartitions.add(partition))
    this.#followed.set(partition, {
      partition,
      unsubscribe,
      catchUp: new CatchUpEstimate(),
      failures: 0,
      notBeforeMs: 0,
    })
    this.#stalePartitions.add(partition)
    this.#running ??= this.#run()
  }

  remove(partition: Partition): void {
    this.#followed.get(partition)?.unsubscribe?.()
    this.#followed.delete(partition)
    this.#stalePartitions.add(partition)
  }

  /** Stops fetching. Resolves when this object no longer changes any log. */
  async close(): Promise<void> {
    this.#closed = true
    for (const partition of this.#followed.keys()) this.remove(partition)
    this.#channel.close()
    await this.#running
  }

  async #run(): Promise<void> {
    // Wait until all partitions from the same metadata image are added, so that they share the first request.
    await Promise.resolve()
    while (!this.#closed && this.#followed.size > 0) {
      this.#updateSession()
      if (this.#session.size === 0) await sleep(this.#options.clock, FIRST_BACKOFF_MS)
      else await this.#fetch()
    }
    // Release the removed partitions.
    this.#updateSession()
    this.#running = null
  }

  /** Runs only between requests, so a response always finds the session as it was sent. */
  #updateSession(): void {
    const { clock, brokerId, brokerEpoch, metadata } = this.#options
    if (metadata.settingsGeneration !== this.#settingsGeneration || brokerEpoch() !== this.#brokerEpoch) {
      this.#brokerEpoch = brokerEpoch()
      this.#settingsGeneration = metadata.settingsGeneration
      for (const partition of this.#followed.keys()) this.#stalePartitions.add(partition)
    }
    const now = clock.monotonic()
    for (const partition of this.#stalePartitions) {
      const followed = this.#followed.get(partition)
      const position = followed === undefined ? null : this.#fetchPosition(followed, now)
      if (position === null) this.#removeFromSession(partition)
      else this.#session.set(position)
      // No event signals the end of a backoff, or that an out-of-sync replica exceeds its quota.
      const isSteady = position !== null && partition.registration.isr.includes(brokerId)
      if (isSteady || followed === undefined) this.#stalePartitions.delete(partition)
    }
  }

  #removeFromSession(partition: Partition): void {
    const requested = this.#session.get(partition.topicId, partition.index)
    // After a repair, the entry may already belong to the replica that replaces this one.
    if (requested?.followed.partition === partition) this.#session.delete(requested)
  }

  /** Null if the partition must not be fetched now. */
  #fetchPosition(followed: FollowedPartition, now: number): RequestedPartition | null {
    const { quota, brokerId, brokerEpoch, metadata } = this.#options
    const { partition, notBeforeMs } = followed
    const { log, followerRole: role } = partition
    if (log === null || role === null || role.isTruncating || partition.isOutdated) return null
    const broker = metadata.image.cluster.broker(brokerId)
    const directory = directoryOf(partition.registration, brokerId)
    const isDemoted = this.#options.isDemoted(partition)
    if (!mayFetch({ brokerEpoch: brokerEpoch(), broker, directory, isDemoted, log, notBeforeMs }, now)) return null
    if (quota.shouldThrottle(partition, brokerId) && !this.#mayBeAwaited(followed, now)) return null
    return {
      followed,
      role,
      topicId: partition.topicId,
      partition: partition.index,
      tags: partition.registration.isr.includes(brokerId)
        ? null
        : intactReplicaTags(this.#options.logs, brokerId, partition),
      currentLeaderEpoch: partition.leaderEpoch,
      fetchOffset: log.endOffset,
      lastFetchedEpoch: log.latestEpoch,
      logStartOffset: log.logStartOffset,
      isFull: log.state === 'full',
    }
  }

  /** The follower's estimate of `InSyncReplicas.isAwaited`. */
  #mayBeAwaited({ catchUp }: FollowedPartition, now: number): boolean {
    return now - catchUp.lastCaughtUpMs <= this.#options.config.number('replica.lag.time.max.ms')
  }

  async #fetch(): Promise<void> {
    const { clock, logger } = this.#options
    let response: FetchResponse
    try {
      response = await this.#channel.request(FetchRequestType, (version) => this.#request(version))
      if (response.errorCode !== ErrorCode.NONE) throw new Error(errorInfo(response.errorCode).name)
    } catch (error) {
      this.#session.reset()
      if (this.#closed) return
      logger.log('debug', 'failed to fetch from a leader; retrying', { leader: formatAddress(this.address), error })
      await sleep(clock, this.#backoffMs(this.#failures++))
      return
    }
    this.#failures = 0
    this.#session.onResponse(response.sessionId)
    const storing: Promise<void>[] = []
    for (const { topicId, partitions } of response.responses) {
      for (const data of partitions) {
        const requested = this.#session.get(topicId, data.partitionIndex)
        if (requested === undefined) continue
        this.#stalePartitions.add(requested.followed.partition)
        storing.push(this.#handlePartitionResponse(requested, data))
      }
    }
    await Promise.all(storing)
  }

  #request(version: number): FetchRequest {
    if (version < TOPIC_IDS_SINCE) {
      throw new Error('the leader is older than Kafka 3.1; this broker cannot replicate its partitions')
    }
    const { brokerId, brokerEpoch, config } = this.#options
    return createFetchRequest({
      ...(version < REPLICA_STATE_SINCE
        ? { replicaId: brokerId }
        : { replicaState: createFetchRequestReplicaState({ replicaId: brokerId, replicaEpoch: brokerEpoch() }) }),
      maxWaitMs: config.number('replica.fetch.wait.max.ms'),
      minBytes: config.number('replica.fetch.min.bytes'),
      maxBytes: config.number('replica.fetch.response.max.bytes'),
      ...this.#session.request(),
    })
  }

  /** Never rejects. */
  async #handlePartitionResponse(requested: RequestedPartition, data: FetchResponsePartitionData): Promise<void> {
    const { followed } = requested
    if (this.#isStale(requested)) return
    try {
      const action = decideFetchAction(data)
      if (action.kind === 'start-from-remote') return void this.#startFromRemoteLog(requested)
      const quarantined = this.#fallbackFor(followed, action)
      if (quarantined !== null) return void this.#restoreFrom(quarantined, requested)
      const code = await this.#apply(requested, action, data)
      if (code === ErrorCode.NONE) followed.failures = 0
      else this.#backOff(followed, errorInfo(code).name)
    } catch (error) {
      this.#backOff(followed, (error as Error).message)
    }
  }

  /** Check this after every wait, before changing the log. */
  #isStale({ followed: { partition }, role, currentLeaderEpoch }: RequestedPartition): boolean {
    return isStaleResponse({
      requestedEpoch: currentLeaderEpoch,
      leaderEpoch: partition.leaderEpoch,
      hasRoleEnded: role.ended,
      isFollowed: this.#followed.has(partition),
    })
  }

  async #apply(
    requested: RequestedPartition,
    action: Exclude<FetchAction, { kind: 'start-from-remote' }>,
    { highWatermark, logStartOffset, unknownTags }: FetchResponsePartitionData,
  ): Promise<number> {
    const { role, currentLeaderEpoch } = requested
    if (action.kind === 'retry') return action.errorCode
    if (action.kind === 'reset-offset') return await this.#resetOffset(requested)
    if (action.kind === 'truncate') return await this.#truncate(requested, role.divergenceOffset(action.diverging))
    const leader = decodePurgeState(unknownTags)
    const { partition, catchUp } = requested.followed
    const { quota, topicMetrics, brokerId, clock } = this.#options
    const isFull = partition.log!.state === 'full'
    if (isFull) requested.followed.notBeforeMs = clock.monotonic() + FULL_REPLICA_FETCH_INTERVAL_MS
    const bytes = isFull ? EMPTY_BYTES : action.records
    quota.copied(partition, brokerId, bytes.length)
    topicMetrics.markReplicated('in', partition.registration, brokerId, bytes.length)
    if (role.needsFullTruncation(bytes, logStartOffset)) {
      await role.startAt(batchBaseOffset(bytes, 0))
      if (this.#isStale(requested)) return ErrorCode.FENCED_LEADER_EPOCH
    }
    const decision = bytes.length === 0 ? null : role.checkPurge(leader, currentLeaderEpoch)
    if (decision?.kind === 'rebuild') {
      partition.markOutdated()
      return ErrorCode.OFFSET_OUT_OF_RANGE
    }
    if (decision?.kind === 'refetch') {
      await role.adoptPurgeOffset(decision.purgeOffset, leader, currentLeaderEpoch)
      return ErrorCode.NONE
    }
    const appendError = role.append(bytes, currentLeaderEpoch, highWatermark)
    if (appendError !== ErrorCode.NONE) return appendError
    catchUp.record(clock.monotonic(), partition.log!.endOffset, highWatermark)
    await role.stored()
    await role.followLogStart(logStartOffset)
    return ErrorCode.NONE
  }

  async #resetOffset(requested: RequestedPartition): Promise<number> {
    const { followed, role, fetchOffset } = requested
    const end = await this.#fetchLeaderOffset(requested, LATEST)
    const start = await this.#fetchLeaderOffset(requested, EARLIEST)
    if (this.#isStale(requested)) return ErrorCode.FENCED_LEADER_EPOCH
    const reset = decideOffsetReset(fetchOffset, start, end)
    if (reset.kind === 'retry') return reset.errorCode
    this.#options.logger.log('info', 'the fetch offset is out of range on the leader; resetting this replica', {
      partition: `${followed.partition.topic}-${followed.partition.index}`,
      end: fetchOffset,
      leaderStart: start.offset,
      leaderEnd: end.offset,
    })
    if (reset.kind !== 'start-at') return await this.#truncate(requested, reset.offset)
    await role.startAt(reset.offset)
    return ErrorCode.NONE
  }

  /**
   * The next records are only in the object store, so this replica begins after them. The other partitions of this
   * fetcher do not wait for the store. Never rejects.
   */
  async #startFromRemoteLog(requested: RequestedPartition): Promise<void> {
    const { followed, role, currentLeaderEpoch, fetchOffset } = requested
    const { partition } = followed
    const { brokerId, metadata, logger } = this.#options
    followed.notBeforeMs = Infinity
    try {
      const start = await this.#fetchLeaderOffset(requested, EARLIEST)
      const local = await this.#fetchLeaderOffset(requested, EARLIEST_LOCAL)
      const errorCode = checkRemoteStart(fetchOffset, start, local)
      if (errorCode !== ErrorCode.NONE) throw new Error(errorInfo(errorCode).name)
      const skipsLocal = metadata.configs.brokerValue('follower.fetch.last.tiered.offset.enable') === 'true'
      const isNewest = skipsLocal && partition.log!.sizeInBytes === 0
      const leader = { channel: this.#channel, brokerId, currentLeaderEpoch }
      const found = await findRemoteStart(partition, leader, local.offset, isNewest)
      const history = { ...(await found.load()), logStartOffset: start.offset }
      if (this.#followed.get(partition) !== followed) return
      await role.startAt(found.offset, history)
      const fields = { partition: `${partition.topic}-${partition.index}`, offset: found.offset }
      logger.log('info', 'initializing the replica at the end of the tiered log', fields)
      followed.notBeforeMs = 0
    } catch (error) {
      this.#backOff(followed, (error as Error).message)
    }
  }

  #fallbackFor({ partition: { log, registration } }: FollowedPartition, action: FetchAction): QuarantinedLog | null {
    const { logs, brokerId } = this.#options
    if (log === null || !leaderLacksBatch(action)) return null
    // Quarantined files are not compacted any further, so after the rebuild they could bring back deleted keys.
    if (directoryOf(registration, brokerId) !== DIRECTORY_INCOMPLETE) return null
    const quarantined = logs.quarantinedFor(log)
    return quarantined?.canExtend(log) ? quarantined : null
  }

  /**
   * Appends the batches that the leader lacks from this replica's previous files. They stay above the high
   * watermark until the next fetch, where the leader checks their epoch like that of any follower's log. The other
   * partitions of this fetcher do not wait. Never rejects.
   */
  async #restoreFrom(quarantined: QuarantinedLog, requested: RequestedPartition): Promise<void> {
    const { followed, role, currentLeaderEpoch, fetchOffset } = requested
    const { partition } = followed
    const log = partition.log!
    followed.notBeforeMs = Infinity
    try {
      for await (const batches of quarantined.readFrom(fetchOffset)) {
        if (this.#isStale(requested) || this.#followed.get(partition) !== followed) return
        const errorCode = role.append(batches, currentLeaderEpoch, log.highWatermark)
        if (errorCode !== ErrorCode.NONE) throw new Error(errorInfo(errorCode).name)
        await role.stored()
      }
      // These batches may be less compacted than the leader's.
      if (log.endOffset > fetchOffset && log.purgeOffset > log.endOffset) await log.setPurgeOffset(log.endOffset)
      followed.notBeforeMs = 0
      if (log.endOffset === fetchOffset) return
      const fields = { partition: partition.name, from: fetchOffset, to: log.endOffset, source: quarantined.path }
      this.#options.logger.log('warn', 'records missing from the leader were restored from quarantined files', fields)
    } catch (error) {
      this.#backOff(followed, (error as Error).message)
    }
  }

  /**
   * After an unclean election, the diverging records may be the ones for which compaction has dropped earlier ones.
   * Such a log stays unchanged until it is replaced, so a restart or the next leader finds the divergence again.
   */
  async #truncate({ followed, role }: RequestedPartition, offset: number): Promise<number> {
    const { dir, logStartOffset, endOffset, highWatermark, cleanedOffset, purgeOffset } = followed.partition.log!
    const compactedEnd = Math.min(endOffset, Math.max(cleanedOffset ?? 0, purgeOffset))
    if (offset <= logStartOffset || offset >= compactedEnd) {
      this.#logTruncation(await role.truncateTo(offset), followed)
      return ErrorCode.NONE
    }
    const wereCommitted = offset < Math.max(highWatermark, cleanedOffset ?? 0)
    const saved = { from: offset, to: endOffset, wereCommitted, localFrom: offset, path: `${dir}.*-stray` }
    this.#logTruncation(saved, followed)
    followed.partition.markOutdated()
    return ErrorCode.OFFSET_OUT_OF_RANGE
  }

  #logTruncation(saved: SavedRecords | null, { partition }: FollowedPartition): void {
    if (saved === null) return
    const { from, to, wereCommitted, localFrom, path } = saved
    const copies = path === null ? [] : [`this replica's copy is kept in ${path}`]
    if (from < localFrom) {
      copies.push(
        `the segments with offsets ${from}-${localFrom - 1} in the object store remain until the log start passes them`,
      )
    }
    const { name, isReadOnly: isMirror } = partition
    this.#options.logs.losses.consider({
      kind: 'divergence',
      partition: name,
      from,
      to,
      wereCommitted,
      isMirror,
      copies,
    })
    const what = wereCommitted ? 'committed records' : 'records that may have been committed'
    this.#options.logger.log(
      wereCommitted ? 'error' : 'warn',
      `the leader does not have ${what}. This replica removes them from its log, and keeps a copy`,
      {
        partition: `${partition.topic}-${partition.index}`,
        leader: partition.registration.leader,
        from,
        to,
        kept: path ?? 'in the object store',
      },
    )
  }

  async #fetchLeaderOffset(
    { followed, currentLeaderEpoch }: RequestedPartition,
    timestamp: bigint,
  ): Promise<LeaderOffset> {
    const { topic, index: partitionIndex } = followed.partition
    const query = { partitionIndex, currentLeaderEpoch, timestamp }
    const offsetsResponse = await this.#channel.request(
      ListOffsetsRequestType,
      createListOffsetsRequest({
        replicaId: this.#options.brokerId,
        topics: [
          createListOffsetsRequestListOffsetsTopic({
            name: topic,
            partitions: [createListOffsetsRequestListOffsetsPartition(query)],
          }),
        ],
      }),
    )
    return offsetsResponse.topics[0]!.partitions[0]!
  }

  #backOff(followed: FollowedPartition, error: string): void {
    const { clock, logger } = this.#options
    const { partition } = followed
    followed.notBeforeMs = clock.monotonic() + this.#backoffMs(followed.failures++)
    // After a change, brokers get the new metadata at different times. So a few errors are normal.
    logger.log(followed.failures > 5 ? 'warn' : 'debug', 'failed to replicate a partition from its leader; retrying', {
      partition: `${partition.topic}-${partition.index}`,
      error,
    })
  }

  #backoffMs(failures: number): number {
    return backoffMs(Math.min(failures, 10), FIRST_BACKOFF_MS, this.#options.config.number('replica.fetch.backoff.ms'))
  }
}
