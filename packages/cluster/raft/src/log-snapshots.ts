/**
 * Decides when to write a snapshot of the metadata, and when to delete old snapshots and the log before them. KIP-630.
 */
import { assert, drained, type Logger, Mutex } from '@ottla/base'
import type { LogWorld, PartitionLog } from '@ottla/log'
import type { MetadataRecord } from '@ottla/protocol'
import type { LogSnapshot } from '@ottla/state-machine'
import type { MetadataLogConfig } from './options.ts'
import type { SnapshotStore, StoredSnapshot } from './snapshot-store.ts'
import type { VoterHistory } from './voter-history.ts'

export class LogSnapshots {
  readonly files: SnapshotStore
  readonly #world: LogWorld
  readonly #logger: Logger
  readonly #config: MetadataLogConfig
  readonly #log: PartitionLog
  readonly #voters: () => VoterHistory
  #closed = false
  #bytesSinceSnapshot: number
  /** Monotonic time of the last snapshot, initially the startup time. */
  #lastSnapshotAtMs: number
  /** The snapshot that `maybeWrite` is writing. */
  #writing: Promise<boolean> | null = null
  readonly #writeMutex = new Mutex()

  constructor(
    world: LogWorld,
    config: MetadataLogConfig,
    log: PartitionLog,
    store: SnapshotStore,
    voters: () => VoterHistory,
    bytesSinceSnapshot: number,
  ) {
    this.#world = world
    this.#logger = world.logger.child('raft')
    this.#config = config
    this.#log = log
    this.files = store
    this.#voters = voters
    this.#bytesSinceSnapshot = bytesSinceSnapshot
    this.#lastSnapshotAtMs = world.clock.monotonic()
  }

  get latest(): StoredSnapshot | null {
    return this.files.latest
  }

  /** Time since the last snapshot, in ms. */
  get ageMs(): number {
    return this.#world.clock.monotonic() - this.#lastSnapshotAtMs
  }

  recordAppend(bytes: number): void {
    this.#bytesSinceSnapshot += bytes
  }

  /** The latest snapshot, or null. The bootstrap snapshot does not count, because it contains no metadata. */
  async load(): Promise<LogSnapshot<MetadataRecord> | null> {
    const latest = this.files.latest
    if (latest === null || latest.offset === 0) return null
    const { records, lastContainedLogTimeMs } = await this.files.read(latest)
    const lastContainedOffset = latest.offset - 1
    return { lastContainedOffset, lastContainedEpoch: latest.epoch, lastContainedLogTimeMs, records }
  }

  /**
   * Writes a snapshot if the log has grown enough or enough time has passed since the last one. Only then does it call
   * `state`, which must return committed state at the end of a batch. Resolves to true if it has written a snapshot. If
   * the disk fails, this is logged, and the next call tries again. Throws the errors of `state`.
   */
  maybeWrite(state: () => LogSnapshot<MetadataRecord>): Promise<boolean> {
    const { maxBytesBetweenSnapshots, maxSnapshotIntervalMs } = this.#config
    const isDue =
      this.#bytesSinceSnapshot >= maxBytesBetweenSnapshots ||
      (maxSnapshotIntervalMs > 0 && this.ageMs >= maxSnapshotIntervalMs && this.#bytesSinceSnapshot > 0)
    if (!isDue || this.#closed || this.#writing !== null) return Promise.resolve(false)
    const snapshot = state()
    this.#writing = this.write(snapshot)
      .catch((error: unknown) => {
        this.#logger.log('error', 'failed to write a metadata snapshot', { error: (error as Error).message })
        return false
      })
      .finally(() => {
        this.#writing = null
      })
    return this.#writing
  }

  /**
   * Writes a snapshot now. Resolves to false if there is already a snapshot with this offset or a later one. Throws
   * DiskError.
   */
  write(state: LogSnapshot<MetadataRecord>): Promise<boolean> {
    // Write one snapshot at a time. Two snapshots with the same offset would use the same `.part` file. The first
    // rename would then publish unflushed bytes of the second snapshot.
    return this.#writeMutex.runExclusive(() => this.#write(state))
  }

  /**
   * Deletes the oldest snapshots while all files together are too large or too old. Also deletes the log before the
   * oldest remaining snapshot. One snapshot always remains. Throws DiskError.
   */
  async clean(): Promise<void> {
    const { retentionBytes, retentionMs } = this.#config
    const now = this.#world.clock.now()
    while (this.files.all.length > 1) {
      const [oldest, next] = this.files.all
      const size = this.files.all.reduce((sum, { sizeInBytes }) => sum + sizeInBytes, this.#log.sizeInBytes)
      const isTooLarge = retentionBytes >= 0 && size > retentionBytes
      const isTooOld = retentionMs >= 0 && now - (await this.files.read(oldest!)).lastContainedLogTimeMs > retentionMs
      if (!isTooLarge && !isTooOld) return
      // Delete the snapshot before its log segments, so that a crash in between leaves no gap.
      await this.files.removeOldest()
      await this.#log.deleteSegmentsBelow(next!.offset)
    }
  }

  /** Waits for the snapshot in progress, and prevents further snapshots. */
  async close(): Promise<void> {
    this.#closed = true
    await drained(this.#writeMutex)
  }

  async #write(state: LogSnapshot<MetadataRecord>): Promise<boolean> {
    if (this.#closed) return false
    const { lastContainedOffset, lastContainedEpoch: epoch, lastContainedLogTimeMs, records } = state
    const offset = lastContainedOffset + 1
    assert(offset <= this.#log.highWatermark, 'a snapshot contains committed records only')
    if (offset <= Math.max(this.files.latest?.offset ?? 0, this.#log.logStartOffset)) return false
    this.#bytesSinceSnapshot = 0
    this.#lastSnapshotAtMs = this.#world.clock.monotonic()
    const quorum = this.#voters().before(offset)
    await this.files.write({ offset, epoch }, { epoch, lastContainedLogTimeMs, quorum, records })
    this.#logger.log('info', 'metadata snapshot written', { offset, epoch, records: records.length })
    await this.clean()
    return true
  }
}
