/**
 * Moves a log to another log directory while it is used (KIP-113). The new copy grows in a directory of its own,
 * `...-future`. When only a few bytes are missing, the writer pauses: the rest is copied, the new directory gets its
 * final name, and the log continues there. `move-markers.ts` explains how this step survives a crash.
 */
import { DiskError, type DiskFile, parentOf, readWhole } from '@ottla/base'
import type { LogWriter } from '../append/log-writer.ts'
import { isNoSpace } from '../directory/no-space.ts'
import type { LogCore } from '../log-core.ts'
import {
  CLEANED_SUFFIX,
  DELETED_SUFFIX,
  INDEX_SUFFIX,
  LOG_SUFFIX,
  segmentFileName,
  TIME_INDEX_SUFFIX,
  TXN_INDEX_SUFFIX,
} from '../segment/format.ts'
import type { Segment } from '../segment/segment.ts'
import { writeFlushed } from '../segment/segment-files.ts'
import { BACKGROUND_FLUSH_BYTES, type OpenLogOptions } from '../types.ts'

/** Once at most this many bytes remain, the writer pauses while they are copied. */
const SWITCHOVER_BYTES = 4 * 1024 * 1024
const SEGMENT_SUFFIXES = [LOG_SUFFIX, INDEX_SUFFIX, TIME_INDEX_SUFFIX, TXN_INDEX_SUFFIX]

export interface LogMoveOptions {
  /** The log's options after the move. `dir` is the destination. */
  readonly target: OpenLogOptions
  /** The directory of the copy until it is complete. */
  readonly futureDir: string
  /** Called after each chunk. The move waits for it, so it can limit the speed. */
  readonly copied: (bytes: number, isAborted: () => boolean) => Promise<void>
  /** Called under the lease when the copy is complete, before it gets its final name. */
  readonly beforeSwitch: () => Promise<void>
  /**
   * Called under the lease when the log uses the new directory. After a `failure`, it is unknown whether the copy has
   * its final name, so neither copy may accept records before a restart.
   */
  readonly onSwitched: (failure: Error | null) => Promise<void>
}

export class LogMove {
  readonly #log: LogCore
  readonly #writer: LogWriter
  readonly #options: LogMoveOptions
  readonly #copiedSizes = new Map<Segment, number>()
  /** Names of copied files that will not change any more. */
  readonly #completedFiles = new Set<string>()
  /** The generation of the lease in which the copied bytes were read. */
  #generation: number
  #isCancelled = false
  #finishing: Promise<void> | null = null

  constructor(log: LogCore, writer: LogWriter, options: LogMoveOptions) {
    this.#log = log
    this.#writer = writer
    this.#options = options
    this.#generation = log.lease.generation
  }

