/** Where a search begins and ends in each partition. */
import { ApiError } from '../http/route.ts'
import type { SkippedPartition } from '../record-types.ts'
import type { Watcher } from '../watch/watcher.ts'
import { type Leaders, UnreadableError } from './leaders.ts'
import { mergeSkipped } from './left-out.ts'

export interface Range {
  readonly partition: number
  /** The start offset: inclusive for a forward search, exclusive for a backward search. */
  readonly position: number
  readonly end: number
}

export interface RangeRequest {
  readonly topic: string
  /** newest, oldest, time, offset or group */
  readonly start: string
  /** A time in ms, an offset, or the name of a group. */
  readonly at: string
  /** null for all partitions. */
  readonly partition: number | null
  /** `next` of an earlier response, or ''. */
  readonly after: string
  /** The search ends before the first open transaction. */
  readonly isCommitted: boolean
}

/** Throws `UnreadableError` if no partition can be read. */
export async function resolveRanges(
  leaders: Leaders,
  watcher: Watcher,
  { topic, start, at, partition, after, isCommitted }: RangeRequest,
): Promise<{ ranges: Range[]; leftOut: SkippedPartition[] }> {
  const isBackwards = start === 'newest'
  const [starts, ends] = await Promise.all([
    leaders.offsets(topic, partition, 'start'),
    leaders.offsets(topic, partition, 'end', isCommitted),
  ])
  let leftOut = mergeSkipped(starts.leftOut, ends.leftOut)
  if (ends.offsets.size === 0) throw new UnreadableError(leftOut)
  const positions = after === '' ? await positionsOf() : parseCursor(after)
  const ranges = [...ends.offsets].flatMap(([partitionId, end]) => {
    const first = starts.offsets.get(partitionId)
    const position = positions(partitionId)
    if (first === undefined || position === null) return []
    const inside = Math.max(first, Math.min(position, end))
    return [{ partition: partitionId, position: inside, end: isBackwards ? first : end }]
  })
  // A resumed search does not need the partitions that it has finished.
  return { ranges, leftOut: leftOut.filter((omitted) => after === '' || positions(omitted.partition) !== null) }

  async function positionsOf(): Promise<(partition: number) => number | null> {
    switch (start) {
      case 'newest':
        return () => Infinity
      case 'oldest':
        return () => 0
      case 'offset': {
        const offset = parseNumber(at, 'an offset')
        return () => offset
      }
      case 'time': {
        const time = parseNumber(at, 'a time in ms since 1970')
        const found = await leaders.offsets(topic, partition, new Date(time))
        leftOut = mergeSkipped(leftOut, found.leftOut)
        return (partition) => found.offsets.get(partition) ?? null
      }
      case 'group': {
        const { groups } = await watcher.latest()
        const lag = groups.get(at)?.lag ?? []
        const found = new Map(
          lag.flatMap((entry) => (entry.topic === topic ? [[entry.partition, entry.committed ?? 0]] : [])),
        )
        if (found.size === 0) {
          throw new ApiError(404, 'NOT_FOUND', `group ${at} has no committed offsets for ${topic}`)
        }
        return (partition) => found.get(partition) ?? null
      }
      default:
        throw new ApiError(400, 'INVALID_REQUEST', '`start` must be newest, oldest, time, offset, group or live')
    }
  }
}

/** `0:120,3:7` */
export function parseCursor(after: string): (partition: number) => number | null {
  if (!/^\d+:\d+(?:,\d+:\d+)*$/.test(after)) {
    throw new ApiError(400, 'INVALID_REQUEST', '`after` must be the `next` of an earlier response')
  }
  const found = new Map(after.split(',').map((position) => position.split(':').map(Number) as [number, number]))
  return (partition) => found.get(partition) ?? null
}

export function parseNumber(text: string, expected: string): number {
  if (!/^\d{1,16}$/.test(text)) {
    throw new ApiError(400, 'INVALID_REQUEST', `${text === '' ? 'nothing' : text} is not ${expected}`)
  }
  return Number(text)
}
