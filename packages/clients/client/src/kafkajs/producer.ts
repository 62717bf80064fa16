import { requireSync } from '../callbacks.ts'
import type { TopicPartition } from '../engine/call-leaders.ts'
import type { Engine } from '../engine/engine.ts'
import type { TopicInfo } from '../engine/metadata.ts'
import { KafkaError } from '../errors.ts'
import type { CompressionName } from '../producer/options.ts'
import type { RecordMetadata as EngineRecordMetadata } from '../producer/pending-send.ts'
import { Producer as EngineProducer } from '../producer/producer.ts'
import type { ProducerRecord as EngineRecord } from '../producer/record.ts'
import type { OffsetToCommit } from '../producer/transactions.ts'
import { Client } from './client.ts'
import { clusterViews } from './cluster-view.ts'
import type { CommitListeners } from './commit-listeners.ts'
import { reconnectError, wrapBrokerError } from './convert-error.ts'
import { KafkaJSError, KafkaJSNonRetriableError } from './errors.ts'
import { coerceFlag, coerceInteger } from './loose-values.ts'
import { loadTopics, partitionMetadata } from './metadata.ts'
import { Partitioners } from './partitioners.ts'
import { totalTimeMs } from './retry.ts'
import type { KafkaConfig, Logger } from './types/client.ts'
import type {
  Message,
  PartitionerArgs,
  Producer,
  ProducerBatch,
  ProducerConfig,
  ProducerEvents,
  RecordMetadata,
  TopicMessages,
  Transaction,
} from './types/producer.ts'

const EVENTS: ProducerEvents = {
  CONNECT: 'producer.connect',
  DISCONNECT: 'producer.disconnect',
  REQUEST: 'producer.network.request',
  REQUEST_TIMEOUT: 'producer.network.request_timeout',
  REQUEST_QUEUE_SIZE: 'producer.network.request_queue_size',
}

export function createProducer(
  config: KafkaConfig,
  logger: Logger,
  options: ProducerConfig,
  tracing: boolean,
  commitListeners: CommitListeners,
): Producer {
  const { retry, metadataMaxAge, maxInFlightRequests, idempotent = false } = options
  const client = new Client({
    config,
    logger,
    role: 'producer',
    events: EVENTS,
    retry,
    metadataMaxAge,
    maxInFlightRequests,
    tracing,
  })
  if (idempotent && client.retry.retries < 1) {
    throw new KafkaJSNonRetriableError('Idempotent producer must allow retries to protect against transient errors')
  }
  const pool = new ProducerPool(client, options, commitListeners)
  const producer: Producer = {
    events: EVENTS,
    on: (name, listener) => client.events.on(name, listener as (event: unknown) => void),
    logger: () => client.logger,
    isIdempotent: () => idempotent,
    connect: () => pool.connect(),
    disconnect: async () => {
      await pool.close()
      client.disconnect()
    },
    send: async (record) => await pool.send(toProducerBatch(record)),
    sendBatch: (batch) => pool.send(batch),
    transaction: async () => await pool.transaction(),
  }
  clusterViews.set(producer, client.cluster)
  return producer
}

function toProducerBatch({ topic, messages, ...options }: TopicMessages & ProducerBatch): ProducerBatch {
  return { ...options, topicMessages: [{ topic, messages }] }
}

/** A producer of this client, or a transaction. */
interface BatchSender {
  addPartitions?(partitions: readonly TopicPartition[]): Promise<void>
  sendBatch(
    topic: string,
    records: readonly EngineRecord[],
    options: { readonly compression: CompressionName },
  ): Promise<EngineRecordMetadata[]>
}

/**
 * In KafkaJS, each call can have its own `acks` and `timeout`. In this client, a producer has fixed values. So this
 * class creates a producer for each pair of values, and one for transactions.
 */
class ProducerPool {
  readonly #client: Client<ProducerEvents>
  readonly #options: ProducerConfig
  readonly #partitioner: (args: PartitionerArgs) => number
  readonly #commitListeners: CommitListeners
  #producers = new Map<string | number, EngineProducer>()
  /** Unlike in KafkaJS, a new producer connects on its first send. */
  #state: 'connected' | 'disconnecting' | 'disconnected' = 'connected'
  #transaction: { readonly isActive: boolean } | null = null

