/** Builds a histogram of records over time from ListOffsets timestamp lookups, without fetching records. */

import { LruCache } from '@ottla/base'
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
] as const
const CONCURRENCY = 8
const MAX_CACHED = 5000

export class Volumes {
  readonly #leaders: Leaders
  /** The offsets for a past timestamp do not change, so they are cached. */
  readonly #cache = new LruCache<string, Promise<ReadonlyMap<number, number>>>({ maxSize: MAX_CACHED })

  constructor(leaders: Leaders) {
    this.#leaders = leaders
  }

  /** Selects a bar duration that covers `since`, or else most of the records. */
  async of(topic: string, now: number, since: number | null): Promise<Volume> {
    const ends = await this.#listOffsets(topic, 'end')
    const barMs = since === null ? await this.#defaultBarDuration(topic, now, ends) : barDurationFor(now - since)
    const to = Math.ceil(now / barMs) * barMs
    const from = to - BARS * barMs
    const times = Array.from({ length: BARS }, (_, at) => from + at * barMs)
    const offsets: ReadonlyMap<number, number>[] = []
    for (let at = 0; at < times.length; at += CONCURRENCY) {
      offsets.push(
        ...(await Promise.all(times.slice(at, at + CONCURRENCY).map((time) => this.#offsetsForTime(topic, time)))),
      )
    }
    offsets.push(ends)
    return { from, barMs, bars: times.map((_, at) => recordsBetween(offsets[at]!, offsets[at + 1]!)) }
  }

  /** The shortest time span that contains a tenth of the records. */
  async #defaultBarDuration(topic: string, now: number, ends: ReadonlyMap<number, number>): Promise<number> {
    const all = recordsBetween(await this.#listOffsets(topic, 'start'), ends)
    for (const size of BAR_DURATIONS_MS) {
      const begin = Math.ceil(now / size) * size - BARS * size
      if (recordsBetween(await this.#offsetsForTime(topic, begin), ends) >= all / 10) return size
    }
    return BAR_DURATIONS_MS.at(-1)!
  }

  #offsetsForTime(topic: string, time: number): Promise<ReadonlyMap<number, number>> {
    const name = `${time} ${topic}`
    const known = this.#cache.get(name)
    if (known !== undefined) return known
    const lookup = this.#leaders.offsets(topic, null, new Date(time)).then(({ offsets, leftOut }) => {
      // Do not cache an incomplete result.
      if (leftOut.length > 0) this.#cache.delete(name)
      return offsets
    })
    this.#cache.set(name, lookup)
    lookup.catch(() => this.#cache.delete(name))
    return lookup
  }

  async #listOffsets(topic: string, position: 'start' | 'end'): Promise<ReadonlyMap<number, number>> {
    return (await this.#leaders.offsets(topic, null, position)).offsets
  }
}

function barDurationFor(ms: number): number {
  return BAR_DURATIONS_MS.find((size) => size * (BARS - 1) >= ms) ?? BAR_DURATIONS_MS.at(-1)!
}

/** Unavailable partitions count as empty. */
function recordsBetween(from: ReadonlyMap<number, number>, to: ReadonlyMap<number, number>): number {
  return sum(Array.from(to, ([partition, end]) => Math.max(0, end - (from.get(partition) ?? end))))
}
