/** Scans one partition, forwards or backwards. */

import { type Clock, sleep } from '@ottla/base'
import { KafkaError } from '@ottla/client'
import { type Engine, type FetchedBatches, fetchBatches } from '@ottla/client/internal'
import type { RecordRow, SkippedPartition } from '../record-types.ts'
import type { SearchJob, SearchResult } from '../search/batches.ts'
import { type Leaders, UnreadableError } from './leaders.ts'
import { type Batches, committedBatches } from './outcomes.ts'
import { sizeOfRow, sizeOfRows } from './row-size.ts'
import type { SearchLimit } from './search-limit.ts'

export interface ScanOptions {
  readonly engine: Engine
  readonly clock: Clock
  readonly leaders: Pick<Leaders, 'guard'>
  readonly search: (job: SearchJob) => Promise<SearchResult>
  /** Returns the current log start offset. */
  readonly startOf: (partition: number) => Promise<number>
  readonly topic: string
  readonly filter: string
  readonly columns: readonly string[]
  readonly isUntruncated: boolean
  readonly isBackwards: boolean
  /** Skips aborted records. The scan must end at or before the last stable offset. */
  readonly isCommitted: boolean
  readonly searchLimit: Pick<SearchLimit, 'read'>
  /** See `SearchLimit.memoryAccount`. A scan charges its matches, and whoever sends them releases them. */
  readonly charge: (bytes: number) => void
  readonly signal: AbortSignal
}

/** The first read is small, so that the first records appear soon. The next ones grow. */
const FIRST_READ_BYTES = 32 * 1024
const MAX_READ_BYTES = 512 * 1024
const FIRST_WINDOW = 16
/** The memory for the matches of one backward read. */
const MAX_WINDOW_BYTES = 8 * 1024 * 1024
const MAX_GROWTH = 8
const WINDOW_FILL_RATIO = 0.85
const NEW_LEADER_BACKOFF_MS = 200
const LANE = 'console-records'

export class PartitionScan {
  readonly partition: number
  /** Matches that have not been emitted yet, in scan order. */
  found: RecordRow[] = []
  /** The estimated memory of `found`. */
  foundBytes = 0
  searched = 0
  bytes = 0
  /** The time of the last record that was searched. */
  reached: number | null = null
  /** Contains this partition if the scan ended early because the leader was lost. */
  leftOut: readonly SkippedPartition[] = []
  /** Why a value with a schema id was filtered as raw bytes. */
  undecoded: string | null = null
  /** True if a searched record has masked fields. */
  isMasked = false
  readonly #options: ScanOptions
  /** The next offset. Exclusive for a backward scan. */
  #position: number
  #end: number
  /** Kafka reads only forwards, so a backward scan jumps back this many offsets and reads up to its last position. */
  #window = FIRST_WINDOW
  /** True if the last window exceeded the limits of one job. */
  #wasTruncated = false
  #readBytes = FIRST_READ_BYTES
  /** True if the last fetch found transactional records. Only then does the next fetch request their outcomes. */
  #hasTransactions = false
  /** For each match, the number of records scanned before it. */
  readonly #ranks = new WeakMap<RecordRow, number>()

  constructor(options: ScanOptions, partition: number, position: number, end: number) {
    this.#options = options
    this.partition = partition
    this.#position = position
    this.#end = end
  }

  get isDone(): boolean {
    if (this.leftOut.length > 0) return true
    return this.#options.isBackwards ? this.#position <= this.#end : this.#position >= this.#end
  }

  /** The next offset. Exclusive for a backward scan. */
  get position(): number {
    return this.#position
  }

