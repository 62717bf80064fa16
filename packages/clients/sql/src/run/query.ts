import { type Awaitable, Mutex, sleep } from '@ottla/base'
import { type ConsumerRecord, type PartitionRange, type ReadOptions, readRanges } from '@ottla/client'
import { RECORD_OVERHEAD_BYTES, sizeOfRecords, TimestampMerger } from '@ottla/platform'
import { ProcessingError } from '@ottla/streams'
import type { Catalog } from '../catalog/catalog.ts'
import type { Column } from '../catalog/source.ts'
import { SqlError } from '../errors.ts'
import { type ReadContext, readContextsOf, readRow } from '../formats/reader.ts'
import type { Select, SourceKind, Statement } from '../language/syntax.ts'
import { lossHandler } from '../losses.ts'
import { planQuery, type QueryPlan, type ResultMetadata } from '../plan/query.ts'
import type { JsonObject, Result, Row } from '../plan/row.ts'
import { type Environment, startOf } from './environment.ts'
import {
  defaultIdleTimeoutMs,
  firstVersionTimes,
  hasEventTime,
  hasGracePeriod,
  isOnlyLookedUp,
  lateRecordHandler,
  refuseProvisionalRows,
  usesEventTime,
} from './event-time.ts'
import { fetchBounds, fetchHistoryRanges } from './history.ts'
import { type Inputs, planWithRareColumns, resolveInputs, warnIfAggregatesHistory } from './inputs.ts'
import { LocalTopology, localRows } from './local-topology.ts'
import { queryReader } from './masking.ts'
import { PartitionTimes } from './partition-times.ts'
import { ReadAhead } from './read-ahead.ts'
import { RecordSteps, TooManyRows } from './record-steps.ts'
import { ResultTable } from './result-table.ts'
import { sizeOf } from './size.ts'
import { SupersededRecords } from './superseded-records.ts'
import { TimeSlice } from './time-slice.ts'
import { isInterleaved, reportLostTransactions, reportUnstableHistories } from './upstream.ts'

const IDLE_CHECK_INTERVAL_MS = 250
/** Shorter than in a persistent query, because it delays every record, not only those without a match. */
const DEFAULT_JOIN_WAIT_MS = 250
const SMALL_FETCHES = { fetchMaxBytes: 1024 * 1024, bufferBytes: 2 * 1024 * 1024 }

export interface Progress {
  readonly topic: string
  /** The number of records that the query has read. */
  readonly records: number
  /** The topic's record count when the query started, including records before the start position. */
  readonly existing: number
  /** The number of rows emitted. */
  readonly rows: number
}

/** Shows the results of a query. */
export interface View {
  /** Receives new or changed rows. Rows of removed groups have a `_deleted` field. */
  readonly add: (rows: readonly JsonObject[], isCaughtUp: boolean) => Promise<void>
  /** Called when all records that existed at the start are processed. */
  readonly caughtUp: (progress: Progress) => Promise<void>
}

/** The part of a live table that fits into a view. */
export interface TableSnapshot {
  readonly rows: readonly JsonObject[]
  /** Includes the omitted rows. */
  readonly total: number
  /** Whether `rows` are the first rows of the table, or its latest windows in ascending order. */
  readonly part: 'first' | 'latest'
}

export interface OpenOptions {
  /** Stops after the existing records, even with `emit changes`. */
  readonly exit?: boolean
  /** With `emit changes`, emits every table update as ksqlDB does, not only the latest per key. */
  readonly allChanges?: boolean
  /**
   * Receives the estimated memory use in bytes, and may throw to abort the query. If set, the query also uses smaller
   * fetches and yields every few ms.
   */
  readonly onMemory?: (bytes: number) => void
}

class StateSize {
  bytes = 0
  readonly add = (bytes: number): void => void (this.bytes += bytes)
}

interface RunOptions {
  readonly ends: boolean
  readonly isLog: boolean
  readonly onMemory: OpenOptions['onMemory']
  readonly work: RecordSteps
  readonly state: StateSize
}

/**
 * A planned, transient `select`. It runs inside this process, with its state in memory. It needs only the permission to
 * read, and leaves no topics or groups behind.
 */
