/**
 * Writes the files of a log, one write at a time. Each write contains all new records. It flushes them if the
 * durability policy requires it, and finishes sealed segments. `exclusively` runs other work, such as a truncation,
 * between two writes.
 */
import { type DiskError, type DiskFile, type Histogram, Pump, parentOf } from '@ottla/base'
import { DiskRoom } from './disk-room.ts'
import { DEFAULT_CONCURRENT_FLUSHES, FlushGate } from './flush-gate.ts'
import { type LogCore, UNSET } from './log-core.ts'
import type { LogTruncator } from './log-truncator.ts'
import { isNoSpace } from './no-space.ts'
import type { Segment } from './segment.ts'
import { finishSegmentFiles } from './segment-files.ts'

/** Pause between flushes with durability `interval`, if neither `flush.ms` nor `flush.messages` is set. */
const DEFAULT_FLUSH_MS = 1000
/** How often to check a full disk for free space, in ms. */
const ROOM_CHECK_MS = 1000

export class LogWriter {
  readonly #log: LogCore
  readonly #truncator: LogTruncator
  readonly #gate: FlushGate
  readonly #flushTimes: Histogram
  readonly #pump: Pump
  readonly #onTurn: () => void
  #turnDue = false
  #jobs: (() => Promise<void>)[] = []
  #flushWaiters: { offset: number; resolve: () => void; reject: (error: Error) => void }[] = []
  /** The number of bytes that did not fit when the disk became full. */
  #roomNeeded = 0

