/** Parses an offset range in rpk's syntax: `start`, `-10`, `100:200`, `@-1h`, `@2026-02-14:@2026-02-15`. */
import type { Admin, PartitionOffset, PartitionRange, TopicPartition } from '@ottla/client'
import { CliError } from '@ottla/host/process'
import { parseTime } from './offset-position.ts'

export const RANGE_HELP =
  'start, end, an offset (42), +N after the start, -N before the end, a time (@-1h, @2026-02-14); FROM:TO for a range, :end to stop at the current end'

type Bound =
  { readonly anchor: 'start' | 'end'; readonly shift: number } | { readonly offset: number } | { readonly time: Date }

/** `to` is exclusive. If it is null, reading never ends. */
export interface OffsetRange {
  readonly from: Bound
  readonly to: Bound | null
}

/** Throws CliError. `now` in ms. */
export function parseRange(text: string, now: number): OffsetRange {
  const alone = parseBound(text, now)
  if (alone !== null) return { from: alone, to: null }
  // Times contain colons, too. So try each colon as the one between FROM and TO.
  for (let at = text.indexOf(':'); at >= 0; at = text.indexOf(':', at + 1)) {
    const from = at === 0 ? START : parseBound(text.slice(0, at), now)
    const after = text.slice(at + 1)
    const to = parseBound(text.startsWith('@') && !after.startsWith('@') && after !== 'end' ? `@${after}` : after, now)
    if (from !== null && to !== null) return { from, to }
  }
  throw new CliError(`invalid offset "${text}". Expected ${RANGE_HELP}`, { exitCode: 2 })
}

const START: Bound = { anchor: 'start', shift: 0 }

function parseBound(text: string, now: number): Bound | null {
  if (text === 'start' || text === 'beginning' || text === 'earliest') return START
  if (text === 'end' || text === 'latest') return { anchor: 'end', shift: 0 }
  if (/^\+\d+$/.test(text)) return { anchor: 'start', shift: Number(text) }
  if (/^-\d+$/.test(text)) return { anchor: 'end', shift: Number(text) }
  if (/^\d+$/.test(text)) return { offset: Number(text) }
  if (!text.startsWith('@')) return null
  try {
    return { time: parseTime(text.slice(1), now) }
  } catch {
    return null
  }
}

/** Finds the offsets to read in each partition. `from` is never outside the partition's records. */
export async function resolveRange(
  { offsets }: Admin,
  selection: readonly (string | TopicPartition)[],
  { from, to }: OffsetRange,
): Promise<PartitionRange[]> {
  const [starts, ends] = await Promise.all([offsets.list(selection, 'start'), offsets.list(selection, 'end')])
  const find = async (bound: Bound): Promise<number[]> => {
    if ('time' in bound) return (await offsets.list(starts, bound.time)).map(({ offset }) => offset)
    return starts.map((start, index) => {
      if ('offset' in bound) return bound.offset
      return (bound.anchor === 'start' ? start : ends[index]!).offset + bound.shift
    })
  }
  const [first, last] = await Promise.all([find(from), to === null ? null : find(to)])
  return starts.map(({ topic, partition, offset: start }: PartitionOffset, index) => ({
    topic,
    partition,
    from: Math.min(Math.max(first[index]!, start), ends[index]!.offset),
    to: last === null ? null : last[index]!,
    endsInFuture: last !== null && last[index]! > ends[index]!.offset,
  }))
}
