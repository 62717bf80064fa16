/**
 * Loads the indexes of finished segments on demand. Before an entry is used, it is compared with the batch at its
 * position. If they do not match, the index file is damaged. Then both indexes are rebuilt from the batches and kept in
 * memory.
 */
import { type Disk, LruCache, readWhole } from '@ottla/base'
import {
  batchBaseOffset,
  batchMagic,
  batchSizeInBytes,
  isHeaderComplete,
  lastOffsetOf,
  maxTimestampOf,
  minBatchSize,
} from '@ottla/protocol'
import { INDEX_SUFFIX, TIME_INDEX_SUFFIX } from './format.ts'
import { OffsetIndex } from './offset-index.ts'
import { damageOf, type ReadableFile, type ScanEnd, type ScanOptions, scanBatches, scanOptionsFrom } from './scan.ts'
import { Segment } from './segment.ts'
import { TimeIndex } from './time-index.ts'

/** The number of finished segments per log whose indexes stay in memory. */
const MAX_LOADED_INDEXES = 4

export interface Indexes {
  readonly offsets: OffsetIndex
  readonly times: TimeIndex
}

export class SegmentIndexes {
  readonly #disk: Disk
  readonly #dir: () => string
  readonly #intervalBytes: () => number
  readonly #loaded = new LruCache<Segment, Indexes>({ maxSize: MAX_LOADED_INDEXES })

  constructor(disk: Disk, dir: () => string, intervalBytes: () => number) {
    this.#disk = disk
    this.#dir = dir
    this.#intervalBytes = intervalBytes
  }

  async load(segment: Segment, file: ReadableFile): Promise<Indexes> {
    const { offsetIndex, timeIndex, baseOffset, size, nextOffset } = segment
    if (offsetIndex !== null && timeIndex !== null) return { offsets: offsetIndex, times: timeIndex }
    const cached = this.#loaded.get(segment)
    if (cached !== undefined) return cached
    const offsetBytes = await readWhole(this.#disk, segment.path(this.#dir(), INDEX_SUFFIX))
    const timeBytes = await readWhole(this.#disk, segment.path(this.#dir(), TIME_INDEX_SUFFIX))
    const offsets = offsetBytes && OffsetIndex.parse(offsetBytes, baseOffset, size, nextOffset)
    const times = timeBytes && TimeIndex.parse(timeBytes, baseOffset, nextOffset)
    if (!offsets || !times) return await this.repair(segment, file)
    const indexes = { offsets, times }
    this.#loaded.set(segment, indexes)
    return indexes
  }

  /**
   * Rebuilds both indexes from the written batches. Index entries of appends during this time are lost, so the index
   * has fewer entries there. In a damaged segment, the indexes end before the damage, so that lookups encounter it.
   */
  async repair(segment: Segment, file: ReadableFile): Promise<Indexes> {
    const rebuilt = new Segment(segment.baseOffset, 0)
    const end = await scanBatches(file, { ...scanOptionsFrom(segment, 0), verifyCrc: true }, (buffer, position) => {
      const [size, lastOffset] = [batchSizeInBytes(buffer, position), lastOffsetOf(buffer, position)]
      rebuilt.addBatch(size, lastOffset, maxTimestampOf(buffer, position), this.#intervalBytes())
    })
    if (segment.sealed) rebuilt.addLastTimeEntry()
    if (damageOf(end, segment) !== null) {
      // The last accepted batch may be the damaged one, because a raised base offset shows only in its successor.
      rebuilt.offsetIndex!.truncateTo(end.lastOffset)
      rebuilt.timeIndex!.truncateTo(end.lastOffset)
    }
    this.#loaded.delete(segment)
    segment.offsetIndex = rebuilt.offsetIndex
    segment.timeIndex = rebuilt.timeIndex
    return { offsets: rebuilt.offsetIndex!, times: rebuilt.timeIndex! }
  }

  forget(segment: Segment): void {
    this.#loaded.delete(segment)
  }
}

/**
 * True if `buffer` begins with a batch that matches entry `slot`: it comes after the previous entry and ends at the
 * entry's offset, or below it if several batches were appended together. `remainingBytes` is the number of bytes from
 * there to the end of the segment.
 */
export function isBatchOfEntry(buffer: Buffer, offsets: OffsetIndex, slot: number, remainingBytes: number): boolean {
  if (!isHeaderComplete(buffer, 0)) return false
  const magic = batchMagic(buffer, 0)
  const size = batchSizeInBytes(buffer, 0)
  const lastOffset = lastOffsetOf(buffer, 0)
  return (
    magic >= 0 &&
    magic <= 2 &&
    size >= minBatchSize(magic) &&
    size <= remainingBytes &&
    batchBaseOffset(buffer, 0) >= offsets.baseOffset &&
    batchBaseOffset(buffer, 0) <= lastOffset &&
    lastOffset > offsets.offsetAt(slot - 1) &&
    lastOffset <= offsets.offsetAt(slot)
  )
}

export interface MaxTimestamp {
  readonly timestamp: number
  /** The last offset of the first batch with this timestamp. -1 if there is none. */
  readonly offset: number
  /** True if the batch of the last index entry has the timestamp of the entry, and only complete batches follow. */
  readonly isConsistent: boolean
  readonly end: ScanEnd
}

/**
 * The largest timestamp according to the last entry of `times` and the batches after it. `scan` must begin at or before
 * the entry's batch. `visit` is called for each batch.
 */
export async function scanMaxTimestamp(
  file: ReadableFile,
  times: TimeIndex,
  scan: ScanOptions,
  visit?: (buffer: Buffer, position: number) => void,
): Promise<MaxTimestamp> {
  const isEmpty = times.entries === 0
  const indexed = isEmpty ? -1 : times.lastOffset
  let timestamp = times.lastTimestamp
  let offset = indexed
  let hasReachedEntry = isEmpty
  let isConsistent = isEmpty
  const end = await scanBatches(file, scan, (buffer, position) => {
    visit?.(buffer, position)
    const [latest, lastOffset] = [maxTimestampOf(buffer, position), lastOffsetOf(buffer, position)]
    if (!hasReachedEntry && lastOffset >= indexed) {
      hasReachedEntry = true
      isConsistent = latest === times.lastTimestamp
    }
    if (latest <= timestamp) return
    timestamp = latest
    offset = lastOffset
  })
  return { timestamp, offset, isConsistent: isConsistent && end.fault === null, end }
}
