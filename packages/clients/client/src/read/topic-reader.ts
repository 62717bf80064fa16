import { LoopBudget, Mutex, sleep, type Uuid, ZERO_UUID } from '@ottla/base'
import type { BatchLimits } from '@ottla/protocol'
import { type ListOffsetsOptions, Offsets } from '../admin/offsets.ts'
import type { AdminCallOptions } from '../admin/partial.ts'
import { Topics } from '../admin/topics.ts'
import type { RecordBatch } from '../consumer/batch.ts'
import type { Consumer } from '../consumer/consumer.ts'
import type { PositionReset } from '../consumer/options.ts'
import type { ConsumerRecord } from '../consumer/record.ts'
import type { Engine } from '../engine/engine.ts'
import type { TopicInfo } from '../engine/metadata.ts'
import { retryOnUnknownTopic } from '../engine/retry-unknown-topic.ts'
import { findTruncation } from '../engine/truncation.ts'
import { KafkaError } from '../errors.ts'
import { committedRecords } from './committed-records.ts'

export interface TopicReaderOptions {
  readonly topic: string
  /** Receives each committed record, in partition order. Throws if the record is invalid. */
  readonly apply: (record: ConsumerRecord) => void
  /** Discards the state before the topic is replayed. Without it, a recreated or truncated topic is an error. */
  readonly reset?: (() => void) | undefined
  /** Treats a recreated topic as an error despite `reset`, because the state in memory may be the last copy. */
  readonly failsIfRecreated?: boolean | undefined
  /**
   * Fails with CORRUPT_MESSAGE at an invalid record or an oversized batch. By default they are skipped with a warning,
   * because one foreign record must not stop every program that shares the topic. A wrong checksum always fails.
   */
  readonly isStrict?: boolean
  readonly batchLimits?: BatchLimits
}

/** Transaction markers and compacted gaps deliver no record, so a follower also polls its consumer's position. */
const POLL_INTERVAL_MS = 50
const RECORDS_PER_STEP = 100
/** A reader idle for longer replays the topic, because compaction may have removed tombstones that it never saw. */
const MAX_IDLE_MS = 3_600_000

/** Replays the committed records of a topic into a state: on demand, or continuously after `follow`. */
export class TopicReader {
  readonly #engine: Engine
  readonly #options: TopicReaderOptions
  readonly #mutex = new Mutex()
  /** The next offset to apply, by partition. */
  readonly #positions = new Map<number, number>()
  /** The end offset and leader epoch of each partition's last record, and the last epoch in which it still existed. */
  readonly #lastApplied = new Map<number, { offset: number; leaderEpoch: number; verifiedInEpoch: number }>()
  /** Increases whenever the state is discarded. */
  #generation = 0
  #activeBatches = 0
  readonly #waiters: (() => void)[] = []
  #topicId: Uuid = ZERO_UUID
  #hasState = false
  #lastReadMs = Infinity
  #consumer: Consumer | null = null
  #failure: Error | null = null

  constructor(engine: Engine, options: TopicReaderOptions) {
    this.#engine = engine
    this.#options = options
  }

