import { type Disk, type DiskFile, parentOf } from '@ottla/base'
import { segmentFileName } from '../segment/format.ts'
import { encodeCommit, WAL_SUFFIX, type WalEntry } from './format.ts'
import type { JournaledSegment } from './journaled-segment.ts'

const PREALLOCATION_BYTES = 256 * 1024
/** For larger commits, writing the zeros costs more than it saves. */
const MAX_PREALLOCATING_COMMIT_BYTES = 64 * 1024
/** A file takes at most this share of the free space, so that the WAL is not what fills a disk. */
const MAX_FREE_SPACE_SHARE = 1 / 64

/** One file of the write-ahead log. Calls must not overlap. All methods throw DiskError. */
export class WalFile {
  /** The segments that have entries here. The file is needed until all of them are flushed. */
  readonly segments: Set<JournaledSegment> = new Set()
  readonly #file: DiskFile
  readonly #baseLsn: number
  readonly #maxBytes: number
  #size = 0
  #allocatedSize = 0
  #buffer: Buffer = Buffer.alloc(0)

  private constructor(file: DiskFile, baseLsn: number, maxBytes: number) {
    this.#file = file
    this.#baseLsn = baseLsn
    this.#maxBytes = maxBytes
  }

  /** Resolves when the name of the new file is durable. */
  static async create(disk: Disk, dir: string, baseLsn: number, maxBytes: number): Promise<WalFile> {
    const { freeBytes } = await disk.space(dir)
    const file = await disk.open(`${dir}/${segmentFileName(baseLsn, WAL_SUFFIX)}`, 'replace')
    try {
      await disk.syncDir(dir)
    } catch (error) {
      await file.close()
      throw error
    }
    return new WalFile(file, baseLsn, Math.min(maxBytes, freeBytes * MAX_FREE_SPACE_SHARE))
  }

  /** Creates the file that follows this one, and passes the encoding buffer on to it. */
  async createNext(disk: Disk, maxBytes: number): Promise<WalFile> {
    const next = await WalFile.create(disk, parentOf(this.path), this.endLsn, maxBytes)
    // A file that rolls before it is full had little load, so its buffer may be larger than needed.
    if (this.isFull) next.#buffer = this.#buffer
    return next
  }

  get path(): string {
    return this.#file.path
  }
  /** The bytes of all entries, without preallocated space. */
  get size(): number {
    return this.#size
  }
  get endLsn(): number {
    return this.#baseLsn + this.#size
  }
  get isFull(): boolean {
    return this.#size > this.#maxBytes
  }

  /**
   * The number of bytes that `append` writes for a commit of this size. A small commit that extends the file is padded
   * with zeros. The following commits then overwrite allocated blocks, and their flushes need no file system metadata.
   */
  paddedSize(commitBytes: number): number {
    const extendsFile = this.#size + commitBytes > this.#allocatedSize
    if (!extendsFile || commitBytes > MAX_PREALLOCATING_COMMIT_BYTES) return commitBytes
    return commitBytes + Math.min(this.#size, PREALLOCATION_BYTES)
  }

  /** Writes one commit, whose encoded size is `commitBytes`. After a failure, call `rollBack`. */
  async append(entries: readonly WalEntry[], commitBytes: number): Promise<void> {
    const length = this.paddedSize(commitBytes)
    if (this.#buffer.length < length) this.#buffer = Buffer.allocUnsafeSlow(2 * length)
    encodeCommit(entries, this.#baseLsn, this.#size, this.#buffer)
    if (length > commitBytes) this.#buffer.fill(0, commitBytes, length)
    await this.#file.write([this.#buffer.subarray(0, length)], this.#size)
    this.#allocatedSize = Math.max(this.#allocatedSize, this.#size + length)
    this.#size += commitBytes
  }

  /** Durably removes what a failed append wrote. Other batches may take the same positions in their segments. */
  async rollBack(): Promise<void> {
    this.#allocatedSize = this.#size
    await this.#file.truncate(this.#size)
    await this.#file.sync()
  }

  sync(): Promise<void> {
    return this.#file.sync()
  }

  close(): Promise<void> {
    this.#buffer = Buffer.alloc(0)
    return this.#file.close()
  }
}
