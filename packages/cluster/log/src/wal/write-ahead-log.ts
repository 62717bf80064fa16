/**
 * Group commit for all partitions of one log directory, like the journal of Apache BookKeeper. One write and one flush
 * make the small batches of any number of partitions durable. The batches stay in each log's tail until `WriteBack`
 * copies them to their segment, and `Checkpointer` deletes a WAL file once those segments are flushed.
 *
 * The WAL is only a faster path. Whenever it reaches a limit or finds no disk space, partitions write and flush their
 * own segments, which also slows producers down to the speed of the disk.
 */
import { type Histogram, Pump, parentOf, type Timer } from '@ottla/base'
import type { TailBudget } from '../append/tail-budget.ts'
import type { DiskSpaceGuard } from '../directory/disk-space-guard.ts'
import { isNoSpace } from '../directory/no-space.ts'
import type { SegmentInventory } from '../directory/segment-inventory.ts'
import type { LogWorld } from '../types.ts'
import { FLUSH_TIME_METRIC } from '../types.ts'
import { Checkpointer } from './checkpointer.ts'
import { ENTRY_OVERHEAD_BYTES, WAL_DIR, WAL_VERSION_FILE } from './format.ts'
import type { JournaledSegment, PendingEntry } from './journaled-segment.ts'
import type { WalLimits } from './limits.ts'
import { MarkerIndex } from './marker-index.ts'
import { WalFile } from './wal-file.ts'
import { WriteBack } from './write-back.ts'

const MAINTENANCE_INTERVAL_MS = 1000
/** More than the files of one WAL can span, so that a new WAL begins after all files of the previous one. */
const LSN_SPACING = 2 ** 30

export interface WriteAheadLogOptions {
  readonly world: LogWorld
  /** The path of the log directory. `recoverWal` must have removed any previous WAL. */
  readonly logDir: string
  readonly inventory: Pick<SegmentInventory, 'walStartLsn'>
  readonly limits: WalLimits
  readonly spaceGuard: DiskSpaceGuard
  readonly tailBudget: TailBudget
  /** Called for a disk error that must take the directory offline. */
  readonly onFailure: (error: Error) => void
}

export class WriteAheadLog {
  readonly markerIndex: MarkerIndex
  readonly #options: WriteAheadLogOptions
  readonly #dir: string
  readonly #writeBack: WriteBack
  readonly #checkpointer: Checkpointer
  readonly #flushTimes: Histogram
  readonly #pump = new Pump(() => this.#step())
  readonly #startCommit = (): void => this.#pump.pump()
  /** Segments that may have a marker. */
  readonly #registered = new Set<JournaledSegment>()
  readonly #queue: JournaledSegment[] = []
  /** null until the first segment registers. */
  #file: WalFile | null = null
  #creating: Promise<void> | null = null
  #committing: Promise<void> = Promise.resolve()
  #maintenance: Timer | null = null
  #fileAgeMs = 0
  #isRollDue = false
  /** True from a lack of disk space until the next maintenance. */
  #isSuspended = false
  #isStopped = false

