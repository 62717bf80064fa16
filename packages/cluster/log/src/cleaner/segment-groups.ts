/** Compaction shrinks segments, so it merges adjacent ones as long as the result fits in one segment. */
import { BATCH_HEADER_SIZE } from '@ottla/protocol'
import { MAX_RELATIVE_OFFSET, OFFSET_INDEX_ENTRY_SIZE, TIME_INDEX_ENTRY_SIZE } from '../segment/format.ts'
import type { Segment } from '../segment/segment.ts'
import type { LogConfig } from '../types.ts'

/** Each group becomes one segment. */
export function groupSegments(segments: readonly Segment[], config: LogConfig): Segment[][] {
  // An index has at most one entry for each interval.
  const entries = config.segmentIndexBytes / Math.max(OFFSET_INDEX_ENTRY_SIZE, TIME_INDEX_ENTRY_SIZE)
  const maxBytes = Math.min(config.segmentBytes, entries * Math.max(BATCH_HEADER_SIZE, config.indexIntervalBytes))
  const groups: Segment[][] = []
  let size = 0
  for (const segment of segments) {
    const group = groups.at(-1)
    const fits =
      group !== undefined &&
      size + segment.size <= maxBytes &&
      segment.nextOffset - 1 - group[0]!.baseOffset <= MAX_RELATIVE_OFFSET
    if (fits) {
      group.push(segment)
      size += segment.size
    } else {
      groups.push([segment])
      size = segment.size
    }
  }
  return groups
}
