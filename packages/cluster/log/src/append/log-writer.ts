/**
 * Makes the appended batches of a log durable, by one of two paths. With durability `fsync`, small appends join a group
 * commit of the directory's write-ahead log. Everything else is written directly to the segment, and flushed if the
 * durability policy requires it.
 *
 * The writer runs one operation on the log's files at a time, and its state says which:
 *
 *   background ◀──▶ idle ──▶ draining ──▶ direct ──▶ leased ──▶ idle
 *                                           ▲ ▼
 *                                        pipelined
 *
 * | state | what runs | group commits |
 * | --- | --- | --- |
 * | idle | nothing | may start |
 * | background | a write-back or checkpoint for the write-ahead log, which so delays no acknowledgement | may start |
 * | draining | nothing | the last one is ending |
 * | direct | files are prepared, written, flushed or finished | none |
 * | pipelined | a flush, and the writes of large batches that arrive meanwhile, which keeps the disk busy | none |
 * | leased | the holder of the `SegmentLease` | none |
 *
 * Work on finished segments holds the lease outside these states (`withBackgroundLease`), so writes continue.
 *
 * A round skips `leased` if nobody waits for the lease, and `direct` unless the log is online. An error ends the round.
 * If the disk is full, another round follows in which the writer takes the lease itself, to drop unwritten records.
 */
import { assert, awaitAll, type DiskError, drained, Mutex, Pump, parentOf } from '@ottla/base'
import { DiskSpaceGuard } from '../directory/disk-space-guard.ts'
import { isNoSpace } from '../directory/no-space.ts'
import type { LogCore } from '../log-core.ts'
import type { LogTruncator } from '../retention/log-truncator.ts'
import type { Segment } from '../segment/segment.ts'
import { finishSegmentFiles } from '../segment/segment-files.ts'
import type { LeaseHolder } from '../state/segment-lease.ts'
import { JournaledSegment, type SegmentWriter } from '../wal/journaled-segment.ts'
import { LogFlusher } from './log-flusher.ts'

const SPACE_CHECK_INTERVAL_MS = 1000

type WriterState = 'idle' | 'background' | 'draining' | 'direct' | 'pipelined' | 'leased'

const VALID_PREVIOUS_STATES: Record<WriterState, readonly WriterState[]> = {
  idle: ['idle', 'background', 'draining', 'direct', 'leased'],
  background: ['idle'],
  draining: ['idle'],
  direct: ['draining', 'pipelined'],
  pipelined: ['direct'],
  leased: ['draining', 'direct'],
}

type BackgroundHolder = Exclude<LeaseHolder, 'truncation' | 'move'>

type Job = () => Promise<void>

interface LeaseRequest {
  /** The end of the log at the time of the request. */
  readonly endOffset: number
  readonly job: Job
}

export class LogWriter implements SegmentWriter {
  readonly #log: LogCore
  readonly #truncator: LogTruncator
  readonly #flusher: LogFlusher
  readonly #pump = new Pump(() => this.#step())
  readonly #pipeline = new Pump(() => this.#writeDuringFlush())
  readonly #leaseRequests: LeaseRequest[] = []
  readonly #backgroundJobs: Job[] = []
  readonly #backgroundLeases = new Mutex()
  #state: WriterState = 'idle'
  #isWriteScheduled = false
  /** A write that failed in state `pipelined`. It is thrown once everything before it is flushed. */
  #pipelineError: Error | null = null

  constructor(log: LogCore, truncator: LogTruncator) {
    this.#log = log
    this.#truncator = truncator
    this.#flusher = new LogFlusher(log, () => this.#pump.pump())
    log.onChanged(() => {
      if (log.problem !== null) this.#flusher.rejectRequests(log.problem)
    })
  }

  readonly #runScheduledWrite = (): void => {
    this.#isWriteScheduled = false
    if (this.#state === 'pipelined') this.#pipeline.pump()
    this.#pump.pump()
  }

