/** The partition leader's side of share groups (KIP-932). */

import type { Metrics } from '@ottla/base'
import { type ConnectionContext, senderOf } from '@ottla/dispatch'
import type { BrokerConfig } from '@ottla/metadata'
import { ErrorCode } from '@ottla/protocol'
import { Purgatory } from '../fetch/purgatory.ts'
import type { Partition } from '../replication/partition.ts'
import { DeadLetterQueue, type DeadLetterQueueOptions } from './dead-letter-queue.ts'
import { ShareMetrics } from './share-metrics.ts'
import type { SharePartition } from './share-partition.ts'
import { SharePartitions } from './share-partitions.ts'
import { type SessionPartition, type ShareSession, ShareSessions } from './share-sessions.ts'
import { ShareStateSender, type ShareStateSenderOptions } from './share-state-sender.ts'

/** Every ShareFetch may visit all partitions of its session. */
const MAX_SESSION_PARTITIONS = 50_000

export interface SharePartitionManagerOptions extends ShareStateSenderOptions, DeadLetterQueueOptions {
  readonly config: BrokerConfig
  readonly metrics: Metrics
}

export class SharePartitionManager {
  readonly partitions: SharePartitions
  readonly sessions: ShareSessions
  readonly metrics: ShareMetrics
  /** Members wait for new records, and for records that other members release. */
  readonly purgatory: Purgatory<SharePartition>
  readonly #options: SharePartitionManagerOptions
  readonly #byConnection = new WeakMap<ConnectionContext, Set<ShareSession>>()

  constructor(options: SharePartitionManagerOptions) {
    const { config, clock, metrics } = options
    this.#options = options
    this.metrics = new ShareMetrics(metrics)
    this.purgatory = new Purgatory(clock, metrics, 'ShareFetch')
    this.sessions = new ShareSessions(config.number('group.share.max.share.sessions'), this.purgatory, metrics)
    this.partitions = new SharePartitions({
      clock,
      metrics,
      logger: options.logger.child('shares'),
      metadata: options.metadata,
      persister: new ShareStateSender(options),
      deadLetters: new DeadLetterQueue(options),
      onChanged: (sharePartition) => this.purgatory.wake(sharePartition),
    })
  }

  /** Wakes the delayed share fetches of all groups that read the partition. */
  wake(partition: Partition): void {
    for (const sharePartition of this.partitions.groupsOf(partition)) this.purgatory.wake(sharePartition)
  }

  /** Begins a session, which ends with the connection. Follow it with {@link update}. */
  begin(groupId: string, memberId: string, connection: ConnectionContext): ShareSession {
    const sender = senderOf({ principal: connection.principal, host: connection.clientHost })
    const session = this.sessions.begin(groupId, memberId, sender)
    const existing = this.#byConnection.get(connection)
    if (existing !== undefined) {
      for (const old of existing) {
        if (!this.sessions.has(old)) existing.delete(old)
      }
      existing.add(session)
      return session
    }
    const sessions = new Set([session])
    this.#byConnection.set(connection, sessions)
    const previousOnClosed = connection.onClosed
    connection.onClosed = () => {
      previousOnClosed?.()
      for (const openSession of sessions) void this.end(openSession)
    }
    return session
  }

  /** Changes a session's partitions and enforces the cache limits. Any result but NONE means the session has ended. */
  update(session: ShareSession, added: readonly SessionPartition[], removed: readonly SessionPartition[]): number {
    this.sessions.changePartitions(session, added, removed)
    if (session.partitions.size > MAX_SESSION_PARTITIONS) {
      void this.end(session)
      return ErrorCode.INVALID_REQUEST
    }
    for (;;) {
      const victim = this.sessions.evictionCandidate(session)
      if (victim === null) return ErrorCode.NONE
      void this.end(victim)
      if (victim === session) return ErrorCode.SHARE_SESSION_LIMIT_REACHED
    }
  }

  /** Releases the records of a member that has left or disconnected. */
  async end(session: ShareSession): Promise<void> {
    if (!this.sessions.end(session)) return
    const { groupId, memberId } = session
    const { replicas } = this.#options
    const open = [...session.partitions.values()].flatMap(({ value: { topicId, partition } }) => {
      const found = replicas.find(topicId, partition)
      return typeof found === 'number' ? [] : (this.partitions.find(groupId, found) ?? [])
    })
    await Promise.all(open.map((sharePartition) => sharePartition.release(memberId)))
    if (!this.sessions.hasMembers(groupId)) this.partitions.evictGroup(groupId)
  }
}