  /** The size of the copy so far. */
  get copiedBytes(): number {
    let sum = 0
    for (const size of this.#copiedSizes.values()) sum += size
    return sum
  }

  /** The copy has all records below this offset. */
  get copiedOffset(): number {
    const { segments, offsets } = this.#log
    const behind = segments.all.find((segment) => (this.#copiedSizes.get(segment) ?? 0) < segment.size)
    return behind?.baseOffset ?? offsets.endOffset
  }

  /** The last step, which may complete the move despite `cancel`. null until it begins. Never rejects. */
  get finishing(): Promise<void> | null {
    return this.#finishing
  }

  cancel(): void {
    this.#isCancelled = true
  }

  /** Resolves to false if the move was cancelled or the log was closed. Throws DiskError. */
  async run(): Promise<boolean> {
    const log = this.#log
    await log.disk.makeDir(this.#options.futureDir)
    while (this.#isActive && log.segments.sizeInBytes - this.copiedBytes > SWITCHOVER_BYTES) {
      await this.#copySegments(true)
    }
    await this.#copySegments(true)
    return await new Promise((resolve, reject) => {
      // If the copy fails, the log still works. So the writer must not see the error. Otherwise it would take the old
      // directory offline.
      void this.#writer.withLease('move', () => (this.#finishing = this.#finish().then(resolve, reject)))
    })
  }

  async #finish(): Promise<boolean> {
    if (!this.#isActive) return false
    await this.#log.journaled?.detach()
    await this.#copySegments(false)
    // A cancellation ends the copy early, so it may lack records.
    if (!this.#isActive) return false
    await this.#copyOtherFiles()
    await this.#switch()
    return true
  }

  get #isActive(): boolean {
    return !this.#isCancelled && this.#log.state === 'online'
  }

  async #copySegments(isThrottled: boolean): Promise<void> {
    const log = this.#log
    const removed = [...this.#copiedSizes.keys()].filter((segment) => !log.segments.has(segment))
    for (const segment of removed) this.#forget(segment)
    for (const segment of log.segments.all) {
      if (!this.#isActive) return
      try {
        await this.#copySegment(segment, isThrottled)
      } catch (error) {
        const isMissing = error instanceof DiskError && error.code === 'ENOENT'
        // Retention, a compaction or a truncation may have removed the file meanwhile.
        if (log.segments.has(segment) && !(log.lease.holder === 'truncation' && isMissing)) throw error
      }
    }
  }

  #forget(segment: Segment): void {
    this.#copiedSizes.delete(segment)
    for (const suffix of SEGMENT_SUFFIXES) this.#completedFiles.delete(segmentFileName(segment.baseOffset, suffix))
  }

  async #copySegment(segment: Segment, isThrottled: boolean): Promise<void> {
    const { disk, dir } = this.#log
    this.#restartIfTruncated()
    if (this.#completedFiles.has(segmentFileName(segment.baseOffset, LOG_SUFFIX))) return
    const path = segment.path(dir, LOG_SUFFIX)
    // The active segment may have no file yet.
    if ((await disk.stat(path)) === null) return
    const isNew = !this.#copiedSizes.has(segment)
    const source = await disk.open(path, 'read')
    try {
      const target = await disk.open(segment.path(this.#options.futureDir, LOG_SUFFIX), isNew ? 'replace' : 'write')
      try {
        if (!(await this.#copyBytes(segment, source, target, isThrottled))) return
        await target.sync()
      } finally {
        await target.close()
      }
    } finally {
      await source.close()
    }
    if (!segment.finished || this.#copiedSizes.get(segment) !== segment.size) return
    for (const suffix of SEGMENT_SUFFIXES) {
      if (suffix !== LOG_SUFFIX) await this.#copyFile(segmentFileName(segment.baseOffset, suffix))
    }
    if (this.#restartIfTruncated()) return
    for (const suffix of SEGMENT_SUFFIXES) this.#completedFiles.add(segmentFileName(segment.baseOffset, suffix))
  }

  /** Returns false if the log was truncated meanwhile. Then the copy may contain removed records. */
  async #copyBytes(segment: Segment, source: DiskFile, target: DiskFile, isThrottled: boolean): Promise<boolean> {
    const buffer = Buffer.allocUnsafe(BACKGROUND_FLUSH_BYTES)
    for (let at = this.#copiedSizes.get(segment) ?? 0; ;) {
      const bytesToRead = Math.min(BACKGROUND_FLUSH_BYTES, segment.fileSize - at)
      const read = bytesToRead <= 0 ? 0 : await source.read(buffer.subarray(0, bytesToRead), at)
      if (read > 0) await target.write([buffer.subarray(0, read)], at)
      if (isThrottled && read === BACKGROUND_FLUSH_BYTES) await target.sync()
      if (this.#restartIfTruncated()) return false
      at += read
      this.#copiedSizes.set(segment, at)
      if (read === 0 || (isThrottled && !this.#isActive)) return true
      if (isThrottled) await this.#options.copied(read, () => !this.#isActive)
    }
  }

  #restartIfTruncated(): boolean {
    if (this.#generation === this.#log.lease.generation) return false
    this.#generation = this.#log.lease.generation
    this.#copiedSizes.clear()
    this.#completedFiles.clear()
    return true
  }

  /** Copies a small file. Does nothing if it is missing. */
  async #copyFile(name: string): Promise<void> {
    const { disk, dir } = this.#log
    const content = await readWhole(disk, `${dir}/${name}`)
    if (content !== null) await writeFlushed(disk, `${this.#options.futureDir}/${name}`, content)
  }

  /** Copies the checkpoints, snapshots and indexes, and removes the files of segments that are gone. */
  async #copyOtherFiles(): Promise<void> {
    const { disk, dir, segments } = this.#log
    const { futureDir } = this.#options
    const names = new Set(
      (await disk.list(dir))
        .map(({ name }) => name)
        .filter((name) => !name.endsWith(DELETED_SUFFIX) && !name.endsWith(CLEANED_SUFFIX)),
    )
    const copied = new Set(segments.all.map(({ baseOffset }) => segmentFileName(baseOffset, LOG_SUFFIX)))
    for (const name of names) {
      if (!copied.has(name) && !this.#completedFiles.has(name)) await this.#copyFile(name)
    }
    for (const { name } of await disk.list(futureDir)) {
      if (!names.has(name)) await disk.remove(`${futureDir}/${name}`)
    }
    await disk.syncDir(futureDir)
  }

  async #switch(): Promise<void> {
    const log = this.#log
    const { target, futureDir, beforeSwitch, onSwitched } = this.#options
    await beforeSwitch()
    const files = new Map<Segment, DiskFile>()
    let failure: Error | null = null
    try {
      await log.disk.rename(futureDir, target.dir)
      await log.disk.syncDir(parentOf(target.dir))
      for (const segment of log.segments.all.filter(({ file }) => file !== null)) {
        files.set(segment, await log.disk.open(segment.path(target.dir, LOG_SUFFIX), 'write'))
      }
    } catch (error) {
      // Only this error proves that the copy still has its temporary name.
      if (isNoSpace(error) && error.operation === 'rename') throw error
      failure = error as Error
    }
    log.relocate(target)
    const closed = log.segments.all.flatMap((segment) => {
      const oldFile = segment.file
      segment.file = files.get(segment) ?? null
      // Reads in progress on the old files are retried.
      const forgotten = log.reader.forget(segment)
      return oldFile === null ? [forgotten] : [oldFile.close(), forgotten]
    })
    // From here on, an error of the old directory must not stop the move.
    await Promise.allSettled(closed)
    await onSwitched(failure)
  }
}