  constructor(options: WriteAheadLogOptions) {
    this.#options = options
    this.#dir = `${options.logDir}/${WAL_DIR}`
    this.markerIndex = new MarkerIndex(options.world.disk, this.#dir)
    this.#writeBack = new WriteBack(options.limits, options.tailBudget)
    this.#checkpointer = new Checkpointer(options.world, options.onFailure, ({ endLsn }) => {
      options.inventory.walStartLsn = endLsn
    })
    this.#flushTimes = options.world.metrics.histogram(FLUSH_TIME_METRIC)
  }

  /** The bytes that a recovery would replay now. */
  get sizeInBytes(): number {
    return this.#checkpointer.files.reduce((sum, { size }) => sum + size, this.#file?.size ?? 0)
  }

  /** The bytes that are in the WAL and in memory, but not yet in a segment file. */
  get deferredBytes(): number {
    return this.#writeBack.deferredBytes
  }

  /** True if this many pending bytes of one partition are worth a flush of their own. */
  isLarge(pendingBytes: number): boolean {
    return pendingBytes >= this.#options.limits.directWriteBytes
  }

  /** False if a partition with this many pending bytes must write them to its segment itself. */
  accepts(pendingBytes: number): boolean {
    const { limits } = this.#options
    return (
      !this.#isStopped &&
      !this.#isSuspended &&
      !this.isLarge(pendingBytes) &&
      this.#writeBack.deferredBytes < limits.deferredBytes &&
      this.#checkpointer.files.length < limits.rolledFiles
    )
  }

  /** Resolves when the WAL exists durably. A marker must not exist without it. Throws DiskError. */
  async register(segment: JournaledSegment): Promise<void> {
    this.#creating ??= this.#create().catch((error: Error) => {
      this.#creating = null
      throw error
    })
    await this.#creating
    this.#registered.add(segment)
  }

  unregister(segment: JournaledSegment): void {
    this.#registered.delete(segment)
  }

  /** Adds the segment to the next group commit, which starts at the end of this event loop turn at the earliest. */
  enqueue(segment: JournaledSegment): void {
    if (this.#queue.push(segment) === 1) this.#options.world.clock.defer(this.#startCommit)
  }

  /** Resolves when the commit in progress has succeeded or failed. */
  whenCommitEnds(): Promise<void> {
    return this.#committing
  }

  /** Releases the memory and the disk space that were reserved for `bytes` deferred bytes of the segment. */
  release(segment: JournaledSegment, bytes: number): void {
    this.#writeBack.remove(segment, bytes)
    this.#options.spaceGuard.written(bytes)
  }

  /** Ends commits and checkpoints, and leaves all files in place. Idempotent. Never rejects. */
  async stop(): Promise<void> {
    this.#isStopped = true
    this.#maintenance?.cancel()
    await this.#checkpointer.stop()
    await this.#creating?.catch(() => {})
    await this.#pump.whenIdle()
    await this.#file?.close().catch(this.#options.onFailure)
  }

  /** Deletes the stopped WAL. Returns false, and keeps it, if a segment still has its marker. Throws DiskError. */
  async delete(): Promise<boolean> {
    if (this.#registered.size > 0) return false
    const { disk } = this.#options.world
    if ((await disk.stat(this.#dir)) === null) return true
    await disk.removeDir(this.#dir)
    await disk.syncDir(parentOf(this.#dir))
    return true
  }

  async #create(): Promise<void> {
    const { world, limits, inventory } = this.#options
    // An earlier attempt may have left a file with another LSN.
    await world.disk.removeDir(this.#dir)
    await this.#createDir()
    // The first LSN is random because it seeds the checksums of headers.
    const baseLsn = inventory.walStartLsn + LSN_SPACING + world.random.bytes(4).readUInt32BE()
    this.#file = await WalFile.create(world.disk, this.#dir, baseLsn, limits.fileBytes)
    inventory.walStartLsn = baseLsn
  }

  async #createDir(): Promise<void> {
    const { world, logDir } = this.#options
    await world.disk.makeDir(this.#dir)
    await world.disk.syncDir(logDir)
    await (await world.disk.open(`${this.#dir}/${WAL_VERSION_FILE}`, 'replace')).close()
  }

  /** If another program has deleted the file, its entries are still in memory, and a checkpoint saves them. */
  async #rollIfUnlinked(file: WalFile): Promise<void> {
    const { disk, logger } = this.#options.world
    if ((await disk.stat(file.path)) !== null || file !== this.#file || this.#isStopped) return
    const remedy = `never delete ${WAL_DIR}: it contains acknowledged records`
    logger.log('error', 'the write-ahead log was deleted and is being replaced', { file: file.path, remedy })
    this.#isRollDue = true
    this.#pump.pump()
  }

  async #step(): Promise<boolean> {
    if (this.#isRollDue && !this.#isSuspended && !this.#isStopped) await this.#roll()
    if (this.#queue.length === 0) return false
    const entries = this.#takeEntries()
    if (entries.length > 0) await (this.#committing = this.#commit(entries))
    // Appends that waited for this commit, such as the markers of a transaction, should not miss the next one.
    if (this.#queue.length > 0) await new Promise<void>((resolve) => this.#options.world.clock.defer(resolve))
    return true
  }

  #takeEntries(): PendingEntry[] {
    const entries: PendingEntry[] = []
    let bytes = 0
    let taken = 0
    while (taken < this.#queue.length && bytes < this.#options.limits.commitBytes) {
      const entry = this.#queue[taken++]!.takeEntry()
      if (entry === null) continue
      entries.push(entry)
      bytes += entry.length
    }
    this.#queue.splice(0, taken)
    return entries
  }

  async #commit(entries: readonly PendingEntry[]): Promise<void> {
    const file = this.#file!
    const { clock } = this.#options.world
    try {
      if (!(await this.#append(file, entries))) return
      const startMs = clock.monotonic()
      await file.sync()
      this.#flushTimes.record(clock.monotonic() - startMs)
      for (const entry of entries) entry.source.onCommitted(entry)
      this.#isRollDue ||= file.isFull
      this.#writeBack.runIfDue()
      this.#scheduleMaintenance()
    } catch (error) {
      // This includes ENOSPC from a flush: the kernel may have dropped entries that followers have already fetched.
      this.#fail(error as Error)
    } finally {
      for (const { source } of entries) {
        if (source.isCommitting) source.onCommitFailed()
      }
    }
  }

  /** Returns false, with the file unchanged, if the disk has no space. */
  async #append(file: WalFile, entries: readonly PendingEntry[]): Promise<boolean> {
    const { spaceGuard } = this.#options
    const payloadBytes = entries.reduce((sum, { length }) => sum + length, 0)
    const commitBytes = payloadBytes + entries.length * ENTRY_OVERHEAD_BYTES
    const walBytes = file.paddedSize(commitBytes)
    let isReserved = false
    try {
      // The space in the segments is reserved now, so that no other partition can take it after the acknowledgement.
      const reserving = spaceGuard.take(walBytes + payloadBytes)
      if (reserving !== null) await reserving
      isReserved = true
      await file.append(entries, commitBytes)
    } catch (error) {
      if (!isNoSpace(error)) throw error
      if (isReserved) {
        spaceGuard.written(walBytes + payloadBytes)
        await file.rollBack()
      }
      this.#suspend()
      return false
    }
    spaceGuard.written(walBytes)
    for (const entry of entries) {
      file.segments.add(entry.source)
      entry.source.onWritten(entry)
      this.#writeBack.add(entry.source, entry.length)
    }
    return true
  }

  /** If this fails, the next file may exist and fix the length of the current one, so no commit may precede a retry. */
  async #roll(): Promise<void> {
    const { world, limits } = this.#options
    const rolled = this.#file!
    try {
      if ((await world.disk.stat(this.#dir)) === null) await this.#createDir()
      this.#file = await rolled.createNext(world.disk, limits.fileBytes)
    } catch (error) {
      return isNoSpace(error) ? this.#suspend() : this.#fail(error as Error)
    }
    this.#isRollDue = false
    this.#fileAgeMs = 0
    await rolled.close().catch((error: Error) => this.#fail(error))
    this.#checkpointer.add(rolled)
    this.#scheduleMaintenance()
  }

  /** The roll leads to a checkpoint, which returns the space of the WAL to the partitions. */
  #suspend(): void {
    this.#isSuspended = true
    this.#isRollDue = this.#file!.size > 0
    this.#scheduleMaintenance()
  }

  #fail(error: Error): void {
    this.#isStopped = true
    this.#options.onFailure(error)
  }

  #scheduleMaintenance(): void {
    if (this.#maintenance !== null || this.#isStopped) return
    const { endLsn } = this.#file!
    this.#maintenance = this.#options.world.clock.schedule(MAINTENANCE_INTERVAL_MS, () => this.#maintain(endLsn))
  }

  #maintain(previousEndLsn: number): void {
    const file = this.#file!
    this.#maintenance = null
    this.#isSuspended = false
    if (file.size > 0) this.#fileAgeMs += MAINTENANCE_INTERVAL_MS
    this.#isRollDue ||= this.#fileAgeMs >= this.#options.limits.checkpointIntervalMs
    if (this.#isRollDue) this.#pump.pump()
    else if (file.size > 0) this.#rollIfUnlinked(file).catch((error: Error) => this.#fail(error))
    if (file.endLsn === previousEndLsn) this.#writeBack.drain()
    this.#checkpointer.run()
    if (this.sizeInBytes > 0) this.#scheduleMaintenance()
  }
}
