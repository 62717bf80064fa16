/**
 * Partitions leave a little free space on their disk. On a completely full disk the node could not start, and nobody
 * could delete topics or change configs, because all of that writes metadata.
 */
import { type Disk, DiskError } from '@ottla/base'

/** A log on a full disk resumes once this many bytes are free, or `RESUME_FRACTION` of a small disk. */
const RESUME_FREE_BYTES: number = 64 * 1024 * 1024
const RESUME_FRACTION = 0.02
/**
 * A small btrfs volume keeps data and metadata in the same blocks, and fails renames and flushes while it still reports
 * 4 MB as free. The reserve must exceed that, unless the disk is too tiny to spare it.
 */
const MIN_RESERVED_BYTES: number = 8 * 1024 * 1024
const TINY_DISK_BYTES: number = 128 * 1024 * 1024
const NEARLY_FULL_FREE_BYTES: number = 1024 * 1024 * 1024
const NEARLY_FULL_FRACTION = 0.05
/** Enough to compact a segment of the default size, while producers continue. */
const LOW_FREE_BYTES: number = 4 * 1024 * 1024 * 1024
const LOW_FRACTION = 0.2
/** The maximum number of bytes to write before checking the disk again, because other programs also write there. */
const MAX_ALLOWANCE_BYTES: number = 256 * 1024 * 1024

export class DiskSpaceGuard {
  readonly #disk: Disk
  readonly #path: string
  /** Bytes that may be written before the next check of the disk. */
  #allowedBytes = 0
  /** Bytes that were reserved. The disk may not count them as used yet. */
  #pendingBytes = 0
  #refreshing: Promise<void> | null = null
  #usage = 0
  #isNearlyFull = false
  #isLow = false

  /** Watches the free space of the file system that contains `path`. */
  constructor(disk: Disk, path: string) {
    this.#disk = disk
    this.#path = path
  }

  /** The used fraction of the disk at the last check. 0 if unknown. */
  get usage(): number {
    return this.#usage
  }

  /** True if less than 1 GiB and less than 5% were free at the last check. */
  get isNearlyFull(): boolean {
    return this.#isNearlyFull
  }

  /** True if less than 4 GiB and less than 20% were free at the last check. */
  get isLow(): boolean {
    return this.#isLow
  }

  /** True if writes can proceed without another check of the disk. */
  get hasAllowance(): boolean {
    return this.#allowedBytes > 0
  }

  /**
   * Reserves space for a write. Call `written` afterwards, also after a failure. Nearly always returns null: the space
   * is reserved. Otherwise it returns a promise, which rejects with ENOSPC if the write would use the last free space.
   */
  take(bytes: number): Promise<void> | null {
    if (bytes > this.#allowedBytes) return this.#refreshAndReserve(bytes)
    this.#allowedBytes -= bytes
    this.#pendingBytes += bytes
    return null
  }

  written(bytes: number): void {
    this.#pendingBytes -= bytes
  }

  /**
   * Rejects with ENOSPC unless a temporary file that will free space may grow from `size` by `bytes`. It leaves enough
   * for appends to continue. If the disk lacks that anyway, it may take half of the rest, even from the reserve.
   */
  async checkTemporary(size: number, bytes: number): Promise<void> {
    const { freeBytes, totalBytes } = await this.#measure()
    const available = freeBytes - this.#pendingBytes
    if (available - bytes < Math.min(resumeBytes(totalBytes), (available + size) / 2)) {
      throw new DiskError('write', this.#path, 'ENOSPC')
    }
    this.#limitAllowance(available - bytes - reservedBytes(totalBytes))
  }

  /** Call this periodically, because the allowance does not reflect what others write to the disk. Throws DiskError. */
  async recheck(): Promise<void> {
    this.#limitAllowance(await this.#spareBytes())
  }

  #limitAllowance(spareBytes: number): void {
    if (spareBytes < 2 * this.#allowedBytes && this.#refreshing === null) this.#allowedBytes = 0
  }

  /** True if a log that failed to write `neededBytes` may try again. */
  async hasSpaceToResume(neededBytes: number): Promise<boolean> {
    const { freeBytes, totalBytes } = await this.#disk.space(this.#path)
    return freeBytes >= resumeBytes(totalBytes) && freeBytes - reservedBytes(totalBytes) >= neededBytes
  }

  async #refreshAndReserve(bytes: number): Promise<void> {
    while (this.#refreshing !== null) await this.#refreshing
    if (bytes > this.#allowedBytes) {
      this.#refreshing = this.#refresh(bytes).finally(() => {
        this.#refreshing = null
      })
      await this.#refreshing
    }
    this.#allowedBytes -= bytes
    this.#pendingBytes += bytes
  }

  async #refresh(bytes: number): Promise<void> {
    const spareBytes = await this.#spareBytes()
    if (spareBytes < bytes) throw new DiskError('write', this.#path, 'ENOSPC')
    this.#allowedBytes = Math.max(bytes, Math.min(spareBytes / 2, MAX_ALLOWANCE_BYTES))
  }

  async #spareBytes(): Promise<number> {
    const { freeBytes, totalBytes } = await this.#measure()
    return freeBytes - reservedBytes(totalBytes) - this.#pendingBytes
  }

  async #measure(): Promise<{ readonly freeBytes: number; readonly totalBytes: number }> {
    const { freeBytes, totalBytes } = await this.#disk.space(this.#path)
    this.#usage = totalBytes > 0 ? 1 - freeBytes / totalBytes : 0
    this.#isNearlyFull = freeBytes < Math.min(NEARLY_FULL_FREE_BYTES, totalBytes * NEARLY_FULL_FRACTION)
    this.#isLow = freeBytes < Math.min(LOW_FREE_BYTES, totalBytes * LOW_FRACTION)
    return { freeBytes, totalBytes }
  }
}

function resumeBytes(totalBytes: number): number {
  const minBytes = totalBytes < TINY_DISK_BYTES ? 0 : 2 * MIN_RESERVED_BYTES
  return Math.max(minBytes, Math.min(RESUME_FREE_BYTES, totalBytes * RESUME_FRACTION))
}

/** Less than the resume threshold. Otherwise a resumed log would be full again immediately. */
function reservedBytes(totalBytes: number): number {
  return resumeBytes(totalBytes) / 2
}
