/** One directory of `log.dirs`, with its lock, identity, checkpoints and clean shutdown marker. */
import { type Disk, type DiskLock, readWhole, replaceWhole, type Uuid } from '@ottla/base'
import type { CheckpointEntry, LogWorld } from '../types.ts'
import { checkWalVersion, WAL_DIR } from '../wal/format.ts'
import { formatOffsetCheckpoint, parseOffsetCheckpoint } from './checkpoint-file.ts'
import { LossLedger } from './loss-ledger.ts'
import {
  CLEAN_SHUTDOWN_FILE,
  type CleanShutdownMarker,
  FLUSH_MARKER_FILE,
  type FlushMarker,
  META_PROPERTIES_FILE,
  type MetaProperties,
  readMarker,
  readMetaProperties,
  writeMarker,
} from './meta-properties.ts'
import { SegmentInventory } from './segment-inventory.ts'

export type CheckpointName =
  | 'recovery-point-offset-checkpoint'
  | 'replication-offset-checkpoint'
  | 'log-start-offset-checkpoint'
  | 'cleaner-offset-checkpoint'

export interface LogDirOptions {
  readonly path: string
  readonly world: LogWorld
}

export class LogDir {
  readonly path: string
  readonly meta: MetaProperties
  /** The marker of the last clean shutdown. null after a crash. */
  readonly cleanShutdown: CleanShutdownMarker | null
  readonly losses: LossLedger
  readonly inventory: SegmentInventory
  /** True if the scan at startup found no log, as in a directory that has just been formatted. */
  wasEmpty = false
  readonly #world: LogWorld
  readonly #lock: DiskLock
  #failure: Error | null = null
  #flushedEpoch = -1
  readonly #suspectPartitions = new Set<string>()
  #hasFlushMarker = false
  #reliesOnPageCache = false
  #listsLogs = false
  #listedLogs: ReadonlySet<string> = new Set()
  #lacksRecoveryPoints = false
  #isCaseInsensitive = false
  /** Running writes. A second write of the same file waits for the first. */
  readonly #writing = new Map<CheckpointName, Promise<void>>()
  /** The content of the writes that have not begun yet. */
  readonly #waiting = new Map<CheckpointName, () => readonly CheckpointEntry[]>()
  /** The known content of checkpoints that are rewritten only when it changes. */
  readonly #contents = new Map<CheckpointName, string>()

  private constructor(
    options: LogDirOptions,
    lock: DiskLock,
    meta: MetaProperties,
    cleanShutdown: CleanShutdownMarker | null,
  ) {
    this.path = options.path
    this.#world = options.world
    this.#lock = lock
    this.meta = meta
    this.inventory = new SegmentInventory(options.world.disk, options.path)
    this.losses = new LossLedger(options.world, options.path)
    this.cleanShutdown = cleanShutdown
  }

  /**
   * Locks the directory, reads its identity, and removes the marker of the clean shutdown, so that the next startup
   * notices a crash. Throws DiskError ELOCKED if another process uses the directory, Error if it is not formatted,
   * and UnsupportedFormatError.
   */
  static async open(options: LogDirOptions): Promise<LogDir> {
    const { disk } = options.world
    const { path } = options
    const lock = await disk.lock(`${path}/.lock`)
    try {
      const meta = await readMetaProperties(disk, path)
      if (meta === null) throw new Error(`${path} has no meta.properties: it is not formatted`)
      const marker = await readMarker(disk, `${path}/${CLEAN_SHUTDOWN_FILE}`)
      const flushMarker = await readMarker(disk, `${path}/${FLUSH_MARKER_FILE}`)
      const isCaseInsensitive =
        disk.isAlwaysCaseSensitive !== true &&
        (await disk.stat(`${path}/${META_PROPERTIES_FILE.toUpperCase()}`)) !== null
      const dir = new LogDir(options, lock, meta, marker)
      await checkWalVersion(disk, path)
      await dir.losses.load()
      await dir.inventory.load()
      if (marker !== null) await removeCleanShutdown(disk, path)
      dir.#flushedEpoch = dir.hasCrashed ? await epochVouchedBy(flushMarker, disk, path) : marker!.brokerEpoch
      dir.#hasFlushMarker = flushMarker !== null
      dir.#reliesOnPageCache = flushMarker?.pageCacheId !== undefined
      dir.#listsLogs = flushMarker?.listsLogs === true && flushMarker.brokerEpoch === dir.#flushedEpoch
      dir.#isCaseInsensitive = isCaseInsensitive
      return dir
    } catch (error) {
      await lock.release()
      throw error
    }
  }

