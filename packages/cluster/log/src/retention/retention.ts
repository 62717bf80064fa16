/** Decides which segments retention removes, with the same rules as Kafka. */
import type { Segment } from '../segment/segment.ts'
import type { LogConfig } from '../types.ts'

export interface RetentionView {
  readonly segments: readonly Segment[]
  readonly config: LogConfig
  readonly nowMs: number
  readonly logStartOffset: number
  readonly highWatermark: number
  readonly endOffset: number
  readonly sizeInBytes: number
  /** The largest timestamp of a segment. -1 if no record has one. */
  readonly maxTimestamp: (segment: Segment) => Promise<number>
  /** The time of the last write to its file. */
  readonly modifiedMs: (segment: Segment) => Promise<number>
}

/**
 * The number of segments that can be removed, beginning with the oldest. A segment can be removed if all its records
 * are below the log start. With `cleanup.policy=delete` it can also be removed if its newest record is older than
 * `retention.ms`, or if at least `retention.bytes` remain without it. For a segment without timestamps, the time of the
 * last write to its file counts. Segments with records at or above the high watermark are kept. So is an empty active
 * segment. Any other empty segment does not keep later ones, because its file may be newer than their records.
 */
export async function countDeletable(view: RetentionView): Promise<number> {
  const { segments, config, nowMs } = view
  let deletable = 0
  let excess = config.cleanupDelete && config.retentionBytes >= 0 ? view.sizeInBytes - config.retentionBytes : -1
  for (const [i, segment] of segments.entries()) {
    const next = segments[i + 1]
    const end = next?.baseOffset ?? view.endOffset
    if ((next === undefined && segment.size === 0) || end > view.highWatermark) break
    let drop = next !== undefined && end <= view.logStartOffset
    if (!drop && config.cleanupDelete && config.retentionMs >= 0) {
      const latest = await view.maxTimestamp(segment)
      drop = nowMs - (latest >= 0 ? latest : await view.modifiedMs(segment)) > config.retentionMs
    }
    if (!drop && excess >= segment.size && excess > 0) drop = true
    if (!drop && segment.size === 0) continue
    if (!drop) break
    excess -= segment.size
    deletable = i + 1
  }
  return deletable
}
