/** Runs a task of a source: reads records, transforms and converts them, sends them, and stores the offsets. */
import { settledWithin } from '@ottla/base'
import { KafkaError, type Producer, type ProducerRecord } from '@ottla/client'
import { readConfig } from '../config/read.ts'
import type { SourceConnector, SourceProgress, SourceRecord } from '../connector.ts'
import type { Data } from '../data/schema.ts'
import type { Fields } from '../data/values.ts'
import type { ConnectRecord } from '../record.ts'
import type { Transform } from '../transforms/transformation.ts'
import { chainOf } from './chain.ts'
import { type Converters, convertersOf, type SourceConfig, sourceConfig } from './connector-config.ts'
import type { OffsetStore, SourceOffset } from './offset-store.ts'
import { OffsetsToStore } from './offsets-to-store.ts'
import type { Task, TaskHost } from './task.ts'
import { TaskClients } from './task-clients.ts'
import { during, StageError, Tolerance } from './tolerance.ts'
import { MAY_EXIST, newTopicOf } from './topic-creation.ts'

/** The source waits if more records than this are not stored yet. */
const MAX_UNSTORED = 5000

type Sent = readonly [topic: string, record: ProducerRecord]

/** Resolves when the source has ended, or after `signal`. Rejects if the task has failed. */
export async function runSource(host: TaskHost, connector: SourceConnector, task: Task): Promise<void> {
  const clients = new TaskClients(host, task.props)
  const work = async (offsets: OffsetStore): Promise<void> => {
    const run = new SourceRun({ ...host, offsets }, task, clients)
    try {
      await run.read(connector)
    } finally {
      await run.close()
    }
  }
  await clients.using(() => host.offsets.using(host, task.props, work))
}

class SourceRun {
  readonly #host: TaskHost
  readonly #task: Task
  readonly #clients: TaskClients
  readonly #config: SourceConfig
  readonly #transform: Transform
  readonly #converters: Converters
  readonly #tolerance: Tolerance
  readonly #producer: Producer
  readonly #isExactlyOnce: boolean
  readonly #offsets: OffsetsToStore
  readonly #topics = new Set<string>()

