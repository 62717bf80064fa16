/** The segments in a partition's directory, from the names and sizes of the files. Their content is not read yet. */
import type { ListedSegment } from '../directory/segment-inventory.ts'
import { LOG_SUFFIX, segmentFileName, TXN_INDEX_SUFFIX } from '../segment/format.ts'
import { Segment } from '../segment/segment.ts'
import { abortedChecksum, decodeAborted } from '../segment/transaction-index.ts'
import type { PartitionFiles } from './partition-files.ts'

export interface FoundSegments {
  /** From oldest to newest. All except the last are sealed and finished. */
  readonly segments: Segment[]
  /** Segments with a damaged or missing transaction index. Their batches must be read. */
  readonly damaged: ReadonlySet<Segment>
}

export async function findSegments(
  files: PartitionFiles,
  nowMs: number,
  inventory: readonly ListedSegment[] = [],
): Promise<FoundSegments> {
  const bases = files.offsetsOf(LOG_SUFFIX)
  const segments: Segment[] = []
  const listedByBase = new Map(inventory.map((listed) => [listed.baseOffset, listed]))
  const damaged = new Set<Segment>()
  for (const [i, base] of bases.entries()) {
    const stat = await files.disk.stat(files.path(segmentFileName(base, LOG_SUFFIX)))
    const segment = new Segment(base, nowMs)
    segment.size = stat?.size ?? 0
    segment.writtenSize = segment.size
    const next = bases[i + 1]
    if (next !== undefined) seal(segment, next)
    if (!(await loadAborted(files, segment))) damaged.add(segment)
    const listed = listedByBase.get(base)
    if (listed?.size === segment.size && listed.abortedChecksum !== abortedChecksum(segment.aborted)) {
      damaged.add(segment)
    }
    segments.push(segment)
  }
  return { segments, damaged }
}

export function seal(segment: Segment, nextOffset: number): void {
  segment.nextOffset = nextOffset
  segment.sealed = true
  segment.finished = true
  segment.offsetIndex = null
  segment.timeIndex = null
  segment.maxTimestamp = null
  segment.firstTimestamp = null
}

/** Returns false if the transaction index is damaged. */
async function loadAborted(files: PartitionFiles, segment: Segment): Promise<boolean> {
  const bytes = await files.read(segmentFileName(segment.baseOffset, TXN_INDEX_SUFFIX))
  if (bytes === null) return true
  const entries = decodeAborted(bytes)
  const end = segment.sealed ? segment.nextOffset : Infinity
  if (entries === null || entries.some(({ lastOffset }) => lastOffset < segment.baseOffset || lastOffset >= end)) {
    return false
  }
  segment.aborted = entries
  return true
}
