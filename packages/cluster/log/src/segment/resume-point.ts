/**
 * A position in the active segment up to which its indexes and a producer snapshot are on disk, so that recovery need
 * scan only what follows. `ottla-segments` stores it. It verifies itself: if any file disagrees with it, recovery
 * scans the whole segment, so nothing has to withdraw it.
 */
import { crc32c } from '@ottla/base'
import { INDEX_SUFFIX, TIME_INDEX_SUFFIX, TXN_INDEX_SUFFIX } from './format.ts'
import type { Segment } from './segment.ts'
import { encodeAborted } from './transaction-index.ts'

const MAX_SPACING_BYTES = 8 * 1024 * 1024
const MIN_POINTS_PER_SEGMENT = 16

export type IndexSuffix = typeof INDEX_SUFFIX | typeof TIME_INDEX_SUFFIX | typeof TXN_INDEX_SUFFIX
type ByIndex<T> = Readonly<Record<IndexSuffix, T>>

export const INDEX_SUFFIXES: readonly IndexSuffix[] = [INDEX_SUFFIX, TIME_INDEX_SUFFIX, TXN_INDEX_SUFFIX]

export interface ResumePoint {
  /** The offset and the position after the last batch. The producer snapshot has this offset. */
  readonly endOffset: number
  readonly size: number
  readonly maxTimestamp: number
  readonly maxTimestampOffset: number
  /** The beginning of each index file, which may have grown since. */
  readonly indexes: ByIndex<{ readonly size: number; readonly checksum: number }>
}

/** True if the segment has grown enough since its last point that scanning it costs more than a new point. */
export function isResumePointDue({ size, resumePoint }: Segment, segmentBytes: number): boolean {
  return size - (resumePoint?.size ?? 0) >= Math.min(MAX_SPACING_BYTES, segmentBytes / MIN_POINTS_PER_SEGMENT)
}

/** The point at the end of the active segment, and the contents of its files, which a truncation invalidates. */
export function describeEnd(segment: Segment): { readonly point: ResumePoint; readonly contents: ByIndex<Buffer> } {
  const contents = {
    [INDEX_SUFFIX]: segment.offsetIndex!.content(),
    [TIME_INDEX_SUFFIX]: segment.timeIndex!.content(),
    [TXN_INDEX_SUFFIX]: encodeAborted(segment.aborted),
  }
  const indexes = Object.fromEntries(
    INDEX_SUFFIXES.map((suffix) => [suffix, { size: contents[suffix].length, checksum: crc32c(contents[suffix]) }]),
  ) as ResumePoint['indexes']
  const { nextOffset: endOffset, size, maxTimestamp, maxTimestampOffset } = segment
  return { point: { endOffset, size, maxTimestamp: maxTimestamp!, maxTimestampOffset, indexes }, contents }
}
