/**
 * Opens a segment that may contain damaged or unflushed bytes. Every batch is read, the indexes are rebuilt, and a torn
 * write at the end is cut off.
 */
import type { DiskFile, Logger } from '@ottla/base'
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
import { finishSegmentFiles } from '../segment/segment-files.ts'
import type { AbortedTransaction } from '../types.ts'
import type { PartitionFiles } from './partition-files.ts'

export interface SegmentScan {
  readonly files: PartitionFiles
  readonly logger: Logger
  readonly segment: Segment
  readonly isActive: boolean
  /** All records below this offset were flushed, so damage there is not a torn write. */
  readonly recoveryPoint: number
  /** The epoch of the last batch before this segment. -1 if there is none. */
  readonly previousEpoch: number
  readonly indexIntervalBytes: number
  readonly beforePossibleLoss: (() => Promise<void>) | undefined
  /** Called for each valid batch. Returns the transaction that it aborts, or null. */
  readonly observe: (buffer: Buffer, at: number) => AbortedTransaction | null
}

/** Resolves to the epoch of the last batch. Throws CorruptLogError, and DiskError. */
export async function recoverSegment(scan: SegmentScan): Promise<number> {
  const { files, segment, isActive, recoveryPoint, previousEpoch } = scan
  const file = await files.disk.open(segment.path(files.dir, LOG_SUFFIX), 'write')
  try {
    const rebuilt = new Segment(segment.baseOffset, segment.createdMs)
    const whole = { ...scanOptionsFrom(segment, 0), verifyCrc: true, previousEpoch }
    const end = await scanBatches(file, whole, (buffer, at) => {
      const aborted = scan.observe(buffer, at)
      if (aborted !== null) rebuilt.aborted.push(aborted)
      const [size, lastOffset] = [batchSizeInBytes(buffer, at), lastOffsetOf(buffer, at)]
      rebuilt.addBatch(size, lastOffset, maxTimestampOf(buffer, at), scan.indexIntervalBytes)
    })
    if (end.fault !== null) {
      const mayBeTorn = isActive && rebuilt.nextOffset >= recoveryPoint
      await truncateTornTail(scan, file, {
        position: end.end,
        fault: end.fault,
        nextOffset: rebuilt.nextOffset,
        mayBeTorn,
      })
    } else if (!isActive && rebuilt.nextOffset > segment.nextOffset) {
      await files.setAside(segment.baseOffset, end.end, 'offset')
    }
    // After a kill, some bytes may exist only in the page cache.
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
  const { files, logger, segment } = scan
  const { position, fault, nextOffset, mayBeTorn } = tail
  const rest = await readRest(file, position, segment.size)
  if (!mayBeTorn || classifyFault(fault, rest, position, nextOffset) === 'corrupt') {
    await file.close()
    await files.setAside(segment.baseOffset, position, fault)
  }
  if (!isSurelyTorn(fault, rest, position)) await scan.beforePossibleLoss?.()
  logger.log('warn', 'the last write before the crash was incomplete; its bytes are removed', {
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
