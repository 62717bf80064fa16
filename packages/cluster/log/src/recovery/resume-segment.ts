/** Loads the active segment's indexes from its files, so that only the batches after their last entries are read. */
import { crc32c, type DiskFile } from '@ottla/base'
import { INDEX_SUFFIX, LOG_SUFFIX, segmentFileName, TIME_INDEX_SUFFIX, TXN_INDEX_SUFFIX } from '../segment/format.ts'
import { OffsetIndex } from '../segment/offset-index.ts'
import type { IndexSuffix, ResumePoint } from '../segment/resume-point.ts'
import { scanBatches, scanOptionsFrom } from '../segment/scan.ts'
import { Segment } from '../segment/segment.ts'
import { scanMaxTimestamp } from '../segment/segment-indexes.ts'
import { TimeIndex } from '../segment/time-index.ts'
import { decodeAborted } from '../segment/transaction-index.ts'
import type { EpochRecovery } from './epoch-recovery.ts'
import type { PartitionFiles } from './partition-files.ts'
import type { ScanStart } from './recover-segment.ts'

/**
 * For a clean shutdown. Makes the segment ready for appends. Returns false if an index or a batch is damaged, or if the
 * segment ends after the recovery point, or with another epoch than the checkpoint. Then it has to be scanned.
 */
export async function resumeSegment(
  files: PartitionFiles,
  active: Segment,
  epochs: EpochRecovery,
  recoveryPoint: number,
): Promise<boolean> {
  const offsetBytes = await files.read(segmentFileName(active.baseOffset, INDEX_SUFFIX))
  const timeBytes = await files.read(segmentFileName(active.baseOffset, TIME_INDEX_SUFFIX))
  const offsetIndex = offsetBytes && OffsetIndex.parse(offsetBytes, active.baseOffset, active.size, Infinity)
  const timeIndex = timeBytes && TimeIndex.parse(timeBytes, active.baseOffset, Infinity)
  if (!offsetIndex || !timeIndex) return false
  const from = offsetIndex.lookup(Infinity)
  const file = await files.disk.open(active.path(files.dir, LOG_SUFFIX), 'write')
  active.file = file
  active.offsetIndex = offsetIndex
  active.timeIndex = timeIndex
  active.firstTimestamp = active.size === 0 ? -1 : null
  const timesFrom = timeIndex.entries === 0 ? 0 : Math.min(from, offsetIndex.lookup(timeIndex.lastOffset))
  const tail = { ...scanOptionsFrom(active, from), verifyCrc: true }
  let epochsMatch = true
  const checkEpoch = (buffer: Buffer, position: number): void => {
    epochsMatch &&= epochs.agreesWith(buffer, position)
  }
  // Nearly always both indexes end with the same batch, so one read is enough.
  const isSingleScan = timesFrom === from
  const latest = await scanMaxTimestamp(
    file,
    timeIndex,
    isSingleScan ? tail : scanOptionsFrom(active, timesFrom),
    isSingleScan ? checkEpoch : undefined,
  )
  active.maxTimestamp = latest.timestamp
  active.maxTimestampOffset = latest.offset
  const end = isSingleScan ? latest.end : await scanBatches(file, tail, checkEpoch)
  active.nextOffset = Math.max(active.baseOffset, end.lastOffset + 1)
  active.resumeIndexAt(from)
  const isConsistent =
    end.fault === null &&
    latest.isConsistent &&
    epochsMatch &&
    (recoveryPoint === 0 || active.nextOffset <= recoveryPoint) &&
    offsetIndex.lastOffset < active.nextOffset &&
    timeIndex.lastOffset < Math.max(active.baseOffset + 1, active.nextOffset)
  if (!isConsistent) {
    active.file = null
    await file.close()
  }
  return isConsistent
}

/** For a crash. Resolves to the segment as it was at `point`, or to null if a file disagrees with the point. */
export async function rewindToResumePoint(
  files: PartitionFiles,
  file: DiskFile,
  { baseOffset, createdMs }: Segment,
  point: ResumePoint,
): Promise<ScanStart | null> {
  const { endOffset, size } = point
  const read = async (suffix: IndexSuffix): Promise<Buffer | null> => {
    const bytes = (await files.read(segmentFileName(baseOffset, suffix))) ?? Buffer.alloc(0)
    const prefix = bytes.subarray(0, point.indexes[suffix].size)
    return crc32c(prefix) === point.indexes[suffix].checksum ? prefix : null
  }
  const [offsetBytes, timeBytes] = [await read(INDEX_SUFFIX), await read(TIME_INDEX_SUFFIX)]
  const abortedBytes = await read(TXN_INDEX_SUFFIX)
  const offsetIndex = offsetBytes && OffsetIndex.parse(offsetBytes, baseOffset, size, endOffset)
  const timeIndex = timeBytes && TimeIndex.parse(timeBytes, baseOffset, endOffset)
  const aborted = abortedBytes && decodeAborted(abortedBytes)
  if (!offsetIndex || !timeIndex || !aborted) return null
  const from = offsetIndex.lookup(Infinity)
  const lastBatches = { ...scanOptionsFrom({ baseOffset, writtenSize: size }, from), verifyCrc: true }
  const { fault, lastOffset, lastEpoch } = await scanBatches(file, lastBatches, () => {})
  if (fault !== null || lastOffset + 1 !== endOffset) return null
  const segment = new Segment(baseOffset, createdMs)
  segment.size = size
  segment.nextOffset = endOffset
  segment.offsetIndex = offsetIndex
  segment.timeIndex = timeIndex
  segment.aborted = aborted
  segment.maxTimestamp = point.maxTimestamp
  segment.maxTimestampOffset = point.maxTimestampOffset
  segment.firstTimestamp = null
  segment.resumePoint = point
  segment.resumeIndexAt(from)
  return { rebuilt: segment, previousEpoch: lastEpoch }
}
