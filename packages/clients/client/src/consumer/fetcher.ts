import { backoffMs, coalescedMs, idleBackoffMs, settledWithin, type Timer, ZERO_UUID } from '@ottla/base'
import {
  ErrorCode,
  errorInfo,
  FetchRequestType,
  type FetchResponse,
  type FetchResponsePartitionData,
  toSingleBuffer,
} from '@ottla/protocol'
import { notify } from '../callbacks.ts'
import { broker } from '../engine/destination.ts'
import type { Engine } from '../engine/engine.ts'
import { DEFAULT_REQUEST_TIMEOUT_MS } from '../engine/options.ts'
import { brokerError, isOutage, KafkaError, toError } from '../errors.ts'
import { ResponseTimes } from '../metrics.ts'
import type { AssignedPartition } from './assigned-partition.ts'
import { BufferAccount } from './buffer-account.ts'
import { FetchSession, type FetchTarget } from './fetch-session.ts'
import type { FetchSettings, PositionReset } from './options.ts'
import { PauseState } from './pause-state.ts'
import { resolveOffsets } from './start-offsets.ts'

/** The fetch state for one broker. */
interface BrokerFetchState {
  readonly session: FetchSession
  isPolling: boolean
  /** The `maxWaitMs` of the latest long poll. */
  maxWaitMs: number
  /** When a partition last joined this broker's session or changed on it, on the monotonic clock. */
  activeAt: number
  /** Partitions that probably have records available, but are missing from the long poll in flight. */
  readonly urgent: Map<AssignedPartition, FetchTarget>
  /** The second request, for the urgent partitions, while it is in flight. */
  immediate: FetchSession | null
}

/**
 * Fetches records of all assigned partitions before they are needed.
 *
 * Each broker gets one request at a time, for all of its partitions whose buffer has room. The broker may hold this
 * request for `fetchMaxWaitMs`. Meanwhile another partition may need records: after a seek, after `resume`, or because
 * its buffer has room again. This partition does not wait. A second request fetches it on another connection, and the
 * broker responds immediately.
 *
 * A request costs in proportion to the partitions that changed. All partitions are visited only after a change of
 * metadata, and when a backoff or the preference for a replica expires.
 */
export class Fetcher {
  readonly #pauses = new PauseState()
  readonly responseTimes: ResponseTimes
  fetchedBytes = 0
  readonly #engine: Engine
  readonly #settings: FetchSettings
  readonly #partitions = new Map<string, AssignedPartition>()
  readonly #brokerStates = new Map<number, BrokerFetchState>()
  /** Partitions to re-evaluate before the next requests. */
  readonly #dirty = new Set<AssignedPartition>()
  #allDirty = false
  /** The deliverable partitions, in round-robin order. */
  readonly #ready = new Set<AssignedPartition>()
  /** The head of `#ready`. A new iterator would have to skip all deleted entries again. */
  readonly #nextReady = this.#ready.values()
  readonly #unpositioned = new Set<AssignedPartition>()
  /** The unpositioned partitions for the next ListOffsets request. */
  readonly #toResolve = new Set<AssignedPartition>()
  /** Each partition's nonzero contribution to `#bufferedBytes`. */
  readonly #buffered = new Map<AssignedPartition, number>()
  #bufferedBytes = 0
  readonly #account: BufferAccount | null
  /** A partition is fetched while it has fewer buffered bytes than this. */
  #prefetchBytes = 0
  readonly #onChange: () => void
  #unsubscribeMetadata: (() => void) | null = null
  #isResolvingOffsets = false
  #scheduled = false
  #timer: Timer | null = null
  #timerAt = Infinity
  #closed = false
  #error: Error | null = null

  /** Calls `onChange` when there are new records, and after an error. */
  constructor(engine: Engine, settings: FetchSettings, onChange: () => void) {
    this.#engine = engine
    this.#settings = settings
    this.#account = settings.responseBudget && new BufferAccount(settings.responseBudget)
    this.#onChange = onChange
    this.responseTimes = new ResponseTimes(engine.world.clock)
  }

  get partitions(): ReadonlyMap<string, AssignedPartition> {
    return this.#partitions
  }

