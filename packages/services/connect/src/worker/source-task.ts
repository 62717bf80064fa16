/** Runs a source task: reads, transforms, converts and produces records, and commits offsets. */

import { type Awaitable, after, recover, settledWithin, sleep } from '@ottla/base'
import { KafkaError, type Producer, type ProducerRecord, type RecordMetadata } from '@ottla/client'
import type { TableSchemas } from '@ottla/platform'
import { createHostedTopic } from '@ottla/platform/hosted-topic'
import { type ConfigDef, readConfig } from '../config/read.ts'
import type { SourceConnector, SourceContext, SourceProgress, SourceRecord } from '../connector.ts'
import { bytesConverter } from '../converters/simple.ts'
import type { Data, Schema } from '../data/schema.ts'
import type { Fields } from '../data/values.ts'
import { RetriableError } from '../errors.ts'
import type { ConnectRecord } from '../record.ts'
import { isEnvelope } from '../transforms/debezium/envelope.ts'
import type { Transform } from '../transforms/transformation.ts'
import { CaptureClock } from './capture-clock.ts'
import { createChain } from './chain.ts'
import type { RawRecord, RawRecords, ReadContext } from './cluster-source.ts'
import { CompactedTopics } from './compacted-topics.ts'
import { type Converters, createConverters, isTableMode, type SourceConfig, sourceConfig } from './connector-config.ts'
import { sendRuleDeadLetters } from './dead-letters.ts'
import type { OffsetStore, SourceOffset } from './offset-store.ts'
import { SourceOffsetCommitter } from './source-offset-committer.ts'
import { transactionalIdOf } from './store-tasks.ts'
import type { Task, TaskHost } from './task.ts'
import { TaskClients } from './task-clients.ts'
import { ErrorTolerance, runStage, Secrets, type Stage, StageError } from './tolerance.ts'
import { newTopicOf, TOPIC_MAY_EXIST_ERRORS } from './topic-creation.ts'
import { TransactionalWriter } from './transactional-writer.ts'

/** The source is paused while more records than this are unacknowledged. */
const MAX_IN_FLIGHT = 5000

/** An open transaction of an exactly-once task can block the offsets topic, which all connectors share. */
const EXACTLY_ONCE_TIMEOUT_MS = 60_000
/** Kafka's default `transaction.max.timeout.ms`. */
const CAPTURE_TIMEOUT_MS = 900_000
const RESTART_BACKOFF_MS = 1000

/** Raw records count towards the limit by size, at this many bytes per record. */
const BYTES_PER_RECORD = 2048
const BYTES_SCHEMA: Schema = { type: 'bytes', optional: true }
const RECORD_ERROR_CODES = new Set([
  'MESSAGE_TOO_LARGE',
  'RECORD_LIST_TOO_LARGE',
  'INVALID_RECORD',
  'INVALID_TIMESTAMP',
])

type ConvertedRecord = ProducerRecord & { readonly topic: string }

interface OutgoingBatch {
  readonly topic: string
  readonly records: readonly ProducerRecord[]
  readonly onAcknowledged?: (metadata: readonly RecordMetadata[]) => void
}

