import { backoffMs, type Timer, ZERO_UUID } from '@ottla/base'
import {
  ErrorCode,
  errorInfo,
  FetchRequestType,
  type FetchResponse,
  type FetchResponsePartitionData,
  inOnePiece,
} from '@ottla/protocol'
import { broker } from '../engine/destination.ts'
import type { Engine } from '../engine/engine.ts'
import { brokerError, KafkaError } from '../errors.ts'
import { type AssignedPartition, keyOf } from './assigned-partition.ts'
import { FetchSession, type FetchTarget, highestVersion } from './fetch-session.ts'
import type { FetchSettings } from './options.ts'
import { resolveOffsets } from './start-offsets.ts'

/** The requests to one broker. */
interface Source {
  readonly session: FetchSession
  waiting: boolean
  /** True while there is a second request besides the one that the broker holds. */
  hurrying: boolean
}

/**
 * Fetches records of all assigned partitions before they are needed.
 *
 * Each broker gets one request at a time, for all of its partitions whose buffer has room. The broker may hold this
 * request for `fetchMaxWaitMs`. Meanwhile another partition may need records: after a seek, after `resume`, or because
 * its buffer has room again. This partition does not wait. A second request fetches it on another connection, and the
 * broker responds at once.
 */
export class Fetcher {
  readonly #engine: Engine
  readonly #settings: FetchSettings
  readonly #partitions = new Map<string, AssignedPartition>()
  readonly #sources = new Map<number, Source>()
  readonly #onChange: () => void
  #unfollow: (() => void) | null = null
  #resolving = false
  #scheduled = false
  #timer: Timer | null = null
  #closed = false
  #error: Error | null = null

  /** Calls `onChange` when there are new records, and after an error. */
  constructor(engine: Engine, settings: FetchSettings, onChange: () => void) {
    this.#engine = engine
    this.#settings = settings
    this.#onChange = onChange
  }

  get partitions(): ReadonlyMap<string, AssignedPartition> {
    return this.#partitions
  }

  add(partition: AssignedPartition): void {
    this.#partitions.set(partition.key, partition)
    if (!this.#closed) this.#unfollow ??= this.#engine.metadata.onChange(() => this.#checkTopicIds())
    this.wake()
  }

  remove(partition: AssignedPartition): void {
    partition.removedAtVersion = partition.version++
    partition.request = null
    this.#partitions.delete(partition.key)
  }

  /**
   * Throws an error that a retry cannot repair. After such an error, nothing is fetched until this call has thrown it.
   */
  throwError(): void {
    const error = this.#error
    if (error === null) return
    this.#error = null
    this.wake()
    throw error
  }

  /** Returns the next partition with records that can be processed now. The partitions take turns. */
  take(): AssignedPartition | null {
    for (const partition of this.#partitions.values()) {
      if (partition.paused || partition.postponed || partition.held || partition.withheld || !partition.hasRecords)
        continue
      this.#partitions.delete(partition.key)
      this.#partitions.set(partition.key, partition)
      return partition
    }
    return null
  }

  /** Checks all partitions at the end of this turn of the event loop, and sends the necessary requests. */
  wake(): void {
    if (this.#scheduled || this.#closed) return
    this.#scheduled = true
    this.#engine.world.clock.defer(() => {
      this.#scheduled = false
      if (!this.#closed && this.#error === null) this.#run()
    })
  }

  close(): void {
    this.#closed = true
    this.#unfollow?.()
    this.#timer?.cancel()
    this.#engine.closeLane(this.#settings.lane)
    this.#engine.closeLane(this.#hurryLane)
  }

  get #hurryLane(): string {
    return `${this.#settings.lane}-now`
  }

