import type { Clock } from '@ottla/base'
import { groupBy } from '../../group-by.ts'
import type { Offsets } from '../types/offsets.ts'

/** The position of the application in one partition, since it got the partition or called `seek`. */
export interface Track {
  readonly topic: string
  readonly partition: number
  /** The offset of the next message. -1 before the first message. */
  next: number
  committed: number
  isForgotten: boolean
}

export function isUncommitted({ next, committed }: Track): boolean {
  return next >= 0 && next !== committed
}

/** Remembers the processed and the committed messages. */
export class Progress {
  readonly #clock: Clock
  readonly #tracks = new Map<string, Track>()
  /** The tracks that may have something to commit. A commit follows every batch, so it must not visit the others. */
  readonly #changed = new Set<Track>()
  #messages = 0
  #committedAt: number

  constructor(clock: Clock) {
    this.#clock = clock
    this.#committedAt = clock.monotonic()
  }

  track(topic: string, partition: number): Track {
    const name = `${topic}/${partition}`
    const track = this.#tracks.get(name) ?? { topic, partition, next: -1, committed: -1, isForgotten: false }
    this.#tracks.set(name, track)
    return track
  }

  /** Call it when a partition is removed, and after `seek`. Messages that are still being processed no longer count. */
  forget({ topic, partition }: { readonly topic: string; readonly partition: number }): void {
    const track = this.track(topic, partition)
    track.isForgotten = true
    this.#changed.delete(track)
    this.#tracks.delete(`${topic}/${partition}`)
  }

  resolve(track: Track, offset: number): void {
    track.next = offset + 1
    if (!track.isForgotten) this.#changed.add(track)
    this.#messages++
  }

  /**
   * Returns true if it is time to commit. `threshold` is a number of messages, and `interval` a time since the last
   * commit in ms.
   */
  isDue(threshold: number | null, interval: number | null): boolean {
    if (threshold !== null && this.#messages >= threshold) return true
    return interval !== null && this.#clock.monotonic() >= this.#committedAt + interval
  }

  uncommitted(): Track[] {
    for (const track of this.#changed) if (!isUncommitted(track)) this.#changed.delete(track)
    return [...this.#changed]
  }

  committed(offsets: readonly { readonly track: Track; readonly offset: number }[]): void {
    for (const { track, offset } of offsets) {
      track.committed = offset
      // Concurrent commits can complete out of order.
      if (offset !== track.next && !track.isForgotten) this.#changed.add(track)
    }
    this.#messages = 0
    this.#committedAt = this.#clock.monotonic()
  }
}

/** Converts positions to the format of KafkaJS. It declares partitions as numbers here, but they are strings. */
export function offsetsOf(
  places: readonly { readonly topic: string; readonly partition: number; readonly offset: number }[],
): Offsets {
  return {
    topics: [...groupBy(places, ({ topic }) => topic)].map(([topic, ofTopic]) => ({
      topic,
      partitions: ofTopic.map(({ partition, offset }) => ({
        partition: String(partition) as unknown as number,
        offset: String(offset),
      })),
    })),
  }
}
