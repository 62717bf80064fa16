import { type Clock, type CpuQuota, readFailureCause, scheduleAt, settledWithin, type Timer } from '@ottla/base'
import type { Engine } from '../engine/engine.ts'
import type { KafkaError } from '../errors.ts'
import type { LogIdentity } from '../log-position.ts'
import type { AddressedRecord } from '../producer/record.ts'
import type { Topic } from '../topic.ts'
import type { Spans } from '../tracing/spans.ts'
import { type AssignedPartition, keyOf } from './assigned-partition.ts'
import { Batch } from './batch.ts'
import { type DeserializedRecords, deserialize, OUTAGE_BACKOFF_MS } from './deserialize.ts'
import { collectOutput, type Output } from './exactly-once/output.ts'
import type { OutputCommitter } from './exactly-once/output-committer.ts'
import type { Fetcher } from './fetcher.ts'
import type { OffsetAndMetadata } from './group/group-offsets.ts'
import type { InFlightCount } from './partition-progress.ts'
import type { ConsumerRecord } from './record.ts'
import { INTERRUPTED, type Park, type RetryPolicy } from './retry.ts'

/** `eachRecord`, or `transform`, which alone receives `output`. */
export type RecordHandler<R> = (record: R, output: Output) => unknown

/** The maximum batch size when records are delivered individually. */
export const MAX_POLL_RECORDS = 500
const YIELD_INTERVAL_MS = 1
/** Short, because the sink of a stream may be waiting for more records before it acknowledges any. */
const ACKNOWLEDGEMENT_TIMEOUT_MS = 5000

/**
 * Delivers fetched records, one batch of each partition at a time. `run`, loops and streams get their records from
 * here.
 */
export class Feed<R extends ConsumerRecord<unknown, unknown>> {
  readonly #engine: Engine
  readonly #clock: Clock
  readonly #cpu: CpuQuota | null
  readonly #fetcher: Fetcher
  readonly #typedTopics: ReadonlyMap<string, Topic<unknown, unknown>>
  /** The handling of records whose processing fails. null if such a failure stops the consumer. */
  readonly retry: RetryPolicy | null
  /** null unless the consumer is exactly-once. */
  readonly outputs: OutputCommitter | null
  readonly spans: Spans
  #waiters: (() => void)[] = []
  readonly #timers = new Set<Timer>()
  #stopped = false
  #stoppedAtMs = 0
  #recordsSinceYield = 0
  #yieldAt = 0
  consumedRecords = 0
  /** 0 unless the reader can finish records out of order. */
  readonly inFlight: InFlightCount = { records: 0 }
  /** True while a stream is open. */
  awaitsAcknowledgements = false
  /** The delivered records of retry topics, in order. Processed ones are removed at the next delivery. */
  #retried: { readonly batch: Batch<R>; readonly raw: ConsumerRecord }[] = []
  onSkipped: ((partition: AssignedPartition, firstOffset: number) => void) | undefined

  constructor(
    engine: Engine,
    fetcher: Fetcher,
    typedTopics: ReadonlyMap<string, Topic<unknown, unknown>>,
    retry: RetryPolicy | null,
    outputs: OutputCommitter | null,
    spans: Spans,
  ) {
    this.outputs = outputs
    this.retry = retry
    this.spans = spans
    this.#clock = engine.world.clock
    this.#engine = engine
    this.#cpu = engine.cpu
    this.#fetcher = fetcher
    this.#typedTopics = typedTopics
  }

  get stopped(): boolean {
    return this.#stopped
  }

  /** The time since `stop`, in ms. 0 before it. */
  get stoppedForMs(): number {
    return this.#stopped ? this.#clock.monotonic() - this.#stoppedAtMs : 0
  }

