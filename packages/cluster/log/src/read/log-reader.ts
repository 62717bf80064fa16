/** Reads batches from segment files, using one large read that is trimmed to a batch boundary. */
import type { BufferPool, Disk, DiskFile, Semaphore } from '@ottla/base'
import {
  BATCH_HEADER_SIZE,
  batchBaseOffset,
  batchMagic,
  batchSizeInBytes,
  HEADER_SIZE_UP_TO_MAGIC,
  isCrcValid,
  isHeaderComplete,
  lastOffsetOf,
  maxTimestampOf,
  minBatchSize,
} from '@ottla/protocol'
import type { Tail } from '../append/tail.ts'
import type { ProducerState } from '../producer/producer-state.ts'
import { applyBatch } from '../producer/replay.ts'
import { LOG_SUFFIX } from '../segment/format.ts'
import { damageOf, type ReadableFile, scanBatches, scanOptionsFrom } from '../segment/scan.ts'
import type { Segment } from '../segment/segment.ts'
import {
  type Indexes,
  isBatchOfEntry,
  type MaxTimestamp,
  SegmentIndexes,
  scanMaxTimestamp,
} from '../segment/segment-indexes.ts'
import type { TimeIndex } from '../segment/time-index.ts'
import { ReadLease } from './read-buffers.ts'

const EMPTY: Buffer = Buffer.alloc(0)
/** Covers the default distance between two index entries. */
const HEADER_WINDOW_BYTES = 8192

/** See `PartitionLog.read`. */
export interface FileRead {
  readonly offset: number
  readonly maxBytes: number
  readonly limitOffset: number
  readonly minOneBatch: boolean
}

export interface FoundBatches {
  /** Complete batches. Empty if there is none within the limits. */
  readonly bytes: Buffer
  readonly baseOffset: number
  readonly nextOffset: number
  /** True if the next batch is below the offset limit but exceeds the byte limit. */
  readonly reachedMaxBytes: boolean
  /** Retain this for as long as you use `bytes`. */
  readonly lease: ReadLease
}

/** A batch has a wrong header. After a clean shutdown the segments are not checked, so a read can find this. */
export class DamagedBatchError extends Error {
  override name = 'DamagedBatchError'
}

/** True if the declared length of the batch at `position` is plausible, given the bytes that remain in the segment. */
function isSizePlausible(buffer: Buffer, position: number, remainingBytes: number): boolean {
  const magic = batchMagic(buffer, position)
  const size = batchSizeInBytes(buffer, position)
  return magic >= 0 && magic <= 2 && size >= minBatchSize(magic) && size <= remainingBytes
}

/** Checks the CRC of a batch that a read skips because of its last offset, which a flipped bit may have changed. */
async function verifyBatch(file: ReadableFile, position: number, size: number): Promise<void> {
  const batch = Buffer.allocUnsafe(size)
  const isWhole = (await file.read(batch, position)) === size
  if (isWhole && isCrcValid(batch, 0, size)) return
  throw new DamagedBatchError(`checksum mismatch in the batch at position ${position}`)
}

/**
 * The offset below which the batch before `position` must end. null if `buffer` lacks the header at `position`. A
 * header that is damaged itself proves nothing.
 */
function offsetBoundAt(buffer: Buffer, position: number, remainingBytes: number, segment: Segment): number | null {
  if (remainingBytes <= 0) return segment.nextOffset
  if (!isHeaderComplete(buffer, position)) return null
  if (!isSizePlausible(buffer, position, remainingBytes)) return segment.nextOffset
  return Math.min(batchBaseOffset(buffer, position), segment.nextOffset)
}

/**
 * The CRC does not cover the base offset. A batch that follows a gap is the result of a compaction if it ends before
 * the next one begins. Otherwise its offset was raised, and a consumer would skip the records that it overlaps.
 */
async function verifyLastOffset(file: ReadableFile, segment: Segment, batch: Buffer, position: number): Promise<void> {
  const size = batchSizeInBytes(batch, 0)
  const remainingBytes = segment.writtenSize - position - size
  let bound = offsetBoundAt(batch, size, remainingBytes, segment)
  if (bound === null) {
    const header = Buffer.allocUnsafe(Math.min(BATCH_HEADER_SIZE, remainingBytes))
    const read = await file.read(header, position + size)
    bound = offsetBoundAt(header.subarray(0, read), 0, remainingBytes, segment) ?? segment.nextOffset
  }
  if (lastOffsetOf(batch, 0) >= bound) throw overlapError(segment, position)
}

