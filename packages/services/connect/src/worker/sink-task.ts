/** Runs a sink task: consumes, converts and transforms records, passes them to the connector, and commits offsets. */

import { backoffMs, Mutex, sleep, type Uuid } from '@ottla/base'
import { Pattern } from '@ottla/base/pattern'
import {
  type Consumer,
  type ConsumerRecord,
  type Kafka,
  KafkaError,
  type RecordBatch,
  type TopicPartition,
} from '@ottla/client'
import { sampleTopic } from '@ottla/client/internal'
import type { LogIdentity } from '@ottla/client/log-position'
import { type ConfigDef, type Props, readConfig } from '../config/read.ts'
import type { CopyTarget, SinkConnector, SinkContext, SinkRecord, SinkTask, TopicOffset } from '../connector.ts'
import type { Data } from '../data/schema.ts'
import { ConfigError, RetriableError, UnusableTargetError } from '../errors.ts'
import { digestOf, fingerprintAt } from '../fingerprint.ts'
import type { ConnectRecord } from '../record.ts'
import type { Transform } from '../transforms/transformation.ts'
import { createChain } from './chain.ts'
import {
  type Converters,
  createConverters,
  type SinkConfig,
  sinkConfig,
  validateSinkTopics,
} from './connector-config.ts'
import { readClaim } from './copy-claim.ts'
import { CopyResync, type OpenTarget, ResyncNeeded, writerOf } from './copy-resync.ts'
import { DeadLetterQueue, sendRuleDeadLetters } from './dead-letters.ts'
import { InternalSinkRecord } from './internal-sink-record.ts'
import { SinkPositions } from './sink-positions.ts'
import { type CopiedRow, type Delivery, TableCopy } from './table-copy.ts'
import type { Task, TaskHost } from './task.ts'
import { TaskClients } from './task-clients.ts'
import { ErrorTolerance, runStage, Secrets, StageError } from './tolerance.ts'

const INITIAL_BACKOFF_MS = 100
const MAX_BACKOFF_MS = 10_000
const PROMPT_COMMIT_INTERVAL_MS = 1000
const RESYNC_CHECK_INTERVAL_MS = 3000

/** null if a transformation dropped the record. A promise if a converter is asynchronous, or if a stage failed. */
type ConvertedRecord = SinkRecord | null | Promise<SinkRecord | null>

/** Resolves when `signal` aborts. Rejects if the task has failed. */
export async function runSink(host: TaskHost, connector: SinkConnector, task: Task): Promise<void> {
  const clients = new TaskClients(host, task.props)
  await clients.using(async () => {
    while (!task.signal.aborted) {
      const run = new WorkerSinkTask(host, task, clients, connector.defaults)
      try {
        return await run.read(connector)
      } catch (error) {
        if (!(error instanceof ResyncNeeded)) throw error
      } finally {
        await run.close()
      }
    }
  })
}

class WorkerSinkTask {
  readonly #host: TaskHost
  readonly #task: Task
  readonly #config: SinkConfig
  readonly #transform: Transform
  readonly #converters: Converters
  readonly #tolerance: ErrorTolerance
  readonly #secrets: Secrets
  /** The topics that this task has read. */
  readonly #topics = new Set<string>()
  readonly #deadLetters: DeadLetterQueue | null
  readonly #kafka: Kafka
  readonly #consumer: Consumer
  readonly #groupId: string
  /** Set before the task consumes, if it copies a table. */
  #copy: TableCopy | null = null
  readonly #maxRecords: number
  #sink: SinkTask | null = null
  /** The batch that the connector is writing. */
  #batch: RecordBatch | null = null
  readonly #positions = new SinkPositions()
  #committedAt: number
  /** Serializes calls to the connector. */
  readonly #mutex = new Mutex()