/** Resolves when the source has ended, or when `signal` aborts. Rejects if the task has failed. */
export async function runSource(host: TaskHost, connector: SourceConnector, task: Task): Promise<void> {
  const clients = new TaskClients(host, task.props)
  const work = async (offsets: OffsetStore): Promise<void> => {
    do {
      const run = new WorkerSourceTask({ ...host, offsets }, task, clients)
      try {
        return await run.execute(connector)
      } catch (error) {
        if (!run.restartsAfter(error)) throw error
        task.reportRetry(error.message)
      }
      await sleep(host.clock, RESTART_BACKOFF_MS, task.signal)
    } while (!task.signal.aborted)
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
  readonly #secrets: Secrets
  readonly #producer: Producer
  readonly #isExactlyOnce: boolean
  /** True if the transformations and converters pass bytes through unchanged. */
  readonly #isPassThrough: boolean
  readonly #committer: SourceOffsetCommitter
  readonly #preparedTopics = new Set<string>()
  /** null unless the task is exactly-once, or has `transaction.boundary=connector`. */
  readonly #writer: TransactionalWriter | null
  /** null unless the task has `transaction.boundary=connector`. */
  readonly #captureClock: CaptureClock | null
  /** The offsets that the open Kafka transaction has reached, by source partition. */
  readonly #pendingOffsets = new Map<string, SourceOffset>()

  constructor(host: TaskHost, task: Task, clients: TaskClients) {
    const { worker } = host
    this.#host = host
    this.#task = task
    this.#clients = clients
    this.#config = readConfig(sourceConfig, task.props)
    this.#transform = createChain(task.props, host.logger)
    this.#converters = createConverters(task.props, worker, host.workerProps)
    sendRuleDeadLetters(this.#converters, clients)
    this.#secrets = new Secrets(this.#converters)
    this.#tolerance = new ErrorTolerance(host, this.#config, task.reportRetry)
    const { key, value, header } = this.#converters
    this.#isPassThrough =
      this.#config.transforms.length === 0 && [key, value, header].every((converter) => converter === bytesConverter)
    this.#isExactlyOnce = worker['exactly.once.source.support'] === 'enabled'
    const boundary = this.#config['transaction.boundary'] ?? (isTableMode(task.props) ? 'connector' : 'poll')
    this.#captureClock = boundary === 'connector' ? new CaptureClock() : null
    const isTransactional = this.#isExactlyOnce || boundary === 'connector'
    const transactionalId = transactionalIdOf(host, task.connector, task.task)
    const { transactionTimeoutMs = this.#isExactlyOnce ? EXACTLY_ONCE_TIMEOUT_MS : CAPTURE_TIMEOUT_MS } =
      clients.producerOptions
    this.#producer = clients.producer(isTransactional ? { transactionalId, transactionTimeoutMs } : {})
    this.#writer = isTransactional ? new TransactionalWriter(this.#producer, host.clock, transactionTimeoutMs) : null
    this.#committer = new SourceOffsetCommitter(host.clock, worker['offset.flush.interval.ms'], (offsets) =>
      host.offsets.write(task.connector, offsets),
    )
  }

  async execute(connector: SourceConnector): Promise<void> {
    try {
      await this.#read(connector)
    } finally {
      await this.#close()
    }
  }

  async #read(connector: SourceConnector): Promise<void> {
    const { signal, connector: name } = this.#task
    // Fence any zombie task first, so that it cannot commit offsets after this task has read them.
    if (this.#writer !== null) {
      await this.#writer.fence().catch((error: unknown) => {
        if (this.#isExactlyOnce || this.restartsAfter(error)) throw error
        throw new Error(
          `cannot begin a Kafka transaction: ${(error as Error).message}. To capture without atomic transactions, set transaction.boundary=poll`,
          { cause: error },
        )
      })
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
      reportFailure: this.#task.reportFailure,
      offsetsTopicId: () => this.#offsetsTopicId(),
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

  /** A capture outlasts any outage of Kafka or of its database, but its open transaction may not. */
  restartsAfter(error: unknown): error is KafkaError {
    return this.#captureClock !== null && this.#writer!.isTransient(error)
  }

  async #close(): Promise<void> {
    const { clock } = this.#host
    const limit = this.#host.worker['task.shutdown.graceful.timeout.ms']
    await settledWithin(clock, limit, this.#committer.close())
    await this.#producer.close({ timeoutMs: limit })
    this.#committer.throwError()
  }

  async #offsetsTopicId(): Promise<string> {
    const { kafka, worker } = this.#host
    try {
      return (await kafka.admin().topics.describe([worker['offset.storage.topic']]))[0]!.id
    } catch (error) {
      throw new RetriableError((error as Error).message, { cause: error })
    }
  }

  #compactedTopics(): CompactedTopics {
    return new CompactedTopics({
      clients: this.#clients,
      tables: this.#host.tables,
      clock: this.#host.clock,
      signal: this.#task.signal,
      reportRetry: this.#task.reportRetry,
      converters: this.#converters,
      logger: this.#host.logger,
      prepare: (topic) => this.#prepareTopic(topic),
      schemasOf: (record) => this.#schemasOf(record),
      onMaxTimestamp: (topic, timestamp) => {
        if (this.#captureClock === null || this.#captureClock.advancePast(timestamp)) return
        this.#host.logger.log(
          'warn',
          "a captured topic has records from over an hour in the future, so joins may prefer them to newer rows. Check the workers' clocks",
          { connector: this.#task.connector, topic },
        )
      },
      flush: async () => {
        // The caller reads committed records, so a TRUNCATE divides its source transaction.
        if (this.#writer !== null) await this.#commit(this.#writer)
        this.#captureClock?.endTransaction()
        await this.#committer.settled()
        this.#committer.throwError()
      },
      send: async (topic, records) => {
        if (this.#writer === null) return await this.#producer.sendBatch(topic, records)
        await this.#writer.send([this.#stamped({ topic, records })])
        this.#captureClock?.endTransaction()
        return await this.#writer.commit()
      },
    })
  }

  async #send(records: readonly (RawRecords | SourceRecord | SourceProgress)[]): Promise<void> {
    if (records.length === 0) return
    const batches: OutgoingBatch[] = []
    let weight = records.length
    // A failed call does not say which record has failed, so one that may be skipped needs a call of its own.
    const sharesCalls = this.#writer !== null || this.#config['errors.tolerance'] === 'none'
    let open: { readonly topic: string; readonly records: ProducerRecord[] } | undefined
    for (const record of records) {
      if ('records' in record) {
        weight += Math.floor(record.bytes / BYTES_PER_RECORD)
        await this.#addRaw(record, batches)
      } else if ('topic' in record) {
        // Awaiting a plain value would cost more than most conversions.
        let converted = this.#convertWithRetries(recordOf(record), record.source)
        if (converted instanceof Promise) converted = await converted
        if (converted !== null) {
          if (!sharesCalls || open?.topic !== converted.topic || open !== batches.at(-1)) {
            batches.push((open = { topic: converted.topic, records: [] }))
          }
          open.records.push(this.#captureClock?.stamp(converted) ?? converted)
        }
      }
      if (!continuesTransaction(record)) this.#captureClock?.endTransaction()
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
    if (this.#writer !== null) {
      const staysOpen = this.#captureClock !== null && continuesTransaction(records.at(-1)!)
      await this.#sendInTransaction(this.#writer, batches, offsets, staysOpen)
      acknowledge()
    } else {
      const stored = Promise.all(batches.map((batch) => this.#sendOne(batch)))
      await this.#committer.add(stored, offsets, weight, MAX_IN_FLIGHT, acknowledge)
    }
  }

  #stamped(batch: OutgoingBatch): OutgoingBatch {
    const clock = this.#captureClock
    return clock === null ? batch : { ...batch, records: batch.records.map((record) => clock.stamp(record)) }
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
        batches.push({
          topic: converted.topic,
          records: [converted],
          onAcknowledged: (metadata) => onAcknowledged?.([record], metadata),
        })
      }
    }
  }

  #convertWithRetries(record: ConnectRecord, source: Fields): Awaitable<ConvertedRecord | null> {
    return this.#tolerance.attempt(() => this.#convert(record), { source }, this.#task.signal)
  }

  async #sendOne({ topic, records, onAcknowledged }: OutgoingBatch): Promise<void> {
    try {
      const metadata = await this.#producer.sendBatch(topic, records)
      onAcknowledged?.(metadata)
    } catch (error) {
      // Unlike Kafka's worker, never skip a valid record: its offset would be committed, and the record lost.
      if (!(error instanceof KafkaError && RECORD_ERROR_CODES.has(error.code))) throw error
      this.#tolerance.drop(new StageError('KAFKA_PRODUCE', error), { topic })
    }
  }

  async #sendInTransaction(
    writer: TransactionalWriter,
    batches: readonly OutgoingBatch[],
    offsets: readonly SourceOffset[],
    staysOpen: boolean,
  ): Promise<void> {
    for (const offset of offsets) this.#pendingOffsets.set(JSON.stringify(offset.partition), offset)
    if (staysOpen && !writer.isNearTimeout) {
      await writer.send(batches)
      return
    }
    await this.#commit(writer, batches)
    if (!staysOpen) return
    // Otherwise every attempt would time out, while the database retains its log.
    this.#host.logger.log(
      'warn',
      'committed a part of a database transaction, so joins may miss the rest. Raise producer.override.transaction.timeout.ms',
      { connector: this.#task.connector },
    )
  }

  /** Adds the last batches, and commits. With exactly-once, the records and their offsets become visible together. */
  async #commit(writer: TransactionalWriter, batches: readonly OutgoingBatch[] = []): Promise<void> {
    const offsets = [...this.#pendingOffsets.values()]
    this.#pendingOffsets.clear()
    const store = this.#host.offsets
    const written = this.#isExactlyOnce ? store.records(this.#task.connector, offsets) : []
    const offsetBatches = written.map(([key, value]) => ({ topic: store.topic, records: [{ key, value }] }))
    const metadata = await writer.send([...batches, ...offsetBatches])
    await writer.commit()
    for (const [index, { onAcknowledged }] of batches.entries()) onAcknowledged?.(metadata[index]!)
    if (this.#isExactlyOnce) this.#committer.stored(offsets)
    else await this.#committer.add(Promise.resolve(), offsets, 0, MAX_IN_FLIGHT, () => {})
  }

  /** null if a transformation has dropped the record. */
  #convert(from: ConnectRecord): Awaitable<ConvertedRecord | null> {
    const transformed = recover(
      () => runStage('TRANSFORMATION', () => this.#transform(from)),
      async (error) => {
        throw error instanceof StageError ? await this.#secrets.redact(error, [from.topic]) : error
      },
    )
    return after(transformed, (record) => record && this.#serialize(record))
  }

  #serialize(record: ConnectRecord): Awaitable<ConvertedRecord> {
    const { topic, partition, timestamp } = record
    const toBytes = (stage: Stage, part: 'key' | 'value'): Awaitable<Buffer | null> =>
      runStage(stage, () => this.#converters[part].toBytes(topic, record[part]))
    return after(record.headers.length === 0 ? undefined : this.#serializeHeaders(record), (headers) =>
      after(toBytes('KEY_CONVERTER', 'key'), (key) =>
        after(toBytes('VALUE_CONVERTER', 'value'), (value) => ({
          topic,
          key,
          value,
          headers,
          partition: partition ?? undefined,
          timestamp: timestamp ?? undefined,
        })),
      ),
    )
  }

  async #serializeHeaders({ topic, headers }: ConnectRecord): Promise<Record<string, (Buffer | null)[]>> {
    const serialized = Object.create(null) as Record<string, (Buffer | null)[]>
    for (const { key, data } of headers) {
      const bytes = await runStage('HEADER_CONVERTER', () => this.#converters.header.toBytes(topic, data))
      ;(serialized[key] ??= []).push(bytes)
    }
    return serialized
  }

  async #schemasOf(sample: SourceRecord): Promise<TableSchemas | null> {
    const record = this.#transform(recordOf(sample))
    if (!record?.key.schema || !record.value.schema) return null
    const key = await this.#converters.key.referenceTo?.(record.topic, record.key.schema)
    const value = await this.#converters.value.referenceTo?.(record.topic, record.value.schema)
    const sinceMs = this.#captureClock?.nowMs ?? Date.now()
    return key && value ? { key, value, isEnvelope: isEnvelope(record.value), sinceMs } : null
  }

  /** Without the permission to create it, the topic must exist. */
  async #createTopic(topic: string): Promise<void> {
    const newTopic = newTopicOf(topic, this.#config['topic.creation.groups'], this.#task.props)
    const { topics } = this.#clients.admin()
    try {
      if (isTableMode(this.#task.props)) await createHostedTopic(this.#clients.kafka('admin'), newTopic)
      else await topics.create(newTopic)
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

function continuesTransaction(item: SourceRecord | SourceProgress): boolean {
  return 'continuesTransaction' in item && item.continuesTransaction === true
}

function recordOfRaw(topic: string, { partition, timestamp, key, value, headers }: RawRecord): ConnectRecord {
  const data = (bytes: Buffer | null): Data => ({ schema: BYTES_SCHEMA, value: bytes })
  const all = Object.entries(headers).flatMap(([name, values]) =>
    [values].flat().map((headerValue) => ({ key: name, data: data(headerValue) })),
  )
  return { topic, partition, timestamp, key: data(key), value: data(value), headers: all }
}

function recordOf(from: SourceRecord): ConnectRecord {
  const { topic, partition = null, timestamp = null, headers = {} } = from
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
