import { sqlApplicationOf } from '@ottla/base/system-topics'
import type { Kafka } from '@ottla/client'
import { hasContract } from '@ottla/schema'
import {
  IncompatibleChangeError,
  KafkaStreams,
  type KafkaStreamsOptions,
  ProcessingError,
  StreamsError,
} from '@ottla/streams'
import type { PersistentQuery } from '../catalog/catalog.ts'
import type { Source } from '../catalog/source.ts'
import { RebuildRequiredError, SqlError, StoppedAtRecordError } from '../errors.ts'
import { SCHEMA_TYPES } from '../formats/schemas.ts'
import { keyOf } from '../functions/text.ts'
import type { Value } from '../language/syntax.ts'
import { LossError } from '../losses.ts'
import { RESULTS_STORE } from '../plan/context.ts'
import type { Result, Row } from '../plan/row.ts'
import type { Environment } from './environment.ts'
import { defaultIdleTimeoutMs, lateRecordHandler, usesEventTime, waitsForWatermark } from './event-time.ts'
import { buildTopology, type QueryTopology } from './topology.ts'
import { reportUnstableHistories, upstreamOf } from './upstream.ts'

export type StreamsOptions = Omit<KafkaStreamsOptions, 'kafka' | 'applicationId' | 'watermarks'>

/**
 * Runs a persistent query with exactly-once semantics. Offsets and state are stored in the cluster, so the query can
 * resume on any machine. All processes that run it share its partitions.
 */
export class RunningQuery {
  readonly query: PersistentQuery
  /** For metrics, and for the `queryHandler` that other processes need. */
  readonly streams: KafkaStreams
  readonly #topology: QueryTopology
  readonly #ended = new AbortController()
  #running: Promise<void> | null = null

  static async open(
    query: PersistentQuery,
    environment: Environment,
    options: StreamsOptions = {},
  ): Promise<RunningQuery> {
    const catalog = environment.currentCatalog?.()
    if (catalog !== undefined && query.joinsCurrentRows !== true) {
      await reportUnstableHistories(query.sources, catalog, environment)
    }
    return new RunningQuery(query, environment, await buildTopology(query, environment), options)
  }

  private constructor(query: PersistentQuery, environment: Environment, parts: QueryTopology, options: StreamsOptions) {
    const { applicationId, sources, commitIntervalMs, cacheBytes, maxDelayMs, joinWaitMs } = query
    const { kafka, onProblem } = environment
    const { select, topology } = parts
    this.query = query
    this.#topology = parts
    const idleTimeoutMs = query.idleTimeoutMs ?? defaultIdleTimeoutMs(select)
    this.streams = new KafkaStreams(topology, {
      processingGuarantee: 'exactly_once_v2',
      // Disable the cache, so that every update is emitted.
      statestoreCacheMaxBytes: 0,
      ...options,
      ...(commitIntervalMs !== undefined && { commitIntervalMs }),
      ...(cacheBytes !== undefined && { statestoreCacheMaxBytes: cacheBytes }),
      kafka,
      applicationId,
      isPaused: query.isPaused === true,
      watermarks: usesEventTime(select, sources)
        ? { idleTimeoutMs, maxDelayMs, joinWaitMs, upstream: upstreamOf(query, environment) }
        : false,
      onLateRecord: lateRecordHandler(select, query, onProblem),
      mayProcess: () => {
        parts.steps.reset()
        return !parts.timeSlice.isYielding && (options.mayProcess?.() ?? true)
      },
    })
  }

  /** Resolves after `close`. Rejects if the query fails: with SqlError if a record does not fit it. */
  run(): Promise<void> {
    this.#running ??= this.#run()
    return this.#running
  }

