import { type EncryptionObserver, option, settledWithin, untilAborted } from '@ottla/base'
import { checkOptions } from '../check-options.ts'
import { abortedError } from '../engine/deadline.ts'
import type { Engine } from '../engine/engine.ts'
import { KafkaError, kafkaJsUsageError, toError } from '../errors.ts'
import type { ProducerMetrics } from '../metrics.ts'
import type { Encoded, Topic, TypedTopic } from '../topic.ts'
import { Spans } from '../tracing/spans.ts'
import { Accumulator } from './accumulator.ts'
import { encodeRecords } from './encode.ts'
import type { ProducerOptions, ProducerSettings } from './options.ts'
import { PendingSend, type RecordMetadata } from './pending-send.ts'
import { type ProducerRecord, type RecordOptions, SEND_OPTIONS, type SendOptions } from './record.ts'
import { Sender } from './sender.ts'
import { requireCodec, resolveSettings } from './settings.ts'
import { type QueuedRecord, type QueuedSend, TopicQueue } from './topic-queue.ts'
import { Transaction } from './transaction.ts'

/**
 * Sends records. You do not have to wait for one call before the next. The records of a partition are stored in the
 * order of the calls. After a call has resolved, its record is stored exactly once, even if brokers failed meanwhile.
 *
 *     const producer = kafka.producer()
 *     await producer.send('orders', { key: 'a', value: 'hello' })
 */
export class Producer {
  readonly #engine: Engine
  readonly #settings: ProducerSettings
  readonly #sender: Sender
  readonly #accumulator: Accumulator
  readonly #topics = new Map<string, TopicQueue>()
  readonly #spans: Spans
  readonly #tracesOnlyAdopted: boolean
  #transaction: Transaction | null = null
  #closed = false
  #closing: Promise<void> | null = null

  /** @internal */
  constructor(engine: Engine, options: ProducerOptions = {}) {
    this.#engine = engine
    this.#settings = resolveSettings(options)
    this.#spans = new Spans(engine, undefined, options.traced !== 'none')
    this.#tracesOnlyAdopted = options.traced === 'adopted'
    this.#sender = new Sender(engine, this.#settings)
    this.#accumulator = new Accumulator(engine.world.clock, this.#settings, this.#sender)
  }

  /**
   * Begins a transaction. Consumers with `read_committed` see either all its records or none. It needs
   * `transactionalId`. There can be only one transaction at a time. Rejects with a KafkaError INVALID_ARGUMENT
   * otherwise, or with TRANSACTIONAL_ID_AUTHORIZATION_FAILED (KIP-98).
   */
  async beginTransaction(): Promise<Transaction> {
    const { transactions } = this.#sender
    if (transactions === null) throw invalidArgument('set `transactionalId` to use transactions.')
    if (this.#transaction?.isActive === true) {
      throw invalidArgument(
        'cannot begin a transaction: the previous transaction is still open. Commit or abort it first.',
      )
    }
    const transaction = new Transaction(transactions, {
      add: (topic, records, sendOptions) => this.#add(topic, records, sendOptions),
      flush: () => this.flush(),
      discard: (error) => this.#discard(error),
    })
    const previous = this.#transaction
    this.#transaction = transaction
    try {
      // An abort in progress would also discard the records of this transaction. `begin` repeats one that fails.
      await previous?.aborting?.catch(() => {})
      await transactions.begin()
    } catch (error) {
      transaction.isActive = false
      throw error
    }
    return transaction
  }

  /**
   * Runs `work` in a transaction. Commits when `work` resolves. If it rejects, aborts and throws the same error. It
   * also has the errors of `beginTransaction` and `Transaction.commit`. If the coordinator stays unreachable after
   * the commit was sent, the transaction may still have been committed.
   *
   * @example
   * const producer = kafka.producer({ transactionalId: 'transfers-1' })
   * await producer.transact(async (transaction) => {
   *   await transaction.send('debits', { key: 'alice', value: '100' })
   *   await transaction.send('credits', { key: 'bob', value: '100' })
   * })
   */
  async transact<T>(work: (transaction: Transaction) => Promise<T>): Promise<T> {
    const transaction = await this.beginTransaction()
    try {
      const result = await work(transaction)
      await transaction.commitOrAbort()
      return result
    } catch (error) {
      // Ignore errors of `abort`, because the first error is more useful.
      if (transaction.isActive) await transaction.abort().catch(() => {})
      throw error
    }
  }

