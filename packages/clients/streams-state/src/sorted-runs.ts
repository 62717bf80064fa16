import { randomUUID } from 'node:crypto'
import { readSync } from 'node:fs'
import { type FileHandle, open, unlink } from 'node:fs/promises'
import { encodeChanges, mergeRuns, RunCursor, rowEnd } from './encoded-changes.ts'
import type { Value } from './stored-rows.ts'

/** Each run has a buffer of about this size while the runs are merged. */
const BLOCK_BYTES = 128 * 1024

/**
 * An external merge sort: `add` writes a sorted run to a file, and `merged` merges the runs. The file is unlinked, so
 * it is freed even after a crash.
 */
export class SortedRuns {
  readonly #file: FileHandle
  /** For each run, the file position of its start and of the end of each block. */
  readonly #runs: number[][] = []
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
    return this.#runs.at(-1)?.at(-1) ?? 0
  }

  /**
   * A value null deletes its key from the earlier runs. Resolves before the run is written, so the caller can collect
   * the next one meanwhile.
   */
  async add(changes: Iterable<readonly [id: string, value: Value | null]>): Promise<void> {
    await this.written()
    const run = encodeChanges(changes, (size) => {
      if (size > this.#buffer.length) this.#buffer = Buffer.allocUnsafeSlow(Math.ceil(size * 1.1))
      return this.#buffer.subarray(0, size)
    })
    const bounds = [this.fileBytes]
    for (let at = 0; at < run.length;) {
      for (const end = Math.min(at + BLOCK_BYTES, run.length); at < end;) at = rowEnd(run, at)
      bounds.push(this.fileBytes + at)
    }
    this.#runs.push(bounds)
    this.#writing = this.#append(run)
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

  /** Returns the newest change of each key, in LMDB's order. The bytes of a row are valid until the next row. */
  merged(): Generator<RunCursor, undefined> {
    return mergeRuns(this.#runs.map((bounds) => new RunCursor(this.#blocks(bounds))))
  }

  *#blocks(bounds: readonly number[]): Generator<Buffer, undefined> {
    let buffer = Buffer.alloc(0)
    for (let index = 1; index < bounds.length; index++) {
      const start = bounds[index - 1]!
      const size = bounds[index]! - start
      if (size > buffer.length) buffer = Buffer.allocUnsafeSlow(Math.ceil(size * 1.1))
      for (let at = 0; at < size;) {
        const count = readSync(this.#file.fd, buffer, at, size - at, start + at)
        if (count === 0) throw new Error('cannot read the spilled state: a temporary state file is truncated')
        at += count
      }
      yield buffer.subarray(0, size)
    }
  }

  /** Does not wait, because freeing a large file is slow. */
  close(): void {
    this.#file.close().catch(() => {})
  }
}
