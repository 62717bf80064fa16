/** Reads a finished segment from its beginning to its end, in windows of whole batches. */
import type { DiskFile } from '@ottla/base'
import {
  BATCH_HEADER_SIZE,
  batchBaseOffset,
  batchLastOffset,
  batchMagic,
  batchSizeInBytes,
  isCrcValid,
} from '@ottla/protocol'
import { LOG_SUFFIX, segmentFileName } from '../segment/format.ts'
import type { Segment } from '../segment/segment.ts'

/** The partition cannot be compacted without an operator's intervention. */
export class UncleanableError extends Error {
  override name = 'UncleanableError'
}

/** The bytes of this replica have changed on the disk, so another replica can repair it. */
export class DamagedSegmentError extends UncleanableError {}

export class BatchWindows {
  /** Whole batches from the beginning up to `length`. They are valid until the next call of `next`. */
  buffer: Buffer
  length = 0
  readonly #file: DiskFile
  readonly #segment: Segment
  /** The number of bytes in the buffer. After `length` comes the beginning of the next batch. */
  #filled = 0
  /** The position in the file after the filled part. */
  #position = 0
  #lastOffset: number

  /** `buffer` may be replaced by a larger one. */
  constructor(file: DiskFile, segment: Segment, buffer: Buffer) {
    this.#file = file
    this.#segment = segment
    this.#lastOffset = segment.baseOffset - 1
    this.buffer = buffer
  }

  /** Reads the next window. Returns false at the end of the segment. Throws UncleanableError. */
  async next(): Promise<boolean> {
    this.buffer.copyWithin(0, this.length, this.#filled)
    this.#filled -= this.length
    this.length = 0
    for (;;) {
      await this.#fill()
      if (this.#filled === 0) return false
      this.length = this.#endOfBatches()
      if (this.length > 0) return true
      this.#growBuffer()
    }
  }

  async #fill(): Promise<void> {
    const bytesToRead = Math.min(this.buffer.length - this.#filled, this.#segment.size - this.#position)
    if (bytesToRead === 0) return
    const read = await this.#file.read(this.buffer.subarray(this.#filled, this.#filled + bytesToRead), this.#position)
    if (read < bytesToRead) throw this.#corruptionError(this.#position + read, 'unexpected end of file')
    this.#filled += read
    this.#position += read
  }

  /**
   * Validates the batches as crash recovery does. Otherwise a corrupt key could supersede the records of another key.
   */
  #endOfBatches(): number {
    const { buffer } = this
    let at = 0
    while (this.#filled - at >= BATCH_HEADER_SIZE) {
      const magic = batchMagic(buffer, at)
      if (magic === 0 || magic === 1) {
        throw new UncleanableError(
          `${this.#fileName} contains messages in a format older than Kafka 0.11. Ottla can serve them, but cannot compact them. Copy the records to a new topic.`,
        )
      }
      const size = batchSizeInBytes(buffer, at)
      if (magic !== 2 || size < BATCH_HEADER_SIZE) {
        throw this.#corruptionError(this.#positionOf(at), 'no valid batch header at this position')
      }
      if (at + size > this.#filled) break
      if (!isCrcValid(buffer, at, size)) throw this.#corruptionError(this.#positionOf(at), 'checksum mismatch')
      if (batchBaseOffset(buffer, at) <= this.#lastOffset) {
        throw this.#corruptionError(this.#positionOf(at), 'offsets are not increasing')
      }
      this.#lastOffset = batchLastOffset(buffer, at)
      if (this.#lastOffset >= this.#segment.nextOffset) {
        throw this.#corruptionError(this.#positionOf(at), 'the offset is beyond the end of the segment')
      }
      at += size
    }
    return at
  }

  /** The first batch is larger than the buffer, or the file ends within it. */
  #growBuffer(): void {
    const size = this.#filled < BATCH_HEADER_SIZE ? Infinity : batchSizeInBytes(this.buffer, 0)
    if (this.#positionOf(size) > this.#segment.size) {
      throw this.#corruptionError(this.#positionOf(0), 'the batch is incomplete')
    }
    const larger = Buffer.allocUnsafeSlow(size)
    this.buffer.copy(larger, 0, 0, this.#filled)
    this.buffer = larger
  }

  get #fileName(): string {
    return segmentFileName(this.#segment.baseOffset, LOG_SUFFIX)
  }

  #positionOf(bufferPosition: number): number {
    return this.#position - this.#filled + bufferPosition
  }

  #corruptionError(position: number, problem: string): UncleanableError {
    return new DamagedSegmentError(`${this.#fileName} is damaged at position ${position}: ${problem}`)
  }
}
