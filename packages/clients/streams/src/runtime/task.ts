import type { Clock, Logger, RegistryConnection } from '@ottla/base'
import type { Spans } from '@ottla/client/internal'
import type { StateTable } from '@ottla/streams-state'
import type { Awaitable } from '../dsl/stream-steps.ts'
import { isFatal, ProcessingError, StreamsError } from '../errors.ts'
import {
  BACKDATED,
  type InputRecord,
  NO_HEADERS,
  type Origin,
  type OutputRecord,
  type RawRecord,
  type StreamRecord,
  TIMER,
} from '../record.ts'
import { KeyValueStore } from '../state/key-value-store.ts'
import { type CacheBudget, StoreCache } from '../state/record-cache.ts'
import type { Changelog, StateStore } from '../state/store.ts'
import { Codecs } from '../state/store-codec.ts'
import { MeasuredTable, MemoryTable } from '../state/table.ts'
import type { SubTopology } from '../topology/sub-topologies.ts'
import { matches, type SinkNode, type SourceNode, type Topology, type TopologyNode } from '../topology/topology.ts'
import { EVENT_TIME_HEADER, withTimeHeader } from '../watermarks/headers.ts'
import { expiresByEventTime, TaskWatermarks, type WatermarkSettings } from '../watermarks/task-watermarks.ts'
import { CallLimits } from './call-limits.ts'
import { deadLetter, type Redriven, returnedLetter, type StepFailure } from './dead-letters.ts'
import { createRecordReader, originOf, sinkStep, sourceStep, type TopicContext } from './edges.ts'
import { canContinue, type ExceptionHandlers, withoutDetails } from './exception-handlers.ts'
import { OffsetMetadata } from './offset-metadata.ts'
import { type CallOwner, type CallSubject, isPromise, OrderedCalls } from './ordered-calls.ts'
import { PlaintextGuard } from './plaintext-guard.ts'
import type { ProcessorContext, Step } from './processor.ts'
import { Punctuations } from './punctuations.ts'
import { type Retrier, retrierOf } from './retries.ts'
import { TaskSpans } from './task-spans.ts'
import { changelogTopic, sourceTopics, storedPart, topicName } from './topic-names.ts'

/** The number of records that may wait for async functions. */
export const MAX_PENDING_CALLS = 1000

export interface TaskOptions {
  readonly topology: Topology
  /** The sub-topology that this task runs. */
  readonly nodes: SubTopology['nodes']
  readonly applicationId: string
  readonly partition: number
  /** The stores of global tables. All tasks share them. */
  readonly globalStores: ReadonlyMap<string, StateStore>
  readonly registry?: RegistryConnection | undefined
  /** True for the task of a global store, which is in memory and has no changelog. */
  readonly isGlobal?: boolean
  /** For the serdes of stores. Default: `registry`. */
  readonly storeRegistry?: RegistryConnection
  readonly logger: Logger
  /** The wall clock, in ms since the epoch. */
  readonly now: () => number
  readonly clock?: Clock
  /** True if the task has moved to another member. */
  readonly hasMoved?: () => boolean
  readonly handlers: ExceptionHandlers
  readonly metrics: StreamsMetrics
  /** Per-step counters, which tasks may share. */
  readonly counts?: Map<string, StepCounts>
  readonly partitionCount: (topic: string) => Awaitable<number>
  /** Called with each change in the size of the in-memory state, in bytes. */
  readonly onStateChange?: ((bytes: number) => void) | undefined
  /** Opens the table of a store. Undefined: all state is only in memory. */
  readonly openTable?: ((store: string) => StateTable) | undefined
  /** Without it, or with 0 bytes, no store has a record cache. */
  readonly cache?: CacheBudget
  /** Receives output and changelog records, in order. */
  readonly send: (record: OutputRecord) => void
  /** True if the owner restores the stores first, and then calls `start`. */
  readonly defersStart?: boolean
  /** Called when an async function has ended. */
  readonly wake?: () => void
  /** Tasks may share these. */
  readonly callLimits?: CallLimits
  /** Omit to disable tracing. */
  readonly spans?: Spans
  /** Omit to use stream time, as Java does. */
  readonly watermarks?: WatermarkSettings | undefined
}

/** Counters across all tasks of an application. */
export interface StreamsMetrics {
  /** The records that were skipped, for example because they came too late, or because a function failed. */
  droppedRecords: number
  /** The records that have missed the grace period of at least one window or join. */
  lateRecords: number
  /** The stream records for which an inner join with a table found no row. */
  unmatchedRecords: number
  /** The changelog records that were read to complete the state. */
  restoredRecords: number
}

