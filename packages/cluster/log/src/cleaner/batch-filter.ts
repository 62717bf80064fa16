/** Decides which records of a batch remain, with Kafka's rules. */
import type { LoopBudget } from '@ottla/base'
import {
  batchDeleteHorizonMs,
  batchLastOffset,
  batchLeaderEpoch,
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
import { withDeleteHorizon, withoutRecords, withRecords } from './rewritten-batch.ts'

export interface BatchFilterOptions {
  readonly offsets: OffsetMap
  readonly budget: LoopBudget
  readonly transactions: CleanedTransactions
  /** The active producers, by id. The header of each one's last batch is retained to preserve its sequence number. */
  readonly producers: ReadonlyMap<number, ProducerSnapshotEntry>
  /** The leader epoch at the start of the log. -1 if it is unknown. */
  readonly firstEpoch: number
  readonly nowMs: number
  /** `delete.retention.ms` */
  readonly deleteRetentionMs: number
  /** See `PartitionLog.tombstoneRemovalOffset`. */
  readonly tombstoneRemovalOffset: number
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
  #purgeOffset = 0
  #epoch: number

  constructor(options: BatchFilterOptions) {
    this.#options = options
    this.#epoch = options.firstEpoch
  }

  /** The end of the last batch whose tombstones or marker were removed. 0 if there is none. */
  get purgeOffset(): number {
    return this.#purgeOffset
  }

  /** The entries for the transaction index of the batches since the last call. */
  takeAborted(): AbortedTransaction[] {
    const aborted = this.#aborted
    this.#aborted = []
    return aborted
  }

  /** If `retainHeader` is set, at least the header of the batch is retained. */
  filter(buffer: Buffer, position: number, retainHeader: boolean): FilterResult {
    // A copy learns epochs only from batches. Without one, it would tell a returning replica that their logs diverge.
    const beginsEpoch = batchLeaderEpoch(buffer, position) > this.#epoch
    if (beginsEpoch) this.#epoch = batchLeaderEpoch(buffer, position)
    const mustKeepHeader = retainHeader || beginsEpoch || this.#isLastOfProducer(buffer, position)
    if (isControlBatch(buffer, position)) return this.#filterMarker(buffer, position, mustKeepHeader)
    if (this.#options.transactions.isAborted(buffer, position)) return headerOnly(buffer, position, mustKeepHeader)
    const horizonMs = batchDeleteHorizonMs(buffer, position)
    this.#selectRetainedRecords(buffer, position, !this.#hasExpired(buffer, position))
    const retained = this.#retained
    if (retained.count === 0) return headerOnly(buffer, position, mustKeepHeader)
    if (retained.hasTombstone && horizonMs === NO_TIMESTAMP) return this.#withHorizon(buffer, position)
    return retained.count === cursor.recordCount ? 'keep' : withRecords(buffer, position, cursor.bytes, retained)
  }

  /** A marker stays as long as its transaction has records, and then until its delete horizon. */
  #filterMarker(buffer: Buffer, position: number, mustKeepHeader: boolean): FilterResult {
    const { isNeeded, aborted } = this.#options.transactions.end(buffer, position)
    if (aborted !== null) this.#aborted.push(aborted)
    if (isNeeded) return 'keep'
    const horizonMs = batchDeleteHorizonMs(buffer, position)
    if (horizonMs !== NO_TIMESTAMP) {
      return this.#hasExpired(buffer, position) ? headerOnly(buffer, position, mustKeepHeader) : 'keep'
    }
    this.#selectRetainedRecords(buffer, position, true)
    return this.#retained.count === 0
      ? headerOnly(buffer, position, mustKeepHeader)
      : this.#withHorizon(buffer, position)
  }

  /** The delete horizon protects consumers, and the removal offset protects followers. */
  #hasExpired(buffer: Buffer, position: number): boolean {
    const { nowMs, tombstoneRemovalOffset } = this.#options
    const horizonMs = batchDeleteHorizonMs(buffer, position)
    if (horizonMs === NO_TIMESTAMP || nowMs < horizonMs) return false
    const lastOffset = batchLastOffset(buffer, position)
    if (lastOffset >= tombstoneRemovalOffset) return false
    this.#purgeOffset = lastOffset + 1
    return true
  }

  #withHorizon(buffer: Buffer, position: number): Buffer {
    return withDeleteHorizon(buffer, position, this.#retained, this.#options.nowMs + this.#options.deleteRetentionMs)
  }

  #selectRetainedRecords(buffer: Buffer, position: number, keepsTombstones: boolean): void {
    const { offsets } = this.#options
    const { latestOffset } = offsets
    const retained = this.#retained
    const isControl = isControlBatch(buffer, position)
    let maxTimestamp = NO_TIMESTAMP
    retained.clear()
    cursor.open(buffer, position)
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
        `the batch that ends at offset ${batchLastOffset(buffer, position)} cannot be read: ${cursor.error}`,
      )
    }
    if (!isLogAppendTime(buffer, position) && Number.isSafeInteger(maxTimestamp)) retained.maxTimestamp = maxTimestamp
  }

  #isLastOfProducer(buffer: Buffer, position: number): boolean {
    if (!hasProducerId(buffer, position)) return false
    const last = this.#options.producers.get(batchProducerId(buffer, position))
    if (last === undefined) return false
    if (last.lastOffset >= 0) return last.lastOffset === batchLastOffset(buffer, position)
    return isControlBatch(buffer, position) && last.epoch === batchProducerEpoch(buffer, position)
  }
}

function headerOnly(buffer: Buffer, position: number, mustKeepHeader: boolean): FilterResult {
  if (!mustKeepHeader) return 'drop'
  return batchRecordCount(buffer, position) === 0 ? 'keep' : withoutRecords(buffer, position)
}
