/** Classifies the health of a group. */

import { describeOutOfRange, summarizeLag } from '@ottla/platform'
import type { GroupStatus } from '../api-types.ts'
import type { History } from './history.ts'
import type { GroupState } from './snapshot.ts'
import { TREND_STEP_MS, type Trend, trendOf } from './trend.ts'

/** Many consumers commit every five seconds, so a healthy group can be some seconds behind. */
export const MIN_LAG_THRESHOLD_MS = 15_000

/** Adds the commit interval of Streams applications (30 s) and of Connect sinks (60 s). */
export function lagThresholdMs({ groupId, type, assignor }: Pick<GroupState, 'groupId' | 'type' | 'assignor'>): number {
  if (type === 'streams' || assignor === 'stream') return MIN_LAG_THRESHOLD_MS + 30_000
  return groupId.startsWith('connect-') ? MIN_LAG_THRESHOLD_MS + 60_000 : MIN_LAG_THRESHOLD_MS
}

/** The group's lag, in records. null if unknown, as without any partition. A lower bound if only some are known. */
export function totalLag({ lag }: GroupState): number | null {
  return lag?.length ? summarizeLag(lag).lag : null
}

/** The age of the oldest unread record, with the same limits. */
export function timeLagOf({ lag }: GroupState): number | null {
  return lag && summarizeLag(lag).lagMs
}

export function hasPartialLag({ lag }: GroupState): boolean {
  return lag === null || summarizeLag(lag).isPartial
}

/** True if the group has unread records of unknown age, and has not been seen to progress. */
export function mayBeStalled({ lag }: GroupState, isCommitting: boolean): boolean {
  return !isCommitting && lag?.some((partition) => partition.lag !== null && partition.lagMs === null) === true
}

export function isRebalancing({ state }: Pick<GroupState, 'state'>): boolean {
  return /Rebalance|Assigning|Reconciling/.test(state)
}

/** What the console has observed of a group over time. */
export interface GroupActivity {
  readonly hadMembers: boolean
  /** True if the committed offsets have advanced in the last ten minutes. */
  readonly isCommitting: boolean
  readonly isLagGrowing: boolean
}

/** Flink and Spark assign partitions themselves, so their groups have no members, and commit only at checkpoints. */
const UNMANAGED_LAG_THRESHOLD_MS = 600_000

/** The age of the lag decides, so the first snapshot is enough. Its growth decides only where the age is unknown. */
export function statusOf(group: GroupState, { hadMembers, isCommitting, isLagGrowing }: GroupActivity): GroupStatus {
  if (group.lag === null) return 'unknown'
  if (describeOutOfRange(group.lag) !== null) return 'out of range'
  const isLate = (thresholdMs: number): boolean => {
    const lagMs = timeLagOf(group)
    return lagMs === null ? isLagGrowing && totalLag(group) !== null : lagMs >= thresholdMs
  }
  // The known partitions can prove a problem, but only all of them can prove that there is none.
  const isUncertain = hasPartialLag(group) || mayBeStalled(group, isCommitting)
  if (group.members.length > 0 || isRebalancing(group)) {
    // A group that never finishes rebalancing falls behind too.
    if (isLate(lagThresholdMs(group))) return 'behind'
    if (isRebalancing(group)) return 'rebalancing'
    if (isUncertain) return group.lag.every(({ committed }) => committed === null) ? 'no commits' : 'unknown'
    return isLagGrowing ? 'not late yet' : 'keeps up'
  }
  const otherwise = isUncertain ? 'unknown' : 'no members'
  if ((totalLag(group) ?? 0) === 0) return otherwise
  if (hadMembers) return 'stopped'
  if (isCommitting) return isLate(UNMANAGED_LAG_THRESHOLD_MS) ? 'behind' : otherwise
  return isLate(lagThresholdMs(group)) ? 'stopped' : otherwise
}

export function groupTrend(group: GroupState, time: number, history: History): Trend {
  if (totalLag(group) === 0) return { direction: 'steady', perSecond: 0 }
  const { groupId: id } = group
  const unread = history.levels(`unread ${id}`, time, 600_000 / TREND_STEP_MS)
  const lateMs = lagThresholdMs(group)
  return trendOf(unread, history.speed(`written for ${id}`, time) ?? 0, lateMs, (timeLagOf(group) ?? 0) >= lateMs)
}

export function activityOf(
  { groupId }: GroupState,
  trend: Trend['direction'],
  { active, history }: { readonly active: ReadonlySet<string>; readonly history: History },
): GroupActivity {
  return {
    hadMembers: active.has(groupId),
    isCommitting: history.growth(`read ${groupId}`) > 0,
    isLagGrowing: trend === 'grows',
  }
}
