import { type RegistryConnection, randomUuid, sleep } from '@ottla/base'
import type { StreamsHealth } from '@ottla/client'
import type { StateDir } from '@ottla/streams-state'
import { findCause, isRegistryFailure, SchemaNotCachedError, StreamsError } from '../errors.ts'
import { Deployment } from '../manifest/deployment.ts'
import { type QueryHandler, queryHandler } from '../queries/handler.ts'
import type { WindowRange } from '../queries/messages.ts'
import { Queries, type StorePartitions } from '../queries/queries.ts'
import { CallLimits } from '../runtime/call-limits.ts'
import type { StreamsMetrics } from '../runtime/task.ts'
import type { KeyValueStore } from '../state/key-value-store.ts'
import { DEFAULT_CACHE_BYTES } from '../state/record-cache.ts'
import type { Topology } from '../topology/topology.ts'
import type { Window } from '../windows.ts'
import { DeadLetterTopic } from './dead-letter-topic.ts'
import { removeDeadMembers } from './dead-members.ts'
import { GlobalStores } from './global-stores.ts'
import { commitIntervalOf, isExactlyOnce, transactionTimeoutOf, withTransactionAdvice } from './guarantee.ts'
import { IncompatibleMembers } from './incompatible-members.ts'
import { checkOptions, groupProtocolOf, type KafkaStreamsOptions, planWatermarks } from './options.ts'
import { SourcePatterns } from './patterns.ts'
import { ReadOnlyStore } from './read-only-store.ts'
import { isRecoverable } from './retriable-errors.ts'
import { retryingRegistry } from './retrying-registry.ts'
import { StreamThread } from './stream-thread.ts'
import { connectToMainThread, StreamWorker } from './threads.ts'
import { progressOf } from './upstream-progress.ts'

const RETRY_BACKOFF_MS = 500

/** The value of a key in one window or session. */
export interface WindowResult<V> {
  readonly window: Window
  readonly value: V
}

/**
 * Runs a topology.
 *
 *     const streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'sales' })
 *     await streams.run()
 */
export class KafkaStreams {
  /** While running, source patterns are resolved to their matching topics. */
  #topology: Topology
  readonly #options: KafkaStreamsOptions
  readonly #registry: RegistryConnection | undefined
  readonly #queries: Queries
  readonly #deployment: Deployment
  readonly #callLimits: CallLimits
  readonly #deadLetterTopic: DeadLetterTopic | undefined
  readonly #groupProtocol: 'auto' | 'streams' | 'classic'
  #metrics: StreamsMetrics = { droppedRecords: 0, lateRecords: 0, unmatchedRecords: 0, restoredRecords: 0 }
  #thread: StreamThread | null = null
  /** Empty except on the main stream thread. */
  #workers: readonly StreamWorker[] = []
  #processId: string | null = null
  #globals: GlobalStores | null = null
  #stateDir: StateDir | null = null
  #running: Promise<void> | null = null
  #isClosed = false
  #failure: Error | null = null
  /** Why the last thread has ended. If it never joined the group, this explains the state until the next one has. */
  #setback: unknown = null