  constructor(host: TaskHost, task: Task, clients: TaskClients) {
    const { kafka, worker } = host
    this.#host = host
    this.#task = task
    this.#clients = clients
    this.#config = readConfig(sourceConfig, task.props)
    this.#transform = chainOf(task.props, host.logger)
    this.#converters = convertersOf(task.props, worker, host.workerProps)
    this.#tolerance = new Tolerance(kafka, this.#config, task.reportRetry)
    this.#isExactlyOnce = worker['exactly.once.source.support'] === 'enabled'
    const transactionalId = `${worker['group.id']}-${task.connector}-${task.task}`
    this.#producer = clients.producer(this.#isExactlyOnce ? { transactionalId } : {})
    this.#offsets = new OffsetsToStore(kafka.engine.world.clock, worker['offset.flush.interval.ms'], (offsets) =>
      host.offsets.write(task.connector, offsets),
    )
  }

  async read(connector: SourceConnector): Promise<void> {
    const { signal, connector: name } = this.#task
    // From here on, the brokers refuse an earlier task that still runs somewhere. So nobody writes offsets that this
    // task has not read.
    if (this.#isExactlyOnce) await (await this.#producer.beginTransaction()).abort()
    await this.#host.offsets.catchUp()
    const failed = new AbortController()
    const chunks = connector.read({
      config: readConfig(connector.config, this.#task.props),
      props: this.#task.props,
      name,
      signal: AbortSignal.any([signal, failed.signal]),
      logger: this.#host.logger,
      reportRetry: this.#task.reportRetry,
      offsetOf: (source) => this.#host.offsets.offset(name, source),
      onStored: (listener) => this.#offsets.listeners.push(listener),
    })
    // A source may wait for its next record for a long time. A record that could not be stored must end the task now.
    this.#offsets.onFailure = () => failed.abort()
    for await (const chunk of chunks) {
      if (signal.aborted) return
      this.#offsets.throwError()
      await this.#send(Array.isArray(chunk) ? (chunk as readonly SourceProgress[]) : [chunk as SourceRecord])
    }
  }

  async close(): Promise<void> {
    const { clock } = this.#host.kafka.engine.world
    const limit = this.#host.worker['task.shutdown.graceful.timeout.ms']
    await settledWithin(clock, limit, this.#offsets.close())
    await this.#producer.close({ timeoutMs: limit })
    this.#offsets.throwError()
  }

  async #send(records: readonly (SourceRecord | SourceProgress)[]): Promise<void> {
    const sent: Sent[] = []
    for (const record of records) {
      if (!('topic' in record)) continue
      const one = await this.#tolerance.attempt(
        () => this.#converted(record),
        { source: record.source },
        this.#task.signal,
      )
      if (one !== null) sent.push(one)
    }
    for (const [topic] of sent) if (!this.#topics.has(topic)) await this.#prepareTopic(topic)
    // Only the last offset of a part counts.
    const lasts = records.filter(({ source }, at) => source !== records[at + 1]?.source)
    const offsets = lasts.map(({ source, offset }) => ({ partition: source, offset }))
    if (this.#isExactlyOnce) await this.#sendTogether(sent, offsets)
    else {
      const stored = Promise.all(sent.map((one) => this.#sendOne(one)))
      await this.#offsets.add(stored, offsets, records.length, MAX_UNSTORED)
    }
  }

  async #sendOne([topic, record]: Sent): Promise<void> {
    try {
      await this.#producer.send(topic, record)
    } catch (error) {
      this.#tolerance.drop(new StageError('KAFKA_PRODUCE', error as Error), { topic })
    }
  }

  /** The records and their offsets become visible together. */
  async #sendTogether(sent: readonly Sent[], offsets: readonly SourceOffset[]): Promise<void> {
    const last = new Map(offsets.map((one) => [JSON.stringify(one.partition), one]))
    const written = this.#host.offsets.records(this.#task.connector, [...last.values()])
    await this.#producer.transact(async (transaction) => {
      const all = sent.map(([topic, record]) => transaction.send(topic, record))
      const { topic } = this.#host.offsets
      all.push(...written.map(([key, value]) => transaction.send(topic, { key, value })))
      await Promise.all(all)
    })
    this.#offsets.stored([...last.values()])
  }

  /** null if a transformation has dropped the record. */
  async #converted(from: SourceRecord): Promise<Sent | null> {
    const record = await during('TRANSFORMATION', () => this.#transform(recordOf(from)))
    if (record === null) return null
    const { topic, partition, timestamp } = record
    const { key, value, header } = this.#converters
    const headers: Record<string, (Buffer | null)[]> = {}
    for (const one of record.headers) {
      const bytes = await during('HEADER_CONVERTER', () => header.toBytes(topic, one.data))
      ;(headers[one.key] ??= []).push(bytes)
    }
    return [
      topic,
      {
        key: await during('KEY_CONVERTER', () => key.toBytes(topic, record.key)),
        value: await during('VALUE_CONVERTER', () => value.toBytes(topic, record.value)),
        headers,
        ...(partition === null ? {} : { partition }),
        ...(timestamp === null ? {} : { timestamp }),
      },
    ]
  }

  /** Without the permission to create it, the topic must exist. */
  async #create(topic: string): Promise<void> {
    const wanted = newTopicOf(topic, this.#config['topic.creation.groups'], this.#task.props)
    const { topics } = this.#clients.admin()
    try {
      await topics.create(wanted)
    } catch (error) {
      if (!(error instanceof KafkaError) || !MAY_EXIST.has(error.code)) throw error
      const hasSettings = Object.keys(this.#task.props).some((name) => name.startsWith('topic.creation.default.'))
      // Otherwise the broker could create it with other settings.
      if (hasSettings && error.code !== 'TOPIC_ALREADY_EXISTS')
        await topics.describe(topic).catch(() => Promise.reject(error))
    }
  }

  async #prepareTopic(topic: string): Promise<void> {
    this.#topics.add(topic)
    const { kafka, statuses, worker } = this.#host
    if (worker['topic.creation.enable']) await this.#create(topic)
    if (!worker['topic.tracking.enable']) return
    await statuses.addTopic(this.#task.connector, this.#task.task, topic, kafka.engine.world.clock.now())
  }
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
