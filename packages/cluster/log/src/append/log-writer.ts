/**
 * Makes the appended batches of a log durable, by one of two paths. With durability `fsync`, small appends join a group
 * commit of the directory's write-ahead log. Everything else is written directly to the segment, and flushed if the
 * durability policy requires it.
 *
 * The writer runs one operation on the log's files at a time. Direct writes and `exclusively` also pause the log's
 * group commits, while `inBackground` does not, so a checkpoint delays no acknowledgement. The one exception is that
 * large batches are written during the flush of their predecessors, which keeps the disk busy.
 */
import { type DiskError, type Histogram, Pump, parentOf, Semaphore } from '@ottla/base'
import { DiskSpaceGuard } from '../directory/disk-space-guard.ts'
import { isNoSpace } from '../directory/no-space.ts'
import { type LogCore, UNSET } from '../log-core.ts'
import type { LogTruncator } from '../retention/log-truncator.ts'
import type { Segment } from '../segment/segment.ts'
import { finishSegmentFiles } from '../segment/segment-files.ts'
import { DEFAULT_CONCURRENT_FLUSHES, FLUSH_TIME_METRIC } from '../types.ts'
import { JournaledSegment, type SegmentWriter } from '../wal/journaled-segment.ts'

/** Pause between flushes with durability `interval`, if neither `flush.ms` nor `flush.messages` is set. */
const DEFAULT_FLUSH_INTERVAL_MS = 1000
const SPACE_CHECK_INTERVAL_MS = 1000

type Job = () => Promise<void>

export class LogWriter implements SegmentWriter {
  readonly #log: LogCore
  readonly #truncator: LogTruncator
  readonly #flushPermits: Semaphore
  readonly #flushTimes: Histogram
  readonly #pump: Pump
  readonly #runScheduledWrite: () => void
  #isWriteScheduled = false
  readonly #jobs: Job[] = []
  readonly #backgroundJobs: Job[] = []
  /** True during a direct write or an exclusive job. */
  #isJournalingPaused = false
  #holdsPermit = false
  /** Writes large batches during a flush. null at all other times. */
  #pipeline: Pump | null = null
  #flushWaiters: { offset: number; resolve: () => void; reject: (error: Error) => void }[] = []
  /** The number of bytes that did not fit when the disk became full. */
  #bytesNeeded = 0

