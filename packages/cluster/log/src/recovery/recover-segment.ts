/** Verifies every batch of a segment that may contain damaged or unflushed bytes, and rebuilds its indexes. */
import type { DiskFile } from '@ottla/base'
import { batchSizeInBytes, lastOffsetOf, maxTimestampOf } from '@ottla/protocol'
import { isNoSpace } from '../directory/no-space.ts'
import { LOG_SUFFIX, segmentFileName, TXN_INDEX_SUFFIX } from '../segment/format.ts'
import { INDEX_SUFFIXES } from '../segment/resume-point.ts'
import { type ScanEnd, scanBatches, scanOptionsFrom } from '../segment/scan.ts'
import { Segment } from '../segment/segment.ts'
import { copyBytes, finishSegmentFiles } from '../segment/segment-files.ts'
import type { AbortedTransaction, OpenLogOptions } from '../types.ts'
import type { PartitionFiles } from './partition-files.ts'

/** Called for each valid batch. Returns the transaction that it aborts, or null. */
export type BatchObserver = (buffer: Buffer, position: number) => AbortedTransaction | null

export interface SegmentScan {
  /** Describes the valid batches. */
  readonly rebuilt: Segment
  readonly end: ScanEnd
  /** The bytes that need not be written again. */
  readonly flushedSize: number
}

export interface ScanStart {
  /** Describes the batches before the start. The scan adds the others. */
  readonly rebuilt: Segment
  /** The epoch of the last batch before the start, or -1. */
  readonly previousEpoch: number
}

export function startOf({ baseOffset, createdMs }: Segment, previousEpoch: number): ScanStart {
  return { rebuilt: new Segment(baseOffset, createdMs), previousEpoch }
}

/** Changes no file. Throws DiskError. */
export async function scanSegment(
  file: DiskFile,
  { recoveryPoint = 0, cleanShutdown = false, config }: OpenLogOptions,
  segment: Segment,
  { rebuilt, previousEpoch }: ScanStart,
  observe: BatchObserver,
): Promise<SegmentScan> {
  const previous = { previousEpoch, previousLastOffset: rebuilt.nextOffset - 1 }
  const scan = { ...scanOptionsFrom(segment, rebuilt.size), ...previous, verifyCrc: true }
  let flushedSize = rebuilt.size
  const end = await scanBatches(file, scan, (buffer, position) => {
    const aborted = observe(buffer, position)
    if (aborted !== null) rebuilt.aborted.push(aborted)
    const [size, lastOffset] = [batchSizeInBytes(buffer, position), lastOffsetOf(buffer, position)]
    rebuilt.addBatch(size, lastOffset, maxTimestampOf(buffer, position), config.indexIntervalBytes)
    if (cleanShutdown || segment.sealed || lastOffset < recoveryPoint) flushedSize = rebuilt.size
  })
  return { rebuilt, end, flushedSize }
}

/** Writes the indexes of an intact segment, and leaves any other unchanged. Throws DiskError. */
export async function recoverSealedSegment(
  files: PartitionFiles,
  options: OpenLogOptions,
  segment: Segment,
  previousEpoch: number,
  observe: BatchObserver,
): Promise<ScanEnd> {
  const file = await files.disk.open(segment.path(files.dir, LOG_SUFFIX), 'write')
  try {
    const { rebuilt, end } = await scanSegment(file, options, segment, startOf(segment, previousEpoch), observe)
    if (end.fault !== null) return end
    if (rebuilt.nextOffset > segment.nextOffset) return { ...end, fault: 'offset' }
    await file.sync()
    copyRebuiltState(segment, rebuilt)
    await writeIndexes(files, segment)
    return end
  } finally {
    await file.close()
  }
}

/** Makes the scanned batches durable, and the segment ready for appends. Throws DiskError. */
export async function reopenActiveSegment(
  files: PartitionFiles,
  segment: Segment,
  { rebuilt, flushedSize }: SegmentScan,
): Promise<void> {
  const file = segment.file!
  // After a failed flush, Linux keeps the unwritten pages in its cache and marks them clean. They read as valid, but
  // no flush writes them until they are modified again.
  await copyBytes(file, flushedSize, rebuilt.size - flushedSize, file, flushedSize)
  await file.sync()
  copyRebuiltState(segment, rebuilt)
  // The indexes are in memory now, and only what a resume point vouches for may be used again.
  if (segment.resumePoint === null) {
    await files.emptyIndexes(segment.baseOffset)
    await files.remove(segmentFileName(segment.baseOffset, TXN_INDEX_SUFFIX))
    return
  }
  for (const suffix of INDEX_SUFFIXES.filter((suffix) => files.has(segment.baseOffset, suffix))) {
    const index = await files.disk.open(segment.path(files.dir, suffix), 'write')
    await index.truncate(segment.resumePoint.indexes[suffix].size).finally(() => index.close())
  }
}

/** Copies the result of the scan into `segment`, because the list of segments refers to that object. */
function copyRebuiltState(segment: Segment, rebuilt: Segment): void {
  if (!segment.sealed) segment.nextOffset = rebuilt.nextOffset
  segment.size = rebuilt.size
  segment.writtenSize = rebuilt.size
  segment.offsetIndex = rebuilt.offsetIndex
  segment.timeIndex = rebuilt.timeIndex
  segment.maxTimestamp = rebuilt.maxTimestamp
  segment.maxTimestampOffset = rebuilt.maxTimestampOffset
  segment.firstTimestamp = rebuilt.firstTimestamp
  segment.aborted = rebuilt.aborted
  segment.resumePoint = rebuilt.resumePoint
  segment.resumeIndexAt(rebuilt.offsetIndex!.lookup(Infinity))
  // Kafka's recovery also adds this entry to each segment, including the active one.
  segment.addLastTimeEntry()
}

async function writeIndexes(files: PartitionFiles, segment: Segment): Promise<void> {
  files.changed()
  try {
    await finishSegmentFiles(files.disk, files.dir, segment)
    segment.offsetIndex = null
    segment.timeIndex = null
  } catch (error) {
    if (!isNoSpace(error)) throw error
    // The indexes stay in memory. The next startup rebuilds them.
    for (const suffix of INDEX_SUFFIXES) {
      await files.disk.remove(segment.path(files.dir, suffix))
    }
  }
}
