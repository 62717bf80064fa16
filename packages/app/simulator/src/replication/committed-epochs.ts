/**
 * The leader epochs of the committed records of one partition. Two logs with the same epoch at an offset are equal up
 * to this offset.
 */
import type { PartitionLog } from '@ottla/log'

export class CommittedEpochs {
  readonly #starts: { readonly offset: number; readonly epoch: number }[] = []
  #end = 0

  /** All records below this offset are committed. */
  get end(): number {
    return this.#end
  }

  /** The leader has committed everything below `end`. */
  add(log: PartitionLog, end: number): void {
    let at = Math.max(this.#end, log.logStartOffset)
    while (at < end) {
      const epoch = log.epochForOffset(at)
      if (this.#starts.at(-1)?.epoch !== epoch) this.#starts.push({ offset: at, epoch })
      at = Math.max(at + 1, log.endOffsetForEpoch(epoch).endOffset)
    }
    this.#end = Math.max(this.#end, end)
  }

  /** True if this log has the committed record at `offset`, or if nothing is known about that offset. */
  matches(log: PartitionLog, offset: number): boolean {
    if (offset >= this.#end || offset < log.logStartOffset) return true
    const known = this.#starts.findLast((start) => start.offset <= offset)
    return known === undefined || known.epoch === log.epochForOffset(offset)
  }
}
