/**
 * The offsets that one replica has skipped while it copied a compacted log. It learns epochs only from batches, as in
 * Kafka. So it cannot know the epoch of such an offset.
 */
import { batchBaseOffset, batchNextOffset, nextBatch } from '@ottla/protocol'

export class CopiedGaps {
  #gaps: { readonly from: number; readonly to: number }[] = []

  /** The replica has appended `records` to a log that ended at `endOffset`. */
  copied(endOffset: number, records: Buffer): void {
    // A truncation may have removed gaps.
    this.#gaps = this.#gaps.filter(({ from }) => from < endOffset)
    let from = endOffset
    for (let at = 0; nextBatch(records, at) > 0; at += nextBatch(records, at)) {
      const to = batchBaseOffset(records, at)
      if (to > from) this.#gaps.push({ from, to })
      from = batchNextOffset(records, at)
    }
  }

  /** The last offset up to `offset` that is not in a gap. */
  lastCopied(offset: number): number {
    const gap = this.#gaps.find(({ from, to }) => from <= offset && offset < to)
    return gap === undefined ? offset : gap.from - 1
  }
}
