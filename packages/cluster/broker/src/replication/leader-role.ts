/**
 * The leader side of a partition: it appends batches, moves the high watermark, and acknowledges records. The object
 * exists while this broker is the leader, also over several leader epochs. When `end` is called, all waiting requests
 * get an error.
 *
 * The high watermark is the smallest log end of all replicas in the ISR. For this broker's own log, only stored records
 * count. While the ISR is smaller than `min.insync.replicas`, the high watermark moves only with the help of followers
 * that fetch but cannot join it: see `InSyncReplicas.committedWithOfflineReplicas`.
 */

import { minOf } from '@ottla/base/arrays'
import type { AppendResult, PartitionLog, Retainer } from '@ottla/log'
import { DIRECTORY_LOST, directoryOf, type PartitionRegistration } from '@ottla/metadata'
import { ErrorCode, nextBatch, type RecordSummary, setLeaderEpoch } from '@ottla/protocol'
import type { EndTransaction } from '@ottla/state-machine'
import { DeferredQueue } from '@ottla/state-machine'
import { FirstFetches } from './first-fetches.ts'
import { InSyncReplicas, type ReplicationContext } from './in-sync-replicas.ts'

/** Values of `acks` in a produce request. The third value is 1: wait until the leader has stored the records. */
export const ACKS_ALL = -1
export const ACKS_NONE = 0

export interface LeaderRoleOptions {
  readonly brokerId: number
  readonly log: PartitionLog
  /** The current value of the topic's `min.insync.replicas`. */
  readonly minInsyncReplicas: () => number
  readonly rules: ReplicationContext
  /** Called when the high watermark has moved or the log has failed. */
  readonly moved: () => void
  /** Called when followers can fetch more records. */
  readonly written: () => void
  /** Called when `isr.proposed` has a new ISR for the controller. */
  readonly isrProposed: () => void
}

export class LeaderRole {
  readonly isr: InSyncReplicas
  readonly #options: LeaderRoleOptions
  readonly #log: PartitionLog
  #registration: PartitionRegistration
  #epochStartOffset = 0
  #firstFetches!: FirstFetches
  readonly #awaitingFlush = new DeferredQueue()
  readonly #awaitingCommit = new DeferredQueue()
  /** The highest offset that a request waits for. */
  #awaitedEnd = 0
  /** Each follower's log start offset, from its last fetch. */
  readonly #followerLogStarts = new Map<number, number>()
  readonly #missedCompactions = new Map<number, number>()
  readonly #unsubscribe: readonly (() => void)[]
  #ended = false

