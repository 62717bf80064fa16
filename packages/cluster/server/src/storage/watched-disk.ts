/** Detects a hung disk, whose calls neither return nor fail. */
import type { Clock, Disk, DiskEntry, DiskFile, DiskLock, DiskStat, OpenMode, Timer } from '@ottla/base'
import { LinkedList } from '@ottla/base'

const TICKS_PER_TIMEOUT = 20

export interface DiskCall {
  readonly operation: string
  readonly path: string
}

type FlushObserver = (path: string, flush: Promise<void>) => void

interface PendingCall extends DiskCall {
  readonly startTick: number
}

/** A call is overdue after `timeoutMs`, counted in timer ticks, so that a suspended process is not a false alarm. */
export class WatchedDisk implements Disk {
  readonly isAlwaysCaseSensitive: boolean
  readonly maxOpenFiles: number
  readonly timeoutMs: number
  readonly #disk: Disk
  readonly #clock: Clock
  /** The oldest call comes first. */
  readonly #pendingCalls = new LinkedList<PendingCall>()
  readonly #listeners = new Set<() => void>()
  #flushObserver: FlushObserver | null = null
  #tick = 0
  #timer: Timer | null = null
  #overdue: readonly DiskCall[] = []
  #closed = false

  constructor(disk: Disk, clock: Clock, timeoutMs: number) {
    this.#disk = disk
    this.isAlwaysCaseSensitive = disk.isAlwaysCaseSensitive ?? false
    this.#clock = clock
    this.timeoutMs = timeoutMs
    this.maxOpenFiles = disk.maxOpenFiles ?? Infinity
  }

  /** The calls that were overdue at the last tick, the oldest first. */
  get overdue(): readonly DiskCall[] {
    return this.#overdue
  }

  /** Calls `listener` at each tick with overdue calls, and at the first one without. */
  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** Sets the function that is called whenever the flush of a file begins. */
  observeFlushes(observer: FlushObserver): void {
    this.#flushObserver = observer
  }

  /** Stops monitoring. Calls still pass through. */
  close(): void {
    this.#closed = true
    this.#timer?.cancel()
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    const file = await this.#watch('open', path, this.#disk.open(path, mode))
    return {
      path: file.path,
      openedSize: file.openedSize,
      write: (chunks, position) => this.#watch('write', path, file.write(chunks, position)),
      read: (target, position) => this.#watch('read', path, file.read(target, position)),
      truncate: (size) => this.#watch('truncate', path, file.truncate(size)),
      sync: () => {
        const flush = file.sync()
        this.#flushObserver?.(path, flush)
        return this.#watch('sync', path, flush)
      },
      close: () => this.#watch('close', path, file.close()),
    }
  }

  list(path: string): Promise<DiskEntry[]> {
    return this.#watch('list', path, this.#disk.list(path))
  }

  stat(path: string): Promise<DiskStat | null> {
    return this.#watch('stat', path, this.#disk.stat(path))
  }

  makeDir(path: string): Promise<void> {
    return this.#watch('makeDir', path, this.#disk.makeDir(path))
  }

  rename(from: string, to: string): Promise<void> {
    return this.#watch('rename', from, this.#disk.rename(from, to))
  }

  remove(path: string): Promise<void> {
    return this.#watch('remove', path, this.#disk.remove(path))
  }

  /** Not watched: a healthy disk may need minutes for a large partition, and no request waits for it. */
  removeDir(path: string): Promise<void> {
    return this.#disk.removeDir(path)
  }

  syncDir(path: string): Promise<void> {
    return this.#watch('syncDir', path, this.#disk.syncDir(path))
  }

  pageCacheId(path: string): Promise<string | null> {
    return this.#watch('stat', path, this.#disk.pageCacheId?.(path) ?? Promise.resolve(null))
  }

  space(path: string): Promise<{ totalBytes: number; freeBytes: number }> {
    return this.#watch('space', path, this.#disk.space(path))
  }

  lock(path: string): Promise<DiskLock> {
    return this.#watch('lock', path, this.#disk.lock(path))
  }

  #watch<T>(operation: string, path: string, result: Promise<T>): Promise<T> {
    const call = this.#pendingCalls.push({ operation, path, startTick: this.#tick })
    const done = (): void => this.#pendingCalls.remove(call)
    result.then(done, done)
    this.#schedule()
    return result
  }

  #schedule(): void {
    if (this.#timer !== null || this.#closed) return
    this.#timer = this.#clock.schedule(this.timeoutMs / TICKS_PER_TIMEOUT, () => {
      this.#timer = null
      this.#tick++
      const before = this.#overdue
      this.#overdue = this.#pendingCalls.toArray().filter(({ startTick }) => this.#tick - startTick > TICKS_PER_TIMEOUT)
      if (this.#pendingCalls.size > 0) this.#schedule()
      if (before.length + this.#overdue.length > 0) {
        for (const listener of this.#listeners) listener()
      }
    })
  }
}
