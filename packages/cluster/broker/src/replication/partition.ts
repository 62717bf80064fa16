/**
 * One replica of a partition on this broker: its log, and the role that the cluster metadata gives it.
 *
 * | role | appends | reads |
 * | --- | --- | --- |
 * | leader (`LeaderRole`) | yes | yes |
 * | follower (`FollowerRole`) | NOT_LEADER_OR_FOLLOWER | only consumers, up to its high watermark (KIP-392) |
 * | none, because there is no log | KAFKA_STORAGE_ERROR | KAFKA_STORAGE_ERROR |
 *
 * Only `becomeLeader`, `becomeFollower` and `close` change the role. `ReplicaManager` calls them when it applies an
 * image.
 */
import { assert, type Uuid } from '@ottla/base'
import type { AppendResult, PartitionLog, Retainer } from '@ottla/log'
import { LEADER_RECOVERING, type PartitionRegistration } from '@ottla/metadata'
import { batchProducerId, ErrorCode, type LostOffsets, type PurgeState, type RecordSummary } from '@ottla/protocol'
import type { EndTransaction } from '@ottla/state-machine'
import type { TopicMirror } from '../config/topic-mirror.ts'
import { TrafficMeter } from '../telemetry/traffic-meter.ts'
import { VerificationGuards } from '../transactions/verification-guards.ts'
import { FollowerRole } from './follower-role.ts'
import type { ReplicationContext } from './in-sync-replicas.ts'
import { ACKS_ALL, isServing, LeaderRole } from './leader-role.ts'

export { ACKS_ALL, ACKS_NONE } from './leader-role.ts'

/**
 * Coordinators cannot wait for the budget of unwritten bytes. Each of their partitions may exceed it by this much, so
 * that groups and transactions keep working while producers are held back.
 */
const COORDINATOR_ALLOWANCE_BYTES = 1024 * 1024

export interface PartitionListener {
  /**
   * The high watermark, the last stable offset, the log start, the state of the log or the role has changed. Fetch
   * sessions do not read an idle partition, so they miss any change that is not reported here.
   */
  moved(partition: Partition): void
  /** More records are available to followers, so their delayed fetches must be retried. */
  written(partition: Partition): void
  /** The leader proposes a new ISR, which is in `leaderRole.isr.proposed`. */
  isrProposed(partition: Partition): void
}

const REPAIR_TIMEOUT_MS = 60_000

export interface PartitionOptions {
  readonly topic: string
  readonly topicId: Uuid
  readonly index: number
  readonly brokerId: number
  readonly registration: PartitionRegistration
  /** null if the log could not be created or opened. */
  readonly log: PartitionLog | null
  /** The current value of the topic's `min.insync.replicas`. */
  readonly minInsyncReplicas: () => number
  /** The current value of `TopicConfig.mirror`. If absent, the topic never is a mirror. */
  readonly mirror?: () => TopicMirror | null
  /** True if the broker did not shut down cleanly before it opened the log. */
  readonly hasCrashed?: boolean
  /** The offsets that the broker suspects or reports to be lost. */
  readonly lostRanges?: () => readonly LostOffsets[]
  readonly rules: ReplicationContext
  readonly listener: PartitionListener
}

/** The client does not know the leader epoch. Other negative epochs are treated as old ones. */
const ANY_EPOCH = -1

export class Partition {
  readonly topic: string
  readonly topicId: Uuid
  readonly index: number
  /** null if the log could not be created or opened. */
  readonly log: PartitionLog | null
  /** Guards for transactions that are being verified with their coordinator. */
  readonly verificationGuards: VerificationGuards = new VerificationGuards()
  /** Bytes that producers have appended to this replica. Replication is excluded. */
  readonly bytesIn: TrafficMeter = new TrafficMeter()
  /** Bytes that consumers have fetched from this replica. Replication is excluded. */
  readonly bytesOut: TrafficMeter = new TrafficMeter()
  /** Set if the search of `awaitsRemoteLog` finds segments only in the metadata. Accepting the loss then ends it. */
  lacksRemoteObjects = false
  readonly #options: PartitionOptions
  #hasFollowed = false
  #searchedRemoteLogInEpoch: number | null = null
  #repairDeadlineMs: number | null = null
  #outdatedInEpoch: number | null = null
  #registration: PartitionRegistration
  #leader: LeaderRole | null = null
  #follower: FollowerRole | null = null