  constructor(options: LeaderRoleOptions, registration: PartitionRegistration) {
    this.#options = options
    this.#log = options.log
    this.#registration = registration
    this.isr = new InSyncReplicas(options.brokerId, options.rules, registration)
    this.#beginEpoch()
    this.#unsubscribe = [
      this.#log.onStored(() => this.#advance()),
      this.#log.onWritten(() => {
        if (this.#registration.replicas.length > 1) options.written()
      }),
    ]
    this.#advance()
  }

  /**
   * The end of the log when this leader epoch began. Until the high watermark reaches it, it may be lower than the one
   * that clients saw from the previous leader.
   */
  get epochStartOffset(): number {
    return this.#epochStartOffset
  }

  get firstFetches(): FirstFetches {
    return this.#firstFetches
  }

  /**
   * Call this when the controller has changed the ISR, the replicas or the leader epoch, and this broker is still the
   * leader.
   */
  update(registration: PartitionRegistration): void {
    const isNewEpoch = registration.leaderEpoch > this.#registration.leaderEpoch
    this.#registration = registration
    this.isr.update(registration)
    if (isNewEpoch) this.#beginEpoch()
    this.#advance()
  }

  /**
   * A follower fetches from `endOffset`, so it has stored all records below it. `brokerEpoch` is -1 if it is unknown.
   */
  followerFetched(brokerId: number, endOffset: number, brokerEpoch = -1): void {
    const { highWatermark, writtenOffset } = this.#log
    // This may be a delayed request from an old connection. The follower's current session must then correct it.
    if (endOffset < this.isr.followerEndOffset(brokerId)) this.#options.written()
    this.isr.fetched(brokerId, endOffset, brokerEpoch, writtenOffset)
    // The high watermark of a new leader may be too low. All records that clients have read are below the start of its
    // epoch. So a follower must have all records below that start before it joins the ISR.
    const requiredEnd = Math.max(highWatermark, this.#epochStartOffset)
    const mayJoin = !this.#hasDeletedRecords(brokerId)
    if (mayJoin && this.isr.maybeExpandIsr(brokerId, requiredEnd, !this.#hasEnoughReplicas())) {
      this.#options.isrProposed()
    }
    this.#advance()
  }

  /**
   * True if further fetches from `fetchOffset` can change neither the ISR nor the high watermark: the follower is in
   * sync and has the whole log, and all of it is committed.
   */
  isFollowerIdle(brokerId: number, fetchOffset: number): boolean {
    const { highWatermark, writtenOffset } = this.#log
    if (fetchOffset !== writtenOffset || highWatermark !== writtenOffset) return false
    return this.#registration.isr.includes(brokerId) && this.isr.followerEndOffset(brokerId) === fetchOffset
  }

  /**
   * True if the follower's log starts below the leader's. As a leader it would show records whose deletion was
   * acknowledged while it was down. They may even be records that were never committed, because the leader knows no
   * epochs below its start and cannot compare them. The follower deletes them when it gets the response to this fetch.
   */
  #hasDeletedRecords(brokerId: number): boolean {
    const start = this.#followerLogStarts.get(brokerId) ?? -1
    return start >= 0 && start < this.#log.logStartOffset
  }

  updateFollowerLogStart(brokerId: number, logStartOffset: number): void {
    if (this.#followerLogStarts.get(brokerId) === logStartOffset) return
    this.#followerLogStarts.set(brokerId, logStartOffset)
    this.#options.moved()
  }

  /**
   * The minimum log start offset of the replicas that are alive or could be elected. -1 until each has reported one.
   * Kafka ignores a fenced member of the ELR, whose election then brings deleted records back.
   */
  get lowWatermark(): number {
    const { brokerId, rules } = this.#options
    const { replicas, elr } = this.#registration
    const isAwaited = (id: number): boolean =>
      rules.isEligible(id, -1) || this.isr.isInMaximalIsr(id) || elr.includes(id)
    const others = replicas.filter((id) => id !== brokerId && isAwaited(id))
    return Math.min(this.#log.logStartOffset, minOf(others.map((id) => this.#followerLogStarts.get(id) ?? -1)))
  }

  /**
   * Returns the offset from which a compaction must keep tombstones, so that a follower which is copying the log can
   * finish. It does not wait for one that has been silent for `delete.retention.ms`, or cannot store records.
   */
  beginCompaction(): number {
    const { brokerId, rules } = this.#options
    let offset = Infinity
    for (const id of this.#registration.replicas) {
      if (id === brokerId) continue
      // The retention may be shorter than the interval between the fetches of a running broker.
      const maxSilenceMs = Math.max(
        this.#log.config.deleteRetentionMs,
        rules.isEligible(id, -1) ? rules.lagTimeMaxMs : 0,
      )
      if (this.isr.msSinceFetch(id) <= maxSilenceMs && directoryOf(this.#registration, id) !== DIRECTORY_LOST) {
        offset = Math.min(offset, this.isr.followerEndOffset(id))
      } else {
        this.#missedCompactions.set(id, this.missedCompactions(id) + 1)
      }
    }
    return offset
  }

  /** See `PurgeState`. */
  missedCompactions(followerId: number): number {
    return this.#missedCompactions.get(followerId) ?? 0
  }

  /** Proposes removing lagging followers from the ISR, and returns their ids. */
  checkLag(): number[] {
    if (this.#ended) return []
    // The wait for a follower outside the ISR ends with time alone, which no append or fetch may follow.
    if (this.#log.highWatermark < this.#log.storedOffset) this.#advance()
    if (!this.isr.maybeShrinkIsr(this.#log.writtenOffset)) return []
    const lagging = this.#registration.isr.filter((id) => !this.isr.proposed!.includes(id))
    this.#options.isrProposed()
    return lagging
  }

  /** Returns NOT_ENOUGH_REPLICAS if acks=all and the ISR is too small. Otherwise the result of the log. */
  append(
    batch: Buffer,
    origin: 'client' | 'coordinator',
    acks: number,
    retainer: Retainer | null,
    summary?: RecordSummary,
  ): AppendResult | number {
    if (acks === ACKS_ALL && !this.#hasEnoughReplicas()) return ErrorCode.NOT_ENOUGH_REPLICAS
    return this.#log.append(batch, { origin, leaderEpoch: this.#registration.leaderEpoch, retainer, summary })
  }

  /**
   * Appends batches of magic 2 from another cluster, with their offsets. Only the leader epoch is replaced, in place.
   * The checksum does not cover it. With foreign epochs, consumers would consider this cluster's metadata stale.
   */
  appendMirrored(records: Buffer): AppendResult | number {
    if (!this.#hasEnoughReplicas()) return ErrorCode.NOT_ENOUGH_REPLICAS
    const { leaderEpoch } = this.#registration
    for (let at = 0, size = 0; (size = nextBatch(records, at)) > 0; at += size) setLeaderEpoch(records, at, leaderEpoch)
    return this.#log.append(records, { origin: 'replication', leaderEpoch })
  }

  /** Appends the marker that ends a transaction. Markers come from coordinators, which always use acks=all. */
  appendMarker(marker: EndTransaction): AppendResult | number {
    if (!this.#hasEnoughReplicas()) return ErrorCode.NOT_ENOUGH_REPLICAS
    return this.#log.appendEndTxnMarker({ ...marker, leaderEpoch: this.#registration.leaderEpoch })
  }

  /**
   * Calls `done` with NONE when the records up to and including `lastOffset` are acknowledged: stored here (acks=1), or
   * below the high watermark with enough replicas in the ISR (acks=all). If the ISR has become too small since the
   * append, the records stay in the log and the producer gets NOT_ENOUGH_REPLICAS_AFTER_APPEND.
   */
  whenAcknowledged(lastOffset: number, acks: number, done: (errorCode: number) => void): void {
    if (acks !== ACKS_ALL) {
      this.#wait(this.#awaitingFlush, this.#log.storedOffset, lastOffset, done)
      return
    }
    this.whenCommitted(lastOffset, (errorCode) => {
      if (errorCode !== ErrorCode.NONE || this.#hasEnoughReplicas()) done(errorCode)
      else done(ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND)
    })
  }

  /** Calls `done` with NONE when the records up to and including `lastOffset` are below the high watermark. */
  whenCommitted(lastOffset: number, done: (errorCode: number) => void): void {
    this.#wait(this.#awaitingCommit, this.#log.highWatermark, lastOffset, done)
  }

  /** True if the high watermark currently waits for no follower. */
  get commitsAlone(): boolean {
    return this.#registration.isr.length === 1 && this.isr.proposed === null && this.#hasEnoughReplicas()
  }

  /** This broker is no longer the leader, or the partition is deleted. */
  end(errorCode: number): void {
    this.#ended = true
    for (const unsubscribe of this.#unsubscribe) unsubscribe()
    this.#failWaiters(0, errorCode)
  }

  #wait(queue: DeferredQueue, reached: number, lastOffset: number, done: (errorCode: number) => void): void {
    if (lastOffset < reached) {
      done(ErrorCode.NONE)
      return
    }
    // The queue needs increasing offsets, but a duplicate batch has an old one, so always wait for the log end.
    const { endOffset } = this.#log
    this.#awaitedEnd = Math.max(this.#awaitedEnd, endOffset)
    queue.add(endOffset - 1, (failure) => done(failure === null ? ErrorCode.NONE : codeOf(failure)))
  }

  #hasEnoughReplicas(): boolean {
    const { isr, replicas } = this.#registration
    if (isr.length === replicas.length) return true
    return isr.length >= this.#requiredReplicas()
  }

  #requiredReplicas(): number {
    return Math.min(this.#options.minInsyncReplicas(), this.#registration.replicas.length)
  }

  #beginEpoch(): void {
    this.#followerLogStarts.clear()
    const { leaderEpoch } = this.#registration
    this.#epochStartOffset = this.#log.endOffset
    this.#firstFetches = new FirstFetches(leaderEpoch, this.#epochStartOffset)
    this.#assignEpoch()
  }

  /**
   * A truncation, as on a full disk, can remove the epoch together with its first records. Without it, the log could
   * not be compared with a follower that knows an epoch in between, and that follower would wait for the next append.
   */
  #assignEpoch(): void {
    const { leaderEpoch } = this.#registration
    if (this.#log.latestEpoch < leaderEpoch) this.#log.assignLeaderEpoch(leaderEpoch)
  }

  /** Checks the log for newly stored, committed and lost records. */
  #advance(): void {
    if (this.#ended) return
    const log = this.#log
    if (!isServing(log)) {
      this.#failWaiters(0, ErrorCode.KAFKA_STORAGE_ERROR)
      this.#options.moved()
      return
    }
    this.#assignEpoch()
    this.#awaitingFlush.completeTo(log.storedOffset - 1)
    // A full disk or a truncation removed records that a request waits for.
    if (log.endOffset < this.#awaitedEnd) {
      this.#awaitedEnd = log.endOffset
      this.#failWaiters(log.endOffset, ErrorCode.KAFKA_STORAGE_ERROR)
    }
    const before = log.highWatermark
    const { storedOffset, writtenOffset } = log
    log.updateHighWatermark(
      this.#hasEnoughReplicas()
        ? this.isr.highWatermarkCandidate(storedOffset, writtenOffset)
        : this.isr.committedWithOfflineReplicas(storedOffset, writtenOffset, this.#requiredReplicas()),
    )
    this.#awaitingCommit.completeTo(log.highWatermark - 1)
    if (log.highWatermark !== before) this.#options.moved()
  }

  #failWaiters(fromOffset: number, errorCode: number): void {
    const error = new WaitAbortedError(errorCode)
    this.#awaitingFlush.failFrom(fromOffset, error)
    this.#awaitingCommit.failFrom(fromOffset, error)
  }
}

/** A log on a full disk still serves reads. It rejects appends by itself. */
export function isServing(log: PartitionLog): boolean {
  return log.state === 'online' || log.state === 'full'
}

class WaitAbortedError extends Error {
  readonly errorCode: number
  constructor(errorCode: number) {
    super(`all pending requests for the partition were aborted with error code ${errorCode}`)
    this.errorCode = errorCode
  }
}

function codeOf(error: Error): number {
  return error instanceof WaitAbortedError ? error.errorCode : ErrorCode.KAFKA_STORAGE_ERROR
}
