/**
 * Timers that remove members from consumer, streams and share groups.
 *
 * Removing a member does not cancel its session timer: if the removal is rolled back, the session must still expire. A
 * timer does nothing if its member no longer exists.
 */
import type { Logger } from '@ottla/base'
import type { ShardTimers } from '@ottla/state-machine'
import type { GroupRecord } from './records.ts'

export const SESSION_EXPIRED_REASON = 'it sent no heartbeat within the session timeout'

interface Scope {
  readonly timers: ShardTimers<GroupRecord>
  readonly logger: Logger
}

interface Group {
  readonly members: { has(memberId: string): boolean }
}

/** How to look up a group of one type and remove a member from it. */
export interface Removal<G extends Group> {
  /** The log message. */
  readonly message: string
  readonly find: (groupId: string) => G | null
  readonly remove: (groupId: string, group: G, memberId: string, now: number) => GroupRecord[]
}

export interface Expiry<G> {
  /** A timer replaces the one with the same key. */
  readonly key: string
  readonly groupId: string
  readonly memberId: string
  readonly timeoutMs: number
  readonly reason: string
  /** Checked when the timer fires. Returning false keeps the member. */
  readonly isDue?: (group: G) => boolean
}

export function removeAfter<G extends Group>(
  { timers, logger }: Scope,
  { message, find, remove }: Removal<G>,
  { key, groupId, memberId, timeoutMs, reason, isDue = () => true }: Expiry<G>,
): void {
  timers.schedule(key, timeoutMs, (now) => {
    const group = find(groupId)
    if (group === null || !group.members.has(memberId) || !isDue(group)) return { records: [], reply: undefined }
    logger.log('info', message, { groupId, memberId, reason })
    return { records: remove(groupId, group, memberId, now), reply: undefined }
  })
}
