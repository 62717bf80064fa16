/**
 * Compacts one log in two passes. The first builds the offset map, with the latest offset of each key in the dirty
 * section. The second rewrites the segments up to the end of that map, omitting superseded records.
 */
import { LoopBudget } from '@ottla/base'
import { BATCH_HEADER_SIZE, batchLastOffset, batchSizeInBytes, isControlBatch, RecordCursor } from '@ottla/protocol'
import type { LogWriter } from '../append/log-writer.ts'
import type { LogCore } from '../log-core.ts'
import { LOG_SUFFIX } from '../segment/format.ts'
import type { Segment } from '../segment/segment.ts'
import type { AbortedTransaction } from '../types.ts'
import { BatchFilter } from './batch-filter.ts'
import { BatchWindows, DamagedSegmentError, UncleanableError } from './batch-windows.ts'
import type { CleanableRange } from './cleanable.ts'
import { CleanedSegment } from './cleaned-segment.ts'
import { CleanedTransactions } from './cleaned-transactions.ts'
import { OffsetMap } from './offset-map.ts'
import { writePurgeOffset } from './purge-offset.ts'
import { replaceSegments } from './replace-segments.ts'
import { groupSegments } from './segment-groups.ts'
import type { Throttler } from './throttler.ts'

export interface CompactionOptions {
  /** `log.cleaner.dedupe.buffer.size` */
  readonly dedupeBytes: number
  /** `log.cleaner.io.buffer.load.factor` */
  readonly loadFactor: number
  /** `log.cleaner.io.buffer.size`: the number of bytes per read. */
  readonly bufferBytes: number
  readonly throttler: Throttler
  /** Returns true if the compaction must abort. */
  readonly isAborted: () => boolean
}

export interface CompactionResult {
  readonly bytesRead: number
  readonly bytesWritten: number
  /** The utilization of the offset map, from 0 to 1. */
  readonly mapUtilization: number
}

/** The log was closed or changed. The compaction can be repeated later. */
class CompactionAbortedError extends Error {
  override name = 'CompactionAbortedError'
}

const cursor = new RecordCursor()

export class Compaction {
  readonly #log: LogCore
  readonly #writer: LogWriter
  readonly #cleanable: CleanableRange
  readonly #options: CompactionOptions
  readonly #isAborted: () => boolean
  readonly #budget: LoopBudget
  #buffer: Buffer
  #bytesRead = 0
  #bytesWritten = 0

  constructor(log: LogCore, writer: LogWriter, cleanable: CleanableRange, options: CompactionOptions) {
    this.#log = log
    this.#writer = writer
    this.#cleanable = cleanable
    this.#options = options
    this.#budget = LoopBudget.of(log.world.clock)
    const { generation } = cleanable.snapshot
    this.#isAborted = () => options.isAborted() || !log.readable || !log.lease.isValid(generation)
    this.#buffer = Buffer.allocUnsafeSlow(Math.max(BATCH_HEADER_SIZE, options.bufferBytes))
  }

