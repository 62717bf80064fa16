/** Reads the batches of a segment file in order, and describes the bad bytes that end a scan. */
import type { DiskFile } from '@ottla/base'
import {
  BATCH_HEADER_SIZE,
  batchBaseOffset,
  batchLastOffsetDelta,
  batchMagic,
  batchSizeInBytes,
  CompressionCodec,
  isCrcValid,
  isHeaderComplete,
  lastOffsetOf,
  leaderEpochOf,
  messageCodec,
  minBatchSize,
} from '@ottla/protocol'

import { MAX_RELATIVE_OFFSET } from './format.ts'
import type { Segment } from './segment.ts'

/** The number of bytes per read. A larger batch is read completely. */
const WINDOW_BYTES: number = 1024 * 1024
/** The number of bytes after a bad batch that are searched for a valid one. */
const SEARCH_BYTES: number = 64 * 1024 * 1024
/** Disks write whole sectors. A sector that was never written contains zeros. */
export const SECTOR_BYTES = 512
/**
 * The number of zeros that count as a lost part of a sector, at the beginning and at the end of a batch. At the
 * beginning they cannot be a valid base offset.
 */
const MIN_LOST_HEAD_BYTES = 8
const MIN_LOST_END_BYTES = 4

/** The reason why there is no valid batch at a position. */
export type BatchFault = 'short' | 'zero' | 'length' | 'magic' | 'cut' | 'crc' | 'offset' | 'epoch'

export interface ScanOptions {
  readonly from: number
  readonly size: number
  readonly verifyCrc: boolean
  /** The base offset of the segment. Its indexes can only contain offsets up to 2^31-1 above it. */
  readonly segmentBase: number
  /** Every batch must begin after this offset. */
  readonly previousLastOffset: number
  /** No batch may have a smaller epoch. */
  readonly previousEpoch: number
}

type SegmentExtent = Pick<Segment, 'baseOffset' | 'writtenSize'>

/** Scans from a position to the end of the written data, without checking checksums and epochs. */
export function scanOptionsFrom({ baseOffset, writtenSize }: SegmentExtent, from: number): ScanOptions {
  const checks = { verifyCrc: false, segmentBase: baseOffset, previousLastOffset: baseOffset - 1, previousEpoch: -1 }
  return { from, size: writtenSize, ...checks }
}

export type ReadableFile = Pick<DiskFile, 'read'>

export interface ScanEnd {
  /** The position after the last valid batch. */
  readonly end: number
  /** null: the file ends there. */
  readonly fault: BatchFault | null
  readonly lastOffset: number
  readonly lastEpoch: number
}

/** Calls `visit` for each valid batch with its buffer, its position in the buffer, and its position in the file. */
export async function scanBatches(
  file: ReadableFile,
  options: ScanOptions,
  visit: (buffer: Buffer, bufferPosition: number, position: number) => void,
): Promise<ScanEnd> {
  const { size } = options
  let window = Buffer.alloc(0)
  let windowStart = options.from
  let position = options.from
  let lastOffset = options.previousLastOffset
  let lastEpoch = options.previousEpoch
  while (position < size) {
    let at = position - windowStart
    const partial = window.length - at < BATCH_HEADER_SIZE
    let fault: BatchFault | null = partial
      ? 'short'
      : faultAt(window, at, window.length, options, lastOffset, lastEpoch)
    if ((fault === 'short' || fault === 'cut') && (windowStart + window.length < size || window.length === 0)) {
      const batchSize = fault === 'cut' ? batchSizeInBytes(window, at) : 0
      const length = Math.min(size - position, Math.max(WINDOW_BYTES, batchSize))
      window = Buffer.allocUnsafe(length)
      const read = await file.read(window, position)
      window = window.subarray(0, read)
      windowStart = position
      at = 0
      if (read < length) return { end: position, fault: 'short', lastOffset, lastEpoch }
      fault = faultAt(window, 0, window.length, options, lastOffset, lastEpoch)
      if (fault === 'cut' && position + batchSizeInBytes(window, 0) <= size) continue
    } else if (partial) {
      fault = faultAt(window, at, window.length, options, lastOffset, lastEpoch)
    }
    if (fault !== null) return { end: position, fault, lastOffset, lastEpoch }
    visit(window, at, position)
    lastOffset = lastOffsetOf(window, at)
    lastEpoch = Math.max(lastEpoch, leaderEpochOf(window, at))
    position += batchSizeInBytes(window, at)
  }
  return { end: position, fault: null, lastOffset, lastEpoch }
}