export class Query implements ResultMetadata {
  readonly select: Select
  readonly kind: SourceKind
  /** With `*` over an undeclared topic, a row can have other fields than these. */
  readonly columns: readonly Column[]
  readonly timeKinds: ResultMetadata['timeKinds']
  /** True if it ends after the existing records. */
  readonly ends: boolean
  /** The current rows of a table, or the rows to sort. null if `View.add` gets the whole result. */
  readonly table: ResultTable | null
  readonly #rows: ResultTable
  readonly #isChronological: boolean
  readonly #environment: Environment
  readonly #inputs: Inputs
  /** By source index. */
  readonly #readContexts: readonly ReadContext[]
  readonly #topology: LocalTopology
  readonly #emptyResult: QueryPlan['emptyResult']
  readonly #finalResults: QueryPlan['finalResults']
  #hasResults = false
  /** Results not yet delivered to the view. */
  #results: Result[] = []
  /** For a table, only the last undelivered result of each key counts. */
  readonly #latestResults = new Map<string, Result>()
  #changes: JsonObject[] = []
  readonly #onMemory: OpenOptions['onMemory']
  readonly #stepCounter: RecordSteps
  /** null if the query has neither windows nor stream joins. */
  readonly #times: PartitionTimes | null
  /** A bounded query accepts its records in any order, unless it sets a grace period. */
  readonly #dropsLateRecords: boolean
  readonly #state: StateSize
  /** The size of the undelivered results and changes. */
  #pendingBytes = 0
  /** The keys, values and headers of the records in progress. */
  #inputBytes = 0
  #merger: TimestampMerger | null = null
  /** By source index, for the tables of which only the current rows count. */
  readonly #superseded = new Map<number, SupersededRecords>()
  #checkedCatalog: Catalog | undefined
  #signal: AbortSignal | null = null
  readonly #progress: { -readonly [F in keyof Progress]: Progress[F] }

  /** Rejects with SqlError if the query is wrong, and with KafkaError if a topic is missing. */
  static async open(
    { select, text }: Extract<Statement, { type: 'select' }>,
    catalog: Catalog,
    environment: Environment,
    { exit = false, allChanges = false, onMemory }: OpenOptions = {},
  ): Promise<Query> {
    const inputs = await resolveInputs(select, catalog, environment, (topics) =>
      queryReader(select, topics, environment),
    )
    const now = (): number => environment.kafka.engine.world.clock.now()
    const ends = exit || select.emit === null
    // A query that starts at the end of its stream needs no old versions of its tables.
    const isTemporal =
      select.emit !== null && (select.start ?? environment.start) !== 'now' && environment.joinsCurrentRows !== true
    const firstVersionTime = isTemporal ? firstVersionTimes(environment.kafka, inputs.sources) : undefined
    const options = {
      firstVersionTime,
      disabledRules: environment.disabledRules,
      sources: inputs.sources,
      read: localRows,
      now,
      onProblem: environment.onProblem,
      tolerances: environment,
    }
    const work = new RecordSteps(environment.cpu)
    const state = new StateSize()
    const limits = { onSteps: onMemory && work.add, onStateChange: onMemory && state.add }
    const plan = await planWithRareColumns({ select, text }, inputs, environment, () =>
      planQuery(select, { ...options, ...limits, lifetime: ends ? 'ends' : 'continuous' }),
    )
    if (select.emit !== null) refuseProvisionalRows(select, environment)
    // As in ksqlDB, the limit of a push query counts its changes.
    const emitsChangelog = select.emit !== null && select.orderBy.length === 0 && (allChanges || select.limit !== null)
    const query = new Query(
      plan,
      isTemporal ? await withWholeTransactions(select, inputs, environment) : inputs,
      environment,
      { ends, isLog: emitsChangelog, onMemory, work, state },
    )
    if (!isTemporal || inputs.sources[0]!.kind === 'table') query.#trackMovedKeys()
    await query.#checkWriters(catalog)
    await warnIfAggregatesHistory(select, inputs.sources[0]!, environment)
    if (isTemporal) {
      await reportUnstableHistories(inputs.sources, catalog, environment)
      reportLostTransactions(inputs.sources, catalog, environment, 'transient')
    }
    return query
  }