  /** The offsets of a deleted topic mean nothing in a new one with the same name. All its records are new. */
  #checkTopicIds(): void {
    for (const assigned of this.#partitions.values()) {
      const { topic, partition, topicId, position } = assigned
      const id = this.#engine.metadata.topic(topic)?.id ?? ZERO_UUID
      if (id === topicId || id === ZERO_UUID || topicId === ZERO_UUID) continue
      const message = 'a topic was deleted and created again, so this consumer reads the new one from its start'
      this.#engine.world.logger.log('warn', message, { topic, partition, from: position })
      assigned.topicId = id
      assigned.committed = -1
      assigned.preferredReplica = -1
      assigned.seek('earliest')
      this.wake()
    }
  }

  #run(): void {
    const now = this.#engine.world.clock.monotonic()
    const { bufferBytes, maxPartitionFetchBytes, fetchMaxBytes } = this.#settings
    let buffered = 0
    for (const partition of this.#partitions.values()) buffered += partition.bufferedBytes
    const room = bufferBytes - buffered
    const byBroker = new Map<number, FetchTarget[]>()
    const unknown: AssignedPartition[] = []
    let wakeAt = Infinity
    for (const partition of this.#partitions.values()) {
      if (partition.paused || partition.withheld || partition.request !== null) continue
      if (partition.notBefore > now) {
        wakeAt = Math.min(wakeAt, partition.notBefore)
        continue
      }
      if (partition.start !== null) {
        // A partition without a leader must not delay the start offsets of the others.
        const isOffline = this.#engine.metadata.topic(partition.topic)?.partitions[partition.partition]?.leader === -1
        if (!isOffline) unknown.push(partition)
        else {
          this.#retryLater(partition)
          wakeAt = Math.min(wakeAt, partition.notBefore)
        }
        continue
      }
      // The second half of the memory is only for partitions without records. Otherwise partitions that are processed
      // slowly could fill it.
      const limit = room > bufferBytes / 2 ? maxPartitionFetchBytes : 1
      if (room <= 0 || partition.bufferedBytes >= limit) continue
      const from = this.#sourceOf(partition, now)
      if (from === null) {
        wakeAt = Math.min(wakeAt, partition.notBefore)
        continue
      }
      const targets = byBroker.get(from.id)
      if (targets === undefined) byBroker.set(from.id, [from.target])
      else targets.push(from.target)
    }
    for (const [id, targets] of byBroker) this.#fetch(id, targets, Math.min(room, fetchMaxBytes))
    if (unknown.length > 0 && !this.#resolving) void this.#resolve(unknown)
    this.#wakeAt(wakeAt, now)
  }

  #wakeAt(at: number, now: number): void {
    this.#timer?.cancel()
    this.#timer = at === Infinity ? null : this.#engine.world.clock.schedule(Math.max(0, at - now), () => this.wake())
  }

  /**
   * Returns the broker to fetch from. null if the partition has no leader. Then the metadata is refreshed, and the
   * partition waits.
   */
  #sourceOf(partition: AssignedPartition, now: number): { id: number; target: FetchTarget } | null {
    const { metadata } = this.#engine
    const leader = metadata.leader(partition.topic, partition.partition)
    if (leader === null || !metadata.brokers.has(leader.leader)) {
      this.#retryLater(partition)
      return null
    }
    const topicId = metadata.topic(partition.topic)!.id
    const target = { partition, topicId, leaderEpoch: leader.leaderEpoch }
    const near = partition.preferredReplica
    if (near >= 0 && now < partition.preferredUntil && metadata.brokers.has(near)) return { id: near, target }
    partition.preferredReplica = -1
    return { id: leader.leader, target }
  }

  #fetch(id: number, targets: readonly FetchTarget[], maxBytes: number): void {
    let source = this.#sources.get(id)
    if (source === undefined) {
      source = { session: new FetchSession(this.#settings), waiting: false, hurrying: false }
      this.#sources.set(id, source)
    }
    if (!source.waiting) {
      source.waiting = true
      void this.#send(id, source, targets, maxBytes, false).finally(() => {
        source.waiting = false
        this.wake()
      })
      return
    }
    const hungry = targets.filter(({ partition }) => !partition.caughtUp)
    if (hungry.length === 0 || source.hurrying) return
    source.hurrying = true
    void this.#send(id, source, hungry, maxBytes, true).finally(() => {
      source.hurrying = false
      this.wake()
    })
  }

  async #send(
    id: number,
    source: Source,
    targets: readonly FetchTarget[],
    maxBytes: number,
    alone: boolean,
  ): Promise<void> {
    const request = {}
    for (const { partition } of targets) partition.request = request
    const names = new Map(targets.map(({ topicId, partition }) => [topicId, partition.topic]))
    const body = source.session.request(targets, maxBytes, alone)
    const { lane, fetchMaxWaitMs } = this.#settings
    const { requestTimeoutMs = 30_000 } = this.#engine.options
    try {
      const response = await this.#engine.attempt(FetchRequestType, body, broker(id), {
        ...highestVersion(targets),
        lane: alone ? this.#hurryLane : lane,
        timeoutMs: requestTimeoutMs + fetchMaxWaitMs,
        errorOf: () => ErrorCode.NONE,
      })
      if (alone || source.session.accept(response)) this.#accept(response, names, request)
    } catch (error) {
      if (this.#closed) return
      source.session.reset()
      this.#failed(error, targets, request)
    } finally {
      for (const { partition } of targets) {
        if (partition.request !== request) continue
        partition.request = null
      }
    }
  }

  #failed(error: unknown, targets: readonly FetchTarget[], request: object): void {
    if (!(error instanceof KafkaError) || !error.retriable) {
      this.fail(error as Error)
      return
    }
    for (const { partition } of targets) {
      if (partition.request === request) this.#retryLater(partition)
      partition.preferredReplica = -1
    }
  }

  /** Stops the consumer with an error. The next call for records throws it. */
  fail(error: Error): void {
    this.#error ??= error
    this.#onChange()
  }

  /** Refreshes the metadata, and waits before the partition is fetched again. */
  #retryLater(partition: AssignedPartition): void {
    const delayMs = backoffMs(partition.failures++, RETRY_MS, MAX_RETRY_MS)
    partition.notBefore = this.#engine.world.clock.monotonic() + delayMs
    this.#engine.refresh([partition.topic]).catch(() => {})
  }

  #accept(response: FetchResponse, names: ReadonlyMap<string, string>, request: object): void {
    let total = 0
    for (const topic of response.responses) {
      for (const { records } of topic.partitions) total += records?.length ?? 0
    }
    let news = false
    let isBound = false
    for (const topic of response.responses) {
      const name = topic.topic === '' ? names.get(topic.topicId) : topic.topic
      for (const data of topic.partitions) {
        const partition = name === undefined ? undefined : this.#partitions.get(keyOf(name, data.partitionIndex))
        // Ignore the response if there was a seek, or if the partition was removed.
        if (partition === undefined || partition.request !== request) continue
        if (data.errorCode === ErrorCode.NONE && partition.topicId === ZERO_UUID) {
          partition.topicId = topic.topicId
          isBound = true
        }
        if (data.errorCode !== ErrorCode.NONE) this.#refused(partition, data, response)
        else news = this.#take(partition, data, total) || news
      }
    }
    // The metadata may have changed while the request was on its way.
    if (isBound) this.#checkTopicIds()
    if (news) this.#onChange()
  }

  /** Returns true if there are new records. */
  #take(partition: AssignedPartition, data: FetchResponsePartitionData, total: number): boolean {
    partition.failures = 0
    partition.highWatermark = data.highWatermark
    partition.lastStableOffset = data.lastStableOffset
    partition.logStartOffset = data.logStartOffset
    const { clock, logger } = this.#engine.world
    if (data.divergingEpoch.endOffset >= 0) {
      const { topic, partition: index, fetchOffset } = partition
      const to = Math.min(fetchOffset, data.divergingEpoch.endOffset)
      logger.log('warn', 'a partition has lost records that this consumer had already read', {
        topic,
        partition: index,
        from: fetchOffset,
        to,
      })
      partition.seek(to, data.divergingEpoch.epoch)
      return false
    }
    if (data.preferredReadReplica >= 0) {
      partition.preferredReplica = data.preferredReadReplica
      partition.preferredUntil = clock.monotonic() + PREFERRED_REPLICA_MS
      return false
    }
    const bytes = inOnePiece(data.records ?? [])
    partition.caughtUp = bytes.length === 0
    if (bytes.length === 0) return false
    const aborted = this.#settings.isolationLevel === 'read_committed' ? (data.abortedTransactions ?? []) : null
    // Copy small parts, because otherwise they would keep the memory of the whole response.
    const own = bytes.length * SMALL_PART < total ? Buffer.from(bytes) : bytes
    partition.add({ bytes: own, aborted })
    return true
  }

  #refused(partition: AssignedPartition, data: FetchResponsePartitionData, response: FetchResponse): void {
    const { errorCode, currentLeader } = data
    const { topic, partition: index } = partition
    const fromFollower = partition.preferredReplica >= 0
    partition.preferredReplica = -1
    if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
      // A follower may not have the offset. Then ask the leader.
      if (fromFollower) return
      const { position } = partition
      partition.seek('reset')
      partition.outOfRange = position
      return
    }
    const { metadata } = this.#engine
    if (metadata.learnLeader(topic, index, currentLeader, response.nodeEndpoints)) return
    if (errorInfo(errorCode).retriable || errorCode === ErrorCode.FENCED_LEADER_EPOCH) this.#retryLater(partition)
    else this.fail(brokerError(errorCode, null, { request: 'Fetch', topic, partition: index }))
  }

  async #resolve(partitions: readonly AssignedPartition[]): Promise<void> {
    this.#resolving = true
    try {
      await resolveOffsets(this.#engine, partitions, this.#settings)
    } catch (error) {
      if (!this.#closed) this.fail(error as Error)
    } finally {
      this.#resolving = false
      this.wake()
    }
  }
}

const RETRY_MS = 100
const MAX_RETRY_MS = 1000
/** The time in ms until the leader is asked again. It is the same as in Kafka's client. */
const PREFERRED_REPLICA_MS = 300_000
const SMALL_PART = 4
