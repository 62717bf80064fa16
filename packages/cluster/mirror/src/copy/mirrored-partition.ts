/** The progress and reported status of one mirrored partition, during one leader epoch of this broker. */

import type { Partition } from '@ottla/broker'
import type { PartitionLog } from '@ottla/log'
import type { PartitionReport, ReportedState, SwitchRecord } from '@ottla/platform'
import { BatchBuilder, type DesiredMirrorState, ErrorCode, errorInfo, type MirrorTopicState } from '@ottla/protocol'
import type { MirrorBroker, MirrorWorld } from '../world.ts'

/** A permanent error. The partition's next leader inherits it through the status report. */
export class DivergenceError extends Error {
  override name = 'DivergenceError'
}

interface PartitionWorld extends Pick<MirrorWorld, 'logger'> {
  readonly broker: Pick<MirrorBroker, 'runBetweenImages' | 'clock' | 'id'> & {
    readonly replicas: Pick<MirrorBroker['replicas'], 'truncateAsLeader'>
  }
}

export class MirroredPartition {
  readonly partition: Partition
  readonly log: PartitionLog
  readonly leaderEpoch: number
  topicState: MirrorTopicState
  order: DesiredMirrorState
  /** Why nothing is copied at the moment. */
  blockedReason: string | null = 'the source has not responded yet'
  gap: string | null
  /** See `SwitchRecords`. */
  switchRecord: SwitchRecord | 'pending' | null = null
  readonly #world: PartitionWorld
  #failure: string | null
  #sourceEnd: number | null
  #lastContactMs: number | null
  #caughtUpMs: number | null
  /** A source end offset that the mirror has yet to reach, and when it was observed. */
  #catchUpTarget: { readonly end: number; readonly atMs: number } | null = null
  #isTruncating = false

  /** `previousReport` is the last report of an earlier leader. */
  constructor(
    world: PartitionWorld,
    partition: Partition,
    topicState: MirrorTopicState,
    order: DesiredMirrorState,
    previousReport?: PartitionReport,
  ) {
    this.#world = world
    this.partition = partition
    this.log = partition.log!
    this.leaderEpoch = partition.leaderEpoch
    this.topicState = topicState
    this.order = order
    this.gap = previousReport?.gap ?? null
    this.#failure = previousReport?.state === 'failed' ? previousReport.reason : null
    this.#sourceEnd = previousReport?.sourceEnd ?? null
    this.#lastContactMs = previousReport?.lastContactMs ?? null
    this.#caughtUpMs = previousReport?.caughtUpMs ?? null
  }

  get name(): string {
    return `${this.partition.topic}-${this.partition.index}`
  }

  get isLeader(): boolean {
    return this.partition.isLeader && this.partition.leaderEpoch === this.leaderEpoch
  }

  /** True if batches of the source may be appended now. */
  get isCopying(): boolean {
    const { truncateTo, stoppedAt } = this.topicState
    return this.#shouldCopy && this.isLeader && truncateTo === undefined && stoppedAt === undefined
  }

