import { type Clock, coalescedMs, idleBackoffMs, Mutex, type RegistryConnection, sleep } from '@ottla/base'
import { minOf } from '@ottla/base/arrays'
import type {
  Consumer,
  Kafka,
  OffsetAndMetadata,
  Producer,
  RecordBatch,
  StreamsHealth,
  TopicPartition,
  Transaction,
} from '@ottla/client'
import { Spans } from '@ottla/client/internal'
import type { StateDir } from '@ottla/streams-state'
import type { Deployment } from '../manifest/deployment.ts'
import type { CallLimits } from '../runtime/call-limits.ts'
import type { ExceptionHandlers } from '../runtime/exception-handlers.ts'
import { TableHistory } from '../runtime/table-history.ts'
import { type StepCounts, type StreamsMetrics, Task } from '../runtime/task.ts'
import { sourceTopics, topicName } from '../runtime/topic-names.ts'
import type { CacheBudget } from '../state/record-cache.ts'
import { type SubTopology, storesOf } from '../topology/sub-topologies.ts'
import type { Topology } from '../topology/topology.ts'
import { StreamTimeMembers } from '../watermarks/stream-time-members.ts'
import { WatermarkTracker } from '../watermarks/watermark-tracker.ts'
import { ActiveTask } from './active-task.ts'
import { taskAssignor } from './assignor.ts'
import type { DeadLetterTopic } from './dead-letter-topic.ts'
import type { GlobalStores } from './global-stores.ts'
import type { GroupProgress } from './group-progress.ts'
import { ACTIVE_TASK_OFFSET_SUM, taskId } from './member-info.ts'
import { decodeMetadata } from './offset-metadata.ts'
import { lostInputError, resetOffsets } from './offset-reset.ts'
import { openHistory } from './open-history.ts'
import type { WatermarkPlan } from './options.ts'
import { PoolMember } from './pool-member.ts'
import { RecordCollector } from './record-collector.ts'
import { RecordQueue } from './record-queue.ts'
import { Redrives } from './redrives.ts'
import { RepartitionPurge } from './repartition-purge.ts'
import { Reports } from './reports.ts'
import { type RestoreOptions, restore } from './restore.ts'
import { isRebalancing } from './retriable-errors.ts'
import { SavedState } from './saved-state.ts'
import { Standbys } from './standbys.ts'
import { parseEndpoint } from './streams-group.ts'
import { TableBarrier } from './table-barrier.ts'
import type { SubTopologyTasks } from './task-assignor.ts'
import type { TaskPool } from './task-pool.ts'
import { progressOf } from './upstream-progress.ts'

export interface ThreadOptions {
  readonly kafka: Kafka
  readonly registry: RegistryConnection | undefined
  readonly topology: Topology
  readonly applicationId: string
  readonly deployment: Deployment
  readonly processId: string
  readonly threadId: string
  readonly groupProtocol: 'auto' | 'streams' | 'classic'
  readonly reportIntervalMs: number
  /** Set for exactly once. */
  readonly transactionalId: string | null
  readonly isolationLevel: 'read_committed' | 'read_uncommitted'
  readonly commitIntervalMs: number
  readonly cacheMaxBytes: number
  /** Flushes the record cache when idle, without waiting for a commit. Never set with exactly-once. */
  readonly flushesWhenIdle: boolean
  readonly purgeIntervalMs: number
  readonly deadLetterTopic: DeadLetterTopic | undefined
  readonly callLimits: CallLimits
  readonly watermarks: WatermarkPlan | undefined
  readonly sessionTimeoutMs: number | undefined
  readonly transactionTimeoutMs: number
  readonly globals: GlobalStores
  /** null: the state is only in memory. */
  readonly stateDir: StateDir | null
  readonly applicationServer: string | undefined
  readonly numStandbyReplicas: number
  readonly waitingTopics: (() => readonly string[]) | undefined
  readonly taskPool: TaskPool | undefined
  readonly isPaused: boolean
  readonly mayProcess: (() => boolean) | undefined
  readonly onStateChange: ((bytes: number) => void) | undefined
  readonly handlers: ExceptionHandlers
  readonly metrics: StreamsMetrics
}

