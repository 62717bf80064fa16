import { type Clock, KeyedMutex, sleep } from '@ottla/base'
import type { RecordBatch } from '@ottla/client'
import type { TableHistory } from '../runtime/table-history.ts'
import { partitionKey } from '../watermarks/progress.ts'
import type { GlobalStores } from './global-stores.ts'
import type { GroupProgress } from './group-progress.ts'
import type { RecordQueue } from './record-queue.ts'

const VERSIONED_JOIN_WAIT_MS = 1000
const PLAIN_JOIN_WAIT_MS = 100
const HISTORY_EXPIRY_INTERVAL_MS = 1000

export interface BarrierOptions {
  readonly progress: GroupProgress
  readonly globals: GlobalStores
  readonly history: TableHistory
  readonly signal: AbortSignal
  readonly clock: Clock
  readonly joinWaitMs: number | undefined
}

/**
 * Holds back a stream's records until the tables that they join contain every update that existed when the records
 * were fetched, including those that upstream applications had yet to compute. Unlike waiting for the table's
 * watermark, this costs no timeout while the table is quiet. A plain table that the task reads straight from its topic
 * is exempt, because the task merges both by timestamp, which needs no history.
 *
 * A row that was written together with a record can still be on its way, and compaction or a reload can date a row
 * after the records that refer to it. As with Flink's retry on a lookup miss, only a record without a match waits for
 * those. It blocks its partition, which preserves the order and needs no state.
 */
export class TableBarrier {
  readonly #options: BarrierOptions
  readonly #mutex = new KeyedMutex()
  /** The waits that have not started yet. One in progress may be older than a new batch. */
  readonly #queued = new Map<string, Promise<void>>()
  readonly #signals = new Map<string, AbortSignal>()
  #isExpiring = false

  constructor(options: BarrierOptions) {
    this.#options = options
  }

  /** Blocks `input` at once if necessary, and resolves when the whole batch may be processed. */
  async admit(input: RecordQueue, { records, highWatermark }: RecordBatch): Promise<void> {
    const { progress, globals, signal } = this.#options
    const { lineage } = progress
    const awaitsTables = lineage.tablesOf(input.topic).length > 0 && !lineage.isMerged(input.topic)
    const awaitsGlobals = lineage.joinsGlobalTable(input.topic)
    if (!awaitsTables && !awaitsGlobals) return
    const nextOffset = records.at(-1)!.offset + 1
    const logEnd = Math.max(nextOffset, highWatermark)
    // This is the first batch, or the topic has been recreated.
    if (input.offsetLimit > logEnd) input.offsetLimit = 0
    if (nextOffset <= input.offsetLimit) return
    if (awaitsGlobals) await this.#shared('', () => globals.untilCurrent(signal))
    if (awaitsTables) await this.#untilLoaded(input)
    input.offsetLimit = logEnd
  }

  /** Like `admit`, for the records without a match. One wait covers all records that the topic has now. */
  async admitMisses(input: RecordQueue, { records, highWatermark }: RecordBatch): Promise<void> {
    const { progress, clock } = this.#options
    const { lineage } = progress
    if (lineage.tablesOf(input.topic).length === 0) return
    const defaultMs = lineage.joinsOnlyPlainTables(input.topic) ? PLAIN_JOIN_WAIT_MS : VERSIONED_JOIN_WAIT_MS
    const { joinWaitMs = defaultMs } = this.#options
    if (joinWaitMs === 0 && !lineage.isMerged(input.topic)) return
    const nextOffset = records.at(-1)!.offset + 1
    const logEnd = Math.max(nextOffset, highWatermark)
    if (input.missLimit > logEnd) input.missLimit = 0
    if (nextOffset <= input.missLimit) return
    await sleep(clock, joinWaitMs, this.#signalOf(input))
    if ((input.head?.offset ?? Infinity) >= logEnd) return
    await this.#untilLoaded(input)
    input.missLimit = Math.max(input.missLimit, logEnd)
  }

  /** Discards the history of the tables as the streams catch up. `watch` receives the background work. */
  expireHistory(watch: (work: Promise<void>) => void): void {
    const { progress, history, clock, signal } = this.#options
    if (this.#isExpiring || history.isEmpty) return
    this.#isExpiring = true
    const streams = progress.lineage.topics.filter((topic) => progress.lineage.tablesOf(topic).length > 0)
    const expire = async (): Promise<void> => {
      await history.expire(() => progress.untilProcessed(streams, signal))
      await sleep(clock, HISTORY_EXPIRY_INTERVAL_MS, signal)
      this.#isExpiring = false
    }
    watch(expire())
  }

  /** Node warns of a leak if more than ten partitions listen to one signal. */
  #signalOf(input: RecordQueue): AbortSignal {
    const key = partitionKey(input)
    if (!this.#signals.has(key)) this.#signals.set(key, AbortSignal.any([this.#options.signal]))
    return this.#signals.get(key)!
  }

  #untilLoaded(input: RecordQueue): Promise<void> {
    const { topic: stream, partition } = input
    const { progress } = this.#options
    const signal = this.#signalOf(input)
    const { lineage, writers } = progress
    const tables = lineage.tablesOf(stream)
    // The other tasks advance their partitions of a merged table only as fast as their streams.
    if (lineage.isMerged(stream)) {
      return this.#shared(partitionKey(input), () => progress.untilPartitionProcessed(tables, partition, signal))
    }
    return this.#shared(stream, async () => {
      for (const topic of lineage.withUpstream(tables)) await writers.untilWritten(topic, signal)
      await progress.untilProcessed(tables, signal)
    })
  }

  #shared(key: string, wait: () => Promise<void>): Promise<void> {
    const queued =
      this.#queued.get(key) ??
      this.#mutex.runExclusive(key, () => {
        this.#queued.delete(key)
        return wait()
      })
    this.#queued.set(key, queued)
    return queued
  }
}