/** Describes the damage that ended a scan of `segment`. null if all batches were valid and within its offsets. */
export function damageOf({ end, fault, lastOffset }: ScanEnd, { baseOffset, nextOffset }: Segment): string | null {
  if (fault === null && lastOffset < nextOffset) return null
  return `segment ${baseOffset}, at position ${end} (${fault ?? 'offset'})`
}

/** The reason why the bytes at `position` cannot be the next batch. null if they can. */
function faultAt(
  buffer: Buffer,
  position: number,
  limit: number,
  { verifyCrc, segmentBase }: ScanOptions,
  previousLastOffset: number,
  previousEpoch: number,
): BatchFault | null {
  if (limit > position && isZero(buffer, position, Math.min(limit, position + BATCH_HEADER_SIZE))) return 'zero'
  if (!isHeaderComplete(buffer, position, limit)) return 'short'
  const size = batchSizeInBytes(buffer, position)
  const magic = batchMagic(buffer, position)
  if (size < minBatchSize(magic)) return 'length'
  if (magic < 0 || magic > 2) return 'magic'
  if (position + size > limit) return 'cut'
  if (verifyCrc && !isCrcValid(buffer, position, size)) return 'crc'
  const lastOffset = lastOffsetOf(buffer, position)
  // An index cannot contain such an offset, so the header must be damaged.
  if (lastOffset - segmentBase > MAX_RELATIVE_OFFSET) return 'offset'
  // In a compressed message of magic 0 and 1, the first offset is known only after decompression.
  if (batchBaseOffset(buffer, position) <= previousLastOffset) return 'offset'
  if (magic < 2) return null
  if (batchLastOffsetDelta(buffer, position) < 0) return 'offset'
  if (leaderEpochOf(buffer, position) < previousEpoch) return 'epoch'
  return null
}

/** The bytes from `position` on, as many as `findLaterBatch` needs. */
export async function readRest(file: ReadableFile, position: number, size: number): Promise<Buffer> {
  const rest = Buffer.allocUnsafe(Math.min(size - position, SEARCH_BYTES))
  return rest.subarray(0, await file.read(rest, position))
}

export interface BadBytes {
  readonly fault: BatchFault
  /** True if the header or a sector of the batch contains only zeros, like one that was never written. */
  readonly hasZeroedSector: boolean
  /** True if a valid batch with a later offset follows. */
  readonly hasLaterBatch: boolean
  /** True if the CRC is valid, but the magic, the offset or the epoch, which it does not cover, is impossible. */
  readonly hasAlteredHeader: boolean
  /** True if the batch claims to be longer than the file, but its CRC is valid for the bytes that are there. */
  readonly hasAlteredLength: boolean
}

/** Describes the bytes from `position` to `size`, where a batch with an offset of at least `endOffset` should begin. */
export async function examineBadBytes(
  file: ReadableFile,
  { fault, position, size, endOffset }: { fault: BatchFault; position: number; size: number; endOffset: number },
): Promise<BadBytes> {
  const rest = await readRest(file, position, size)
  const hasBadMagic = fault === 'magic' || (fault === 'crc' && batchMagic(rest, 0) < 2)
  return {
    fault,
    hasZeroedSector: fault === 'zero' || hasLostSector(rest, position),
    hasLaterBatch: findLaterBatch(rest, endOffset) >= 0,
    hasAlteredHeader: fault === 'offset' || fault === 'epoch' || (hasBadMagic && hasValidV2Crc(rest)),
    hasAlteredLength: fault === 'cut' && rest.length >= BATCH_HEADER_SIZE && isCrcValid(rest, 0, rest.length),
  }
}

