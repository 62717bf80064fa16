/** Classifies the health of a group. */

import { maxOf } from '@ottla/base/arrays'
import type { GroupStatus } from '../api-types.ts'
import type { GroupState } from './snapshot.ts'

/** Many consumers commit every five seconds, so a healthy group can be some seconds behind. */
export const MIN_LAG_THRESHOLD_MS = 15_000

/** Adds the commit interval of Streams applications (30 s) and of Connect sinks (60 s). */
export function lagThresholdMs({ groupId, type, assignor }: Pick<GroupState, 'groupId' | 'type' | 'assignor'>): number {
  if (type === 'streams' || assignor === 'stream') return MIN_LAG_THRESHOLD_MS + 30_000
  return groupId.startsWith('connect-') ? MIN_LAG_THRESHOLD_MS + 60_000 : MIN_LAG_THRESHOLD_MS
}

/** The group's lag, in records. null if unknown. */
export function totalLag({ lag }: GroupState): number | null {
  return lag === null ? null : lag.reduce((sum, partition) => sum + partition.lag, 0)
}

/** The age of the oldest unread record. null if it is unknown. */
export function timeLagOf({ lag }: GroupState): number | null {
  const ages = (lag ?? []).map((partition) => partition.lagMs).filter((age) => age !== null)
  return ages.length === 0 ? null : Math.max(0, maxOf(ages))
}

export function isRebalancing({ state }: Pick<GroupState, 'state'>): boolean {
  return /Rebalance|Assigning|Reconciling/.test(state)
}

/** `hadMembers`: the group had members since the console began to watch. */
export function statusOf(group: GroupState, hadMembers: boolean): GroupStatus {
  if (group.lag === null) return 'unknown'
  if (isRebalancing(group)) return 'rebalancing'
  if (group.members.length === 0) return hadMembers && totalLag(group)! > 0 ? 'stopped' : 'no members'
  return (timeLagOf(group) ?? 0) >= lagThresholdMs(group) ? 'behind' : 'keeps up'
}
