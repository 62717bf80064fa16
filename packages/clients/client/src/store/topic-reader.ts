import { LoopBudget, Mutex, sleep, type Uuid, ZERO_UUID } from '@ottla/base'
import type { BatchLimits } from '@ottla/protocol'
import { type ListOffsetsOptions, Offsets } from '../admin/offsets.ts'
import type { AdminCallOptions } from '../admin/partial.ts'
import { Topics } from '../admin/topics.ts'
import type { Consumer } from '../consumer/consumer.ts'
import type { ConsumerRecord } from '../consumer/record.ts'
import type { Engine } from '../engine/engine.ts'
import type { TopicInfo } from '../engine/metadata.ts'
import { KafkaError } from '../errors.ts'
import { committedRecords } from './committed-records.ts'
import { retryOnUnknownTopic } from './compacted-topic.ts'

export interface TopicReaderOptions {
  readonly topic: string
  /** Receives each committed record, in partition order. Throws if the record is invalid. */
  readonly apply: (record: ConsumerRecord) => void
  /** Discards the state before the topic is replayed from its start. Without it, a recreated topic is an error. */
  readonly reset?: (() => void) | undefined
  /**
   * Fails with CORRUPT_MESSAGE at an invalid record or an oversized batch. By default they are skipped with a warning,
   * because one foreign record must not stop every program that shares the topic. A wrong checksum always fails.
   */
  readonly isStrict?: boolean
  readonly batchLimits?: BatchLimits
}

/** Transaction markers and compacted gaps deliver no record, so a follower also polls its consumer's position. */
const POLL_INTERVAL_MS = 50
/** A reader idle for longer replays the topic, because compaction may have removed tombstones that it never saw. */
const MAX_IDLE_MS = 3_600_000

/** Replays the committed records of a topic into a state: on demand, or continuously after `follow`. */
export class TopicReader {
  readonly #engine: Engine
  readonly #options: TopicReaderOptions
  readonly #mutex = new Mutex()
  /** The next offset to apply, by partition. */
  readonly #positions = new Map<number, number>()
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

  /** Applies new records as they arrive, until the caller closes the consumer, which must be `read_committed`. */
  follow(consumer: Consumer, { name: topic, partitions }: TopicInfo): void {
    this.#consumer = consumer
    consumer.assign(partitions.map(({ index }) => ({ topic, partition: index, offset: 'earliest' })))
    const eachBatch = ({ records }: { readonly records: readonly ConsumerRecord[] }): void => {
      this.checkTopicId()
      this.#apply(records)
    }
    const fail = (error: Error): void => {
      this.#failure = error
      this.#wake()
    }
    consumer.run({ eachBatch }).then(() => fail(new Error('the application is shutting down')), fail)
  }

  /**
   * Applies all records up to the last stable offset. With `uncommitted`, it waits for open transactions and reads up
   * to the high watermark. Rejects with a KafkaError, for example UNKNOWN_TOPIC_OR_PARTITION.
   */
  async catchUp(options: ListOffsetsOptions = {}): Promise<void> {
    if (this.#consumer === null) return await retryOnUnknownTopic(this.#engine, () => this.#fetchToEnd(options))
    const ends = await new Offsets(this.#engine).list(this.#options.topic, 'end', {
      isolation: 'committed',
      ...options,
    })
    for (const { partition, offset } of ends) await this.#awaitConsumer(partition, offset)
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
    if (this.#consumer !== null) await this.#awaitConsumer(partition, offset)
    else await this.#mutex.runExclusive(() => this.#fetch(partition, offset, options))
  }

  position(partition: number): number {
    return this.#positions.get(partition) ?? 0
  }

  /** Discards the state, so that the next read replays the topic. No read may be running. */
  rewind(): void {
    this.#options.reset?.()
    this.#positions.clear()
    this.#hasState = false
  }

  /** If the topic was recreated, discards the state, or throws INCONSISTENT_TOPIC_ID if there is no `reset`. */
  checkTopicId(info: TopicInfo | null = this.#engine.metadata.topic(this.#options.topic)): void {
    if (info === null || info.id === ZERO_UUID || info.id === this.#topicId) return
    const { topic, reset } = this.#options
    if (this.#topicId !== ZERO_UUID) {
      const message = `the topic ${topic} was deleted and recreated. Restart this service to load its new contents`
      if (this.#hasState && reset === undefined) throw new KafkaError('INCONSISTENT_TOPIC_ID', message, { topic })
      this.rewind()
    }
    this.#topicId = info.id
  }

  #fetchToEnd({ isolation = 'committed', ...options }: ListOffsetsOptions): Promise<void> {
    const { topic, reset } = this.#options
    return this.#mutex.runExclusive(async () => {
      const [info] = await new Topics(this.#engine).describe(topic, options)
      const partitions = info!.partitions.map(({ index }) => ({ topic, partition: index }))
      const ends = await new Offsets(this.#engine).list(partitions, 'end', { ...options, isolation })
      this.checkTopicId(info)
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

  async #awaitConsumer(partition: number, offset: number): Promise<void> {
    const { topic } = this.#options
    for (;;) {
      this.checkTopicId()
      if (this.position(partition) >= offset) return
      if (this.#failure !== null) throw new Error(`the topic ${topic} cannot be read: ${this.#failure.message}`)
      const applied = new Promise<true>((resolve) => this.#waiters.push(() => resolve(true)))
      if ((await Promise.race([applied, sleep(this.#engine.world.clock, POLL_INTERVAL_MS)])) === true) continue
      if ((this.#consumer!.position({ topic, partition }) ?? 0) >= offset) this.#positions.set(partition, offset)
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
    if (invalid !== null) this.#engine.world.logger.log('warn', 'invalid records are skipped', { topic, ...invalid })
    this.#wake()
  }

  #wake(): void {
    for (const resolve of this.#waiters.splice(0)) resolve()
  }
}