/** The first batches of `bytes` that are valid. `bytes` has only complete batches of `segment`. */
export function validBatches(bytes: Buffer, segment: SegmentExtent): Omit<ScanEnd, 'lastEpoch'> {
  const options = { ...scanOptionsFrom(segment, 0), verifyCrc: true }
  let lastOffset = options.previousLastOffset
  for (let at = 0; at < bytes.length; at += batchSizeInBytes(bytes, at)) {
    const fault = faultAt(bytes, at, bytes.length, options, lastOffset, -1)
    if (fault !== null) return { end: at, fault, lastOffset }
    lastOffset = lastOffsetOf(bytes, at)
  }
  return { end: bytes.length, fault: null, lastOffset }
}

function hasValidV2Crc(rest: Buffer): boolean {
  const size = batchSizeInBytes(rest, 0)
  if (size < BATCH_HEADER_SIZE || size > rest.length) return false
  const copy = Buffer.from(rest.subarray(0, size))
  copy[16] = 2
  return isCrcValid(copy, 0, size)
}

/**
 * True if a sector of the batch contains only zeros. Only the part of the sector inside the batch and the file counts.
 */
function hasLostSector(rest: Buffer, position: number): boolean {
  const claimed = rest.length >= 12 ? batchSizeInBytes(rest, 0) : 0
  const size = Math.min(rest.length, Math.max(claimed, BATCH_HEADER_SIZE))
  for (let from = 0; from < size;) {
    const to = Math.min(size, from + SECTOR_BYTES - ((position + from) % SECTOR_BYTES))
    const minZeroBytes = from === 0 ? MIN_LOST_HEAD_BYTES : MIN_LOST_END_BYTES
    if (to - from >= minZeroBytes && isZero(rest, from, to)) return true
    // A shorter part at the end of the batch counts if the rest of its sector is zero too.
    const sectorEnd = Math.min(rest.length, from + SECTOR_BYTES - ((position + from) % SECTOR_BYTES))
    if (from > 0 && to === size && sectorEnd - from >= minZeroBytes && isZero(rest, from, sectorEnd)) return true
    from = to
  }
  return false
}

/** The position in `rest` of the first valid batch after the bad bytes at its start, or -1. */
export function findLaterBatch(rest: Buffer, expectedOffset: number): number {
  for (let at = startOfSearch(rest); isHeaderComplete(rest, at); at++) {
    const magic = rest[at + 16]!
    if (magic > 2 || rest[at] !== 0 || rest[at + 1] !== 0) continue
    const size = batchSizeInBytes(rest, at)
    if (size < minBatchSize(magic) || at + size > rest.length) continue
    const baseOffset = batchBaseOffset(rest, at)
    if (baseOffset <= expectedOffset || baseOffset - expectedOffset > 0x7fffffff) continue
    if (isCrcValid(rest, at, size)) return at
  }
  return -1
}

/**
 * A compressed message of magic 0 and 1 may contain whole uncompressed messages, because a codec stores data unchanged
 * if it cannot compress it. Skip them.
 */
function startOfSearch(rest: Buffer): number {
  if (!isHeaderComplete(rest, 0) || rest[16]! > 1 || messageCodec(rest, 0) === CompressionCodec.NONE) return 1
  return Math.max(1, batchSizeInBytes(rest, 0))
}

export function isZero(buffer: Buffer, from: number, to: number): boolean {
  for (let at = from; at < to; at++) {
    if (buffer[at] !== 0) return false
  }
  return true
}