  constructor(log: LogCore, truncator: LogTruncator) {
    this.#log = log
    this.#truncator = truncator
    this.#gate = log.options.shared?.flushGate ?? new FlushGate(DEFAULT_CONCURRENT_FLUSHES)
    this.#flushTimes = log.world.metrics.histogram({
      group: 'kafka.log',
      type: 'LogFlushStats',
      name: 'LogFlushRateAndTimeMs',
    })
    this.#pump = new Pump(() => this.#step())
    this.#onTurn = () => {
      this.#turnDue = false
      this.#pump.pump()
    }
  }

  /** Schedules a write. All appends in the same turn of the event loop are written together. */
  schedule(): void {
    if (this.#turnDue) return
    this.#turnDue = true
    this.#log.world.clock.defer(this.#onTurn)
  }

  /** Resolves when all records appended so far are flushed with fdatasync. Rejects with DiskError. */
  flush(): Promise<void> {
    const log = this.#log
    const offset = log.endOffset
    if (log.recoveryPoint >= offset) return Promise.resolve()
    if (log.state !== 'online') return Promise.reject(log.problem ?? new Error(`${log.where} is ${log.state}`))
    return new Promise((resolve, reject) => {
      this.#flushWaiters.push({ offset, resolve, reject })
      log.flushTo = offset
      this.schedule()
    })
  }

  /** Runs `work` while no write is running. */
  exclusively(work: () => Promise<void>): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#jobs.push(async () => {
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

  whenIdle(): Promise<void> {
    return this.#pump.whenIdle()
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
    log.world.logger.log('error', 'log failed', { log: log.where, dir: log.dir, problem: error.message })
    this.#failDirectory(error)
  }

  #failDirectory(error: Error): void {
    this.fail(error)
    this.#log.options.onFailure?.(error)
  }

  async #step(): Promise<boolean> {
    try {
      // Alternate between writes and other work, so that neither waits for ever.
      const wrote = this.#log.state === 'online' && (await this.#write())
      const job = this.#jobs.shift()
      if (job !== undefined) await job()
      return wrote || job !== undefined
    } catch (error) {
      await this.onError(error as Error)
      return this.#jobs.length > 0
    }
  }

  /**
   * Writes the new records of the oldest unfinished segment, and flushes them if the policy requires it. Returns false
   * if there was nothing to do.
   */
  async #write(): Promise<boolean> {
    const log = this.#log
    const segment = this.#oldestUnfinished()
    if (segment.file === null || segment.pendingSnapshot !== null) await log.createFiles(segment)
    // No batch is on the disk before its epoch. So a start can check the epochs of batches, which have no checksum.
    while (log.epochs.dirty) await log.writeEpochs()
    const file = segment.file!
    const sealed = segment.sealed
    const target = segment.size
    const offset = segment.nextOffset
    const before = log.flushedOffset
    const wrote = target > segment.writtenSize
    if (wrote) {
      await this.#writeBytes(file, log.tail.unwritten(segment, segment.writtenSize), segment)
      segment.writtenSize = target
      log.writtenOffset = offset
      // Call the listeners first: after this, the memory of these records may be freed.
      for (const listener of log.writtenListeners) listener()
      log.tail.markWritten(segment, target)
    }
    const flushed = await this.#flushIfDue(segment, offset, sealed)
    if (log.flushedOffset > before) log.notify()
    if (sealed && segment.writtenSize === segment.size) {
      await this.#finish(segment)
      return true
    }
    return wrote || flushed
  }

  /** Writes the part of the segment that is only in memory. */
  async #writeBytes(file: DiskFile, chunks: readonly Buffer[], { size, writtenSize }: Segment): Promise<void> {
    const { room } = this.#log.options
    if (room === undefined) return await file.write(chunks, writtenSize)
    const bytes = size - writtenSize
    const taken = room.take(bytes)
    if (taken !== null) await taken
    try {
      await file.write(chunks, writtenSize)
    } finally {
      room.written(bytes)
    }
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
    await this.#sync(segment)
    log.recoveryPoint = offset
    const waiting = this.#flushWaiters
    this.#flushWaiters = waiting.filter((waiter) => waiter.offset > offset)
    for (const waiter of waiting) if (waiter.offset <= offset) waiter.resolve()
    return true
  }

  async #sync(segment: Segment): Promise<void> {
    const { clock } = this.#log.world
    const turn = this.#gate.enter()
    if (turn !== null) await turn
    const begin = clock.monotonic()
    try {
      await segment.file!.sync()
    } finally {
      this.#gate.leave()
      this.#flushTimes.record(clock.monotonic() - begin)
    }
  }

  #flushLater(): void {
    const log = this.#log
    if (log.durability !== 'interval' || log.flushTimer !== null) return
    const { flushMs, flushMessages } = log.config
    // If only flush.messages is set, there is no flush by time.
    if (flushMs >= UNSET && flushMessages < UNSET) return
    const delayMs = flushMs < UNSET ? flushMs : DEFAULT_FLUSH_MS
    log.flushTimer = log.world.clock.schedule(delayMs, () => {
      log.flushTimer = null
      log.flushTo = log.endOffset
      this.#pump.pump()
    })
  }

  /**
   * Writes the indexes of a sealed segment whose records are flushed. The next segment gets its files only afterwards.
   */
  async #finish(segment: Segment): Promise<void> {
    const { disk, dir, reader } = this.#log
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
    this.#roomNeeded = log.unwrittenBytes
    const remedy = 'make room on the disk, delete records or topics, or lower retention.ms or retention.bytes'
    log.world.logger.log('error', 'the disk is full, appends are refused', { log: log.where, dir: log.dir, remedy })
    try {
      await this.#truncator.truncateTo(log.writtenOffset)
    } catch (second) {
      // The end of the file may now contain anything.
      this.#failDirectory(second as Error)
      return
    }
    this.rejectFlushes(error)
    log.notify()
    log.options.onConditionChanged?.()
    this.watchRoom()
  }

  /** Checks the disk repeatedly. When it has space, the log goes online again. */
  watchRoom(): void {
    const log = this.#log
    log.roomTimer = log.world.clock.schedule(ROOM_CHECK_MS, () => {
      log.roomTimer = null
      this.#goOnWithRoom().catch((error: Error) => this.#failDirectory(error))
    })
  }

  async #goOnWithRoom(): Promise<void> {
    const log = this.#log
    // The directory of the log may not exist, if there was no space to create it.
    const room = log.options.room ?? new DiskRoom(log.disk, parentOf(log.dir))
    const hasRoom = await room.hasRoomAgain(this.#roomNeeded)
    if (log.state !== 'full') return
    if (!hasRoom || !(await this.#madeFiles())) {
      if (log.state === 'full') this.watchRoom()
      return
    }
    log.state = 'online'
    log.world.logger.log('info', 'the disk has space again, appends are accepted', { log: log.where })
    log.notify()
    log.options.onConditionChanged?.()
    this.#pump.pump()
  }

  /** Returns false if there is still no space, or if the log was closed in the meantime. */
  async #madeFiles(): Promise<boolean> {
    const log = this.#log
    if (log.makeFiles === null) return true
    try {
      await this.exclusively(async () => {
        if (log.state !== 'full') return
        const { segments } = await log.makeFiles!()
        log.segments = segments
        log.active = segments.at(-1)!
        log.makeFiles = null
      })
    } catch (error) {
      if (!isNoSpace(error)) throw error
    }
    return log.makeFiles === null && log.state === 'full'
  }
}
