/** Logs the causes of rebalances in one format for all group types. Operations call it, so replay repeats nothing. */
import type { Logger } from '@ottla/base'

export const RebalanceReason = {
  JOINED: 'a member joined',
  LEFT: 'a member left',
  REJOINED: 'the group leader rejoined',
  REPLACED: 'a static member was replaced',
  MEMBER_CHANGED: 'a member changed its subscription or metadata',
  TOPICS_CHANGED: 'the subscribed topics or their partitions changed',
  CONFIG_CHANGED: 'the assignment configuration changed',
  PARTITIONS_INITIALIZED: 'new share partitions were initialized',
  SESSION_EXPIRED: 'a member sent no heartbeat within the session timeout',
  JOIN_EXPIRED: 'a member did not rejoin within the rebalance timeout',
  SYNC_EXPIRED: 'a member sent no SyncGroup within the rebalance timeout',
  REVOCATION_EXPIRED: 'a member did not revoke its assignment within the rebalance timeout',
  WRITE_FAILED: 'the assignment could not be stored',
  DOWNGRADED: 'the group was downgraded to the classic protocol',
  TOO_LARGE: 'the group exceeds group.max.size',
} as const

export type RebalanceReason = (typeof RebalanceReason)[keyof typeof RebalanceReason]

export interface MemberClient {
  readonly clientId: string
  readonly clientHost: string
}

export interface Rebalance {
  readonly type: 'classic' | 'consumer' | 'share' | 'streams'
  readonly groupId: string
  /** The group epoch or classic generation that the rebalance leads to. */
  readonly epoch: number
  readonly reason: RebalanceReason
  /** The member that caused the rebalance, or whose heartbeat revealed the cause. */
  readonly memberId: string | undefined
  readonly member: MemberClient | undefined
  /** The client's own explanation, which only the classic protocol carries (KIP-800). */
  readonly clientReason?: string | null | undefined
}

export function logRebalance(logger: Logger, rebalance: Rebalance): void {
  const { type, groupId, epoch, reason, memberId, member, clientReason } = rebalance
  logger.log('info', 'group is rebalancing', {
    group: groupId,
    type,
    reason,
    epoch,
    member: memberId,
    clientId: member?.clientId,
    host: member?.clientHost.replace(/^\//, ''),
    clientReason: clientReason || undefined,
  })
}

/** Why a heartbeat has bumped the group epoch. `otherwise` applies if neither its member nor the topics changed. */
export function heartbeatReason(
  change: { readonly isNew: boolean; readonly hasChanged: boolean; readonly hasNewTopics?: boolean },
  otherwise: RebalanceReason,
): RebalanceReason {
  if (change.isNew) return RebalanceReason.JOINED
  if (change.hasChanged) return RebalanceReason.MEMBER_CHANGED
  return change.hasNewTopics === true ? RebalanceReason.TOPICS_CHANGED : otherwise
}