export interface StepCounts {
  records: number
  dropped: number
}

interface Source {
  readonly process: (record: InputRecord) => void
  readonly forward: Step
  /** Set if the source has a timestamp extractor. */
  readonly read: ReturnType<typeof createRecordReader> | undefined
}

/** The guard of the task that fills each global store. */
const globalGuards = new WeakMap<StateStore, PlaintextGuard>()

/** Processes one partition of one sub-topology. */
export class Task {
  readonly partition: number
  readonly stores: Map<string, StateStore> = new Map()
  /** The tables of the stores on disk. */
  readonly tables: Map<string, StateTable> = new Map()
  /** Committed by the caller together with the input offsets. */
  readonly offsetMetadata: OffsetMetadata = new OffsetMetadata()
  /** The caller must prepare these codecs before the task starts. */
  readonly codecs: Codecs
  readonly watermarks: TaskWatermarks | undefined
  readonly #options: TaskOptions
  readonly #guard: PlaintextGuard
  readonly #internalTopics: ReadonlySet<string>
  readonly #steps = new Map<string, Step>()
  readonly #sources = new Map<string, Source>()
  readonly #patterns: { readonly node: SourceNode; readonly context: ProcessorContext }[] = []
  readonly #calls = new Map<string, OrderedCalls>()
  readonly #callLimits: CallLimits
  readonly #retrier: Retrier | undefined
  readonly #partRepeaters = new Map<string, (record: StreamRecord, part: never) => void>()
  /** In the order of the topology. */
  readonly #caches: StoreCache[] = []
  readonly #counts: Map<string, StepCounts>
  readonly #streamTimePunctuations = new Punctuations()
  readonly #wallClockPunctuations = new Punctuations()
  /** null until a record arrives while the application has OpenTelemetry. */
  #spans: TaskSpans | null = null
  #streamTime = -1
  #lastLateRecord: StreamRecord | null = null
  #pendingCalls = 0
  /** When a call last ended, or the first pending one began, on the monotonic clock. */
  #progressAt = 0
  #error: Error | null = null
  readonly #idleWaiters: (() => void)[] = []
  readonly #fullnessTests: (() => boolean)[] = []
  readonly #batchEndCallbacks: (() => void)[] = []
  readonly #startCallbacks: (() => void)[] = []

  constructor(options: TaskOptions) {
    this.#options = options
    this.partition = options.partition
    this.#guard = new PlaintextGuard(options.isGlobal === true ? 'all' : (options.handlers.allowPlaintext ?? []))
    this.codecs = new Codecs(options.storeRegistry ?? options.registry)
    const { applicationId, topology } = options
    this.#internalTopics = new Set(
      Array.from(topology.internalTopics, (name) => topicName(applicationId, topology, name)),
    )
    this.watermarks = options.watermarks && new TaskWatermarks(topology, options.watermarks, this.offsetMetadata)
    this.#counts = options.counts ?? new Map<string, StepCounts>()
    this.#callLimits = options.callLimits ?? new CallLimits()
    const { clock, handlers } = options
    this.#retrier = retrierOf(handlers.retry ?? {}, { clock, hasEnded: () => this.#hasEnded })
    for (const node of options.nodes) {
      if (node.type === 'processor') {
        for (const name of node.stores) this.#openStore(name)
      }
    }
    if (options.isGlobal === true) {
      for (const store of this.stores.values()) globalGuards.set(store, this.#guard)
    }
    // Build in reverse, because each step refers to its children.
    for (const node of options.nodes.toReversed()) this.#addStep(node)
    if (!options.defersStart) this.start()
  }

  /** Creates the processors of the user, which may read their stores immediately. Further calls do nothing. */
  start(): void {
    this.watermarks?.start()
    for (const run of this.#startCallbacks.splice(0)) run()
  }

  /** Backpressure: true if too many records are waiting for async functions. */
  get isFull(): boolean {
    return (
      this.#pendingCalls > 0 &&
      (this.#pendingCalls >= MAX_PENDING_CALLS || this.#fullnessTests.some((isFull) => isFull()))
    )
  }

  get hasPendingCalls(): boolean {
    return this.#pendingCalls > 0
  }

  /** For how long the pending calls have made no progress, in ms. */
  get stalledMs(): number {
    return this.#pendingCalls === 0 ? 0 : this.#monotonic() - this.#progressAt
  }

  get #hasEnded(): boolean {
    return this.#error !== null || this.#options.hasMoved?.() === true
  }

  #monotonic(): number {
    return this.#options.clock?.monotonic() ?? 0
  }

