/**
 * Opens a segment that may contain damaged or unflushed bytes. Every batch is read, the indexes are rebuilt, and a torn
 * write at the end is cut off.
 */
import type { DiskFile } from '@ottla/base'
import { batchSizeInBytes, lastOffsetOf, maxTimestampOf } from '@ottla/protocol'
import { isNoSpace } from '../directory/no-space.ts'
import { INDEX_SUFFIX, LOG_SUFFIX, segmentFileName, TIME_INDEX_SUFFIX, TXN_INDEX_SUFFIX } from '../segment/format.ts'
import {
  type BatchFault,
  classifyFault,
  isSurelyTorn,
  readRest,
  scanBatches,
  scanOptionsFrom,
} from '../segment/scan.ts'
import { Segment } from '../segment/segment.ts'
import { copyBytes, finishSegmentFiles } from '../segment/segment-files.ts'
import type { AbortedTransaction, OpenLogOptions } from '../types.ts'
import type { PartitionFiles } from './partition-files.ts'

export interface SegmentScan {
  readonly files: PartitionFiles
  readonly options: OpenLogOptions
  readonly segment: Segment
  readonly isActive: boolean
  /** The epoch of the last batch before this segment. -1 if there is none. */
  readonly previousEpoch: number
  /** Called for each valid batch. Returns the transaction that it aborts, or null. */
  readonly observe: (buffer: Buffer, position: number) => AbortedTransaction | null
}

/** Resolves to the epoch of the last batch. Throws CorruptLogError, and DiskError. */
export async function recoverSegment(scan: SegmentScan): Promise<number> {
  const { files, segment, isActive, previousEpoch } = scan
  const { recoveryPoint = 0, cleanShutdown: isClean = false, config } = scan.options
  const file = await files.disk.open(segment.path(files.dir, LOG_SUFFIX), 'write')
  try {
    const rebuilt = new Segment(segment.baseOffset, segment.createdMs)
    const whole = { ...scanOptionsFrom(segment, 0), verifyCrc: true, previousEpoch }
    let flushedSize = 0
    const end = await scanBatches(file, whole, (buffer, position) => {
      const aborted = scan.observe(buffer, position)
      if (aborted !== null) rebuilt.aborted.push(aborted)
      const [size, lastOffset] = [batchSizeInBytes(buffer, position), lastOffsetOf(buffer, position)]
      rebuilt.addBatch(size, lastOffset, maxTimestampOf(buffer, position), config.indexIntervalBytes)
      if (isClean || !isActive || lastOffset < recoveryPoint) flushedSize = rebuilt.size
    })
    if (end.fault !== null) {
      // After a clean shutdown, only the recovery point can show that the bad bytes follow the last record.
      const mayBeTorn =
        isActive && rebuilt.nextOffset >= recoveryPoint && (!isClean || scan.options.recoveryPoint !== undefined)
      await truncateTornTail(scan, file, {
        position: end.end,
        fault: end.fault,
        nextOffset: rebuilt.nextOffset,
        mayBeTorn,
      })
    } else if (!isActive && rebuilt.nextOffset > segment.nextOffset) {
      await files.setAside(segment.baseOffset, end.end, 'offset')
    }
    // After a failed flush, Linux keeps the unwritten pages in its cache and marks them clean. They read as valid, but
    // no flush writes them until they are modified again.
    await copyBytes(file, flushedSize, rebuilt.size - flushedSize, file, flushedSize)
    await file.sync()
    copyRebuiltState(segment, rebuilt, isActive)
    if (isActive) await leaveOpen(files, segment, file)
    else await finish(files, segment, file)
    return end.lastEpoch
  } catch (error) {
    if (segment.file !== file) await file.close()
    throw error
  }
}

interface BadTail {
  readonly position: number
  readonly fault: BatchFault
  /** The offset after the last valid batch. */
  readonly nextOffset: number
  readonly mayBeTorn: boolean
}

async function truncateTornTail(scan: SegmentScan, file: DiskFile, tail: BadTail): Promise<void> {
  const { files, options, segment } = scan
  const { position, fault, nextOffset, mayBeTorn } = tail
  const rest = await readRest(file, position, segment.size)
  const kind = mayBeTorn ? classifyFault(fault, rest, position, nextOffset) : 'corrupt'
  if (kind === 'corrupt') {
    await file.close()
    await files.setAside(segment.baseOffset, position, fault)
  }
  if (kind === 'hole' || !isSurelyTorn(fault, rest, position)) {
    const suffix = { open: async () => file, offset: nextOffset, position, length: segment.size - position }
    const kept = await options.truncatedRecords?.keepTail(options, [suffix]).catch(async (error: unknown) => {
      if (!isNoSpace(error)) throw error
      // Renaming the segment preserves the bytes without any space.
      await file.close()
      return await files.setAside(segment.baseOffset, position, fault)
    })
    const reason = `${file.path} had a damaged or incomplete write at position ${position}; the bytes from there on are kept in ${kept}`
    await options.beforePossibleLoss?.({ from: nextOffset, to: null, reason, mayBeTorn: kind === 'hole' })
  }
  options.world.logger.log('warn', 'the last write before the crash was incomplete; truncating it', {
    segment: segment.path(files.dir, LOG_SUFFIX),
    position,
    bytes: segment.size - position,
    fault,
    endOffset: nextOffset,
  })
  await file.truncate(position)
}

/** Copies the result of the scan into `segment`, because the list of segments refers to that object. */
function copyRebuiltState(segment: Segment, rebuilt: Segment, isActive: boolean): void {
  if (isActive) segment.nextOffset = rebuilt.nextOffset
  segment.size = rebuilt.size
  segment.writtenSize = rebuilt.size
  segment.offsetIndex = rebuilt.offsetIndex
  segment.timeIndex = rebuilt.timeIndex
  segment.maxTimestamp = rebuilt.maxTimestamp
  segment.maxTimestampOffset = rebuilt.maxTimestampOffset
  segment.firstTimestamp = rebuilt.firstTimestamp
  segment.aborted = rebuilt.aborted
  segment.resumeIndexAt(rebuilt.offsetIndex!.lookup(Infinity))
  // Kafka's recovery also adds this entry to each segment, including the active one.
  segment.addLastTimeEntry()
}

/**
 * Empties the index files of the active segment, because its indexes are in memory. Old files must not be used by
 * mistake.
 */
async function leaveOpen(files: PartitionFiles, segment: Segment, file: DiskFile): Promise<void> {
  segment.file = file
  await files.emptyIndexes(segment.baseOffset)
  await files.remove(segmentFileName(segment.baseOffset, TXN_INDEX_SUFFIX))
}

async function finish(files: PartitionFiles, segment: Segment, file: DiskFile): Promise<void> {
  files.changed()
  try {
    await finishSegmentFiles(files.disk, files.dir, segment)
    segment.offsetIndex = null
    segment.timeIndex = null
  } catch (error) {
    if (!isNoSpace(error)) throw error
    // The indexes stay in memory. The next startup rebuilds them.
    for (const suffix of [INDEX_SUFFIX, TIME_INDEX_SUFFIX, TXN_INDEX_SUFFIX]) {
      await files.disk.remove(segment.path(files.dir, suffix))
    }
  }
  await file.close()
}
