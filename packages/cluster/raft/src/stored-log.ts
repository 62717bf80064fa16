/**
 * The metadata log on the disk of one node, with its snapshots and `quorum-state`. The leader appends to it, a follower
 * copies the leader's batches into it, and every node reads the committed metadata from it.
 *
 *     startOffset <= highWatermark <= flushedOffset <= endOffset
 *
 * Only records below `flushedOffset` may be sent to other nodes. Later ones can still be lost, for example on a full
 * disk. Then the leader writes other records at the same offsets in the same epoch, so a follower must never have seen
 * the lost ones.
 */
import { assert } from '@ottla/base'
import type { PartitionLog, ReadResult } from '@ottla/log'
import { batchSizeInBytes, ErrorCode, isControlBatch, lastOffsetOf } from '@ottla/protocol'
import { AppendError } from '@ottla/state-machine'
import { CommitCheckpoint } from './commit-checkpoint.ts'
import { DamagedMetadataError } from './errors.ts'
import { appendBatches, type CommittedBatch, readBatches } from './log-batches.ts'
import { LogSnapshots } from './log-snapshots.ts'
import { followLog, type MetadataSink } from './metadata-follower.ts'
import { openStoredLog, type RecoveredLog } from './open-log.ts'
import { DEFAULT_METADATA_LOG_CONFIG, type StoredLogOptions } from './options.ts'
import { type QuorumState, writeQuorumState } from './quorum-state.ts'
import { markCaughtUp } from './set-aside.ts'
import type { SnapshotId } from './snapshot-file.ts'
import { VoterHistory, type VoterHistoryEntry } from './voter-history.ts'

export interface StoredLogListener {
  /** `endOffset` moved forward by this many records. */
  readonly appended?: (records: number) => void
  /** `flushedOffset` moved forward. */
  readonly flushed?: () => void
  /** `highWatermark` moved forward. */
  readonly committed?: (highWatermark: number) => void
  /**
   * The disk was full, and the log lost all records from `fromOffset` on. It continues there when the disk has space.
   */
  readonly lost?: (fromOffset: number, error: AppendError) => void
  /** The disk failed. The log cannot be used any more, and the process must stop. */
  readonly failed?: (error: AppendError) => void
}

export class StoredLog {
  readonly snapshots: LogSnapshots
  /** True if, at the start, the log lacked records that were set aside. See `set-aside.ts`. */
  readonly wasCatchingUp: boolean
  /** The offset in the commit checkpoint at startup. */
  readonly committedBeforeStart: number
  readonly #options: StoredLogOptions
  readonly #log: PartitionLog
  readonly #checkpoint: CommitCheckpoint
  readonly #unsubscribe: () => void
  #listeners: readonly StoredLogListener[] = []
  #voters: VoterHistory
  #quorumState: QuorumState | null
  #endOffset: number
  /** True during a truncation, when the end of the log moves back on purpose. */
  #truncating = false
  #failure: AppendError | null = null
  #closed = false

  private constructor(options: StoredLogOptions, recovered: RecoveredLog) {
    this.#options = options
    this.wasCatchingUp = recovered.isCatchingUp
    this.committedBeforeStart = recovered.committedOffset
    this.#log = recovered.log
    this.#voters = recovered.voters
    this.#quorumState = recovered.quorumState
    this.#endOffset = recovered.log.endOffset
    const config = { ...DEFAULT_METADATA_LOG_CONFIG, ...options.config }
    const { log, store, bytesSinceSnapshot } = recovered
    this.snapshots = new LogSnapshots(options.world, config, log, store, () => this.#voters, bytesSinceSnapshot)
    this.#checkpoint = new CommitCheckpoint(
      options.world.disk,
      options.metadataLogDir,
      { offset: recovered.committedOffset, fullyReplicatedOffset: recovered.fullyReplicatedOffset },
      (error) => this.#fail(error),
    )
    this.#unsubscribe = this.#log.onStored(() => this.#onFlushed())
  }

  /**
   * Opens the log and its snapshots, and performs crash recovery. The high watermark is the end of the newest snapshot,
   * because only the quorum knows which later records are committed. Throws DamagedMetadataError and DiskError.
   */
  static async open(options: StoredLogOptions): Promise<StoredLog> {
    return new StoredLog(options, await openStoredLog(options))
  }

  get dir(): string {
    return this.#log.dir
  }

  /** All voters have acknowledged the records below this offset. */
  get fullyReplicatedOffset(): number {
    return this.#checkpoint.fullyReplicatedOffset
  }

  /** The persistent election state. null before the first election. */
  get quorumState(): QuorumState | null {
    return this.#quorumState
  }