/** The number of records that one task processes before the next task has its turn. */
const MAX_RECORDS_PER_TASK = 500
/** As in Java. It delays no committed result, because each commit flushes the producer. */
const TRANSACTION_LINGER_MS = 100
/** The poll interval while a task waits for a lagging input. */
const POLL_INTERVAL_MS = 20
/** The least time between two flushes of the record cache without a commit, in ms. */
const IDLE_FLUSH_MS = 100
/** One watermark can close the windows of a whole backlog. Emitting them at once could time out every transaction. */
const MAX_FINAL_RESULTS_PER_COMMIT = 10_000

/** The group's rebalance timeout, after which this member could not commit anyway. */
const CLOSE_TIMEOUT_MS = 60_000
const STALL_TIMEOUT_MS = 60_000
/** Ends the thread without a commit, and without failing `run`. */
const ABANDONED = new Error('the application did not close in time, so its last records will be processed again')

/** One group member and its tasks. `#mutex` serializes processing, commits and assignment changes. */
export class StreamThread {
  readonly tasks: Map<string, ActiveTask> = new Map()
  readonly #options: ThreadOptions
  readonly #clock: Clock
  readonly #consumer: Consumer
  readonly #producer: Producer
  readonly #recordCollector: RecordCollector
  readonly #savedState: SavedState | null
  readonly #restoreOptions: RestoreOptions
  readonly #standbys: Standbys
  readonly #subTopologies: readonly (SubTopology & SubTopologyTasks)[]
  readonly #purge: RepartitionPurge
  /** By task id. */
  readonly #stateBytes = new Map<string, number>()
  readonly #inputs = new Map<string, RecordQueue>()
  readonly #stepCounts = new Map<string, StepCounts>()
  readonly #reports: Reports
  readonly #cache: CacheBudget
  /** Both are undefined without watermarks. */
  readonly #progress: GroupProgress | undefined
  readonly #tableBarrier: TableBarrier | undefined
  readonly #tableHistory: TableHistory
  readonly #redrives: Redrives | undefined
  readonly #stopped = new AbortController()
  readonly #closing = new AbortController()
  #tracker: WatermarkTracker | undefined
  /** When a task last started or had progress to commit, on the monotonic clock. */
  #activeAt = 0
  /** True if the last pass ended with a commit, so that it has left no work behind. */
  #isCommitted = false
  #nextIdleFlush = 0
  #passes = 0
  #transaction: Transaction | null = null
  readonly #mutex = new Mutex()
  #nextCommitAt: number
  /** The wall-clock time of the next punctuation. */
  #nextPunctuationAt = Number.POSITIVE_INFINITY
  #hasPendingWakeup = false
  #wakeUp: () => void = () => {}
  #isAssigned = false
  /** False until the transaction coordinator has accepted this thread's producer, if it uses transactions. */
  #canProduce = false
  #isClosed = false
  #error: unknown = null