  /** Throws StreamsError if an option is unknown or has a wrong value. */
  constructor(topology: Topology, options: KafkaStreamsOptions) {
    if ('build' in topology) {
      throw new StreamsError(
        'INVALID_CONFIG',
        'expected a topology, but received a StreamsBuilder. Pass `builder.build()`',
      )
    }
    checkOptions(options)
    this.#groupProtocol = groupProtocolOf(topology, options)
    this.#topology = topology
    this.#options = options
    this.#callLimits = new CallLimits(options.maxConcurrentCalls)
    const { kafka, applicationId, errorsDeadLetterQueueTopicName: parkingTopic } = options
    this.#deadLetterTopic = parkingTopic === undefined ? undefined : new DeadLetterTopic(kafka, parkingTopic, topology)
    this.#registry = retryingRegistry(kafka, () => this.#isClosed)
    this.#deployment = new Deployment({
      kafka,
      applicationId,
      registry: this.#registry,
      acceptChanges: options.acceptChanges ?? [],
      deadLetterTopic: parkingTopic,
      hasReports: options.reportIntervalMs !== 0,
      beforeStart: options.beforeStart,
    })
    this.#queries = new Queries({
      kafka,
      registry: this.#registry,
      applicationId,
      topology: () => this.#topology,
      storePartitionsOf: (store) => this.#storePartitionsOf(store),
      processId: () => this.#processId,
      threads: () => this.#workers,
      askServer: options.askServer,
    })
  }

  /** Returns this process's counters since it started. */
  metrics(): Readonly<StreamsMetrics> {
    const all = [this.#metrics, ...this.#workers.map(({ metrics }) => metrics)]
    const sum = (name: keyof StreamsMetrics): number => all.reduce((total, metrics) => total + metrics[name], 0)
    return {
      droppedRecords: sum('droppedRecords'),
      lateRecords: sum('lateRecords'),
      unmatchedRecords: sum('unmatchedRecords'),
      restoredRecords: sum('restoredRecords'),
    }
  }

  /** Returns the current state without sending a request. `Kafka.health` includes it. */
  health(): StreamsHealth {
    const { applicationId } = this.#options
    if (this.#failure !== null) return { applicationId, state: 'failed', reason: this.#failure.message }
    if (this.#isClosed) return { applicationId, state: 'stopped', reason: null }
    if (this.#running === null) return { applicationId, state: 'idle', reason: null }
    const health = this.#thread?.health() ?? null
    const setback = this.#setback
    if (health !== null && (setback === null || health.state !== 'joining' || this.#thread!.hasJoined)) {
      return { applicationId, ...health }
    }
    if (setback === null || IncompatibleMembers.isRejection(setback)) {
      return { applicationId, state: 'waiting', reason: null }
    }
    return { applicationId, state: 'stalled', reason: (setback as Error).message }
  }

  /**
   * Processes records until `close` or `kafka.close`. Rejects with a ProcessingError if a step fails, and with a
   * StreamsError or a KafkaError if the cluster cannot run this topology. If only a broker fails, the work continues as
   * soon as possible.
   *
   * @example
   * await using app = new KafkaStreams(builder.build(), { kafka, applicationId: 'revenue' })
   * await app.run()
   */
  run(): Promise<void> {
    if (this.#running === null && !this.#isClosed) this.#options.kafka.applications.add(this)
    this.#running ??= this.#run().catch((error: Error) => {
      this.#failure = error
      throw error
    })
    return this.#running
  }

  /**
   * Finishes the current records, commits, and lets other processes take over. It does not close `kafka`, which keeps
   * the process alive. Async steps get `timeoutMs` (default 60 s) to finish, after which nothing more is committed.
   */
  async close({ timeoutMs }: { readonly timeoutMs?: number } = {}): Promise<void> {
    await this.#stop(timeoutMs)
    // The caller of `run` gets its error.
    await this.#running?.catch(() => {})
    await this.#globals?.close()
    await this.#stateDir?.close()
    this.#options.kafka.applications.delete(this)
  }

  /** @internal The disk space of the state, including the temporary files of this thread's restores. */
  get diskBytes(): number {
    return this.#stateDir?.diskBytes ?? 0
  }

  /** @internal Waits for all members to process the existing records. See `GroupProgress.untilProcessed`. */
  async caughtUp(signal: AbortSignal, extent: 'records' | 'watermarks'): Promise<void> {
    const { kafka, applicationId } = this.#options
    const watermarks = planWatermarks(this.#topology, this.#options)
    const progress = progressOf(kafka, { applicationId, topology: this.#topology }, watermarks?.upstream)
    await progress.untilProcessed(progress.lineage.topics, signal, extent)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  /**
   * Returns the state in this process. With several processes, each has a part of the keys. Throws StreamsError if
   * there is no such store, if it has windows, or if it is not global and the process has several threads.
   */
  store<K, V>(name: string): ReadOnlyStore<K, V> {
    if (!this.#topology.stores.has(name)) {
      const names = [...this.#topology.stores.keys()].join(', ')
      throw new StreamsError(
        'UNKNOWN_STORE',
        `store "${name}" does not exist: the application has ${names === '' ? 'none' : names}`,
      )
    }
    this.#refuseWindows(name)
    const isGlobal = [...this.#topology.globalStores.values()].includes(name)
    if ((this.#options.numStreamThreads ?? 1) > 1 && !isGlobal) {
      throw new StreamsError(
        'INVALID_USAGE',
        `store "${name}" is spread across several threads: use \`query\` or \`queryHandler\``,
      )
    }
    return new ReadOnlyStore(() => [...this.#storePartitionsOf(name).values()] as unknown as KeyValueStore<K, V>[])
  }

  /**
   * Finds the latest value of a key, even if another process has it. Resolves to null if there is none. Several
   * processes need `applicationServer`. This is an interactive query (KIP-67). Rejects with StreamsError if the store
   * is unknown or has windows, or if no process has the partition now.
   *
   * @example
   * const total = await app.query<string, number>('revenue', 'customer-1')
   */
  async query<K, V>(store: string, key: K): Promise<V | null> {
    this.#refuseWindows(store)
    const [found] = await this.#queries.find(store, await this.#queries.encodeKey(store, key), 1)
    return (found?.value ?? null) as V | null
  }

  /**
   * Finds the windows or sessions of a key, even if another process has it. The oldest comes first. `retentionMs` of
   * the store says how long they stay. The errors are those of `query`, and the store must have windows.
   */
  async queryWindows<K, V>(store: string, key: K, range: WindowRange = {}): Promise<WindowResult<V>[]> {
    const bytes = await this.#queries.encodeKey(store, key)
    if (!this.#queries.hasWindows(store)) {
      throw new StreamsError('INVALID_USAGE', `store "${store}" is not windowed: use \`query\``)
    }
    const found = await this.#queries.find(store, bytes, Number.POSITIVE_INFINITY, range)
    return found.map(({ window, value }) => ({ window: window!, value: value as V }))
  }

  /** Returns a function that responds to queries over HTTP. */
  queryHandler(): QueryHandler {
    return queryHandler(this.#queries)
  }

  #refuseWindows(store: string): void {
    if (this.#queries.hasWindows(store)) {
      throw new StreamsError('INVALID_USAGE', `store "${store}" is windowed: use \`queryWindows\``)
    }
  }

  #storePartitionsOf(store: string): StorePartitions {
    const global = this.#globals?.stores.get(store)
    if (global !== undefined) return new Map([[0, global]])
    const tasks = [...(this.#thread?.tasks.values() ?? [])]
    return new Map(
      tasks.flatMap(({ task }) => {
        const storePartition = task.stores.get(store)
        return storePartition === undefined ? [] : [[task.partition, storePartition]]
      }),
    )
  }

  async #stop(timeoutMs?: number): Promise<void> {
    this.#isClosed = true
    this.#deployment.close()
    for (const worker of this.#workers) worker.close()
    await this.#thread?.close(timeoutMs)
  }

  async #run(): Promise<void> {
    const { kafka, applicationId, stateDir, numStreamThreads = 1, threadModule } = this.#options
    const stop = (): void => void this.#stop()
    const role = connectToMainThread({
      applicationId,
      query: (request) => this.#queries.queryThread(request),
      close: stop,
    })
    if (stateDir !== undefined) {
      // Only applications with a `stateDir` load the native database.
      const state = await import('@ottla/streams-state').catch(throwLmdbLoadError)
      this.#stateDir = new state.StateDir(`${stateDir}/${applicationId}`)
    }
    if (role !== null) {
      this.#metrics = role.metrics
      return await this.#runThread(role.processId, role.number)
    }
    await this.#deadLetterTopic?.create()
    const newId = randomUuid(kafka.engine.world.random)
    const processId = this.#stateDir?.processId(newId) ?? newId
    if (processId !== newId) await removeDeadMembers(kafka, applicationId, processId)
    this.#workers = Array.from(
      { length: numStreamThreads - 1 },
      (_, index) => new StreamWorker(threadModule!, { applicationId, processId, number: index + 2 }),
    )
    // If one thread ends, all of them end.
    const workerExits = Promise.all(this.#workers.map(({ ended }) => ended.finally(stop)))
    try {
      await this.#runThread(processId, 1)
    } finally {
      for (const worker of this.#workers) worker.close()
      await workerExits
    }
    for (const error of await workerExits) {
      if (error !== null) throw error
    }
  }

  /** Runs this thread's tasks. Threads are numbered from 1. */
  async #runThread(processId: string, threadNumber: number): Promise<void> {
    this.#processId = processId
    const threadId = `${processId}-${threadNumber}`
    const { kafka, applicationId, isolationLevel = 'read_committed' } = this.#options
    const watermarks = planWatermarks(this.#topology, this.#options)
    const { clock, logger } = kafka.engine.world
    const isTransactional = isExactlyOnce(this.#options)
    const commitIntervalMs = commitIntervalOf(this.#options, watermarks?.followsCommits === true)
    const { statestoreCacheMaxBytes = DEFAULT_CACHE_BYTES, numStreamThreads = 1 } = this.#options
    const purgeIntervalMs = this.#options.repartitionPurgeIntervalMs ?? 30_000
    const oldMembers = new IncompatibleMembers(kafka, applicationId)
    const transactionalId = isTransactional ? `${applicationId}-${threadId}` : null
    const { reportIntervalMs = 5000 } = this.#options
    const patterns = new SourcePatterns(kafka, applicationId, this.#topology)
    const common = { applicationId, handlers: this.#options, metrics: this.#metrics, registry: this.#registry }
    while (!this.#isClosed) {
      try {
        const topology = await this.#deployment.prepare((recordedTopics) => patterns.resolve(recordedTopics))
        if (topology === null) return
        this.#topology = topology
        this.#globals ??= await GlobalStores.open(
          kafka,
          { ...common, topology: this.#topology, logger, now: () => clock.now() },
          { isolationLevel },
        )
        if (this.#isClosed) return
        this.#thread = new StreamThread({
          kafka,
          topology: this.#topology,
          ...common,
          deployment: this.#deployment,
          processId,
          threadId,
          groupProtocol: this.#groupProtocol,
          reportIntervalMs,
          transactionalId,
          isolationLevel,
          commitIntervalMs,
          cacheMaxBytes: Math.floor(statestoreCacheMaxBytes / numStreamThreads),
          flushesWhenIdle: !isTransactional && this.#options.commitIntervalMs === undefined,
          purgeIntervalMs,
          watermarks,
          ...passedOn(this.#options),
          callLimits: this.#callLimits,
          deadLetterTopic: this.#deadLetterTopic,
          globals: this.#globals,
          stateDir: this.#stateDir,
        })
        const thread = this.#thread
        // Restart the stream thread to pick up the new topics.
        patterns.watch(() => void thread.close())
        await this.#deployment.watch(
          () => thread.run().finally(() => patterns.stop()),
          () => void thread.close(),
        )
        this.#setback = null
      } catch (error) {
        this.#setback = error
        if (IncompatibleMembers.isRejection(error)) await oldMembers.wait(error)
        else await this.#recover(error)
      }
    }
  }

  /** Resolves if processing can resume from the last commit, and rethrows otherwise. */
  async #recover(error: unknown): Promise<void> {
    // `close` ends the retries of requests to the registry.
    if (this.#isClosed && isRegistryFailure(error)) return
    const notCached = findCause(error, (cause) => cause instanceof SchemaNotCachedError) as
      | SchemaNotCachedError
      | undefined
    if (notCached !== undefined) await notCached.loading
    else if (!isRecoverable(error)) throw withTransactionAdvice(error, this.#options)
    const { kafka, applicationId } = this.#options
    const { clock, logger } = kafka.engine.world
    logger.log('warn', 'the application is resuming from its last commit', {
      applicationId,
      reason: (error as Error).message,
    })
    await sleep(clock, RETRY_BACKOFF_MS)
    if (this.#thread?.hasJoined !== false) this.#setback = null
  }
}

/** The options that are the same for every thread. */
function passedOn(options: KafkaStreamsOptions) {
  return {
    sessionTimeoutMs: options.sessionTimeoutMs,
    transactionTimeoutMs: transactionTimeoutOf(options),
    applicationServer: options.applicationServer,
    numStandbyReplicas: options.numStandbyReplicas ?? 0,
    waitingTopics: options.waitingTopics,
    taskPool: options.taskPool,
    isPaused: options.isPaused === true,
    mayProcess: options.mayProcess,
    onStateChange: options.onStateChange,
  }
}

/** The published package does not install the database, because most applications do not need it. */
function throwLmdbLoadError(cause: NodeJS.ErrnoException): never {
  if (cause.code?.endsWith('MODULE_NOT_FOUND') !== true) {
    throw new Error(`\`stateDir\` requires the native add-on lmdb, which failed to load: ${cause.message}`, { cause })
  }
  throw new Error('`stateDir` requires a package that is not installed. Run: npm install lmdb@3', { cause })
}
