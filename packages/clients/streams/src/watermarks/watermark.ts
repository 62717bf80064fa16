import type { StreamRecord } from '../record.ts'

/** The event time that all partitions upstream of a store have reached. */
export class Watermark {
  /** In ms since the epoch. -1 while unknown. */
  time = -1
  readonly #emitters: ((time: number) => Iterable<void>)[] = []

  /** `emit` forwards the results that have become final. It yields after each, so that the task can pause. */
  onAdvance(emit: (time: number) => Iterable<void>): void {
    this.#emitters.push(emit)
  }

  *advance(time: number): Iterable<void> {
    if (time <= this.time) return
    this.time = time
    for (const emit of this.#emitters) yield* emit(time)
  }
}

/**
 * Returns a function that gives the time against which a record's lateness is judged. Without a watermark, that is the
 * newest timestamp seen, as in Java. With one, it is the time of the record's source partition, which does not depend
 * on scheduling. The watermark exceeds that only if the partition has been idle.
 */
export function latenessClock(watermark: Watermark | undefined): (record: StreamRecord) => number {
  if (watermark !== undefined) return ({ origin }) => Math.max(watermark.time, origin.partitionTime ?? -1)
  let streamTime = -1
  return ({ timestamp }) => (streamTime = Math.max(streamTime, timestamp))
}
