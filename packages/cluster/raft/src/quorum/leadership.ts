/**
 * The leader's replica state in one epoch, like Kafka's LeaderState. It determines the high watermark and drives the
 * check-quorum timer.
 */
import { ZERO_UUID } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import type { ReplicaKey, Voter, VoterSet } from './interface.ts'
import type { LogView } from './log-view.ts'
import { isSameVoter } from './voter-set.ts'

/** An observer that has not fetched for this many ms is removed. */
const OBSERVER_SESSION_TIMEOUT_MS = 300_000
/** An observer counts as caught up if it has fetched within this time and has reached the log end at least once. */
const CAUGHT_UP_WINDOW_MS = 3_600_000
/** A leader returns to the normal check-quorum timeout once a majority has fetched promptly for this long. */
const BACKOFF_RESET_MS = 30_000

export interface ReplicaState {
  readonly key: ReplicaKey
  /** The replica has flushed all records below this offset. -1 if it has not fetched in this epoch. */
  endOffset: number
  /** Monotonic; -Infinity: never. */
  lastFetchMs: number
  lastCaughtUpMs: number
  /** The end of the leader's log at the replica's last fetch. */
  leaderEndOffset: number
}

/** A Fetch that waits for new records. */
export interface DelayedFetch {
  readonly id: number
  readonly version: number
  readonly listenerName: string
  readonly replica: ReplicaKey
  readonly fetchOffset: number
  readonly lastFetchedEpoch: number
  readonly maxBytes: number
  readonly expiresAtMs: number
}

interface AddressCheck {
  readonly address: string
  state: 'pending' | 'unreachable' | 'reachable'
}

/** A change of the voters that a client waits for. */
export interface PendingVoterChange {
  readonly api: 'AddRaftVoter' | 'RemoveRaftVoter'
  /** null once the response is sent. */
  requestId: number | null
  readonly expiresAtMs: number
  /** The new voter. null for a removal. */
  readonly voter: Pick<Voter, 'id' | 'directoryId' | 'endpoints'> | null
  readonly ackWhenCommitted: boolean
  /** The offset of the VotersRecord. null if it is not appended yet. */
  offset: number | null
}

/** The reason why the leader refuses to change the voters now. */
interface Refusal {
  readonly errorCode: number
  readonly message: string
}

export class Leadership {
  readonly name = 'Leader'
  readonly self: ReplicaKey
  readonly epochStartOffset: number
  /** -1 until a record of this epoch is committed. */
  highWatermark = -1
  /** By id. */
  voters: Map<number, ReplicaState> = new Map()
  /** By id and directory. */
  readonly observers: Map<string, ReplicaState> = new Map()
  readonly delayedFetches: DelayedFetch[] = []
  change: PendingVoterChange | null = null
  /**
   * With kraft.version 0: the voter details reported since this leader was elected. An upgrade writes them to the log.
   */
  reportedVoters: VoterSet
  /** By voter id: the new address that it has asked for. */
  readonly addressChecks: Map<number, AddressCheck> = new Map()
  /** The requested kraft.version, if an upgrade is appended. */
  requestedKRaftVersion: number | null = null
  /** The reason why the leader must resign, or null. */
  resignReason: string | null = null
  /** The leader resigns at this time unless a majority has fetched. */
  checkQuorumAtMs: number
  /** Stretches the check-quorum timeout, because the slow voter that delayed the election also fetches late. */
  backoffFactor = 1
  beginQuorumEpochAtMs: number
  #majorityContactMs: number
  #lateMajorityContactMs: number
  readonly #fetchedVoters = new Set<number>()

  constructor(self: ReplicaKey, epochStartOffset: number, voters: VoterSet, reported: VoterSet, nowMs: number) {
    this.self = self
    this.epochStartOffset = epochStartOffset
    this.reportedVoters = reported
    this.checkQuorumAtMs = nowMs
    this.beginQuorumEpochAtMs = nowMs
    this.#majorityContactMs = nowMs
    this.#lateMajorityContactMs = nowMs
    this.setVoters(voters)
  }

  /** Replaces the voter set. Replicas keep their state when they move between voter and observer. */
  setVoters(voters: VoterSet): void {
    // An upgrade to kraft.version 1 adds the directories of the voters.
    const withDirectory = ({ id, directoryId }: ReplicaKey): ReplicaKey =>
      voters.find((voter) => voter.id === id && directoryId === ZERO_UUID) ?? { id, directoryId }
    const former = [...this.voters.values()].map((replica) => ({ ...replica, key: withDirectory(replica.key) }))
    const before = [...former, ...this.observers.values()]
    const known = (voter: ReplicaKey): ReplicaState | undefined => before.find(({ key }) => isSameVoter(voter, key))
    this.voters = new Map(voters.map((voter) => [voter.id, { ...(known(voter) ?? newReplica(voter)), key: voter }]))
    this.observers.clear()
    for (const replica of before) {
      if (!voters.some((voter) => isSameVoter(voter, replica.key))) {
        this.observers.set(observerKey(replica.key), replica)
      }
    }
  }

  replica(key: ReplicaKey): ReplicaState {
    const voter = this.voters.get(key.id)
    if (voter !== undefined && isSameVoter(voter.key, key)) return voter
    const observer = this.observers.get(observerKey(key)) ?? newReplica(key)
    this.observers.set(observerKey(key), observer)
    return observer
  }

