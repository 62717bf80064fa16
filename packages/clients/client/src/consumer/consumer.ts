import { option } from '@ottla/base'
import { onRejection } from '../callbacks.ts'
import { checkOptions } from '../check-options.ts'
import type { TopicPartition } from '../engine/call-leaders.ts'
import type { Engine } from '../engine/engine.ts'
import { isOutage, KafkaError, kafkaJsUsageError, toError } from '../errors.ts'
import type { ConsumerHealth } from '../health.ts'
import type { LogPosition } from '../log-position.ts'
import type { ConsumerMetrics } from '../metrics.ts'
import { TOPICS_RULE } from '../option-names.ts'
import type { Topic } from '../topic.ts'
import { Spans } from '../tracing/spans.ts'
import { refuseAdapters, refuseInterop } from './adapter-guards.ts'
import { AssignedPartition, keyOf } from './assigned-partition.ts'
import { exactlyOnceError, withExactlyOnceDefaults } from './exactly-once/options.ts'
import { OutputCommitter } from './exactly-once/output-committer.ts'
import { Feed } from './feed.ts'
import { Fetcher } from './fetcher.ts'
import type { SendOffsets } from './group/commit-queue.ts'
import type { OffsetAndMetadata } from './group/group-offsets.ts'
import { GroupSession } from './group/group-session.ts'
import { type ConsumerGroupMetadata } from './group/membership.ts'
import { resolveGroupSettings } from './group/options.ts'
import { type ConsumerLag, fetchCutoff, hasStaleOffsets, isFetchStalled, lagOf, maxLagOf } from './lag.ts'
import { RUN_OPTIONS, STREAM_OPTIONS } from './option-names.ts'
import {
  type ConsumerOptions,
  type FetchSettings,
  fetchSettingsOf,
  type StartOffset,
  type Subscription,
} from './options.ts'
import type { ConsumerRecord } from './record.ts'
import { type IteratorHost, RecordIterator } from './record-iterator.ts'
import { RecordStream, type StreamOptions, type StreamRecord } from './record-stream.ts'
import { retryPolicyOf } from './retry.ts'
import { type RunOptions, run } from './run.ts'
import { resolveOffsets } from './start-offsets.ts'
import { nameOf, Subscriber } from './subscriber.ts'

/** A partition for a consumer without a group. */
export interface Assignment {
  readonly topic: string | Topic<unknown, unknown>
  readonly partition: number
  /** Default: `autoOffsetReset`. */
  readonly offset?: StartOffset
}

/**
 * Reads records.
 *
 *     const consumer = kafka.consumer({ topics: [orders], autoOffsetReset: 'earliest' })
 *     for await (const record of consumer) console.log(record.value)
 */
export class Consumer<R extends ConsumerRecord<unknown, unknown> = ConsumerRecord> implements AsyncIterable<R> {
  readonly #engine: Engine
  readonly #settings: FetchSettings
  readonly #fetcher: Fetcher
  readonly #feed: Feed<R>
  readonly #subscriber: Subscriber
  readonly #group: GroupSession | null
  readonly #typedTopics = new Map<string, Topic<unknown, unknown>>()
  #hasManualAssignment = false
  #hasCalledSubscribe = false
  #closing: Promise<void> | null = null
  #isRunning = false
  /** True once the application has asked for records. */
  #isConsuming = false
  /** The number of runs and loops in progress. */
  #readers = 0
  #hasExclusiveReader = false
  /** How often the iterator method was looked up since the last microtask. See `refuseAdapters`. */
  #iteratorLookups = 0
  #stream: Pick<RecordStream<R>, 'handOver' | 'close'> | null = null
  /** The error that ended the last run or loop. */
  #failure: Error | null = null

  readonly #onClosed: () => void