  /**
   * Applies new records as they arrive, until the caller closes the consumer. The consumer must read the whole topic
   * from its start with `read_committed`, and forward `onPositionReset`. Resolves to the error that has stopped it. A
   * later call continues after the applied records.
   */
  async follow(consumer: Consumer): Promise<Error> {
    const { clock } = this.#engine.world
    const wasIdle = clock.monotonic() - this.#lastReadMs > MAX_IDLE_MS
    this.#consumer = consumer
    this.#failure = null
    const [applied, generation] = [new Map(this.#positions), this.#generation]
    const budget = LoopBudget.of(clock)
    const applyBatch = async (batch: RecordBatch): Promise<void> => {
      this.checkTopicId()
      if (generation !== this.#generation) applied.clear()
      const records = batch.records.filter(({ partition, offset }) => offset >= (applied.get(partition) ?? 0))
      for (let from = 0; from < records.length; from += RECORDS_PER_STEP) {
        while (budget.isSpent) await budget.refilled()
        if (batch.isStale) return
        budget.timed(() => this.#apply(records.slice(from, from + RECORDS_PER_STEP)))
      }
    }
    const eachBatch = (batch: RecordBatch): Promise<void> => {
      this.#activeBatches++
      return applyBatch(batch).finally(() => this.#activeBatches--)
    }
    try {
      if (wasIdle) this.#reload('OFFSET_OUT_OF_RANGE', 'unreadable for over an hour')
      await consumer.run({ eachBatch })
      this.#failure = new Error('the application is shutting down')
    } catch (error) {
      this.#failure = error as Error
    }
    this.#lastReadMs = clock.monotonic()
    this.#wake()
    return this.#failure
  }

  /**
   * Applies all records up to the last stable offset. With `uncommitted`, it waits for open transactions and reads up
   * to the high watermark. Rejects with a KafkaError, for example UNKNOWN_TOPIC_OR_PARTITION.
   */
  async catchUp(options: ListOffsetsOptions = {}): Promise<void> {
    if (this.#consumer === null) return await retryOnUnknownTopic(this.#engine, () => this.#fetchToEnd(options))
    const generation = this.#generation
    const ends = await new Offsets(this.#engine).list(this.#options.topic, 'end', {
      isolation: 'committed',
      ...options,
    })
    const info = this.#engine.metadata.topic(this.#options.topic)
    this.checkTopicId(info)
    if (info !== null) await this.#checkTruncation(info, options)
    for (const { partition, offset } of ends) await this.#awaitConsumer(partition, offset, generation)
    // The topic is being reloaded, and may never reach these end offsets again.
    if (generation !== this.#generation) await this.catchUp(options)
  }

  /** For on-demand readers: resolves to false if the topic is missing. The state stays, because the broker may lag. */
  async catchUpIfExists(options: AdminCallOptions = {}): Promise<boolean> {
    try {
      await this.#fetchToEnd(options)
      return true
    } catch (error) {
      if (error instanceof KafkaError && error.code === 'UNKNOWN_TOPIC_OR_PARTITION') return false
      throw error
    }
  }

  /** Applies the records below `offset`. Waits for the transactions that are open there. */
  async readTo(partition: number, offset: number, options: AdminCallOptions = {}): Promise<void> {
    if (this.#consumer === null) return await this.#mutex.runExclusive(() => this.#fetch(partition, offset, options))
    const generation = this.#generation
    await this.#awaitConsumer(partition, offset, generation)
    if (generation !== this.#generation) await this.catchUp({ isolation: 'uncommitted' })
  }

  /** Why the followed consumer has stopped, or null. */
  get problem(): string | null {
    return this.#failure && `topic ${this.#options.topic} cannot be read: ${this.#failure.message}`
  }

  position(partition: number): number {
    return this.#positions.get(partition) ?? 0
  }

  /** Discards the state, so that the next read replays the topic. No read may be running. */
  rewind(): void {
    this.#options.reset?.()
    this.#positions.clear()
    this.#lastApplied.clear()
    this.#hasState = false
    this.#generation++
    for (const assigned of this.#consumer?.assignment ?? []) this.#consumer!.seek(assigned, 'earliest')
  }

  /** If the topic was recreated, discards the state, or throws INCONSISTENT_TOPIC_ID if there is no `reset`. */
  checkTopicId(info: TopicInfo | null = this.#engine.metadata.topic(this.#options.topic)): void {
    if (info === null || info.id === ZERO_UUID || info.id === this.#topicId) return
    if (this.#topicId !== ZERO_UUID) this.#reload('INCONSISTENT_TOPIC_ID', 'deleted and recreated')
    this.#topicId = info.id
  }

  onPositionReset({ reason }: PositionReset): void {
    this.checkTopicId()
    if (reason !== 'recreated') this.#reload('OFFSET_OUT_OF_RANGE', 'truncated')
  }

  #reload(code: 'INCONSISTENT_TOPIC_ID' | 'OFFSET_OUT_OF_RANGE', event: string): void {
    const { topic, reset, failsIfRecreated = false } = this.#options
    const mustKeepState = reset === undefined || (failsIfRecreated && code === 'INCONSISTENT_TOPIC_ID')
    if (this.#hasState && mustKeepState) {
      const message = `topic ${topic} was ${event}. Restart this service to load its new contents`
      throw new KafkaError(code, message, { topic })
    }
    if (this.#hasState) {
      this.#engine.world.logger.log('warn', 'reloading a state topic', { topic, reason: event })
    }
    this.rewind()
  }

  /** Only leader epochs reveal the truncation of a log that has grown again. One check per new leader is enough. */
  async #checkTruncation({ name, partitions }: TopicInfo, options: AdminCallOptions): Promise<void> {
    for (const [partition, last] of this.#lastApplied) {
      const currentEpoch = partitions[partition]?.leaderEpoch ?? -1
      if (currentEpoch === last.verifiedInEpoch) continue
      const truncation = await findTruncation(this.#engine, name, { partition, ...last }, options)
      if (truncation === null) last.verifiedInEpoch = currentEpoch
      else if (this.#lastApplied.get(partition) === last) this.#reload('OFFSET_OUT_OF_RANGE', 'truncated')
    }
  }

  #fetchToEnd({ isolation = 'committed', ...options }: ListOffsetsOptions): Promise<void> {
    const { topic, reset } = this.#options
    return this.#mutex.runExclusive(async () => {
      const [info] = await new Topics(this.#engine).describe(topic, options)
      const partitions = info!.partitions.map(({ index }) => ({ topic, partition: index }))
      const ends = await new Offsets(this.#engine).list(partitions, 'end', { ...options, isolation })
      this.checkTopicId(info)
      await this.#checkTruncation(info!, options)
      const nowMs = this.#engine.world.clock.monotonic()
      const isTruncated = ends.some(({ partition, offset }) => offset < this.position(partition))
      if (reset !== undefined && (isTruncated || nowMs - this.#lastReadMs > MAX_IDLE_MS)) this.rewind()
      this.#lastReadMs = nowMs
      for (const { partition, offset } of ends) await this.#fetch(partition, offset, options)
    })
  }

  async #fetch(partition: number, to: number, options: AdminCallOptions): Promise<void> {
    const { topic, batchLimits, isStrict } = this.#options
    const budget = LoopBudget.of(this.#engine.world.clock)
    const range = { topic, partition, from: this.position(partition), to }
    const decoding = { batchLimits, skipsOversized: isStrict !== true }
    for await (const records of committedRecords(this.#engine, range, options, decoding)) {
      budget.timed(() => this.#apply(records))
    }
    this.#positions.set(partition, Math.max(range.from, to))
  }

  /** Returns early if the state of `generation` is discarded. */
  async #awaitConsumer(partition: number, offset: number, generation: number): Promise<void> {
    const location = { topic: this.#options.topic, partition }
    while (generation === this.#generation) {
      this.checkTopicId()
      if (this.problem !== null) throw new Error(this.problem)
      if (this.position(partition) >= offset) return
      const applied = new Promise<true>((resolve) => this.#waiters.push(() => resolve(true)))
      if ((await Promise.race([applied, sleep(this.#engine.world.clock, POLL_INTERVAL_MS)])) === true) continue
      const consumer = this.#consumer!
      // During a batch, the consumer's position is ahead of the applied records.
      if (this.#activeBatches > 0 || this.#failure !== null || !consumer.isAssigned(location)) continue
      if ((consumer.position(location) ?? 0) >= offset) this.#positions.set(partition, offset)
    }
  }

  #apply(records: readonly ConsumerRecord[]): void {
    const { topic, apply, isStrict } = this.#options
    // One warning covers them all, because a small batch can hold very many invalid records.
    let invalid: { count: number; readonly offset: number; readonly error: string } | null = null
    for (const record of records) {
      const { partition, offset } = record
      try {
        apply(record)
        this.#hasState ||= record.value !== null
      } catch (cause) {
        const message = `the record ${partition}:${offset} of "${topic}" is invalid`
        if (isStrict === true) throw new KafkaError('CORRUPT_MESSAGE', message, { topic, partition, cause })
        invalid ??= { count: 0, offset, error: String(cause) }
        invalid.count++
      }
      this.#positions.set(partition, offset + 1)
    }
    if (records.length > 0) {
      const { partition, offset, leaderEpoch } = records.at(-1)!
      this.#lastApplied.set(partition, { offset: offset + 1, leaderEpoch, verifiedInEpoch: leaderEpoch })
    }
    if (invalid !== null) this.#engine.world.logger.log('warn', 'skipped invalid records', { topic, ...invalid })
    this.#wake()
  }

  #wake(): void {
    for (const resolve of this.#waiters.splice(0)) resolve()
  }
}
