import { type OptionRules, option, optionsProblem } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { StreamsError } from '../errors.ts'
import { checkRetry, type ExceptionHandlers, HANDLER_OPTIONS } from '../runtime/exception-handlers.ts'
import { checkCacheBytes } from '../state/record-cache.ts'
import type { Topology } from '../topology/topology.ts'
import { usesEventTime } from '../watermarks/task-watermarks.ts'
import type { Upstream } from '../watermarks/upstream.ts'
import { isExactlyOnce } from './guarantee.ts'
import type { TaskPool } from './task-pool.ts'

export interface WatermarkOptions {
  /**
   * A source partition that is fully processed and receives nothing for this long stops holding back event time.
   * Default 10 s if results wait for event time, as final results and outer joins do, and otherwise 5 minutes.
   * `Infinity` waits for every partition. An idle partition follows the slowest active one, but only up to the newest
   * time that had been reached one timeout ago. A jump in its own time then needs no confirming record.
   */
  readonly idleTimeoutMs?: number
  /**
   * The longest that a record takes from its event time to its topic, in ms. If set, event time follows the wall clock
   * at this distance in every partition that is read to its end, so a quiet topic closes its last window. Records that
   * take longer can be late. The process then keeps polling watermarks four times a second, which costs more CPU.
   */
  readonly maxDelayMs?: number | undefined
  /**
   * How long a record waits for its row if a table lacks it, in ms. The rows of one database transaction reach their
   * topics in any order. Default 1 s for a versioned table, and otherwise 100 ms.
   */
  readonly joinWaitMs?: number | undefined
  /** @internal */
  readonly upstream?: Upstream
}

export interface KafkaStreamsOptions extends ExceptionHandlers {
  /** The client through which the application reaches the cluster. */
  readonly kafka: Kafka
  /**
   * The name of the application. All processes with the same id share the work. The names of internal topics begin with
   * it.
   */
  readonly applicationId: string
  /**
   * The ids of incompatible changes to accept instead of rebuilding the state. The error that refuses a change gives
   * its id, and says what accepting it means. An id applies to that change alone, so it can stay in the code.
   */
  readonly acceptChanges?: readonly string[]
  /**
   * With the default, `exactly_once_v2`, results, state and progress are stored together: after a failure, no record is
   * missing or counted twice. Read the results with `isolationLevel: 'read_committed'`. `at_least_once` needs no
   * transactions, but its results can be wrong after a crash.
   */
  readonly processingGuarantee?: 'at_least_once' | 'exactly_once_v2'
  /**
   * With `read_uncommitted`, the application also processes the records of open and aborted transactions, which
   * requires `at_least_once`. Default `read_committed`.
   */
  readonly isolationLevel?: 'read_committed' | 'read_uncommitted'
  /**
   * The time between commits, in ms. Each commit flushes the record cache. Default 100 ms. With `at_least_once`, the
   * default is 30 s unless the topology uses `watermarks` for windows or joins of a stream, and the cache is also
   * flushed when all input is processed.
   */
  readonly commitIntervalMs?: number
  /**
   * The size of the record cache, in bytes. It combines the changes of each key of a table, so that the changelog and
   * downstream steps get only the last one. The threads of a process get equal parts. Default 10 MiB. 0 turns it off.
   */
  readonly statestoreCacheMaxBytes?: number
  /**
   * A directory for state stores, so that a restart replays only the missing changes. Without it, state is kept in
   * memory and restored in full from the changelog topics. Small state is saved every second, and large state about
   * every 30 s. On a case-insensitive file system, applications whose ids differ only in case need separate
   * directories, or the second one refuses to start.
   */
  readonly stateDir?: string
  /**
   * `host:port` where the other processes of the application reach the `queryHandler` of this one. They need it to
   * serve queries about the keys of this process.
   */
  readonly applicationServer?: string
  /**
   * Sends a GET to the `queryHandler` of another process, for example with TLS or a login. `server` is its
   * `applicationServer`. Resolves to null if there is no response. Default: plain HTTP.
   */
  readonly askServer?: (server: string, path: string) => Promise<{ status: number; text: string } | null>
  /**
   * In a `streams` group (KIP-1071), the broker assigns the tasks. In a `classic` group, one of the processes does. The
   * default `auto` uses a streams group if the broker offers them, and if the application has no pattern and sets
   * neither `numStandbyReplicas` nor `sessionTimeoutMs`. In a streams group, these two are settings of the group:
   * `streams.num.standby.replicas` and `streams.session.timeout.ms`.
   */
  readonly groupProtocol?: 'auto' | 'streams' | 'classic'
  /**
   * The most calls of one step's async function that run at the same time, across the tasks of a thread. Default 100.
   * `mapValuesInBatches` has its own `concurrency`.
   */
  readonly maxConcurrentCalls?: number
  /** The number of threads that run tasks in this process. Default 1. More than one requires `threadModule`. */
  readonly numStreamThreads?: number
  /**
   * The path or `file:` URL of a module, for example `import.meta.url`. Each further thread loads it, and calls its
   * default export. This function must return a new `KafkaStreams` with the same topology and options, and must not run
   * it.
   */
  readonly threadModule?: string | URL
  /**
   * The number of other processes that keep a copy of each task's state. If a process ends, one of them continues its
   * tasks immediately. Default 0.
   */
  readonly numStandbyReplicas?: number
  /** If a process dies, the others take over its work after this time, in ms. Default 45 s. */
  readonly sessionTimeoutMs?: number
  /**
   * With `exactly_once_v2`: the broker aborts a transaction after this time, in ms. If a process dies, the others wait
   * for that. `commitIntervalMs` is limited to half of it, but an async call may take longer. Default 60 s.
   */
  readonly transactionTimeoutMs?: number
  /** The time after which processed records are deleted from repartition topics, in ms. Default 30 s. */
  readonly repartitionPurgeIntervalMs?: number
  /**
   * The time between reports for the console, in ms. They contain the topology with per-step metrics, and go to the
   * topic `<applicationId>-topology-reports`. Default 5 s. With 0, there are no reports and no such topic.
   */
  readonly reportIntervalMs?: number
  /**
   * Returns topics whose consumption must not start yet, for example until a joined table is loaded. Polled at least
   * once per commit interval.
   */
  readonly waitingTopics?: () => readonly string[]
  /**
   * By default, event time advances with the slowest upstream partition, and joins wait for their tables, so that the
   * results are the same live and over a backlog. An object tunes this, and `false` selects Java's stream time.
   * A topology without windows, `suppress`, versioned tables or joins of a stream is unaffected.
   * Watermarks travel in the metadata of committed offsets, which each thread polls four times a second. After a
   * silence, a process without records of its own notices progress later: by about a tenth of the silence, and at most
   * about 5 s. While a join waits, each partition of its stream buffers about 1 MB.
   */
  readonly watermarks?: WatermarkOptions | boolean | undefined
  /** @internal Balances single-partition applications together. */
  readonly taskPool?: TaskPool
  /** @internal Joins the group, which keeps its offsets from expiring, and serves queries, but reads no input. */
  readonly isPaused?: boolean
  /** @internal Awaited whenever the instance is about to join its group. May reject to fail the instance. */
  readonly beforeStart?: (() => Promise<void>) | undefined
  /** @internal Called before each record. While it returns false, processing pauses. May throw to fail the instance. */
  readonly mayProcess?: (() => boolean) | undefined
  /** @internal Receives each change in the size of the active tasks' in-memory state, in bytes. May throw on growth. */
  readonly onStateChange?: ((bytes: number) => void) | undefined
}

