/**
 * One segment: its offsets, its sizes in memory and on disk, and its indexes. Appends and recovery use the same code to
 * add index entries, so a rebuilt index has the same bytes as the original.
 */
import type { DiskFile } from '@ottla/base'
import type { AbortedTransaction } from '../types.ts'
import { segmentFileName } from './format.ts'
import { OffsetIndex } from './offset-index.ts'
import type { ResumePoint } from './resume-point.ts'
import { TimeIndex } from './time-index.ts'

export class Segment {
  readonly baseOffset: number
  /** In bytes, including unwritten records. */
  size = 0
  /** Bytes that are written to the segment file or to the write-ahead log. Readers see only these. */
  writtenSize = 0
  /** The last bytes of `writtenSize` that are not in the segment file yet. The tail keeps them in memory. */
  deferredBytes = 0
  /** The offset after the last record. If the segment is empty, the base offset. */
  nextOffset: number
  /**
   * The time when this process created or opened the segment. `segment.ms` counts from here if the records have no
   * timestamps.
   */
  readonly createdMs: number
  /** True once the log has rolled to a newer segment. */
  sealed = false
  /** True if all its files are complete and flushed. */
  finished = false
  /** True once compaction has replaced the segment. Its files are then deleted or belong to the replacement. */
  replaced = false
  /** Open for writing. null before the file exists, and after the segment is finished. */
  file: DiskFile | null = null
  /** null for a finished segment whose index is not loaded. */
  offsetIndex: OffsetIndex | null
  timeIndex: TimeIndex | null
  /** The largest timestamp, and the last offset of the first batch that has it. null if it is not loaded. */
  maxTimestamp: number | null = -1
  maxTimestampOffset = -1
  /** MaxTimestamp of the first batch, for the roll by time. -1 if there is no batch, null if it is not loaded. */
  firstTimestamp: number | null = -1
  /** Sorted by the position of their markers. */
  aborted: AbortedTransaction[] = []
  /**
   * The producer state at `baseOffset`. It is written when the files are created. null if there is nothing to write.
   */
  pendingSnapshot: Buffer | null = null
  /** The newest one whose files are flushed. */
  resumePoint: ResumePoint | null = null
  /** Set while the files of a resume point are written. Nothing else may write the index files meanwhile. */
  indexWrite: Promise<void> | null = null
  #bytesSinceIndexEntry = 0

  constructor(baseOffset: number, createdMs: number) {
    this.baseOffset = baseOffset
    this.nextOffset = baseOffset
    this.createdMs = createdMs
    this.offsetIndex = new OffsetIndex(baseOffset)
    this.timeIndex = new TimeIndex(baseOffset)
  }

  /** Bytes that are in the segment file. */
  get fileSize(): number {
    return this.writtenSize - this.deferredBytes
  }

  path(dir: string, suffix: string): string {
    return `${dir}/${segmentFileName(this.baseOffset, suffix)}`
  }

  /** Adds a batch of `size` bytes to the counts and to the indexes. */
  addBatch(size: number, lastOffset: number, maxTimestamp: number, indexIntervalBytes: number): void {
    if (this.maxTimestamp === null || maxTimestamp > this.maxTimestamp) {
      this.maxTimestamp = maxTimestamp
      this.maxTimestampOffset = lastOffset
    }
    if (this.size === 0) this.firstTimestamp = maxTimestamp
    if (this.#bytesSinceIndexEntry > indexIntervalBytes && this.offsetIndex !== null && this.timeIndex !== null) {
      this.offsetIndex.append(lastOffset, this.size)
      this.timeIndex.maybeAppend(this.maxTimestamp, this.maxTimestampOffset)
      this.#bytesSinceIndexEntry = 0
    }
    this.#bytesSinceIndexEntry += size
    this.size += size
    this.nextOffset = lastOffset + 1
  }

  /** The entry that Kafka writes when a segment is rolled or closed. */
  addLastTimeEntry(): void {
    if (this.timeIndex !== null && this.maxTimestamp !== null && this.maxTimestamp >= 0) {
      this.timeIndex.maybeAppend(this.maxTimestamp, this.maxTimestampOffset)
    }
  }

  /** Continues a loaded index after its last entry. */
  resumeIndexAt(lastEntryPosition: number): void {
    this.#bytesSinceIndexEntry = this.size - lastEntryPosition
  }

  /** Cuts the segment between two batches. The largest timestamp is unknown afterwards. */
  truncate(position: number, nextOffset: number): void {
    this.size = position
    this.writtenSize = Math.min(this.writtenSize, position)
    this.nextOffset = nextOffset
    this.offsetIndex?.truncateTo(nextOffset)
    this.timeIndex?.truncateTo(nextOffset)
    this.#bytesSinceIndexEntry = position - (this.offsetIndex?.lookup(nextOffset) ?? 0)
    if (position === 0) {
      this.maxTimestamp = -1
      this.maxTimestampOffset = -1
      this.firstTimestamp = -1
    } else if (this.maxTimestampOffset >= nextOffset) {
      this.maxTimestamp = null
      this.maxTimestampOffset = -1
    }
    this.aborted = this.aborted.filter((entry) => entry.lastOffset < nextOffset)
    this.resumePoint = null
    this.sealed = false
    this.finished = false
  }
}
