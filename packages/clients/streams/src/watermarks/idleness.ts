import { maxOf, minOf } from '@ottla/base/arrays'

/** The state of one source partition. */
export interface PartitionActivity {
  /** The event time that it has reached, or -1. */
  readonly time: number
  /** For how long it has been read to its end without receiving records. */
  readonly quietMs: number
}

/**
 * Decides how far the idle partitions among a group of peers are advanced. They follow the slowest active partition,
 * but only to a time that had been reached a whole timeout ago. That delay gives all partitions time to resume when a
 * load starts after a long silence.
 */
export class Idleness {
  readonly #timeoutMs: number
  /** The increases of the newest event time that are more recent than the timeout. */
  readonly #recent: { readonly atMs: number; readonly time: number }[] = []
  #settledTime = -1

  constructor(timeoutMs: number) {
    this.#timeoutMs = timeoutMs
  }

  isIdle({ quietMs }: PartitionActivity): boolean {
    return quietMs >= this.#timeoutMs
  }

  /** Returns the watermark of the idle partitions. Call it periodically, with the time of a monotonic clock. */
  update(partitions: readonly PartitionActivity[], nowMs: number): number {
    const settledTime = this.settle(maxOf(partitions.map(({ time }) => time)), nowMs)
    return Math.min(
      settledTime,
      minOf(partitions.filter((partition) => !this.isIdle(partition)).map(({ time }) => time)),
    )
  }

  /** Notes the newest event time, and returns the one that had been reached a whole timeout ago, or -1. */
  settle(newest: number, nowMs: number): number {
    if (this.#timeoutMs === Infinity) return -1
    // The newest time falls back when a later record contradicts it. See `PartitionClock`.
    this.#settledTime = Math.min(this.#settledTime, newest)
    while ((this.#recent.at(-1)?.time ?? -Infinity) > newest) this.#recent.pop()
    if (newest > (this.#recent.at(-1)?.time ?? this.#settledTime)) this.#recent.push({ atMs: nowMs, time: newest })
    while (this.#recent.length > 0 && nowMs - this.#recent[0]!.atMs >= this.#timeoutMs) {
      this.#settledTime = this.#recent.shift()!.time
    }
    return this.#settledTime
  }
}