  /**
   * Sends a record. Resolves to its partition and offset when the replicas of `acks` have stored it. Retriable errors
   * are retried until `deliveryTimeoutMs` after the call.
   *
   * Rejects with the error of a serde, or with a KafkaError. Its `code` is often one of these:
   * - MESSAGE_TOO_LARGE, INVALID_RECORD: the broker rejects this record.
   * - UNKNOWN_TOPIC_OR_PARTITION, TOPIC_AUTHORIZATION_FAILED: the topic is missing, or the user may not write to it.
   * - REQUEST_TIMED_OUT: the time has run out, and `cause` has the last error. The record may be stored.
   * - NETWORK_EXCEPTION: no broker can be reached.
   * - CLOSED, ABORTED, INVALID_ARGUMENT: see `ClientErrorName`.
   *
   * @example
   * const { partition, offset } = await producer.send('orders', { key: 'order-1', value: 'created' })
   */
  async send<K = Encoded, V = Encoded, KeyInput = K, ValueInput = V>(
    topic: string | Topic<K, V> | TypedTopic<K, V, KeyInput, ValueInput>,
    record: ProducerRecord<NoInfer<KeyInput>, NoInfer<ValueInput>>,
    options: SendOptions = {},
  ): Promise<RecordMetadata> {
    return (await this.#addNonTransactional<unknown, unknown>(topic, [record], options))[0]!
  }

  /**
   * Sends many records. Resolves to the partition and offset of each one. Rejects if a record has failed, but only when
   * all are settled. The other records may be stored then. The errors are those of `send`.
   *
   * @example
   * await producer.sendBatch('orders', [
   *   { key: 'order-1', value: 'paid' },
   *   { key: 'order-2', value: 'created' },
   * ])
   */
  async sendBatch<K = Encoded, V = Encoded, KeyInput = K, ValueInput = V>(
    topic: string | Topic<K, V> | TypedTopic<K, V, KeyInput, ValueInput>,
    records: readonly ProducerRecord<NoInfer<KeyInput>, NoInfer<ValueInput>>[],
    options: SendOptions = {},
  ): Promise<RecordMetadata[]> {
    return await this.#addNonTransactional<unknown, unknown>(topic, records, options)
  }

  /**
   * Like `sendBatch`, but resolves to the result or the error of each record, and never rejects.
   *
   * @internal
   */
  sendEach(topic: string, records: readonly ProducerRecord[]): Promise<(RecordMetadata | Error)[]> {
    const { length } = records
    // An async function would keep the records alive until they are acknowledged.
    return Promise.try(this.#addNonTransactional.bind(this), topic, records, {}, true).catch((error: unknown) =>
      Array.from({ length }, () => toError(error)),
    )
  }

  /**
   * Sends all waiting records now. Resolves when all earlier records are stored or have failed. It does not reject:
   * each `send` reports its own error.
   */
  async flush(): Promise<void> {
    this.#sender.flushing++
    this.#sender.wakeAll()
    try {
      await Promise.allSettled([...this.#topics.values()].flatMap((topic) => topic.waitingSends))
      await this.#accumulator.drained()
    } finally {
      this.#sender.flushing--
    }
  }

  /** Returns the current metrics, under the names of Kafka's Java producer. */
  metrics(): ProducerMetrics {
    const { recordCounts, responseTimes, requestsInFlight } = this.#sender
    const { avgMs, maxMs, throttleMaxMs } = responseTimes.recent()
    return {
      'record-send-total': recordCounts.sent,
      'record-retry-total': recordCounts.retried,
      'record-error-total': recordCounts.failed,
      'requests-in-flight': requestsInFlight,
      'request-latency-avg': avgMs,
      'request-latency-max': maxMs,
      'produce-throttle-time-max': throttleMaxMs,
      'buffer-total-bytes': this.#settings.bufferBytes,
      'buffer-available-bytes': this.#accumulator.availableBytes,
    }
  }

  /**
   * Sends all waiting records, aborts an open transaction, and accepts no more. After `timeoutMs` (default 30 s), it
   * logs a warning, and unacknowledged records fail with CLOSED. Those that were in flight may still be stored. Does
   * not close the connections, because they belong to the `Kafka` object.
   */
  async close(options: { readonly timeoutMs?: number } = {}): Promise<void> {
    checkOptions('`close`', options, { timeoutMs: option.number })
    const { timeoutMs = DEFAULT_CLOSE_TIMEOUT_MS } = options
    if (this.#closing !== null) {
      // `Kafka.close` must not close the connections while an earlier call is still flushing.
      return await settledWithin(this.#engine.world.clock, timeoutMs, this.#closing)
    }
    this.#closed = true
    this.#closing = this.#close(timeoutMs)
    await this.#closing
  }

  async #close(timeoutMs: number): Promise<void> {
    const timeout = new KafkaError('CLOSED', 'the producer was closed before the record was acknowledged')
    try {
      await this.#engine.deadline(timeoutMs).within(this.#finish(), () => timeout)
    } catch (error) {
      if (error !== timeout) throw error
      for (const topic of this.#topics.values()) topic.fail(timeout)
      this.#sender.abandon(timeout)
      const message = 'a producer was closed with unacknowledged records or an open transaction'
      this.#engine.world.logger.log('warn', message, { timeoutMs })
    } finally {
      this.#sender.close()
    }
  }

  async #finish(): Promise<void> {
    try {
      if (this.#transaction !== null) await this.#transaction.close()
    } finally {
      await this.flush()
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  async #discard(error: Error): Promise<boolean> {
    const { busy } = this.#accumulator
    this.#sender.discarding = error
    for (const topic of this.#topics.values()) topic.fail(error)
    this.#sender.wakeAll()
    await this.#accumulator.drained()
    this.#sender.discarding = null
    return busy
  }

  #addNonTransactional<K, V>(
    topic: string | Topic<K, V>,
    records: readonly ProducerRecord<K, V>[],
    options: SendOptions,
    reportsEach?: boolean,
  ): Promise<RecordMetadata[]> {
    const { signal } = options
    if (this.#sender.transactions !== null) {
      return Promise.reject(
        invalidArgument('this producer has a `transactionalId`: records must be sent within a transaction.'),
      )
    }
    if (signal?.aborted === true) return Promise.reject(abortedError(signal))
    const added = this.#add(topic, records, options, reportsEach)
    return signal === undefined ? added : untilAborted(added, signal, abortedError)
  }

  #add<K, V>(
    topic: string | Topic<K, V>,
    records: readonly ProducerRecord<K, V>[],
    options?: RecordOptions,
    reportsEach?: boolean,
  ): Promise<RecordMetadata[]> {
    if (typeof topic === 'object' && ('topic' in topic || 'topicMessages' in topic)) {
      const advice = 'Use `send(topic, { key, value })` or `sendBatch(topic, records)`'
      return Promise.reject(kafkaJsUsageError('send({ topic, messages })', advice))
    }
    // This runs for each `send`, so only an unknown name pays for the full check.
    for (const name in options) {
      if (!(name in SEND_OPTIONS)) checkOptions('`send`', options, SEND_OPTIONS)
    }
    if (!this.#spans.isActive) return this.#enqueue(topic, records, options, reportsEach)
    const name = typeof topic === 'string' ? topic : topic.name
    return this.#spans.send(name, records, this.#tracesOnlyAdopted, (traced, encryption) =>
      this.#enqueue(topic, traced, options, reportsEach, encryption),
    )
  }

  #enqueue<K, V>(
    topic: string | Topic<K, V>,
    records: readonly ProducerRecord<K, V>[],
    { compression }: RecordOptions = {},
    reportsEach?: boolean,
    encryption?: EncryptionObserver,
  ): Promise<RecordMetadata[]> {
    if (this.#closed || this.#engine.closed) {
      return Promise.reject(new KafkaError('CLOSED', 'cannot send the record: this producer was closed'))
    }
    if (records.length === 0) return Promise.resolve([])
    const name = typeof topic === 'string' ? topic : topic.name
    let queue = this.#topics.get(name)
    if (queue === undefined) {
      queue = new TopicQueue(name, this.#engine, this.#settings, this.#accumulator)
      this.#topics.set(name, queue)
    }
    const codec = compression === undefined ? this.#settings.codec : requireCodec(compression)
    const pendingSend = new PendingSend(
      records.length,
      codec,
      this.#engine.world.clock.monotonic(),
      this.#sender.recordCounts,
      this.#settings.atomicSends,
      reportsEach,
    )
    const encoded = encodeRecords(this.#engine, topic, records, encryption)
    if (Array.isArray(encoded)) queue.add({ records: encoded, pendingSend })
    else this.#addWhenSerialized(queue, encoded as Promise<QueuedRecord[]>, pendingSend)
    return pendingSend.promise
  }

  /**
   * Adds records whose serializer is asynchronous, for example because it uses a schema registry. Their order is
   * preserved.
   */
  #addWhenSerialized(queue: TopicQueue, encoded: Promise<QueuedRecord[]>, pendingSend: PendingSend): void {
    const pending: QueuedSend = { records: null, pendingSend }
    queue.add(pending)
    encoded.then(
      (records) => {
        pending.records = records
        queue.pump()
      },
      (error: unknown) => queue.withdraw(pending, toError(error)),
    )
  }
}

function invalidArgument(message: string): KafkaError {
  return new KafkaError('INVALID_ARGUMENT', message)
}

const DEFAULT_CLOSE_TIMEOUT_MS = 30_000
