/**
 * Timers that remove members from consumer, streams and share groups.
 *
 * Removing a member does not cancel its session timer: if the removal is rolled back, the session must still expire. A
 * timer does nothing if its member no longer exists.
 */
import type { Logger } from '@ottla/base'
import type { ShardTimers } from '@ottla/state-machine'
import { logRebalance, type MemberClient, type Rebalance, type RebalanceReason } from './rebalance-log.ts'
import type { GroupRecord } from './records.ts'

interface Scope {
  readonly timers: ShardTimers<GroupRecord>
  readonly logger: Logger
}

interface Group {
  readonly epoch: number
  readonly members: { get(memberId: string): MemberClient | undefined }
}

/** How to look up a group of one type and remove a member from it. */
export interface Removal<G extends Group> {
  readonly type: Rebalance['type']
  readonly find: (groupId: string) => G | null
  readonly remove: (groupId: string, group: G, memberId: string, now: number) => GroupRecord[]
}

export interface Expiry<G> {
  /** A timer replaces the one with the same key. */
  readonly key: string
  readonly groupId: string
  readonly memberId: string
  readonly timeoutMs: number
  readonly reason: RebalanceReason
  /** Checked when the timer fires. Returning false keeps the member. */
  readonly isDue?: (group: G) => boolean
}

export function removeAfter<G extends Group>(
  { timers, logger }: Scope,
  { type, find, remove }: Removal<G>,
  { key, groupId, memberId, timeoutMs, reason, isDue = () => true }: Expiry<G>,
): void {
  timers.schedule(key, timeoutMs, (now) => {
    const group = find(groupId)
    const member = group?.members.get(memberId)
    if (group === null || member === undefined || !isDue(group)) return { records: [], reply: undefined }
    logRebalance(logger, { type, groupId, epoch: group.epoch + 1, reason, memberId, member })
    return { records: remove(groupId, group, memberId, now), reply: undefined }
  })
}
