/** The flushed batches of one log. This class reads them from the simulated disk, without the code of the node. */

import type { SimDisk } from '@ottla/io-sim'
import { batchBaseOffset, batchError, batchLeaderEpoch, batchNextOffset, nextBatch } from '@ottla/protocol'
import type { StoredBatch } from '@ottla/raft/simulation'
import { namesIn, type WalOnDisk } from './wal-on-disk.ts'

const SEGMENT_FILE_PATTERN = /^(\d{20})\.log$/

export class LogOnDisk {
  readonly #disk: SimDisk
  readonly #dir: string
  readonly #wal: WalOnDisk | null
  #batches: StoredBatch[] = []
  #startOffset = 0
  #endOffset = 0
  /** The current segment, and the position of its last batch. */
  #segment: string | null = null
  #lastBatchPosition = 0
  #lastBatch: Buffer = Buffer.alloc(0)
  /** The version of the disk at the last call. */
  #version = -1

  constructor(disk: SimDisk, dir: string, wal: WalOnDisk | null = null) {
    this.#disk = disk
    this.#dir = dir
    this.#wal = wal
  }

  /** The start of the first segment at the first call. Later deletions do not matter. */
  get startOffset(): number {
    return this.#startOffset
  }

  get endOffset(): number {
    return this.#endOffset
  }

  /** Reads what has changed since the last call. After a truncation, the result is another array. */
  read(): readonly StoredBatch[] {
    const { version } = this.#disk.durability
    if (version === this.#version) return this.#batches
    this.#version = version
    if (this.#segment === null && !this.#rewind()) return this.#batches
    for (;;) {
      const bytes = this.#durableBytes(this.#segment!, this.#lastBatchPosition)
      if (bytes === null || !bytes.subarray(0, this.#lastBatch.length).equals(this.#lastBatch)) {
        // The log was truncated, or it begins somewhere else.
        if (!this.#rewind()) return this.#batches
        continue
      }
      this.#appendBatches(bytes)
      const next = `${String(this.#endOffset).padStart(20, '0')}.log`
      const more = next === this.#segment ? null : this.#durableBytes(next, 0)
      // Only the last batch shows a truncation. So stay with it until the next segment has a batch.
      if (more === null || nextBatch(more, 0) <= 0) return this.#batches
      this.#openSegment(next)
    }
  }

  #durableBytes(segment: string, position: number): Buffer | null {
    const flushed = this.#disk.peekDurable(`${this.#dir}/${segment}`, position)
    return flushed === null || this.#wal === null ? flushed : this.#wal.extend(this.#dir, segment, position, flushed)
  }

  #rewind(): boolean {
    this.#batches = []
    this.#segment = null
    const first = namesIn(this.#disk, this.#dir).find((name) => SEGMENT_FILE_PATTERN.test(name))
    this.#startOffset = first === undefined ? 0 : Number(SEGMENT_FILE_PATTERN.exec(first)![1])
    this.#endOffset = this.#startOffset
    if (first === undefined) return false
    this.#openSegment(first)
    return true
  }

  #openSegment(segment: string): void {
    this.#segment = segment
    this.#lastBatchPosition = 0
    this.#lastBatch = Buffer.alloc(0)
  }

  /** Adds the new batches in `bytes`. The first batch in `bytes` is the last one that is already known. */
  #appendBatches(bytes: Buffer): void {
    for (let at = this.#lastBatch.length; ;) {
      const size = nextBatch(bytes, at)
      if (size <= 0 || batchError(bytes, at) !== null || batchBaseOffset(bytes, at) !== this.#endOffset) return
      const batch = bytes.subarray(at, at + size)
      const [baseOffset, endOffset] = [this.#endOffset, batchNextOffset(bytes, at)]
      this.#batches.push({ baseOffset, endOffset, epoch: batchLeaderEpoch(bytes, at), bytes: batch })
      this.#endOffset = endOffset
      this.#lastBatchPosition += this.#lastBatch.length
      this.#lastBatch = batch
      at += size
    }
  }
}
