/**
 * The leader's view of its followers and of the in-sync replica set (ISR).
 *
 * Only the controller changes the ISR. The leader proposes a change. It learns the result when the metadata has a new
 * partition epoch. Until then, the leader does not know whether the old ISR or the proposed one is valid, and the
 * controller may elect a new leader from either of them. So a record is committed only when all replicas of both have
 * it.
 */
import { assert } from '@ottla/base'
import { minOf } from '@ottla/base/arrays'
import { DIRECTORY_LOST, directoryOf, type PartitionRegistration } from '@ottla/metadata'

export interface ReplicationContext {
  /** The time of a monotonic clock, in ms. */
  now(): number
  /** `replica.lag.time.max.ms`. */
  readonly lagTimeMaxMs: number
  /**
   * True if the broker is unfenced, is not shutting down, and has this epoch (-1 matches any). The controller admits no
   * other brokers to an ISR.
   */
  isEligible(brokerId: number, brokerEpoch: number): boolean
}

interface FollowerState {
  /** The follower has stored all records below this offset. -1 before its first fetch in this leader epoch. */
  endOffset: number
  /** The epoch of the follower's broker. -1 if it is unknown. */
  brokerEpoch: number
  /** The last time at which the follower had all records of the leader. */
  lastCaughtUpMs: number
  lastFetchMs: number
  /** The end of the leader's log at the follower's last fetch. */
  leaderEndAtFetch: number
  /** True if the follower's last fetch reached the leader's log end as of the fetch before it. */
  keepsUp: boolean
}

export class InSyncReplicas {
  readonly #brokerId: number
  readonly #context: ReplicationContext
  readonly #followers = new Map<number, FollowerState>()
  #registration: PartitionRegistration
  #proposed: readonly number[] | null = null

  constructor(brokerId: number, context: ReplicationContext, registration: PartitionRegistration) {
    this.#brokerId = brokerId
    this.#context = context
    this.#registration = registration
    this.#beginEpoch()
  }

  /** The ISR that the leader has proposed to the controller. null if there is no open proposal. */
  get proposed(): readonly number[] | null {
    return this.#proposed
  }

  update(registration: PartitionRegistration): void {
    const { leaderEpoch, partitionEpoch, isr } = this.#registration
    this.#registration = registration
    // The controller also removes followers that were caught up a moment ago, as when their disk fails. The high
    // watermark must not wait for them until they have caught up again.
    for (const [id, follower] of this.#followers) {
      if (isr.includes(id) && !registration.isr.includes(id)) follower.lastCaughtUpMs = -Infinity
    }
    // If the partition epoch is still the same, the controller has not decided about the proposal.
    if (registration.partitionEpoch !== partitionEpoch) this.#proposed = null
    if (registration.leaderEpoch !== leaderEpoch) this.#beginEpoch()
  }

  /** Records a follower's fetch at `endOffset`. `leaderEnd` is the leader's current fetchable end offset. */
  fetched(brokerId: number, endOffset: number, brokerEpoch: number, leaderEnd: number): void {
    const now = this.#context.now()
    let follower = this.#followers.get(brokerId) ?? unknownFollower(-Infinity)
    // The broker has restarted after it sent this request. It may have lost its last records, so ignore the request.
    if (brokerEpoch < follower.brokerEpoch) return
    // A restarted follower may be throttled, so its earlier progress must not make the high watermark wait for it.
    if (brokerEpoch > follower.brokerEpoch && !this.isInMaximalIsr(brokerId)) follower = unknownFollower(-Infinity)
    this.#followers.set(brokerId, follower)
    // Under constant writes no follower reaches the log end. Reaching the end as of its previous fetch suffices.
    follower.keepsUp = endOffset >= Math.min(leaderEnd, follower.leaderEndAtFetch)
    if (endOffset >= leaderEnd) follower.lastCaughtUpMs = now
    else if (follower.keepsUp) follower.lastCaughtUpMs = Math.max(follower.lastCaughtUpMs, follower.lastFetchMs)
    follower.endOffset = endOffset
    follower.brokerEpoch = brokerEpoch
    follower.lastFetchMs = now
    follower.leaderEndAtFetch = leaderEnd
  }

  /**
   * A fetch session skips `fetched` for an idle partition. When the idle period ends, it reports the age of its last
   * request instead, so that the follower's lag counts from there.
   */
  wasCaughtUp(brokerId: number, agoMs: number): void {
    const timeMs = this.#context.now() - agoMs
    const follower = this.#followers.get(brokerId)
    if (follower === undefined || !this.isInMaximalIsr(brokerId)) return
    follower.lastCaughtUpMs = Math.max(follower.lastCaughtUpMs, timeMs)
  }