  async #run(): Promise<void> {
    try {
      await this.streams.run().finally(() => this.#ended.abort())
    } catch (error) {
      await this.close()
      if (error instanceof StreamsError && error.code === 'INEXACT_STATE') throw new RebuildRequiredError(error.message)
      if (error instanceof IncompatibleChangeError) {
        const reasons = error.differences.map(({ description }) => description).join('; ')
        const advice = error.differences.some(({ survivesRebuild }) => survivesRebuild)
          ? 'Copy the source to a new topic with `ottla copy`, and create the query again on that'
          : `To recompute its results, run: ottla streams rebuild ${this.query.applicationId}`
        throw new SqlError(`${this.query.id} cannot continue: ${reasons}. ${advice}`)
      }
      if (!(error instanceof ProcessingError && error.cause instanceof SqlError)) throw error
      const advice = error.cause instanceof LossError ? ', and then resume the query or rerun its script' : ''
      throw new StoppedAtRecordError(`${this.query.id}: ${error.message}${advice}`)
    }
  }

  /**
   * Resolves to true when the records that the sources have now are processed and committed. Resolves to false when the
   * query has ended, or on abort.
   */
  async caughtUp(signal?: AbortSignal): Promise<boolean> {
    const until = signal === undefined ? this.#ended.signal : AbortSignal.any([signal, this.#ended.signal])
    await this.streams
      .caughtUp(until, waitsForWatermark(this.#topology.select) ? 'watermarks' : 'records')
      .catch((error: unknown) => {
        if (!until.aborted) throw error
      })
    // The caller of `run` must learn of a failure before anyone concludes that the query has simply ended.
    if (this.#ended.signal.aborted) await this.#running?.catch(() => {})
    return !until.aborted
  }

  /** True if the result is a materialized table that `rows` can query. */
  get hasStore(): boolean {
    return this.#topology.stored !== null
  }

  /**
   * Looks up the row or windows of a key on the instance that hosts its partition. The rows carry no timestamp or
   * offset. Rejects with StreamsError if the partition is currently unassigned.
   */
  async rows(key: readonly Value[]): Promise<Row[]> {
    const [{ stored }, id] = [this.#topology, keyOf(key)]
    if (stored === null) throw new SqlError(`cannot read the rows of query ${this.query.id}: it has no state store`)
    const { streams } = this
    const found: Result[] = this.#topology.hasWindows
      ? (await streams.queryWindows(RESULTS_STORE, id)).map(({ value, window }) => stored(value, window))
      : [await streams.query(RESULTS_STORE, id)].flatMap((value) => (value === null ? [] : stored(value)))
    return found.flatMap(({ row, key, window }) =>
      row === null
        ? []
        : {
            id: `${id} ${window?.start}`,
            key,
            value: row,
            time: 0,
            partition: 0,
            offset: 0,
            ...(window && { window }),
          },
    )
  }

  async close(): Promise<void> {
    await this.streams.close()
    this.#ended.abort()
  }
}

/** Deletes the progress and the internal topics of a query. Rejects with KafkaError while a process still runs it. */
export async function cleanUp(kafka: Kafka, applicationId: string): Promise<void> {
  const { groups, topics } = kafka.admin()
  if ((await groups.list()).some(({ groupId }) => groupId === applicationId)) await groups.delete([applicationId])
  const internalTopics = (await topics.list({ internal: true }))
    .map(({ name }) => name)
    .filter((name) => sqlApplicationOf(name) === applicationId)
  if (internalTopics.length > 0) await topics.delete(internalTopics)
}

/**
 * For `drop ... delete topic`. As in ksqlDB, it also soft-deletes the source's subjects. A subject with a data contract
 * stays, because its tags still mask the topic's dead letters, and its rules must apply if the topic is recreated.
 */
export async function deleteTopic(source: Source, { kafka, registry, onProblem }: Environment): Promise<void> {
  await kafka.admin().topics.delete([source.topic])
  for (const part of ['key', 'value'] as const) {
    const subject = `${source.topic}-${part}`
    if (SCHEMA_TYPES[source[part].format] === undefined || (await registry.latestVersion(subject)) === null) continue
    if (await hasContract(registry, subject)) {
      onProblem?.(
        `the subject ${subject} was not deleted, because it has tags or rules. To delete it, run: ottla schema delete ${subject}`,
      )
    } else {
      await registry.request('numbers', 'DELETE', `/subjects/${encodeURIComponent(subject)}`)
    }
  }
}
