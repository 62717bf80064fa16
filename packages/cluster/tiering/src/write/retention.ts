/** `retention.ms` and `retention.bytes` of a tiered log. They only move the log start, so they need no store. */
import type { PartitionLog } from '@ottla/log'
import { remoteSpans, startAfterDeletions } from '../metadata/lineage.ts'
import type { PartitionSegments } from '../metadata/remote-segments.ts'

interface SegmentSummary {
  readonly nextOffset: number
  readonly size: number
  newestMs(): number | Promise<number>
}

/** Where the leader's log should start now. Throws DiskError. */
export async function retainedStart(log: PartitionLog, segments: PartitionSegments, nowMs: number): Promise<number> {
  const { cleanupDelete, retentionMs, retentionBytes } = log.config
  let start = startAfterDeletions(log, segments)
  if (!cleanupDelete || (retentionMs < 0 && retentionBytes < 0)) return start
  const summaries = summarizeSegments(log, segments, start)
  let excess = retentionBytes < 0 ? -1 : summaries.reduce((sum, { size }) => sum + size, -retentionBytes)
  for (const summary of summaries) {
    if (summary.nextOffset > log.highWatermark) break
    const exceedsSize = excess > 0 && excess >= summary.size
    if (!exceedsSize && !(retentionMs >= 0 && nowMs - (await summary.newestMs()) > retentionMs)) break
    excess -= summary.size
    start = summary.nextOffset
  }
  return start
}

/** Each offset counts once: not again for its local copy, for overlapping segments, or for failed uploads. */
function summarizeSegments(log: PartitionLog, segments: PartitionSegments, start: number): SegmentSummary[] {
  const remote = Array.from(remoteSpans(log, segments, start), ({ segment, from, to }) => ({
    nextOffset: to,
    size: (segment.size * (to - from)) / (segment.nextOffset - segment.startOffset),
    newestMs: () => (segment.maxTimestamp >= 0 ? segment.maxTimestamp : segment.startedMs),
  }))
  return [...remote, ...log.localSegments().filter(({ nextOffset, size }) => nextOffset > start && size > 0)]
}