  /** The partitions whose position is still unknown. */
  get unpositioned(): ReadonlySet<AssignedPartition> {
    return this.#unpositioned
  }

  get hasDeliverable(): boolean {
    return this.#ready.size > 0
  }

  /** The fatal error that the application has not received yet. */
  get pendingError(): Error | null {
    return this.#error
  }

  /** The session with the broker that the partition was last fetched from. */
  sessionOf(partition: AssignedPartition): FetchSession | undefined {
    return this.#brokerStates.get(partition.sourceId)?.session
  }

  add(partition: AssignedPartition): void {
    this.#untrack(partition.key)
    this.#partitions.set(partition.key, partition)
    partition.paused = this.#pauses.isPaused(partition.key)
    partition.onChange = this.#track
    this.#track(partition)
    if (this.#closed) return
    this.#unsubscribeMetadata ??= this.#engine.metadata.onChange((change) => {
      if (change === 'refresh') this.#checkTopicIds()
      this.#reviewAll()
    })
    this.wake()
  }

  /** Applies to future assignments too. Without `keys`, it applies to all partitions. */
  setPaused(isPaused: boolean, keys: readonly string[] | undefined): void {
    if (keys === undefined) this.#pauses.setAll(isPaused)
    for (const key of keys ?? this.#partitions.keys()) {
      this.#pauses.set(key, isPaused)
      const partition = this.#partitions.get(key)
      if (partition !== undefined) partition.paused = isPaused
    }
  }

  remove(partition: AssignedPartition): void {
    this.#untrack(partition.key)
    // The freed memory may let other partitions continue.
    this.wake()
  }

  readonly #track = (partition: AssignedPartition): void => {
    this.#dirty.add(partition)
    if (partition.isDeliverable) this.#ready.add(partition)
    else this.#ready.delete(partition)
    if (partition.start === null) this.#unpositioned.delete(partition)
    else this.#unpositioned.add(partition)
    this.#setBufferedBytes(partition, partition.bufferedBytes)
    if (this.#account === null) return
    this.#account.update(partition)
    if (partition.paused) this.wake()
  }

  #untrack(key: string): void {
    const partition = this.#partitions.get(key)
    if (partition === undefined) return
    this.#partitions.delete(key)
    partition.progress.revoke()
    partition.onChange = null
    partition.fetchGeneration++
    for (const set of [this.#ready, this.#unpositioned, this.#toResolve]) set.delete(partition)
    this.#setBufferedBytes(partition, 0)
    this.#account?.release(partition)
    this.#removeFromSession(partition)
  }

  #setBufferedBytes(partition: AssignedPartition, bytes: number): void {
    const before = this.#buffered.get(partition) ?? 0
    if (bytes === before) return
    this.#bufferedBytes += bytes - before
    if (bytes === 0) this.#buffered.delete(partition)
    else this.#buffered.set(partition, bytes)
  }

  /** Throws the pending fatal error, if any. Fetching is suspended until it has been thrown. */
  throwError(): void {
    const error = this.#error
    if (error === null) return
    this.#error = null
    this.wake()
    throw error
  }

  /** Returns the next deliverable partition, round-robin. */
  take(): AssignedPartition | null {
    // An iterator that has reported its end ignores later entries, so it must never reach the end.
    if (this.#ready.size === 0) return null
    const partition = this.#nextReady.next().value!
    this.#ready.delete(partition)
    this.#ready.add(partition)
    return partition
  }

  /** Checks the changed partitions at the end of this turn of the event loop, and sends the necessary requests. */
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
    this.#unsubscribeMetadata?.()
    this.#timer?.cancel()
    this.#engine.closeLane(this.#settings.lane)
    this.#engine.closeLane(this.#urgentLane)
    this.#account?.close()
  }

  /**
   * Frees the brokers' session slots after `close`, on a best-effort basis. It needs new connections: the old ones were
   * blocked by long polls, and a fetch quota could throttle the shared ones.
   */
  async closeSessions(): Promise<void> {
    const { lane } = this.#settings
    const requests = [...this.#brokerStates]
      .filter(([id, { session }]) => session.isIncremental && this.#engine.metadata.brokers.has(id))
      .map(([id, { session }]) =>
        this.#engine.attempt(FetchRequestType, session.closeRequest(), broker(id), { ...session.versionLimit, lane }),
      )
    if (requests.length === 0) return
    await settledWithin(this.#engine.world.clock, CLOSE_SESSIONS_TIMEOUT_MS, Promise.allSettled(requests))
    this.#engine.closeLane(lane)
  }

  get #urgentLane(): string {
    return `${this.#settings.lane}-now`
  }

  /** Rewinds partitions of recreated topics, whose old offsets are meaningless. */
  #checkTopicIds(): void {
    for (const assigned of this.#partitions.values()) {
      const { topic, partition, topicId, position } = assigned
      const id = this.#engine.metadata.topic(topic)?.id ?? ZERO_UUID
      if (id === topicId || id === ZERO_UUID || topicId === ZERO_UUID) continue
      const message = 'a topic was deleted and recreated; consuming it from the beginning'
      this.#engine.world.logger.log('warn', message, { topic, partition, from: position })
      assigned.topicId = id
      assigned.progress.markCommitted(-1)
      assigned.preferredReplica = -1
      assigned.seek('earliest')
      this.#reportReset({ topic, partition, offset: position, reason: 'recreated' })
      this.wake()
    }
  }

  #run(): void {
    if (this.#account !== null) {
      for (const partition of this.#dirty) this.#account.trim(partition)
    }
    const now = this.#engine.world.clock.monotonic()
    const { bufferBytes, maxPartitionFetchBytes, fetchMaxBytes, fetchesWhenFull } = this.#settings
    const freeBytes = bufferBytes - this.#bufferedBytes
    // The second half of the memory is only for partitions without records. Otherwise partitions that are processed
    // slowly could fill it.
    const prefetchBytes = freeBytes > bufferBytes / 2 ? Math.max(1, maxPartitionFetchBytes) : 1
    if (prefetchBytes !== this.#prefetchBytes) this.#markDirty(this.#buffered.keys())
    this.#prefetchBytes = prefetchBytes
    if (this.#allDirty) this.#markDirty(this.#partitions.values())
    this.#allDirty = false
    for (const partition of this.#dirty) {
      if (this.#partitions.get(partition.key) === partition) this.#review(partition, now)
    }
    this.#dirty.clear()
    const allowedBytes = fetchesWhenFull ? Math.max(freeBytes, maxPartitionFetchBytes) : freeBytes
    if (allowedBytes > 0) {
      for (const [id, source] of this.#brokerStates) this.#fetch(id, source, Math.min(allowedBytes, fetchMaxBytes))
    }
    if (this.#toResolve.size > 0 && !this.#isResolvingOffsets) void this.#resolveOffsets([...this.#toResolve])
  }

  #markDirty(partitions: Iterable<AssignedPartition>): void {
    for (const partition of partitions) this.#dirty.add(partition)
  }

  #reviewAll(): void {
    this.#allDirty = true
    this.wake()
  }

  #reviewAllAt(dueMs: number): void {
    if (dueMs >= this.#timerAt || this.#closed) return
    const { clock } = this.#engine.world
    this.#timer?.cancel()
    this.#timerAt = dueMs
    this.#timer = clock.schedule(Math.max(0, dueMs - clock.monotonic()), () => {
      this.#timerAt = Infinity
      this.#reviewAll()
    })
  }

  /** Decides which request the partition needs next, if any. */
  #review(partition: AssignedPartition, now: number): void {
    this.#toResolve.delete(partition)
    if (partition.notBefore > now) this.#reviewAllAt(partition.notBefore)
    const isSuspended = partition.paused || partition.isDeliverySuspended || partition.notBefore > now
    if (isSuspended || partition.bufferedBytes >= this.#prefetchBytes) {
      this.#removeFromSession(partition)
    } else if (partition.start === null) {
      this.#addToSession(partition, now)
    } else {
      this.#removeFromSession(partition)
      // A partition without a leader must not delay the start offsets of the others.
      const isOffline = this.#engine.metadata.topic(partition.topic)?.partitions[partition.partition]?.leader === -1
      if (isOffline) this.#retryLater(partition)
      else this.#toResolve.add(partition)
    }
  }

  /** Leaves the partition out of future requests. The response to a request in flight still counts. */
  #removeFromSession(partition: AssignedPartition): void {
    const source = this.#brokerStates.get(partition.sourceId)
    source?.session.delete(partition)
    source?.urgent.delete(partition)
  }

  /** Includes the partition in the next request to its leader or preferred replica. */
  #addToSession(partition: AssignedPartition, now: number): void {
    const { metadata } = this.#engine
    const leader = metadata.leader(partition.topic, partition.partition)
    if (leader === null || !metadata.brokers.has(leader.leader)) {
      this.#retryLater(partition)
      return
    }
    if (now < partition.preferredUntil && metadata.brokers.has(partition.preferredReplica)) {
      this.#reviewAllAt(partition.preferredUntil)
    } else {
      partition.preferredReplica = -1
    }
    const source = this.#moveTo(partition, partition.preferredReplica >= 0 ? partition.preferredReplica : leader.leader)
    if (source.immediate?.covers(partition) === true) return
    const target = {
      partition,
      topicId: metadata.topic(partition.topic)!.id,
      leaderEpoch: leader.leaderEpoch,
      offset: partition.fetchOffset,
      epoch: partition.fetchedEpoch,
      generation: partition.fetchGeneration,
    }
    source.session.set(target)
    if (source.session.covers(partition)) return
    source.activeAt = now
    if (!source.isPolling) return
    const { fetchMaxWaitMs } = this.#settings
    if (!partition.caughtUp) {
      source.urgent.set(partition, target)
    } else if (source.maxWaitMs > fetchMaxWaitMs) {
      // An extended long poll must not delay the partitions that it lacks.
      const dueMs = partition.offsetsUpdatedAt + fetchMaxWaitMs
      if (now >= dueMs) source.urgent.set(partition, target)
      else this.#reviewAllAt(dueMs)
    }
  }

  #moveTo(partition: AssignedPartition, id: number): BrokerFetchState {
    if (partition.sourceId !== id) {
      this.#removeFromSession(partition)
      partition.sourceId = id
      partition.fetchGeneration++
    }
    let source = this.#brokerStates.get(id)
    if (source === undefined) {
      source = {
        session: new FetchSession(this.#settings),
        isPolling: false,
        maxWaitMs: 0,
        activeAt: 0,
        urgent: new Map(),
        immediate: null,
      }
      this.#brokerStates.set(id, source)
    }
    return source
  }

  #fetch(id: number, source: BrokerFetchState, maxBytes: number): void {
    if (!source.isPolling && !source.session.isEmpty) {
      const { fetchMaxWaitMs, backsOffWhenIdle } = this.#settings
      const { clock } = this.#engine.world
      const idleMs = backsOffWhenIdle ? clock.monotonic() - source.activeAt : 0
      source.maxWaitMs = Math.max(fetchMaxWaitMs, coalescedMs(clock, idleBackoffMs(idleMs)))
      source.isPolling = true
      source.urgent.clear()
      void this.#send(id, source, source.session, maxBytes)
    } else if (source.immediate === null && source.urgent.size > 0) {
      source.immediate = new FetchSession(this.#settings)
      for (const [partition, target] of source.urgent) {
        source.immediate.set(target)
        this.#removeFromSession(partition)
      }
      void this.#send(id, source, source.immediate, maxBytes)
    }
  }

  async #send(id: number, source: BrokerFetchState, session: FetchSession, maxBytes: number): Promise<void> {
    const immediate = session === source.immediate
    const body = session.request(maxBytes, immediate, source.maxWaitMs)
    const { lane, responseBudget } = this.#settings
    const { requestTimeoutMs = DEFAULT_REQUEST_TIMEOUT_MS } = this.#engine.options
    const { clock } = this.#engine.world
    session.requestedAt = clock.monotonic()
    try {
      const response = await this.#engine.attempt(FetchRequestType, body, broker(id), {
        ...session.versionLimit,
        lane: immediate ? this.#urgentLane : lane,
        timeoutMs: requestTimeoutMs + source.maxWaitMs,
        responseBudget,
        errorOf: () => ErrorCode.NONE,
      })
      if (this.#closed) return
      this.responseTimes.record(session.requestedAt, response.throttleTimeMs)
      const wasIncremental = session.isIncremental
      if (session.accept(response)) {
        session.respondedAt = clock.monotonic()
        if (response.responses.length > 0) source.activeAt = session.respondedAt
        this.#handleResponse(response, session)
      } else if (!wasIncremental) {
        // A new session is the remedy for an expired one, so this error would repeat without a backoff.
        this.#handleFetchError(brokerError(response.errorCode, null, { request: 'Fetch' }), session)
      }
    } catch (error) {
      if (this.#closed) return
      session.reset()
      this.#handleFetchError(error, session)
    }
    if (immediate) {
      source.immediate = null
      this.#markDirty(session.requested)
    } else {
      source.isPolling = false
    }
    this.wake()
  }

  #handleFetchError(error: unknown, session: FetchSession): void {
    if (!(error instanceof KafkaError) || !error.retriable) {
      this.fail(error)
      return
    }
    for (const partition of session.requested) {
      if (session.covers(partition)) this.#retryLater(partition)
      partition.preferredReplica = -1
      this.#dirty.add(partition)
    }
  }

  /** Stops the consumer with an error. The next call for records throws it. */
  fail(error: unknown): void {
    this.#error ??= toError(error)
    this.#onChange()
  }

  /** Refreshes the metadata, and waits before the partition is fetched again. */
  #retryLater(partition: AssignedPartition): void {
    const delayMs = backoffMs(partition.failures++, RETRY_BACKOFF_MS, MAX_RETRY_BACKOFF_MS)
    partition.notBefore = this.#engine.world.clock.monotonic() + delayMs
    this.#removeFromSession(partition)
    this.#reviewAllAt(partition.notBefore)
    this.#engine.refresh([partition.topic]).catch(() => {})
  }

  #handleResponse(response: FetchResponse, session: FetchSession): void {
    let total = 0
    for (const topic of response.responses) {
      for (const { records } of topic.partitions) total += records?.length ?? 0
    }
    this.fetchedBytes += total
    let hasNewRecords = false
    let learnedTopicId = false
    for (const topic of response.responses) {
      for (const data of topic.partitions) {
        const partition = session.find(topic, data.partitionIndex)
        if (partition === null) continue
        this.#dirty.add(partition)
        if (data.errorCode === ErrorCode.NONE && partition.topicId === ZERO_UUID && topic.topicId !== ZERO_UUID) {
          partition.topicId = topic.topicId
          learnedTopicId = true
        }
        if (data.errorCode === ErrorCode.NONE) partition.offsetsUpdatedAt = session.respondedAt
        if (data.errorCode !== ErrorCode.NONE) this.#handlePartitionError(partition, data, response)
        else hasNewRecords = this.#handlePartitionData(partition, data, total) || hasNewRecords
      }
    }
    // The metadata may have changed while the request was in flight.
    if (learnedTopicId) this.#checkTopicIds()
    if (hasNewRecords) this.#onChange()
  }

  /** Returns true if there are new records. */
  #handlePartitionData(partition: AssignedPartition, data: FetchResponsePartitionData, total: number): boolean {
    partition.failures = 0
    partition.highWatermark = data.highWatermark
    partition.lastStableOffset = data.lastStableOffset
    partition.logStartOffset = data.logStartOffset
    const { clock } = this.#engine.world
    if (data.divergingEpoch.endOffset >= 0) {
      this.#handleTruncation(partition, data.divergingEpoch)
      return false
    }
    if (data.preferredReadReplica >= 0) {
      partition.preferredReplica = data.preferredReadReplica
      partition.preferredUntil = clock.monotonic() + PREFERRED_REPLICA_TTL_MS
      return false
    }
    const bytes = toSingleBuffer(data.records ?? [])
    partition.caughtUp = bytes.length === 0
    if (bytes.length === 0) return false
    const aborted = this.#settings.isolationLevel === 'read_committed' ? (data.abortedTransactions ?? []) : null
    // Copy small slices, which would otherwise retain the whole response buffer.
    const retained = bytes.length * COPY_RATIO < total ? Buffer.from(bytes) : bytes
    partition.add({ bytes: retained, aborted })
    return true
  }

  #handleTruncation(
    assigned: AssignedPartition,
    { epoch, endOffset }: FetchResponsePartitionData['divergingEpoch'],
  ): void {
    const { topic, partition, position } = assigned
    // Only prefetched records were lost. Seeking to `endOffset` would skip the buffered records before it.
    if (endOffset >= position && assigned.progress.processedEpoch <= epoch) {
      assigned.refetch()
      return
    }
    const to = Math.min(position, endOffset)
    const message = 'a partition has lost records that this consumer had already read'
    this.#engine.world.logger.log('warn', message, { topic, partition, from: position, to })
    assigned.seek(to, epoch)
    this.#reportReset({ topic, partition, offset: position, reason: 'truncated' })
  }

  #reportReset(reset: PositionReset): void {
    notify(
      () => this.#settings.onPositionReset?.(reset),
      (error) => this.fail(error),
    )
  }

  #handlePartitionError(partition: AssignedPartition, data: FetchResponsePartitionData, response: FetchResponse): void {
    const { errorCode, currentLeader } = data
    const { topic, partition: index } = partition
    const fromFollower = partition.preferredReplica >= 0
    partition.preferredReplica = -1
    if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) {
      // The follower may be lagging, so retry on the leader.
      if (fromFollower) return
      const { position } = partition
      partition.seek('reset')
      partition.outOfRange = position
      this.#reportReset({ topic, partition: index, offset: position, reason: 'out-of-range' })
      return
    }
    // The protocol marks this error as retriable for producers. For a fetch, it means that the stored data is lost. The
    // intact records before it are delivered first.
    if (
      errorCode === ErrorCode.CORRUPT_MESSAGE &&
      !fromFollower &&
      !partition.hasRecords &&
      !partition.progress.hasActiveBatch
    ) {
      const error = partition.countCorruptFetch('the broker reports that its data is damaged or missing')
      if (error !== null) this.fail(error)
    }
    const { metadata } = this.#engine
    if (metadata.learnLeader(topic, index, currentLeader, response.nodeEndpoints)) return
    if (partition.failures % WARNING_INTERVAL === WARNING_INTERVAL - 1) {
      const fields = { topic, partition: index, offset: partition.fetchOffset, error: errorInfo(errorCode).name }
      this.#engine.world.logger.log('warn', 'fetches from a partition keep failing; retrying', fields)
    }
    if (errorInfo(errorCode).retriable || errorCode === ErrorCode.FENCED_LEADER_EPOCH) this.#retryLater(partition)
    else this.fail(brokerError(errorCode, null, { request: 'Fetch', topic, partition: index }))
  }

  async #resolveOffsets(partitions: readonly AssignedPartition[]): Promise<void> {
    this.#isResolvingOffsets = true
    try {
      const failed = await resolveOffsets(this.#engine, partitions, this.#settings)
      if (!this.#closed) {
        for (const partition of failed) this.#retryLater(partition)
      }
    } catch (error) {
      if (this.#closed) return
      if (isOutage(error)) {
        for (const partition of partitions) this.#retryLater(partition)
      } else {
        this.fail(error)
      }
    } finally {
      this.#isResolvingOffsets = false
      this.#markDirty(partitions)
      this.wake()
    }
  }
}

const CLOSE_SESSIONS_TIMEOUT_MS = 1000
const RETRY_BACKOFF_MS = 100
const MAX_RETRY_BACKOFF_MS = 1000
/** The number of consecutive fetch errors between two warnings: about half a minute. */
const WARNING_INTERVAL = 30
/** How long a preferred read replica stays valid, as in Kafka's client. */
const PREFERRED_REPLICA_TTL_MS = 300_000
const COPY_RATIO = 4
