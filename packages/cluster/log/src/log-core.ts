/**
 * The state shared by the components of one log. Callers use PartitionLog. `offsets`, `segments` and `lease` own their
 * parts of it. This class owns the rest, and the transitions that span several parts.
 *
 *   online ◀──▶ full        either ──▶ failed | closed        a log that recovery rejects opens as corrupt
 *
 * See `LogState` for their meanings. The last three are final.
 */
import { assert, type Disk, Mutex, replaceWhole, type Timer, type Uuid } from '@ottla/base'
import { Tail } from './append/tail.ts'
import { DEFAULT_TAIL_BYTES, TailBudget } from './append/tail-budget.ts'
import { isNoSpace } from './directory/no-space.ts'
import type { LeaderEpochs } from './leader-epochs.ts'
import type { ProducerState } from './producer/producer-state.ts'
import { LogReader } from './read/log-reader.ts'
import { createReadBufferPool, createWholeBatchPermits } from './read/read-buffers.ts'
import type { LoadedLog } from './recovery/loader.ts'
import { INDEX_SUFFIX, LEADER_EPOCH_FILE, TIME_INDEX_SUFFIX } from './segment/format.ts'
import type { Segment } from './segment/segment.ts'
import { createSegmentFiles, removeSnapshotsAbove, segmentPaths, writeSnapshot } from './segment/segment-files.ts'
import { LogOffsets } from './state/log-offsets.ts'
import { SegmentLease } from './state/segment-lease.ts'
import { SegmentList } from './state/segment-list.ts'
import type { Durability, LogConfig, LogState, LogWorld, OpenLogOptions } from './types.ts'
import type { JournaledSegment } from './wal/journaled-segment.ts'

/**
 * Kafka's default for `flush.messages` and `flush.ms` is 2^63-1 and means "not set". Any value at or above this one
 * counts as unset.
 */
export const UNSET: number = 2 ** 53

const VALID_PREVIOUS_STATES: Record<LogState, readonly LogState[]> = {
  online: ['full'],
  full: ['online'],
  corrupt: ['online'],
  failed: ['online', 'full'],
  closed: ['online', 'full'],
}

export class LogCore {
  readonly world: LogWorld
  readonly disk: Disk
  /** `topic-partition`. */
  readonly partitionLabel: string
  readonly topicId: Uuid | null
  readonly offsets: LogOffsets
  readonly lease: SegmentLease = new SegmentLease()
  readonly segments: SegmentList
  readonly epochs: LeaderEpochs
  readonly tail: Tail
  readonly reader: LogReader
  /** Only `writePurgeOffset` changes it. */
  purgeOffset: number
  #options: OpenLogOptions
  #config: LogConfig
  #isTiered: boolean
  #state: LogState = 'online'
  #problem: Error | null = null
  #damage: string | null = null
  #producers: ProducerState
  #lastSnapshotOffset: number
  #journaled: JournaledSegment | null = null
  /** What this log has charged to the `UnwrittenBudget` of its directory. */
  #chargedBytes = 0
  // Both lists are copied on change, because a listener may add or remove listeners.
  #listeners: readonly (() => void)[] = []
  #writtenListeners: readonly (() => void)[] = []
  /** Retention and the writer may both write the leader epoch checkpoint. */
  readonly #epochFileMutex = new Mutex()
  readonly #timers = new Set<Timer>()

