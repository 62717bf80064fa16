/** Decides when committed offsets expire. */
import type { Group } from './group.ts'
import type { GroupState } from './group-state.ts'
import type { CommittedOffset } from './offset-table.ts'
import { type GroupRecord, NO_EXPIRY, offsetTombstone } from './records.ts'

/**
 * The records that delete the expired offsets of a group. If no offsets are left and the group is unused, they also
 * delete the group.
 */
export function expireGroup(
  state: GroupState,
  groupId: string,
  group: Group,
  retentionMs: number,
  now: number,
): GroupRecord[] {
  const records: GroupRecord[] = []
  const start = group.retentionStart()
  let isEmptied = !state.hasOpenTransaction(groupId)
  for (const [topic, partitions] of state.offsets.topicsOf(groupId)) {
    const canExpire = start !== null && !group.isSubscribedTo(topic)
    for (const [partition, committed] of partitions) {
      const isDeleted = canExpire && isExpired(committed, start, retentionMs, now)
      if (isDeleted && !state.hasPendingOffset(groupId, topic, partition)) {
        records.push(offsetTombstone(groupId, topic, partition))
      } else {
        isEmptied = false
      }
    }
  }
  return isEmptied && group.isUnused && group.hasOffsets ? [...records, ...group.tombstones()] : records
}

/** Old clients can set a retention for an offset. Then the offset has its own expiry time. */
function isExpired(
  committed: CommittedOffset,
  start: (committed: CommittedOffset) => number,
  retentionMs: number,
  now: number,
): boolean {
  const expireTimestamp = Number(committed.value.expireTimestamp)
  return expireTimestamp === NO_EXPIRY ? now - start(committed) >= retentionMs : now >= expireTimestamp
}
