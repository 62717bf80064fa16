import type { StreamRecord } from '../record.ts'

/**
 * Forwards the results that have become final, and yields in between so that the task can pause. Where it yields true,
 * its state is consistent: the task may abandon it, commit, and start it again.
 */
export type Emission = Iterable<boolean>

/** The event time that all partitions upstream of a store have reached. */
export class Watermark {
  /** In ms since the epoch. -1 while unknown. */
  time = -1
  /** True if the store has no grace period, so that its inputs must allow for ordinary disorder. */
  awaitsStragglers = false
  /** True while state that was built with stream time is restored. It expires as it did then. */
  followsStreamTime = false
  /** The newest time in the store. */
  streamTime: () => number = () => -1
  #emittedTime = -1
  readonly #emitters: ((time: number) => Emission)[] = []

  onAdvance(emit: (time: number) => Emission): void {
    this.#emitters.push(emit)
  }

  *advance(time: number): Emission {
    this.time = Math.max(this.time, time)
    if (this.time === this.#emittedTime) return
    for (const emit of this.#emitters) yield* emit(this.time)
    this.#emittedTime = this.time
  }
}

/**
 * Returns a function that gives the time against which a record's lateness is judged. Without a watermark, that is the
 * newest timestamp seen, as in Java. With one, it is the time of the record's source partition, which does not depend
 * on scheduling. The watermark exceeds that only if the partition has been idle. Without a grace period, nothing is
 * dropped, so every record is accepted until its window has actually closed.
 */
export function latenessClock(watermark: Watermark | undefined, hasGrace: boolean): (record: StreamRecord) => number {
  if (watermark === undefined) {
    let streamTime = -1
    return ({ timestamp }) => (streamTime = Math.max(streamTime, timestamp))
  }
  if (hasGrace) return ({ origin }) => Math.max(watermark.time, origin.partitionTime ?? -1)
  watermark.awaitsStragglers = true
  return () => watermark.time
}
