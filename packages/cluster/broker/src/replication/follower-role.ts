/**
 * The follower side of a partition: applies the leader's responses from `ReplicaFetcher` to the log. After `end` it
 * ignores all calls, because a response from the old leader may still arrive.
 */
import { assert } from '@ottla/base'
import type { PartitionLog, RemoteHistory } from '@ottla/log'
import { batchBaseOffset, batchLeaderEpoch, batchMagic, ErrorCode, nextBatch, type PurgeState } from '@ottla/protocol'
import { isServing } from './leader-role.ts'
import { decideOnPurge, type PurgeDecision } from './purged-tombstones.ts'

/** The offset range that a truncation removed, and the path of its saved copy. */
export interface SavedRecords {
  readonly from: number
  readonly to: number
  /** True if some of the records were below this replica's high watermark. */
  readonly wereCommitted: boolean
  /** The records below this offset were only in the object store, and are not in the copy. */
  readonly localFrom: number
  /** null if none of the records were local. */
  readonly path: string | null
}

const NOTHING_PURGED: PurgeState = { purgeOffset: 0, cleanedOffset: 0, missedCompactions: 0 }

export class FollowerRole {
  readonly #log: PartitionLog
  readonly #onOffsetsChanged: () => void
  /** The leader epoch in which a response was last discarded because it had batches of a later one. */
  #refetchedEpoch = -1
  /** The last leader whose purge offset this log has agreed with. */
  #source = { leaderEpoch: -1, missedCompactions: 0 }
  #ended = false
  #leaderHighWatermark = 0
  /** After an unclean election, this replica may have committed records above its own high watermark. */
  #distrustsLeader = false
  /** After a crash, the high watermark is that of the last checkpoint, so later records may be committed too. */
  #hasStaleHighWatermark = false
  #truncating: Promise<void> | null = null
  /** One callback per caller of `stored`. Each resolves once the records are stored or the role has ended. */
  readonly #flushWaiters = new Set<() => void>()

  /** `onOffsetsChanged` is called when the high watermark has moved, and after a truncation. */
  constructor(log: PartitionLog, onOffsetsChanged: () => void) {
    this.#log = log
    this.#onOffsetsChanged = onOffsetsChanged
  }

  sawUncleanElection(): void {
    this.#distrustsLeader = true
  }

  sawCrash(): void {
    this.#hasStaleHighWatermark = true
  }