  recordFetch(key: ReplicaKey, fetchOffset: number, leaderEndOffset: number, nowMs: number): void {
    const replica = this.replica(key)
    if (fetchOffset >= leaderEndOffset) {
      replica.lastCaughtUpMs = nowMs
    } else if (replica.leaderEndOffset > 0 && fetchOffset >= replica.leaderEndOffset) {
      replica.lastCaughtUpMs = Math.max(replica.lastCaughtUpMs, replica.lastFetchMs)
    }
    replica.leaderEndOffset = leaderEndOffset
    replica.lastFetchMs = nowMs
    replica.endOffset = fetchOffset
  }

  /** Records a fetch, and resets the check-quorum timer once a majority has fetched. */
  recordContact(key: ReplicaKey, nowMs: number, timeoutMs: number): void {
    const voter = this.voters.get(key.id)
    if (voter !== undefined && isSameVoter(voter.key, key)) this.#fetchedVoters.add(key.id)
    // The leader counts itself, unless it has removed itself from the voters.
    const needed = Math.floor(this.voters.size / 2) + 1 - (this.voters.has(this.self.id) ? 1 : 0)
    if (this.#fetchedVoters.size < needed) return
    this.#fetchedVoters.clear()
    if (nowMs - this.#majorityContactMs >= timeoutMs / 2) this.#lateMajorityContactMs = nowMs
    else if (nowMs - this.#lateMajorityContactMs >= BACKOFF_RESET_MS) this.backoffFactor = 1
    this.#majorityContactMs = nowMs
    this.checkQuorumAtMs = nowMs + this.backoffFactor * timeoutMs
  }

  /**
   * True if the other voters have a majority without this node, and are alive: they have fetched in the last
   * `timeoutMs`.
   */
  othersCanElect(nowMs: number, timeoutMs: number): boolean {
    const alive = [...this.voters.values()].filter(
      ({ key, lastFetchMs }) => key.id !== this.self.id && nowMs - lastFetchMs < timeoutMs,
    )
    return alive.length > this.voters.size / 2
  }

  /**
   * Raises the high watermark to the offset that a majority of the voters has. Records of earlier epochs are committed
   * only together with a record of this epoch, because until then another leader could replace them. Returns true if it
   * has changed.
   */
  advance(): boolean {
    const ends = [...this.voters.values()].map(({ endOffset }) => endOffset).sort((a, b) => b - a)
    const majorityEnd = ends[Math.floor(ends.length / 2)]!
    // It can be lower than before if the voters have changed.
    if (majorityEnd <= this.epochStartOffset || majorityEnd <= this.highWatermark) return false
    this.highWatermark = majorityEnd
    return true
  }

  /**
   * Allows only one change at a time: two majorities without a common voter could elect two leaders. The last change
   * must be committed. A record of this epoch must be committed too, because otherwise the leader does not know which
   * earlier records are committed.
   */
  checkVoterChange({ kraftVersion, votersOffset }: Pick<LogView, 'kraftVersion' | 'votersOffset'>): Refusal | null {
    const errorCode = ErrorCode.REQUEST_TIMED_OUT
    if (this.change !== null) {
      return { errorCode, message: 'Request timed out waiting for leader to handle previous voter change request' }
    }
    if (this.highWatermark < 0) {
      const message = 'Request timed out waiting for leader to establish HWM and fence previous voter changes'
      return { errorCode, message }
    }
    if (kraftVersion === 0) {
      const message = `Cluster doesn't support changing voters because the kraft.version feature is ${kraftVersion}`
      return { errorCode: ErrorCode.UNSUPPORTED_VERSION, message }
    }
    if (votersOffset !== null && votersOffset < this.highWatermark) return null
    const message = `Request timed out waiting for voters to commit the latest voter change at ${votersOffset} with HWM ${this.highWatermark}`
    return { errorCode, message }
  }

  isCaughtUp(key: ReplicaKey, nowMs: number): boolean {
    const observer = this.observers.get(observerKey(key))
    return (
      observer !== undefined &&
      observer.lastCaughtUpMs > -Infinity &&
      nowMs - observer.lastFetchMs < CAUGHT_UP_WINDOW_MS
    )
  }

  expireObservers(nowMs: number): void {
    for (const [mapKey, { key, lastFetchMs }] of this.observers) {
      if (nowMs - lastFetchMs >= OBSERVER_SESSION_TIMEOUT_MS && key.id !== this.self.id) this.observers.delete(mapKey)
    }
  }

  /** All voters except the leader, beginning with the longest log. */
  successors(): ReplicaKey[] {
    return [...this.voters.values()]
      .filter(({ key }) => key.id !== this.self.id)
      .sort((a, b) => b.endOffset - a.endOffset || a.key.id - b.key.id)
      .map(({ key: { id, directoryId } }) => ({ id, directoryId }))
  }
}

function newReplica(key: ReplicaKey): ReplicaState {
  return { key, endOffset: -1, lastFetchMs: -Infinity, lastCaughtUpMs: -Infinity, leaderEndOffset: -1 }
}

function observerKey({ id, directoryId }: ReplicaKey): string {
  return `${id} ${directoryId}`
}