function overlapError({ baseOffset }: Segment, position: number): DamagedBatchError {
  return new DamagedBatchError(`${baseOffset}.log: the offsets of the batch at position ${position} are out of order`)
}

/** Skips the batches before the requested offset, and tells a gap from compaction apart from a damaged header. */
class BatchSeek {
  readonly #file: ReadableFile
  readonly #segment: Segment
  readonly #request: FileRead
  readonly #wholeBatchPermits: Semaphore
  /** The size of the last skipped batch, or 0. */
  #skippedSize = 0
  /** The highest offset of the skipped batches. */
  #previousOffset: number
  /** Where a skipped batch overlaps its predecessor, so that it may really contain the requested offset. */
  #overlapPosition: number | null = null

  constructor(file: ReadableFile, segment: Segment, request: FileRead, wholeBatchPermits: Semaphore) {
    this.#file = file
    this.#segment = segment
    this.#request = request
    this.#wholeBatchPermits = wholeBatchPermits
    this.#previousOffset = segment.baseOffset - 1
  }

  /** True if nothing has been skipped yet, and `buffer` begins with a batch that ends before the requested offset. */
  wouldSkipFirst(buffer: Buffer): boolean {
    return this.#skippedSize === 0 && isHeaderComplete(buffer, 0) && lastOffsetOf(buffer, 0) < this.#request.offset
  }

