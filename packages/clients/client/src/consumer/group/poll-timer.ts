import type { Clock, Timer } from '@ottla/base'
import type { AssignedPartition } from '../assigned-partition.ts'

/** Detects a stalled handler, like `max.poll.interval.ms` in Kafka's consumer. */
export class PollTimer {
  readonly #clock: Clock
  readonly #timeoutMs: number
  readonly #partitions: ReadonlyMap<string, AssignedPartition>
  readonly #onHung: (partition: AssignedPartition) => void
  /** The partitions that were busy at the last check, with their activity counter and when it last changed. */
  #busy = new Map<AssignedPartition, { readonly activity: number; readonly since: number }>()
  #timer: Timer | null = null

  constructor(
    clock: Clock,
    timeoutMs: number,
    partitions: ReadonlyMap<string, AssignedPartition>,
    onHung: (partition: AssignedPartition) => void,
  ) {
    this.#clock = clock
    this.#timeoutMs = timeoutMs
    this.#partitions = partitions
    this.#onHung = onHung
  }

  start(): void {
    this.stop()
    if (this.#timeoutMs === Infinity) return
    this.#timer = this.#clock.schedule(this.#timeoutMs / CHECKS_PER_TIMEOUT, () => this.#check())
  }

  stop(): void {
    this.#timer?.cancel()
  }

  #check(): void {
    const now = this.#clock.monotonic()
    const before = this.#busy
    this.#busy = new Map()
    this.start()
    for (const partition of this.#partitions.values()) {
      const { isInUse, activity } = partition.progress
      if (!isInUse) continue
      const known = before.get(partition)
      const since = known?.activity === activity ? known.since : now
      this.#busy.set(partition, { activity, since })
      if (now - since < this.#timeoutMs) continue
      this.#onHung(partition)
      return
    }
  }
}

/** Checks per time limit, so a stall is detected at most 25 % late. */
const CHECKS_PER_TIMEOUT = 4
