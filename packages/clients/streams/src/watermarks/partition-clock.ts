/** A step of this size is ordinary disorder or clock skew, and needs no confirmation. */
const TRUSTED_STEP_MS = 1000

/** Brokers reject a timestamp that is an hour ahead by default (KIP-1030). The rest allows for skew between hosts. */
export const MAX_TIMESTAMP_AHEAD_MS: number = 50 * 60_000

export interface PartitionClockState {
  /** The event time that the partition has reached, or -1. It never decreases. */
  readonly time: number
  /** The last timestamp beyond `time`, which awaits confirmation. */
  readonly candidate: number
  /** What `time` becomes if the partition stays idle, so that nothing contradicts its last record. */
  readonly idleTime: number
}

/**
 * The event time of a source partition. The newest timestamp alone would let one wrong record close all windows. The
 * wall clock exposes such a record only while it is live, so a jump also needs a second record to confirm it: time
 * advances to the older of the two.
 */
export class PartitionClock implements PartitionClockState {
  #time: number
  #candidate: number
  #idleTime: number

  constructor({ time = -1, candidate = -1, idleTime = -1 }: Partial<PartitionClockState> = {}) {
    this.#time = time
    this.#candidate = candidate
    this.#idleTime = idleTime
  }

  get time(): number {
    return this.#time
  }

  get candidate(): number {
    return this.#candidate
  }

  get idleTime(): number {
    return this.#idleTime
  }

  observe(timestamp: number, nowMs: number): void {
    const isFuture = timestamp > nowMs + TRUSTED_STEP_MS
    const bounded = isFuture ? nowMs : timestamp
    if (bounded > this.#time) {
      const confirmed = Math.max(this.#time, Math.min(this.#candidate, bounded))
      this.#time = !isFuture && bounded <= confirmed + TRUSTED_STEP_MS ? bounded : confirmed
      this.#candidate = bounded
    }
    this.#idleTime = isFuture ? this.#time : Math.max(this.#time, bounded)
  }
}
