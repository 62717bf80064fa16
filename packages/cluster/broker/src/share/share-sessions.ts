/**
 * Share sessions (KIP-932). A member lists its partitions once, and later requests contain only changes. When the
 * session's connection closes, the member's records are released.
 */

import type { Metrics, Uuid } from '@ottla/base'
import { ErrorCode } from '@ottla/protocol'
import type { Purgatory } from '../fetch/purgatory.ts'
import { MAX_CACHED_PARTITIONS } from '../fetch/session.ts'
import { TopicPartitionMap } from '../fetch/topic-partition-map.ts'
import { Watchlist, type WatchlistEntry } from '../fetch/watchlist.ts'
import type { SharePartition } from './share-partition.ts'

export const INITIAL_EPOCH = 0
export const FINAL_EPOCH = -1
const LARGEST_EPOCH = 2 ** 31 - 1

export interface SessionPartition {
  readonly topicId: Uuid
  readonly partition: number
}

export type ShareSessionEntry = WatchlistEntry<SharePartition, SessionPartition>

export interface ShareSession {
  readonly groupId: string
  readonly memberId: string
  /** The principal, or the address of an anonymous client, that the session is charged to. */
  readonly sender: string
  /** The epoch of the next request. */
  epoch: number
  readonly partitions: TopicPartitionMap<ShareSessionEntry>
  /** Added partitions that no response has listed yet. */
  readonly unreported: SessionPartition[]
  readonly watchlist: Watchlist<SharePartition, SessionPartition>
}

export class ShareSessions {
  readonly #byGroup = new Map<string, Map<string, ShareSession>>()
  readonly #maxSessions: number
  readonly #purgatory: Purgatory<SharePartition>
  #size = 0
  #partitionCount = 0

  constructor(maxSessions: number, purgatory: Purgatory<SharePartition>, metrics: Metrics) {
    this.#purgatory = purgatory
    this.#maxSessions = maxSessions
    const id = { group: 'kafka.server', type: 'ShareSessionCache' }
    metrics.gauge({ ...id, name: 'ShareSessionsCount' }, () => this.#size)
    metrics.gauge({ ...id, name: 'SharePartitionsCount' }, () => this.#partitionCount)
  }

  /** Replaces the member's old session. See {@link evictionCandidate} for the limits. */
  begin(groupId: string, memberId: string, sender: string): ShareSession {
    const old = this.#byGroup.get(groupId)?.get(memberId)
    if (old !== undefined) this.end(old)
    const session: ShareSession = {
      groupId,
      memberId,
      sender,
      epoch: INITIAL_EPOCH + 1,
      partitions: new TopicPartitionMap(),
      unreported: [],
      watchlist: new Watchlist(this.#purgatory),
    }
    let members = this.#byGroup.get(groupId)
    if (members === undefined) this.#byGroup.set(groupId, (members = new Map<string, ShareSession>()))
    members.set(memberId, session)
    this.#size++
    return session
  }

  /** Returns the session for a request with this epoch, or an error code. */
  next(groupId: string, memberId: string, epoch: number): ShareSession | number {
    const session = this.#byGroup.get(groupId)?.get(memberId)
    if (session === undefined) return ErrorCode.SHARE_SESSION_NOT_FOUND
    if (epoch === FINAL_EPOCH) return session
    if (epoch !== session.epoch) return ErrorCode.INVALID_SHARE_SESSION_EPOCH
    session.epoch = epoch === LARGEST_EPOCH ? 1 : epoch + 1
    return session
  }

  /** False if the session has ended. */
  has(session: ShareSession): boolean {
    return this.#byGroup.get(session.groupId)?.get(session.memberId) === session
  }

  /** Returns false if the session had ended before. */
  end(session: ShareSession): boolean {
    if (!this.has(session)) return false
    const members = this.#byGroup.get(session.groupId)!
    members.delete(session.memberId)
    if (members.size === 0) this.#byGroup.delete(session.groupId)
    this.#size--
    this.#partitionCount -= session.partitions.size
    session.watchlist.clear()
    return true
  }

  hasMembers(groupId: string): boolean {
    return this.#byGroup.has(groupId)
  }

  changePartitions(
    session: ShareSession,
    added: readonly SessionPartition[],
    removed: readonly SessionPartition[],
  ): void {
    const { partitions, watchlist } = session
    const before = partitions.size
    for (const { topicId, partition } of added) {
      if (partitions.get(topicId, partition) !== undefined) continue
      partitions.set(topicId, partition, watchlist.add({ topicId, partition }))
      session.unreported.push({ topicId, partition })
    }
    for (const { topicId, partition } of removed) {
      const entry = partitions.delete(topicId, partition)
      if (entry !== undefined) watchlist.delete(entry)
    }
    this.#partitionCount += partitions.size - before
  }

  /**
   * The session to end if `changed` has taken the cache over a limit. Share consumers cannot fetch without a session,
   * so the victim belongs to the sender that holds the most. Ties go against `changed`, which prevents thrashing.
   */
  evictionCandidate(changed: ShareSession): ShareSession | null {
    const hasTooManySessions = this.#size > this.#maxSessions
    if (!hasTooManySessions && this.#partitionCount <= MAX_CACHED_PARTITIONS) return null
    const sessions = [...this.#byGroup.values()].flatMap((members) => [...members.values()])
    const usage = new Map<string, number>()
    for (const { sender, partitions } of sessions) {
      usage.set(sender, (usage.get(sender) ?? 0) + (hasTooManySessions ? 1 : partitions.size))
    }
    return sessions.reduceRight(
      (victim, session) => (usage.get(session.sender)! > usage.get(victim.sender)! ? session : victim),
      changed,
    )
  }
}