  constructor(host: TaskHost, task: Task, clients: TaskClients, defaults: Props = {}) {
    const { worker, workerProps } = host
    this.#host = host
    this.#task = task
    this.#config = readConfig(sinkConfig, task.props)
    this.#transform = createChain(task.props, host.logger)
    this.#converters = createConverters({ ...defaults, ...task.props }, worker, workerProps)
    sendRuleDeadLetters(this.#converters, clients)
    for (const converter of [this.#converters.key, this.#converters.value]) {
      if ('sampleTopic' in converter) {
        converter.sampleTopic = (topic) => sampleTopic(clients.kafka('consumer').engine, topic)
      }
    }
    this.#secrets = new Secrets(this.#converters)
    this.#tolerance = new ErrorTolerance(host, this.#config, task.reportRetry)
    this.#deadLetters = DeadLetterQueue.of(clients, this.#config, task.task, {
      ...this.#converters.classes,
      TASK_PUT: task.props['task.class'] ?? this.#config['connector.class'],
    })
    this.#maxRecords = clients.maxPollRecords
    this.#committedAt = host.clock.monotonic()
    this.#kafka = clients.kafka('consumer')
    this.#groupId = clients.consumerOptions.groupId
    this.#consumer = this.#kafka.consumer<never>({
      ...clients.consumerOptions,
      topics: topicsOf(this.#config, task.props) as never[],
      ...(this.#config['ottla.table.copy'] && { allowAutoTopicCreation: false }),
      autoCommit: false,
      signal: task.signal,
      onPartitionsRevoked: async (partitions) => {
        await this.#commitBeforeRevoke(partitions)
        await this.#mutex.runExclusive(() => this.#forget(partitions))
      },
      // Another task resumes from the last committed offsets.
      onPartitionsLost: (partitions) => this.#mutex.runExclusive(() => this.#forget(partitions)),
    })
  }