  private constructor(
    plan: QueryPlan,
    inputs: Inputs,
    environment: Environment,
    { ends, isLog: emitsChangelog, onMemory, work, state }: RunOptions,
  ) {
    const { select, kind, columns, builder, results } = plan
    this.select = select
    this.kind = kind
    this.columns = columns
    this.timeKinds = plan.timeKinds
    this.#isChronological = plan.isChronological
    this.ends = ends
    this.#emptyResult = plan.emptyResult
    this.#finalResults = plan.finalResults
    this.#state = state
    this.#rows = new ResultTable(select, onMemory !== undefined)
    this.#onMemory = onMemory
    this.#stepCounter = work
    this.table = !emitsChangelog && (kind === 'table' || select.orderBy.length > 0) ? this.#rows : null
    this.#environment = environment
    this.#inputs = inputs
    this.#readContexts = readContextsOf(
      select,
      inputs.sources,
      inputs.reader,
      lossHandler(environment, environment.onProblem),
    )
    results.forEach((key, result) => this.#collectResult(key, result), { name: 'result' })
    const hasWatermarks = usesEventTime(select, inputs.sources)
    this.#times = hasWatermarks
      ? new PartitionTimes(environment.idleTimeoutMs ?? defaultIdleTimeoutMs(select), () =>
          environment.kafka.engine.world.clock.now(),
        )
      : null
    this.#dropsLateRecords = !ends || hasGracePeriod(select)
    this.#topology = new LocalTopology(builder.build(), {
      hasWatermarks,
      onStateChange: onMemory && state.add,
      onLateRecord: lateRecordHandler(select, environment, environment.onProblem),
    })
    const bounds = inputs.bounds[0]!
    const existing = bounds.ends.reduce((sum, { offset }, index) => sum + offset - bounds.starts[index]!.offset, 0)
    this.#progress = { topic: inputs.sources[0]!.topic, records: 0, existing, rows: 0 }
  }

  /** Ends at the limit of the query, or on abort. Rejects with SqlError if a record does not fit the query. */
  async run(view: View, signal: AbortSignal): Promise<void> {
    const { kafka, responseBudget = null } = this.#environment
    const { sources, bounds } = this.#inputs
    const readOptions: ReadOptions = {
      signal,
      responseBudget,
      isolationLevel: 'read_committed',
      ...(this.#onMemory && SMALL_FETCHES),
    }
    this.#signal = signal
    const all = sources.map((_, index) => index).toReversed()
    const lookupSources = all.filter(
      (sourceIndex) => sourceIndex > 0 && this.select.joins[sourceIndex - 1]!.within === null,
    )
    const streamedSources = all.filter((sourceIndex) => !lookupSources.includes(sourceIndex))
    const histories = await Promise.all(streamedSources.map((sourceIndex) => this.#historyOf(sourceIndex)))
    for (const [index, at] of streamedSources.entries()) this.#times?.addSource(at, histories[index]!)
    // Load the table sides first, or existing records would find no match.
    for (const at of lookupSources) {
      const ranges = await fetchHistoryRanges(kafka, bounds[at]!, 'beginning')
      await this.#readHistory(ranges, [at], view, readOptions)
    }
    await this.#readHistory(distinct(histories.flat()), streamedSources, view, readOptions)
    if (this.#isLimitReached || signal.aborted) return
    // A batch has no more records, whereas the newest windows of a stream are still open.
    if (this.ends && this.#times !== null) {
      await this.#advanceWatermark(
        this.select.emit === null ? Number.MAX_SAFE_INTEGER : this.#times.newest,
        view,
        false,
      )
    }
    await this.#emitFinalResults(view)
    if (this.select.emit === null && this.#emptyResult !== undefined && !this.#hasResults) {
      this.#collectResult('', this.#emptyResult())
      await this.#emit(view, false)
    }
    await view.caughtUp(this.#progress)
    if (this.ends) return
    const requiresSameLog = this.kind !== 'stream'
    const liveRanges = bounds
      .flatMap(({ ends }) => ends)
      .map(({ topic, partition, offset, leaderEpoch, topicId }) => ({
        topic,
        partition,
        from: offset,
        to: null,
        ...(requiresSameLog && { observedEpoch: leaderEpoch, topicId }),
      }))
    await this.#follow(distinct(liveRanges), all, view, {
      ...readOptions,
      includesNewPartitions: true,
      requiresSameLog,
    })
  }

  /** Returns up to `maxRows` rows of `table`. Old windows no longer change, so a live view needs the latest ones. */
  snapshot(maxRows: number): TableSnapshot {
    if (this.#isChronological) {
      return { rows: this.#rows.rowsByWindow().slice(-maxRows), total: this.#rows.size, part: 'latest' }
    }
    const rows = this.#rows.rows()
    return { rows: rows.slice(0, maxRows), total: rows.length, part: 'first' }
  }

  #trackMovedKeys(): void {
    const { sources, bounds } = this.#inputs
    for (const [index, source] of sources.entries()) {
      if (source.kind === 'table') {
        this.#superseded.set(
          index,
          new SupersededRecords(source, bounds[index]!.ends.length, this.#environment.onProblem),
        )
      }
    }
  }

  /** Processes existing records, in timestamp order unless each result depends on a single one of them. */
  async #readHistory(
    ranges: readonly PartitionRange[],
    sourceIndexes: readonly number[],
    view: View,
    options: ReadOptions,
  ): Promise<void> {
    if (this.#isLimitReached) return
    const { kafka } = this.#environment
    const process = (records: readonly ConsumerRecord[]) => this.#process(records, sourceIndexes, view, false)
    if (this.kind === 'stream' && this.table === null && sourceIndexes.every((sourceIndex) => sourceIndex === 0)) {
      return await readRanges(kafka, ranges, process, options)
    }
    this.#merger = new TimestampMerger(ranges)
    await this.#merger.read(kafka, process, options)
  }

  /** Processes new records, and advances event time past idle partitions in between. */
  async #follow(
    ranges: readonly PartitionRange[],
    sourceIndexes: readonly number[],
    view: View,
    options: ReadOptions,
  ): Promise<void> {
    const { kafka, maxDelayMs, joinWaitMs = DEFAULT_JOIN_WAIT_MS } = this.#environment
    const { clock } = kafka.engine.world
    const ended = new AbortController()
    const signal = AbortSignal.any([options.signal!, ended.signal])
    const mutex = new Mutex()
    const readOptions = { ...options, signal }
    const readAhead = new ReadAhead(kafka, ranges, readOptions)
    const topics = [...new Set(ranges.map(({ topic }) => topic))]
    const tables = topics.filter((topic) => isOnlyLookedUp(topic, this.select, this.#inputs.sources))
    const hasCapturedTable = this.#inputs.sources.some(({ topic, isCaptured }) => isCaptured && tables.includes(topic))
    const streams = topics.filter((topic) => !tables.includes(topic))
    const process = async (records: readonly ConsumerRecord[]): Promise<ConsumerRecord | null> => {
      const last = records.at(-1)
      if (last === undefined) return null
      // A record must find all table updates that were written before it, or together with it.
      if (tables.length > 0 && !tables.includes(last.topic)) {
        const waitMs = Math.min(joinWaitMs, last.timestamp + joinWaitMs - clock.now())
        if (waitMs > 0) await sleep(clock, waitMs, signal)
        await readAhead.catchUp(tables, process, hasCapturedTable ? 'uncommitted' : 'committed')
      }
      await this.#checkWriters(this.#environment.currentCatalog?.())
      return await this.#process(records, sourceIndexes, view, true)
    }
    const watchIdleness = async (times: PartitionTimes): Promise<void> => {
      while (!this.#isLimitReached) {
        await sleep(clock, IDLE_CHECK_INTERVAL_MS, signal)
        if (signal.aborted) return
        await mutex.runExclusive(async () => {
          if (times.addWaitingTime(IDLE_CHECK_INTERVAL_MS)) this.#topology.releaseHistory()
          const nowMs = Math.floor(clock.now())
          if (maxDelayMs !== undefined && (await readAhead.catchUp(streams, process))) {
            await this.#advanceWatermark(nowMs - maxDelayMs, view, true)
          }
          await this.#process([], sourceIndexes, view, true)
        })
      }
    }
    const processLive = (records: readonly ConsumerRecord[]) =>
      mutex.runExclusive(() => process(readAhead.unprocessed(records)))
    const work = [readRanges(kafka, ranges, processLive, readOptions)]
    if (this.#times !== null) work.push(watchIdleness(this.#times))
    await Promise.allSettled(work.map((task) => task.finally(() => ended.abort())))
    await Promise.all(work)
  }

  /** A query that interleaves a source can start at any time. */
  async #checkWriters(catalog: Catalog | undefined): Promise<void> {
    if (this.#times === null || catalog === undefined || catalog === this.#checkedCatalog) return
    this.#checkedCatalog = catalog
    for (const { topic } of this.#inputs.sources) {
      if (await isInterleaved(topic, catalog, this.#environment.kafka)) this.#times.markInterleaved()
    }
  }

  /** Emits the results that `time` makes final. */
  async #advanceWatermark(time: number, view: View, isCaughtUp: boolean): Promise<void> {
    await this.#topology.advanceWatermark(time, this.#pauser(view, isCaughtUp)).catch(rethrowSqlError)
    await this.#emit(view, isCaughtUp)
  }

  async #emitFinalResults(view: View): Promise<void> {
    if (this.#finalResults === undefined) return
    const pause = this.#pauser(view, false)
    for (const [key, result] of this.#finalResults()) {
      this.#collectResult(key, result)
      await pause()
    }
    await this.#emit(view, false)
  }

  /** Returns the function to await after each of a long series of results. */
  #pauser(view: View, isCaughtUp: boolean): () => Promise<void> {
    const timeSlice = new TimeSlice(this.#environment.kafka.engine.world.clock, this.#environment.cpu)
    return async () => {
      this.#stepCounter.reset()
      if (!timeSlice.isOver) return
      await this.#emit(view, isCaughtUp)
      await timeSlice.pause()
    }
  }

  #historyOf(sourceIndex: number): Promise<PartitionRange[]> {
    const { kafka, start = 'beginning' } = this.#environment
    const { sources, bounds } = this.#inputs
    // A pull query ignores `auto.offset.reset`.
    const defaultStart = this.select.emit === null ? 'beginning' : startOf(sources[sourceIndex]!, 0, start)
    return fetchHistoryRanges(kafka, bounds[sourceIndex]!, this.select.start ?? defaultStart)
  }

  /** For a table, the limit applies to its rows rather than its changes. */
  get #isLimitReached(): boolean {
    const { limit } = this.select
    return this.table === null && limit !== null && this.#progress.rows + this.#changes.length >= limit
  }

  #collectResult(key: string, result: Result): void {
    this.#hasResults = true
    if (this.kind === 'stream' && result.row === null) return
    if (this.table !== null && this.kind === 'table') {
      this.#latestResults.set(key, result)
    } else if (this.table !== null) {
      this.#results.push(result)
    } else if (!this.#isLimitReached) {
      const row = this.kind === 'table' ? this.#rows.change(key, result) : result.row
      if (row !== null) this.#changes.push(row)
    }
    if (this.#onMemory === undefined) return
    this.#pendingBytes += sizeOf(result)
    this.#reportMemory()
  }

  #reportMemory(): void {
    let orderingBytes = this.#merger?.bytes ?? 0
    for (const { bytes } of this.#superseded.values()) orderingBytes += bytes
    this.#onMemory?.(this.#state.bytes + this.#inputBytes + this.#pendingBytes + this.#rows.bytes + orderingBytes)
  }

  /** Feeds records to the given sources that read their topic. Returns non-null once the limit is reached. */
  async #process(
    records: readonly ConsumerRecord[],
    sourceIndexes: readonly number[],
    view: View,
    isCaughtUp: boolean,
  ): Promise<ConsumerRecord | null> {
    const { sources } = this.#inputs
    const timeSlice = new TimeSlice(this.#environment.kafka.engine.world.clock, this.#environment.cpu)
    if (this.#onMemory !== undefined) {
      this.#inputBytes = sizeOfRecords(records) - records.length * RECORD_OVERHEAD_BYTES
      this.#reportMemory()
    }
    // V8 does not optimize iterators away in a loop that may await.
    for (let index = 0; index < records.length; index++) {
      const record = records[index]!
      if (this.#onMemory !== undefined && timeSlice.isOver) {
        await this.#emit(view, isCaughtUp)
        await timeSlice.pause()
        if (this.#signal?.aborted === true) break
      }
      if (this.#isLimitReached) break
      this.#stepCounter.reset()
      for (let position = 0; position < sourceIndexes.length; position++) {
        const at = sourceIndexes[position]!
        const pending = sources[at]!.topic === record.topic ? this.#feed(at, record) : undefined
        if (pending !== undefined) await pending
      }
    }
    if (this.#times !== null && this.#dropsLateRecords) {
      await this.#advanceWatermark(this.ends ? this.#times.historyWatermark : this.#times.watermark, view, isCaughtUp)
    }
    await this.#emit(view, isCaughtUp)
    this.#inputBytes = 0
    this.#reportMemory()
    return this.#isLimitReached ? (records.at(-1) ?? null) : null
  }

  #feed(sourceIndex: number, record: ConsumerRecord): Awaitable<void> {
    if (sourceIndex === 0) this.#progress.records++
    const row = readRow(record, this.#readContexts[sourceIndex]!)
    if (row instanceof Promise) return row.then(this.#feedRow.bind(this, sourceIndex, record))
    return this.#feedRow(sourceIndex, record, row)
  }

  #feedRow(sourceIndex: number, record: ConsumerRecord, row: Row | null): Awaitable<void> {
    const source = this.#inputs.sources[sourceIndex]!
    const time = row !== null && hasEventTime(source, row) ? row.time : -1
    const partitionTime = this.#times?.observe(sourceIndex, record, time)
    if (row === null || this.#superseded.get(sourceIndex)?.accept(record, row.id) === false) return undefined
    try {
      const pending = this.#topology.process(sourceIndex, row, this.#dropsLateRecords ? partitionTime : -1)
      return pending instanceof Promise ? pending.catch(throwWithRecordContext.bind(null, record)) : undefined
    } catch (error) {
      return throwWithRecordContext(record, error)
    }
  }

  async #emit(view: View, isCaughtUp: boolean): Promise<void> {
    await this.#topology.commit().catch(rethrowSqlError)
    const rows = this.table === null ? this.#changes : this.#applyResults(this.table)
    this.#changes = []
    this.#results = []
    this.#latestResults.clear()
    this.#pendingBytes = 0
    if (!this.ends) this.#rows.evictOldWindows(this.table === null ? null : this.#environment.onProblem)
    this.#reportMemory()
    this.#progress.rows += rows.length
    if (rows.length > 0) await view.add(rows, isCaughtUp)
  }

  #applyResults(table: ResultTable): JsonObject[] {
    if (this.kind === 'stream') return table.append(this.#results)
    return Array.from(this.#latestResults, ([key, result]) => table.change(key, result)).filter((row) => row !== null)
  }
}

/**
 * Extends the captured tables of a join to all transactions within the stream's bounds. A commit can become visible in
 * the stream first, so this includes the transactions that still appear open.
 */
async function withWholeTransactions(select: Select, inputs: Inputs, { kafka }: Environment): Promise<Inputs> {
  const bounds = inputs.sources.map(async ({ topic, isCaptured }, index) =>
    isCaptured === true && isOnlyLookedUp(topic, select, inputs.sources)
      ? await fetchBounds(kafka, topic, 'uncommitted')
      : inputs.bounds[index]!,
  )
  return { ...inputs, bounds: await Promise.all(bounds) }
}

/** A topic that is joined with itself is read once. */
function distinct(ranges: readonly PartitionRange[]): PartitionRange[] {
  return [...new Map(ranges.map((range) => [`${range.topic}/${range.partition}`, range])).values()]
}

function rethrowSqlError(error: unknown): never {
  throw error instanceof ProcessingError && error.cause instanceof SqlError ? error.cause : error
}

/** Names the record that does not fit the query. */
function throwWithRecordContext({ topic, partition, offset }: ConsumerRecord, error: unknown): never {
  const cause = error instanceof ProcessingError ? error.cause : error
  if (!(cause instanceof SqlError || cause instanceof TooManyRows)) throw error
  throw new SqlError(`${topic}, partition ${partition}, offset ${offset}: ${cause.message}`)
}