  constructor(client: Client<ProducerEvents>, options: ProducerConfig, commitListeners: CommitListeners) {
    this.#commitListeners = commitListeners
    this.#client = client
    this.#options = options
    this.#partitioner = (options.createPartitioner ?? Partitioners.DefaultPartitioner)()
  }

  async connect(): Promise<void> {
    await this.#client.connect(() => (this.#state = 'connected'))
  }

  async send(batch: ProducerBatch): Promise<RecordMetadata[]> {
    const acks = coerceInteger('acks', batch.acks) ?? -1
    const timeout = coerceInteger('timeout', batch.timeout)
    const idempotent = coerceFlag(this.#options.idempotent, false)
    checkBatch(batch, idempotent)
    this.#checkConnected()
    try {
      const { engine } = this.#client
      const producer = this.#producer(engine, timeout === undefined ? acks : `${acks}/${timeout}`, () => ({
        acks: acks === -1 ? 'all' : (acks as 0 | 1),
        idempotent,
        ...(timeout ? { deliveryTimeoutMs: this.#deliveryTimeoutMs(timeout) } : {}),
      }))
      return await this.#sendTo(engine, batch, producer)
    } catch (error) {
      throw reconnectError(this.#client.convertError(error))
    }
  }

  #checkConnected(): void {
    if (this.#state === 'disconnected') throw new KafkaJSError('The producer is disconnected')
    if (this.#state === 'disconnecting') {
      const message = "The producer is disconnecting; therefore, it can't safely accept messages anymore"
      throw new KafkaJSNonRetriableError(message)
    }
  }

  async transaction(): Promise<Transaction> {
    const { transactionalId } = this.#options
    const transactionTimeout = coerceInteger('transactionTimeout', this.#options.transactionTimeout)
    if (!transactionalId) {
      throw new KafkaJSNonRetriableError('Must provide transactional id for transactional producer')
    }
    if (this.#transaction?.isActive === true) {
      throw new KafkaJSNonRetriableError(
        'There is already an ongoing transaction for this producer. Please end the transaction before beginning another.',
      )
    }
    const limit = transactionTimeout === undefined ? {} : { transactionTimeoutMs: transactionTimeout }
    return await this.#client.run(async (engine) => {
      const producer = this.#producer(engine, 'transaction', () => ({ transactionalId, ...limit }))
      const inner = await producer.beginTransaction()
      this.#transaction = inner
      const sentOffsets: { groupId: string; offsets: OffsetToCommit[] }[] = []
      // A send that waits for metadata has not reached `inner` yet, so its commit would not wait for it.
      const pendingSends = new Set<Promise<unknown>>()
      const guarded = async <T>(work: () => Promise<T>): Promise<T> => {
        if (!inner.isActive) throw new KafkaJSNonRetriableError('Cannot continue to use transaction once ended')
        try {
          return await work()
        } catch (error) {
          throw reconnectError(this.#client.convertError(error))
        }
      }
      const send = (create: () => ProducerBatch): Promise<RecordMetadata[]> =>
        guarded(async () => {
          const batch = create()
          checkBatch(batch, true)
          this.#checkConnected()
          const sending = this.#sendTo(engine, batch, inner)
          pendingSends.add(sending)
          return await sending.finally(() => pendingSends.delete(sending))
        })
      return {
        send: (record) => send(() => toProducerBatch(record)),
        sendBatch: (batch) => send(() => batch),
        sendOffsets: ({ consumerGroupId, topics }) =>
          guarded(async () => {
            const offsets = topics.flatMap(({ topic, partitions }) =>
              partitions.map(({ partition, offset }) => ({
                topic,
                partition: Number(partition),
                offset: BigInt(offset),
              })),
            )
            sentOffsets.push({ groupId: consumerGroupId, offsets })
            await inner.sendOffsets({ groupId: consumerGroupId }, offsets)
          }),
        commit: () =>
          guarded(async () => {
            await Promise.all(pendingSends)
            await inner.commit().catch(throwCommitError)
            for (const { groupId, offsets } of sentOffsets) {
              for (const listener of this.#commitListeners) listener(groupId, offsets)
            }
          }),
        abort: () => guarded(() => inner.abort()),
        isActive: () => inner.isActive,
      }
    })
  }

  /** Closes the producers. Resolves when all messages are stored or have failed. */
  async close(): Promise<void> {
    const producers = [...this.#producers.values()]
    this.#producers = new Map()
    this.#state = 'disconnecting'
    try {
      // If another producer has taken over a transaction, it cannot be aborted here. That is no error for the
      // application.
      const closed = await Promise.allSettled(producers.map((producer) => producer.close()))
      for (const result of closed) {
        if (result.status === 'rejected') {
          this.#client.logger.warn(`Error while disconnecting: ${String(result.reason)}`)
        }
      }
    } finally {
      if (this.#state === 'disconnecting') this.#state = 'disconnected'
    }
  }

  #producer(
    engine: Engine,
    name: string | number,
    options: () => ConstructorParameters<typeof EngineProducer>[1],
  ): EngineProducer {
    let producer = this.#producers.get(name)
    if (producer === undefined) {
      const allowAutoTopicCreation = coerceFlag(this.#options.allowAutoTopicCreation, true)
      const deliveryTimeoutMs = this.#deliveryTimeoutMs(this.#client.requestTimeoutMs)
      producer = new EngineProducer(engine, {
        allowAutoTopicCreation,
        deliveryTimeoutMs,
        atomicSends: true,
        ...options(),
      })
      this.#producers.set(name, producer)
    }
    return producer
  }

  /** Long enough for every attempt to time out, so that `retry` decides when a send fails. */
  #deliveryTimeoutMs(attemptTimeoutMs: number): number {
    const { retry } = this.#client
    return totalTimeMs(retry, (Math.max(0, retry.retries) + 1) * attemptTimeoutMs)
  }

  async #sendTo(engine: Engine, batch: ProducerBatch, target: BatchSender): Promise<RecordMetadata[]> {
    const { topicMessages = [], compression } = batch
    const acks = coerceInteger('acks', batch.acks)
    const codec = { compression: CODECS[coerceInteger('compression', compression) ?? 0]! }
    const messagesByTopic = new Map<string, readonly Message[]>()
    for (const { topic, messages } of topicMessages) {
      messagesByTopic.set(topic, messagesByTopic.get(topic)?.concat(messages) ?? messages)
    }
    // Nothing is sent until all topics and partitions are known to exist.
    const prepared: { topic: string; records: EngineRecord[] }[] = []
    const names = [...messagesByTopic.keys()]
    const cached = names.map((name) => engine.metadata.topic(name))
    for (const info of cached.every((entry) => entry !== null) ? cached : await this.#fetchTopics(engine, names)) {
      const records = this.#records(info, messagesByTopic.get(info.name)!)
      const highest = records.reduce((max, { partition }) => Math.max(max, partition!), 0)
      if (highest >= info.partitions.length) await requirePartition(engine, info.name, highest)
      prepared.push({ topic: info.name, records })
    }
    if (target.addPartitions !== undefined) await target.addPartitions(prepared.flatMap(distinctPartitions))
    const settled = await Promise.allSettled(
      prepared.map(({ topic, records }) => target.sendBatch(topic, records, codec)),
    )
    const failed = settled.find((result) => result.status === 'rejected')
    if (failed !== undefined) throw failed.reason
    const stored = settled.flatMap((result) => (result.status === 'fulfilled' ? result.value : []))
    return acks === 0 ? [] : metadataByPartition(stored)
  }

  async #fetchTopics(engine: Engine, names: readonly string[]): Promise<TopicInfo[]> {
    try {
      return await loadTopics(engine, names, coerceFlag(this.#options.allowAutoTopicCreation, true))
    } catch (error) {
      throw wrapBrokerError(this.#client.convertError(error))
    }
  }

  #records({ name, partitions }: TopicInfo, messages: readonly Message[]): EngineRecord[] {
    const metadata = partitionMetadata(partitions)
    return messages.map((message) => {
      const { key = null, value, headers, timestamp } = message
      const partition = partitionOf(
        name,
        requireSync('partitioner', this.#partitioner({ topic: name, partitionMetadata: metadata, message })),
      )
      const record: { -readonly [Name in keyof EngineRecord]: EngineRecord[Name] } = {
        key: checkBytes(key),
        value: checkBytes(value),
        partition,
      }
      if (headers) record.headers = headersOf(headers)
      if (timestamp) record.timestamp = Number(timestamp)
      return record
    })
  }
}

const CODECS: readonly CompressionName[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd']

function distinctPartitions({ topic, records }: { topic: string; records: EngineRecord[] }): TopicPartition[] {
  return Array.from(new Set(records.map(({ partition }) => partition!)), (partition) => ({ topic, partition }))
}

/** The partition may have been added since the metadata was cached. */
async function requirePartition(engine: Engine, topic: string, partition: number): Promise<void> {
  const [info] = await engine.currentTopics([topic])
  if (partition >= info!.partitions.length) {
    throw new KafkaJSNonRetriableError(`Topic "${topic}" has no partition ${partition}`)
  }
}

function throwCommitError(error: unknown): never {
  if (!(error instanceof KafkaError) || error.code !== 'TRANSACTION_ABORTABLE') throw error
  const message = 'Cannot commit the transaction, because one of its operations failed. Abort it, and try again'
  throw new KafkaJSNonRetriableError(message, { cause: error })
}

/** `Number` alone would send every message to partition 0 for results such as null. */
function partitionOf(topic: string, chosen: unknown): number {
  const partition = chosen === null || chosen === '' || typeof chosen === 'boolean' ? NaN : Number(chosen)
  if (Number.isInteger(partition)) return partition
  throw new KafkaJSNonRetriableError(`Invalid partition [${String(chosen)}] for topic "${topic}", expected an integer`)
}

/** Throws KafkaJS's TypeError for values such as numbers, before any topic of the call is sent. */
function checkBytes<T extends Buffer | string | null>(value: T): T {
  if (value !== null && typeof value !== 'string') Buffer.byteLength(value)
  return value
}

function headersOf(headers: NonNullable<Message['headers']>): NonNullable<EngineRecord['headers']> {
  return Object.fromEntries(
    Object.entries(headers).map(([name, value]) => [
      name,
      Array.isArray(value) ? value.map(checkBytes) : checkBytes(value ?? null),
    ]),
  )
}

/** Checks messages before they are sent, because JavaScript programs have no types. */
function checkBatch({ topicMessages = [], acks }: ProducerBatch, idempotent: boolean): void {
  if (topicMessages.some(({ topic }) => !topic)) throw new KafkaJSNonRetriableError('Invalid topic')
  if (idempotent && (coerceInteger('acks', acks) ?? -1) !== -1) {
    throw new KafkaJSNonRetriableError(
      "Not requiring ack for all messages invalidates the idempotent producer's EoS guarantees",
    )
  }
  for (const { topic, messages } of topicMessages) {
    if (!messages) {
      throw new KafkaJSNonRetriableError(`Invalid messages array [${String(messages)}] for topic "${topic}"`)
    }
    const bad = messages.find(({ value }) => value === undefined)
    if (bad === undefined) continue
    const message = `Invalid message without value for topic "${topic}": ${JSON.stringify(bad)}`
    throw new KafkaJSNonRetriableError(message)
  }
}

/** Returns one result for each partition, with the offset of its first record. */
function metadataByPartition(stored: readonly EngineRecordMetadata[]): RecordMetadata[] {
  const results: RecordMetadata[] = []
  const seen = new Map<string, Set<number>>()
  for (const { topic, partition, offset, appendTimeMs, logStartOffset } of stored) {
    let partitions = seen.get(topic)
    if (partitions === undefined) seen.set(topic, (partitions = new Set()))
    if (partitions.has(partition)) continue
    partitions.add(partition)
    results.push({
      topicName: topic,
      partition,
      errorCode: 0,
      baseOffset: String(offset ?? -1),
      logAppendTime: String(appendTimeMs ?? -1),
      logStartOffset: String(logStartOffset ?? -1),
    })
  }
  return results
}