  async read(connector: SinkConnector): Promise<void> {
    const { signal } = this.#task
    const resync = this.#config['ottla.table.copy'] ? await this.#prepareCopy(connector) : null
    const context = this.#contextFor(connector)
    await this.#withRetries(async () => {
      this.#sink = await connector.open(context)
    })
    const ended = new AbortController()
    let failure: unknown = null
    const running = AbortSignal.any([signal, ended.signal])
    const background = [
      this.#commitWhileIdle(running),
      this.#commitPromptly(running),
      this.#watch(resync, running),
    ].map((job) =>
      job.catch((error: unknown) => {
        failure = error
        this.#consumer.stop()
      }),
    )
    try {
      await this.#consumer.run({ eachBatch: (batch) => this.#mutex.runExclusive(() => this.#process(batch)) })
    } finally {
      ended.abort()
      await Promise.all(background)
    }
    if (failure !== null) throw failure as Error
    await this.#commit()
  }

  async close(): Promise<void> {
    await this.#consumer.close()
    await this.#sink?.close?.()
    await this.#deadLetters?.close()
  }

  async #prepareCopy(connector: SinkConnector): Promise<CopyResync> {
    const { connector: name, signal } = this.#task
    const common = { kafka: this.#kafka, groupId: this.#groupId }
    const resync = new CopyResync(this.#host, this.#task, this.#config, {
      ...common,
      openTarget: () => this.#openTarget(connector),
      convert: (record, topicId) => {
        this.#topics.add(record.topic)
        const { clusterId } = this.#kafka.engine.metadata
        const log = { clusterId, topicId: topicId as Uuid, partition: record.partition }
        return this.#convertWithRetries(record, log, this.#convert(record, log))
      },
    })
    await this.#withRetries(async () => {
      const { topicId, ownsTarget } = await resync.prepare().catch((error: unknown) => {
        if (error instanceof KafkaError && !error.retriable) throw error
        return retryKafkaError(error)
      })
      this.#copy = new TableCopy(this.#config, {
        ...common,
        connector: name,
        topicId,
        ownsTarget,
        clock: this.#host.clock,
        logger: this.#host.logger,
        signal,
        rowOf: (record, log) => this.#rowOf(record, log),
        touch: () => this.#batch?.touch(),
        requestResync: (cause) => resync.request(cause),
      })
    })
    return resync
  }

  /** Opens a sink that writes nothing, to learn its target from its check. */
  async #openTarget(connector: SinkConnector): Promise<OpenTarget> {
    let found: OpenTarget['found'] = null
    const checkTarget = async (target: CopyTarget): Promise<void> => {
      const state = await target.inspect()
      found = { target, state, claim: await readClaim(target) }
    }
    await using closing = new AsyncDisposableStack()
    const sink = await connector.open({ ...this.#contextFor(connector), checkTarget })
    closing.defer(async () => await sink.close?.())
    await sink.checkCopy?.(this.#config.topics[0]!)
    return Object.assign(closing.move(), { found })
  }

  async #watch(resync: CopyResync | null, signal: AbortSignal): Promise<void> {
    while (resync !== null && !signal.aborted) {
      await resync.check()
      await sleep(this.#host.clock, RESYNC_CHECK_INTERVAL_MS, signal)
    }
  }

  #contextFor(connector: SinkConnector): SinkContext<ConfigDef> {
    const { signal, props, task } = this.#task
    const cluster = digestOf([this.#host.kafka.engine.metadata.clusterId]).slice(0, 6)
    return {
      instanceId: `${this.#task.connector}-${task}-${cluster}`,
      config: readConfig(connector.config, props),
      props,
      name: this.#task.connector,
      signal,
      logger: this.#host.logger,
      reportRetry: (reason) => this.#reportSinkRetry(reason),
      reject: (record, error) =>
        this.#reject(record, new StageError('TASK_PUT', this.#copy?.withRemedy(error) ?? error)),
      touch: () => this.#batch?.touch(),
      hasSecrets: () => this.#secrets.exist,
      fingerprintAt: (position) => fingerprintAt(this.#kafka, position, signal).catch(retryKafkaError),
      throwIfStale: () => this.#throwIfStale(),
      confirmOwnership: () => this.#confirmOwnership().catch(retryKafkaError),
      ...(this.#copy !== null && {
        copyName: writerOf(this.#config),
        checkTarget: (target: CopyTarget) => this.#copy!.checkTarget(target).catch(retryKafkaError),
      }),
    }
  }

  /** A record that cannot be converted now may have been written earlier, so it counts as a row. */
  async #rowOf(original: ConsumerRecord, log: LogIdentity): Promise<CopiedRow | null> {
    try {
      const record = await this.#convert(original, log)
      return record?.value === null ? null : record
    } catch (error) {
      if (!(error instanceof StageError)) throw error
      return { valueSchema: null }
    }
  }

  #throwIfStale(): void {
    const { topic, partition, isStale } = this.#batch!
    if (isStale) throw new RetriableError(`${topic}-${partition} is being reassigned`)
  }

  /** The coordinator rejects the commit of a member that it has replaced. */
  async #confirmOwnership(): Promise<void> {
    this.#throwIfStale()
    const { topic, partition, records } = this.#batch!
    await this.#consumer.commit([this.#withReceipt({ topic, partition, offset: records[0]!.offset })])
  }

  #withReceipt(offset: TopicOffset): TopicOffset & { readonly metadata?: string } {
    return this.#copy === null ? offset : { ...offset, metadata: this.#copy.receiptOf(offset.partition) }
  }

  #forget(partitions: readonly TopicPartition[]): void {
    for (const partition of partitions) this.#positions.forget(partition)
    this.#copy?.forgetOffsets()
    this.#sink?.onPartitionsRevoked?.(partitions)
  }

  async #finishLog({ topic, partition }: TopicPartition): Promise<void> {
    const sink = this.#sink!
    await (sink.onLogChanged === undefined ? sink.flush?.() : sink.onLogChanged({ topic, partition }))
    this.#forget([{ topic, partition }])
  }

  /** Returns false if the batch was abandoned. */
  async #deliver(batch: RecordBatch): Promise<boolean> {
    this.#copy?.checkTopicId(batch.log.topicId)
    if (!this.#positions.isContinuedBy(batch) && !(await this.#withRetries(() => this.#finishLog(batch)))) return false
    this.#positions.markDelivered(batch)
    let deliveries: Delivery[] = []
    for (const original of batch.records) {
      const first = this.#convert(original, batch.log)
      const record = first instanceof Promise ? await this.#convertWithRetries(original, batch.log, first) : first
      if (record !== null) deliveries.push({ original, record })
    }
    const select = async (): Promise<void> => {
      deliveries = await this.#copy!.select(deliveries).catch(retryKafkaError)
    }
    if (this.#copy !== null && !(await this.#withRetries(select))) return false
    for (let at = 0; at < deliveries.length; at += this.#maxRecords) {
      if (batch.isStale) {
        if (at > 0) this.#endBatchAt(batch, deliveries[at - 1]!.original)
        return false
      }
      const slice = deliveries.slice(at, at + this.#maxRecords).map(({ record }) => record)
      const last = deliveries[at + slice.length - 1]!.original
      const write = (): void | Promise<void> => this.#sink!.write(slice)
      if (!(await this.#withRetries(() => this.#copy?.write(last, write) ?? write()))) return false
      batch.touch()
    }
    return true
  }

  /** Lets the next commit cover the written slices, so that an orderly stop or rebalance does not repeat them. */
  #endBatchAt(batch: RecordBatch, last: ConsumerRecord): void {
    batch.resolve(last)
    this.#positions.markDelivered(batch, last)
    this.#positions.markWritten(batch, last)
  }

  async #process(batch: RecordBatch): Promise<void> {
    // The partition may have been lost while the batch waited for a commit.
    if (batch.isStale) return
    this.#batch = batch
    this.#topics.add(batch.topic)
    const isWritten = await this.#deliver(batch)
    this.#batch = null
    if (!isWritten) return
    this.#positions.markWritten(batch)
    const { clock } = this.#host
    if (this.#host.worker['topic.tracking.enable']) {
      await this.#host.statuses.addTopic(this.#task.connector, this.#task.task, batch.topic, clock.now())
    }
    if (clock.monotonic() - this.#committedAt >= this.#host.worker['offset.flush.interval.ms']) await this.#commitNow()
  }

  /** `first` is the result of the first attempt. */
  async #convertWithRetries(
    original: ConsumerRecord,
    log: LogIdentity,
    first: ConvertedRecord,
  ): Promise<SinkRecord | null> {
    const { topic, partition, offset } = original
    const where = { topic, partition, offset }
    let attempts = 0
    try {
      return await this.#tolerance.attempt(
        async () => {
          try {
            return await (attempts++ === 0 ? first : this.#convert(original, log))
          } catch (error) {
            throw error instanceof StageError ? await this.#secrets.redact(error, [topic]) : error
          }
        },
        where,
        this.#task.signal,
        async (error) => await this.#deadLetters?.add(original, log, error),
      )
    } catch (error) {
      if (!(error instanceof StageError)) throw error
      throw new Error(`${error.stage} failed for ${JSON.stringify(where)}: ${error.message}`, { cause: error })
    }
  }

  /**
   * Retries for as long as the connector throws RetriableError. Returns false if the current batch becomes stale in the
   * meantime: writing it after an outage could overwrite newer values from the partition's next owner.
   */
  async #withRetries(call: () => void | Promise<void>): Promise<boolean> {
    const { signal, reportRetry, reportFailure } = this.#task
    for (let retries = 0; ; retries++) {
      try {
        await call()
        reportFailure(null)
        this.#reportSinkRetry(this.#copy?.warning ?? null)
        return true
      } catch (error) {
        if (!(error instanceof RetriableError) || signal.aborted) throw await this.#redactSinkError(error)
        const { message } = (await this.#redactSinkError(error)) as Error
        reportFailure(error instanceof UnusableTargetError ? message : null)
        reportRetry(message)
      }
      this.#batch?.touch()
      await sleep(this.#host.clock, backoffMs(retries, INITIAL_BACKOFF_MS, MAX_BACKOFF_MS), signal)
      signal.throwIfAborted()
      if (this.#batch?.isStale === true) {
        reportRetry(null)
        reportFailure(null)
        return false
      }
    }
  }

  #convert(original: ConsumerRecord, log: LogIdentity): ConvertedRecord {
    const { topic } = original
    const { key, value, header } = this.#converters
    const parts = [
      runStage('KEY_CONVERTER', () => key.fromBytes(topic, original.key, original.headers)),
      runStage('VALUE_CONVERTER', () => value.fromBytes(topic, original.value, original.headers)),
    ]
    const names: string[] = []
    for (const [name, values] of Object.entries(original.headers)) {
      for (const headerValue of Array.isArray(values)
        ? (values as readonly (Buffer | null)[])
        : [values as Buffer | null]) {
        names.push(name)
        parts.push(runStage('HEADER_CONVERTER', () => header.fromBytes(topic, headerValue)))
      }
    }
    if (!parts.some((part) => part instanceof Promise)) {
      return this.#applyTransforms(original, log, parts as Data[], names)
    }
    return Promise.all(parts.map(async (part) => await part)).then((all) =>
      this.#applyTransforms(original, log, all, names),
    )
  }

  /** `parts` has the key, the value, and a header for each of `names`. */
  #applyTransforms(
    original: ConsumerRecord,
    log: LogIdentity,
    parts: readonly Data[],
    names: readonly string[],
  ): ConvertedRecord {
    const { topic, partition, offset, timestamp } = original
    const headers = names.map((key, index) => ({ key, data: parts[2 + index]! }))
    const read: ConnectRecord = { topic, partition, offset, timestamp, headers, key: parts[0]!, value: parts[1]! }
    return runStage('TRANSFORMATION', () => {
      const changed = this.#transform(read)
      return changed === null ? null : new InternalSinkRecord(changed, original, log)
    })
  }

  /** A sink's error becomes the trace in the task's status, and databases quote the rows that they reject. */
  async #redactSinkError(error: unknown): Promise<unknown> {
    if (error instanceof StageError || error instanceof ResyncNeeded) return error
    if (!(error instanceof Error) || error === this.#task.signal.reason) return error
    return (await this.#secrets.redact(new StageError('TASK_PUT', error), this.#topics)).reason
  }

  #reportSinkRetry(reason: string | null): void {
    const error = reason === null ? null : new StageError('TASK_PUT', new RetriableError(reason))
    this.#task.reportRetry(error && this.#secrets.redactNow(error).message)
  }

  async #flush(sink: SinkTask): Promise<readonly TopicOffset[] | undefined> {
    try {
      return (await sink.flush?.()) ?? undefined
    } catch (error) {
      throw await this.#redactSinkError(error)
    }
  }

  async #reject(record: SinkRecord, given: StageError): Promise<void> {
    const error = await this.#secrets.redact(given, this.#topics)
    await InternalSinkRecord.reject(record, async (original, log) => {
      const { topic, partition, offset } = original
      this.#tolerance.drop(error, { topic, partition, offset })
      await this.#deadLetters?.add(original, log, error)
    })
  }

  /** Commits the last records of an idle task, which no new batch would trigger. */
  async #commitWhileIdle(signal: AbortSignal): Promise<void> {
    const { clock } = this.#host
    while (!signal.aborted) {
      await sleep(clock, this.#host.worker['offset.flush.interval.ms'], signal)
      if (signal.aborted) return
      await this.#commit()
      if (this.#copy !== null) await this.#mutex.runExclusive(() => this.#checkCopy(signal))
    }
  }

  /** Written records count as lag until their commit, which costs little unless the sink must flush. */
  async #commitPromptly(signal: AbortSignal): Promise<void> {
    if (this.#sink!.flush !== undefined || 'offset.flush.interval.ms' in this.#host.workerProps) return
    while (!signal.aborted) {
      await sleep(this.#host.clock, PROMPT_COMMIT_INTERVAL_MS, signal)
      if (!signal.aborted) await this.#commit()
    }
  }

  /** A table that rarely changes would otherwise stay empty until its next record. */
  async #checkCopy(signal: AbortSignal): Promise<void> {
    const { warning } = this.#copy!
    this.#copy!.expireCommittedOffsets()
    try {
      if (!signal.aborted) await this.#sink!.checkCopy?.(this.#config.topics[0]!)
      await this.#copy!.claimIfUnclaimed()
      if (this.#copy!.warning !== warning) this.#reportSinkRetry(this.#copy!.warning)
    } catch (error) {
      // The next interval or batch repeats the check.
      if (!(error instanceof RetriableError) && !signal.aborted) throw await this.#redactSinkError(error)
    }
  }

  async #commitBeforeRevoke(partitions: readonly TopicPartition[]): Promise<void> {
    try {
      if (this.#sink?.onLogChanged !== undefined) {
        for (const deleted of await this.#positions.findDeleted(partitions, this.#kafka)) {
          await this.#mutex.runExclusive(() => this.#finishLog(deleted))
        }
      }
      await this.#commit()
    } catch (error) {
      const message = 'a sink could not commit its last records, so another task will write them again'
      const redacted = (await this.#redactSinkError(error)) as Error
      this.#host.logger.log('warn', message, { connector: this.#task.connector, error: redacted.message })
    }
  }

  #commit(): Promise<void> {
    return this.#mutex.runExclusive(() => this.#commitNow())
  }

  async #commitNow(): Promise<void> {
    this.#committedAt = this.#host.clock.monotonic()
    if (this.#sink === null) return
    // A buffering sink may have offsets to commit even if no new records arrived.
    const flushed = (await this.#flush(this.#sink)) ?? this.#positions.uncommitted
    const offsets = this.#positions.committable(flushed, this.#consumer)
    try {
      if (offsets.length > 0) await this.#consumer.commit(offsets.map((offset) => this.#withReceipt(offset)))
      this.#positions.markCommitted()
    } catch (error) {
      // Commits can fail during a rebalance, for example. The next commit covers the same records.
      if (!(error instanceof KafkaError)) throw error
      const message = 'offset commit failed; if this task stops now, some records will be written again'
      this.#host.logger.log('warn', message, { connector: this.#task.connector, error: error.message })
    }
  }
}

function retryKafkaError(error: unknown): never {
  throw error instanceof KafkaError ? new RetriableError(error.message, { cause: error }) : error
}

function topicsOf(config: SinkConfig, props: Props): readonly (string | RegExp)[] {
  const [problem] = validateSinkTopics(props)
  if (problem !== undefined) throw new ConfigError(problem[1])
  return config.topics.length > 0 ? config.topics : [Pattern.ofConfig(config['topics.regex'].trim()).asSubscription()]
}
