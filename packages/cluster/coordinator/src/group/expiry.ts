/** Decides when committed offsets expire. */
import { MAX_SWEEP_RECORDS } from '../sweep.ts'
import type { Group } from './group.ts'
import type { GroupState } from './group-state.ts'
import type { CommittedOffset } from './offset-table.ts'
import { type GroupRecord, NO_EXPIRY, offsetTombstone } from './records.ts'

/** An offset that is in use gets a new timestamp after this fraction of its retention. */
const RENEWAL_FRACTION = 0.01

/**
 * The records that delete the expired offsets of a group. If no offsets are left and the group is unused, they also
 * delete the group. A group with more than `MAX_SWEEP_RECORDS` changes needs several calls.
 *
 * Only a classic group stores when it became empty. Other groups count from an offset's timestamp, which is renewed
 * while a member subscribes to the topic. Otherwise a short restart could expire the offset of a quiet partition.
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
    const isSubscribed = start !== null && group.isSubscribedTo(topic)
    for (const [partition, committed] of partitions) {
      if (records.length >= MAX_SWEEP_RECORDS) return records
      // A later record would supersede the offset of an open transaction.
      const mayChange = start !== null && !state.hasPendingOffset(groupId, topic, partition)
      if (mayChange && !isSubscribed && isExpired(committed, start, retentionMs, now)) {
        records.push(offsetTombstone(groupId, topic, partition))
        continue
      }
      isEmptied = false
      if (
        mayChange &&
        isSubscribed &&
        group.type !== 'classic' &&
        now - start(committed) > RENEWAL_FRACTION * retentionMs
      ) {
        const value = { ...committed.value, commitTimestamp: Math.floor(now) }
        records.push({ kind: 'offset', group: groupId, topic, partition, value })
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