  /** @internal */
  constructor(engine: Engine, given: ConsumerOptions<Subscription>, onClosed: () => void = () => {}) {
    const options = withExactlyOnceDefaults(given)
    this.#onClosed = onClosed
    this.#engine = engine
    const retry = retryPolicyOf(engine, options)
    const { onOversizedBatch = null } = options
    this.#settings = {
      ...fetchSettingsOf(retry?.fetchOptions(options) ?? options, `consumer-${nextConsumerId++}`),
      onOversizedBatch:
        onOversizedBatch && ((batch) => onRejection(onOversizedBatch(batch), (error) => this.#fetcher.fail(error))),
    }
    this.#fetcher = new Fetcher(engine, this.#settings, () => this.#feed.wake())
    const spans = new Spans(engine, options.groupId, options.isTraced)
    const group = resolveGroupSettings(options)
    const transactions = options.exactlyOnce === true ? {} : options.exactlyOnce
    const outputs = transactions
      ? new OutputCommitter(engine, this.#fetcher, group!, transactions, () => this.commit())
      : null
    this.#feed = new Feed<R>(engine, this.#fetcher, this.#typedTopics, retry, outputs, spans)
    this.#feed.onSkipped = options.onSkipped
    this.#group =
      group === null
        ? null
        : new GroupSession(engine, group, this.#settings, this.#fetcher, this.#feed, options.rewindGuard)
    if (group !== null) refuseInterop(this)
    this.#subscriber = new Subscriber(
      {
        engine,
        fetcher: this.#fetcher,
        feed: this.#feed,
        group: this.#group,
        allowAutoTopicCreation: options.allowAutoTopicCreation ?? true,
        checksRetryTopics: options.checksRetryTopics ?? true,
        addPartition: (topic, partition, start) => this.#addPartition(topic, partition, start),
        registerTypedTopic: (topic) => this.#registerTypedTopic(topic),
        forgetTypedTopic: (name) => this.#typedTopics.delete(name),
      },
      [...(options.topics ?? [])],
    )
    options.signal?.addEventListener('abort', () => this.stop(), { once: true })
    if (options.signal?.aborted === true) this.stop()
  }

  /** The partitions that this consumer currently reads. */
  get assignment(): TopicPartition[] {
    return Array.from(this.#fetcher.partitions.values(), ({ topic, partition }) => ({ topic, partition }))
  }

  /** @internal The assigned partitions whose position is still unknown. */
  get unpositioned(): ReadonlySet<AssignedPartition> {
    return this.#fetcher.unpositioned
  }

  /** @internal True if fetched records wait in a partition that is not being processed. */
  get hasDeliverable(): boolean {
    return this.#fetcher.hasDeliverable
  }

  /** @internal Delays the final commit and the handover of a partition until the returned function is called. */
  retain(partition: AssignedPartition): () => void {
    return this.#feed.retain(partition)
  }

  /** @internal Returns null if the partition is not assigned. The offset is -1 while it is unknown. */
  logPosition({ topic, partition }: TopicPartition): LogPosition | null {
    const assigned = this.#fetcher.partitions.get(keyOf(topic, partition))
    return assigned === undefined ? null : { ...this.#feed.logOf(assigned), offset: assigned.position }
  }

  /** @internal Like `seek`, but detects whether the log was truncated below this position (KIP-320). */
  seekToPosition(topic: string, { partition, offset, leaderEpoch }: LogPosition): void {
    this.#requirePartition({ topic, partition }).seek(offset, leaderEpoch)
    this.#fetcher.wake()
  }

  /**
   * @internal Like `position`, but never past a record that is unresolved. `position` already counts a batch that is
   * still on its way to the handler, or back from it.
   */
  resolvedPosition(partition: TopicPartition): number | null {
    const { progress, position } = this.#requirePartition(partition)
    const offset = progress.hasActiveBatch ? progress.processed : position
    return offset < 0 ? null : offset
  }

  /** @internal As with `autoCommit`, a lost partition that returns continues after its processed records. */
  keepLostProgress(): void {
    this.#requireGroup().keepsLostProgress = true
  }

  /** @internal Throws if the partition is not assigned. */
  assigned(partition: TopicPartition): AssignedPartition {
    return this.#requirePartition(partition)
  }

  /** @internal Looks up positions such as `latest` now, also for paused partitions. Skips those without a leader. */
  async resolvePositions(partitions: readonly AssignedPartition[]): Promise<void> {
    const online = partitions.filter(({ topic, partition }) => this.#engine.metadata.leader(topic, partition) !== null)
    await resolveOffsets(this.#engine, online, this.#settings)
    this.#fetcher.wake()
  }

  /** @internal */
  isAssigned({ topic, partition }: TopicPartition): boolean {
    return this.#fetcher.partitions.has(keyOf(topic, partition))
  }

  /**
   * The identity of this consumer in its group. `sendOffsets` of a transaction needs it. Throws a KafkaError
   * INVALID_ARGUMENT without a `groupId`.
   */
  get groupMetadata(): ConsumerGroupMetadata {
    return this.#requireGroup().exportMetadata()
  }

  /**
   * Replaces the topics. You can call it at any time, also in a handler. An empty list unsubscribes, but keeps the
   * consumer in its group. Names and patterns deliver bytes, so pass typed topics to a consumer of typed topics.
   *
   * Once it resolves, removed topics deliver only the records that are queued by `orderedBy: 'key'` or wait in a retry
   * topic. It does not wait for the rebalance, which commits their offsets and assigns the added topics. These start at
   * the committed offsets, or at `autoOffsetReset`.
   *
   * Rejects with a KafkaError such as UNKNOWN_TOPIC_OR_PARTITION or TOPIC_AUTHORIZATION_FAILED, and then keeps the
   * previous topics. It cannot be combined with `assign` (INVALID_ARGUMENT).
   */
  async subscribe(topics: readonly (string | RegExp | Topic<R['key'], R['value']>)[]): Promise<void> {
    if ('topic' in Object(topics) || 'topics' in Object(topics)) {
      const advice =
        "Use `subscribe([topic])`, and the consumer option `autoOffsetReset: 'earliest'` for `fromBeginning`"
      throw kafkaJsUsageError('subscribe({ topic })', advice)
    }
    checkOptions('`subscribe`', { topics }, { topics: option.required(TOPICS_RULE) })
    if (this.#hasManualAssignment) throw mixedAssignmentError()
    this.#hasCalledSubscribe = true
    await this.#subscriber.change([...topics])
    // A consumer that has been running without topics starts now. As usual, `run` reports a failure to join.
    if (this.#isConsuming && this.#failure === null) {
      this.#subscriber.start().catch((error: unknown) => this.#fetcher.fail(error))
    }
  }

  /**
   * Reads only these partitions. Partitions that it already reads continue at their current offset. With a `groupId`,
   * offsets are committed for the group, but the partitions are not shared with other consumers.
   */
  assign(partitions: readonly Assignment[]): void {
    if (this.#hasCalledSubscribe) throw mixedAssignmentError()
    this.#refuseIfExactlyOnce('`assign`, because only a group can fence a zombie. Use `topics`')
    this.#hasManualAssignment = true
    const requested = new Map<string, Assignment>()
    const resumed: TopicPartition[] = []
    for (const entry of partitions) {
      this.#registerTypedTopic(entry.topic)
      requested.set(keyOf(nameOf(entry.topic), entry.partition), entry)
    }
    for (const [key, partition] of this.#fetcher.partitions) {
      if (!requested.has(key)) this.#fetcher.remove(partition)
    }
    for (const [key, { topic, partition, offset }] of requested) {
      const known = this.#fetcher.partitions.get(key)
      if (known !== undefined && offset !== undefined) known.seek(offset)
      if (known !== undefined) continue
      if (offset === undefined && this.#group !== null) resumed.push({ topic: nameOf(topic), partition })
      else this.#addPartition(nameOf(topic), partition, offset ?? 'reset')
    }
    if (resumed.length > 0) this.#group!.read(resumed).catch((error: unknown) => this.#fetcher.fail(error))
    this.#group?.startAutoCommit()
    this.#fetcher.wake()
  }

  /**
   * Commits offsets for the group. Without an argument, commits all processed records. With a record, commits it and
   * all records before it. You can also pass offsets: each is the offset of the next record to process. With
   * `autoCommit`, you do not need this. Rejects with a KafkaError: INVALID_ARGUMENT without a `groupId`,
   * GROUP_AUTHORIZATION_FAILED, or UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION, REBALANCE_IN_PROGRESS or STALE_MEMBER_EPOCH
   * if the group rebalances without this consumer.
   *
   * In a stream or with `orderedBy: 'key'`, the commit stops at the first earlier record that is still unprocessed.
   *
   * While a handler outlives the loss of its partition, an offset among its records is skipped with a warning if the
   * group has already committed a later one. That check is a separate request, so it can miss a simultaneous commit by
   * the new owner. Work that continues after its handler has returned is not checked.
   *
   * @example
   * const consumer = kafka.consumer({ groupId: 'billing', topics: ['orders'], autoCommit: false })
   * for await (const record of consumer) {
   *   await save(record)
   *   await consumer.commit(record)
   * }
   */
  async commit(what?: ConsumerRecord<unknown, unknown> | readonly OffsetAndMetadata[]): Promise<void> {
    const group = this.#requireGroup()
    if (what !== undefined) this.#refuseIfExactlyOnce('commits of chosen offsets. Call `commit()` without an argument')
    if (what === undefined) {
      await group.commitAllProcessed()
    } else if (Array.isArray(what)) {
      await group.commit(this.#feed.committable(what as readonly OffsetAndMetadata[], false))
    } else {
      const { topic, partition, offset, leaderEpoch } = what as ConsumerRecord<unknown, unknown>
      await group.commit(this.#feed.committable([{ topic, partition, offset: offset + 1, leaderEpoch }], false))
    }
  }

  /** @internal Like `commit`, but returns the offsets that were not skipped. */
  commitOffsets(offsets: readonly OffsetAndMetadata[]): Promise<readonly OffsetAndMetadata[]> {
    return this.#requireGroup().commit(offsets)
  }

  /** @internal See `CommitQueue.inTurn`. */
  commitInTurn(work: (send: SendOffsets) => Promise<void>): Promise<void> {
    return this.#requireGroup().commits.inTurn(work)
  }

  /**
   * Returns the committed offsets of the group. null for partitions without one. Throws a KafkaError INVALID_ARGUMENT
   * without a `groupId`.
   */
  committed(partitions: readonly TopicPartition[] = this.assignment): Promise<(OffsetAndMetadata | null)[]> {
    return this.#requireGroup().committed(partitions)
  }

  /**
   * Returns the consumer lag of each partition, according to the last responses of the brokers. It sends no request.
   * Check `isStale` before you trust a low value.
   */
  lag(): ConsumerLag[] {
    const { clock } = this.#engine.world
    const now = clock.now()
    const cutoff = fetchCutoff(this.#settings, clock.monotonic())
    return Array.from(this.#fetcher.partitions.values(), (partition) =>
      lagOf(partition, this.#settings, now, hasStaleOffsets(partition, this.#fetcher.sessionOf(partition), cutoff)),
    )
  }

  /** Returns the current metrics, under the names of Kafka's Java consumer. */
  metrics(): ConsumerMetrics {
    const { responseTimes, fetchedBytes, partitions } = this.#fetcher
    const { avgMs, maxMs, throttleMaxMs } = responseTimes.recent()
    return {
      'records-consumed-total': this.#feed.consumedRecords,
      'bytes-consumed-total': fetchedBytes,
      'records-lag-max': partitions.size === 0 ? NaN : maxLagOf(this.lag()),
      'fetch-total': responseTimes.total,
      'fetch-latency-avg': avgMs,
      'fetch-latency-max': maxMs,
      'fetch-throttle-time-max': throttleMaxMs,
      'assigned-partitions': partitions.size,
      'commit-total': this.#group?.commits.count ?? 0,
    }
  }

  /** Returns the current state without sending a request. `Kafka.health` includes it. */
  health(): ConsumerHealth {
    const groupId = this.#group?.identity.groupId ?? null
    if (this.#failure !== null) return { groupId, state: 'failed', reason: this.#failure.message }
    if (this.#feed.stopped) return { groupId, state: 'stopped', reason: null }
    if (!this.#isConsuming) return { groupId, state: 'idle', reason: null }
    const { pendingError } = this.#fetcher
    if (pendingError !== null) return { groupId, state: 'failed', reason: pendingError.message }
    const reason = this.#stallReason()
    if (reason !== null) return { groupId, state: 'stalled', reason }
    const isJoining = this.#group?.isJoining ?? (!this.#subscriber.isEmpty && this.#fetcher.partitions.size === 0)
    return { groupId, state: isJoining ? 'joining' : 'running', reason: null }
  }

  #stallReason(): string | null {
    if (this.#readers === 0) {
      return 'a consumer loop exited through `break` or an exception without closing its consumer'
    }
    const commitFailure = this.#feed.outputs?.failure ?? null
    if (commitFailure !== null) return `the output cannot be committed: ${commitFailure.message}`
    if (this.#group?.hasPollTimedOut === true) return 'a handler has exceeded `maxPollIntervalMs`'
    const cutoff = fetchCutoff(this.#settings, this.#engine.world.clock.monotonic())
    for (const assigned of this.#fetcher.partitions.values()) {
      if (isFetchStalled(assigned, this.#fetcher.sessionOf(assigned), cutoff)) {
        return `topic "${assigned.topic}" partition ${assigned.partition} cannot be fetched`
      }
      if (assigned.hasSerdeOutage) return `the deserializer of topic "${assigned.topic}" is waiting for a service`
    }
    return null
  }

  /**
   * Changes the position of a partition. You can call it at any time. Throws a KafkaError INVALID_ARGUMENT if this
   * consumer does not read the partition.
   *
   * @example
   * consumer.seek({ topic: 'orders', partition: 0 }, 42)
   */
  seek(partition: TopicPartition, to: StartOffset): void {
    this.#requirePartition(partition).seek(to)
    this.#fetcher.wake()
  }

  /**
   * Returns the offset of the next record of this partition. null while the start is still unknown. Throws a KafkaError
   * INVALID_ARGUMENT if this consumer does not read the partition.
   */
  position(partition: TopicPartition): number | null {
    const { position } = this.#requirePartition(partition)
    return position < 0 ? null : position
  }

  /**
   * Stops delivering records of these partitions until `resume`, even if they move to another member and back. Without
   * an argument, pauses all partitions, including those that are assigned later. Throws a KafkaError INVALID_ARGUMENT
   * for a partition that is neither assigned nor in a subscribed topic.
   */
  pause(partitions?: readonly TopicPartition[]): void {
    for (const partition of partitions ?? []) {
      if (!this.#subscriber.includes(partition.topic)) this.#requirePartition(partition)
    }
    this.#fetcher.setPaused(
      true,
      partitions?.map(({ topic, partition }) => keyOf(topic, partition)),
    )
  }

  /** Undoes `pause` for these partitions, whether or not they are still assigned. Without an argument, for all. */
  resume(partitions?: readonly TopicPartition[]): void {
    this.#fetcher.setPaused(
      false,
      partitions?.map(({ topic, partition }) => keyOf(topic, partition)),
    )
    this.#feed.wake()
    this.#fetcher.wake()
  }

  /** The assigned partitions that `pause` has stopped. */
  get paused(): TopicPartition[] {
    const all = [...this.#fetcher.partitions.values()]
    return all.filter(({ paused }) => paused).map(({ topic, partition }) => ({ topic, partition }))
  }

  /**
   * Calls a function with each record, or with batches. `run(fn)` means `run({ eachRecord: fn })`.
   * Resolves after `stop`, when all calls have ended. Rejects with
   * the error of your function, or with a KafkaError: for example UNKNOWN_TOPIC_OR_PARTITION,
   * TOPIC_AUTHORIZATION_FAILED, GROUP_AUTHORIZATION_FAILED or FENCED_INSTANCE_ID. If a serde fails, the code is
   * INVALID_RECORD, and `cause` has its error.
   *
   * @example
   * await consumer.run({ eachRecord: (record) => save(record) })
   */
  async run(handler: RunOptions<R> | ((record: R) => unknown)): Promise<void> {
    const options = typeof handler === 'function' ? { eachRecord: handler } : handler
    checkOptions('`run`', options, RUN_OPTIONS)
    if (options.eachRecord !== undefined || options.eachBatch !== undefined || options.transform === undefined) {
      this.#refuseIfExactlyOnce(OTHER_READERS)
    }
    if (options.transform !== undefined && this.#feed.outputs === null) {
      throw new KafkaError('INVALID_ARGUMENT', '`transform` requires the consumer option `exactlyOnce: true`')
    }
    if (options.transform === undefined && (options.eachRecord === undefined) === (options.eachBatch === undefined)) {
      throw new KafkaError('INVALID_ARGUMENT', '`run` requires either `eachRecord` or `eachBatch`')
    }
    if (options.maxBatchRecords !== undefined && options.eachBatch === undefined) {
      throw new KafkaError('INVALID_ARGUMENT', '`maxBatchRecords` only applies to `eachBatch`')
    }
    if (options.eachBatch !== undefined && this.#feed.retry !== null) {
      throw new KafkaError('INVALID_ARGUMENT', '`retry` is not supported with `eachBatch`: use `eachRecord`')
    }
    this.#endStream()
    this.#addReader(options.orderedBy === 'key')
    try {
      await this.#ensureStarted()
      this.#isRunning = true
      await run(this.#feed, options)
    } catch (error) {
      this.#fail(error)
    } finally {
      this.#readers--
    }
  }

  #refuseIfExactlyOnce(what: string): void {
    if (this.#feed.outputs !== null) throw exactlyOnceError(`does not support ${what}`)
  }

  /** A reader that finishes records out of order is exclusive, because another one would commit past its gaps. */
  #addReader(isExclusive: boolean): void {
    if (this.#readers > 0 && (isExclusive || this.#hasExclusiveReader) && !this.#feed.stopped) {
      const message = "a stream, or a run with `orderedBy: 'key'`, cannot share its consumer with another run or loop"
      throw new KafkaError('INVALID_ARGUMENT', message)
    }
    this.#readers++
    this.#hasExclusiveReader = isExclusive
  }

  /** A failed pipeline cancels its source asynchronously, so the next reader cannot rely on that. */
  #endStream(): void {
    this.#stream?.handOver()
    this.#stream = null
  }

  #iteratorHost(isExclusive: boolean): IteratorHost<R> {
    this.#refuseIfExactlyOnce(OTHER_READERS)
    return {
      feed: this.#feed,
      begin: () => this.#ensureStarted(),
      onError: (error) => this.#fail(error),
      onActiveChange: (isActive) => (isActive ? this.#addReader(isExclusive) : this.#readers--),
    }
  }

  #fail(error: unknown): never {
    this.#failure = toError(error)
    throw error
  }

  /**
   * Use it as `for await (const record of consumer)`. A record counts as processed when the loop requests the next one.
   * In a group, the record at which a loop exits is delivered again unless you commit it, and adapters that read ahead,
   * such as `Readable.from`, `pipeline` and RxJS's `from`, are refused with a KafkaError INVALID_ARGUMENT. Use `stream`
   * instead, and also in place of a generator or `Array.fromAsync`, which cannot be told from a loop.
   */
  get [Symbol.asyncIterator](): () => AsyncIterableIterator<R, undefined> {
    if (this.#iteratorLookups++ === 0) void Promise.resolve().then(() => (this.#iteratorLookups = 0))
    return () => {
      const wasProbed = this.#iteratorLookups > 1
      this.#iteratorLookups = 0
      this.#endStream()
      const iterator = new RecordIterator({ ...this.#iteratorHost(false), onInterrupted: this.#group?.interrupted.add })
      return this.#group === null ? iterator : refuseAdapters(iterator, wasProbed, (error) => this.#fail(error))
    }
  }

  /**
   * Returns a web stream that fetches records only as fast as they are read, and ends after `stop`. In a group, a
   * record counts as processed only when you call its `acknowledge`. A later stream, run or loop replaces this stream,
   * and receives its unacknowledged records.
   *
   * A stream that has never acknowledged a record, or has reached `maxUnacknowledged`, fails after `maxPollIntervalMs`
   * without an acknowledgement, or after 10 s if both are true. A rebalance or `close` waits up to 5 s for
   * acknowledgements, and the remaining records are redelivered.
   *
   * @example
   * await consumer.stream().pipeTo(new WritableStream({ write: (record) => save(record).then(record.acknowledge) }))
   */
  stream(options: StreamOptions = {}): ReadableStream<StreamRecord<R>> {
    checkOptions('`stream`', options, STREAM_OPTIONS)
    this.#endStream()
    const timeoutMs = this.#group?.settings.maxPollIntervalMs ?? null
    const stream = new RecordStream(this.#engine.world, this.#iteratorHost(true), timeoutMs, options)
    this.#stream = stream
    return stream.readable
  }

  /** Stops delivering records. `run` resolves and loops end after the current records are processed. */
  stop(): void {
    this.#feed.stop()
  }

  /**
   * Stops, waits until the current records are processed, commits them, and leaves the group. Do not await it inside
   * `eachRecord` or inside a loop over this consumer: it would wait for that record, for 80 % of `rebalanceTimeoutMs`.
   * Call `stop` there. Without a group there is nothing to commit, so `close` does not wait for the record that a loop
   * still has. It waits up to `rebalanceTimeoutMs` for each `onPartitions` callback.
   */
  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  async #close(): Promise<void> {
    this.#feed.stop()
    this.#stream?.close()
    this.#subscriber.close()
    try {
      if (this.#group !== null) await this.#group.close()
      else if (this.#isRunning) await this.#feed.settle([...this.#fetcher.partitions.values()], CLOSE_TIMEOUT_MS)
    } finally {
      await this.#feed.outputs?.close()
      await this.#feed.retry?.close()
      this.#fetcher.close()
      await this.#fetcher.closeSessions()
      this.#onClosed()
    }
  }

  async #ensureStarted(): Promise<void> {
    this.#isConsuming = true
    this.#failure = null
    if (this.#group?.interrupted.isEmpty === false && !this.#feed.stopped) await this.#group.resumeInterrupted()
    await this.#subscriber.start().catch((error: unknown) => {
      // Closing the client interrupts the requests of a consumer that is still starting.
      const isInterrupted = isOutage(error) || (error instanceof KafkaError && error.code === 'CLOSED')
      if (this.#closing === null || !isInterrupted) throw error
    })
  }

  #requireGroup(): GroupSession {
    if (this.#group !== null) return this.#group
    throw new KafkaError('INVALID_ARGUMENT', 'this consumer has no group, so it cannot commit offsets: set `groupId`')
  }

  #addPartition(topic: string, partition: number, start: StartOffset | 'reset'): void {
    this.#fetcher.add(
      new AssignedPartition(
        topic,
        partition,
        start,
        this.#settings.checkCrcs,
        this.#settings.maxHeaders,
        this.#settings.onOversizedBatch,
      ),
    )
  }

  #registerTypedTopic(topic: Subscription): void {
    if (typeof topic !== 'string' && !(topic instanceof RegExp)) this.#typedTopics.set(topic.name, topic)
  }

  #requirePartition({ topic, partition }: TopicPartition): AssignedPartition {
    const found = this.#fetcher.partitions.get(keyOf(topic, partition))
    if (found !== undefined) return found
    const message = `this consumer is not currently assigned partition ${partition} of topic "${topic}"`
    throw new KafkaError('INVALID_ARGUMENT', message, { topic, partition })
  }
}

function mixedAssignmentError(): KafkaError {
  return new KafkaError('INVALID_ARGUMENT', 'a consumer can use either `subscribe` or `assign`, but not both')
}

const OTHER_READERS = 'this way to read records. Use `run({ transform: (record, output) => ... })`'
let nextConsumerId = 0
const CLOSE_TIMEOUT_MS = 30_000