  /** Returns the number of bytes skipped in `buffer`, which was read at `position`. It may exceed the buffer. */
  skip(buffer: Buffer, position: number, segmentSize: number): number {
    let at = 0
    while (
      isHeaderComplete(buffer, at) &&
      isSizePlausible(buffer, at, segmentSize - position - at) &&
      lastOffsetOf(buffer, at) < this.#request.offset
    ) {
      if (batchBaseOffset(buffer, at) <= this.#previousOffset) this.#overlapPosition = position + at
      this.#previousOffset = Math.max(this.#previousOffset, lastOffsetOf(buffer, at))
      this.#skippedSize = batchSizeInBytes(buffer, at)
      at += this.#skippedSize
    }
    return at
  }

  /** Throws DamagedBatchError if a batch that was skipped up to `position` may contain the requested offset. */
  async verifyGap(position: number): Promise<void> {
    if (this.#overlapPosition !== null) throw overlapError(this.#segment, this.#overlapPosition)
    if (this.#skippedSize > 0) await this.#verifyBatch(position - this.#skippedSize, this.#skippedSize)
  }

  /** Throws DamagedBatchError if the first batch that was not skipped, at `position`, must not be served. */
  async verifyFound(batch: Buffer, position: number, segmentSize: number, beganAtIndexEntry: boolean): Promise<void> {
    const { offset, limitOffset } = this.#request
    if (!isSizePlausible(batch, 0, segmentSize - position)) {
      throw new DamagedBatchError(`${this.#segment.baseOffset}.log: invalid batch size at position ${position}`)
    }
    const baseOffset = batchBaseOffset(batch, 0)
    if (baseOffset <= this.#previousOffset) throw overlapError(this.#segment, position)
    if (baseOffset > offset) await this.verifyGap(position)
    const isIndexed = beganAtIndexEntry && this.#skippedSize === 0
    if (baseOffset > (isIndexed ? offset : this.#previousOffset + 1)) {
      await verifyLastOffset(this.#file, this.#segment, batch, position)
    }
    const isAcrossLimit = baseOffset < limitOffset && lastOffsetOf(batch, 0) >= limitOffset
    if (isAcrossLimit) await this.#verifyBatch(position, batchSizeInBytes(batch, 0))
  }

  #verifyBatch(position: number, size: number): Promise<void> {
    return this.#wholeBatchPermits.runExclusive(() => verifyBatch(this.#file, position, size))
  }
}

function withDeferredBytes(file: DiskFile, segment: Segment, tail: Tail): ReadableFile {
  return {
    async read(target, position) {
      const from = Math.max(position, segment.fileSize)
      const to = Math.min(position + target.length, segment.writtenSize)
      if (from >= to) return await file.read(target, position)
      // Copy from the tail first: during the file read, these bytes may be written back and evicted.
      const fileBytes = from - position
      let filled = fileBytes
      for (const view of tail.range(segment, from, to)) {
        target.set(view, filled)
        filled += view.length
      }
      const read = fileBytes === 0 ? 0 : await file.read(target.subarray(0, fileBytes), position)
      return read < fileBytes ? read : filled
    },
  }
}

/** Opens finished segments on demand. The writer has already opened the active one. */
export class LogReader {
  readonly #disk: Disk
  readonly #dir: () => string
  readonly #openFiles = new Map<Segment, Promise<DiskFile>>()
  readonly #indexes: SegmentIndexes
  readonly #indexIntervalBytes: () => number
  readonly #buffers: BufferPool
  readonly #wholeBatchPermits: Semaphore
  readonly #tail: Tail

  constructor(
    disk: Disk,
    dir: () => string,
    indexIntervalBytes: () => number,
    buffers: BufferPool,
    wholeBatchPermits: Semaphore,
    tail: Tail,
  ) {
    this.#disk = disk
    this.#dir = dir
    this.#indexIntervalBytes = indexIntervalBytes
    this.#indexes = new SegmentIndexes(disk, dir, indexIntervalBytes)
    this.#buffers = buffers
    this.#wholeBatchPermits = wholeBatchPermits
    this.#tail = tail
  }

  /**
   * Reads batches of `segment`, beginning with the one that contains `offset`, or the next one after a gap from
   * compaction. Reads at most `maxBytes`, and only below `limitOffset`. Returns null if the segment has no batch at or
   * after `offset`.
   */
  async read(segment: Segment, request: FileRead): Promise<FoundBatches | null> {
    const { offset, maxBytes, limitOffset } = request
    const file = await this.fileOf(segment)
    const size = segment.writtenSize
    let { offsets } = await this.#indexes.load(segment, file)
    let slot = offsets.slotOf(offset)
    let position = offsets.positionAt(slot)
    let isEntryUnverified = offsets.fromFile && slot >= 0
    const seek = new BatchSeek(file, segment, request, this.#wholeBatchPermits)
    for (;;) {
      // The index does not contain every batch, so the read may begin up to one index interval too early.
      const readSize = Math.max(maxBytes + this.#indexIntervalBytes(), BATCH_HEADER_SIZE)
      const length = Math.min(readSize, size - position)
      if (length < HEADER_SIZE_UP_TO_MAGIC && !isEntryUnverified) break
      const memory = this.#buffers.take(length)
      const buffer = memory.bytes.subarray(0, await file.read(memory.bytes.subarray(0, length), position))
      if (isEntryUnverified && !isBatchOfEntry(buffer, offsets, slot, size - position)) {
        memory.release()
        ;({ offsets } = await this.#indexes.repair(segment, file))
        slot = offsets.slotOf(offset)
        position = offsets.positionAt(slot)
        isEntryUnverified = false
        continue
      }
      // The indexed batch should contain `offset`. Only its predecessor can show whether its offset was lowered.
      if (seek.wouldSkipFirst(buffer) && offsets.offsetAt(slot) === offset) {
        memory.release()
        position = offsets.positionAt(--slot)
        isEntryUnverified = offsets.fromFile && slot >= 0
        continue
      }
      isEntryUnverified = false
      const at = seek.skip(buffer, position, size)
      position += at
      if (isHeaderComplete(buffer, at)) {
        const batches = buffer.subarray(at)
        try {
          await seek.verifyFound(batches, position, size, slot >= 0)
        } catch (error) {
          memory.release()
          throw error
        }
        const cut = await this.#slice(file, segment, batches, new ReadLease(memory), position, request)
        return { ...cut, reachedMaxBytes: cut.nextOffset < limitOffset && position + cut.bytes.length < size }
      }
      memory.release()
      if (position >= size || at === 0) break
    }
    if (position < size) {
      throw new DamagedBatchError(`${segment.baseOffset}.log: the batch at position ${position} is incomplete`)
    }
    await seek.verifyGap(position)
    return null
  }

  /** A position at or before the batch that contains `offset`. */
  async #scanStartPosition(segment: Segment, file: ReadableFile, offset: number): Promise<number> {
    const { offsets } = await this.#indexes.load(segment, file)
    const slot = offsets.slotOf(offset)
    const position = offsets.positionAt(slot)
    if (slot < 0 || !offsets.fromFile) return position
    const header = Buffer.allocUnsafe(Math.min(BATCH_HEADER_SIZE, segment.writtenSize - position))
    const read = header.subarray(0, await file.read(header, position))
    if (isBatchOfEntry(read, offsets, slot, segment.writtenSize - position)) return position
    return (await this.#indexes.repair(segment, file)).offsets.lookup(offset)
  }

  /** An offset where a search for `timestamp` can begin. All records before it are older. */
  async offsetBefore(segment: Segment, timestamp: number): Promise<number> {
    const { times } = await this.indexes(segment)
    const slot = times.slotBelow(timestamp)
    if (slot < 0 || !times.fromFile) return times.offsetAt(slot)
    const request = { offset: times.offsetAt(slot), maxBytes: 1, limitOffset: Infinity, minOneBatch: true }
    const found = await this.read(segment, request).catch((error: Error) => {
      if (error instanceof DamagedBatchError) return null
      throw error
    })
    const isConsistent = found !== null && maxTimestampOf(found.bytes, 0) === times.timestampAt(slot)
    found?.lease.drop()
    if (isConsistent) return times.offsetAt(slot)
    const repaired = (await this.#indexes.repair(segment, await this.fileOf(segment))).times
    return repaired.offsetAt(repaired.slotBelow(timestamp))
  }

  /** `buffer` begins with the first batch to return, which is at `position` in the file. */
  async #slice(
    file: ReadableFile,
    segment: Segment,
    buffer: Buffer,
    lease: ReadLease,
    position: number,
    { offset, maxBytes, limitOffset, minOneBatch }: FileRead,
  ): Promise<Omit<FoundBatches, 'reachedMaxBytes'>> {
    const firstSize = batchSizeInBytes(buffer, 0)
    const baseOffset = batchBaseOffset(buffer, 0)
    if (lastOffsetOf(buffer, 0) >= limitOffset || (firstSize > maxBytes && !minOneBatch)) {
      lease.drop()
      return { bytes: EMPTY, baseOffset: offset, nextOffset: offset, lease }
    }
    if (firstSize > buffer.length) {
      lease.drop()
      return await this.#wholeBatchPermits.runExclusive(async () => {
        const memory = this.#buffers.take(firstSize)
        const whole = memory.bytes.subarray(0, firstSize)
        if ((await file.read(whole, position)) < firstSize) {
          memory.release()
          throw new DamagedBatchError(`the file ends within the batch at ${position}`)
        }
        return {
          bytes: whole,
          baseOffset,
          nextOffset: lastOffsetOf(whole, 0) + 1,
          lease: new ReadLease(memory),
        }
      })
    }
    const limit = Math.min(buffer.length, Math.max(maxBytes, firstSize))
    let end = 0
    let nextOffset = offset
    while (isHeaderComplete(buffer, end, limit) && isSizePlausible(buffer, end, limit - end)) {
      const next = end + batchSizeInBytes(buffer, end)
      const lastOffset = lastOffsetOf(buffer, end)
      if (next > limit || lastOffset >= limitOffset) break
      if (end > 0 && batchBaseOffset(buffer, end) > nextOffset) {
        // An unconfirmed batch is left to the next read. See `verifyLastOffset`.
        const bound = offsetBoundAt(buffer, next, segment.writtenSize - position - next, segment)
        if (bound === null || lastOffset >= bound) break
      }
      nextOffset = lastOffset + 1
      end = next
    }
    return { bytes: buffer.subarray(0, end), baseOffset, nextOffset, lease }
  }

  /** The largest timestamp of the segment, which is read once and kept. null if a damaged batch conceals it. */
  async maxTimestamp(segment: Segment): Promise<number | null> {
    if (segment.maxTimestamp !== null) return segment.maxTimestamp
    const file = await this.fileOf(segment)
    let { times } = await this.#indexes.load(segment, file)
    let latest = await this.#scanMaxTimestamp(segment, file, times)
    if (!latest.isConsistent && times.fromFile) {
      ;({ times } = await this.#indexes.repair(segment, file))
      latest = await this.#scanMaxTimestamp(segment, file, times)
    }
    if (damageOf(latest.end, segment) !== null) return null
    segment.maxTimestamp = latest.timestamp
    segment.maxTimestampOffset = latest.offset
    return latest.timestamp
  }

  async #scanMaxTimestamp(segment: Segment, file: ReadableFile, times: TimeIndex): Promise<MaxTimestamp> {
    const from = times.entries === 0 ? 0 : await this.#scanStartPosition(segment, file, times.lastOffset)
    return await scanMaxTimestamp(file, times, { ...scanOptionsFrom(segment, from), verifyCrc: true })
  }

  /** The time of the last write to the file. Records without a timestamp use it. */
  async modifiedMs(segment: Segment): Promise<number> {
    return (await this.#disk.stat(segment.path(this.#dir(), LOG_SUFFIX)))?.modifiedMs ?? segment.createdMs
  }

  /** MaxTimestamp of the first batch. -1 if there is no batch. */
  async firstTimestamp(segment: Segment): Promise<number> {
    if (segment.firstTimestamp === null) {
      const header = Buffer.allocUnsafe(BATCH_HEADER_SIZE)
      const read = await (await this.fileOf(segment)).read(header, 0)
      segment.firstTimestamp = isHeaderComplete(header, 0, read) ? maxTimestampOf(header, 0) : -1
    }
    return segment.firstTimestamp
  }

  /** MaxTimestamp of the first batch that ends at or after `offset`, from its unverified header. null if none does. */
  async batchTimestamp(segment: Segment, offset: number): Promise<number | null> {
    const file = await this.fileOf(segment)
    const window = Buffer.allocUnsafe(HEADER_WINDOW_BYTES)
    let position = await this.#scanStartPosition(segment, file, offset)
    while (position < segment.writtenSize) {
      const length = Math.min(await file.read(window, position), segment.writtenSize - position)
      let at = 0
      while (isHeaderComplete(window, at, length) && isSizePlausible(window, at, segment.writtenSize - position - at)) {
        if (lastOffsetOf(window, at) >= offset) return maxTimestampOf(window, at)
        at += batchSizeInBytes(window, at)
      }
      if (at === 0) throw new DamagedBatchError(`${segment.baseOffset}.log: invalid batch at position ${position}`)
      position += at
    }
    return null
  }

  /** The position and the first offset of the batch that contains `offset`, or the end of the written data. */
  async truncationPointOf(
    segment: Segment,
    offset: number,
  ): Promise<{ readonly position: number; readonly offset: number }> {
    const file = await this.fileOf(segment)
    let found = { position: segment.writtenSize, offset }
    const scan = scanOptionsFrom(segment, await this.#scanStartPosition(segment, file, offset))
    await scanBatches(file, scan, (buffer, bufferPosition, position) => {
      if (lastOffsetOf(buffer, bufferPosition) < offset || position >= found.position) return
      found = { position, offset: Math.min(offset, batchBaseOffset(buffer, bufferPosition)) }
    })
    return found
  }

  /**
   * Updates the producer state with the written batches from `fromOffset` on. Stops at a damaged batch and resolves to
   * its description, or else to null.
   */
  async replay(segment: Segment, fromOffset: number, producers: ProducerState): Promise<string | null> {
    const file = await this.fileOf(segment)
    const end = await scanBatches(file, { ...scanOptionsFrom(segment, 0), verifyCrc: true }, (buffer, position) => {
      if (batchBaseOffset(buffer, position) >= fromOffset) applyBatch(producers, buffer, position)
    })
    return damageOf(end, segment)
  }

  /** Both indexes. Damaged ones are rebuilt from the batches. */
  async indexes(segment: Segment): Promise<Indexes> {
    // A new segment may have no file yet.
    const { offsetIndex, timeIndex } = segment
    if (offsetIndex !== null && timeIndex !== null) return { offsets: offsetIndex, times: timeIndex }
    return await this.#indexes.load(segment, await this.fileOf(segment))
  }

  /** Takes over the open file of a segment that the writer has finished. */
  adopt(segment: Segment, file: DiskFile): void {
    this.#openFiles.set(segment, Promise.resolve(file))
  }

  async forget(segment: Segment): Promise<void> {
    const file = this.#openFiles.get(segment)
    this.#openFiles.delete(segment)
    this.#indexes.forget(segment)
    if (file !== undefined) await (await file).close()
  }

  async close(): Promise<void> {
    for (const segment of this.#openFiles.keys()) await this.forget(segment)
  }

  /** The content of the segment up to `writtenSize`, including the bytes that are not in its file yet. */
  async fileOf(segment: Segment): Promise<ReadableFile> {
    if (segment.file !== null) return withDeferredBytes(segment.file, segment, this.#tail)
    let file = this.#openFiles.get(segment)
    if (file === undefined) {
      file = this.#disk.open(segment.path(this.#dir(), LOG_SUFFIX), 'read')
      this.#openFiles.set(segment, file)
      file.catch(() => this.#openFiles.delete(segment))
    }
    return await file
  }
}