  /** A directory that could not be opened. It stays offline until the next startup, and its id is unknown. */
  static offline(options: LogDirOptions, meta: MetaProperties, failure: Error): LogDir {
    const dir = new LogDir(options, { release: () => Promise.resolve() }, { ...meta, directoryId: null }, null)
    dir.fail(failure)
    return dir
  }

  /** True unless the broker shut down cleanly after it last registered. */
  get hasCrashed(): boolean {
    return (this.cleanShutdown?.brokerEpoch ?? -1) < 0
  }
  /** True if the checkpoint that shows which logs had records was missing or damaged at startup. */
  get lacksRecoveryPoints(): boolean {
    return this.#lacksRecoveryPoints
  }
  /** The partitions, as `topic-partition`, that this checkpoint listed at startup. */
  get listedLogs(): ReadonlySet<string> {
    return this.#listedLogs
  }
  /** The broker epoch up to which no log other than the `listedLogs` has accepted a record, or -1. */
  get listedEpoch(): number {
    return this.online && this.#listsLogs && !this.#lacksRecoveryPoints ? this.#flushedEpoch : -1
  }
  get directoryId(): Uuid | null {
    return this.meta.directoryId
  }
  /** True if names that differ only in case denote the same file, as is the default on macOS and Windows. */
  get isCaseInsensitive(): boolean {
    return this.#isCaseInsensitive
  }
  get online(): boolean {
    return this.#failure === null
  }
  get failure(): Error | null {
    return this.#failure
  }
  /** The size and free space of its file system, in bytes. Throws DiskError. */
  async space(): Promise<{ readonly totalBytes: number; readonly freeBytes: number }> {
    return await this.#world.disk.space(this.path)
  }
  /** Takes the directory offline until the next startup. Returns true the first time. */
  fail(error: Error): boolean {
    if (this.#failure !== null) return false
    this.#failure = error
    // After a failed flush, the kernel may drop acknowledged records from the page cache. The removal need not reach
    // the disk, and a file system that refuses it has to be mounted again, which voids the marker too.
    if (this.#reliesOnPageCache) this.#world.disk.remove(`${this.path}/${FLUSH_MARKER_FILE}`).catch(() => {})
    return true
  }

  /** Offsets by `topic-partition`. Returns none for a damaged file. Then the logs are read instead. */
  async readCheckpoint(name: CheckpointName): Promise<Map<string, number>> {
    const bytes = await readWhole(this.#world.disk, `${this.path}/${name}`)
    const entries = bytes === null ? [] : parseOffsetCheckpoint(bytes.toString('utf8'))
    if (bytes !== null && entries?.length === 0) this.#contents.set(name, formatOffsetCheckpoint([]))
    if (entries === null) {
      this.#world.logger.log('warn', 'ignoring a corrupt checkpoint of validated topics', { dir: this.path, name })
    }
    const offsets = new Map((entries ?? []).map(({ topic, partition, offset }) => [`${topic}-${partition}`, offset]))
    if (name === 'recovery-point-offset-checkpoint') {
      this.#lacksRecoveryPoints = bytes === null || entries === null
      this.#listedLogs = new Set(offsets.keys())
    }
    return offsets
  }

  /**
   * Writes a checkpoint. `entries` is called when the write begins, so the file gets the newest offsets even after
   * waiting. All calls that wait for the same file share one write, with the entries of the last call.
   */
  async writeCheckpoint(name: CheckpointName, entries: () => readonly CheckpointEntry[]): Promise<void> {
    if (!this.#waiting.has(name)) this.#writing.set(name, this.#writeAfter(this.#writing.get(name), name))
    this.#waiting.set(name, entries)
    await this.#writing.get(name)
  }

  async #writeAfter(previousWrite: Promise<void> | undefined, name: CheckpointName): Promise<void> {
    await previousWrite?.catch(() => {})
    const entries = this.#waiting.get(name)!
    this.#waiting.delete(name)
    await this.#replace(name, entries())
  }

  async #replace(name: CheckpointName, entries: readonly CheckpointEntry[]): Promise<void> {
    const content = formatOffsetCheckpoint(entries)
    if (this.#contents.get(name) === content) return
    this.#contents.delete(name)
    await replaceWhole(this.#world.disk, `${this.path}/${name}`, Buffer.from(content))
    if (entries.length === 0 || name === 'recovery-point-offset-checkpoint') this.#contents.set(name, content)
  }

  async writeCleanShutdown(brokerEpoch: number): Promise<void> {
    await writeMarker(this.#world.disk, `${this.path}/${CLEAN_SHUTDOWN_FILE}`, { brokerEpoch })
  }

  /** The last broker epoch, if only `suspectPartitions` may have lost acknowledged records since. Otherwise -1. */
  get flushedEpoch(): number {
    return this.#flushedEpoch
  }

  /** Named `topic-partition`. */
  get suspectPartitions(): ReadonlySet<string> {
    return this.#suspectPartitions
  }

  /** Declares that records are flushed before they are acknowledged. See `FlushMarker`. Throws DiskError. */
  async writeFlushMarker(brokerEpoch: number): Promise<void> {
    this.#hasFlushMarker = true
    this.#reliesOnPageCache = false
    await writeMarker(this.#world.disk, `${this.path}/${FLUSH_MARKER_FILE}`, { brokerEpoch, listsLogs: true })
  }

  /** Declares that acknowledged records may be only in the page cache, if that can be identified. Throws DiskError. */
  async writePageCacheMarker(brokerEpoch: number): Promise<void> {
    const { disk } = this.#world
    const suspectCount = this.#suspectPartitions.size
    // A marker that promises a flush must go, even if no other can be written.
    await this.removeFlushMarker()
    const pageCacheId = (await disk.pageCacheId?.(this.path)) ?? null
    if (pageCacheId === null) return
    this.#reliesOnPageCache = true
    try {
      await writeMarker(disk, `${this.path}/${FLUSH_MARKER_FILE}`, { brokerEpoch, pageCacheId, listsLogs: true })
    } finally {
      this.#hasFlushMarker = true
    }
    // A failure or a suspicion in the meantime has found no marker to remove.
    if (!this.online || this.#suspectPartitions.size > suspectCount) await this.removeFlushMarker()
  }

  get hasFlushMarker(): boolean {
    return this.#hasFlushMarker
  }

  /** Call this and wait for it before anything that may lose acknowledged records unnoticed. Throws DiskError. */
  async distrust(): Promise<void> {
    this.#flushedEpoch = -1
    await this.removeFlushMarker()
  }

  /**
   * Like `distrust`, for some partitions. Their names are kept only in memory, so the marker is removed as well: after
   * another crash before the broker has registered, the whole directory is distrusted.
   */
  async distrustPartitions(names: readonly string[]): Promise<void> {
    for (const name of names) this.#suspectPartitions.add(name)
    await this.removeFlushMarker()
  }

  /** Takes effect at the next startup, and leaves `flushedEpoch` unchanged. Throws DiskError. */
  async removeFlushMarker(): Promise<void> {
    if (!this.#hasFlushMarker) return
    await this.#world.disk.remove(`${this.path}/${FLUSH_MARKER_FILE}`)
    await this.#world.disk.syncDir(this.path)
    this.#hasFlushMarker = false
  }

  async close(): Promise<void> {
    await this.#lock.release()
  }
}

/** The broker epoch whose acknowledged records have all survived the crash, or -1. */
async function epochVouchedBy(marker: FlushMarker | null, disk: Disk, logDir: string): Promise<number> {
  if (marker === null) return -1
  const { brokerEpoch, pageCacheId } = marker
  return pageCacheId === undefined || pageCacheId === (await disk.pageCacheId?.(logDir)) ? brokerEpoch : -1
}

/**
 * A clean shutdown deletes the WAL, so one beside the marker is stale. The marker moves into it, because a startup that
 * is interrupted before the recovery must not make it look like the WAL of a crash.
 */
async function removeCleanShutdown(disk: Disk, logDir: string): Promise<void> {
  const [marker, walDir] = [`${logDir}/${CLEAN_SHUTDOWN_FILE}`, `${logDir}/${WAL_DIR}`]
  if ((await disk.stat(walDir)) === null) {
    await disk.remove(marker)
  } else {
    await disk.rename(marker, `${walDir}/${CLEAN_SHUTDOWN_FILE}`)
    await disk.syncDir(walDir)
  }
  await disk.syncDir(logDir)
}
