import { assert } from '@ottla/base'

export interface InitialOffsets {
  readonly logStartOffset: number
  readonly endOffset: number
  readonly recoveryPoint: number
  /** From a checkpoint, so it may lie outside the log. */
  readonly highWatermark: number
  readonly cleanedOffset: number | null
}

/**
 * The offsets of one log. All ends are exclusive, and every transition preserves two orderings:
 *
 *   logStartOffset <= highWatermark <= endOffset
 *   recoveryPoint  <= writtenOffset <= endOffset
 *
 * They are independent, because a follower can learn that a record is committed before it has written it. Offsets move
 * back only in the steps of a truncation: `lowerCheckpoints`, and then `truncateTo` or `restartAt`.
 */
export class LogOffsets {
  #logStartOffset: number
  #endOffset: number
  #writtenOffset: number
  #recoveryPoint: number
  #highWatermark: number
  #cleanedOffset: number | null

  constructor(initial: InitialOffsets) {
    const { logStartOffset, endOffset, recoveryPoint } = initial
    assert(logStartOffset <= endOffset, 'a log does not start after its end')
    assert(recoveryPoint <= endOffset, 'only written records are flushed')
    this.#logStartOffset = logStartOffset
    this.#endOffset = endOffset
    this.#writtenOffset = endOffset
    this.#recoveryPoint = recoveryPoint
    this.#highWatermark = Math.max(logStartOffset, Math.min(initial.highWatermark, endOffset))
    this.#cleanedOffset = initial.cleanedOffset
  }

  get logStartOffset(): number {
    return this.#logStartOffset
  }
  get endOffset(): number {
    return this.#endOffset
  }
  /** All records below this offset are written to a segment or to the write-ahead log. */
  get writtenOffset(): number {
    return this.#writtenOffset
  }
  /** All records below this offset are flushed with fdatasync, in a segment or in the write-ahead log. */
  get recoveryPoint(): number {
    return this.#recoveryPoint
  }
  get highWatermark(): number {
    return this.#highWatermark
  }
  /** All records below this offset were compacted. null if the log was never compacted. */
  get cleanedOffset(): number | null {
    return this.#cleanedOffset
  }

  /** Adds a batch. A batch that is copied from a compacted log may follow a gap. */
  append(baseOffset: number, lastOffset: number): void {
    assert(baseOffset >= this.#endOffset && lastOffset >= baseOffset, 'a batch gets offsets after the end of the log')
    this.#endOffset = lastOffset + 1
  }

  markWritten(offset: number): void {
    assert(offset >= this.#writtenOffset, 'records are written in order')
    assert(offset <= this.#endOffset, 'only appended records are written')
    this.#writtenOffset = offset
  }

  markFlushed(offset: number): void {
    assert(offset >= this.#recoveryPoint, 'records are flushed in order')
    assert(offset <= this.#writtenOffset, 'only written records are flushed')
    this.#recoveryPoint = offset
  }

  markCleaned(offset: number): void {
    assert(offset <= this.#highWatermark, 'only committed records are compacted')
    this.#cleanedOffset = offset
  }

  /** Stops at the end of the log, because the leader may be ahead. Returns true if the high watermark moved. */
  advanceHighWatermark(offset: number): boolean {
    const next = Math.min(offset, this.#endOffset)
    if (next <= this.#highWatermark) return false
    this.#highWatermark = next
    return true
  }

  /** Returns true if the log start moved. */
  advanceLogStart(offset: number): boolean {
    assert(offset <= this.#endOffset, 'a log does not start after its end')
    if (offset <= this.#logStartOffset) return false
    this.#logStartOffset = offset
    this.#highWatermark = Math.max(this.#highWatermark, offset)
    return true
  }

  /**
   * Lowers the offsets whose checkpoints must not vouch for records that are about to be removed. Returns a function
   * that restores them, for a truncation that fails before it has removed anything.
   */
  lowerCheckpoints(maxRecoveryPoint: number, maxCleanedOffset: number): () => void {
    const recoveryPoint = this.#recoveryPoint
    const cleanedOffset = this.#cleanedOffset
    this.#recoveryPoint = Math.min(recoveryPoint, maxRecoveryPoint)
    if (cleanedOffset !== null) this.#cleanedOffset = Math.min(cleanedOffset, maxCleanedOffset)
    return () => {
      this.markFlushed(recoveryPoint)
      this.#cleanedOffset = cleanedOffset
    }
  }

  /** Removes the records at and above `offset`. */
  truncateTo(offset: number): void {
    assert(offset >= this.#logStartOffset, 'a log is not truncated below its start')
    assert(offset <= this.#writtenOffset, 'a truncation keeps only written records')
    this.#assertCheckpointsAtMost(offset)
    this.#endOffset = offset
    this.#writtenOffset = offset
    this.#highWatermark = Math.min(this.#highWatermark, offset)
  }

  /** Continues an emptied log at `offset`. Any records from `logStartOffset` up to there are in the object store. */
  restartAt(offset: number, logStartOffset: number): void {
    assert(logStartOffset <= offset, 'a log does not start after its end')
    this.#assertCheckpointsAtMost(offset)
    this.#logStartOffset = logStartOffset
    this.#endOffset = offset
    this.#writtenOffset = offset
    this.#recoveryPoint = offset
    this.#highWatermark = offset
  }

  #assertCheckpointsAtMost(offset: number): void {
    const highest = Math.max(this.#recoveryPoint, this.#cleanedOffset ?? 0)
    assert(highest <= offset, 'checkpoints are lowered before records are removed')
  }
}