  /** The offset at which a new scan resumes after the emitted records. null if nothing is left. */
  get next(): number | null {
    const [first] = this.found
    if (first !== undefined) return Number(first.offset) + (this.#options.isBackwards ? 1 : 0)
    return this.isDone ? null : this.#position
  }

  /** The number of records scanned before `next`. A resumed scan repeats the others. */
  get passed(): number {
    const [first] = this.found
    return first === undefined ? this.searched : this.#ranks.get(first)!
  }

  /** Removes the first match. */
  take(): RecordRow {
    const row = this.found.shift()!
    this.foundBytes -= sizeOfRow(row)
    return row
  }

  /** Drops the matches beyond `maxBytes`, except the first, and rewinds so that a later read finds them again. */
  trim(maxBytes: number): void {
    if (this.foundBytes <= maxBytes || this.found.length < 2 || this.leftOut.length > 0) return
    let keptBytes = 0
    const firstExcess = this.found.findIndex((row) => (keptBytes += sizeOfRow(row)) > maxBytes)
    const dropped = this.found.splice(Math.max(1, firstExcess))
    const droppedBytes = sizeOfRows(dropped)
    this.foundBytes -= droppedBytes
    this.#options.charge(-droppedBytes)
    this.#position = Number(dropped[0]!.offset) + (this.#options.isBackwards ? 1 : 0)
    this.searched = this.#ranks.get(dropped[0]!)!
    this.reached = this.found.at(-1)!.time
    this.#readBytes = FIRST_READ_BYTES
    this.#window = Math.min(this.#window, this.found.length)
  }

  async read(): Promise<void> {
    try {
      await (this.#options.isBackwards ? this.#readBackwards() : this.#readForwards())
    } catch (error) {
      if (error instanceof UnreadableError) {
        this.leftOut = error.leftOut
        return
      }
      if (!(error instanceof KafkaError) || error.code !== 'OFFSET_OUT_OF_RANGE') throw error
      // Retention may have deleted the oldest records. Continue with the rest.
      const start = await this.#options.startOf(this.partition)
      if (start <= (this.#options.isBackwards ? this.#end : this.#position)) throw error
      if (this.#options.isBackwards) this.#end = start
      else this.#position = start
    }
  }

  /** Reads the rest. Resolves to the found records. */
  async readAll(): Promise<RecordRow[]> {
    while (!this.isDone) await this.read()
    return this.found
  }

  async #readForwards(): Promise<void> {
    const result = await this.#searchAt(this.#position, this.#position, this.#end)
    this.found = this.found.concat(result.records)
    this.foundBytes += sizeOfRows(result.records)
    this.reached = result.newest ?? this.reached
    this.#position = result.next ?? this.#end
  }

  async #readBackwards(): Promise<void> {
    const to = this.#position
    const from = Math.max(this.#end, to - this.#window)
    let usedBytes = 0
    let found: RecordRow[] = []
    let foundBytes = 0
    let begin = from
    let oldest = Infinity
    const { searched } = this
    // The first batch may begin before the requested offset. Search all of it now, to avoid fetching it twice.
    const lowest = this.#wasTruncated ? from : this.#end
    for (let at: number | null = from; at !== null && at < to;) {
      const result: SearchResult = await this.#searchAt(at, at === from ? lowest : at, to)
      foundBytes += sizeOfRows(result.records)
      // The window was estimated from other records, which may have been much smaller.
      const isTooLarge = at > from && foundBytes > MAX_WINDOW_BYTES
      this.#wasTruncated = result.isTruncated || isTooLarge
      if (this.#wasTruncated) {
        this.#options.charge(-foundBytes)
        // The newest records are missing, but they must come first. The next read tries a smaller window.
        this.#window = Math.min(this.#window, result.isTruncated ? result.searched : at - from)
        this.searched = searched
        return
      }
      if (at === from) begin = Math.max(lowest, Math.min(from, result.first ?? from))
      found = found.concat(result.records)
      usedBytes += result.usedBytes
      oldest = Math.min(oldest, result.oldest ?? Infinity)
      at = result.next
    }
    for (const row of found) this.#ranks.set(row, searched + Math.max(0, this.searched - 1 - this.#ranks.get(row)!))
    this.found = this.found.concat(found.reverse())
    this.foundBytes += foundBytes
    if (oldest !== Infinity) this.reached = oldest
    this.#position = begin
    // Keep the window slightly smaller than a fetch, or its last records would often need a second fetch.
    const requested = (WINDOW_FILL_RATIO * this.#readBytes * (to - begin)) / Math.max(1, usedBytes)
    this.#window = Math.max(1, Math.min(Math.round(requested), this.#window * MAX_GROWTH))
  }

  async #searchAt(offset: number, from: number, to: number): Promise<SearchResult> {
    const { search, topic, filter, columns, isUntruncated, isCommitted } = this.#options
    const { partition } = this
    for (;;) {
      const hasRequestedOutcomes = this.#hasTransactions
      const { bytes, outcomes } = await this.#readAt(offset)
      const result = await search({
        topic,
        partition,
        from,
        to,
        filter,
        columns,
        isUntruncated,
        isCommitted,
        outcomes,
        bytes,
      })
      this.bytes += bytes.length
      this.#hasTransactions = result.hasTransactions
      if (result.hasTransactions && !hasRequestedOutcomes) continue
      if (result.hasTransactions && isCommitted && outcomes === 'open') {
        // A new leader does not know yet that these transactions have ended.
        await sleep(this.#options.clock, NEW_LEADER_BACKOFF_MS)
        continue
      }
      this.#options.charge(sizeOfRows(result.records))
      for (const [index, row] of result.records.entries()) this.#ranks.set(row, this.searched + result.ranks[index]!)
      this.searched += result.searched
      this.undecoded ??= result.undecoded
      this.isMasked ||= result.isMasked
      this.#readBytes = Math.min(MAX_READ_BYTES, this.#readBytes * MAX_GROWTH)
      return result
    }
  }

  async #readAt(offset: number): Promise<Batches> {
    const { engine, leaders, searchLimit, topic, signal } = this.#options
    const { partition } = this
    const fetch = (isCommitted: boolean): Promise<FetchedBatches> =>
      leaders.guard(topic, [partition], () =>
        fetchBatches(engine, { topic, partition }, offset, this.#readBytes, { isCommitted, lane: LANE, signal }),
      )
    const read = (isCommitted: boolean): Promise<FetchedBatches> => searchLimit.read(() => fetch(isCommitted), signal)
    const committed = this.#hasTransactions ? committedBatches(await read(true)) : null
    return committed ?? { bytes: (await read(false)).bytes, outcomes: 'open' }
  }
}
