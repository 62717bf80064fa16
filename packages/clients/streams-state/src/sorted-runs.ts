import { randomUUID } from 'node:crypto'
import { readSync } from 'node:fs'
import { type FileHandle, open, unlink } from 'node:fs/promises'
import { Heap } from '@ottla/base'
import { encodedSize, ROW_HEADER_BYTES, sortChanges, writeChange } from './encoded-changes.ts'
import type { Value } from './stored-rows.ts'

/** Each run has a buffer of this size while the runs are merged. */
const READ_BYTES = 128 * 1024

/**
 * An external merge sort: `add` writes a sorted run to a file, and `merged` merges the runs. The file is unlinked, so
 * it is freed even after a crash.
 */
export class SortedRuns {
  readonly #file: FileHandle
  /** The end of each run in the file. */
  readonly #runEnds: number[] = []
  /** Reused to encode each run. */
  #buffer = Buffer.alloc(0)
  #writing: Promise<void> = Promise.resolve()

  private constructor(file: FileHandle) {
    this.#file = file
  }

  static async open(prefix: string): Promise<SortedRuns> {
    const path = `${prefix}-${randomUUID()}.tmp`
    const file = await open(path, 'wx+', 0o600)
    await unlink(path)
    return new SortedRuns(file)
  }

  get fileBytes(): number {
    return this.#runEnds.at(-1) ?? 0
  }

  /**
   * A value null deletes its key from the earlier runs. Resolves before the run is written, so the caller can collect
   * the next one meanwhile.
   */
  async add(changes: Iterable<readonly [id: string, value: Value | null]>): Promise<void> {
    const rows = sortChanges(changes)
    const size = rows.reduce((sum, row) => sum + encodedSize(row), 0)
    await this.written()
    if (size > this.#buffer.length) this.#buffer = Buffer.allocUnsafeSlow(Math.ceil(size * 1.1))
    const buffer = this.#buffer
    let at = 0
    for (const row of rows) at = writeChange(buffer, at, row)
    this.#runEnds.push(this.fileBytes + size)
    this.#writing = this.#append(buffer.subarray(0, size))
    // The caller of `written` gets the error.
    this.#writing.catch(() => {})
  }

  /** Resolves when all runs are written. Await it before `merged`. */
  written(): Promise<void> {
    return this.#writing
  }

  async #append(bytes: Buffer): Promise<void> {
    // `writeFile` would split the buffer into small chunks, each costing an event loop turn.
    for (let at = 0; at < bytes.length;) at += (await this.#file.write(bytes, at)).bytesWritten
  }

  /**
   * Returns the newest value of each key as LMDB stores them, in its order. The bytes of a row are valid until the next
   * row.
   */
  *merged(): Generator<readonly [key: Buffer, value: Buffer], undefined> {
    const heap = new Heap<RunReader>((a, b) => (a.key === b.key ? a.end > b.end : a.key < b.key))
    for (const [index, end] of this.#runEnds.entries()) {
      const run = new RunReader(this.#file.fd, this.#runEnds[index - 1] ?? 0, end)
      if (run.next()) heap.push(run)
    }
    let last: string | null = null
    for (let run = heap.pop(); run !== undefined; run = heap.pop()) {
      const row = run.key === last ? null : run.row()
      if (row !== null) yield row
      last = run.key
      if (run.next()) heap.push(run)
    }
  }

  /** Does not wait, because freeing a large file is slow. */
  close(): void {
    this.#file.close().catch(() => {})
  }
}

class RunReader {
  key = ''
  /** The end of the run in the file. A later run has a later end. */
  readonly end: number
  readonly #file: number
  /** The file position of the first unread byte. */
  #position: number
  #buffer = Buffer.allocUnsafeSlow(READ_BYTES)
  #bufferedBytes = 0
  /** The buffer offset of the current row. */
  #rowStart = 0
  #rowSize = 0

  constructor(file: number, start: number, end: number) {
    this.#file = file
    this.#position = start
    this.end = end
  }

  /** Goes to the next row. Returns false if there is none. */
  next(): boolean {
    this.#rowStart += this.#rowSize
    if (this.#rowStart === this.#bufferedBytes && this.#position === this.end) return false
    this.#ensureBuffered(ROW_HEADER_BYTES)
    const keyLength = this.#buffer.readUInt16BE(this.#rowStart)
    this.#rowSize = ROW_HEADER_BYTES + keyLength + Math.max(0, this.#buffer.readInt32BE(this.#rowStart + 2))
    this.#ensureBuffered(this.#rowSize)
    this.key = this.#buffer.toString(
      'latin1',
      this.#rowStart + ROW_HEADER_BYTES,
      this.#rowStart + ROW_HEADER_BYTES + keyLength,
    )
    return true
  }

  /** Returns null if the key is deleted. */
  row(): readonly [key: Buffer, value: Buffer] | null {
    const buffer = this.#buffer
    if (buffer.readInt32BE(this.#rowStart + 2) === -1) return null
    const split = this.#rowStart + ROW_HEADER_BYTES + this.key.length
    return [
      buffer.subarray(this.#rowStart + ROW_HEADER_BYTES, split),
      buffer.subarray(split, this.#rowStart + this.#rowSize),
    ]
  }

  /** Buffers at least `size` bytes of the current row. */
  #ensureBuffered(size: number): void {
    if (this.#rowStart + size <= this.#bufferedBytes) return
    const buffer = size > this.#buffer.length ? Buffer.allocUnsafeSlow(size) : this.#buffer
    this.#bufferedBytes = this.#buffer.copy(buffer, 0, this.#rowStart, this.#bufferedBytes)
    this.#buffer = buffer
    this.#rowStart = 0
    while (this.#bufferedBytes < size) {
      const bytesToRead = Math.min(buffer.length - this.#bufferedBytes, this.end - this.#position)
      const count = readSync(this.#file, buffer, this.#bufferedBytes, bytesToRead, this.#position)
      if (count === 0) throw new Error('cannot read the spilled state: a temporary state file is truncated')
      this.#bufferedBytes += count
      this.#position += count
    }
  }
}