  /** The topics that the sources have named. */
  get topics(): string[] {
    const { applicationId, topology, nodes } = this.#options
    return sourceTopics(applicationId, topology, { nodes })
  }

  /** The number of records that wait for an async function in this step. */
  waiting(step: string): number {
    return this.#calls.get(step)?.size ?? 0
  }

  /** False if this is a key-value store without a current value for the serialized key. */
  hasRow(storeName: string, key: Buffer): boolean {
    const store = this.stores.get(storeName)
    return !(store instanceof KeyValueStore) || store.getById(key.toString('latin1')) !== null
  }

  reads(topic: string): boolean {
    if (this.#sources.has(topic)) return true
    const found = this.#patterns.find(({ node }) => matches(node, topic))
    if (found === undefined || topic.startsWith(`${this.#options.applicationId}-`)) return false
    this.#addSource(found.node, topic, found.context)
    return true
  }

  /** Returns the timestamp by which inputs are ordered. Falls back to the record's own if extraction is async. */
  timeOf(input: InputRecord): number {
    const { read } = this.#sources.get(input.topic)!
    try {
      const record = read?.(input, originOf(input)) ?? input
      if (!isPromise(record)) return record.timestamp
      record.catch(() => {})
    } catch {
      // `process` gets the same error, and handles it.
    }
    return input.timestamp
  }

  /** Processes a record. Throws if that fails. Async functions may still run afterwards: see `settle`. */
  process(record: InputRecord): void {
    if (this.#error !== null) throw this.#error
    const source = this.#sources.get(record.topic)!
    // Stream time advances even if the record cannot be deserialized.
    if (source.read === undefined) this.#advanceStreamTime(record.timestamp)
    const { spans } = this.#options
    if (spans?.isActive === true) (this.#spans ??= new TaskSpans(spans)).process(record, source.process)
    else source.process(record)
    this.#streamTimePunctuations.run(this.#streamTime)
  }

  /** Like `process`, for a record that needs no deserialization. */
  processDeserialized(record: StreamRecord): void {
    if (this.#error !== null) throw this.#error
    this.#advanceStreamTime(record.timestamp)
    this.#sources.get(record.origin.topic)!.forward(record)
    this.#streamTimePunctuations.run(this.#streamTime)
  }

  /** Like `process`, for a dead letter of this task. */
  redrive({ input, stepInput }: Redriven): void {
    if (stepInput === null) return this.process(input)
    const { step, key, value, timestamp, headers, part } = stepInput
    const record = { key, value, timestamp, headers, origin: originOf(input) }
    const repeat = part === undefined ? this.#steps.get(step) : this.#partRepeaters.get(step)
    try {
      repeat!(record, part as never)
    } catch (error) {
      this.#handleError({ node: this.#options.topology.nodes.get(step)!, subject: record, part }, error)
    }
  }

  /** Writes a redriven record back to the dead letter topic. */
  refuseRedrive(record: RawRecord, reason: string): void {
    const { handlers, logger, send } = this.#options
    logger.log('warn', 'returned a redriven record to the dead letter topic', { reason })
    send(returnedLetter(handlers.errorsDeadLetterQueueTopicName!, record, reason))
  }

  /** Fails the task, without waiting for its async functions. */
  stop(error: Error): void {
    this.#error ??= error
    this.#wake()
    this.#options.wake?.()
  }

  /** Writes the mini-batches to their stores. */
  endBatch(): void {
    for (const run of this.#batchEndCallbacks) run()
  }

  /** Runs the due wall-clock punctuators. Returns the next due time, or null. Throws if a call has failed. */
  punctuate(): number | null {
    if (this.#error !== null) throw this.#error
    this.#wallClockPunctuations.run(this.#options.now())
    return this.#wallClockPunctuations.next
  }

  /**
   * Call before a commit. Resolves when no async function runs any more, and all output was sent. Rejects if a function
   * has failed.
   */
  async settle(): Promise<void> {
    await this.drain()
    for (const store of this.stores.values()) store.flush?.()
  }

  /** Resolves when the caches are empty, and no async function runs any more. Rejects if a function has failed. */
  async drain(): Promise<void> {
    await this.finishCalls()
    // A flush can fill the caches after it, also through async functions.
    for (let next = this.#nextCache(); next !== undefined; next = this.#nextCache()) {
      next.flush()
      await this.finishCalls()
    }
    this.endBatch()
  }

  /**
   * Emits the results that the watermarks have made final, and awaits `pause` after each. Once `isOverBudget` returns
   * true, it leaves the rest to the next call. Rejects like `drain`.
   */
  async advanceWatermarks(pause: () => Awaitable<void>, isOverBudget?: () => boolean): Promise<void> {
    await this.drain()
    for (const results of this.watermarks!.advance(this.#monotonic())) {
      for (const isConsistent of results) {
        if (this.isFull) await this.finishCalls()
        await pause()
        if (isConsistent && isOverBudget?.() === true) return await this.drain()
      }
      await this.drain()
    }
  }

  /** Flushes the caches as far as possible without blocking. */
  flushCaches(): void {
    if (this.#error !== null) throw this.#error
    for (const cache of this.#caches) {
      if (!this.isFull) cache.flush()
    }
  }

  #nextCache(): StoreCache | undefined {
    return this.#caches.find(({ isEmpty }) => !isEmpty)
  }

  /** Resolves when no async function runs any more. Rejects if a function has failed. */
  async finishCalls(): Promise<void> {
    if (this.#pendingCalls > 0 && this.#error === null) {
      await new Promise<void>((resolve) => this.#idleWaiters.push(resolve))
    }
    if (this.#error !== null) throw this.#error
  }

  #advanceStreamTime(time: number): void {
    if (time > this.#streamTime) this.#streamTime = time
  }

  #wake(): void {
    for (const resolve of this.#idleWaiters.splice(0)) resolve()
  }

  #openStore(name: string): void {
    if (this.stores.has(name) || this.#options.globalStores.has(name)) return
    const { topology, applicationId, partition, send, openTable, cache: budget } = this.#options
    const topic = changelogTopic(applicationId, topology, name)
    const { onStateChange } = this.#options
    const inMemory = (): MemoryTable => (onStateChange ? new MeasuredTable(onStateChange) : new MemoryTable())
    const table = openTable?.(name)
    if (table !== undefined) this.tables.set(name, table)
    const builder = topology.storeOf(name)
    const watermark = this.watermarks?.ofStore(name)
    // Brokers expire and compact by record timestamp, which would delete the live state of a replay of old data.
    const usesWallClock = watermark !== undefined && expiresByEventTime(builder)
    const log: Changelog = (key, value, timestamp, headers = NO_HEADERS) => {
      this.#guard.checkHeaders(topic, headers)
      const change = { topic, partition, key, value, timestamp: timestamp ?? undefined, headers, refused: undefined }
      if (usesWallClock) {
        send({ ...change, timestamp: undefined, headers: withTimeHeader(headers, EVENT_TIME_HEADER, change.timestamp) })
      } else {
        send(change)
      }
    }
    const isCached = builder.isCached === true && budget !== undefined && budget.maxBytes > 0
    const cache = isCached ? new StoreCache(budget, log, () => this.isFull) : undefined
    if (cache !== undefined) this.#caches.push(cache)
    this.stores.set(
      name,
      builder.create(this.codecs.of(topic, this.#guard), log, table ?? inMemory(), cache, watermark),
    )
  }

  #addStep(node: TopologyNode): void {
    const { topology, applicationId } = this.#options
    const context = this.#contextOf(node)
    if (node.type === 'source') {
      for (const topic of node.topics) this.#addSource(node, topicName(applicationId, topology, topic), context)
      if (node.pattern !== undefined) this.#patterns.unshift({ node, context })
      return
    }
    const step = node.type === 'sink' ? this.#sink(node, context) : node.supplier(context)
    const guarded = this.#withErrorHandler(node, step, (record: StreamRecord) => record, this.#countsOf(node))
    this.#steps.set(node.name, guarded)
  }

  #addSource(node: SourceNode, topic: string, context: ProcessorContext): void {
    const step = sourceStep(node, this.#topicContextOf(topic), context, (time) => this.#advanceStreamTime(time))
    const read = node.timestampExtractor && createRecordReader(node, this.#topicContextOf(topic))
    this.#sources.set(topic, {
      process: this.#withErrorHandler(
        node,
        step,
        (input) => ({ key: input.key, origin: originOf(input) }),
        this.#countsOf(node),
      ),
      forward: context.forward,
      read,
    })
  }

  #topicContextOf(topic: string): TopicContext {
    return {
      topic,
      registry: this.#options.registry,
      isInternal: this.#internalTopics.has(topic),
      encryption: this.#guard,
    }
  }

  #countsOf({ name }: TopologyNode): StepCounts {
    const counts = this.#counts.get(name) ?? { records: 0, dropped: 0 }
    this.#counts.set(name, counts)
    return counts
  }

  #sink(node: SinkNode, context: ProcessorContext): Step {
    const { topology, applicationId, handlers, partitionCount } = this.#options
    const send = (record: OutputRecord): void => this.#options.send(this.#spans?.adopt(record) ?? record)
    const canSkip = (handlers.productionExceptionHandler ?? 'fail') !== 'fail'
    const refused = canSkip
      ? (subject: StreamRecord, error: unknown) => this.#handleError({ node, subject }, error)
      : undefined
    const topic = typeof node.topic === 'string' ? topicName(applicationId, topology, node.topic) : node.topic
    return sinkStep(node, context, {
      topic,
      send,
      partitionCount,
      refused,
      topicContextOf: (name) => this.#topicContextOf(name),
    })
  }

  #contextOf(node: TopologyNode): ProcessorContext {
    const children = this.#options.nodes.filter(({ parents }) => parents.includes(node.name))
    const next = children.map(({ name }) => this.#steps.get(name)!)
    const forward: ProcessorContext['forward'] = (record, to) => {
      if (to !== undefined) {
        this.#steps.get(to)!(record)
      } else {
        for (const step of next) step(record)
      }
    }
    const drop: ProcessorContext['drop'] = ({ origin }, reason) => this.#drop(node, origin, reason)
    const observe = this.watermarks?.observerFor(node, { now: this.#options.now, drop })
    const observeAndForward: ProcessorContext['forward'] = (record, to) => {
      const observed = observe!(record)
      if (observed !== null) forward(observed, to)
    }
    return {
      applicationId: this.#options.applicationId,
      forward: observe ? observeAndForward : forward,
      call: this.#callerOf(node),
      onRedrivenPart: (repeat) => void this.#partRepeaters.set(node.name, repeat),
      survivesFailures:
        this.#retrier !== undefined || (this.#options.handlers.processingExceptionHandler ?? 'fail') !== 'fail',
      headersChanged: (before, after) => this.#guard.headersChanged(before, after),
      store: <S extends StateStore>(name: string) => (this.stores.get(name) ?? this.#globalStore(name)) as S,
      storedNameOf: (name) => storedPart(this.#options.topology, 'store', name).storedName,
      partitionCount: (topic) =>
        this.#options.partitionCount(topicName(this.#options.applicationId, this.#options.topology, topic)),
      codecOf: (topic) => this.codecs.of(topicName(this.#options.applicationId, this.#options.topology, topic)),
      onStart: (run) => void this.#startCallbacks.push(run),
      onBatchEnd: (run) => void this.#batchEndCallbacks.push(run),
      schedule: (type, intervalMs, run) => {
        const punctuate = this.#withErrorHandler(node, run, () => TIMER, { records: 0 })
        if (type === 'STREAM_TIME') return this.#streamTimePunctuations.schedule(0, intervalMs, punctuate)
        return this.#wallClockPunctuations.schedule(this.#options.now() + intervalMs, intervalMs, punctuate)
      },
      streamTime: () => this.#streamTime,
      offsetMetadata: this.offsetMetadata,
      now: this.#options.now,
      clock: this.#options.clock,
      hasEnded: () => this.#hasEnded,
      limitPending: (limit) => void this.#fullnessTests.push(() => this.#pendingCalls >= limit()),
      drop,
      countUnmatched: () => {
        this.#options.metrics.unmatchedRecords++
      },
      backdate: (origin) => this.watermarks?.backdate(origin) ?? origin,
      dropLate: (...details) => this.#dropLate(node, ...details),
      watermarkOf: (store) => this.watermarks?.ofStore(store),
    }
  }

  #globalStore(name: string): StateStore | undefined {
    const store = this.#options.globalStores.get(name)
    const guard = store && globalGuards.get(store)
    if (guard !== undefined) this.#guard.include(guard)
    return store
  }

  /** Sources and sinks call only serdes, which have their own limits and retries. */
  #callerOf(node: TopologyNode): ProcessorContext['call'] {
    const isProcessor = node.type === 'processor'
    const calls = new OrderedCalls(this.#ownerOf(node), isProcessor ? this.#callLimits.of(node.name) : undefined)
    const retrier = isProcessor ? this.#retrier : undefined
    this.#calls.set(node.name, calls)
    this.#fullnessTests.push(() => calls.isBacklogged)
    return (subject, run, use, options) => {
      if (this.#spans === null) return calls.call(subject, retrier?.(run) ?? run, use, options)
      const [tracedRun, tracedUse] = this.#spans.call(subject.origin, run, use)
      return calls.call(subject, retrier?.(tracedRun) ?? tracedRun, tracedUse, options)
    }
  }

  #ownerOf(node: TopologyNode): CallOwner {
    return {
      began: () => {
        if (this.#pendingCalls++ === 0) this.#progressAt = this.#monotonic()
        if (node.type === 'processor') this.#callLimits.hasAsyncSteps = true
      },
      ended: () => {
        this.#progressAt = this.#monotonic()
        if (--this.#pendingCalls === 0) this.#wake()
        this.#options.wake?.()
      },
      failed: (subject, error, part) => {
        // Its attempts may have been cut short, and the record will be processed again.
        if (this.#hasEnded) throw error
        this.#handleError({ node, subject, part }, error)
      },
      stop: (error) => this.stop(error as Error),
      hasEnded: () => this.#hasEnded,
      now: () => this.#monotonic(),
    }
  }

  /**
   * Applies the exception handler: skips the failed record, or throws an error naming the step and the input record.
   */
  #handleError(failure: StepFailure, cause: unknown): void {
    // A downstream step's handler has already decided to fail.
    if (cause instanceof ProcessingError) throw cause
    const { handlers, send } = this.#options
    const {
      node,
      subject: { origin },
    } = failure
    const error = new ProcessingError(node.name, origin, cause)
    const reported = this.#guard.hasDecrypted ? withoutDetails(error) : error
    this.#spans?.fail(origin, reported.cause)
    const isLate = cause instanceof StreamsError && ['LATE_RECORD', 'TABLE_HISTORY_LOST'].includes(cause.code)
    const isParkedAgain = isLate && this.#canParkAgain(origin)
    if (!isParkedAgain && (isFatal(cause) || !canContinue(handlers, node.type, error))) throw error
    this.#drop(node, origin, reported.message)
    const topic = handlers.errorsDeadLetterQueueTopicName
    if (topic === undefined) return
    const letter = deadLetter(topic, this.#options, failure, reported, this.#guard.hasDecrypted)
    send(this.#spans?.adopt(letter, origin) ?? letter)
  }

  #drop(node: TopologyNode, { topic, partition, offset }: Origin, reason: string): void {
    const { logger, metrics } = this.#options
    metrics.droppedRecords++
    this.#countsOf(node).dropped++
    logger.log('warn', 'skipped a record', { reason, step: node.name, topic, partition, offset })
  }

  #dropLate(node: TopologyNode, record: StreamRecord, reason: string, hasGrace: boolean, eventTime: number): void {
    const { partitionTime = -1 } = record.origin
    const isBackdated = partitionTime === BACKDATED
    const { onLateRecord } = this.#options.handlers
    const mayDrop = this.watermarks === undefined || onLateRecord !== undefined || (hasGrace && !isBackdated)
    if (!mayDrop || this.#canParkAgain(record.origin)) {
      // With a grace period, lateness is also judged by the time of the record's own partition.
      const lateMs = Math.max(eventTime, partitionTime) - record.timestamp
      const advice = isBackdated
        ? 'A processor has set its timestamp, which watermarks cannot follow: use a `timestampExtractor`, or `watermarks: false`'
        : hasGrace
          ? 'To include it, rebuild the application'
          : 'Set `graceMs` to how long the window should wait. Later records are then dropped, unless they are redriven'
      throw new StreamsError('LATE_RECORD', `the record is ${lateMs} ms late, and ${reason}. ${advice}`)
    }
    this.#drop(node, record.origin, reason)
    // A record can miss several overlapping windows.
    if (record === this.#lastLateRecord) return
    this.#lastLateRecord = record
    this.#options.metrics.lateRecords++
    onLateRecord?.(record, reason)
  }

  /** A redriven record that is late stays a dead letter, whatever the handlers say. */
  #canParkAgain({ isRedriven }: Origin): boolean {
    return isRedriven === true && this.#options.handlers.errorsDeadLetterQueueTopicName !== undefined
  }

  #withErrorHandler<R>(
    node: TopologyNode,
    step: (record: R) => void,
    subjectOf: (record: R) => CallSubject,
    counts: { records: number },
  ): (record: R) => void {
    return (record) => {
      counts.records++
      try {
        step(record)
      } catch (error) {
        this.#handleError({ node, subject: subjectOf(record) }, error)
      }
    }
  }
}
