import { type Clock, groupBy } from '@ottla/base'
import { type AssignedPartition, keyOf } from '../../consumer/assigned-partition.ts'
import type { OffsetToCommit } from '../../producer/transactions.ts'
import type { Offsets } from '../types/offsets.ts'

/** The position of the application in one partition, since it got the partition or called `seek`. */
export interface PartitionProgress {
  readonly assigned: AssignedPartition
  /** The `version` of the partition to which the offsets belong. */
  readonly version: number
  /** The offset of the next message. -1 before the first message. */
  next: number
  committed: number
}

/** False once the partition is removed or repositioned: by `seek`, truncation or the recreation of its topic. */
function isCurrent({ assigned, version }: PartitionProgress): boolean {
  return assigned.version === version
}

export function isUncommitted(track: PartitionProgress): boolean {
  return isCurrent(track) && track.next >= 0 && track.next !== track.committed
}

/** Tracks processed and committed offsets. */
export class Progress {
  readonly #clock: Clock
  readonly #byPartition = new Map<string, PartitionProgress>()
  /**
   * The partitions that may have something to commit. A commit follows every batch, so it must not visit the others.
   */
  readonly #changed = new Set<PartitionProgress>()
  #messagesSinceCommit = 0
  #committedAt: number

  constructor(clock: Clock) {
    this.#clock = clock
    this.#committedAt = clock.monotonic()
  }

  track(assigned: AssignedPartition): PartitionProgress {
    const known = this.#byPartition.get(assigned.key)
    if (known?.assigned === assigned && isCurrent(known)) return known
    this.forget(assigned)
    const track = { assigned, version: assigned.version, next: -1, committed: -1 }
    this.#byPartition.set(assigned.key, track)
    return track
  }

  /** Drops the state of a removed partition, which would otherwise retain its fetched records. */
  forget({ topic, partition }: { readonly topic: string; readonly partition: number }): void {
    const key = keyOf(topic, partition)
    const track = this.#byPartition.get(key)
    if (track !== undefined) this.#changed.delete(track)
    this.#byPartition.delete(key)
  }

  resolve(track: PartitionProgress, offset: number): void {
    track.next = offset + 1
    if (isCurrent(track)) this.#changed.add(track)
    this.#messagesSinceCommit++
  }

  /**
   * Returns true if it is time to commit. `threshold` is a number of messages, and `interval` a time since the last
   * commit in ms.
   */
  isDue(threshold: number | null, interval: number | null): boolean {
    if (threshold !== null && this.#messagesSinceCommit >= threshold) return true
    return interval !== null && this.#clock.monotonic() >= this.#committedAt + interval
  }

  uncommitted(): PartitionProgress[] {
    for (const track of this.#changed) {
      if (!isUncommitted(track)) this.#changed.delete(track)
    }
    return [...this.#changed]
  }

  committed(offsets: readonly { readonly track: PartitionProgress; readonly offset: number }[]): void {
    for (const { track, offset } of offsets) {
      track.committed = offset
      // Concurrent commits can complete out of order.
      if (isUncommitted(track)) this.#changed.add(track)
    }
  }

  /** Records offsets that the application has chosen, and committed directly or in a transaction. */
  committedExplicitly(offsets: readonly OffsetToCommit[]): void {
    for (const { topic, partition, offset } of offsets) {
      const track = this.#byPartition.get(keyOf(topic, partition))
      if (track !== undefined) this.committed([{ track, offset: Number(offset) }])
    }
  }

  /** Restarts the count and the interval of `isDue`. Call after a commit that included all partitions. */
  resetDue(): void {
    this.#messagesSinceCommit = 0
    this.#committedAt = this.#clock.monotonic()
  }
}

/** Converts positions to the format of KafkaJS. It declares partitions as numbers here, but they are strings. */
export function offsetsOf(
  positions: readonly { readonly topic: string; readonly partition: number; readonly offset: number }[],
): Offsets {
  return {
    topics: [...groupBy(positions, ({ topic }) => topic)].map(([topic, ofTopic]) => ({
      topic,
      partitions: ofTopic.map(({ partition, offset }) => ({
        partition: String(partition) as unknown as number,
        offset: String(offset),
      })),
    })),
  }
}
