import { randomUuid, sleep } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import type { StateDir } from '@ottla/state'
import { StreamsError } from '../errors.ts'
import { type QueryHandler, queryHandler } from '../queries/handler.ts'
import { type Parts, Queries } from '../queries/queries.ts'
import type { ExceptionHandlers } from '../runtime/exception-handlers.ts'
import type { StreamsMetrics } from '../runtime/task.ts'
import type { KeyValueStore } from '../state/key-value-store.ts'
import type { Topology } from '../topology/topology.ts'
import { GlobalStores } from './global-stores.ts'
import { createInternalTopics } from './internal-topics.ts'
import { OldMembers } from './old-members.ts'
import { canStartAgain } from './passing-errors.ts'
import { Patterns } from './patterns.ts'
import { ReadOnlyStore } from './read-only-store.ts'
import { StreamThread } from './stream-thread.ts'

export interface KafkaStreamsOptions extends ExceptionHandlers {
  readonly kafka: Kafka
  /** The name of the program. All processes with the same id share the work. The names of internal topics begin with it. */
  readonly applicationId: string
  /**
   * With `exactly_once_v2`, results, state and progress are stored together: after a failure, no record is missing or counted twice. Read the results
   * with `isolationLevel: 'read_committed'`. The default is `at_least_once`, which is faster.
   */
  readonly processingGuarantee?: 'at_least_once' | 'exactly_once_v2'
  /** The time between commits, in ms. Default 30 s, and 100 ms with `exactly_once_v2`. */
  readonly commitIntervalMs?: number
  /**
   * A directory for the state. After a restart, the program reads only the changes that it does not have. Without a directory, the state is in memory, and the
   * program reads all of it from the changelog topics.
   */
  readonly stateDir?: string
  /**
   * `host:port` where the other processes of the program reach the `queryHandler` of this one. They need it to answer queries about the keys of this process.
   */
  readonly applicationServer?: string
  /**
   * In a `streams` group (KIP-1071), the broker assigns the tasks. In a `classic` group, one of the processes does. The default `auto` uses a streams group if the
   * broker offers them, and if the program has no pattern and sets neither `numStandbyReplicas` nor `sessionTimeoutMs`. In a streams group, these two are
   * settings of the group: `streams.num.standby.replicas` and `streams.session.timeout.ms`.
   */
  readonly groupProtocol?: 'auto' | 'streams' | 'classic'
  /** The number of other processes that keep a copy of each task's state. If a process ends, one of them continues its tasks at once. Default 0. */
  readonly numStandbyReplicas?: number
  /** If a process dies, the others take over its work after this time, in ms. Default 45 s. */
  readonly sessionTimeoutMs?: number
  /** The time after which processed records are deleted from repartition topics, in ms. Default 30 s. */
  readonly repartitionPurgeIntervalMs?: number
  /**
   * The time between reports for the console, in ms. They have the topology with the numbers of each step, and go to the topic
   * `<applicationId>-topology-reports`. Default 5 s. With 0, there are no reports and no such topic.
   */
  readonly reportIntervalMs?: number
}

/** After a failure that may pass, the work goes on after this time, in ms. */
const PAUSE_MS = 500

/**
 * Runs a topology.
 *
 *     const streams = new KafkaStreams(builder.build(), { kafka, applicationId: 'sales' })
 *     await streams.run()
 */
export class KafkaStreams {
  /** While the program runs, its patterns have the topics that match. */
  #topology: Topology
  readonly #options: KafkaStreamsOptions
  readonly #queries: Queries
  readonly #groupProtocol: 'auto' | 'streams' | 'classic'
  readonly #metrics: StreamsMetrics = { droppedRecords: 0, restoredRecords: 0 }
  #thread: StreamThread | null = null
  #globals: GlobalStores | null = null
  #stateDir: StateDir | null = null
  #running: Promise<void> | null = null
  #isClosed = false

