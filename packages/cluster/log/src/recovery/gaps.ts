/**
 * Detects records missing between valid batches, because a segment was deleted or truncated or a base offset was
 * altered. Compaction leaves gaps too, and followers replicate them. A gap is therefore damage only if another file
 * refers to a record in it, or if replication could not have produced it. Such a gap does not reappear after a repair.
 */
import { readInt64 } from '@ottla/protocol'
import type { LeaderEpochs } from '../leader-epochs.ts'
import {
  DAMAGED_SUFFIX,
  INDEX_SUFFIX,
  LEADER_EPOCH_FILE,
  LOG_SUFFIX,
  OFFSET_INDEX_ENTRY_SIZE,
  segmentFileName,
  TIME_INDEX_ENTRY_SIZE,
  TIME_INDEX_SUFFIX,
} from '../segment/format.ts'
import { type ScanEnd, scanBatches, scanOptionsFrom } from '../segment/scan.ts'
import { Segment } from '../segment/segment.ts'
import type { OpenLogOptions } from '../types.ts'
import type { PartitionFiles } from './partition-files.ts'

/** The largest offset gap at the beginning of a new segment: half the range that its indexes can address. */
export const MAX_LEADING_GAP: number = 2 ** 30

/** Suspected damage that recovery found in a log that is still usable. */
export interface Anomaly {
  readonly problem: string
  /** True if compaction could explain the anomaly. Recovery runs before the topic's configuration is known. */
  readonly mayBeCompaction: boolean
  /** If records are missing between segments, the base offset of the segment that follows them. */
  readonly gapEnd?: number
  /** The segment whose indexes prove the damage. They must not be rebuilt, so that the next startup finds it again. */
  readonly witness?: Segment
}

/**
 * The leader epochs begin where the log begins, and retention writes them before it removes a segment. If they begin
 * before the first segment, an empty one takes the place of the lost one. Otherwise the log start would move, and the
 * followers would delete their copies.
 */
export async function restoreStart(
  files: PartitionFiles,
  epochs: LeaderEpochs,
  checkpointStart: number,
): Promise<Anomaly | null> {
  const first = files.offsetsOf(LOG_SUFFIX)[0] ?? 0
  const start = Math.max(checkpointStart, epochs.entries[0]?.startOffset ?? first)
  if (start >= first) return null
  await files.addEmpty(segmentFileName(start, LOG_SUFFIX))
  return {
    problem: `the segments from offset ${start} to ${first} are missing`,
    mayBeCompaction: false,
    gapEnd: first,
  }
}

/** Without the epochs, the log's first segments may be lost too. As the leader, it would delete the other copies. */
export function findUnconfirmedStart(
  files: PartitionFiles,
  { logStartOffset = 0, isReplicated }: OpenLogOptions,
): Anomaly | null {
  const first = files.offsetsOf(LOG_SUFFIX)[0] ?? 0
  if (isReplicated !== true || first <= logStartOffset || files.names.has(LEADER_EPOCH_FILE)) return null
  return {
    problem: `${LEADER_EPOCH_FILE} is missing, and perhaps the segments before offset ${first}`,
    mayBeCompaction: false,
  }
}

/** Puts an empty segment in the place of each listed one that has vanished together with its indexes. */
export async function restoreListedSegments(
  files: PartitionFiles,
  { inventory = [], logStartOffset = 0 }: OpenLogOptions,
  epochs: LeaderEpochs,
): Promise<Anomaly[]> {
  const start = Math.max(logStartOffset, epochs.entries[0]?.startOffset ?? 0)
  const bases = files.offsetsOf(LOG_SUFFIX)
  const gaps: Anomaly[] = []
  for (const { baseOffset, isRequired } of inventory) {
    if (!isRequired || files.has(baseOffset, LOG_SUFFIX)) continue
    const previous = bases.findLast((base) => base < baseOffset)
    const to = bases.find((base) => base > baseOffset)
    const from = Math.max(baseOffset, start)
    if (to === undefined || to <= from) continue
    // `findGaps` reports a segment whose indexes remain. Files copied from another replica may be divided differently.
    if (previous !== undefined && (files.has(baseOffset, TIME_INDEX_SUFFIX) || (await covers(files, previous, from)))) {
      continue
    }
    await files.addEmpty(segmentFileName(from, LOG_SUFFIX))
    gaps.push({ problem: `the segments from offset ${from} to ${to} are missing`, mayBeCompaction: false, gapEnd: to })
  }
  return gaps
}

async function covers(files: PartitionFiles, baseOffset: number, offset: number): Promise<boolean> {
  const { fault, lastOffset } = await scanEndOf(files, baseOffset)
  return fault !== null || lastOffset >= offset
}

async function scanEndOf(files: PartitionFiles, baseOffset: number): Promise<ScanEnd> {
  const segment = new Segment(baseOffset, 0)
  segment.size = (await files.disk.stat(segment.path(files.dir, LOG_SUFFIX)))?.size ?? 0
  segment.writtenSize = segment.size
  return await scanLastBatches(files, segment)
}

/**
 * A copy that is made in two passes retains segments that compaction has since merged into an earlier one. They would
 * hide its records. They are unlisted, and the merged segment is listed and ends exactly where a later one begins.
 */