  constructor(options: PartitionOptions) {
    const { topic, topicId, index, log, registration } = options
    this.topic = topic
    this.topicId = topicId
    this.index = index
    this.log = log
    this.#options = options
    this.#registration = registration
    if (log === null) return
    log.hasOtherReplica = () => this.#expectsRepair()
    // A tombstone that was copied with its delete horizon may precede the removal of the values that it cancels.
    log.tombstoneRemovalOffset = () => Math.min(log.firstDirtyOffset, this.#leader?.beginCompaction() ?? Infinity)
    this.#reportChangesOf(log)
  }

  /**
   * Called at each read of a damaged batch. A follower outside the ISR may only be restarting, so it gets some time.
   */
  #expectsRepair(): boolean {
    const { isr, replicas } = this.#registration
    const { brokerId, rules } = this.#options
    if (isr.some((id) => id !== brokerId)) return true
    this.#repairDeadlineMs ??= rules.now() + REPAIR_TIMEOUT_MS
    return replicas.length > 1 && rules.now() < this.#repairDeadlineMs
  }

  /** `topic-partition`. */
  get name(): string {
    return `${this.topic}-${this.index}`
  }

  get registration(): PartitionRegistration {
    return this.#registration
  }

  get leaderEpoch(): number {
    return this.#registration.leaderEpoch
  }

  get isLeader(): boolean {
    return this.#leader !== null
  }

  /** True if the topic is a mirror of a topic in another cluster. */
  get isReadOnly(): boolean {
    return this.#options.mirror?.()?.isReadOnly === true
  }

  /** The restore that fills the topic from a backup, or null. */
  get restoreId(): string | null {
    const mirror = this.#options.mirror?.()
    return mirror?.isReadOnly === true ? (mirror.restoreId ?? null) : null
  }

  /** null if this broker is not the leader. */
  get leaderRole(): LeaderRole | null {
    return this.#leader
  }

  /** null if this broker is not a follower. */
  get followerRole(): FollowerRole | null {
    return this.#follower
  }

  /** See `LeaderRole`. 0 if this broker is not the leader. */
  get epochStartOffset(): number {
    return this.#leader?.epochStartOffset ?? 0
  }

  /** -1 if there is no log. */
  get highWatermark(): number {
    return this.log?.highWatermark ?? -1
  }

  /** True if this broker is the leader and some replica is not in the ISR. */
  get isUnderReplicated(): boolean {
    return this.isLeader && this.#registration.isr.length < this.#registration.replicas.length
  }