  constructor(options: OpenLogOptions, loaded: LoadedLog) {
    const { shared, world, config } = options
    this.#options = options
    this.#config = config
    this.world = world
    this.disk = world.disk
    this.partitionLabel = `${options.topic}-${options.partition}`
    this.topicId = loaded.topicId
    this.tail = new Tail(shared?.tailBudget ?? new TailBudget(DEFAULT_TAIL_BYTES))
    this.reader = new LogReader(
      world.disk,
      () => this.dir,
      () => this.config.indexIntervalBytes,
      shared?.readBuffers ?? createReadBufferPool(),
      shared?.wholeBatchPermits ?? createWholeBatchPermits(),
      this.tail,
    )
    this.#isTiered = options.isTiered ?? config.remoteStorage
    this.segments = new SegmentList(loaded.segments, this.lease)
    this.offsets = new LogOffsets({
      logStartOffset: loaded.logStartOffset,
      endOffset: loaded.endOffset,
      recoveryPoint: loaded.recoveryPoint,
      highWatermark: options.highWatermark ?? loaded.logStartOffset,
      cleanedOffset: options.cleanedOffset ?? null,
    })
    this.epochs = loaded.epochs
    this.purgeOffset = loaded.purgeOffset
    this.#lastSnapshotOffset = loaded.lastSnapshotOffset
    this.#producers = loaded.producers
    this.#producers.onHighWatermark(this.offsets.highWatermark)
    this.#assertEndsAgree()
  }