const OPTION_RULES: OptionRules<KafkaStreamsOptions> = {
  kafka: option.knownAs(option.object, 'brokers', 'bootstrap.servers', 'security.protocol', 'tls', 'ssl*', 'sasl*'),
  applicationId: option.string,
  acceptChanges: option.arrayOf(option.string),
  processingGuarantee: option.oneOf('at_least_once', 'exactly_once_v2'),
  isolationLevel: option.oneOf('read_committed', 'read_uncommitted'),
  commitIntervalMs: option.number,
  statestoreCacheMaxBytes: option.knownAs(option.number, 'cache.max.bytes.buffering'),
  stateDir: option.string,
  applicationServer: option.string,
  askServer: option.function,
  groupProtocol: option.oneOf('auto', 'streams', 'classic'),
  numStreamThreads: option.knownAs(option.number, 'threads'),
  maxConcurrentCalls: option.knownAs(option.number, 'concurrency'),
  threadModule: option.url,
  numStandbyReplicas: option.number,
  sessionTimeoutMs: option.number,
  transactionTimeoutMs: option.number,
  repartitionPurgeIntervalMs: option.number,
  reportIntervalMs: option.number,
  waitingTopics: option.function,
  watermarks: option.anyOf(option.boolean, option.object),
  taskPool: option.internal,
  isPaused: option.boolean,
  beforeStart: option.function,
  mayProcess: option.function,
  onStateChange: option.function,
  ...HANDLER_OPTIONS,
}

