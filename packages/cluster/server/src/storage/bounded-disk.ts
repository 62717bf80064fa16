/**
 * A disk on which any number of files can be open, although the system limits the number of file descriptors. Unused
 * files are closed, and opened again when they are needed. Without this, a broker with more partitions than descriptors
 * could not start.
 *
 * - A file keeps its descriptor while an operation runs on it.
 * - A file is flushed before its descriptor is closed, because the kernel may not report write errors after that.
 * - A file is opened again by its path. So close a file before you rename or remove it. Otherwise its next operation
 *   may fail with ENOENT.
 */

import type { Logger } from '@ottla/base'
import {
  type Clock,
  type Disk,
  type DiskEntry,
  DiskError,
  type DiskFile,
  type DiskLock,
  type DiskStat,
  type OpenMode,
  sleep,
} from '@ottla/base'

export interface BoundedDiskOptions {
  readonly disk: Disk
  readonly clock: Clock
  readonly logger: Logger
  /**
   * The maximum number of descriptors for files and directories, at least 1. The rest of the process's limit is for
   * connections.
   */
  readonly maxOpenFiles: number
}

/** The retry backoff when the process is out of file descriptors. */
const RETRY_BACKOFF_MS = 100
/** The minimum time in ms between two log lines about missing descriptors. */
const WARNING_INTERVAL_MS = 60_000

export class BoundedDisk implements Disk {
  readonly isAlwaysCaseSensitive: boolean
  /** The limit of the whole process. */
  readonly maxOpenFiles: number
  readonly #options: BoundedDiskOptions
  readonly #disk: Disk
  /**
   * All idle files with a descriptor. `#evictionCandidate` moves recently used files to the end, and removes busy ones
   * until they are idle again, so that thousands of waiting operations do not each scan thousands of busy files.
   */
  readonly #evictable = new Set<BoundedFile>()
  /** The number of used descriptors, including those of directories. */
  #descriptorsInUse = 0
  #waiters: (() => void)[] = []
  #warnedAt = Number.NEGATIVE_INFINITY

  constructor(options: BoundedDiskOptions) {
    this.#options = options
    this.#disk = options.disk
    this.maxOpenFiles = options.disk.maxOpenFiles ?? Infinity
    this.isAlwaysCaseSensitive = options.disk.isAlwaysCaseSensitive ?? false
  }

  /** The number of used descriptors. */
  get openFiles(): number {
    return this.#descriptorsInUse
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const handle = await this.openHandle(path, mode)
    const file = new BoundedFile(this, path, mode === 'read' ? 'read' : 'write', handle)
    this.#evictable.add(file)
    // The new file is not used yet, so it can be closed if other operations wait for a descriptor.
    this.wake()
    return file
  }

  /** Opens a file on the underlying disk once a descriptor is available. `release` returns the descriptor. */
  async openHandle(path: string, mode: OpenMode): Promise<DiskFile> {
    await this.#acquire()
    try {
      return await this.#retryOnExhaustion(() => this.#disk.open(path, mode))
    } catch (error) {
      this.release()
      throw error
    }
  }

  onIdle(file: BoundedFile): void {
    this.#evictable.add(file)
  }

  onClosing(file: BoundedFile): void {
    this.#evictable.delete(file)
  }

  release(): void {
    this.#descriptorsInUse--
    this.wake()
  }

  /** Call this when a file may have become idle, or a descriptor free. */
  wake(): void {
    if (this.#waiters.length > 0) this.#waiters.shift()!()
  }

  async list(path: string): Promise<DiskEntry[]> {
    return await this.#withDescriptor(() => this.#disk.list(path))
  }

  async stat(path: string): Promise<DiskStat | null> {
    return await this.#disk.stat(path)
  }

  async makeDir(path: string): Promise<void> {
    await this.#disk.makeDir(path)
  }

  async rename(from: string, to: string): Promise<void> {
    await this.#disk.rename(from, to)
  }

  async remove(path: string): Promise<void> {
    await this.#disk.remove(path)
  }

  async removeDir(path: string): Promise<void> {
    await this.#withDescriptor(() => this.#disk.removeDir(path))
  }

  async syncDir(path: string): Promise<void> {
    await this.#withDescriptor(() => this.#disk.syncDir(path))
  }

  async space(path: string): Promise<{ totalBytes: number; freeBytes: number }> {
    return await this.#disk.space(path)
  }

  async pageCacheId(path: string): Promise<string | null> {
    return (await this.#disk.pageCacheId?.(path)) ?? null
  }

  async lock(path: string): Promise<DiskLock> {
    return await this.#retryOnExhaustion(() => this.#disk.lock(path))
  }

  async #withDescriptor<T>(work: () => Promise<T>): Promise<T> {
    await this.#acquire()
    try {
      return await this.#retryOnExhaustion(work)
    } finally {
      this.release()
    }
  }

  async #acquire(): Promise<void> {
    while (this.#descriptorsInUse >= Math.max(1, this.#options.maxOpenFiles)) {
      const file = this.#evictionCandidate()
      if (file === null) await new Promise<void>((resolve) => this.#waiters.push(resolve))
      else await file.evict()
    }
    this.#descriptorsInUse++
    // Wake the next waiting operation too: one event can free more than one descriptor.
    this.wake()
  }

  /** A file without a running operation, if possible one that was not used recently. null if all files are busy. */
  #evictionCandidate(): BoundedFile | null {
    for (const file of this.#evictable) {
      if (file.isBusy) {
        this.#evictable.delete(file)
        continue
      }
      if (!file.wasUsed) return file
      // The file gets a second chance: the loop sees it again at the end of the set.
      file.wasUsed = false
      this.#evictable.delete(file)
      this.#evictable.add(file)
    }
    return null
  }

