/** Decides which records of a batch remain, with Kafka's rules. */
import type { LoopBudget } from '@ottla/base'
import {
  batchDeleteHorizonMs,
  batchLastOffset,
  batchProducerEpoch,
  batchProducerId,
  batchRecordCount,
  hasProducerId,
  isControlBatch,
  isLogAppendTime,
  NO_TIMESTAMP,
  RecordCursor,
} from '@ottla/protocol'
import type { ProducerSnapshotEntry } from '../producer/producer-snapshot.ts'
import type { AbortedTransaction } from '../types.ts'
import { UncleanableError } from './batch-windows.ts'
import type { CleanedTransactions } from './cleaned-transactions.ts'
import type { OffsetMap } from './offset-map.ts'
import { RecordRanges } from './record-ranges.ts'
import { withHorizon, withoutRecords, withRecords } from './rewritten-batch.ts'

export interface BatchFilterOptions {
  readonly offsets: OffsetMap
  readonly budget: LoopBudget
  readonly transactions: CleanedTransactions
  /** The active producers, by id. The header of each one's last batch is retained to preserve its sequence number. */
  readonly producers: ReadonlyMap<number, ProducerSnapshotEntry>
  readonly nowMs: number
  /** `delete.retention.ms` */
  readonly deleteRetentionMs: number
}

/** `keep`: the batch stays as it is. `drop`: nothing remains. A buffer: the new bytes of the batch. */
export type FilterResult = 'keep' | 'drop' | Buffer

const REWRITE_COST = 2
const cursor = new RecordCursor()

export class BatchFilter {
  readonly #options: BatchFilterOptions
  readonly #retained = new RecordRanges()
  /** Aborted transactions whose markers were read since the last `takeAborted`. */
  #aborted: AbortedTransaction[] = []

  constructor(options: BatchFilterOptions) {
    this.#options = options
  }

  /** The entries for the transaction index of the batches since the last call. */
  takeAborted(): AbortedTransaction[] {
    const aborted = this.#aborted
    this.#aborted = []
    return aborted
  }

  /** If `retainHeader` is set, at least the header of the batch is retained. */
  filter(buffer: Buffer, at: number, retainHeader: boolean): FilterResult {
    const mustKeepHeader = retainHeader || this.#isLastOfProducer(buffer, at)
    if (isControlBatch(buffer, at)) return this.#filterMarker(buffer, at, mustKeepHeader)
    if (this.#options.transactions.isAborted(buffer, at)) return headerOnly(buffer, at, mustKeepHeader)
    const horizonMs = batchDeleteHorizonMs(buffer, at)
    this.#selectRetainedRecords(buffer, at, horizonMs === NO_TIMESTAMP || this.#options.nowMs < horizonMs)
    const retained = this.#retained
    if (retained.count === 0) return headerOnly(buffer, at, mustKeepHeader)
    if (retained.hasTombstone && horizonMs === NO_TIMESTAMP) return this.#withHorizon(buffer, at)
    return retained.count === cursor.recordCount ? 'keep' : withRecords(buffer, at, cursor.bytes, retained)
  }

  /** A marker stays as long as its transaction has records, and then until its delete horizon. */
  #filterMarker(buffer: Buffer, at: number, mustKeepHeader: boolean): FilterResult {
    const { isNeeded, aborted } = this.#options.transactions.end(buffer, at)
    if (aborted !== null) this.#aborted.push(aborted)
    if (isNeeded) return 'keep'
    const horizonMs = batchDeleteHorizonMs(buffer, at)
    if (horizonMs !== NO_TIMESTAMP) {
      return this.#options.nowMs < horizonMs ? 'keep' : headerOnly(buffer, at, mustKeepHeader)
    }
    this.#selectRetainedRecords(buffer, at, true)
    return this.#retained.count === 0 ? headerOnly(buffer, at, mustKeepHeader) : this.#withHorizon(buffer, at)
  }

  #withHorizon(buffer: Buffer, at: number): Buffer {
    return withHorizon(buffer, at, this.#retained, this.#options.nowMs + this.#options.deleteRetentionMs)
  }

  #selectRetainedRecords(buffer: Buffer, at: number, keepsTombstones: boolean): void {
    const { offsets } = this.#options
    const { latestOffset } = offsets
    const retained = this.#retained
    const isControl = isControlBatch(buffer, at)
    let maxTimestamp = NO_TIMESTAMP
    retained.clear()
    cursor.open(buffer, at)
    while (cursor.next()) {
      const { offset, keyLength } = cursor
      if (offset <= latestOffset && !isControl) {
        // Keyless records predate the topic's compaction policy. Kafka discards them, too.
        if (keyLength < 0) continue
        if (cursor.valueLength < 0 && !keepsTombstones) continue
        if (offset < offsets.get(cursor.bytes, cursor.keyStart, keyLength)) continue
      }
      retained.add(cursor.recordStart, cursor.recordEnd)
      if (cursor.valueLength < 0) retained.hasTombstone = true
      if (cursor.timestamp > maxTimestamp) maxTimestamp = cursor.timestamp
    }
    // The batch may have to be written and compressed again.
    this.#options.budget.spend(REWRITE_COST * cursor.work)
    if (cursor.error !== null) {
      throw new UncleanableError(
        `the batch that ends at offset ${batchLastOffset(buffer, at)} cannot be read: ${cursor.error}`,
      )
    }
    if (!isLogAppendTime(buffer, at) && Number.isSafeInteger(maxTimestamp)) retained.maxTimestamp = maxTimestamp
  }

  #isLastOfProducer(buffer: Buffer, at: number): boolean {
    if (!hasProducerId(buffer, at)) return false
    const last = this.#options.producers.get(batchProducerId(buffer, at))
    if (last === undefined) return false
    if (last.lastOffset >= 0) return last.lastOffset === batchLastOffset(buffer, at)
    return isControlBatch(buffer, at) && last.epoch === batchProducerEpoch(buffer, at)
  }
}

function headerOnly(buffer: Buffer, at: number, mustKeepHeader: boolean): FilterResult {
  if (!mustKeepHeader) return 'drop'
  return batchRecordCount(buffer, at) === 0 ? 'keep' : withoutRecords(buffer, at)
}
