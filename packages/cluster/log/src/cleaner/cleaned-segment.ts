/** The output of a compaction: a new segment in `.cleaned` files. */
import type { DiskFile } from '@ottla/base'
import { batchRecordCount, batchSizeInBytes, lastOffsetOf, maxTimestampOf, NO_TIMESTAMP } from '@ottla/protocol'
import type { LogCore } from '../log-core.ts'
import { CLEANED_SUFFIX, INDEX_SUFFIX, LOG_SUFFIX, TIME_INDEX_SUFFIX, TXN_INDEX_SUFFIX } from '../segment/format.ts'
import { Segment } from '../segment/segment.ts'
import { finishSegmentFiles } from '../segment/segment-files.ts'
import { type AbortedTransaction, BACKGROUND_FLUSH_BYTES } from '../types.ts'

/** The files of a segment without the producer snapshot, which compaction does not change. `.log` comes last. */
export const REWRITTEN_SUFFIXES: readonly string[] = [INDEX_SUFFIX, TIME_INDEX_SUFFIX, TXN_INDEX_SUFFIX, LOG_SUFFIX]

interface ByteRange {
  readonly source: Buffer
  readonly start: number
  readonly end: number
}

const EMPTY_RANGE: ByteRange = { source: Buffer.alloc(0), start: 0, end: 0 }

export class CleanedSegment {
  readonly segment: Segment
  readonly #log: LogCore
  readonly #file: DiskFile
  /** Whole batches that are not written yet. */
  #chunks: Buffer[] = []
  /** Neighboring batches that are not in `#chunks` yet. */
  #range: ByteRange = EMPTY_RANGE
  #flushedSize = 0

  private constructor(log: LogCore, segment: Segment, file: DiskFile) {
    this.#log = log
    this.segment = segment
    this.#file = file
  }

  static async create(log: LogCore, baseOffset: number): Promise<CleanedSegment> {
    const segment = new Segment(baseOffset, log.world.clock.now())
    const file = await log.disk.open(segment.path(log.dir, LOG_SUFFIX) + CLEANED_SUFFIX, 'replace')
    return new CleanedSegment(log, segment, file)
  }

  /** Adds the batch at `position`. The buffer must not change before the next `write`. */
  add(buffer: Buffer, position: number): void {
    const size = batchSizeInBytes(buffer, position)
    const { source, start, end } = this.#range
    // Adjacent batches are coalesced into one buffer.
    const isNeighbor = source === buffer && end === position
    if (!isNeighbor) this.#endRange()
    this.#range = { source: buffer, start: isNeighbor ? start : position, end: position + size }
    const { indexIntervalBytes } = this.#log.config
    // A search for a timestamp must not end at a batch without records.
    const maxTimestamp = batchRecordCount(buffer, position) === 0 ? NO_TIMESTAMP : maxTimestampOf(buffer, position)
    this.segment.addBatch(size, lastOffsetOf(buffer, position), maxTimestamp, indexIntervalBytes)
  }

  #endRange(): void {
    const { source, start, end } = this.#range
    if (end > start) this.#chunks.push(source.subarray(start, end))
    this.#range = EMPTY_RANGE
  }

  /** Writes the new batches. Returns their size in bytes. */
  async write(): Promise<number> {
    const { segment } = this
    const bytes = segment.size - segment.writtenSize
    if (bytes === 0) return 0
    this.#endRange()
    await this.#log.options.spaceGuard?.checkTemporary(segment.writtenSize, bytes)
    await this.#file.write(this.#chunks, segment.writtenSize)
    this.#chunks = []
    segment.writtenSize = segment.size
    if (segment.size - this.#flushedSize >= BACKGROUND_FLUSH_BYTES) {
      await this.#file.sync()
      this.#flushedSize = segment.size
    }
    return bytes
  }

  /** Flushes all files and their names. `nextOffset` is the base offset of the following segment. */
  async finish(nextOffset: number, aborted: readonly AbortedTransaction[]): Promise<void> {
    const { segment } = this
    const { disk, dir } = this.#log
    segment.aborted = [...aborted]
    segment.addLastTimeEntry()
    await this.#file.sync()
    await this.#file.close()
    await finishSegmentFiles(disk, dir, segment, CLEANED_SUFFIX)
    await disk.syncDir(dir)
    segment.nextOffset = nextOffset
    segment.sealed = true
    segment.finished = true
    segment.offsetIndex = null
    segment.timeIndex = null
  }

  /** Removes the files. If the log is closed, recovery removes them at the next startup. */
  async discard(): Promise<void> {
    const { disk, dir, readable } = this.#log
    await this.#file.close()
    if (!readable) return
    for (const name of REWRITTEN_SUFFIXES) await disk.remove(this.segment.path(dir, name) + CLEANED_SUFFIX)
  }
}