  /** Repeats `work` until the process has a descriptor for it. Connections may have used up the descriptors. */
  async #retryOnExhaustion<T>(work: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await work()
      } catch (error) {
        if (!(error instanceof DiskError) || (error.code !== 'EMFILE' && error.code !== 'ENFILE')) throw error
        this.#warnExhausted(error)
      }
      const file = this.#evictionCandidate()
      if (file === null) await sleep(this.#options.clock, RETRY_BACKOFF_MS)
      else await file.evict()
    }
  }

  #warnExhausted({ code, path }: DiskError): void {
    const { clock, logger } = this.#options
    if (clock.monotonic() - this.#warnedAt < WARNING_INTERVAL_MS) return
    this.#warnedAt = clock.monotonic()
    const remedy = 'raise the open file limit with `ulimit -n`, or with LimitNOFILE in its systemd unit'
    logger.log('warn', 'out of file descriptors: file operations are delayed until some are released', {
      code,
      path,
      remedy,
    })
  }
}

/** A file that may lose its descriptor whenever no operation runs on it. */
class BoundedFile implements DiskFile {
  readonly path: string
  readonly openedSize: number
  /** True if the file was used since `BoundedDisk` last looked for a file to close. */
  wasUsed = true
  readonly #disk: BoundedDisk
  readonly #mode: 'read' | 'write'
  /** null while the file has no descriptor. */
  #handle: DiskFile | null
  #opening: Promise<DiskFile> | null = null
  #evicting: Promise<void> | null = null
  #activeOperations = 0
  #changeCount = 0
  #flushedChangeCount = 0
  /** The error of a flush that failed while no caller waited. The next caller gets it. */
  #failure: Error | null = null
  #closing: Promise<void> | null = null
  readonly #onOperationSettled = (): void => {
    this.#activeOperations--
    if (this.#activeOperations > 0) return
    if (this.#handle !== null && this.#closing === null) this.#disk.onIdle(this)
    this.#disk.wake()
  }

  constructor(disk: BoundedDisk, path: string, mode: 'read' | 'write', handle: DiskFile) {
    this.#disk = disk
    this.path = path
    this.#mode = mode
    this.#handle = handle
    this.openedSize = handle.openedSize
  }

  get isBusy(): boolean {
    return this.#activeOperations > 0
  }

  write(chunks: readonly Uint8Array[], position: number): Promise<void> {
    this.#changeCount++
    return this.#run((file) => file.write(chunks, position))
  }

  read(target: Uint8Array, position: number): Promise<number> {
    return this.#run((file) => file.read(target, position))
  }

  truncate(size: number): Promise<void> {
    this.#changeCount++
    return this.#run((file) => file.truncate(size))
  }

  sync(): Promise<void> {
    const changes = this.#changeCount
    return this.#run(async (file) => {
      await file.sync()
      this.#flushedChangeCount = changes
    })
  }

  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  /** Releases the descriptor until the next operation. */
  async evict(): Promise<void> {
    const handle = this.#handle!
    this.#handle = null
    this.#disk.onClosing(this)
    this.#evicting = this.#flushAndClose(handle)
    await this.#evicting
    this.#evicting = null
  }

  async #flushAndClose(handle: DiskFile): Promise<void> {
    try {
      if (this.#changeCount > this.#flushedChangeCount) await handle.sync()
      this.#flushedChangeCount = this.#changeCount
    } catch (error) {
      this.#failure = error as Error
    }
    await handle.close().catch(noop)
    this.#disk.release()
  }

  async #close(): Promise<void> {
    await this.#evicting
    await this.#opening?.catch(noop)
    if (this.#handle === null) {
      await this.#evicting
      return
    }
    this.#disk.onClosing(this)
    try {
      await this.#handle.close()
    } finally {
      this.#disk.release()
    }
  }

  #run<T>(work: (file: DiskFile) => Promise<T>): Promise<T> {
    this.#activeOperations++
    this.wasUsed = true
    const handle = this.#handle
    const result = handle === null ? this.#reopen().then(work) : work(handle)
    result.then(this.#onOperationSettled, this.#onOperationSettled)
    return result
  }

  #reopen(): Promise<DiskFile> {
    this.#opening ??= this.#openAgain().finally(() => {
      this.#opening = null
    })
    return this.#opening
  }

  async #openAgain(): Promise<DiskFile> {
    if (this.#closing !== null) throw new DiskError('open', this.path, 'EBADF')
    await this.#evicting
    if (this.#failure !== null) throw this.#failure
    const handle = await this.#disk.openHandle(this.path, this.#mode)
    this.#handle = handle
    return handle
  }
}

const noop = (): void => {}
