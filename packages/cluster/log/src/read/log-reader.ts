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
import { type ReadableFile, scanBatches, scanOptionsFrom } from '../segment/scan.ts'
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
  if (isWhole && (batchMagic(batch, 0) < 2 || isCrcValid(batch, 0, size))) return
  throw new DamagedBatchError(`checksum mismatch in the batch at position ${position}`)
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
  async read(
    segment: Segment,
    offset: number,
    maxBytes: number,
    limitOffset: number,
    minOneBatch: boolean,
  ): Promise<FoundBatches | null> {
    const file = await this.fileOf(segment)
    const size = segment.writtenSize
    let { offsets } = await this.#indexes.load(segment, file)
    let slot = offsets.slotOf(offset)
    let position = offsets.positionAt(slot)
    let isEntryUnverified = offsets.fromFile && slot >= 0
    /** The size of the skipped batch that ends at `position`, or 0. */
    let skippedSize = 0
    const endOfSegment = async (): Promise<null> => {
      if (skippedSize > 0) await this.#verifyBatch(file, position - skippedSize, skippedSize)
      return null
    }
    for (;;) {
      // The index does not contain every batch, so the read may begin up to one index interval too early.
      const readSize = Math.max(maxBytes + this.#indexIntervalBytes(), BATCH_HEADER_SIZE)
      const length = Math.min(readSize, size - position)
      if (length < HEADER_SIZE_UP_TO_MAGIC && !isEntryUnverified) return await endOfSegment()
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
      isEntryUnverified = false
      let at = 0
      let remainingBytes = size - position
      while (
        isHeaderComplete(buffer, at) &&
        isSizePlausible(buffer, at, remainingBytes) &&
        lastOffsetOf(buffer, at) < offset
      ) {
        skippedSize = batchSizeInBytes(buffer, at)
        at += skippedSize
        remainingBytes -= skippedSize
      }
      position += at
      if (isHeaderComplete(buffer, at)) {
        if (!isSizePlausible(buffer, at, remainingBytes)) {
          memory.release()
          throw new DamagedBatchError(`${segment.baseOffset}.log: invalid batch size at position ${position}`)
        }
        const baseOffset = batchBaseOffset(buffer, at)
        try {
          if (skippedSize > 0 && baseOffset > offset) await this.#verifyBatch(file, position - skippedSize, skippedSize)
          const isAcrossLimit = baseOffset < limitOffset && lastOffsetOf(buffer, at) >= limitOffset
          if (isAcrossLimit) await this.#verifyBatch(file, position, batchSizeInBytes(buffer, at))
        } catch (error) {
          memory.release()
          throw error
        }
        const lease = new ReadLease(memory)
        const cut = await this.#slice(file, buffer, lease, at, position, offset, maxBytes, limitOffset, minOneBatch)
        return { ...cut, reachedMaxBytes: cut.nextOffset < limitOffset && position + cut.bytes.length < size }
      }
      memory.release()
      if (position >= size || at === 0) return await endOfSegment()
    }
  }

  #verifyBatch(file: ReadableFile, position: number, size: number): Promise<void> {
    return this.#wholeBatchPermits.runExclusive(() => verifyBatch(file, position, size))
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
    const found = await this.read(segment, times.offsetAt(slot), 1, Number.POSITIVE_INFINITY, true).catch(
      (error: Error) => {
        if (error instanceof DamagedBatchError) return null
        throw error
      },
    )
    const isConsistent = found !== null && maxTimestampOf(found.bytes, 0) === times.timestampAt(slot)
    found?.lease.drop()
    if (isConsistent) return times.offsetAt(slot)
    const repaired = (await this.#indexes.repair(segment, await this.fileOf(segment))).times
    return repaired.offsetAt(repaired.slotBelow(timestamp))
  }

  async #slice(
    file: ReadableFile,
    buffer: Buffer,
    lease: ReadLease,
    bufferPosition: number,
    position: number,
    offset: number,
    maxBytes: number,
    limitOffset: number,
    minOneBatch: boolean,
  ): Promise<Omit<FoundBatches, 'reachedMaxBytes'>> {
    const firstSize = batchSizeInBytes(buffer, bufferPosition)
    const baseOffset = batchBaseOffset(buffer, bufferPosition)
    if (lastOffsetOf(buffer, bufferPosition) >= limitOffset || (firstSize > maxBytes && !minOneBatch)) {
      lease.drop()
      return { bytes: EMPTY, baseOffset: offset, nextOffset: offset, lease }
    }
    if (firstSize > buffer.length - bufferPosition) {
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
    const limit = Math.min(buffer.length, bufferPosition + Math.max(maxBytes, firstSize))
    let end = bufferPosition
    let nextOffset = offset
    while (isHeaderComplete(buffer, end, limit) && isSizePlausible(buffer, end, limit - end)) {
      const next = end + batchSizeInBytes(buffer, end)
      const lastOffset = lastOffsetOf(buffer, end)
      if (next > limit || lastOffset >= limitOffset) break
      nextOffset = lastOffset + 1
      end = next
    }
    return { bytes: buffer.subarray(bufferPosition, end), baseOffset, nextOffset, lease }
  }

  /** The largest timestamp of the segment. It is read once and kept. */
  async maxTimestamp(segment: Segment): Promise<number> {
    if (segment.maxTimestamp !== null) return segment.maxTimestamp
    const file = await this.fileOf(segment)
    let { times } = await this.#indexes.load(segment, file)
    let latest = await this.#scanMaxTimestamp(segment, file, times)
    if (!latest.isConsistent && times.fromFile) {
      ;({ times } = await this.#indexes.repair(segment, file))
      latest = await this.#scanMaxTimestamp(segment, file, times)
    }
    segment.maxTimestamp = latest.timestamp
    segment.maxTimestampOffset = latest.offset
    return latest.timestamp
  }

  async #scanMaxTimestamp(segment: Segment, file: ReadableFile, times: TimeIndex): Promise<MaxTimestamp> {
    const from = times.entries === 0 ? 0 : await this.#scanStartPosition(segment, file, times.lastOffset)
    return await scanMaxTimestamp(file, times, scanOptionsFrom(segment, from))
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

  /** Updates the producer state with the written batches from `fromOffset` on. */
  async replay(segment: Segment, fromOffset: number, producers: ProducerState): Promise<void> {
    const file = await this.fileOf(segment)
    await scanBatches(file, scanOptionsFrom(segment, 0), (buffer, position) => {
      if (batchBaseOffset(buffer, position) >= fromOffset) applyBatch(producers, buffer, position)
    })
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