/** Throws an error that says what to change. */
export function checkOptions(options: KafkaStreamsOptions): void {
  const problem = optionsProblem('KafkaStreams', options, OPTION_RULES)
  if (problem !== null) throw new StreamsError('INVALID_CONFIG', problem)
  checkCacheBytes(options.statestoreCacheMaxBytes ?? 0)
  const { kafka, applicationId, numStreamThreads = 1, threadModule } = options as Partial<KafkaStreamsOptions>
  if (kafka?.engine === undefined) {
    throw new StreamsError('INVALID_CONFIG', '`kafka` is required: pass `new Kafka({ brokers })` from ottla/client')
  }
  if (applicationId === undefined) {
    throw new StreamsError('INVALID_CONFIG', '`applicationId` is required: set it to a name for the application')
  }
  if (!/^[\w.-]+$/.test(applicationId)) {
    throw new StreamsError(
      'INVALID_CONFIG',
      `invalid applicationId "${applicationId}": use letters, digits, and the characters . _ -`,
    )
  }
  if (options.isolationLevel === 'read_uncommitted' && isExactlyOnce(options)) {
    throw new StreamsError('INVALID_CONFIG', "`read_uncommitted` requires `processingGuarantee: 'at_least_once'`")
  }
  if (!((options.maxConcurrentCalls ?? 1) >= 1)) {
    throw new StreamsError('INVALID_CONFIG', '`maxConcurrentCalls` must be at least 1')
  }
  checkRetry(options)
  if (typeof options.watermarks === 'object') checkWatermarks(options.watermarks)
  if (!Number.isInteger(numStreamThreads) || numStreamThreads < 1) {
    throw new StreamsError(
      'INVALID_CONFIG',
      `\`numStreamThreads\` must be a positive integer, but is ${numStreamThreads}`,
    )
  }
  if (numStreamThreads > 1 && threadModule === undefined) {
    throw new StreamsError(
      'INVALID_CONFIG',
      'multiple threads require `threadModule`: set it to a file whose default export is a function that returns this KafkaStreams',
    )
  }
}

function checkWatermarks(watermarks: WatermarkOptions): void {
  const problem = optionsProblem('`watermarks`', watermarks, {
    idleTimeoutMs: option.number,
    maxDelayMs: option.number,
    joinWaitMs: option.number,
    upstream: option.object,
  })
  if (problem !== null) throw new StreamsError('INVALID_CONFIG', problem)
  if (!((watermarks.idleTimeoutMs ?? 1) > 0)) {
    throw new StreamsError('INVALID_CONFIG', '`watermarks.idleTimeoutMs` must be greater than 0')
  }
  for (const name of ['maxDelayMs', 'joinWaitMs'] as const) {
    const ms = watermarks[name] ?? 0
    if (!Number.isSafeInteger(ms) || ms < 0) {
      throw new StreamsError('INVALID_CONFIG', `\`watermarks.${name}\` must be a non-negative integer`)
    }
  }
}

/** `WatermarkOptions` with their defaults, for one topology. */
export interface WatermarkPlan extends WatermarkOptions {
  readonly idleTimeoutMs: number
  /** False if the topology only needs its joins to wait for their tables. */
  readonly tracksTime: boolean
  /** True if tasks learn of each other's progress through their commits. */
  readonly followsCommits: boolean
}

/** Returns undefined for stream time, and for a topology whose results do not depend on time. */
export function planWatermarks(
  topology: Topology,
  { watermarks = true }: KafkaStreamsOptions,
): WatermarkPlan | undefined {
  if (watermarks === false) return undefined
  const options = watermarks === true ? {} : watermarks
  const tracksTime = options.upstream !== undefined || usesEventTime(topology)
  const followsCommits = tracksTime || topology.tableJoins.size > 0
  if (!followsCommits && topology.lookups.size === 0) return undefined
  // Unless results wait for the watermark, a long timeout costs only state, and protects slow producers.
  const { idleTimeoutMs = topology.outputDelays.size > 0 ? 10_000 : 5 * 60_000 } = options
  return { ...options, idleTimeoutMs, tracksTime, followsCommits }
}

export function groupProtocolOf(topology: Topology, options: KafkaStreamsOptions): 'auto' | 'streams' | 'classic' {
  const { groupProtocol = 'auto', numStandbyReplicas = 0, sessionTimeoutMs } = options
  if (!topology.hasPatterns && numStandbyReplicas === 0 && sessionTimeoutMs === undefined) return groupProtocol
  if (groupProtocol !== 'streams') return 'classic'
  throw new StreamsError(
    'INVALID_CONFIG',
    topology.hasPatterns
      ? "a streams group cannot read topics by a pattern: use `groupProtocol: 'classic'`"
      : 'a streams group ignores `numStandbyReplicas` and `sessionTimeoutMs`: set `streams.num.standby.replicas` and `streams.session.timeout.ms` of the group instead',
  )
}