  /** Resolves to null if the compaction was aborted. Throws UncleanableError and DiskError. */
  async run(tombstoneRemovalOffset: number): Promise<CompactionResult | null> {
    const log = this.#log
    const { snapshot, firstDirtyOffset, dirty } = this.#cleanable
    const sourceSegments = snapshot.segments.slice(0, snapshot.segments.indexOf(dirty.at(-1)!) + 1)
    try {
      const offsets = await this.#buildOffsetMap(firstDirtyOffset, dirty)
      const end = offsets.latestOffset + 1
      const segments = sourceSegments.filter(({ baseOffset }) => baseOffset < end)
      const filter = new BatchFilter({
        offsets,
        budget: this.#budget,
        transactions: new CleanedTransactions(abortedFrom(log, 0)),
        producers: new Map(log.producers.snapshot().map((producer) => [producer.producerId, producer])),
        firstEpoch: log.epochs.epochForOffset(log.offsets.logStartOffset),
        nowMs: log.world.clock.now(),
        deleteRetentionMs: log.config.deleteRetentionMs,
        tombstoneRemovalOffset,
      })
      for (const group of groupSegments(segments, log.config)) await this.#clean(group, filter)
      if (this.#isAborted()) return null
      log.offsets.markCleaned(end)
      return { bytesRead: this.#bytesRead, bytesWritten: this.#bytesWritten, mapUtilization: offsets.utilization }
    } catch (error) {
      // A read fails if retention or the partition's deletion has removed the file.
      const isChanged =
        this.#isAborted() || sourceSegments.some((segment) => !segment.replaced && !log.segments.has(segment))
      if (error instanceof CompactionAbortedError || isChanged) return null
      if (error instanceof DamagedSegmentError) log.reportDamage(error.message)
      throw error
    }
  }

  async #buildOffsetMap(firstDirtyOffset: number, dirty: readonly Segment[]): Promise<OffsetMap> {
    const { dedupeBytes, loadFactor } = this.#options
    const end = dirty.at(-1)!.nextOffset
    const begin = Math.max(firstDirtyOffset, dirty[0]!.baseOffset)
    const offsets = new OffsetMap(begin, end - begin, dedupeBytes, loadFactor)
    const transactions = new CleanedTransactions(abortedFrom(this.#log, dirty[0]!.baseOffset))
    for (const segment of dirty) {
      let isFull = false
      await this.#read(segment, async ({ buffer, length }) => {
        for (let at = 0; at < length && !isFull; at += batchSizeInBytes(buffer, at)) {
          while (this.#budget.isSpent) await this.#yield()
          isFull = !addKeys(buffer, at, firstDirtyOffset, offsets, transactions, this.#budget)
        }
        return !isFull
      })
      if (isFull) break
      offsets.latestOffset = segment.nextOffset - 1
    }
    return offsets
  }

  async #clean(group: readonly Segment[], filter: BatchFilter): Promise<void> {
    const log = this.#log
    const last = group.findLast(({ size }) => size > 0)
    // Empty segments stay as they are.
    if (last === undefined) return
    const cleaned = await CleanedSegment.create(log, group[0]!.baseOffset)
    try {
      let isChanged = group.length > 1
      for (const segment of group) {
        let position = 0
        await this.#read(segment, async ({ buffer, length }) => {
          for (let at = 0; at < length;) {
            while (this.#budget.isSpent) await this.#yield()
            const size = batchSizeInBytes(buffer, at)
            position += size
            // The last batch must stay. After a crash, its last offset shows which old segments the new one replaces.
            const result = filter.filter(buffer, at, segment === last && position === segment.size)
            if (result === 'keep') cleaned.add(buffer, at)
            else isChanged = true
            if (typeof result !== 'string') cleaned.add(result, 0)
            at += size
          }
          this.#bytesWritten += await cleaned.write()
          return true
        })
      }
      const aborted = filter.takeAborted()
      if (!isChanged) return await cleaned.discard()
      await cleaned.finish(group.at(-1)!.nextOffset, aborted)
      const isReplaced = await this.#writer.withBackgroundLease('compaction', async () => {
        // Neither a crash nor a follower may find a tombstone missing above the purge offset.
        if (!this.#isAborted() && filter.purgeOffset > log.purgeOffset) await writePurgeOffset(log, filter.purgeOffset)
        return !this.#isAborted() && (await replaceSegments(log, this.#cleanable.snapshot, group, cleaned.segment))
      })
      if (!isReplaced) throw new CompactionAbortedError()
    } catch (error) {
      await cleaned.discard()
      throw error
    }
  }

  /** One window can hold hundreds of batches that each decompress to many megabytes. */
  async #yield(): Promise<void> {
    await this.#budget.refilled()
    if (this.#isAborted()) throw new CompactionAbortedError()
  }

  /** Calls `work` for each window of whole batches, until it returns false. */
  async #read(segment: Segment, work: (windows: BatchWindows) => Promise<boolean>): Promise<void> {
    const { disk, dir } = this.#log
    if (segment.size === 0) return
    const file = await disk.open(segment.path(dir, LOG_SUFFIX), 'read')
    try {
      const windows = new BatchWindows(file, segment, this.#buffer)
      for (;;) {
        const written = this.#bytesWritten
        if (!(await windows.next()) || !(await work(windows))) break
        this.#bytesRead += windows.length
        await this.#options.throttler.throttle(windows.length + this.#bytesWritten - written, this.#isAborted)
        if (this.#isAborted()) throw new CompactionAbortedError()
      }
      this.#buffer = windows.buffer
    } finally {
      await file.close()
    }
  }
}

/** Returns false if the map is full. */
function addKeys(
  buffer: Buffer,
  position: number,
  firstDirtyOffset: number,
  offsets: OffsetMap,
  transactions: CleanedTransactions,
  budget: LoopBudget,
): boolean {
  const lastOffset = batchLastOffset(buffer, position)
  if (isControlBatch(buffer, position)) {
    transactions.end(buffer, position)
  } else if (!transactions.isAborted(buffer, position) && lastOffset >= firstDirtyOffset) {
    cursor.open(buffer, position)
    while (cursor.next()) {
      const { bytes, keyStart, keyLength, offset } = cursor
      if (offset < firstDirtyOffset || keyLength < 0) continue
      if (!offsets.put(bytes, keyStart, keyLength, offset)) return false
    }
    budget.spend(cursor.work)
    if (cursor.error !== null) {
      throw new UncleanableError(`the batch that ends at offset ${lastOffset} cannot be read: ${cursor.error}`)
    }
  }
  if (lastOffset > offsets.latestOffset) offsets.latestOffset = lastOffset
  return true
}

/** The aborted transactions with a marker at or after `offset`, sorted by first offset. */
function abortedFrom({ segments }: LogCore, offset: number): AbortedTransaction[] {
  const aborted = segments.all.flatMap((segment) => segment.aborted.filter(({ lastOffset }) => lastOffset >= offset))
  return aborted.sort((a, b) => a.firstOffset - b.firstOffset)
}