  /** Schedules a write. All appends in the same turn of the event loop are written together. */
  schedule(): void {
    if (this.#isWriteScheduled || this.#joinGroupCommit()) return
    this.#isWriteScheduled = true
    this.#log.world.clock.defer(this.#runScheduledWrite)
  }

  onConfigChanged(): void {
    const { state, offsets } = this.#log
    this.#flusher.cancelTimer()
    // Waking an idle log would write its deferred epoch file, and a broker-wide change wakes thousands at once.
    if (state === 'online' && offsets.recoveryPoint < offsets.endOffset) this.schedule()
  }

  mayJournal(): boolean {
    if (this.#state !== 'idle' && this.#state !== 'background') return false
    const { journaled, segments } = this.#log
    const { active } = segments
    return journaled?.segment === active && journaled.isMarked && !this.#mustWriteEpochs && this.#prefersWal(active)
  }

  onDurable(offset: number): void {
    this.#flusher.onFlushed(offset)
    this.#log.notify()
  }

  sync(segment: Segment): Promise<void> {
    return this.#flusher.sync(segment)
  }

  /** Resolves when all records appended so far are flushed with fdatasync. Rejects with DiskError. */
  flush(): Promise<void> {
    const { offsets, state, problem, partitionLabel } = this.#log
    if (offsets.recoveryPoint >= offsets.endOffset) return Promise.resolve()
    if (state !== 'online') return Promise.reject(problem ?? new Error(`the log of ${partitionLabel} is ${state}`))
    const flushed = this.#flusher.request(offsets.endOffset)
    this.schedule()
    return flushed
  }

  /**
   * Runs `work` under the log's `SegmentLease`, after writing the records appended so far if the log is online. An
   * error counts as a failed write: it makes the log full, or takes its directory offline.
   */
  withLease<T>(holder: LeaseHolder, work: () => Promise<T>): Promise<T> {
    const { endOffset } = this.#log.offsets
    return this.#submit(
      () => this.#holdLease(holder, work),
      (job) => this.#leaseRequests.push({ endOffset, job }),
    )
  }

  /**
   * Runs `work` under the lease while the writer continues. It must not touch an unfinished segment. An error other
   * than a full disk takes the directory offline.
   */
  withBackgroundLease<T>(holder: BackgroundHolder, work: () => Promise<T>): Promise<T> {
    const log = this.#log
    return this.#backgroundLeases.runExclusive(async () => {
      while (log.lease.holder !== null) await log.lease.whenReleased()
      // A series of background holders must not starve a truncation.
      if (this.#leaseRequests.length > 0) return await this.withLease(holder, work)
      try {
        return await log.lease.hold(holder, work)
      } catch (error) {
        log.onDiskError(error as Error)
        throw error
      } finally {
        if (log.state === 'online' && log.epochs.dirty) this.schedule()
      }
    })
  }