  constructor(log: LogCore, truncator: LogTruncator) {
    this.#log = log
    this.#truncator = truncator
    this.#flushPermits = log.options.shared?.flushPermits ?? new Semaphore(DEFAULT_CONCURRENT_FLUSHES)
    this.#flushTimes = log.world.metrics.histogram(FLUSH_TIME_METRIC)
    this.#pump = new Pump(() => this.#step())
    this.#runScheduledWrite = () => {
      this.#isWriteScheduled = false
      this.#pipeline?.pump()
      this.#pump.pump()
    }
  }

  /** Schedules a write. All appends in the same turn of the event loop are written together. */
  schedule(): void {
    if (this.#isWriteScheduled || this.#joinGroupCommit()) return
    this.#isWriteScheduled = true
    this.#log.world.clock.defer(this.#runScheduledWrite)
  }

  mayJournal(): boolean {
    const { journaled, active, epochs } = this.#log
    const isPrepared = journaled?.segment === active && journaled.isMarked && !epochs.dirty
    return isPrepared && !this.#isJournalingPaused && this.#prefersWal(active)
  }

  onDurable(offset: number): void {
    this.#advanceRecoveryPoint(offset)
    this.#log.notify()
  }

  /** Resolves when all records appended so far are flushed with fdatasync. Rejects with DiskError. */
  flush(): Promise<void> {
    const log = this.#log
    const offset = log.endOffset
    if (log.recoveryPoint >= offset) return Promise.resolve()
    if (log.state !== 'online') return Promise.reject(log.problem ?? new Error(`${log.partitionLabel} is ${log.state}`))
    return new Promise((resolve, reject) => {
      this.#flushWaiters.push({ offset, resolve, reject })
      log.flushTo = offset
      this.schedule()
    })
  }

  /** Runs `work` while no write is running. */
  exclusively(work: Job): Promise<void> {
    return this.#enqueue(this.#jobs, work)
  }

  inBackground(work: Job): Promise<void> {
    return this.#enqueue(this.#backgroundJobs, async () => {
      const { readable, partitionLabel, state } = this.#log
      if (!readable) throw new Error(`${partitionLabel} is ${state}`)
      await work()
    })
  }

  #enqueue(jobs: Job[], work: Job): Promise<void> {
    return new Promise((resolve, reject) => {
      jobs.push(async () => {
        try {
          await work()
          resolve()
        } catch (error) {
          reject(error as Error)
          throw error
        }
      })
      this.#pump.pump()
    })
  }

  async whenIdle(): Promise<void> {
    await this.#whenCommitEnds()
    await this.#pump.whenIdle()
  }

  /** The directory is offline, so the log stops writing. */
  fail(error: Error): void {
    const log = this.#log
    if (log.state === 'failed' || log.state === 'closed' || log.state === 'corrupt') return
    log.state = 'failed'
    log.problem = error
    log.stopTimers()
    this.rejectFlushes(error)
    log.notify()
  }

  rejectFlushes(error: Error): void {
    for (const waiter of this.#flushWaiters.splice(0)) waiter.reject(error)
  }

  /** Handles a disk error. A full disk may get space again. Any other error takes the directory offline. */
  async onError(error: Error): Promise<void> {
    const log = this.#log
    if (log.state !== 'online') return
    if (isNoSpace(error)) {
      await this.#becomeFull(error)
      return
    }
    this.failDirectory(error)
  }

  /** Takes the log's directory offline, whatever the kind of error. */
  failDirectory(error: Error): void {
    const log = this.#log
    log.world.logger.log('error', 'log failed', { log: log.partitionLabel, dir: log.dir, problem: error.message })
    this.fail(error)
    log.options.onFailure?.(error)
  }

  async #step(): Promise<boolean> {
    try {
      // Alternate between writes and other work, so that neither waits for ever.
      const backgroundJob = this.#backgroundJobs.shift()
      if (backgroundJob !== undefined) await backgroundJob()
      if (this.#joinGroupCommit()) return this.#backgroundJobs.length > 0
      this.#isJournalingPaused = true
      if (this.#log.journaled?.isCommitting === true) await this.#whenCommitEnds()
      const wrote = this.#log.state === 'online' && (await this.#write().finally(() => this.#releasePermit()))
      const job = this.#jobs.shift()
      if (job !== undefined) await job()
      return wrote || job !== undefined || this.#backgroundJobs.length > 0
    } catch (error) {
      await this.onError(error as Error)
      return this.#jobs.length + this.#backgroundJobs.length > 0
    } finally {
      this.#isJournalingPaused = false
    }
  }

  /** Returns false if the pending batches need a direct write, or files must be prepared first. */
  #joinGroupCommit(): boolean {
    if (!this.mayJournal()) return false
    const { journaled, active } = this.#log
    if (active.size > active.writtenSize) journaled!.wal.enqueue(journaled!)
    return true
  }

  #prefersWal(segment: Segment): boolean {
    const { state, durability, recoveryPoint, writtenOffset, journaled, options } = this.#log
    if (state !== 'online' || durability !== 'fsync' || segment.sealed || this.#jobs.length > 0) return false
    // A group commit cannot vouch for earlier bytes that were written under another durability policy.
    if (recoveryPoint < writtenOffset && journaled?.isCommitting !== true) return false
    return options.wal?.accepts(segment.size - segment.writtenSize) === true
  }

  async #whenCommitEnds(): Promise<void> {
    const { journaled } = this.#log
    if (journaled?.isCommitting === true) await journaled.wal.whenCommitEnds()
  }

  /**
   * Prepares the oldest unfinished segment for group commits, or writes its new records directly and flushes them if
   * the policy requires it. Returns false if there was nothing to do.
   */
  async #write(): Promise<boolean> {
    const log = this.#log
    const segment = this.#oldestUnfinished()
    if (log.journaled !== null && log.journaled.segment !== segment) await log.journaled.detach()
    if (segment.file === null || segment.pendingSnapshot !== null) await log.createFiles(segment)
    const usesWal = segment.size > segment.writtenSize && this.#prefersWal(segment)
    if (usesWal) {
      log.journaled ??= new JournaledSegment(log, this, log.options.wal!)
      if (!log.journaled.isMarked) await log.journaled.attach()
    }
    // Acquiring the flush permit before the write lets the flush also cover batches that arrive during the wait.
    if (!usesWal && log.durability === 'fsync' && segment.size > segment.writtenSize) await this.#acquirePermit()
    // An epoch reaches the disk before its batches, so recovery can verify their epoch field, which the CRC does not
    // cover.
    while (log.epochs.dirty) await log.writeEpochs()
    // An exclusive job relies on the records before it being written.
    if (usesWal && this.#jobs.length === 0) return true
    return await this.#writeAndFlush(segment)
  }

  async #writeAndFlush(segment: Segment): Promise<boolean> {
    const log = this.#log
    const { sealed, nextOffset } = segment
    const isLarge = this.#hasLargeWrite(segment)
    const before = log.flushedOffset
    const wrote = segment.size > segment.writtenSize
    if (wrote) await this.#writeDirectly(segment)
    if (isLarge && !sealed && log.durability === 'fsync') {
      await this.#flushPipelined(segment)
      return true
    }
    const flushed = await this.#flushIfDue(segment, nextOffset, sealed)
    if (log.flushedOffset > before) log.notify()
    if (sealed && segment.writtenSize === segment.size) {
      await this.#finishSegment(segment)
      return true
    }
    return wrote || flushed
  }

  /** Writes the new records to the segment file, together with the deferred bytes before them. */
  async #writeDirectly(segment: Segment): Promise<void> {
    const log = this.#log
    const { spaceGuard } = log.options
    const { size, writtenSize, fileSize, deferredBytes, nextOffset } = segment
    // The write-ahead log has already reserved the space for the deferred bytes.
    const reserving = spaceGuard?.take(size - writtenSize)
    if (reserving != null) await reserving
    try {
      await segment.file!.write(log.tail.range(segment, fileSize, size), fileSize)
    } finally {
      spaceGuard?.written(size - writtenSize)
    }
    segment.writtenSize = size
    if (deferredBytes > 0) log.journaled!.onWrittenBack(deferredBytes)
    // Call the listeners first: after this, the memory of these records may be freed.
    log.advanceWrittenOffset(nextOffset)
    log.tail.markWritten(segment, fileSize, size)
  }

  #hasLargeWrite(segment: Segment): boolean {
    return this.#log.options.wal?.isLarge(segment.size - segment.writtenSize) === true
  }

  /**
   * Flushes the segment, and writes the large batches that arrive meanwhile. Everything written is flushed before this
   * returns or reports a full disk, so the rest of the writer never sees the overlap.
   */
  async #flushPipelined(segment: Segment): Promise<void> {
    const log = this.#log
    let writeError: Error | undefined
    const pipeline = new Pump(async () => {
      if (writeError !== undefined || !this.#mayPipeline(segment)) return false
      await this.#writeDirectly(segment).catch(async (error: Error) => {
        writeError = error
        if (!isNoSpace(error)) await this.onError(error)
      })
      return true
    })
    while (log.state === 'online' && log.recoveryPoint < log.writtenOffset) {
      if (!this.#holdsPermit) await this.#acquirePermit()
      const { writtenOffset } = log
      const flushing = this.sync(segment)
      this.#pipeline = pipeline
      pipeline.pump()
      try {
        await flushing
        if (log.state === 'online') this.onDurable(writtenOffset)
      } finally {
        this.#pipeline = null
        await pipeline.whenIdle()
      }
    }
    if (writeError !== undefined) throw writeError
  }

  #mayPipeline(segment: Segment): boolean {
    const { state, durability, epochs } = this.#log
    if (this.#pipeline === null || state !== 'online' || durability !== 'fsync') return false
    const hasOtherWork = epochs.dirty || this.#jobs.length > 0 || this.#backgroundJobs.length > 0
    return !hasOtherWork && this.#hasLargeWrite(segment)
  }

  /** Segments are finished in order, so the unfinished ones are at the end. */
  #oldestUnfinished(): Segment {
    const { segments } = this.#log
    let at = segments.length - 1
    while (at > 0 && !segments[at - 1]!.finished) at--
    return segments[at]!
  }

  async #flushIfDue(segment: Segment, offset: number, sealed: boolean): Promise<boolean> {
    const log = this.#log
    const unflushed = offset - log.recoveryPoint
    if (unflushed <= 0) return false
    const due =
      sealed ||
      log.durability === 'fsync' ||
      log.flushTo > log.recoveryPoint ||
      (log.durability === 'interval' && unflushed >= log.config.flushMessages)
    if (!due) {
      this.#flushLater()
      return false
    }
    await this.sync(segment)
    this.#advanceRecoveryPoint(offset)
    return true
  }

  #advanceRecoveryPoint(offset: number): void {
    this.#log.recoveryPoint = offset
    const waiting = this.#flushWaiters
    if (waiting.length === 0) return
    this.#flushWaiters = waiting.filter((waiter) => waiter.offset > offset)
    for (const waiter of waiting) if (waiter.offset <= offset) waiter.resolve()
  }

  async sync(segment: Segment): Promise<void> {
    const { journaled, world } = this.#log
    const { clock } = world
    if (!this.#holdsPermit) await this.#acquirePermit()
    const startMs = clock.monotonic()
    const { fileSize } = segment
    try {
      await segment.file!.sync()
      journaled?.onSynced(fileSize)
    } catch (error) {
      // Even after ENOSPC, the kernel may have dropped the bytes, and a later flush would succeed without them.
      this.failDirectory(error as Error)
      throw error
    } finally {
      this.#releasePermit()
      this.#flushTimes.record(clock.monotonic() - startMs)
    }
  }

  async #acquirePermit(): Promise<void> {
    await this.#flushPermits.acquire()
    this.#holdsPermit = true
  }

  #releasePermit(): void {
    if (this.#holdsPermit) this.#flushPermits.release()
    this.#holdsPermit = false
  }

  #flushLater(): void {
    const log = this.#log
    if (log.durability !== 'interval' || log.flushTimer !== null) return
    const { flushMs, flushMessages } = log.config
    // If only flush.messages is set, there is no flush by time.
    if (flushMs >= UNSET && flushMessages < UNSET) return
    const delayMs = flushMs < UNSET ? flushMs : DEFAULT_FLUSH_INTERVAL_MS
    log.flushTimer = log.world.clock.schedule(delayMs, () => {
      log.flushTimer = null
      log.flushTo = log.endOffset
      this.#pump.pump()
    })
  }

  /**
   * Writes the indexes of a sealed segment whose records are flushed. The next segment gets its files only afterwards.
   */
  async #finishSegment(segment: Segment): Promise<void> {
    const { disk, dir, reader, journaled } = this.#log
    await journaled?.detach()
    await finishSegmentFiles(disk, dir, segment)
    await disk.syncDir(dir)
    segment.finished = true
    // Readers may be using the file, so it stays open for them.
    if (segment.file !== null) reader.adopt(segment, segment.file)
    segment.file = null
    segment.offsetIndex = null
    segment.timeIndex = null
  }

  /**
   * Drops the unwritten records, which no reader has seen. Reads still work. Appends are refused until there is space.
   */
  async #becomeFull(error: DiskError): Promise<void> {
    const log = this.#log
    log.state = 'full'
    await this.#whenCommitEnds()
    this.#bytesNeeded = log.unwrittenBytes
    const remedy = 'make room on the disk, delete records or topics, or lower retention.ms or retention.bytes'
    log.world.logger.log('error', 'the disk is full, appends are refused', {
      log: log.partitionLabel,
      dir: log.dir,
      remedy,
    })
    try {
      await this.#truncator.truncateTo(log.writtenOffset)
    } catch (truncateError) {
      // The end of the file may now contain anything.
      this.failDirectory(truncateError as Error)
      return
    }
    this.rejectFlushes(error)
    log.notify()
    log.options.onConditionChanged?.()
    this.pollForSpace()
  }

  /** Polls the disk, and brings the log back online once there is space. */
  pollForSpace(): void {
    const log = this.#log
    log.spaceTimer = log.world.clock.schedule(SPACE_CHECK_INTERVAL_MS, () => {
      log.spaceTimer = null
      this.#resumeIfSpaceAvailable().catch((error: Error) => this.failDirectory(error))
    })
  }

  async #resumeIfSpaceAvailable(): Promise<void> {
    const log = this.#log
    // The directory of the log may not exist, if there was no space to create it.
    const spaceGuard = log.options.spaceGuard ?? new DiskSpaceGuard(log.disk, parentOf(log.dir))
    const hasSpace = await spaceGuard.hasSpaceToResume(this.#bytesNeeded)
    if (log.state !== 'full') return
    if (!hasSpace || !(await this.#tryCreateFiles())) {
      if (log.state === 'full') this.pollForSpace()
      return
    }
    log.state = 'online'
    log.world.logger.log('info', 'the disk has space again, appends are accepted', { log: log.partitionLabel })
    log.notify()
    log.options.onConditionChanged?.()
    this.#pump.pump()
  }

  /** Returns false if there is still no space, or if the log was closed in the meantime. */
  async #tryCreateFiles(): Promise<boolean> {
    const log = this.#log
    if (log.createDeferredFiles === null) return true
    try {
      await this.exclusively(async () => {
        if (log.state !== 'full') return
        const { segments } = await log.createDeferredFiles!()
        log.segments = segments
        log.active = segments.at(-1)!
        log.createDeferredFiles = null
      })
    } catch (error) {
      if (!isNoSpace(error)) throw error
    }
    return log.createDeferredFiles === null && log.state === 'full'
  }
}