  /** The first unprocessed record in flight of each partition. */
  get oldestInFlight(): ConsumerRecord[] {
    return [...this.#fetcher.partitions.values()].flatMap(({ progress }) => progress.oldestInFlight ?? [])
  }

  /** A partition discards its fetched records when its topic id changes, so the id always describes them. */
  logOf({ topicId, partition }: AssignedPartition): LogIdentity {
    return { clusterId: this.#engine.metadata.clusterId, topicId, partition }
  }

  /** Call when there are new records, when a partition is free again, or after an error. */
  wake(): void {
    for (const run of this.#waiters.splice(0)) run()
  }

  /** Resolves at the next `wake`. */
  awaitChange(): Promise<void> {
    return new Promise((resolve) => this.#waiters.push(resolve))
  }

  stop(): void {
    if (!this.#stopped) this.#stoppedAtMs = this.#clock.monotonic()
    this.#stopped = true
    for (const timer of this.#timers) timer.cancel()
    for (const partition of this.#fetcher.partitions.values()) partition.isDeliverySuspended = true
    this.wake()
  }

  /**
   * Waits for the next records. Returns null after `stop`, or if `isCancelled` is true. Throws non-retriable errors.
   */
  async take(limit: number, isCancelled: () => boolean = alwaysFalse): Promise<Batch<R> | null> {
    // Yield periodically, or a handler that never awaits would starve socket I/O. Yielding after every batch would be
    // too expensive with many small batches.
    if (this.#recordsSinceYield >= MAX_POLL_RECORDS || this.#clock.monotonic() >= this.#yieldAt) {
      await new Promise<void>((resolve) => this.#clock.defer(resolve))
      this.#recordsSinceYield = 0
      this.#yieldAt = this.#clock.monotonic() + YIELD_INTERVAL_MS
    }
    // The partition is chosen after the wait for the quota, during which it could be paused or revoked.
    const poll = async (): Promise<Batch<R> | null> => {
      if (this.#stopped || isCancelled()) return null
      this.#fetcher.throwError()
      const partition = this.#fetcher.take()
      if (partition !== null) return await this.#read(partition, limit)
      await this.awaitChange()
      return null
    }
    while (!this.#stopped && !isCancelled()) {
      const batch = await (this.#cpu?.run(poll) ?? poll())
      if (batch === null) continue
      batch.from.hasSerdeOutage = false
      if (this.retry?.owns(batch.topic) === true) {
        const earlier = this.#unprocessedRetries().filter(
          (entry) => entry.batch.from !== batch.from || entry.raw.offset < batch.raw[0]!.offset,
        )
        this.#retried = [...earlier, ...batch.raw.map((raw) => ({ batch, raw }))]
      }
      return batch
    }
    return null
  }

  /** Releases a batch. Records after the first `done` are redelivered. */
  release(batch: Batch<R>, done: number): void {
    const partition = batch.from
    this.consumedRecords += done
    if (!batch.isInvalidated && done < batch.raw.length) partition.requeue(batch.raw.slice(done))
    partition.progress.release()
    this.wake()
  }

  /** Makes `settle` wait for work that outlasts a batch, until the returned function is called. */
  retain(partition: AssignedPartition): () => void {
    const release = partition.progress.retain()
    return () => {
      release()
      this.wake()
    }
  }

  /** Calls the handler with one record. Returns a promise unless it completed synchronously. */
  process(batch: Batch<R>, raw: ConsumerRecord, record: R, handler: RecordHandler<R>): unknown {
    if (this.outputs !== null) return this.#transform(this.outputs, batch, raw, record, handler)
    return this.#attempt(batch, raw, record, handler as (record: R) => unknown)
  }

  #attempt(batch: Batch<R>, raw: ConsumerRecord, record: R, call: (record: R) => unknown): unknown {
    const { retry, spans } = this
    if (retry !== null) return retry.process(raw, record, call, spans, () => batch.isStale, this.#parker(batch, raw))
    const span = spans.process(record)
    return span === null ? call(record) : span.around(() => call(record))
  }

  async #transform(
    outputs: OutputCommitter,
    batch: Batch<R>,
    raw: ConsumerRecord,
    record: R,
    transform: RecordHandler<R>,
  ): Promise<unknown> {
    if (outputs.isFull && !(await outputs.makeRoom(() => batch.isStale))) return INTERRUPTED
    return await this.#attempt(batch, raw, record, async (delivered) => {
      const records = await collectOutput(this.#engine, (output) => transform(delivered, output))
      if (records.length === 0) return
      const park = (error: Error): Promise<AddressedRecord> => {
        const failure = {
          error,
          isRetriable: false,
          span: null,
          attempt: delivered.attempt,
          decrypted: this.spans.decrypted,
        }
        return this.retry?.routeFailure(raw, failure, () => {}) ?? Promise.reject(error)
      }
      outputs.stage(batch, { offset: raw.offset, records, park })
    })
  }

  #parker(batch: Batch<R>, { offset }: ConsumerRecord): Park {
    const { outputs } = this
    if (outputs === null) return this.retry!.write
    return (parked) => outputs.stage(batch, { offset, records: [parked], park: null })
  }

  /**
   * Adapts offsets that the application has derived from its records, so that they skip no record in flight. An offset
   * confirms the record before it, unless it is part of a transaction, which may still abort.
   */
  committable(offsets: readonly OffsetAndMetadata[], isTransactional: boolean): OffsetAndMetadata[] {
    return offsets
      .flatMap((requested) => this.#inRetryTopic(requested))
      .flatMap((commit) => {
        const progress = this.#fetcher.partitions.get(keyOf(commit.topic, commit.partition))?.progress
        const unprocessed = progress?.oldestInFlight?.offset ?? Infinity
        if (progress === undefined || unprocessed >= commit.offset) return commit
        if (isTransactional) return unprocessed < commit.offset - 1 ? [] : commit
        progress.acknowledgeInFlight(commit.offset - 1)
        this.wake()
        return { ...commit, offset: progress.processed, leaderEpoch: progress.processedEpoch }
      })
  }

  /** A retried record shows its original position, whose commit would rewind the group. */
  #inRetryTopic(commit: OffsetAndMetadata): OffsetAndMetadata[] {
    const unprocessed = this.#unprocessedRetries()
    const retried = unprocessed.find(({ raw }) => {
      const { topic, partition, offset } = this.retry!.original(raw)
      return topic === commit.topic && partition === commit.partition && offset + 1 === commit.offset
    })
    if (retried === undefined) return [commit]
    // An automatic commit covers the record once its predecessors are processed.
    if (unprocessed.find(({ batch }) => batch.from === retried.batch.from) !== retried) return []
    const { topic, partition, offset, leaderEpoch } = retried.raw
    return [{ ...commit, topic, partition, offset: offset + 1, leaderEpoch }]
  }

  #unprocessedRetries(): { readonly batch: Batch<R>; readonly raw: ConsumerRecord }[] {
    return this.#retried.filter(({ batch, raw }) => !batch.isInvalidated && raw.offset >= batch.from.progress.processed)
  }

  redeliverInFlight(): void {
    for (const partition of this.#fetcher.partitions.values()) {
      const { oldestInFlight } = partition.progress
      if (oldestInFlight !== null) this.rewind(partition, oldestInFlight.offset)
    }
  }

  /** Delivers the records from `offset` on again. */
  rewind(partition: AssignedPartition, offset: number): void {
    partition.seek(offset)
    this.#fetcher.wake()
  }

  /**
   * Stops delivering records of these partitions, and waits until the current ones are processed, but at most
   * `timeoutMs`. Returns true if some are still being processed.
   */
  async settle(partitions: readonly AssignedPartition[], timeoutMs: number): Promise<boolean> {
    for (const partition of partitions) partition.isDeliverySuspended = true
    const inUse = partitions.filter(({ progress }) => progress.isInUse)
    const isBusy = (): boolean => inUse.some(({ progress }) => progress.isInUse)
    const isUnacknowledged = (): boolean =>
      this.awaitsAcknowledgements &&
      partitions.some(({ progress }) => !progress.isRevoked && progress.oldestInFlight !== null)
    await Promise.all([
      this.#waitWhile(isBusy, timeoutMs),
      this.#waitWhile(isUnacknowledged, Math.min(timeoutMs, ACKNOWLEDGEMENT_TIMEOUT_MS)),
    ])
    return isBusy() || isUnacknowledged()
  }

  async #waitWhile(condition: () => boolean, timeoutMs: number): Promise<void> {
    let hasTimedOut = false
    const wait = async (): Promise<void> => {
      while (!hasTimedOut && condition()) await this.awaitChange()
    }
    if (condition()) await settledWithin(this.#clock, timeoutMs, wait())
    hasTimedOut = true
  }

  /** Returns null if nothing that was fetched is deliverable. */
  #read(partition: AssignedPartition, limit: number): Promise<Batch<R> | null> | null {
    const { position: before, progress } = partition
    const { version } = progress
    const raw = this.#takeDue(partition, partition.read(limit))
    this.#fetcher.wake()
    // `onOversizedBatch` may have moved the partition.
    if (!progress.isCurrent(version)) return null
    if (raw.length === 0) {
      if (partition.position <= before) return null
      this.onSkipped?.(partition, before)
      // Skip offsets such as transaction markers, or the group would always lag by one.
      if (progress.isCurrent(version)) progress.skip(before, partition.position)
      return null
    }
    this.#recordsSinceYield += raw.length
    progress.deliver(raw, partition.position)
    return this.#deserialize(partition, raw)
  }

  /** Returns the records before the first unreadable one, or null if there are none or the partition has moved. */
  async #deserialize(partition: AssignedPartition, raw: readonly ConsumerRecord[]): Promise<Batch<R> | null> {
    const log = this.logOf(partition)
    const originals = this.retry === null ? raw : raw.map((record) => this.retry!.original(record))
    const typedTopic = this.#typedTopics.get(originals[0]!.topic)
    const originError =
      this.retry?.validateRedriven(raw[0]!) ??
      (typedTopic === undefined ? this.retry?.validateUntyped(raw[0]!) : null) ??
      null
    if (typedTopic === undefined && originError === null) {
      return new Batch<R>(partition, log, raw, originals as readonly unknown[] as R[])
    }
    const { progress } = partition
    const { version } = progress
    let result =
      originError === null
        ? deserialize(typedTopic!, originals, this.#engine.options.registry, this.spans.decrypted.observer)
        : { records: [], error: originError }
    if (result instanceof Promise) result = await result
    const { records, error } = result as DeserializedRecords & { readonly records: R[] }
    if (progress.isCurrent(version)) {
      if (error === null) return new Batch<R>(partition, log, raw, records)
      partition.requeue(raw.slice(records.length))
      if (records.length > 0) return new Batch<R>(partition, log, raw.slice(0, records.length), records)
    }
    try {
      if (error !== null && progress.isCurrent(version)) await this.#handleUnreadable(partition, error)
    } finally {
      progress.release()
      this.wake()
    }
    return null
  }

  async #handleUnreadable(partition: AssignedPartition, error: KafkaError): Promise<void> {
    const cause = readFailureCause(error.cause)
    if (this.retry === null || cause === 'setup') throw error
    // An outage affects every record, so moving on would drain the topic into the dead letter topic.
    if (cause === 'outage') {
      partition.hasSerdeOutage = true
      const reason = this.spans.decrypted.redact(error.topic ?? partition.topic, error).message
      this.#engine.world.logger.log('warn', 'failed to deserialize a record; retrying', {
        topic: partition.topic,
        reason,
      })
      if (!this.#stopped) this.#postpone(partition, this.#clock.now() + OUTAGE_BACKOFF_MS)
      return
    }
    if (this.outputs?.isFull === true) {
      // The record stays queued for the next delivery.
      await this.outputs.makeRoom(() => partition.isDeliverySuspended || partition.progress.isRevoked)
      return
    }
    const unreadable = partition.read(1)[0]!
    const batch = new Batch<R>(partition, this.logOf(partition), [unreadable], [])
    const span = this.spans.process(this.retry.original(unreadable))
    span?.fail(error)
    try {
      await this.retry.routeFailure(unreadable, { error, isRetriable: false, span }, this.#parker(batch, unreadable))
    } catch (failure) {
      if (!batch.isInvalidated) partition.requeue([unreadable])
      throw failure
    }
    if (batch.isInvalidated) return
    partition.hasSerdeOutage = false
    const acknowledge = batch.track(unreadable, this.inFlight)
    acknowledge()
  }

  /**
   * Returns the leading records whose retry delay has elapsed. They all come from one original topic, because serdes
   * differ between topics.
   */
  #takeDue(partition: AssignedPartition, raw: readonly ConsumerRecord[]): readonly ConsumerRecord[] {
    const { retry } = this
    if (retry === null || raw.length === 0 || !retry.owns(partition.topic)) return raw
    const now = this.#clock.now()
    const first = retry.original(raw[0]!).topic
    const isNext = (record: ConsumerRecord): boolean =>
      retry.dueAt(record) <= now &&
      retry.original(record).topic === first &&
      (record === raw[0] || retry.validateRedriven(record) === null)
    const end = raw.findIndex((record) => !isNext(record))
    if (end < 0) return raw
    partition.requeue(raw.slice(end))
    if (end === 0) this.#postpone(partition, retry.dueAt(raw[0]!))
    return raw.slice(0, end)
  }

  #postpone(partition: AssignedPartition, untilMs: number): void {
    partition.postponed = true
    const timer = scheduleAt(this.#clock, untilMs, () => {
      this.#timers.delete(timer)
      partition.postponed = false
      this.wake()
    })
    this.#timers.add(timer)
  }
}

function alwaysFalse(): boolean {
  return false
}