  constructor(topology: Topology, options: KafkaStreamsOptions) {
    if (!/^[\w.-]+$/.test(options.applicationId)) {
      throw new StreamsError(
        `"${options.applicationId}" cannot be an applicationId: use letters, digits, and the characters . _ -`,
      )
    }
    this.#groupProtocol = groupProtocolOf(topology, options)
    this.#topology = topology
    this.#options = options
    const { kafka, applicationId } = options
    this.#queries = new Queries({
      kafka,
      applicationId,
      topology: () => this.#topology,
      partsOf: (store) => this.#partsOf(store),
    })
  }

  /** The numbers of this process since its start. */
  metrics(): Readonly<StreamsMetrics> {
    return { ...this.#metrics }
  }

  /** Processes records until `close`. Rejects if a step fails. If only a broker fails, the work goes on as soon as possible. */
  run(): Promise<void> {
    this.#running ??= this.#run()
    return this.#running
  }

  /** Finishes the current records, commits, and lets other processes take over. */
  async close(): Promise<void> {
    this.#isClosed = true
    await this.#thread?.close()
    // The caller of `run` gets its error.
    await this.#running?.catch(() => {})
    await this.#globals?.close()
    await this.#stateDir?.close()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close()
  }

  /** Returns the state in this process. With several processes, each has a part of the keys. */
  store<K, V>(name: string): ReadOnlyStore<K, V> {
    if (!this.#topology.stores.has(name)) {
      const names = [...this.#topology.stores.keys()].join(', ')
      throw new StreamsError(`there is no store "${name}": the program has ${names === '' ? 'none' : names}`)
    }
    return new ReadOnlyStore(() => [...this.#partsOf(name).values()] as unknown as KeyValueStore<K, V>[])
  }

  /** Finds the newest value of a key, also if another process has it. Resolves to null if there is none. Needs `applicationServer` in all processes. */
  async query<K, V>(store: string, key: K): Promise<V | null> {
    const codec = this.#queries.codecOf(store)
    const stored = await this.#queries.find(store, codec.encodeKey(key))
    return stored && (codec.decodeValue(stored.value) as V)
  }

  /** Returns a function that answers queries over HTTP. */
  queryHandler(): QueryHandler {
    return queryHandler(this.#queries)
  }

  #partsOf(store: string): Parts {
    const global = this.#globals?.stores.get(store)
    if (global !== undefined) return new Map([[0, global as KeyValueStore<unknown, unknown>]])
    const tasks = [...(this.#thread?.tasks.values() ?? [])]
    return new Map(
      tasks.flatMap(({ task }) => {
        const part = task.stores.get(store) as KeyValueStore<unknown, unknown> | undefined
        return part === undefined ? [] : [[task.partition, part]]
      }),
    )
  }

  async #run(): Promise<void> {
    const { kafka, applicationId, stateDir, processingGuarantee = 'at_least_once' } = this.#options
    const { clock, logger, random } = kafka.engine.world
    const isExact = processingGuarantee === 'exactly_once_v2'
    const commitIntervalMs = this.#options.commitIntervalMs ?? (isExact ? 100 : 30_000)
    const purgeIntervalMs = this.#options.repartitionPurgeIntervalMs ?? 30_000
    const oldMembers = new OldMembers(clock, logger, applicationId)
    if (stateDir !== undefined) {
      // Only programs with a `stateDir` load the native database.
      const state = await import('@ottla/state').catch(withAdvice)
      this.#stateDir = new state.StateDir(`${stateDir}/${applicationId}`)
    }
    const processId = this.#stateDir?.processId(randomUuid(random)) ?? randomUuid(random)
    const transactionalId = isExact ? `${applicationId}-${processId}-1` : null
    const { reportIntervalMs = 5000, errorsDeadLetterQueueTopicName: deadLetterTopic } = this.#options
    const patterns = new Patterns(kafka, applicationId, this.#topology)
    const common = { applicationId, handlers: this.#options, metrics: this.#metrics }
    while (!this.#isClosed) {
      try {
        this.#topology = await patterns.resolve()
        await createInternalTopics(kafka, applicationId, this.#topology, {
          deadLetterTopic,
          hasReports: reportIntervalMs > 0,
        })
        const isolationLevel = isExact ? 'read_committed' : 'read_uncommitted'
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
          processId,
          groupProtocol: this.#groupProtocol,
          reportIntervalMs,
          transactionalId,
          commitIntervalMs,
          purgeIntervalMs,
          sessionTimeoutMs: this.#options.sessionTimeoutMs,
          applicationServer: this.#options.applicationServer,
          numStandbyReplicas: this.#options.numStandbyReplicas ?? 0,
          globals: this.#globals,
          stateDir: this.#stateDir,
        })
        const thread = this.#thread
        // The next thread reads the new topics too.
        patterns.watch(() => void thread.close())
        await thread.run().finally(() => patterns.stop())
      } catch (error) {
        if (OldMembers.refuse(error)) {
          await oldMembers.wait(error)
          continue
        }
        if (!canStartAgain(error)) throw error
        logger.log('warn', 'the program continues at its last commit', { applicationId, reason: error.message })
        await sleep(clock, PAUSE_MS)
      }
    }
  }
}

function groupProtocolOf(topology: Topology, options: KafkaStreamsOptions): 'auto' | 'streams' | 'classic' {
  const { groupProtocol = 'auto', numStandbyReplicas = 0, sessionTimeoutMs } = options
  if (!topology.hasPatterns && numStandbyReplicas === 0 && sessionTimeoutMs === undefined) return groupProtocol
  if (groupProtocol !== 'streams') return 'classic'
  throw new StreamsError(
    topology.hasPatterns
      ? "a streams group cannot read topics by a pattern: use `groupProtocol: 'classic'`"
      : 'a streams group ignores `numStandbyReplicas` and `sessionTimeoutMs`: set `streams.num.standby.replicas` and `streams.session.timeout.ms` of the group instead',
  )
}

/** The published package does not install the database, because most programs do not need it. */
function withAdvice(cause: NodeJS.ErrnoException): never {
  if (cause.code !== 'ERR_MODULE_NOT_FOUND') throw cause
  throw new Error('`stateDir` needs a package that is not installed. Run: npm install lmdb@3', { cause })
}
