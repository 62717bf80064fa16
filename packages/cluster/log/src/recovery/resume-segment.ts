/**
 * Opens the active segment after a clean shutdown. Its index files are valid, and only the batches after their last
 * entries are read.
 */

import { INDEX_SUFFIX, LOG_SUFFIX, segmentFileName, TIME_INDEX_SUFFIX } from '../segment/format.ts'
import { OffsetIndex } from '../segment/offset-index.ts'
import { scanBatches, scanOptionsFrom } from '../segment/scan.ts'
import type { Segment } from '../segment/segment.ts'
import { scanMaxTimestamp } from '../segment/segment-indexes.ts'
import { TimeIndex } from '../segment/time-index.ts'
import type { EpochRecovery } from './epoch-recovery.ts'
import type { PartitionFiles } from './partition-files.ts'

/**
 * Makes the segment ready for appends. Returns false if an index or a batch is damaged, or if the segment ends after
 * the recovery point, or with another epoch than the checkpoint. Then the segment has to be scanned.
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
