import { type Logger, type RegistryConnection, silentLogger } from '@ottla/base'
import { connectRegistry } from '@ottla/http-client'
import { type Awaitable, after } from './dsl/stream-steps.ts'
import { StreamsError } from './errors.ts'
import type { InputRecord, OutputRecord, RawRecord, StreamRecord } from './record.ts'
import { checkRetry, type ExceptionHandlers } from './runtime/exception-handlers.ts'
import { GlobalStore } from './runtime/global-store.ts'
import { markHandled } from './runtime/ordered-calls.ts'
import { type StreamsMetrics, Task } from './runtime/task.ts'
import { checkCacheBytes } from './state/record-cache.ts'
import type { StateStore } from './state/store.ts'
import { VersionedStore } from './state/versioned-store.ts'
import type { Topology } from './topology/topology.ts'
import { combineWatermarks, Lineage } from './watermarks/lineage.ts'

export interface TopologyRunnerOptions extends ExceptionHandlers {
  /** Gets each record that the topology writes, also to its internal topics. Default: the records are forgotten. */
  readonly output?: (topic: string, record: RawRecord) => void
  /** Names of internal topics begin with it. Default: `local`. */
  readonly applicationId?: string
  /** The wall clock, in ms since the epoch. */
  readonly now: () => number
  /** The URL of the registry for serdes of `ottla/schema`. */
  readonly registry?: string | RegistryConnection
  /**
   * The size of the record cache, in bytes. Default 0: no cache.
   */
  readonly statestoreCacheMaxBytes?: number
  /** The number of records after which the cache is flushed, as by a commit. `punctuate` flushes too. Default 1. */
  readonly recordsPerCommit?: number
  /** Gets an estimate of the bytes by which the state grows or shrinks. Global stores do not count. */
  readonly onStateChange?: ((bytes: number) => void) | undefined
  /** Default: no messages. */
  readonly logger?: Logger
  /** @internal Event time advances only through `advanceWatermarks`. */
  readonly hasWatermarks?: boolean
}

/**
 * Runs a topology inside this process, over records that you give it. It needs no broker, and its state is in memory.
 * Each topic has one partition.
 *
 *     const runner = new TopologyRunner(builder.build(), { now: Date.now })
 *     await runner.process('orders', { key, value, timestamp, headers })
 */
export class TopologyRunner {
  readonly #task: Task
  readonly #options: TopologyRunnerOptions
  /** The records that are not processed yet, and the next offset, for each topic. */
  readonly #inputs = new Map<string, { readonly queue: InputRecord[]; offset: number }>()
  /** Keyed by source topic. */
  readonly #globals = new Map<string, GlobalStore>()
  readonly #globalStores = new Map<string, StateStore>()
  readonly #metrics: StreamsMetrics = { droppedRecords: 0, lateRecords: 0, unmatchedRecords: 0, restoredRecords: 0 }
  readonly #lineage: Lineage | undefined
  #isStarted = false
  #uncommitted = 0