  /** An online log does this before it grants the lease. A full one writes nothing unasked, and uses the reserve. */
  finishSealedSegments(): Promise<void> {
    const log = this.#log
    const finish = async (): Promise<void> => {
      while (log.state === 'full') {
        const segment = log.segments.oldestUnfinished
        await log.createFiles(segment)
        if (!segment.sealed) return
        await log.journaled?.detach()
        await this.#flushIfDue(segment, segment.nextOffset, true)
        await this.#finishSegment(segment)
      }
    }
    return this.withLease('maintenance', () => finish().finally(() => this.#flusher.releasePermit()))
  }

  inBackground(work: Job): Promise<void> {
    const workIfReadable = async (): Promise<void> => {
      const { readable, partitionLabel, state } = this.#log
      if (!readable) throw new Error(`the log of ${partitionLabel} is ${state}`)
      await work()
    }
    return this.#submit(workIfReadable, (job) => this.#backgroundJobs.push(job))
  }

  /** Both the caller and the writer see an error of `work`. */
  #submit<T>(work: () => Promise<T>, enqueue: (job: Job) => void): Promise<T> {
    return new Promise((resolve, reject) => {
      enqueue(async () => {
        try {
          resolve(await work())
        } catch (error) {
          reject(error as Error)
          throw error
        }
      })
      this.#pump.pump()
    })
  }

  async whenIdle(): Promise<void> {
    await drained(this.#backgroundLeases)
    await this.#whenCommitEnds()
    await this.#pump.whenIdle()
  }

  rejectFlushes(error: Error): void {
    this.#flusher.rejectRequests(error)
  }

  #transitionTo(state: WriterState): void {
    assert(VALID_PREVIOUS_STATES[state].includes(this.#state), 'the writer makes a valid state transition')
    if (state === 'direct' || state === 'leased') {
      assert(this.#log.journaled?.isCommitting !== true, 'no group commit overlaps a direct write or the lease')
    }
    this.#state = state
  }

  /** One round. It gives each kind of work a turn, so that none of them starves. */
  async #step(): Promise<boolean> {
    const log = this.#log
    try {
      const backgroundJob = this.#backgroundJobs.shift()
      if (backgroundJob !== undefined) {
        this.#transitionTo('background')
        await backgroundJob()
        this.#transitionTo('idle')
      }
      if (this.#joinGroupCommit()) return this.#hasJobs
      this.#transitionTo('draining')
      if (log.journaled?.isCommitting === true) await this.#whenCommitEnds()
      const wrote = log.state === 'online' && (await this.#write().finally(() => this.#flusher.releasePermit()))
      const request = this.#leaseRequests[0]
      if (request === undefined) return wrote || this.#hasJobs
      if (log.lease.holder !== null) {
        // The next round first writes what the background holder has left, and what has arrived meanwhile.
        await log.lease.whenReleased()
        return true
      }
      // A round writes one segment, but the records before the request may span several.
      if (log.state === 'online' && log.offsets.writtenOffset < Math.min(request.endOffset, log.offsets.endOffset)) {
        return true
      }
      this.#leaseRequests.shift()
      await request.job()
      return true
    } catch (error) {
      this.#transitionTo('idle')
      if (log.state === 'online' && isNoSpace(error)) await this.#becomeFull(error)
      else log.onDiskError(error as Error)
      return this.#hasJobs
    } finally {
      this.#transitionTo('idle')
    }
  }

  get #hasJobs(): boolean {
    return this.#leaseRequests.length > 0 || this.#backgroundJobs.length > 0
  }

  /** A change of only the log start is left to the holder of the lease, and picked up afterwards if it remains. */
  get #mustWriteEpochs(): boolean {
    const { epochs, lease } = this.#log
    return lease.holder === null ? epochs.dirty : epochs.isEndDirty
  }

  async #holdLease<T>(holder: LeaseHolder, work: () => Promise<T>): Promise<T> {
    const { lease } = this.#log
    while (lease.holder !== null) await lease.whenReleased()
    this.#transitionTo('leased')
    try {
      return await lease.hold(holder, work)
    } finally {
      if (holder === 'truncation') {
        this.#flusher.onTruncated()
        // Only now may a listener append again.
        this.#log.notify()
      }
    }
  }

  /** Returns false if the pending batches need a direct write, or files must be prepared first. */
  #joinGroupCommit(): boolean {
    if (!this.mayJournal()) return false
    this.#log.journaled!.joinNextCommit()
    return true
  }

  #prefersWal(segment: Segment): boolean {
    const { state, durability, offsets, journaled, options } = this.#log
    if (state !== 'online' || durability !== 'fsync' || segment.sealed || this.#leaseRequests.length > 0) return false
    // A group commit cannot vouch for earlier bytes that were written under another durability policy.
    if (offsets.recoveryPoint < offsets.writtenOffset && journaled?.isCommitting !== true) return false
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
    this.#transitionTo('direct')
    const segment = log.segments.oldestUnfinished
    if (log.journaled !== null && log.journaled.segment !== segment) await log.journaled.detach()
    const hasRecords = segment.size > segment.writtenSize
    const needsFiles = segment.file === null || segment.pendingSnapshot !== null
    // Acquiring the flush permit before the write lets the flush also cover batches that arrive during the wait.
    // It also keeps the preparations of many logs, as after a failover, from occupying all I/O threads.
    if (needsFiles || this.#mustWriteEpochs || (hasRecords && log.durability === 'fsync')) {
      await this.#flusher.acquirePermit()
    }
    const usesWal = hasRecords && this.#prefersWal(segment)
    const preparations = needsFiles ? [log.createFiles(segment)] : []
    if (usesWal) {
      if (log.journaled === null) log.startJournaling(new JournaledSegment(log, this, log.options.wal!))
      if (!log.journaled!.isMarked) preparations.push(log.journaled!.attach())
    }
    await awaitAll(preparations)
    // An epoch reaches the disk before its batches, so recovery can verify their epoch field, which the CRC does not
    // cover.
    while (this.#mustWriteEpochs) await log.writeEpochs()
    if (usesWal && this.#leaseRequests.length === 0) return true
    return await this.#writeAndFlush(segment)
  }

  async #writeAndFlush(segment: Segment): Promise<boolean> {
    const log = this.#log
    const { sealed, nextOffset } = segment
    const isLarge = this.#hasLargeWrite(segment)
    const before = log.storedOffset
    const wrote = segment.size > segment.writtenSize
    if (wrote) await this.#writeDirectly(segment)
    if (isLarge && !sealed && log.durability === 'fsync') {
      await this.#flushPipelined(segment)
      return true
    }
    const flushed = await this.#flushIfDue(segment, nextOffset, sealed)
    if (log.storedOffset > before) log.notify()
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
    try {
      while (log.state === 'online' && log.offsets.recoveryPoint < log.offsets.writtenOffset) {
        await this.#flusher.acquirePermit()
        const { writtenOffset } = log.offsets
        const flushing = this.#flusher.sync(segment)
        this.#transitionTo('pipelined')
        this.#pipeline.pump()
        try {
          await flushing
          if (log.state === 'online') this.onDurable(writtenOffset)
        } finally {
          this.#transitionTo('direct')
          await this.#pipeline.whenIdle()
        }
      }
      if (this.#pipelineError !== null) throw this.#pipelineError
    } finally {
      this.#pipelineError = null
    }
  }

  async #writeDuringFlush(): Promise<boolean> {
    const { state, durability, segments } = this.#log
    if (this.#state !== 'pipelined' || this.#pipelineError !== null) return false
    if (state !== 'online' || durability !== 'fsync' || this.#mustWriteEpochs || this.#hasJobs) return false
    const segment = segments.oldestUnfinished
    if (!this.#hasLargeWrite(segment)) return false
    try {
      await this.#writeDirectly(segment)
    } catch (error) {
      this.#pipelineError = error as Error
      this.#log.onDiskError(error as Error)
    }
    return true
  }

  async #flushIfDue(segment: Segment, offset: number, sealed: boolean): Promise<boolean> {
    if (offset <= this.#log.offsets.recoveryPoint) return false
    if (!sealed && !this.#flusher.isDue(offset)) {
      this.#flusher.startTimer()
      return false
    }
    await this.#flusher.sync(segment)
    this.#flusher.onFlushed(offset)
    return true
  }

  /**
   * Writes the indexes of a sealed segment whose records are flushed. The next segment gets its files only afterwards.
   */
  async #finishSegment(segment: Segment): Promise<void> {
    const log = this.#log
    const { disk, dir, reader, journaled, segments } = log
    await journaled?.flush()
    if (segment.indexWrite !== null) await segment.indexWrite
    await this.#flusher.acquirePermit()
    // These steps need no order: until the next segment exists, recovery scans this one and rebuilds its indexes.
    await awaitAll([
      journaled?.discard() ?? disk.syncDir(dir),
      finishSegmentFiles(disk, dir, segment),
      log.writePendingSnapshot(segments.all[segments.all.indexOf(segment) + 1]!),
    ])
    // Unlike the other indexes, the transaction index is a new file, and recovery would not notice its absence.
    if (segment.aborted.length > 0) await disk.syncDir(dir)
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
    log.becomeFull()
    this.#transitionTo('draining')
    await this.#whenCommitEnds()
    const bytesNeeded = log.segments.unwrittenBytes
    const remedy = 'free disk space, delete a topic, or lower the retention of one whose cleanup.policy includes delete'
    log.world.logger.log('error', 'the disk is full; rejecting appends', {
      log: log.partitionLabel,
      dir: log.dir,
      remedy,
    })
    try {
      await this.#holdLease('truncation', () => this.#truncator.truncateTo(log.offsets.writtenOffset))
    } catch (truncateError) {
      // The end of the file may now contain anything.
      log.failDirectory(truncateError as Error)
      return
    }
    this.rejectFlushes(error)
    log.options.onConditionChanged?.()
    this.pollForSpace(bytesNeeded)
  }

  /**
   * Brings a full log back online once the disk has room for `bytesNeeded`. `createFiles` is for a new log that has no
   * files yet, and resolves to its first segment.
   */
  pollForSpace(bytesNeeded: number, createFiles?: () => Promise<Segment>): void {
    const log = this.#log
    const resumeIfPossible = async (): Promise<void> => {
      // The directory of the log may not exist, if there was no space to create it.
      const spaceGuard = log.options.spaceGuard ?? new DiskSpaceGuard(log.disk, parentOf(log.dir))
      let mayResume = await spaceGuard.hasSpaceToResume(bytesNeeded)
      if (mayResume && createFiles !== undefined) mayResume = await this.#tryCreateFiles(createFiles)
      if (log.state !== 'full') return
      if (!mayResume) return this.pollForSpace(bytesNeeded, createFiles)
      log.world.logger.log('info', 'disk space is available again; accepting appends', { log: log.partitionLabel })
      log.becomeOnline()
      this.#pump.pump()
    }
    log.schedule(SPACE_CHECK_INTERVAL_MS, () => {
      resumeIfPossible().catch((error: Error) => log.failDirectory(error))
    })
  }

  /** Returns false if there is still no space. */
  async #tryCreateFiles(createFiles: () => Promise<Segment>): Promise<boolean> {
    const log = this.#log
    try {
      await this.withLease('truncation', async () => {
        if (log.state === 'full') log.restartWith(await createFiles(), log.offsets.logStartOffset)
      })
      return true
    } catch (error) {
      if (!isNoSpace(error)) throw error
      return false
    }
  }
}
