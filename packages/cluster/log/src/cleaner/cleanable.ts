/** Finds the part of a log that can be compacted now, with Kafka's rules. */
import { type LogCore, UNSET } from '../log-core.ts'
import type { Segment } from '../segment/segment.ts'
import type { SegmentSnapshot } from '../state/segment-list.ts'

export interface CleanableRange {
  /** The segments that were examined. */
  readonly snapshot: SegmentSnapshot
  /** Records below it were compacted before. */
  readonly firstDirtyOffset: number
  /** Segments with records from `firstDirtyOffset` on. All of them are finished. */
  readonly dirty: readonly Segment[]
  /** The dirty fraction of the cleanable bytes, from 0 to 1. */
  readonly dirtyRatio: number
  /** How long the oldest dirty record has waited beyond `max.compaction.lag.ms`. 0 if it has not. */
  readonly overdueMs: number
}

/** null if there is nothing to clean. */
export async function findCleanable(log: LogCore): Promise<CleanableRange | null> {
  if (!log.config.cleanupCompact || !log.readable || log.lease.holder === 'truncation') return null
  // Compaction would make lost records look like removed ones.
  if (log.damage !== null) return null
  const snapshot = log.segments.snapshot()
  const firstDirtyOffset = firstDirtyOffsetOf(log)
  const dirty = await dirtySegments(log, firstDirtyOffset)
  if (dirty.length === 0) return null
  const dirtyBytes = sizeOf(dirty)
  const cleanBytes = sizeOf(log.segments.all.filter(({ nextOffset }) => nextOffset <= firstDirtyOffset))
  const dirtyRatio = dirtyBytes === 0 ? 0 : dirtyBytes / (dirtyBytes + cleanBytes)
  return { snapshot, firstDirtyOffset, dirty, dirtyRatio, overdueMs: await overdueMs(log, dirty) }
}

/** The checkpoint may be wrong: retention removes records, and Apache Kafka may have truncated the log. */
export function firstDirtyOffsetOf(log: LogCore): number {
  const { cleanedOffset, logStartOffset, endOffset } = log.offsets
  const isValid = cleanedOffset !== null && cleanedOffset >= logStartOffset && cleanedOffset <= endOffset
  return isValid ? cleanedOffset : logStartOffset
}

/**
 * Stops at the active segment, at the first segment that ends after the last stable offset, and at the first one with
 * records newer than `min.compaction.lag.ms`.
 */
async function dirtySegments(log: LogCore, firstDirtyOffset: number): Promise<Segment[]> {
  const lagMs = log.config.minCompactionLagMs
  const dirty: Segment[] = []
  for (const segment of log.segments.all) {
    if (!segment.finished || segment.nextOffset > log.lastStableOffset) break
    if (segment.nextOffset <= firstDirtyOffset) continue
    if (lagMs > 0 && ((await log.reader.maxTimestamp(segment)) ?? -1) > log.world.clock.now() - lagMs) break
    dirty.push(segment)
  }
  return dirty
}

async function overdueMs(log: LogCore, dirty: readonly Segment[]): Promise<number> {
  const { maxCompactionLagMs } = log.config
  if (maxCompactionLagMs >= UNSET) return 0
  const now = log.world.clock.now()
  let earliest = now
  for (const segment of dirty) {
    const first = await log.reader.firstTimestamp(segment)
    if (first > 0) earliest = Math.min(earliest, first)
  }
  return Math.max(0, now - maxCompactionLagMs - earliest)
}

function sizeOf(segments: readonly Segment[]): number {
  return segments.reduce((sum, { size }) => sum + size, 0)
}