export async function setAsideMergedSegments(
  files: PartitionFiles,
  { inventory = [], world }: OpenLogOptions,
): Promise<void> {
  const listed = new Set(inventory.filter(({ isRequired }) => isRequired).map(({ baseOffset }) => baseOffset))
  const bases = files.offsetsOf(LOG_SUFFIX)
  for (const [index, base] of bases.entries()) {
    const next = bases[index + 1]
    if (!listed.has(base) || next === undefined || next === bases.at(-1) || listed.has(next)) continue
    const { fault, lastOffset } = await scanEndOf(files, base)
    const leftovers = bases.filter((other) => other > base && other <= lastOffset)
    if (fault !== null || !bases.includes(lastOffset + 1) || leftovers.some((other) => listed.has(other))) continue
    for (const leftover of leftovers) {
      const name = segmentFileName(leftover, LOG_SUFFIX)
      const keptAs = `${name}.${Math.round(world.clock.now())}${DAMAGED_SUFFIX}`
      await files.rename(name, keptAs)
      await files.removeSegment(leftover)
      const message = 'set aside a leftover segment that compaction has replaced; the file can be deleted'
      world.logger.log('warn', message, { file: files.path(keptAs) })
    }
  }
}

/**
 * Checks that each sealed segment ends where the next one begins. Ottla starts a segment at the end of the log, so this
 * also holds for the copy of a compacted log. Reads the last batches of each segment.
 */
export async function findGaps(
  files: PartitionFiles,
  segments: readonly Segment[],
  { logStartOffset = 0, cleanedOffset = 0, recoveryPoint = 0, inventory = [] }: OpenLogOptions,
): Promise<Anomaly[]> {
  const requiredSizes = new Map(
    inventory.map(({ baseOffset, size, isRequired }) => [baseOffset, isRequired ? size : 0]),
  )
  const gaps: Anomaly[] = []
  for (const segment of segments.slice(0, -1)) {
    const { baseOffset, nextOffset } = segment
    if (nextOffset <= logStartOffset) continue
    const { fault, lastOffset } = await scanLastBatches(files, segment)
    // Recovery scans the segments above the recovery point, and judges their faults itself.
    if (fault !== null && nextOffset <= recoveryPoint) {
      gaps.push({ problem: `segment ${baseOffset} ends with an invalid batch (${fault})`, mayBeCompaction: false })
    }
    const end = lastOffset + 1
    if (fault !== null || end >= nextOffset) continue
    const problem = `the records from offset ${end} to ${nextOffset} are missing after segment ${baseOffset}`
    if (await isGapIndexed(files, baseOffset, end, nextOffset)) {
      gaps.push({ problem, mayBeCompaction: false, gapEnd: nextOffset, witness: segment })
    } else if (segment.size < (requiredSizes.get(baseOffset) ?? 0)) {
      gaps.push({ problem, mayBeCompaction: false, gapEnd: nextOffset })
    } else if (baseOffset >= cleanedOffset && nextOffset - end <= MAX_LEADING_GAP) {
      gaps.push({ problem, mayBeCompaction: true, gapEnd: nextOffset })
    }
  }
  return gaps
}

/** True if an index names an offset from `from` to `to`, which follow the last batch of the segment `baseOffset`. */
export async function isGapIndexed(
  files: PartitionFiles,
  baseOffset: number,
  from: number,
  to: number,
): Promise<boolean> {
  const orphans = files.offsetsOf(TIME_INDEX_SUFFIX).filter((base) => base > baseOffset && base < to)
  for (const base of [baseOffset, ...orphans]) {
    if ((await indexedOffsets(files, base)).some((offset) => offset >= from && offset < to)) return true
  }
  return false
}

/** Scans from the last index entry. The entry may be wrong, so a fault is confirmed by a scan of the whole segment. */
async function scanLastBatches(files: PartitionFiles, segment: Segment): Promise<ScanEnd> {
  const entry = await lastEntry(files, segment.baseOffset, INDEX_SUFFIX, OFFSET_INDEX_ENTRY_SIZE)
  const position = entry?.readInt32BE(4) ?? 0
  const file = await files.disk.open(segment.path(files.dir, LOG_SUFFIX), 'read')
  try {
    if (position > 0 && position < segment.size) {
      const end = await scanBatches(file, scanOptionsFrom(segment, position), () => {})
      if (end.fault === null) return end
    }
    return await scanBatches(file, scanOptionsFrom(segment, 0), () => {})
  } finally {
    await file.close()
  }
}

/** The offsets in the last entries of both indexes. Kafka fills the files of an open index with zeros. */
async function indexedOffsets(files: PartitionFiles, base: number): Promise<number[]> {
  const byOffset = await lastEntry(files, base, INDEX_SUFFIX, OFFSET_INDEX_ENTRY_SIZE)
  const byTime = await lastEntry(files, base, TIME_INDEX_SUFFIX, TIME_INDEX_ENTRY_SIZE)
  return [
    ...(byOffset !== null && byOffset.readInt32BE(4) > 0 ? [base + byOffset.readInt32BE(0)] : []),
    ...(byTime !== null && readInt64(byTime, 0) > 0 ? [base + byTime.readInt32BE(8)] : []),
  ]
}

async function lastEntry(files: PartitionFiles, base: number, suffix: string, size: number): Promise<Buffer | null> {
  if (!files.has(base, suffix)) return null
  const file = await files.disk.open(files.path(segmentFileName(base, suffix)), 'read')
  try {
    if (file.openedSize === 0 || file.openedSize % size !== 0) return null
    const entry = Buffer.alloc(size)
    await file.read(entry, file.openedSize - size)
    return entry
  } finally {
    await file.close()
  }
}
