/** Merges concurrent partition scans by timestamp. */
import type { Clock } from '@ottla/base'
import type { FoundRecords, RecordRow, SkippedPartition } from '../record-types.ts'
import { mergeSkipped } from './left-out.ts'
import type { PartitionScan } from './scan.ts'

const CONCURRENCY = 6
/** Above this total, each scan keeps only its share of the matches that wait for other partitions. */
const MAX_BUFFERED_BYTES = 32 * 1024 * 1024
const PROGRESS_INTERVAL_MS = 250

/** Ends after `limit` records, or when all scans are done. `leftOut` lists the partitions without a scan. */
export async function* merge(
  scans: readonly PartitionScan[],
  leftOut: readonly SkippedPartition[],
  isBackwards: boolean,
  limit: number,
  clock: Clock,
): AsyncGenerator<FoundRecords> {
  const direction = isBackwards ? -1 : 1
  /** The sort key of a timestamp in the scan direction. */
  const rank = (time: number | null): number => (time === null ? -Infinity : time * direction)
  /** A scan emits in offset order, so a first match with an outlying timestamp holds back all later ones. */
  const progressOf = ({ reached, found }: PartitionScan): number =>
    Math.max(rank(reached), rank(found[0]?.time ?? null))
  const records: RecordRow[] = []
  let remaining = limit
  let reported = clock.monotonic()
  for (;;) {
    const activeScans = scans.filter(({ isDone }) => !isDone).sort((a, b) => progressOf(a) - progressOf(b))
    // Records can be emitted only up to the position of the slowest scan.
    const safeRank = activeScans[0] === undefined ? Infinity : progressOf(activeScans[0])
    for (; remaining > 0; remaining--) {
      const first = firstScan(scans, rank)
      if (first === null || (rank(first.found[0]!.time) > safeRank && activeScans.length > 0)) break
      records.push(first.take())
    }
    const isEnd = remaining === 0 || activeScans.length === 0
    if (isEnd || records.length > 0 || clock.monotonic() - reported > PROGRESS_INTERVAL_MS) {
      reported = clock.monotonic()
      // The scans may have passed the limit, but the user sees no match after the last record.
      const isTruncated = remaining === 0 && scans.some(({ next }) => next !== null)
      const reached = isTruncated ? records.at(-1)!.time : (activeScans[0]?.reached ?? null)
      yield progressReport(scans, leftOut, records.splice(0), reached)
    }
    if (isEnd) return
    // Advance only the slower half. Otherwise a small partition would be scanned years ahead of a large one.
    const behind = Math.min(CONCURRENCY, Math.ceil(activeScans.length / 2))
    await advance(activeScans.slice(0, behind), scans)
  }
}

async function advance(slowest: readonly PartitionScan[], all: readonly PartitionScan[]): Promise<void> {
  const shareBytes = MAX_BUFFERED_BYTES / all.length / 2
  await Promise.all(slowest.filter(({ foundBytes }) => foundBytes < shareBytes).map((scan) => scan.read()))
  if (all.reduce((sum, { foundBytes }) => sum + foundBytes, 0) <= MAX_BUFFERED_BYTES) return
  for (const scan of all) scan.trim(shareBytes)
}

function firstScan(scans: readonly PartitionScan[], rank: (time: number | null) => number): PartitionScan | null {
  let best: PartitionScan | null = null
  for (const scan of scans) {
    const [record] = scan.found
    if (record !== undefined && (best === null || rank(record.time) < rank(best.found[0]!.time))) best = scan
  }
  return best
}

function progressReport(
  scans: readonly PartitionScan[],
  atStart: readonly SkippedPartition[],
  records: readonly RecordRow[],
  reached: number | null,
): FoundRecords {
  let searched = 0
  let bytes = 0
  const next: string[] = []
  for (const scan of scans) {
    searched += scan.passed
    bytes += scan.bytes
    if (scan.next !== null) next.push(`${scan.partition}:${scan.next}`)
  }
  const leftOut = mergeSkipped(
    atStart,
    scans.flatMap((scan) => scan.leftOut),
  )
  const undecoded = scans.find((scan) => scan.undecoded !== null)?.undecoded ?? null
  return {
    records,
    searched,
    bytes,
    reached,
    skipped: 0,
    leftOut,
    undecoded,
    ...(scans.some((scan) => scan.isMasked) && { isMasked: true }),
    next: next.join(','),
  }
}
