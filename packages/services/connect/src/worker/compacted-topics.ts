/** Lets a source delete the keys of its compacted topics without knowing them. */
import { crc32 } from 'node:zlib'
import { type Clock, type Logger, sleep } from '@ottla/base'
import {
  type ConsumerRecord,
  KafkaError,
  type OffsetRange,
  type ProducerRecord,
  partial,
  readRanges,
  type TopicInfo,
} from '@ottla/client'
import type { TableDescriptor, TableSchemas } from '@ottla/platform'
import type { SourceRecord } from '../connector.ts'
import type { Converter } from '../converters/converter.ts'
import { ConfigError, RetriableError } from '../errors.ts'
import type { TableDescriptors } from './table-descriptors.ts'
import type { Task } from './task.ts'
import type { TaskClients } from './task-clients.ts'

/** Bounds memory. A partition with more live keys is read several times, for a share of its keys each. */
const MAX_KEYS_IN_MEMORY = 1_000_000
const TOMBSTONES_PER_BATCH = 5000
const RETRY_BACKOFF_MS = 1000

export interface TopicWriter extends Pick<Task, 'signal' | 'reportRetry'> {
  readonly clients: Pick<TaskClients, 'admin' | 'kafka'>
  readonly tables: TableDescriptors
  readonly converters: Readonly<Record<'key' | 'value', Pick<Converter, 'allowMigrations' | 'loadContract'>>>
  readonly logger: Logger
  readonly clock: Clock
  /** Creates the topic unless it exists. */
  readonly prepare: (topic: string) => Promise<void>
  /** The schemas with which the record would be written. null if it would have none. */
  readonly schemasOf: (record: SourceRecord) => Promise<TableSchemas | null>
  /** Receives the latest timestamp in each partition of a prepared topic. */
  readonly onMaxTimestamp: (topic: string, timestamp: number) => void
  /** Resolves when all records that the source has yielded are acknowledged. */
  readonly flush: () => Promise<void>
  /** Resolves when the records are acknowledged. */
  readonly send: (topic: string, records: readonly ProducerRecord[]) => Promise<unknown>
}

export class CompactedTopics {
  readonly #writer: TopicWriter
  readonly #maxKeys: number

  constructor(writer: TopicWriter, maxKeys: number = MAX_KEYS_IN_MEMORY) {
    this.#writer = writer
    this.#maxKeys = maxKeys
  }

