/** Tails a topic. */
import { type Clock, sleep } from '@ottla/base'
import type { FoundRecords, RecordRow } from '../record-types.ts'
import type { Leaders } from './leaders.ts'
import { joined } from './left-out.ts'
import { Undecided } from './undecided.ts'
import { PartitionWalk, type WalkOptions } from './walk.ts'

const PAUSE_MS = 250
/** The limit per partition and poll. Beyond it, only the newest records are searched. */
const MAX_RECORDS = 2000

export async function* follow(
  leaders: Leaders,
  clock: Clock,
  options: WalkOptions,
  partition: number | null,
): AsyncGenerator<FoundRecords> {
  const { topic, isCommitted, signal } = options
  const positions = new Map<number, number>()
  const undecided = new Undecided(leaders, options)
  let [searched, bytes, skipped] = [0, 0, 0]
  let undecoded: string | null = null
  while (!signal.aborted) {
    const decided = await undecided.decide(partition)
    const ends = await leaders.offsets(topic, partition, 'end', isCommitted)
    const walks: PartitionWalk[] = []
    for (const [one, end] of ends.offsets) {
      const position = positions.get(one) ?? end
      positions.set(one, end)
      const begin = Math.max(position, end - MAX_RECORDS)
      skipped += begin - position
      if (begin < end) walks.push(new PartitionWalk(options, one, begin, end))
    }
    await Promise.all(walks.map((walk) => walk.readAll()))
    for (const walk of walks) {
      searched += walk.searched
      bytes += walk.bytes
      undecoded ??= walk.undecoded
      undecided.add(walk.partition, walk.found)
      // The rest follows when the partition has a leader again.
      if (walk.leftOut.length > 0) positions.set(walk.partition, walk.position)
    }
    const records = walks.flatMap(({ found }) => found).sort(byTime)
    yield {
      records,
      decided,
      searched,
      bytes,
      reached: null,
      skipped,
      leftOut: joined(
        ends.leftOut,
        walks.flatMap(({ leftOut }) => leftOut),
      ),
      undecoded,
      ...(walks.some((walk) => walk.isMasked) && { isMasked: true }),
      next: '',
    }
    await sleep(clock, PAUSE_MS)
  }
}

/** Oldest first. */
function byTime(a: RecordRow, b: RecordRow): number {
  return (a.time ?? 0) - (b.time ?? 0)
}
