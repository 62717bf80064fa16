/** Builds a histogram of records over time from ListOffsets timestamp lookups, without fetching records. */

import { LruCache } from '@ottla/base'
import { pushAll } from '@ottla/base/arrays'
import type { Volume } from '../record-types.ts'
import { sum } from '../watch/watcher.ts'
import type { Leaders } from './leaders.ts'

const MINUTE = 60_000
const BARS = 60
/** The available bar durations. */
const BAR_DURATIONS_MS = [
  10_000,
  30_000,
  2 * MINUTE,
  10 * MINUTE,
  60 * MINUTE,
  360 * MINUTE,
  1440 * MINUTE,
  7 * 1440 * MINUTE,
  30 * 1440 * MINUTE,
  180 * 1440 * MINUTE,
] as const
const CONCURRENCY = 8
const MAX_CACHED = 5000

interface Topic {
  readonly name: string
  /** Tells a recreated topic from its predecessor. Undefined until the console has seen the topic. */
  readonly id: string | undefined
}

export class VolumeHistograms {
  readonly #leaders: Leaders
  /** The offsets for a past timestamp do not change, so they are cached. */
  readonly #cache = new LruCache<string, Promise<ReadonlyMap<number, number>>>({ maxSize: MAX_CACHED })

  constructor(leaders: Leaders) {
    this.#leaders = leaders
  }

  /** Selects a bar duration that covers `since`, or else most of the records. */
  async of(topic: Topic, now: number, since: number | null): Promise<Volume> {
    const ends = await this.#listOffsets(topic, 'end')
    const total = recordsBetween(await this.#listOffsets(topic, 'start'), ends)
    const barMs = since === null ? await this.#defaultBarDuration(topic, now, ends, total) : barDurationFor(now - since)
    const to = Math.ceil(now / barMs) * barMs
    const from = to - BARS * barMs
    const times = Array.from({ length: BARS }, (_, index) => from + index * barMs)
    // Lookups in an empty topic must not be cached, because a file with old timestamps may be loaded next.
    if (total === 0) return { from, barMs, bars: times.map(() => 0) }
    const offsets: ReadonlyMap<number, number>[] = []
    for (let at = 0; at < times.length; at += CONCURRENCY) {
      pushAll(
        offsets,
        await Promise.all(times.slice(at, at + CONCURRENCY).map((time) => this.#offsetsForTime(topic, time))),
      )
    }
    offsets.push(ends)
    return { from, barMs, bars: times.map((_, index) => recordsBetween(offsets[index]!, offsets[index + 1]!)) }
  }

  /** The shortest time span that contains 99 % of the records. A few wrong timestamps must not stretch it. */
  async #defaultBarDuration(
    topic: Topic,
    now: number,
    ends: ReadonlyMap<number, number>,
    total: number,
  ): Promise<number> {
    if (total === 0) return BAR_DURATIONS_MS[0]
    for (const size of BAR_DURATIONS_MS) {
      const begin = Math.ceil(now / size) * size - BARS * size
      if (recordsBetween(await this.#offsetsForTime(topic, begin), ends) >= total * 0.99) return size
    }
    return BAR_DURATIONS_MS.at(-1)!
  }

  #offsetsForTime(topic: Topic, time: number): Promise<ReadonlyMap<number, number>> {
    const name = `${time} ${topic.name} ${topic.id}`
    const known = this.#cache.get(name)
    if (known !== undefined) return known
    const lookup = this.#leaders.offsets(topic.name, null, new Date(time)).then(({ offsets, leftOut }) => {
      // Do not cache an incomplete result, or one that could outlive its topic.
      if (leftOut.length > 0 || topic.id === undefined) this.#cache.delete(name)
      return offsets
    })
    this.#cache.set(name, lookup)
    lookup.catch(() => this.#cache.delete(name))
    return lookup
  }

  async #listOffsets(topic: Topic, position: 'start' | 'end'): Promise<ReadonlyMap<number, number>> {
    return (await this.#leaders.offsets(topic.name, null, position)).offsets
  }
}

function barDurationFor(ms: number): number {
  return BAR_DURATIONS_MS.find((size) => size * (BARS - 1) >= ms) ?? BAR_DURATIONS_MS.at(-1)!
}

/** Unavailable partitions count as empty. */
function recordsBetween(from: ReadonlyMap<number, number>, to: ReadonlyMap<number, number>): number {
  return sum(Array.from(to, ([partition, end]) => Math.max(0, end - (from.get(partition) ?? end))))
}
