/** The byte ranges of a batch's retained records. Adjacent records are merged so that they are copied together. */
export class RecordRanges {
  count = 0
  hasTombstone = false
  /** null if the batch keeps its old maximum: with log append time, or if the timestamp is too large for a number. */
  maxTimestamp: number | null = null
  /** Beginning and end of each range. */
  readonly #bounds: number[] = []
  #next = 0

  clear(): void {
    this.count = 0
    this.hasTombstone = false
    this.maxTimestamp = null
    this.#bounds.length = 0
    this.#next = 0
  }

  add(start: number, end: number): void {
    const bounds = this.#bounds
    this.count++
    if (bounds.length > 0 && bounds[bounds.length - 1] === start) bounds[bounds.length - 1] = end
    else bounds.push(start, end)
  }

  /** True if the record at `start` is retained. Calls must use ascending positions. */
  has(start: number): boolean {
    const bounds = this.#bounds
    while (this.#next < bounds.length && bounds[this.#next + 1]! <= start) this.#next += 2
    return this.#next < bounds.length && bounds[this.#next]! <= start
  }

  /** The size of all ranges, in bytes. */
  get size(): number {
    const bounds = this.#bounds
    let size = 0
    for (let i = 0; i < bounds.length; i += 2) size += bounds[i + 1]! - bounds[i]!
    return size
  }

  /** Concatenates the retained ranges of `bytes`. */
  concat(bytes: Buffer): Buffer {
    const bounds = this.#bounds
    if (bounds.length === 2) return bytes.subarray(bounds[0], bounds[1])
    const concat = Buffer.allocUnsafe(this.size)
    for (let i = 0, at = 0; i < bounds.length; i += 2) at += bytes.copy(concat, at, bounds[i], bounds[i + 1])
    return concat
  }
}