  /** The offset to which the high watermark may advance: the minimum end offset over the maximal ISR. */
  highWatermarkCandidate(ownEnd: number, leaderEnd: number): number {
    const { replicas } = this.#registration
    if (replicas.length === 1) return ownEnd
    let smallest = ownEnd
    for (const id of replicas) {
      if (id === this.#brokerId) continue
      const end = this.followerEndOffset(id)
      if (end < smallest && this.isAwaited(id, leaderEnd)) smallest = end
    }
    return smallest
  }

  /**
   * For an ISR below `minInsyncReplicas`: the offset below which records are still committed, or -1. Followers on
   * full disks cannot join the ISR, and can delete only committed records, so they would otherwise wait for each other.
   * A record qualifies if that many replicas have stored it, including every replica that could be elected.
   */
  committedWithOfflineReplicas(ownEnd: number, leaderEnd: number, minInsyncReplicas: number): number {
    const { replicas, isr, elr } = this.#registration
    const endOf = (id: number): number => (id === this.#brokerId ? ownEnd : this.followerEndOffset(id))
    const ends = replicas.filter((id) => isr.includes(id) || this.#fetchesWhileOffline(id)).map(endOf)
    const storedByEnough = ends.sort((a, b) => b - a)[minInsyncReplicas - 1] ?? -1
    return Math.min(storedByEnough, minOf(elr.map(endOf)), this.highWatermarkCandidate(ownEnd, leaderEnd))
  }

  #fetchesWhileOffline(id: number): boolean {
    if (directoryOf(this.#registration, id) !== DIRECTORY_LOST) return false
    return this.msSinceFetch(id) <= this.#context.lagTimeMaxMs && this.#context.isEligible(id, this.brokerEpochOf(id))
  }

  /**
   * True if the high watermark waits for this follower. That includes one that is about to join the ISR, which might
   * otherwise never reach the high watermark.
   */
  isAwaited(brokerId: number, leaderEnd: number): boolean {
    return this.isInMaximalIsr(brokerId) || this.#isJoining(brokerId, this.#followers.get(brokerId), leaderEnd)
  }

  /** The maximal ISR is the union of the committed ISR and the proposed one (KIP-497). */
  isInMaximalIsr(brokerId: number): boolean {
    return this.#registration.isr.includes(brokerId) || this.#proposed?.includes(brokerId) === true
  }

  /**
   * Proposes to add a follower to the ISR. It must have all records below `requiredEnd`. With `mustKeepUp`, it must
   * also have all records that the leader had at the follower's previous fetch. Returns true if there is a new
   * proposal.
   */
  maybeExpandIsr(brokerId: number, requiredEnd: number, mustKeepUp: boolean): boolean {
    const { isr, replicas } = this.#registration
    const follower = this.#followers.get(brokerId)
    if (this.#proposed !== null || follower === undefined || isr.includes(brokerId)) return false
    if (!replicas.includes(brokerId) || follower.endOffset < requiredEnd) return false
    if (mustKeepUp && !follower.keepsUp) return false
    if (directoryOf(this.#registration, brokerId) === DIRECTORY_LOST) return false
    if (!this.#context.isEligible(brokerId, follower.brokerEpoch)) return false
    this.#propose([...isr, brokerId])
    return true
  }

  /**
   * Proposes to remove followers that have been behind for `replica.lag.time.max.ms`. Returns true if there is a new
   * proposal.
   */
  maybeShrinkIsr(leaderEnd: number): boolean {
    const { isr } = this.#registration
    if (this.#proposed !== null || isr.length < 2) return false
    const caughtUpReplicas = isr.filter(
      (id) => id === this.#brokerId || this.#isCaughtUp(this.#followers.get(id), leaderEnd),
    )
    if (caughtUpReplicas.length === isr.length) return false
    this.#propose(caughtUpReplicas)
    return true
  }

  /** Call this when the controller has rejected the proposal, so that the ISR is known to be unchanged. */
  refused(): void {
    this.#proposed = null
  }

  /** The follower has stored everything below this offset. -1 if it has not fetched yet. */
  followerEndOffset(brokerId: number): number {
    return this.#followers.get(brokerId)?.endOffset ?? -1
  }

  /** Infinity if the follower has not fetched in this leader epoch. */
  msSinceFetch(brokerId: number): number {
    return this.#context.now() - (this.#followers.get(brokerId)?.lastFetchMs ?? -Infinity)
  }

  /** -1 if the follower has not sent its broker epoch. */
  brokerEpochOf(brokerId: number): number {
    return this.#followers.get(brokerId)?.brokerEpoch ?? -1
  }

  /** Resets the follower states, because followers may truncate their logs in the new epoch. */
  #beginEpoch(): void {
    const now = this.#context.now()
    this.#proposed = null
    this.#followers.clear()
    for (const id of this.#registration.isr) {
      if (id !== this.#brokerId) this.#followers.set(id, unknownFollower(now))
    }
  }

  #propose(isr: readonly number[]): void {
    assert(this.#proposed === null, 'a leader has one open proposal at a time')
    assert(isr.includes(this.#brokerId), 'a leader stays in its ISR')
    this.#proposed = isr
  }

  #isJoining(id: number, follower: FollowerState | undefined, leaderEnd: number): boolean {
    if (follower === undefined || follower.endOffset < 0) return false
    if (directoryOf(this.#registration, id) === DIRECTORY_LOST) return false
    return this.#isCaughtUp(follower, leaderEnd) && this.#context.isEligible(id, follower.brokerEpoch)
  }

  #isCaughtUp(follower: FollowerState | undefined, leaderEnd: number): boolean {
    if (follower === undefined) return false
    return (
      follower.endOffset >= leaderEnd || this.#context.now() - follower.lastCaughtUpMs <= this.#context.lagTimeMaxMs
    )
  }
}

function unknownFollower(lastCaughtUpMs: number): FollowerState {
  return {
    endOffset: -1,
    brokerEpoch: -1,
    lastCaughtUpMs,
    lastFetchMs: -Infinity,
    leaderEndAtFetch: Infinity,
    keepsUp: false,
  }
}
