/** Tails a topic. */
import { type Clock, sleep } from '@ottla/base'
import type { FoundRecords, RecordRow } from '../record-types.ts'
import type { Leaders } from './leaders.ts'
import { mergeSkipped } from './left-out.ts'
import { PendingOutcomes } from './pending-outcomes.ts'
import { parseCursor } from './ranges.ts'
import { PartitionScan, type ScanOptions } from './scan.ts'

const POLL_INTERVAL_MS = 250
/** The limit per partition and poll. Beyond it, only the newest records are searched. */
const MAX_RECORDS = 2000

export async function* tail(
  leaders: Leaders,
  clock: Clock,
  options: ScanOptions,
  partition: number | null,
  after: string,
): AsyncGenerator<FoundRecords> {
  const { topic, isCommitted, signal } = options
  const positions = new Map<number, number>()
  const resumed = after === '' ? null : parseCursor(after)
  const undecided = new PendingOutcomes(leaders, options)
  let initialCount: number | null = null
  let searched = 0
  let bytes = 0
  let skipped = 0
  let undecoded: string | null = null
  while (!signal.aborted) {
    const decided = await undecided.decide(partition)
    const ends = await leaders.offsets(topic, partition, 'end', isCommitted)
    initialCount ??= partition === null ? ends.offsets.size + ends.leftOut.length : Infinity
    const scans: PartitionScan[] = []
    for (const [partitionId, end] of ends.offsets) {
      // All records of a partition that was added since the first poll are new.
      const position = positions.get(partitionId) ?? resumed?.(partitionId) ?? (partitionId < initialCount ? end : 0)
      positions.set(partitionId, end)
      const begin = Math.max(position, end - MAX_RECORDS)
      skipped += begin - position
      if (begin < end) scans.push(new PartitionScan(options, partitionId, begin, end))
    }
    await Promise.all(scans.map((scan) => scan.readAll()))
    for (const scan of scans) {
      searched += scan.searched
      bytes += scan.bytes
      undecoded ??= scan.undecoded
      undecided.add(scan.partition, scan.found)
      // The rest follows when the partition has a leader again.
      if (scan.leftOut.length > 0) positions.set(scan.partition, scan.position)
    }
    const records = scans.flatMap(({ found }) => found).sort(byTime)
    yield {
      records,
      decided,
      searched,
      bytes,
      reached: null,
      skipped,
      leftOut: mergeSkipped(
        ends.leftOut,
        scans.flatMap(({ leftOut }) => leftOut),
      ),
      undecoded,
      ...(scans.some((scan) => scan.isMasked) && { isMasked: true }),
      next: Array.from(positions, (position) => position.join(':')).join(','),
    }
    await sleep(clock, POLL_INTERVAL_MS)
  }
}

/** Oldest first. */
function byTime(a: RecordRow, b: RecordRow): number {
  return (a.time ?? 0) - (b.time ?? 0)
}