  /** Changes when the log moves to another directory, and so does `dir`. */
  get options(): OpenLogOptions {
    return this.#options
  }
  get dir(): string {
    return this.#options.dir
  }
  get config(): LogConfig {
    return this.#config
  }
  get durability(): Durability {
    return durabilityOf(this.#config)
  }
  /** True if the log may start before its first segment. */
  get isTiered(): boolean {
    return this.#isTiered
  }
  get state(): LogState {
    return this.#state
  }
  get readable(): boolean {
    return this.#state === 'online' || this.#state === 'full'
  }
  get acceptsAppends(): boolean {
    return this.#state === 'online' && this.lease.holder !== 'truncation'
  }
  /** The cause of the state `corrupt` or `failed`. null in other states. */
  get problem(): Error | null {
    return this.#problem
  }
  /** Describes the first corrupt batch that a read has found, or null. */
  get damage(): string | null {
    return this.#damage
  }
  /** A truncation replaces this object. */
  get producers(): ProducerState {
    return this.#producers
  }
  /** The newest producer snapshot on disk. -1 if there is none. */
  get lastSnapshotOffset(): number {
    return this.#lastSnapshotOffset
  }
  /** The segment that uses the write-ahead log. It is the oldest unfinished one. */
  get journaled(): JournaledSegment | null {
    return this.#journaled
  }

  /** See PartitionLog. */
  get localStartOffset(): number {
    const { logStartOffset } = this.offsets
    return this.#isTiered ? Math.max(logStartOffset, this.segments.first.baseOffset) : logStartOffset
  }

  /** See PartitionLog. */
  get storedOffset(): number {
    return this.durability === 'fsync' ? this.offsets.recoveryPoint : this.offsets.writtenOffset
  }

  /** See PartitionLog. */
  get lastStableOffset(): number {
    const { logStartOffset, highWatermark } = this.offsets
    const unstable = this.#producers.firstUnstableOffset
    return unstable < 0 ? highWatermark : Math.max(logStartOffset, Math.min(unstable, highWatermark))
  }

  becomeFull(): void {
    this.#transitionTo('full')
  }

  becomeOnline(): void {
    this.#transitionTo('online')
    this.notify()
    this.#options.onConditionChanged?.()
  }

  becomeCorrupt(problem: Error): void {
    this.#transitionTo('corrupt', problem)
  }

  /** The directory is offline, so the log stops writing. Does nothing in a final state. */
  fail(problem: Error): void {
    if (!this.readable) return
    this.#transitionTo('failed', problem)
    this.notify()
  }

  /** Does nothing in a final state. */
  close(): void {
    if (this.readable) this.#transitionTo('closed')
  }

  #transitionTo(state: LogState, problem: Error | null = null): void {
    assert(VALID_PREVIOUS_STATES[state].includes(this.#state), 'the log makes a valid state transition')
    this.#state = state
    this.#problem = problem
    if (this.readable) return
    this.#setCharge(0)
    for (const timer of this.#timers) timer.cancel()
    this.#timers.clear()
  }

  /** Takes the log's directory offline, whatever the kind of error. */
  failDirectory(error: Error): void {
    this.world.logger.log('error', 'the log is unavailable after an error', {
      log: this.partitionLabel,
      dir: this.dir,
      problem: error.message,
    })
    this.fail(error)
    this.#options.onFailure?.(error)
  }

  /** Takes the directory offline, unless the disk is merely full. Only the writer acts on that. */
  onDiskError(error: Error): void {
    if (this.#state === 'online' && !isNoSpace(error)) this.failDirectory(error)
  }

  reportDamage(problem: string, message = 'found a corrupt batch on disk'): void {
    if (this.#damage !== null) return
    this.#damage = problem
    this.world.logger.log('error', message, { log: this.partitionLabel, dir: this.dir, problem })
    this.#options.onConditionChanged?.()
  }

  reconfigure(config: LogConfig): void {
    const isLocal = this.offsets.logStartOffset === this.localStartOffset
    assert(config.remoteStorage || isLocal, 'only a tiered log starts before its first segment')
    this.#config = config
    this.#isTiered = config.remoteStorage
  }

  /** Continues in another log directory, which holds a complete copy of the files. */
  relocate(options: OpenLogOptions): void {
    this.lease.assertHeldBy('move')
    assert(this.#journaled === null, 'a log leaves no entries in the write-ahead log of its old directory')
    const chargedBytes = this.#chargedBytes
    this.#setCharge(0)
    this.#options = options
    this.#setCharge(chargedBytes)
  }

  startJournaling(journaled: JournaledSegment): void {
    assert(this.#journaled === null, 'one segment of a log uses the write-ahead log at a time')
    this.#journaled = journaled
  }

  stopJournaling(): void {
    assert((this.#journaled?.segment.deferredBytes ?? 0) === 0, 'only a journaled segment has deferred bytes')
    this.#journaled = null
  }

  /** Counts an appended batch against the `UnwrittenBudget`, until it is written or discarded. */
  chargeUnwritten(bytes: number): void {
    this.#setCharge(this.#chargedBytes + bytes)
  }

  #refundUnwritten(): void {
    this.#setCharge(Math.min(this.#chargedBytes, this.segments.unwrittenBytes))
  }

  #setCharge(bytes: number): void {
    this.#options.shared?.unwrittenBudget?.add(bytes - this.#chargedBytes)
    this.#chargedBytes = bytes
  }

  advanceWrittenOffset(offset: number): void {
    this.offsets.markWritten(offset)
    this.#refundUnwritten()
    for (const listener of this.#writtenListeners) listener()
  }

  advanceHighWatermark(offset: number): void {
    if (this.offsets.advanceHighWatermark(offset)) this.#producers.onHighWatermark(this.offsets.highWatermark)
  }

  /** Cuts everything in memory in one step, so that no reader sees half of it. Returns the removed segments. */
  truncate(segment: Segment, position: number, offset: number): readonly Segment[] {
    const dropped = this.segments.truncate(segment, position, offset)
    this.offsets.truncateTo(offset)
    // All earlier segments are finished.
    if (position === 0) this.offsets.markFlushed(offset)
    this.tail.truncateTo(offset)
    this.epochs.truncateFromEnd(offset)
    this.#refundUnwritten()
    return dropped
  }

  /** Continues with only the empty `segment`. See `LogOffsets.restartAt`. */
  restartWith(segment: Segment, logStartOffset: number): void {
    this.segments.restartWith(segment)
    this.offsets.restartAt(segment.baseOffset, logStartOffset)
    this.#refundUnwritten()
  }

  /** Installs the producer state that a truncation has rebuilt from the remaining records. */
  replaceProducers(producers: ProducerState): void {
    this.lease.assertHeldBy('truncation')
    producers.onHighWatermark(this.offsets.highWatermark)
    this.#producers = producers
  }

  /** See `PartitionLog.onStored`. */
  onChanged(listener: () => void): () => void {
    this.#listeners = [...this.#listeners, listener]
    return () => {
      this.#listeners = this.#listeners.filter((other) => other !== listener)
    }
  }

  /** See PartitionLog. */
  onWritten(listener: () => void): () => void {
    this.#writtenListeners = [...this.#writtenListeners, listener]
    return () => {
      this.#writtenListeners = this.#writtenListeners.filter((other) => other !== listener)
    }
  }

  /** Calls the listeners after `storedOffset` or the log start moved, or the state changed. */
  notify(): void {
    this.#assertEndsAgree()
    for (const listener of this.#listeners) listener()
  }

  #assertEndsAgree(): void {
    assert(this.segments.active.nextOffset === this.offsets.endOffset, 'the active segment ends where the log ends')
  }

  /** Runs `task` after the delay, unless the log has reached a final state. Returns a function that cancels it. */
  schedule(delayMs: number, task: () => void): () => void {
    if (!this.readable) return () => {}
    const timer = this.world.clock.schedule(delayMs, () => {
      this.#timers.delete(timer)
      task()
    })
    this.#timers.add(timer)
    return () => {
      this.#timers.delete(timer)
      timer.cancel()
    }
  }

  async writeProducerSnapshot(offset: number, snapshot: Buffer): Promise<void> {
    await writeSnapshot(this.disk, this.dir, offset, snapshot)
    this.#lastSnapshotOffset = offset
  }

  async removeProducerSnapshotsAbove(offset: number): Promise<void> {
    this.lease.assertHeldBy('truncation')
    this.#lastSnapshotOffset = await removeSnapshotsAbove(this.disk, this.dir, offset)
  }

  /** Writes the files of a new segment, and the producer snapshot from its beginning. */
  async createFiles(segment: Segment): Promise<void> {
    await this.writePendingSnapshot(segment)
    if (segment.file === null) await createSegmentFiles(this.disk, this.dir, segment)
  }

  /** All earlier records must be flushed, because recovery takes the snapshot as proof that they existed. */
  async writePendingSnapshot(segment: Segment): Promise<void> {
    const snapshot = segment.pendingSnapshot
    if (snapshot === null) return
    try {
      await this.writeProducerSnapshot(segment.baseOffset, snapshot)
    } catch (error) {
      // A log on a full disk begins a new segment so that it can delete all others. The snapshot is written when there
      // is space again.
      if (this.state === 'full' && isNoSpace(error)) return
      throw error
    }
    segment.pendingSnapshot = null
  }

  /** Removes all files of a segment. No reader may use it any more. */
  async removeFiles(segment: Segment): Promise<void> {
    await this.reader.forget(segment)
    await segment.file?.close()
    segment.file = null
    // A power cut must not leave an index without its segment, which would mean that the segment was lost.
    for (const suffix of [INDEX_SUFFIX, TIME_INDEX_SUFFIX]) await this.disk.remove(segment.path(this.dir, suffix))
    await this.disk.syncDir(this.dir)
    for (const path of segmentPaths(this.dir, segment)) await this.disk.remove(path)
    await this.discardWalEntries(segment)
  }

  /** Call this after the files of a segment were removed or renamed. */
  async discardWalEntries(segment: Segment): Promise<void> {
    if (this.journaled?.segment !== segment) return
    // A power loss must not bring the segment back without its marker.
    await this.disk.syncDir(this.dir)
    await this.journaled.discard()
  }

  /** Removes the leader epoch checkpoint until the next `writeEpochs`. Recovery can rebuild it from the batches. */
  async removeEpochs(): Promise<void> {
    await this.#epochFileMutex.runExclusive(async () => {
      this.epochs.markDirty()
      await this.disk.remove(`${this.dir}/${LEADER_EPOCH_FILE}`)
      await this.disk.syncDir(this.dir)
    })
  }

  async writeEpochs(): Promise<void> {
    await this.#epochFileMutex.runExclusive(async () => {
      const { version } = this.epochs
      await replaceWhole(this.disk, `${this.dir}/${LEADER_EPOCH_FILE}`, this.epochs.content())
      this.epochs.markWritten(version)
    })
  }
}

/** Kafka's flush settings can strengthen the broker's durability, but never weaken it (docs/design/storage.md). */
export function durabilityOf(config: LogConfig): Durability {
  return config.flushMessages === 1 ? 'fsync' : config.durability
}