  constructor(options: ThreadOptions) {
    const { kafka, topology, applicationId } = options
    this.#options = options
    this.#cache = { maxBytes: options.cacheMaxBytes, bytes: 0 }
    this.#clock = kafka.engine.world.clock
    this.#subTopologies = topology.subTopologies().map((part) => ({
      ...part,
      topics: sourceTopics(applicationId, topology, part),
      hasState: storesOf(topology, part).length > 0,
    }))
    this.#progress = options.watermarks && progressOf(kafka, options, options.watermarks.upstream)
    this.#tableHistory = new TableHistory(applicationId)
    this.#tableBarrier =
      this.#progress &&
      new TableBarrier({
        progress: this.#progress,
        globals: options.globals,
        history: this.#tableHistory,
        signal: this.#stopped.signal,
        clock: this.#clock,
        joinWaitMs: options.watermarks?.joinWaitMs,
      })
    const { deadLetterTopic } = options
    this.#redrives =
      deadLetterTopic === undefined
        ? undefined
        : new Redrives({ ...options, deadLetterTopic, subTopologies: this.#subTopologies, tasks: this.tasks })
    this.#producer = createProducer(options)
    this.#savedState = options.stateDir && new SavedState(kafka, applicationId, topology, options.stateDir)
    const { metrics } = options
    this.#restoreOptions = {
      kafka,
      applicationId,
      topology,
      // Earlier runs may have used transactions.
      isolationLevel: 'read_committed',
      saved: this.#savedState,
      metrics,
      signal: this.#closing.signal,
    }
    this.#standbys = new Standbys({
      ...this.#restoreOptions,
      open: (id) => this.#newStandby(id),
      onDiscarded: (id) => this.#releaseState(id),
      readCommittedTimes: (task) => this.#readCommittedTimes(task),
    })
    this.#recordCollector = new RecordCollector(
      this.#producer,
      (results) => this.#savedState?.stored(results),
      deadLetterTopic,
    )
    const repartitions = Array.from(topology.internalTopics, (name) => topicName(applicationId, topology, name))
    this.#purge = new RepartitionPurge(kafka, new Set(repartitions), options.purgeIntervalMs)
    this.#nextCommitAt = this.#clock.monotonic() + options.commitIntervalMs
    this.#consumer = this.#createConsumer()
    this.#reports = new Reports({
      ...options,
      intervalMs: options.reportIntervalMs,
      counts: this.#stepCounts,
      tasks: () => Array.from(this.tasks.values(), ({ id, task }) => ({ id, waiting: (step) => task.waiting(step) })),
      lags: () => this.#consumer.lag(),
    })
  }

  /** Processes records until `close`. Rejects if that fails. Then another thread can continue at the last commit. */
  async run(): Promise<void> {
    const { metadata } = this.#options.kafka.engine
    const partitions = this.#topics.map((topic) => metadata.topic(topic)?.partitions.length ?? 1)
    const reading = this.#consumer.run({
      eachBatch: (batch) => this.#enqueueBatch(batch),
      autoResolve: false,
      // Every partition holds one decoded batch on the heap.
      maxBatchRecords: 2 * MAX_RECORDS_PER_TASK,
      concurrency: partitions.reduce((sum, count) => sum + count, 0),
    })
    this.#reports.start()
    if (this.#tracksTime && !this.#options.isPaused) {
      const { world } = this.#options.kafka.engine
      const { idleTimeoutMs, maxDelayMs, upstream } = this.#options.watermarks!
      const others = upstream === undefined ? new StreamTimeMembers(this.#progress!.lineage, world.logger) : undefined
      this.#tracker = new WatermarkTracker(world, this.#progress!, this.#inputs, idleTimeoutMs, maxDelayMs, others)
      this.#watch(this.#tracker.run(this.#stopped.signal, () => this.#wake()))
    }
    if (this.#redrives !== undefined) this.#watch(this.#redrives.run(this.#stopped.signal, () => this.#wake()))
    reading.catch((error: unknown) => this.#fail(error))
    try {
      // Fence a dead predecessor without waiting for tasks: the member that has inherited them cannot finish its
      // restore, and so cannot hand any back, while the old transaction is open.
      await this.#mutex.runExclusive(() => this.#ensureTransaction())
      this.#canProduce = true
      while (!this.#isClosed) {
        if ((await this.#mutex.runExclusive(() => this.#runOnce())) === 0) await this.#waitForWork()
        else await new Promise<void>((resolve) => this.#clock.defer(resolve))
      }
    } catch (error) {
      this.#fail(error)
      this.#closeTasks([...this.tasks.keys()])
      await this.#consumer.close()
    } finally {
      this.#stopped.abort()
    }
    await this.#standbys.close()
    for (const id of this.#stateBytes.keys()) this.#releaseState(id)
    await this.#reports.close()
    await this.#producer.close()
    if (this.#error === ABANDONED) this.#options.kafka.engine.world.logger.log('warn', ABANDONED.message)
    else if (this.#error !== null) throw this.#error as Error
  }

  /** Commits and leaves the group. After `timeoutMs`, it stops waiting for async functions. */
  async close(timeoutMs: number = CLOSE_TIMEOUT_MS): Promise<void> {
    this.#closing.abort()
    void sleep(this.#clock, Math.min(timeoutMs, CLOSE_TIMEOUT_MS), this.#stopped.signal).then(() => {
      if (this.#stopped.signal.aborted) return
      this.#fail(ABANDONED)
      for (const { task } of this.tasks.values()) task.stop(ABANDONED)
    })
    // The `run` loop continues meanwhile, because it must release unprocessed records.
    await this.#consumer.close()
    this.#isClosed = true
    this.#wake()
  }

  /** True once this member has an assignment, and can process it. */
  get hasJoined(): boolean {
    return this.#isAssigned && this.#canProduce
  }

  /** Returns null once the thread is ending. */
  health(): Pick<StreamsHealth, 'state' | 'reason'> | null {
    const { state, reason } = this.#consumer.health()
    if (this.#error !== null || state === 'failed' || state === 'stopped') return null
    if (!this.#canProduce) return { state: 'joining', reason }
    const stalled = [...this.tasks.values()].find(({ task }) => task.stalledMs > STALL_TIMEOUT_MS)
    if (stalled !== undefined) {
      return { state: 'stalled', reason: `an async step of task ${stalled.id} has not returned for a minute` }
    }
    return { state: state === 'idle' ? 'joining' : state, reason }
  }

  #createConsumer(): Consumer {
    const options = this.#options
    const { kafka, deployment, applicationId, sessionTimeoutMs } = options
    const member = { ...options, subTopologies: this.#subTopologies, offsetSums: () => this.#offsetSums() }
    return kafka.consumer({
      groupId: applicationId,
      topics: this.#topics,
      autoOffsetReset: 'earliest',
      autoCommit: false,
      isTraced: false,
      // Loading a table or a call may take any time. `health` reports a call that does not return.
      maxPollIntervalMs: Infinity,
      backsOffWhenIdle: true,
      // Otherwise blocked streams could fill the buffer, and the tables that they wait for would never load.
      fetchesWhenFull: this.#progress?.lineage.hasTableLookups === true,
      allowAutoTopicCreation: false,
      ...(sessionTimeoutMs !== undefined && {
        sessionTimeoutMs,
        heartbeatIntervalMs: Math.min(3000, sessionTimeoutMs / 3),
      }),
      isolationLevel: options.isolationLevel,
      groupProtocol: options.groupProtocol === 'streams' ? 'consumer' : options.groupProtocol,
      streamsGroup: {
        subtopologies: deployment.subtopologies,
        onIncorrectlyPartitioned: (reason) => deployment.onRejected(reason),
        processId: options.processId,
        userEndpoint: parseEndpoint(options.applicationServer),
        onStandbyTasks: (tasks) =>
          this.#standbys.assign(tasks.map(({ subtopologyId, partition }) => taskId(subtopologyId, partition))),
      },
      partitionAssignors: [
        taskAssignor({
          ...member,
          applicationServer: options.applicationServer ?? '',
          poolMember: options.taskPool && new PoolMember(options.taskPool, member, this.#stopped.signal),
          onStandbyTasks: (tasks) => this.#standbys.assign(tasks),
        }),
      ],
      onPositionReset: (reset) => {
        const error = lostInputError(options, reset)
        if (error !== null) this.#fail(error)
      },
      onPartitionsAssigned: (partitions) => this.#onAssigned(partitions),
      onPartitionsRevoked: (partitions) => this.#mutex.runExclusive(() => this.#onRevoked(partitions)),
      onPartitionsLost: (partitions) => this.#mutex.runExclusive(() => this.#onLost(partitions)),
    })
  }

  get #topics(): string[] {
    return this.#subTopologies.flatMap(({ topics }) => topics)
  }

  get #tracksTime(): boolean {
    return this.#options.watermarks?.tracksTime === true
  }

  #fail(error: unknown): void {
    this.#error ??= error
    this.#wake()
  }

  /** Wakes the thread when background work completes, and fails it if the work does. */
  #watch(work: Promise<void>): void {
    work.then(
      () => this.#wake(),
      (error: unknown) => this.#stopped.signal.aborted || this.#fail(error),
    )
  }

  /** Returns the number of processed records. */
  async #runOnce(): Promise<number> {
    if (this.#error !== null) throw this.#error as Error
    this.#options.globals.check()
    this.#resumeWaiting()
    const now = this.#clock.monotonic()
    const tasks = [...this.tasks.values()]
    // Processors may emit records on startup, so they start here, inside a transaction.
    for (const { task } of tasks) task.start()
    this.#nextPunctuationAt = minOf(tasks.map(({ task }) => task.punctuate() ?? Number.POSITIVE_INFINITY))
    for (const input of this.#inputs.values()) input.releaseIfStale()
    const hasWork = !this.#recordCollector.isEmpty || tasks.some(({ isWaiting }) => isWaiting)
    if (hasWork) await this.#ensureTransaction()
    // The first task can use up the whole time slice or CPU quota, so the tasks take turns at being first.
    const first = this.#passes++ % Math.max(1, tasks.length)
    const counts = [...tasks.slice(first), ...tasks.slice(0, first)].map((task) =>
      task.process(MAX_RECORDS_PER_TASK, this.#consumer, now, this.#clock, this.#options.mayProcess),
    )
    if (counts.every((count) => count === 0)) this.#flushIfIdle(now)
    await this.#sendEarly()
    // Commit early if the write buffer is full, because only committed state is persisted.
    const isFull = this.#savedState?.isFull(tasks.map(({ task }) => task)) === true
    this.#isCommitted = now >= this.#nextCommitAt || isFull || this.#recordCollector.isFull
    if (this.#isCommitted) await this.#commit()
    return counts.reduce((sum, count) => sum + count, 0)
  }

  /**
   * The broker times a transaction from its first record, and a commit waits for all async calls, however long they
   * take. An application that makes such calls therefore keeps its output until the commit.
   */
  async #sendEarly(): Promise<void> {
    const { transactionalId, callLimits } = this.#options
    if (transactionalId === null || !callLimits.hasAsyncSteps) await this.#recordCollector.send(this.#transaction)
  }

  get #wantsIdleFlush(): boolean {
    return this.#options.flushesWhenIdle && this.#cache.bytes > 0
  }

  /** Flushes the caches once all input is processed, so that results do not wait for the commit interval. */
  #flushIfIdle(now: number): void {
    if (!this.#wantsIdleFlush || now < this.#nextIdleFlush) return
    const { paused } = this.#consumer
    const isPaused = ({ topic }: TopicPartition): boolean => paused.some((partition) => partition.topic === topic)
    if (this.#consumer.lag().some((lag) => (lag.records ?? 0) > 0 && !isPaused(lag))) return
    this.#nextIdleFlush = now + IDLE_FLUSH_MS
    for (const { task } of this.tasks.values()) task.flushCaches()
  }

  #resumeWaiting(): void {
    const waiting = this.#options.waitingTopics?.()
    if (waiting === undefined) return
    const ready = this.#consumer.paused.filter(({ topic }) => !waiting.includes(topic))
    if (ready.length > 0) this.#consumer.resume(ready)
  }

  async #ensureTransaction(): Promise<void> {
    if (this.#options.transactionalId !== null) this.#transaction ??= await this.#producer.beginTransaction()
  }

  /** Waits for new records, or until something else is due. */
  async #waitForWork(): Promise<void> {
    const isWaiting = this.#wantsIdleFlush || [...this.tasks.values()].some((task) => task.isWaiting)
    const now = this.#clock.monotonic()
    // An idle thread still commits occasionally, because transaction markers advance its positions without waking it.
    const isIdle = this.#isCommitted && this.#options.waitingTopics === undefined
    const backoffMs = isIdle ? coalescedMs(this.#clock, idleBackoffMs(now - this.#activeAt)) : 0
    const untilCommit = Math.max(backoffMs, this.#nextCommitAt - now)
    if (!this.#hasPendingWakeup) {
      await new Promise<void>((resolve) => {
        const untilTimer = Math.max(0, this.#nextPunctuationAt - this.#clock.now())
        const wakeUp = (): void => {
          timer.cancel()
          alarm?.cancel()
          resolve()
        }
        const timer = this.#clock.schedule(isWaiting ? POLL_INTERVAL_MS : Math.min(untilCommit, untilTimer), wakeUp)
        // A test may advance the clock to the next punctuation.
        const alarm =
          this.#nextPunctuationAt === Infinity ? null : this.#clock.scheduleAt?.(this.#nextPunctuationAt, wakeUp)
        this.#wakeUp = wakeUp
      })
    }
    this.#hasPendingWakeup = false
  }

  #markActive(): void {
    this.#activeAt = this.#clock.monotonic()
    this.#tracker?.markActive()
  }

  #wake(): void {
    this.#hasPendingWakeup = true
    this.#wakeUp()
  }

  async #enqueueBatch(batch: RecordBatch): Promise<void> {
    const input = this.#inputs.get(`${batch.topic}/${batch.partition}`)
    if (input === undefined || this.#error !== null) return
    const writerIds = this.#progress?.writers.idsOf(input.topic) ?? ''
    if (writerIds !== input.writerIds) {
      for (const id of this.#tasksWith([input])) this.tasks.get(id)!.resetCeiling(input, writerIds)
    }
    if (this.#tableBarrier !== undefined) {
      this.#watch(this.#tableBarrier.admit(input, batch))
      this.#watch(this.#tableBarrier.admitMisses(input, batch))
    }
    const done = input.offer(batch)
    this.#markActive()
    this.#wake()
    await done
  }

  /** Resolves to false if results may be left for the next commit. */
  async #advanceWatermarks(): Promise<boolean> {
    let results = 0
    const pause = async (): Promise<void> => {
      this.#options.mayProcess?.()
      if (++results % MAX_RECORDS_PER_TASK !== 0) return
      await this.#ensureTransaction()
      await this.#sendEarly()
      await new Promise<void>((resolve) => this.#clock.defer(resolve))
    }
    for (const active of this.tasks.values()) {
      active.task.start()
      active.collectWatermarks(this.#consumer)
      await active.task.advanceWatermarks(pause, () => results >= MAX_FINAL_RESULTS_PER_COMMIT)
    }
    return results < MAX_FINAL_RESULTS_PER_COMMIT
  }

  /** Flushes the output of all tasks, then commits their offsets. */
  async #commit(isLast = false): Promise<void> {
    const isEmitted = !this.#tracksTime || this.#options.isPaused || (await this.#advanceWatermarks())
    for (const { task } of this.tasks.values()) await task.drain()
    // Lost tasks have not released their share of the cache.
    this.#cache.bytes = 0
    // A punctuator may have changed only a cache, in which case no transaction is open yet.
    if (!this.#recordCollector.isEmpty) await this.#ensureTransaction()
    // Without a transaction, results must be durable before `suppress` deletes them from its changelog.
    if (this.#transaction === null) await this.#recordCollector.flush(null)
    for (const { task } of this.tasks.values()) await task.settle()
    // A watermark can empty a `suppress` buffer without emitting anything.
    if (!this.#recordCollector.isEmpty) await this.#ensureTransaction()
    await this.#recordCollector.flush(this.#transaction)
    this.#nextCommitAt = this.#clock.monotonic() + (isEmitted ? this.#options.commitIntervalMs : 0)
    const tasks = [...this.tasks.values()]
    const offsets = tasks.flatMap((task) => task.uncommitted(this.#consumer))
    if (offsets.length > 0 || !isEmitted) this.#markActive()
    if (!(await this.#commitOffsets(offsets))) return
    for (const task of tasks) task.markCommitted(offsets)
    this.#purge.committed(offsets)
    this.#tableBarrier?.expireHistory((work) => this.#watch(work))
    await this.#savedState?.save(
      tasks.map(({ task }) => task),
      this.#standbys.tasks,
      isLast,
    )
  }

  /** Also ends the transaction. Resolves to false if a rebalance has left the offsets for the next commit. */
  async #commitOffsets(offsets: readonly OffsetAndMetadata[]): Promise<boolean> {
    if (this.#transaction !== null) {
      if (offsets.length > 0) await this.#transaction.sendOffsets(this.#consumer.groupMetadata, offsets)
      await this.#transaction.commit()
      this.#transaction = null
    } else if (offsets.length > 0) {
      try {
        await this.#consumer.commit(offsets)
      } catch (error) {
        if (!isRebalancing(error)) throw error
        return false
      }
    }
    return true
  }

  async #onAssigned(partitions: readonly TopicPartition[]): Promise<void> {
    this.#isAssigned = true
    const waiting = this.#options.waitingTopics?.() ?? []
    this.#consumer.pause(partitions.filter(({ topic }) => this.#options.isPaused || waiting.includes(topic)))
    // The deployment then closes this thread.
    if (partitions.length > 0 && !(await this.#options.deployment.isCurrent())) return
    // This ends a transaction that an earlier process with the same id has left open. Otherwise, reading the changelogs
    // would wait for its timeout.
    await this.#mutex.runExclusive(() => this.#ensureTransaction())
    const opened = this.#subTopologies.flatMap((part) => {
      const own = partitions.filter(({ topic }) => part.topics.includes(topic))
      return [...new Set(own.map(({ partition }) => partition))].map((number) =>
        this.#openTask(
          part,
          number,
          own.filter(({ partition }) => partition === number),
        ),
      )
    })
    await Promise.all(opened)
  }

  /** Tells the leader of a classic group how much of each task's state this member has. */
  #offsetSums(): Map<string, number> {
    const running = [...this.tasks]
      .filter(([, { task }]) => task.stores.size > 0)
      .map(([id]) => [id, ACTIVE_TASK_OFFSET_SUM] as const)
    const saved = this.#subTopologies.flatMap(
      (part) => this.#savedState?.offsetSums(part.id, storesOf(this.#options.topology, part)) ?? [],
    )
    return new Map([...saved, ...this.#standbys.offsetSums(), ...running])
  }

  #newStandby(id: string): Task | null {
    const [subTopology, partition] = id.split('_').map(Number)
    // During an update of the application, the leader of a classic group may have another topology.
    const part = this.#subTopologies.find((candidate) => candidate.id === subTopology)
    return part === undefined ? null : this.#newTask(part, partition!)
  }

  #newTask(part: SubTopology, partition: number): Task {
    const { kafka, topology, applicationId, handlers, metrics } = this.#options
    const saved = this.#savedState
    const id = taskId(part.id, partition)
    // An earlier attempt may have restored a part of the state.
    this.#releaseState(id)
    const task: Task = new Task({
      topology,
      nodes: part.nodes,
      applicationId,
      partition,
      now: () => this.#clock.now(),
      clock: this.#clock,
      hasMoved: () => this.tasks.get(id)?.task !== task,
      globalStores: this.#options.globals.stores,
      registry: this.#options.registry,
      logger: kafka.engine.world.logger,
      handlers,
      metrics,
      counts: this.#stepCounts,
      cache: this.#cache,
      onStateChange: this.#options.onStateChange && ((bytes) => this.#resizeState(id, bytes)),
      spans: new Spans(kafka.engine, applicationId),
      partitionCount: (topic) =>
        kafka.engine.metadata.topic(topic)?.partitions.length ??
        kafka.engine.topics([topic], { create: true }).then(([info]) => info!.partitions.length),
      openTable: saved === null ? undefined : (store) => saved.open(topology.stores.get(store)!, partition),
      send: (record) => {
        // Async functions may end after the task has moved away.
        if (this.tasks.get(id)?.task === task) this.#recordCollector.add(record)
      },
      watermarks: this.#tracksTime
        ? { lineage: this.#progress!.lineage, accountsForLoss: this.#options.watermarks!.upstream !== undefined }
        : undefined,
      callLimits: this.#options.callLimits,
      defersStart: true,
      wake: () => this.#wake(),
    })
    return task
  }

  /** Returns a function that tells whether a record of `topic` can be joined without waiting for its table. */
  #matchTest(task: Task, topic: string): (key: Buffer) => boolean {
    const lineage = this.#progress?.lineage
    const stores = lineage?.lookupStoresOf(topic) ?? []
    const hasRows = (key: Buffer | null): boolean => key === null || stores.every((store) => task.hasRow(store, key))
    const lookupKey = lineage?.lookupKeyOf(topic)
    if (lookupKey === undefined) return hasRows
    const { partitions } = this.#options.topology.storedParts.store.get(stores[0]!)!
    return (key) => hasRows(lookupKey(key, task.partition, partitions))
  }

  async #openTask(part: SubTopology, partition: number, partitions: readonly TopicPartition[]): Promise<void> {
    const id = taskId(part.id, partition)
    const standby = await this.#standbys.activate(id)
    const task = standby?.task ?? this.#newTask(part, partition)
    await task.codecs.prepare()
    await this.#readCommittedTimes(task)
    await this.#redrives?.open(task)
    let ends: Awaited<ReturnType<typeof restore>>
    try {
      ends = await restore(task, this.#restoreOptions, standby?.offsets)
    } catch (error) {
      if (this.#closing.signal.aborted) return
      throw error
    }
    await resetOffsets(this.#consumer, part, partitions, this.#clock.now())
    const inputs = partitions.map(({ topic }) => new RecordQueue(topic, partition, this.#matchTest(task, topic)))
    const { writers, lineage } = this.#progress ?? {}
    if (lineage !== undefined) {
      // A closing thread still finishes the joins that wait for the history.
      const options = { ...this.#restoreOptions, signal: this.#stopped.signal }
      openHistory(this.#tableHistory, lineage.plainStores, { id, task, ends }, options)
    }
    for (const input of inputs) {
      if (lineage?.isMerged(input.topic) === true) input.mergedTables = lineage.tablesOf(input.topic)
      input.writerIds = writers?.idsOf(input.topic) ?? ''
      if ((await writers?.isInterleaved(input.topic)) === true) task.watermarks!.ceilings.set(input.topic, -1)
    }
    for (const input of inputs) this.#inputs.set(`${input.topic}/${partition}`, input)
    this.tasks.set(id, new ActiveTask(id, task, inputs))
    this.#markActive()
    this.#wake()
  }

  /** Loads the timestamps up to which final results were emitted. The stores retain all later windows. */
  async #readCommittedTimes({ topics, partition, offsetMetadata, watermarks }: Task): Promise<void> {
    const hasOwnTimes = this.#progress !== undefined || this.#redrives !== undefined
    if (!this.#options.topology.needsOffsetMetadata && !hasOwnTimes) return
    const { metadata } = this.#options.kafka.engine
    const inputs = topics.filter((topic) => partition < (metadata.topic(topic)?.partitions.length ?? 0))
    const committed = await this.#consumer.committed(inputs.map((topic) => ({ topic, partition })))
    const times = decodeMetadata(committed)
    for (const [name, time] of times) offsetMetadata.set(name, time)
    if (committed.some((commit) => commit !== null)) watermarks?.expectState(times)
    offsetMetadata.markCommitted()
  }

  async #onRevoked(partitions: readonly TopicPartition[]): Promise<void> {
    if (this.#error === null) await this.#commit(true).catch((error: unknown) => this.#fail(error))
    this.#closeTasks(this.#tasksWith(partitions))
  }

  /** The group has removed this member, so others may have its tasks already. */
  async #onLost(partitions: readonly TopicPartition[]): Promise<void> {
    this.#closeTasks(this.#tasksWith(partitions))
    if (this.#transaction === null) return
    this.#recordCollector.clear()
    await this.#transaction.abort()
    this.#transaction = null
  }

  #tasksWith(partitions: readonly TopicPartition[]): string[] {
    const has = ({ topic, partition }: TopicPartition): boolean =>
      partitions.some((candidate) => candidate.topic === topic && candidate.partition === partition)
    return [...this.tasks].filter(([, { inputs }]) => inputs.some(has)).map(([id]) => id)
  }

  #resizeState(id: string, bytes: number): void {
    this.#stateBytes.set(id, (this.#stateBytes.get(id) ?? 0) + bytes)
    this.#options.onStateChange?.(bytes)
  }

  #releaseState(id: string): void {
    this.#resizeState(id, -(this.#stateBytes.get(id) ?? 0))
  }

  #closeTasks(ids: readonly string[]): void {
    for (const id of ids) {
      for (const input of this.tasks.get(id)!.inputs) {
        input.close()
        this.#inputs.delete(`${input.topic}/${input.partition}`)
      }
      this.tasks.delete(id)
      this.#tableHistory.close(id)
      this.#releaseState(id)
      this.#standbys.deactivate(id)
    }
  }
}

function createProducer({ kafka, transactionalId, transactionTimeoutMs }: ThreadOptions): Producer {
  return kafka.producer({
    traced: 'adopted',
    ...(transactionalId !== null && { transactionalId, lingerMs: TRANSACTION_LINGER_MS, transactionTimeoutMs }),
  })
}