  /** Resolves when the data is flushed. Throws DiskError. */
  async writeQuorumState(state: QuorumState): Promise<void> {
    await writeQuorumState(this.#options.world.disk, this.dir, state)
    this.#quorumState = state
  }

  /** Call this when the log has all committed records again. Throws DiskError. */
  markCaughtUp(): Promise<void> {
    return markCaughtUp(this.#options.world.disk, this.dir)
  }

  /** The first offset in the log. A snapshot replaces the earlier records. */
  get startOffset(): number {
    return this.#log.logStartOffset
  }

  /** The offset that the next record gets. */
  get endOffset(): number {
    return this.#endOffset
  }

  /**
   * All records below this offset are flushed. The quorum counts only these for the high watermark, and followers get
   * only these.
   */
  get flushedOffset(): number {
    return Math.min(this.#log.storedOffset, this.#endOffset)
  }

  /** All records below this offset are committed. */
  get highWatermark(): number {
    return this.#log.highWatermark
  }

  /** The epoch of the last batch, or of the newest snapshot if that is later. 0 if the log is empty. */
  get lastEpoch(): number {
    return Math.max(this.#log.latestEpoch, this.snapshots.latest?.epoch ?? 0, 0)
  }

  /** The first offset of each epoch, oldest first. Only written batches count, because an epoch ends with them. */
  get epochs(): readonly { readonly epoch: number; readonly startOffset: number }[] {
    const epochs: { epoch: number; startOffset: number }[] = []
    for (let startOffset = this.startOffset; startOffset < this.#log.writtenOffset;) {
      const epoch = this.#log.epochForOffset(startOffset)
      epochs.push({ epoch, startOffset })
      startOffset = this.#log.endOffsetForEpoch(epoch).endOffset
    }
    return epochs
  }

  /** The changes of kraft.version and of the voters since the newest snapshot, oldest first. */
  get voterHistory(): readonly VoterHistoryEntry[] {
    return this.#voters.all
  }

  /** The newest voters in the log. They may not be committed yet. */
  get voters(): VoterHistoryEntry {
    return this.#voters.latest
  }

  /** True while the disk has no space for more records. */
  get isFull(): boolean {
    return this.#log.state === 'full'
  }

  get closed(): boolean {
    return this.#closed
  }

  /**
   * Appends complete batches with offsets and epochs, from this node's own term or from the leader. Returns the new
   * end. Throws AppendError if the log refuses them. Then nothing is appended. Keeps `batches`, so the caller must not
   * change it later.
   */
  append(batches: Buffer): number {
    if (this.#failure !== null) throw this.#failure
    if (this.#closed) {
      throw new AppendError(ErrorCode.KAFKA_STORAGE_ERROR, 'cannot append records: the metadata log is closed')
    }
    const result = appendBatches(this.#log, batches)
    if (result.errorCode !== ErrorCode.NONE) {
      throw new AppendError(result.errorCode, result.errorMessage ?? 'the metadata log rejected an append')
    }
    const previousEnd = this.#endOffset
    this.#endOffset = result.lastOffset + 1
    let at = 0
    for (let last = -1; last < result.lastOffset; at += batchSizeInBytes(batches, at)) {
      if (isControlBatch(batches, at)) this.#voters.read(batches, at, this.dir)
      last = lastOffsetOf(batches, at)
    }
    this.snapshots.recordAppend(at)
    for (const { appended } of this.#listeners) appended?.(this.#endOffset - previousEnd)
    return this.#endOffset
  }

  /** Resolves when all appended records are flushed. Throws DiskError. */
  flush(): Promise<void> {
    return this.#log.flush()
  }

  /**
   * The quorum has committed all records below `offset`. A follower may hear this before it has flushed its copy, so
   * the high watermark stops at `flushedOffset`. Call this again after the flush.
   */
  commitTo(offset: number, fullyReplicatedOffset = 0): void {
    const previous = this.highWatermark
    this.assumeCommitted(offset)
    this.#checkpoint.advanceTo(this.highWatermark, fullyReplicatedOffset)
    if (this.highWatermark > previous) void this.#log.failIfUnlinked()
  }

  /** Like `commitTo`, but only in memory. For tools that inspect records which the quorum may still truncate. */
  assumeCommitted(offset: number): void {
    const highWatermarkBefore = this.#log.highWatermark
    const highWatermarkAfter = this.#log.updateHighWatermark(Math.min(offset, this.flushedOffset))
    if (highWatermarkAfter > highWatermarkBefore) {
      for (const { committed } of this.#listeners) committed?.(highWatermarkAfter)
    }
  }

  /**
   * Removes all records from `offset` on, because another leader has other records there. It never removes committed
   * records.
   */
  async truncateTo(offset: number): Promise<void> {
    assert(offset >= this.highWatermark, 'the metadata log does not truncate committed records')
    this.#voters.truncateTo(offset)
    await this.#truncate(() => this.#log.truncateTo(offset))
  }

  /**
   * Replaces the log by a snapshot of the leader, because the leader has already deleted the records that this node
   * needs. `snapshots.files.writeChunk` must have written all chunks. Throws DamagedMetadataError if the snapshot is
   * not valid. Then nothing has changed. Throws DiskError.
   */
  async installSnapshot(id: SnapshotId): Promise<void> {
    assert(id.offset >= this.highWatermark, 'a snapshot does not take back committed records')
    const { kraftVersion, voters } = (await this.snapshots.files.finishChunks(id)).control
    this.#voters = new VoterHistory({ offset: id.offset - 1, kraftVersion, voters })
    await this.#truncate(() => this.#log.truncateFullyAndStartAt(id.offset))
    for (const { committed } of this.#listeners) committed?.(id.offset)
  }

  /**
   * Returns complete batches for a follower, beginning with the batch that contains `offset`, and ending at
   * `flushedOffset`. The caller releases the result.
   */
  readBytes(offset: number, maxBytes: number): ReadResult | Promise<ReadResult> {
    return this.#log.read(offset, maxBytes, { limitOffset: this.flushedOffset })
  }

  /**
   * The end of an epoch in the flushed part of the log, as in OffsetForLeaderEpoch. -1 and -1 if the epoch is unknown.
   */
  endOffsetForEpoch(epoch: number): { readonly epoch: number; readonly endOffset: number } {
    const found = this.#log.endOffsetForEpoch(epoch)
    return { epoch: found.epoch, endOffset: Math.min(found.endOffset, this.flushedOffset) }
  }

  /**
   * Returns some committed batches, beginning with the batch that contains `offset`. Empty if the log no longer has the
   * offset.
   */
  readBatches(offset: number): Promise<CommittedBatch[]> {
    return readBatches(this.#log, offset, this.highWatermark)
  }

  /**
   * Returns all batches that are committed now, beginning with the batch that contains `fromOffset`, or at the start of
   * the log if that is later. Throws DamagedMetadataError and DiskError.
   */
  async *readCommitted(fromOffset: number): AsyncGenerator<CommittedBatch> {
    const to = this.highWatermark
    for (let offset = Math.max(fromOffset, this.startOffset); offset < to;) {
      const batches = await readBatches(this.#log, offset, to)
      if (batches.length === 0) {
        throw new DamagedMetadataError(`metadata log: no batch found at offset ${offset}, but ${to} is committed`)
      }
      yield* batches
      offset = batches.at(-1)!.lastOffset + 1
    }
  }

  /**
   * Delivers the newest snapshot, all committed batches, and later each new batch when it is committed. Resolves when
   * the sink has everything that was committed at the time of this call. Rejects if the log cannot be read or the sink
   * throws. After a later error it calls `onError` once, and then stops.
   */
  follow(sink: MetadataSink, onError: (error: Error) => void): Promise<{ stop(): void }> {
    return followLog(this, sink, onError)
  }

  subscribe(listener: StoredLogListener): () => void {
    this.#listeners = [...this.#listeners, listener]
    return () => {
      this.#listeners = this.#listeners.filter((other) => other !== listener)
    }
  }

  /** Writes and flushes all appended records, and closes the files. Idempotent. Throws DiskError. */
  close(): Promise<void> {
    return this.#close(async () => {
      await this.#log.close()
    })
  }

  /** Closes the files without writing, because this node must not change the directory. */
  abandon(): Promise<void> {
    return this.#close(() => this.#log.abandon())
  }

  async #close(closeLog: () => Promise<void>): Promise<void> {
    if (this.#closed) return
    this.#closed = true
    await this.snapshots.close()
    try {
      await closeLog()
    } finally {
      this.#unsubscribe()
      await this.#checkpoint.close()
    }
  }

  async #truncate(work: () => Promise<void>): Promise<void> {
    this.#truncating = true
    try {
      await work()
    } finally {
      this.#truncating = false
      this.#endOffset = this.#log.endOffset
    }
  }

  #onFlushed(): void {
    const { state, endOffset, problem } = this.#log
    if (state === 'failed' || state === 'corrupt') {
      this.#fail(problem ?? new Error('failed to flush the metadata log'))
      return
    }
    if (this.#truncating) return
    if (endOffset < this.#endOffset) this.#onRecordsLost(endOffset)
    for (const { flushed } of this.#listeners) flushed?.()
  }

  #onRecordsLost(fromOffset: number): void {
    this.#endOffset = fromOffset
    this.#voters.truncateTo(fromOffset)
    const error = new AppendError(ErrorCode.KAFKA_STORAGE_ERROR, 'the disk with the metadata log is full')
    for (const { lost } of this.#listeners) lost?.(fromOffset, error)
  }

  #fail(problem: Error): void {
    if (this.#failure !== null) return
    this.#failure = new AppendError(ErrorCode.KAFKA_STORAGE_ERROR, problem.message, { cause: problem })
    for (const { failed } of this.#listeners) failed?.(this.#failure)
    this.#options.onFailure?.(problem)
  }
}