  get #shouldCopy(): boolean {
    return (this.order === 'mirroring' || this.order === 'promoting') && this.#failure === null
  }

  /** Call it with each response of the source, after its records were appended. */
  recordSourceEnd(end: number): void {
    const atMs = this.#world.broker.clock.now()
    const { cleanupCompact, deleteRetentionMs } = this.log.config
    if (cleanupCompact && atMs - (this.#caughtUpMs ?? atMs) > deleteRetentionMs && end > (this.#sourceEnd ?? end)) {
      this.gap ??= 'the mirror was behind for longer than delete.retention.ms, so it may lack tombstones and markers'
    }
    this.blockedReason = null
    this.#sourceEnd = end
    this.#lastContactMs = atMs
    this.#updateCaughtUpTime()
    this.#catchUpTarget ??= { end, atMs }
    this.#updateCaughtUpTime()
  }

  /** A DivergenceError stops the partition permanently. Other errors are reported until the next response. */
  failed(error: Error): void {
    if (!(error instanceof DivergenceError)) {
      this.blockedReason = error.message
      return
    }
    const remedy = `To copy the topic again, run: ottla topic delete ${this.partition.topic}`
    this.#failure = `${error.message}. The mirror keeps its records. ${remedy}`
    this.#world.logger.log('error', 'stopped mirroring a partition after an error', {
      partition: this.name,
      reason: this.#failure,
    })
  }

  /** Runs `truncate` while no metadata is applied, unless the leader has changed. Rejects if it fails. */
  truncate(truncate: (log: PartitionLog) => Promise<void>): Promise<void> {
    const { broker } = this.#world
    return new Promise((resolve, reject) => {
      broker.runBetweenImages(async () => {
        const isAllowed = this.isLeader && this.#shouldCopy && this.partition.isReadOnly
        await (isAllowed ? broker.replicas.truncateAsLeader(this.partition, truncate) : Promise.resolve()).then(
          resolve,
          reject,
        )
      })
    })
  }

  /** Performs the pending steps of a switchover, all of which are idempotent. */
  advance(): void {
    if (!this.isLeader) return
    if (this.#needsSwitchRecord) this.#appendSwitchRecord()
    if (this.topicState.stoppedAt !== undefined && !this.#needsSwitchRecord) this.#abortOpenTransactions()
    const offset = this.topicState.truncateTo?.[this.partition.index]
    if (offset === undefined || offset >= this.log.endOffset || !this.#shouldCopy || this.#isTruncating) return
    if (offset < this.log.logStartOffset) {
      this.failed(
        new DivergenceError(
          `cannot truncate: all records of this partition were written after the switchover at offset ${offset}`,
        ),
      )
      return
    }
    // The truncation is local, so remote segments would keep the removed records.
    if (this.log.isTiered) {
      this.failed(
        new DivergenceError(`a topic with tiered storage cannot be truncated to the switchover at offset ${offset}`),
      )
      return
    }
    this.#isTruncating = true
    void this.truncate((log) => log.truncateTo(offset))
      .catch((error: Error) => this.failed(error))
      .finally(() => (this.#isTruncating = false))
  }

  report(): PartitionReport {
    const { topic, topicId, index: partition } = this.partition
    this.#updateCaughtUpTime()
    const [state, reason] = this.#state()
    return {
      topic,
      topicId,
      partition,
      leaderEpoch: this.leaderEpoch,
      state,
      reason,
      end: this.log.highWatermark,
      sourceEnd: this.#sourceEnd,
      lastContactMs: this.#lastContactMs,
      caughtUpMs: this.#caughtUpMs,
      gap: this.gap,
      openTransactions: this.#openTransactions().length,
    }
  }

  #state(): [state: ReportedState, reason: string | null] {
    const { truncateTo, stoppedAt } = this.topicState
    if (this.order === 'stopping' || stoppedAt !== undefined) {
      // A follower that has not truncated yet would mistake its old records for new ones of the same epoch.
      const reason = (truncateTo === undefined ? null : this.#untruncatedReason()) ?? this.#uncommittedReason()
      if (reason !== null) return ['stopping', reason]
      if (this.#needsSwitchRecord) return ['stopped', null]
      return [stoppedAt !== undefined && this.#openTransactions().length === 0 ? 'aborted' : 'stopped', null]
    }
    if (this.#failure !== null) return ['failed', this.#failure]
    if (this.order === 'paused') return ['paused', null]
    if (truncateTo !== undefined) {
      if (this.log.endOffset > (truncateTo[this.partition.index] ?? Infinity)) return ['truncating', null]
      const reason = this.#untruncatedReason()
      return [reason === null ? 'truncated' : 'truncating', reason]
    }
    return [this.blockedReason === null ? 'mirroring' : 'waiting', this.blockedReason]
  }

  /** The record is the first one after the stop, so a new leader can tell whether it exists. */
  get #needsSwitchRecord(): boolean {
    return this.switchRecord !== null && this.log.endOffset === this.topicState.stoppedAt?.[this.partition.index]
  }

  /** If the append fails, the next `advance` retries it. */
  #appendSwitchRecord(): void {
    if (this.switchRecord === null || this.switchRecord === 'pending') return
    const { key, value } = this.switchRecord
    const builder = new BatchBuilder({ baseOffset: this.log.endOffset })
    builder.append(this.#world.broker.clock.now(), Buffer.from(key), Buffer.from(value))
    this.partition.leaderRole!.appendMirrored(builder.build())
  }

  #uncommittedReason(): string | null {
    return this.log.highWatermark < this.log.endOffset ? 'the latest records are not sufficiently replicated' : null
  }

  #untruncatedReason(): string | null {
    const { registration, leaderRole } = this.partition
    const untruncated = registration.replicas.filter((id) => {
      const end = leaderRole?.isr.followerEndOffset(id) ?? -1
      return id !== this.#world.broker.id && (end < 0 || end > this.log.endOffset)
    })
    return untruncated.length === 0 ? null : `the replicas on brokers ${untruncated.join(', ')} are not truncated yet`
  }

  #openTransactions(): ReturnType<PartitionLog['activeProducers']> {
    return this.log.activeProducers().filter(({ currentTransactionStartOffset }) => currentTransactionStartOffset >= 0)
  }

  /** These transactions' coordinator is in the source. Without a marker, they would block `read_committed` forever. */
  #abortOpenTransactions(): void {
    for (const { producerId, producerEpoch, coordinatorEpoch } of this.#openTransactions()) {
      const marker = { producerId, producerEpoch, coordinatorEpoch: Math.max(0, coordinatorEpoch), committed: false }
      const result = this.partition.leaderRole!.appendMarker(marker)
      const errorCode = typeof result === 'number' ? result : result.errorCode
      if (errorCode !== ErrorCode.NONE) this.blockedReason = errorInfo(errorCode).text
    }
  }

  #updateCaughtUpTime(): void {
    if (this.#catchUpTarget === null || this.log.highWatermark < this.#catchUpTarget.end) return
    this.#caughtUpMs = this.#catchUpTarget.atMs
    this.#catchUpTarget = null
  }
}
