/** Runs a source task: reads, transforms, converts and produces records, and commits offsets. */

import { settledWithin } from '@ottla/base'
import { KafkaError, type Producer, type ProducerRecord, type RecordMetadata } from '@ottla/client'
import { type ConfigDef, readConfig } from '../config/read.ts'
import type { SourceConnector, SourceContext, SourceProgress, SourceRecord } from '../connector.ts'
import { bytesConverter } from '../converters/simple.ts'
import type { Data, Schema } from '../data/schema.ts'
import type { Fields } from '../data/values.ts'
import type { ConnectRecord } from '../record.ts'
import type { Transform } from '../transforms/transformation.ts'
import { createChain } from './chain.ts'
import type { RawRecord, RawRecords, ReadContext } from './cluster-source.ts'
import { CompactedTopics } from './compacted-topics.ts'
import { type Converters, createConverters, type SourceConfig, sourceConfig } from './connector-config.ts'
import { sendRuleDeadLetters } from './dead-letters.ts'
import type { OffsetStore, SourceOffset } from './offset-store.ts'
import { SourceOffsetCommitter } from './source-offset-committer.ts'
import { transactionalIdOf } from './store-tasks.ts'
import type { Task, TaskHost } from './task.ts'
import { TaskClients } from './task-clients.ts'
import { ErrorTolerance, runStage, StageError, withoutSecrets } from './tolerance.ts'
import { newTopicOf, TOPIC_MAY_EXIST_ERRORS } from './topic-creation.ts'

/** The source is paused while more records than this are unacknowledged. */
const MAX_IN_FLIGHT = 5000

/** Raw records count towards the limit by size, at this many bytes per record. */
const BYTES_PER_RECORD = 2048
const BYTES_SCHEMA: Schema = { type: 'bytes', optional: true }
const RECORD_ERROR_CODES = new Set([
  'MESSAGE_TOO_LARGE',
  'RECORD_LIST_TOO_LARGE',
  'INVALID_RECORD',
  'INVALID_TIMESTAMP',
])

interface OutgoingBatch {
  readonly topic: string
  readonly records: readonly ProducerRecord[]
  readonly onAcknowledged?: (metadata: readonly RecordMetadata[]) => void
}

/** Resolves when the source has ended, or when `signal` aborts. Rejects if the task has failed. */
export async function runSource(host: TaskHost, connector: SourceConnector, task: Task): Promise<void> {
  const clients = new TaskClients(host, task.props)
  const work = async (offsets: OffsetStore): Promise<void> => {
    const run = new WorkerSourceTask({ ...host, offsets }, task, clients)
    try {
      await run.read(connector)
    } finally {
      await run.close()
    }
  }
  await clients.using(() => host.offsets.using(host, task.props, work))
}

class WorkerSourceTask {
  readonly #host: TaskHost
  readonly #task: Task
  readonly #clients: TaskClients
  readonly #config: SourceConfig
  readonly #transform: Transform
  readonly #converters: Converters
  readonly #tolerance: ErrorTolerance
  readonly #producer: Producer
  readonly #isExactlyOnce: boolean
  /** True if the transformations and converters pass bytes through unchanged. */
  readonly #isPassThrough: boolean
  readonly #committer: SourceOffsetCommitter
  readonly #preparedTopics = new Set<string>()
  #sourceTransaction: { readonly id: string; readonly timestamp: number } | null = null

  constructor(host: TaskHost, task: Task, clients: TaskClients) {
    const { worker } = host
    this.#host = host
    this.#task = task
    this.#clients = clients
    this.#config = readConfig(sourceConfig, task.props)
    this.#transform = createChain(task.props, host.logger)
    this.#converters = createConverters(task.props, worker, host.workerProps)
    sendRuleDeadLetters(this.#converters, clients)
    this.#tolerance = new ErrorTolerance(host, this.#config, task.reportRetry)
    const { key, value, header } = this.#converters
    this.#isPassThrough =
      this.#config.transforms.length === 0 && [key, value, header].every((converter) => converter === bytesConverter)
    const transactionalId = transactionalIdOf(host, task.connector, task.task)
    this.#isExactlyOnce = transactionalId !== null
    this.#producer = clients.producer(transactionalId === null ? {} : { transactionalId })
    this.#committer = new SourceOffsetCommitter(host.clock, worker['offset.flush.interval.ms'], (offsets) =>
      host.offsets.write(task.connector, offsets),
    )
  }