  /** Creates the topic. Throws a ConfigError if retention would delete its records. */
  async prepare(topic: string): Promise<void> {
    await this.#retrying(() => this.#writer.prepare(topic))
    const { configs } = this.#writer.clients.admin()
    const [described] = await this.#retrying(() =>
      configs.describe({ type: 'topic', name: topic }, { keys: ['cleanup.policy'] }),
    )
    const policy = described!.entries[0]?.value
    if (policy !== 'compact') {
      throw new ConfigError(
        `topic ${topic} has cleanup.policy=${policy}, so unchanged rows would expire. Set cleanup.policy=compact on the topic`,
      )
    }
    await this.#retrying(() => this.#reportMaxTimestamps(topic))
  }

  /** Only warns, because the worker may lack the permission, and a user may have done it already. */
  async allowMigrations(topic: string): Promise<void> {
    for (const part of ['key', 'value'] as const) {
      await this.#writer.converters[part].allowMigrations?.(topic).catch((error: Error) => {
        const message = "cannot turn off a subject's compatibility check, so a migration may stop the connector"
        this.#writer.logger.log('warn', message, { subject: `${topic}-${part}`, error: error.message })
      })
    }
  }

  /** Identifies the rules that apply to the values from now on. Empty without any. */
  async contractOf(topic: string): Promise<string> {
    return (await this.#writer.converters.value.loadContract?.(topic)) ?? ''
  }

  /** Only warns, because `sample` is made up. Rejects with a RetriableError while the registry is unavailable. */
  async schemasOf(sample: SourceRecord): Promise<TableSchemas | null> {
    return await this.#writer.schemasOf(sample).catch((error: Error) => {
      if (error instanceof RetriableError) throw error
      this.#writer.logger.log('warn', "cannot publish a table's schemas", { topic: sample.topic, error: error.message })
      return null
    })
  }

  async #reportMaxTimestamps(topic: string): Promise<void> {
    try {
      for (const { timestamp } of await this.#writer.clients.admin().offsets.list(topic, 'max-timestamp')) {
        if (timestamp !== null) this.#writer.onMaxTimestamp(topic, timestamp)
      }
    } catch (error) {
      // The lookup needs Kafka 3.0 (KIP-734).
      if (!(error instanceof KafkaError) || error.code !== 'UNSUPPORTED_VERSION') throw error
    }
  }

  /** Creates those of the topics that have been deleted. */
  async describe(names: readonly string[]): Promise<readonly TopicInfo[]> {
    if (names.length === 0) return []
    const { topics } = this.#writer.clients.admin()
    return await this.#retrying(async () => {
      const { succeeded } = await partial(topics.describe(names))
      if (succeeded.length === names.length) return succeeded
      const existing = new Set(succeeded.map(({ name }) => name))
      for (const name of names.filter((topic) => !existing.has(topic))) await this.#writer.prepare(name)
      return await topics.describe(names)
    })
  }

  /** By topic. */
  descriptorsOf(connector: string): Promise<Map<string, TableDescriptor>> {
    return this.#retrying(() => this.#writer.tables.of(connector))
  }

  publish(topic: string, descriptor: TableDescriptor | null): Promise<boolean> {
    return this.#retrying(() => this.#writer.tables.publish(topic, descriptor))
  }

  /** The offsets of all records that the source has yielded so far. */
  async written(topic: string): Promise<readonly OffsetRange[]> {
    await this.#writer.flush()
    const { offsets } = this.#writer.clients.admin()
    // The last stable offset can still precede a transaction that has just committed, so use the high watermark.
    const [starts, ends] = await this.#retrying(() =>
      Promise.all([offsets.list(topic, 'start'), offsets.list(topic, 'end')]),
    )
    return ends.map(({ partition, offset }) => ({
      topic,
      partition,
      from: starts.find((start) => start.partition === partition)!.offset,
      to: offset,
    }))
  }

  /**
   * Writes a tombstone for each live key whose latest record is within `stale`, a result of `written`. Resolves to
   * their number. Idempotent.
   */
  async deleteKeys(topic: string, stale: readonly OffsetRange[]): Promise<number> {
    let count = 0
    for (const range of await this.written(topic)) {
      const staleEnd = stale.find(({ partition }) => partition === range.partition)?.to ?? 0
      if (staleEnd > range.from) count += await this.#deleteShare(range, staleEnd, 0, 1)
    }
    return count
  }

  /** Handles the keys whose hash is `remainder` modulo `modulus`. */
  async #deleteShare(range: OffsetRange, staleEnd: number, remainder: number, modulus: number): Promise<number> {
    const keys = await this.#retrying(() =>
      this.#staleKeys(range, staleEnd, (key) => crc32(key) % modulus === remainder),
    )
    if (keys === null) {
      const count = await this.#deleteShare(range, staleEnd, remainder, modulus * 2)
      return count + (await this.#deleteShare(range, staleEnd, remainder + modulus, modulus * 2))
    }
    for (let start = 0; start < keys.length; start += TOMBSTONES_PER_BATCH) {
      this.#writer.signal.throwIfAborted()
      const tombstones = keys
        .slice(start, start + TOMBSTONES_PER_BATCH)
        .map((key) => ({ partition: range.partition, key: Buffer.from(key, 'latin1'), value: null }))
      await this.#writer.send(range.topic, tombstones)
    }
    return keys.length
  }

  /** Resolves to the keys as Latin-1 strings, or to null if there are too many. */
  async #staleKeys(
    range: OffsetRange,
    staleEnd: number,
    isInShare: (key: Buffer) => boolean,
  ): Promise<readonly string[] | null> {
    const { clients, signal } = this.#writer
    const keys = new Set<string>()
    const collect = async (records: readonly ConsumerRecord[]): Promise<ConsumerRecord | null> => {
      for (const record of records) {
        const { key, value, offset } = record
        if (key === null || !isInShare(key)) continue
        if (value === null || offset >= staleEnd) keys.delete(key.toString('latin1'))
        else if (keys.add(key.toString('latin1')).size > this.#maxKeys) return record
      }
      return null
    }
    await readRanges(clients.kafka('consumer'), [range], collect, { signal, isolationLevel: 'read_committed' })
    // An aborted read has not seen the records that keep a key alive.
    signal.throwIfAborted()
    return keys.size > this.#maxKeys ? null : [...keys]
  }

  async #retrying<T>(request: () => Promise<T>): Promise<T> {
    const { clock, signal, reportRetry } = this.#writer
    for (;;) {
      signal.throwIfAborted()
      try {
        return await request()
      } catch (error) {
        if (!(error instanceof KafkaError && error.retriable)) throw error
        reportRetry(error.message)
        await sleep(clock, RETRY_BACKOFF_MS, signal)
      }
    }
  }
}
