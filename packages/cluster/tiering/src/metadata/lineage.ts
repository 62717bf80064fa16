/**
 * Selects the remote segments in a replica's leader epoch lineage. After an unclean election, the store holds divergent
 * records at the same offsets. Two records are identical if both offset and leader epoch match.
 */
import type { PartitionLog } from '@ottla/log'
import type { PartitionSegments, RemoteSegment } from './remote-segments.ts'

/** The offsets [from, to) can be read from this segment. */
export interface Span {
  readonly segment: RemoteSegment
  readonly from: number
  readonly to: number
}

/** The longest span that begins at `offset`, or else the next one. null if there is none. */
export function spanFrom(log: PartitionLog, segments: PartitionSegments, offset: number): Span | null {
  let best: Span | null = null
  for (const segment of segments.finishedAfter(offset)) {
    const from = Math.max(offset, segment.startOffset)
    if (best !== null && from > best.from) break
    const to = commonEnd(log, segment)
    if (to > (best?.to ?? from)) best = { segment, from, to }
  }
  return best
}

/** The spans from `offset` to the local log start. Missing segments leave gaps between them. */
export function* remoteSpans(log: PartitionLog, segments: PartitionSegments, offset: number): Generator<Span> {
  for (let span = spanFrom(log, segments, offset); span !== null; span = spanFrom(log, segments, span.to)) {
    const { localStartOffset } = log
    if (span.from >= localStartOffset) return
    yield { ...span, to: Math.min(span.to, localStartOffset) }
  }
}

/**
 * The last leader may have deleted segments before this replica got its log start. Only the record of a deletion moves
 * the start. Any other missing segment stays an error for readers.
 */
export function startAfterDeletions(log: PartitionLog, segments: PartitionSegments): number {
  const { logStartOffset, localStartOffset } = log
  const firstRemote = spanFrom(log, segments, logStartOffset)?.from ?? Infinity
  return Math.max(logStartOffset, Math.min(segments.deletedUpTo, firstRemote, localStartOffset))
}

/** The offsets [from, to) are below the local log start, but in no known segment. */
export type Gap = Omit<Span, 'segment'>

/** In ascending order. */
export function remoteGaps(log: PartitionLog, segments: PartitionSegments): Gap[] {
  const gaps: Gap[] = []
  let from = startAfterDeletions(log, segments)
  for (const span of remoteSpans(log, segments, from)) {
    if (span.from > from) gaps.push({ from, to: span.from })
    from = span.to
  }
  if (from < log.localStartOffset) gaps.push({ from, to: log.localStartOffset })
  return gaps
}

/**
 * The first offset from `offset` on that is not in the store. A segment with only some records of this replica does not
 * count here, because Apache Kafka does not read it.
 */
export function uploadedEnd(log: PartitionLog, segments: PartitionSegments, offset: number): number {
  let end = offset
  for (const { nextOffset } of uploadedSegments(log, segments, offset)) end = nextOffset
  return end
}

/** The segments that cover the offsets from `offset` to `uploadedEnd`, in order. */
export function* uploadedSegments(
  log: PartitionLog,
  segments: PartitionSegments,
  offset: number,
): Generator<RemoteSegment> {
  let end = offset
  for (const segment of segments.finishedAfter(offset)) {
    if (segment.startOffset > end) return
    if (segment.nextOffset <= end || commonEnd(log, segment) !== segment.nextOffset) continue
    end = segment.nextOffset
    yield segment
  }
}

/** The first offset at which the segment and the log differ, or one of them ends. */
export function commonEnd(log: PartitionLog, { epochs, nextOffset }: RemoteSegment): number {
  for (const [index, { epoch, startOffset }] of epochs.entries()) {
    const from = Math.max(startOffset, log.firstOffsetWithEpoch)
    const to = epochs[index + 1]?.startOffset ?? nextOffset
    if (from >= to) continue
    if (log.epochForOffset(from) !== epoch) return from
    const { endOffset } = log.endOffsetForEpoch(epoch)
    if (endOffset < to) return endOffset
  }
  return nextOffset
}