  /** null if the follower is beyond the compacted part of the log. A leader may have resigned since its read. */
  purgeStateFor(followerId: number, fetchOffset: number): PurgeState | null {
    const { firstDirtyOffset, purgeOffset: stored } = this.log!
    if (fetchOffset >= Math.max(firstDirtyOffset, stored)) return null
    // After an unclean election of a partial copy, the offsets beyond its end belong to new records.
    const ownEnd = Math.max(firstDirtyOffset, this.#leader?.epochStartOffset ?? Infinity)
    const purgeOffset = Math.min(stored, ownEnd)
    const missedCompactions = this.#leader?.missedCompactions(followerId) ?? -1
    return { purgeOffset, cleanedOffset: Math.max(firstDirtyOffset, purgeOffset), missedCompactions }
  }

  /** This follower lacks tombstones or records that it cannot append. The next leader decides anew. */
  markOutdated(): void {
    this.#outdatedInEpoch = this.leaderEpoch
    this.log!.reportConditionChange()
  }

  /**
   * True if the log must be replaced. It then lacks committed records, so a member of the ISR has stale metadata, and
   * waits for its removal.
   */
  get isOutdated(): boolean {
    return this.#outdatedInEpoch === this.leaderEpoch && !this.#registration.isr.includes(this.#options.brokerId)
  }

  /**
   * True if this leader has lost the end of its log, and must first look for remote segments. It serves nothing
   * meanwhile, because a new record would cut the log off from them. An unclean election prefers availability, so a
   * replicated partition waits only if its log is empty.
   */
  get awaitsRemoteLog(): boolean {
    const { log } = this
    if (log?.isTiered !== true || this.#leader === null) return false
    if (this.#searchedRemoteLogInEpoch === this.leaderEpoch) return false
    if (!isServing(log) || (log.endOffset > 0 && this.#registration.replicas.length > 1)) return false
    return this.#options.lostRanges?.().some(({ from }) => from >= log.endOffset) === true
  }

  endRemoteLogSearch(): void {
    this.#searchedRemoteLogInEpoch = this.leaderEpoch
  }

  becomeLeader(registration: PartitionRegistration): void {
    const { log } = this
    assert(registration.leader === this.#options.brokerId, 'the registration names this broker as the leader')
    this.#updateRegistration(registration)
    void this.#follower?.end()
    this.#follower = null
    if (this.#leader !== null) {
      this.#leader.update(registration)
    } else if (log !== null) {
      const { brokerId, minInsyncReplicas, rules, listener } = this.#options
      const moved = (): void => listener.moved(this)
      const written = (): void => listener.written(this)
      const isrProposed = (): void => listener.isrProposed(this)
      const options = { brokerId, log, minInsyncReplicas, rules, moved, written, isrProposed }
      this.#leader = new LeaderRole(options, registration)
    }
    this.#options.listener.moved(this)
  }

  becomeFollower(registration: PartitionRegistration): void {
    this.#updateRegistration(registration)
    this.#resign(ErrorCode.NOT_LEADER_OR_FOLLOWER)
    if (this.log !== null) this.#follower ??= new FollowerRole(this.log, () => this.#options.listener.moved(this))
    if (!this.#hasFollowed && this.#options.hasCrashed === true) this.#follower?.sawCrash()
    this.#hasFollowed = true
    if (registration.leaderRecoveryState === LEADER_RECOVERING) this.#follower?.sawUncleanElection()
    this.#options.listener.moved(this)
  }

  /** Call this when the topic is deleted or the broker stops. Waiting requests get `errorCode`. Idempotent. */
  close(errorCode: number): void {
    this.#resign(errorCode)
    void this.#follower?.end()
    this.#follower = null
    this.#options.listener.moved(this)
  }

  /**
   * NONE if this broker is the leader in the given epoch (-1: any epoch). FENCED_LEADER_EPOCH for an older epoch,
   * UNKNOWN_LEADER_EPOCH for a newer one (KIP-320).
   */
  checkLeader(currentLeaderEpoch: number): number {
    const error = this.checkReplica(currentLeaderEpoch)
    return error === ErrorCode.NONE && this.#leader === null ? ErrorCode.NOT_LEADER_OR_FOLLOWER : error
  }

  /** Like `checkLeader`, but also accepts a follower. */
  checkReplica(currentLeaderEpoch: number): number {
    if (currentLeaderEpoch !== ANY_EPOCH) {
      if (currentLeaderEpoch < this.leaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH
      if (currentLeaderEpoch > this.leaderEpoch) return ErrorCode.UNKNOWN_LEADER_EPOCH
    }
    if (this.log === null) return ErrorCode.KAFKA_STORAGE_ERROR
    if (this.#leader === null ? this.#follower === null : this.awaitsRemoteLog) return ErrorCode.NOT_LEADER_OR_FOLLOWER
    return isServing(this.log) ? ErrorCode.NONE : ErrorCode.KAFKA_STORAGE_ERROR
  }

  /**
   * Appends a client's batch. Returns the result of the log, or an error code if this broker cannot accept it. With
   * acks=all it returns NOT_ENOUGH_REPLICAS if the ISR is smaller than `min.insync.replicas`. A mirror returns
   * POLICY_VIOLATION. For `summary` see `AppendOptions`.
   */
  append(batch: Buffer, acks: number, retainer: Retainer | null, summary?: RecordSummary): AppendResult | number {
    const error = this.checkLeader(ANY_EPOCH)
    if (error !== ErrorCode.NONE) return error
    const mirror = this.#options.mirror?.() ?? null
    if (mirror?.isReadOnly === true) return ErrorCode.POLICY_VIOLATION
    if (mirror !== null) this.#removeMirroredProducer(batchProducerId(batch, 0), mirror)
    return this.#leader!.append(batch, 'client', acks, retainer, summary)
  }

  /** Appends a coordinator's batch with the rules of acks=all. Returns REQUEST_TIMED_OUT if the disk is far behind. */
  appendAsCoordinator(batch: Buffer): AppendResult | number {
    const error = this.checkLeader(ANY_EPOCH)
    if (error !== ErrorCode.NONE) return error
    const log = this.log!
    if (log.unwrittenBudget?.isExhausted === true && log.unwrittenBytes > COORDINATOR_ALLOWANCE_BYTES) {
      return ErrorCode.REQUEST_TIMED_OUT
    }
    return this.#leader!.append(batch, 'coordinator', ACKS_ALL, null)
  }

  /** Appends the marker that ends a producer's transaction, with the rules of acks=all. */
  appendMarker(marker: EndTransaction): AppendResult | number {
    this.verificationGuards.ended(marker)
    const error = this.checkLeader(ANY_EPOCH)
    if (error !== ErrorCode.NONE) return error
    const mirror = this.#options.mirror?.() ?? null
    if (mirror?.isReadOnly === false) this.#removeMirroredProducer(marker.producerId, mirror)
    return this.#leader!.appendMarker(marker)
  }

  /** See `LeaderRole`. If this broker is not the leader, `done` gets the error immediately. */
  whenAcknowledged(lastOffset: number, acks: number, done: (errorCode: number) => void): void {
    if (this.#leader === null) done(this.checkLeader(ANY_EPOCH))
    else this.#leader.whenAcknowledged(lastOffset, acks, done)
  }

  /** See `LeaderRole`. If this broker is not the leader, `done` gets the error immediately. */
  whenCommitted(lastOffset: number, done: (errorCode: number) => void): void {
    if (this.#leader === null) done(this.checkLeader(ANY_EPOCH))
    else this.#leader.whenCommitted(lastOffset, done)
  }

  /** Deletes the records below `offset` (DeleteRecords). Resolves to an error code. */
  async deleteRecordsTo(offset: number): Promise<number> {
    const error = this.checkLeader(ANY_EPOCH)
    if (error !== ErrorCode.NONE) return error
    const result = await this.log!.deleteRecordsTo(offset)
    this.#options.listener.moved(this)
    return result
  }

  /**
   * A local producer can have the id of one in the mirrored batches. Its first batch would look like a duplicate, and
   * would be acknowledged without being written.
   */
  #removeMirroredProducer(producerId: number, mirror: TopicMirror & { isReadOnly: false }): void {
    if (producerId >= mirror.producerIdFloor) return
    const log = this.log!
    const { lastStableOffset } = log
    log.forgetProducerBelow(producerId, mirror.stoppedAt[this.index] ?? 0)
    if (log.lastStableOffset !== lastStableOffset) this.#options.listener.moved(this)
  }

  /** Retention and disk errors change the log in any role. The listener lasts as long as the log. */
  #reportChangesOf(log: PartitionLog): void {
    let { state, logStartOffset } = log
    log.onStored(() => {
      if (log.state === state && log.logStartOffset === logStartOffset) return
      state = log.state
      logStartOffset = log.logStartOffset
      this.#options.listener.moved(this)
    })
  }

  #updateRegistration(next: PartitionRegistration): void {
    const { leader, leaderEpoch, partitionEpoch } = this.#registration
    assert(next.partitionEpoch >= partitionEpoch, 'the partition epoch never decreases')
    assert(next.leaderEpoch >= leaderEpoch, 'the leader epoch never decreases')
    assert(next.leader === leader || next.leaderEpoch > leaderEpoch, 'a new leader has a new leader epoch')
    this.#registration = next
  }

  #resign(errorCode: number): void {
    const leader = this.#leader
    // Clear the role before completing requests, because their callbacks may inspect the partition.
    this.#leader = null
    leader?.end(errorCode)
  }
}
