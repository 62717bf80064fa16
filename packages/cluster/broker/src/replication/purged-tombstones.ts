/**
 * Decides whether a follower can continue its log although the leader has removed tombstones or transaction markers.
 * It can if it has them already, or if it has copied none of the records that they cancel. See docs/design/storage.md.
 */
import type { PurgeState } from '@ottla/protocol'

export interface FollowerLog {
  readonly endOffset: number
  readonly purgeOffset: number
  readonly isEmpty: boolean
  readonly hasOpenTransaction: boolean
  /** True unless the log's last records came from this leader epoch, and every compaction since has waited for it. */
  readonly isInterrupted: boolean
}

/**
 * `refetch`: store the purge offset, and discard the response. Its records were read before the leader's state, so
 * they may be less compacted than that says.
 */
export type PurgeDecision =
  { readonly kind: 'append' | 'rebuild' } | { readonly kind: 'refetch'; readonly purgeOffset: number }

const APPEND: PurgeDecision = { kind: 'append' }

export function decideOnPurge(log: FollowerLog, leader: PurgeState): PurgeDecision {
  const { endOffset, isEmpty, isInterrupted } = log
  const safeOffset = Math.max(endOffset, log.purgeOffset)
  const startsAfresh = isEmpty && (isInterrupted || leader.purgeOffset > safeOffset)
  const next = startsAfresh ? Math.max(endOffset, leader.cleanedOffset) : keptOffset(log, leader)
  if (leader.purgeOffset > next) return { kind: 'rebuild' }
  if (next !== safeOffset || (isInterrupted && next > endOffset)) return { kind: 'refetch', purgeOffset: next }
  return APPEND
}

/** The offset below which the log can do without the tombstones and markers that it has not copied. */
function keptOffset(log: FollowerLog, leader: PurgeState): number {
  const { endOffset, purgeOffset } = log
  if (!log.isInterrupted) return Math.max(endOffset, purgeOffset)
  // A marker is removed once its records are superseded, which a later or another compaction may have found.
  if (log.hasOpenTransaction) return endOffset
  return Math.max(endOffset, Math.min(purgeOffset, leader.cleanedOffset))
}