  /** The committed records that this replica lacks, as of the leader's last response. */
  get lag(): number {
    return Math.max(0, this.#leaderHighWatermark - this.#log.endOffset)
  }

  /**
   * A truncation can outlast the leader that caused it. Nothing may be fetched meanwhile, because the next leader would
   * count records as replicated that the truncation then removes.
   */
  get isTruncating(): boolean {
    return this.#truncating !== null
  }

  get ended(): boolean {
    return this.#ended
  }

  /** Call this before records are appended. `leader` is null if it has compacted nothing beyond this log's end. */
  checkPurge(leader: PurgeState | null, leaderEpoch: number): PurgeDecision {
    const { endOffset, purgeOffset, localStartOffset, oldestOpenTransaction } = this.#log
    const state = leader ?? NOTHING_PURGED
    const isInterrupted =
      leaderEpoch !== this.#source.leaderEpoch || state.missedCompactions !== this.#source.missedCompactions
    const isEmpty = endOffset <= localStartOffset
    const hasOpenTransaction = oldestOpenTransaction !== null
    return decideOnPurge({ endOffset, purgeOffset, isEmpty, hasOpenTransaction, isInterrupted }, state)
  }

  /** Completes the decision `refetch`. Throws DiskError. */
  async adoptPurgeOffset(offset: number, leader: PurgeState | null, leaderEpoch: number): Promise<void> {
    if (this.#ended) return
    if (offset !== this.#log.purgeOffset) await this.#trackTruncation(() => this.#log.setPurgeOffset(offset))
    this.#source = { leaderEpoch, missedCompactions: (leader ?? NOTHING_PURGED).missedCompactions }
  }

  /**
   * Appends the records of a response unchanged, and takes over the leader's high watermark. Returns NONE or an error
   * code. `records` must not change afterwards.
   */
  append(records: Buffer, leaderEpoch: number, leaderHighWatermark: number): number {
    if (this.#ended) return ErrorCode.NOT_LEADER_OR_FOLLOWER
    assert(!this.isTruncating, 'a follower does not append during a truncation')
    // An Apache Kafka leader sends straight from its file, which it may truncate and refill once it is deposed
    // (KAFKA-18723). It then refuses the next fetch. If it does not, the epoch is merely damaged, which must not stop
    // replication.
    if (this.#refetchedEpoch !== leaderEpoch && hasBatchAfterEpoch(records, leaderEpoch)) {
      this.#refetchedEpoch = leaderEpoch
      return ErrorCode.UNKNOWN_LEADER_EPOCH
    }
    this.#leaderHighWatermark = leaderHighWatermark
    if (records.length > 0) {
      const { errorCode } = this.#log.append(records, { origin: 'replication', leaderEpoch })
      if (errorCode !== ErrorCode.NONE) return errorCode
    }
    this.#distrustsLeader = false
    this.#hasStaleHighWatermark = false
    const before = this.#log.highWatermark
    this.#log.updateHighWatermark(leaderHighWatermark)
    if (this.#log.highWatermark !== before) this.#onOffsetsChanged()
    return ErrorCode.NONE
  }

  /**
   * Resolves when all appended records are stored, or when the log has failed. The next fetch must wait for this,
   * because its offset tells the leader that this broker has the records.
   */
  stored(): Promise<void> {
    const log = this.#log
    const isDone = (): boolean => this.#ended || !isServing(log) || log.storedOffset >= log.endOffset
    if (isDone()) return Promise.resolve()
    return new Promise((resolve) => {
      const check = (): void => {
        if (!isDone()) return
        unsubscribe()
        this.#flushWaiters.delete(check)
        resolve()
      }
      const unsubscribe = log.onStored(check)
      this.#flushWaiters.add(check)
    })
  }

  /**
   * Where this log diverges from the leader's. `diverging` is the leader's largest epoch at or below the follower's,
   * with its end offset. If older records diverge too, the response after the truncation reports that.
   */
  divergenceOffset(diverging: { readonly epoch: number; readonly endOffset: number }): number {
    return Math.min(this.#log.endOffsetForEpoch(diverging.epoch).endOffset, diverging.endOffset)
  }

  /**
   * Removes the records from `offset` on. A log that starts later is empty afterwards. Records that may have been
   * committed are copied first. If that fails, this throws DiskError and removes nothing.
   */
  async truncateTo(offset: number): Promise<SavedRecords | null> {
    const log = this.#log
    let saved: SavedRecords | null = null
    await this.#trackTruncation(async () => {
      const from = Math.max(log.logStartOffset, offset)
      const to = log.endOffset
      // Only committed records are uploaded, whatever the checkpointed high watermark says.
      const wereCommitted = from < Math.max(log.highWatermark, log.localStartOffset)
      // The checkpointed high watermark lags by seconds, so also save a copy when the whole log is truncated.
      const isTail = !wereCommitted && !this.#distrustsLeader && from > log.logStartOffset
      const localFrom = Math.max(from, log.localStartOffset)
      if (from < to && (!isTail || this.#hasStaleHighWatermark)) {
        const path = localFrom < to ? await log.preserveFrom(localFrom, { isTail }) : null
        saved = { from, to, wereCommitted, localFrom, path }
      }
      await log.truncateTo(from)
    })
    return saved
  }

  /** Truncates the whole log, because the leader has deleted the next records or moved them to remote storage. */
  startAt(offset: number, history?: RemoteHistory): Promise<void> {
    return this.#trackTruncation(() => this.#log.truncateFullyAndStartAt(offset, history))
  }

  /**
   * The leader's log can start in the middle of a batch, and the leader sends the whole batch. A log that is empty, or
   * has only records that the leader has deleted, must then start again at the first offset of this batch. Otherwise it
   * would reject the batch forever. `followLogStart` hides the deleted records afterwards.
   */
  needsFullTruncation(records: Buffer, leaderLogStart: number): boolean {
    const { logStartOffset, endOffset } = this.#log
    const isExpendable = endOffset <= Math.max(logStartOffset, leaderLogStart)
    return isExpendable && records.length >= 8 && batchBaseOffset(records, 0) < endOffset
  }

  /** Call this when the leader has deleted the records below `offset`. Deletes them here, too. */
  async followLogStart(offset: number): Promise<void> {
    const start = Math.min(offset, this.#log.highWatermark)
    if (!this.#ended && start > this.#log.logStartOffset) await this.#log.deleteRecordsTo(start)
  }

  /** Ends the role. Resolves when no truncation is running. */
  end(): Promise<void> {
    this.#ended = true
    // The log may be deleted before it has stored the last records. The fetcher of many partitions must not wait for
    // them.
    for (const check of this.#flushWaiters) check()
    return this.#truncating ?? Promise.resolve()
  }

  async #trackTruncation(truncate: () => Promise<void>): Promise<void> {
    if (this.#ended) return
    assert(!this.isTruncating, 'a follower runs one truncation at a time')
    const truncating = truncate()
    // `end` waits for the truncation, but ignores its error. The caller of this function gets the error.
    this.#truncating = truncating.catch(() => {})
    try {
      await truncating
    } finally {
      this.#truncating = null
    }
    this.#onOffsetsChanged()
  }
}

function hasBatchAfterEpoch(records: Buffer, leaderEpoch: number): boolean {
  for (let position = 0, size = 0; (size = nextBatch(records, position)) > 0; position += size) {
    if (batchMagic(records, position) === 2 && batchLeaderEpoch(records, position) > leaderEpoch) return true
  }
  return false
}