  async read(connector: SourceConnector): Promise<void> {
    const { signal, connector: name } = this.#task
    // Fence any zombie task first, so that it cannot commit offsets after this task has read them.
    if (this.#isExactlyOnce) {
      await (await this.#producer.beginTransaction()).abort()
      // A task that starts late must not undo the fencing of `storeTasks`.
      if (!(await this.#task.isCurrent())) return
    }
    await this.#host.offsets.catchUp()
    const failed = new AbortController()
    const context: SourceContext<ConfigDef> & ReadContext = {
      kafka: this.#host.kafka,
      clock: this.#host.clock,
      config: readConfig(connector.config, this.#task.props),
      props: this.#task.props,
      name,
      signal: AbortSignal.any([signal, failed.signal]),
      logger: this.#host.logger,
      reportRetry: this.#task.reportRetry,
      offsetOf: (source: Fields) => this.#host.offsets.offset(name, source),
      onStored: (listener: (source: Fields, offset: Fields) => void) => this.#committer.listeners.push(listener),
      compactedTopics: this.#compactedTopics(),
      whenSent: () =>
        settledWithin(
          this.#host.clock,
          this.#host.worker['task.shutdown.graceful.timeout.ms'],
          this.#committer.settled(),
        ),
    }
    const chunks = connector.read(context)
    // The source may block for a long time, but a failed send must end the task immediately.
    this.#committer.onFailure = () => failed.abort()
    for await (const chunk of chunks) {
      if (signal.aborted) return
      this.#committer.throwError()
      await this.#send(Array.isArray(chunk) ? (chunk as readonly SourceProgress[]) : [chunk as SourceRecord])
    }
  }

  async close(): Promise<void> {
    const { clock } = this.#host
    const limit = this.#host.worker['task.shutdown.graceful.timeout.ms']
    await settledWithin(clock, limit, this.#committer.close())
    await this.#producer.close({ timeoutMs: limit })
    this.#committer.throwError()
  }

  #compactedTopics(): CompactedTopics {
    return new CompactedTopics({
      clients: this.#clients,
      clock: this.#host.clock,
      signal: this.#task.signal,
      reportRetry: this.#task.reportRetry,
      prepare: (topic) => this.#prepareTopic(topic),
      flush: async () => {
        await this.#committer.settled()
        this.#committer.throwError()
      },
      send: (topic, records) => {
        // The rest of a source transaction must not appear older than these tombstones.
        this.#sourceTransaction = null
        return this.#isExactlyOnce
          ? this.#producer.transact((transaction) => transaction.sendBatch(topic, records))
          : this.#producer.sendBatch(topic, records)
      },
    })
  }

  async #send(records: readonly (RawRecords | SourceRecord | SourceProgress)[]): Promise<void> {
    const batches: OutgoingBatch[] = []
    let weight = records.length
    for (const record of records) {
      if (!('topic' in record)) continue
      if ('records' in record) {
        weight += Math.floor(record.bytes / BYTES_PER_RECORD)
        await this.#addRaw(record, batches)
        continue
      }
      const converted = await this.#convertWithRetries(recordOf(record, this.#timestampOf(record)), record.source)
      if (converted !== null) batches.push(converted)
    }
    for (const { topic } of batches) {
      if (!this.#preparedTopics.has(topic)) await this.#prepareTopic(topic)
    }
    // Only the last offset of each source partition matters.
    const latest = records.filter(({ source }, index) => source !== records[index + 1]?.source)
    const offsets = latest.map(({ source, offset }) => ({ partition: source, offset }))
    const waiting = (records as readonly SourceRecord[]).filter((record) => record.acknowledge !== undefined)
    const acknowledge = (): void => {
      for (const record of waiting) record.acknowledge!()
    }
    if (this.#isExactlyOnce) {
      await this.#sendInTransaction(batches, offsets)
      acknowledge()
    } else {
      const stored = Promise.all(batches.map((batch) => this.#sendOne(batch, waiting.length > 0)))
      await this.#committer.add(stored, offsets, weight, MAX_IN_FLIGHT, acknowledge)
    }
  }

  /** null leaves the timestamp to the producer. */
  #timestampOf({ timestamp, transactionId: id }: SourceRecord): number | null {
    if (id !== this.#sourceTransaction?.id) {
      this.#sourceTransaction = id === undefined ? null : { id, timestamp: Date.now() }
    }
    return timestamp ?? this.#sourceTransaction?.timestamp ?? null
  }

  async #addRaw(
    { topic, records, source, isReport, onAcknowledged }: RawRecords,
    batches: OutgoingBatch[],
  ): Promise<void> {
    if (this.#isPassThrough || isReport === true) {
      batches.push({ topic, records, onAcknowledged: (metadata) => onAcknowledged?.(records, metadata) })
      return
    }
    for (const record of records) {
      const converted = await this.#convertWithRetries(recordOfRaw(topic, record), source)
      if (converted !== null) {
        batches.push({ ...converted, onAcknowledged: (metadata) => onAcknowledged?.([record], metadata) })
      }
    }
  }

  #convertWithRetries(record: ConnectRecord, source: Fields): Promise<OutgoingBatch | null> {
    return this.#tolerance.attempt(() => this.#convert(record), { source }, this.#task.signal)
  }

  async #sendOne({ topic, records, onAcknowledged }: OutgoingBatch, needsSourceAck: boolean): Promise<void> {
    try {
      const metadata = await this.#producer.sendBatch(topic, records)
      onAcknowledged?.(metadata)
    } catch (error) {
      // Fail rather than skip: the external system retains a valid record only while it is unacknowledged.
      if (needsSourceAck && !(error instanceof KafkaError && RECORD_ERROR_CODES.has(error.code))) throw error
      this.#tolerance.drop(new StageError('KAFKA_PRODUCE', error as Error), { topic })
    }
  }

  /** The records and their offsets become visible together. */
  async #sendInTransaction(batches: readonly OutgoingBatch[], offsets: readonly SourceOffset[]): Promise<void> {
    const last = new Map(offsets.map((offset) => [JSON.stringify(offset.partition), offset]))
    const written = this.#host.offsets.records(this.#task.connector, [...last.values()])
    const all: OutgoingBatch[] = [
      ...batches,
      { topic: this.#host.offsets.topic, records: written.map(([key, value]) => ({ key, value })) },
    ]
    const metadata = await this.#producer.transact((transaction) =>
      Promise.all(all.map(({ topic, records }) => transaction.sendBatch(topic, records))),
    )
    for (const [index, { onAcknowledged }] of batches.entries()) onAcknowledged?.(metadata[index]!)
    this.#committer.stored([...last.values()])
  }

  /** null if a transformation has dropped the record. */
  async #convert(from: ConnectRecord): Promise<OutgoingBatch | null> {
    const { key, value, header } = this.#converters
    let record: ConnectRecord | null
    try {
      record = await runStage('TRANSFORMATION', () => this.#transform(from))
    } catch (error) {
      const hasSecrets = key.hasSecrets === true || value.hasSecrets === true
      throw hasSecrets && error instanceof StageError ? withoutSecrets(error) : error
    }
    if (record === null) return null
    const { topic, partition, timestamp } = record
    const headers: Record<string, (Buffer | null)[]> = {}
    for (const candidate of record.headers) {
      const bytes = await runStage('HEADER_CONVERTER', () => header.toBytes(topic, candidate.data))
      ;(headers[candidate.key] ??= []).push(bytes)
    }
    const converted = {
      key: await runStage('KEY_CONVERTER', () => key.toBytes(topic, record.key)),
      value: await runStage('VALUE_CONVERTER', () => value.toBytes(topic, record.value)),
      headers,
      ...(partition === null ? {} : { partition }),
      ...(timestamp === null ? {} : { timestamp }),
    }
    return { topic, records: [converted] }
  }

  /** Without the permission to create it, the topic must exist. */
  async #createTopic(topic: string): Promise<void> {
    const newTopic = newTopicOf(topic, this.#config['topic.creation.groups'], this.#task.props)
    const { topics } = this.#clients.admin()
    try {
      await topics.create(newTopic)
    } catch (error) {
      if (!(error instanceof KafkaError) || !TOPIC_MAY_EXIST_ERRORS.has(error.code)) throw error
      const hasSettings = Object.keys(this.#task.props).some((name) => name.startsWith('topic.creation.default.'))
      // Otherwise the broker could create it with other settings.
      if (hasSettings && error.code !== 'TOPIC_ALREADY_EXISTS') {
        await topics.describe(topic).catch(() => Promise.reject(error))
      }
    }
  }

  async #prepareTopic(topic: string): Promise<void> {
    this.#preparedTopics.add(topic)
    const { statuses, worker } = this.#host
    if (worker['topic.creation.enable']) await this.#createTopic(topic)
    if (!worker['topic.tracking.enable']) return
    await statuses.addTopic(this.#task.connector, this.#task.task, topic, this.#host.clock.now())
  }
}

function recordOfRaw(topic: string, { partition, timestamp, key, value, headers }: RawRecord): ConnectRecord {
  const data = (bytes: Buffer | null): Data => ({ schema: BYTES_SCHEMA, value: bytes })
  const all = Object.entries(headers).flatMap(([name, values]) =>
    [values].flat().map((headerValue) => ({ key: name, data: data(headerValue) })),
  )
  return { topic, partition, timestamp, key: data(key), value: data(value), headers: all }
}

function recordOf(from: SourceRecord, timestamp: number | null): ConnectRecord {
  const { topic, partition = null, headers = {} } = from
  const data = (schema: Data['schema'] | undefined, value: unknown): Data => ({
    schema: schema ?? null,
    value: value ?? null,
  })
  return {
    topic,
    partition,
    key: data(from.keySchema, from.key),
    value: data(from.valueSchema, from.value),
    headers: Object.entries(headers as Fields).map(([key, value]) => ({ key, data: data(null, value) })),
    timestamp,
  }
}