  constructor(topology: Topology, options: TopologyRunnerOptions) {
    const { applicationId = 'local', now, logger = silentLogger } = options
    const { statestoreCacheMaxBytes: maxBytes = 0 } = options
    checkCacheBytes(maxBytes)
    checkRetry(options)
    this.#options = options
    const registry =
      typeof options.registry === 'string' ? connectRegistry({ url: options.registry }) : options.registry
    const common = { topology, applicationId, now, logger, registry, handlers: options, metrics: this.#metrics }
    for (const topic of topology.globalStores.keys()) {
      const global = new GlobalStore(topic, common)
      this.#globals.set(topic, global)
      this.#globalStores.set(global.name, global.store)
    }
    this.#lineage = options.hasWatermarks === true ? new Lineage(topology, applicationId) : undefined
    this.#task = new Task({
      ...common,
      watermarks: this.#lineage && { lineage: this.#lineage, isManual: true, accountsForLoss: true },
      nodes: topology.subTopologies().flatMap((part) => part.nodes),
      partition: 0,
      cache: { maxBytes, bytes: 0 },
      globalStores: this.#globalStores,
      partitionCount: () => 1,
      send: (record) => this.#handleOutput(record),
      onStateChange: options.onStateChange,
      defersStart: true,
    })
    for (const topic of this.#task.topics) this.#inputOf(topic)
    void markHandled(this.#start())
  }

  /** Synchronous unless serdes must contact the registry. After a failure, the next call retries. */
  #start(): Promise<void> | undefined {
    if (this.#isStarted) return undefined
    const work = [this.#task, ...this.#globals.values()].flatMap(({ codecs }) => codecs.prepare() ?? [])
    if (work.length > 0) return Promise.all(work).then(() => this.#start())
    this.#isStarted = true
    this.#task.start()
    return undefined
  }

  /** Returns the counters of this runner since its start. */
  metrics(): Readonly<StreamsMetrics> {
    return { ...this.#metrics }
  }

  /** True if the topology has a source for this topic. */
  reads(topic: string): boolean {
    return this.#globals.has(topic) || this.#task.reads(topic)
  }

  /**
   * Resolves when all steps have processed the record. Wait for that before the next call. Rejects with a
   * `ProcessingError` if a step fails. Rejects with StreamsError if the topology does not read the topic.
   */
  async process(topic: string, record: RawRecord): Promise<void> {
    if (!this.reads(topic)) {
      throw new StreamsError('INVALID_USAGE', `cannot process the record: the topology does not read topic "${topic}"`)
    }
    if (!this.#isStarted) await this.#start()
    this.#enqueue(topic, record)
    await this.#processQueued(this.#options.recordsPerCommit ?? 1)
  }

  /**
   * @internal Like `process`, for a deserialized record of the topic `origin.topic`. It does not commit, and returns a
   * promise only if it has to wait.
   */
  processDeserialized(record: StreamRecord): Awaitable<void> {
    if (!this.#isStarted) return after(this.#start(), () => this.processDeserialized(record))
    this.#task.processDeserialized(record)
    return this.#processRepartitioned()
  }

  #processRepartitioned(): Awaitable<void> {
    while (!this.#task.hasPendingCalls) {
      const next = this.#takeOldest()
      if (next === undefined) return undefined
      this.#task.process(next)
    }
    return this.#task.finishCalls().then(() => this.#processRepartitioned())
  }

  /** @internal Flushes caches and stores. */
  async commit(): Promise<void> {
    await this.#commit()
    await this.#processQueued(1)
  }

  /** @internal Sets the watermark of all source topics. Awaits `pause` after each result that becomes final. */
  async advanceWatermarks(time: number, pause: () => Promise<void>): Promise<void> {
    if (!this.#isStarted) await this.#start()
    const lineage = this.#lineage!
    const watermarks = this.#task.watermarks!
    for (const topic of lineage.topics) {
      const upstream = lineage.ofTopic(topic)
      watermarks.raise(
        topic,
        upstream.size === 0 ? time : combineWatermarks(upstream, (upstreamTopic) => watermarks.ofTopic(upstreamTopic)),
      )
      await this.#task.advanceWatermarks(() => this.#processQueued(1).then(pause))
      await this.#processQueued(1)
    }
  }

  /** @internal Lets versioned tables expire their history although the watermark stands still. */
  releaseHistory(): void {
    for (const store of this.#task.stores.values()) {
      if (store instanceof VersionedStore) store.releaseHistory()
    }
  }

  /** Runs the wall-clock punctuators that are due. */
  async punctuate(): Promise<void> {
    if (!this.#isStarted) await this.#start()
    this.#task.punctuate()
    await this.commit()
  }

  /** Returns a store by its name, to look at its state. Throws StreamsError if there is none. */
  store<S extends StateStore>(name: string): S {
    const store = this.#task.stores.get(name) ?? this.#globalStores.get(name)
    if (store !== undefined) return store as S
    const names = [...this.#task.stores.keys(), ...this.#globalStores.keys()]
    throw new StreamsError(
      'UNKNOWN_STORE',
      `store "${name}" does not exist. Available stores: ${names.join(', ') || 'none'}`,
    )
  }

  async #processQueued(recordsPerCommit: number): Promise<void> {
    for (let next = this.#takeOldest(); next !== undefined; next = this.#takeOldest()) {
      const global = this.#globals.get(next.topic)
      if (global !== undefined) {
        await global.apply([next])
      } else {
        this.#task.process(next)
        await (++this.#uncommitted < recordsPerCommit ? this.#task.finishCalls() : this.#commit())
      }
    }
  }

  async #commit(): Promise<void> {
    this.#uncommitted = 0
    await this.#task.settle()
    this.#task.offsetMetadata.markCommitted()
  }

  /** Takes the oldest record of all inputs, as a task does. */
  #takeOldest(): InputRecord | undefined {
    let oldest: InputRecord[] = []
    for (const { queue } of this.#inputs.values()) {
      if (queue.length > 0 && (oldest.length === 0 || queue[0]!.timestamp < oldest[0]!.timestamp)) oldest = queue
    }
    return oldest.shift()
  }

  #enqueue(topic: string, { key, value, timestamp, headers }: RawRecord): void {
    const input = this.#inputOf(topic)
    input.queue.push({ topic, partition: 0, offset: input.offset++, key, value, timestamp, headers })
  }

  #inputOf(topic: string): { readonly queue: InputRecord[]; offset: number } {
    const input = this.#inputs.get(topic) ?? { queue: [], offset: 0 }
    this.#inputs.set(topic, input)
    return input
  }

  #handleOutput({ topic, key, value, timestamp, headers }: OutputRecord): void {
    const record = { key, value, timestamp: timestamp ?? this.#options.now(), headers }
    this.#options.output?.(topic, record)
    if (this.reads(topic)) this.#enqueue(topic, record)
  }
}
