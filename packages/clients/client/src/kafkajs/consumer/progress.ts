import { type Clock, type Uuid } from '@ottla/base'
import { type AssignedPartition, keyOf } from '../../consumer/assigned-partition.ts'
import type { StartOffset } from '../../consumer/options.ts'
import type { OffsetToCommit } from '../../producer/transactions.ts'
import type { Offsets } from '../types/offsets.ts'

/** The position of the application in one partition, since it got the partition or called `seek`. */
export interface PartitionProgress {
  readonly assigned: AssignedPartition
  /** The topic to which the offsets belong. `assigned` adopts the id of a recreated topic. */
  readonly topicId: Uuid
  /** The `version` of the partition to which the offsets belong. */
  version: number
  /** The offset of the next message. */
  next: number
  /** The committed offset or, if the group has none, the offset at which the consumer started. */
  committed: number
  /** False if `next` differs from `committed` only because the application has committed another offset. */
  awaitsCommit: boolean
  /** A seek during a handler call, which takes effect when the handler returns. */
  pendingSeek: StartOffset | null
}

const UNKNOWN_RECORD = { offset: -1, leaderEpoch: -1, timestamp: -1 }

/** False once the partition is removed or repositioned: by `seek`, truncation or the recreation of its topic. */
export function isCurrent({ assigned, version, pendingSeek }: PartitionProgress): boolean {
  return assigned.progress.isCurrent(version) && pendingSeek === null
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
  #committedAt: number

  constructor(clock: Clock) {
    this.#clock = clock
    this.#committedAt = clock.monotonic()
  }

  track(assigned: AssignedPartition): PartitionProgress {
    const known = this.#byPartition.get(assigned.key)
    if (known?.assigned === assigned && isCurrent(known)) return known
    this.forget(assigned)
    const { topicId, progress } = assigned
    const { version, processed: next } = progress
    const initial = progress.committed >= 0 ? progress.committed : next
    const committed = known?.assigned === assigned ? known.committed : initial
    const track = { assigned, topicId, version, next, committed, awaitsCommit: false, pendingSeek: null }
    this.#byPartition.set(assigned.key, track)
    this.#changed.add(track)
    return track
  }

  /** Drops and returns the state of a removed partition, which would otherwise retain its fetched records. */
  forget({ topic, partition }: { readonly topic: string; readonly partition: number }): PartitionProgress | undefined {
    const key = keyOf(topic, partition)
    const track = this.#byPartition.get(key)
    if (track !== undefined) this.#changed.delete(track)
    this.#byPartition.delete(key)
    return track
  }

  resolve(track: PartitionProgress, offset: number): void {
    track.next = offset + 1
    const { progress } = track.assigned
    // The native consumer continues there if it loses the partition and gets it back. KafkaJS allows any offset.
    if (track.pendingSeek === null && progress.hasActiveBatch) {
      progress.acknowledge(track.version, UNKNOWN_RECORD, Math.min(track.next, progress.latestBatch.endOffset))
    }
    if (isCurrent(track)) this.#changed.add(track)
    // Without progress there will be no commit to clear the flag.
    track.awaitsCommit = track.next !== track.committed && (track.awaitsCommit || progress.hasActiveBatch)
  }

  /**
   * Returns true if it is time to commit. `threshold` is a number of offsets, and `interval` a time since the last
   * commit in ms.
   */
  isDue(threshold: number | null, interval: number | null): boolean {
    if (threshold !== null && this.#uncommittedCount() >= threshold) return true
    return interval !== null && this.#clock.monotonic() >= this.#committedAt + interval
  }

  #uncommittedCount(): number {
    return this.uncommitted().reduce((sum, { next, committed }) => sum + next - committed, 0)
  }

  uncommitted(): PartitionProgress[] {
    for (const track of this.#changed) {
      if (!isUncommitted(track)) this.#changed.delete(track)
    }
    return [...this.#changed]
  }

  committed(track: PartitionProgress, offset: number): void {
    track.committed = offset
    track.awaitsCommit = offset !== track.next
    // The handler may have advanced meanwhile, and concurrent commits can complete out of order.
    if (isUncommitted(track)) this.#changed.add(track)
  }

  /** Reverts a `committed` that was recorded before the response. */
  commitFailed(track: PartitionProgress): void {
    this.committed(track, -1)
  }

  /** Records offsets that the application has chosen, and committed directly or in a transaction. */
  committedExplicitly(offsets: readonly OffsetToCommit[]): void {
    for (const { topic, partition, offset } of offsets) {
      const track = this.#byPartition.get(keyOf(topic, partition))
      if (track === undefined) continue
      this.committed(track, Number(offset))
      track.awaitsCommit = false
    }
  }

  /** Restarts the interval of `isDue`. */
  restartInterval(): void {
    this.#committedAt = this.#clock.monotonic()
  }
}

export function positionOf({ assigned: { topic, partition }, next }: PartitionProgress): {
  topic: string
  partition: number
  offset: number
} {
  return { topic, partition, offset: next }
}

/** Converts positions to the format of KafkaJS. It declares partitions as numbers here, but they are strings. */
export function offsetsOf(
  positions: readonly { readonly topic: string; readonly partition: number; readonly offset: number }[],
): Offsets {
  return {
    topics: [...Map.groupBy(positions, ({ topic }) => topic)].map(([topic, ofTopic]) => ({
      topic,
      partitions: ofTopic.map(({ partition, offset }) => ({
        partition: String(partition) as unknown as number,
        offset: String(offset),
      })),
    })),
  }
}
