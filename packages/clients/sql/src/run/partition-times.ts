import { maxOf, minOf } from '@ottla/base/arrays'
import type { PartitionRange } from '@ottla/client'
import { Idleness, PartitionClock } from '@ottla/streams'

interface PartitionState {
  readonly clock: PartitionClock
  quietMs: number
  /** The offset after the records that existed when the query started. */
  readonly historyEnd: number
  hasHistory: boolean
}

/** Derives the watermark of a transient query from the partitions of its streams. */
export class PartitionTimes {
  /** By source index and partition. */
  readonly #sources = new Map<number, Map<number, PartitionState>>()
  readonly #idleness: Idleness
  #waitedMs = 0
  #idleWatermark = -1
  readonly #idleTimeoutMs: number
  #idleMs = 0
  /** If a query has interleaved the input, its times count only once they are a whole idle timeout old. */
  #ceiling = Infinity
  readonly #now: () => number

  constructor(idleTimeoutMs: number, now: () => number) {
    this.#now = now
    this.#idleTimeoutMs = idleTimeoutMs
    this.#idleness = new Idleness(idleTimeoutMs)
  }

  /** The watermark while more records can arrive in any partition. */
  get watermark(): number {
    return Math.max(
      this.#idleWatermark,
      Math.min(this.#ceiling, minOf(this.#partitions.map(({ clock }) => clock.time))),
    )
  }

  /** The watermark of a query that reads only the existing records. */
  get historyWatermark(): number {
    return Math.min(
      this.#ceiling,
      this.newest,
      minOf(this.#partitions.filter(({ hasHistory }) => hasHistory).map(({ clock }) => clock.time)),
    )
  }

  get newest(): number {
    return maxOf(this.#partitions.map(({ clock }) => clock.idleTime))
  }

  markInterleaved(): void {
    if (this.#ceiling === Infinity) this.#ceiling = -1
  }

  addSource(sourceIndex: number, history: readonly PartitionRange[]): void {
    this.#sources.set(
      sourceIndex,
      new Map(history.map(({ partition, from, to }) => [partition, newPartition(from, to!)])),
    )
  }

  /** Returns the time of the record's partition, or -1 if the source is a table. */
  observe(sourceIndex: number, { partition, offset }: { partition: number; offset: number }, time: number): number {
    const partitions = this.#sources.get(sourceIndex)
    if (partitions === undefined) return -1
    if (!partitions.has(partition)) partitions.set(partition, newPartition(0, 0))
    const state = partitions.get(partition)!
    if (time >= 0) state.clock.observe(time, this.#now())
    state.quietMs = 0
    this.#idleMs = 0
    state.hasHistory = offset + 1 < state.historyEnd
    return Math.min(this.#ceiling, state.clock.time)
  }

  /**
   * Only time spent waiting for records counts as idle, or a slow reader would make every partition idle (FLIP-471).
   * Returns true each time that all partitions have been silent for another timeout.
   */
  addWaitingTime(ms: number): boolean {
    this.#waitedMs += ms
    for (const state of this.#partitions) state.quietMs += ms
    const activities = this.#partitions.map(({ clock, quietMs }) => ({ time: clock.idleTime, quietMs }))
    this.#idleWatermark = this.#idleness.update(activities, this.#waitedMs)
    this.#ceiling = Math.max(this.#ceiling, this.#idleness.settle(this.newest, this.#waitedMs))
    this.#idleMs += ms
    if (this.#idleMs < this.#idleTimeoutMs) return false
    this.#idleMs = 0
    return true
  }

  get #partitions(): PartitionState[] {
    return [...this.#sources.values()].flatMap((partitions) => [...partitions.values()])
  }
}

function newPartition(from: number, to: number): PartitionState {
  return { clock: new PartitionClock(), quietMs: 0, historyEnd: to, hasHistory: from < to }
}
