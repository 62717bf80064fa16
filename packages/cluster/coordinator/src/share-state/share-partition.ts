/** The state of one share partition: its start offset, and the delivery state of the records after it. */
import type { Uuid } from '@ottla/base'
import {
  createShareSnapshotKey,
  createShareSnapshotValue,
  createShareUpdateKey,
  createShareUpdateValue,
  type ShareRecord,
  type ShareSnapshotValue,
} from '@ottla/protocol'
import { mergeStateBatches, type StateBatch } from './state-batches.ts'

export interface SharePartitionKey {
  readonly groupId: string
  readonly topicId: Uuid
  readonly partition: number
}

/** The FindCoordinator key, whose hash selects the partition of `__share_group_state`. */
export function shareCoordinatorKey({ groupId, topicId, partition }: SharePartitionKey): string {
  return `${groupId}:${topicId}:${partition}`
}

/** The group id may contain colons. */
export function isShareCoordinatorKey(key: string): boolean {
  const parts = key.split(':')
  const partition = parts.pop() ?? ''
  const topicId = parts.pop() ?? ''
  return /^\d+$/.test(partition) && /^[\w-]{22}$/.test(topicId) && parts.some((part) => part.trim() !== '')
}

export interface SharePartition {
  readonly key: SharePartitionKey
  readonly value: ShareSnapshotValue
  /** The offset of the last snapshot in the log. Earlier records of this partition are not needed any more. */
  readonly snapshotOffset: number
  /** The number of updates after the last snapshot. */
  readonly updates: number
  /**
   * The highest epochs so far. Unlike those in `value`, they do not go back when the partition is initialized again.
   */
  readonly highestLeaderEpoch: number
  readonly highestStateEpoch: number
}

/** -1 in a field means that it does not change, except for `deliveryCompleteCount`, where -1 means unknown. */
export interface ShareChange {
  readonly leaderEpoch: number
  readonly startOffset: number
  readonly deliveryCompleteCount: number
  readonly stateBatches: readonly StateBatch[]
}

/** Writes can arrive out of order, so the start offset never decreases here. Only a new snapshot can lower it. */
function progressAfter(
  before: ShareSnapshotValue,
  change: ShareChange,
): Pick<ShareChange, 'startOffset' | 'deliveryCompleteCount'> {
  const { startOffset, deliveryCompleteCount } = change.startOffset > before.startOffset ? change : before
  const isSameStart = change.startOffset === -1 || change.startOffset === before.startOffset
  return {
    startOffset,
    deliveryCompleteCount: isSameStart
      ? Math.max(deliveryCompleteCount, change.deliveryCompleteCount)
      : deliveryCompleteCount,
  }
}

export function applyChange(before: ShareSnapshotValue, change: ShareChange): ShareSnapshotValue {
  const { startOffset, deliveryCompleteCount } = progressAfter(before, change)
  return {
    ...before,
    startOffset,
    leaderEpoch: change.leaderEpoch === -1 ? before.leaderEpoch : change.leaderEpoch,
    deliveryCompleteCount,
    stateBatches: mergeStateBatches([...before.stateBatches, ...change.stateBatches], startOffset),
  }
}

export function snapshotRecord(key: SharePartitionKey, value: Partial<ShareSnapshotValue>): ShareRecord {
  return {
    type: 'ShareSnapshot',
    key: createShareSnapshotKey(key),
    version: 0,
    value: createShareSnapshotValue(value),
  }
}

/** Apache Kafka replays the start offset of an update as it is, so the record must not contain an outdated one. */
export function updateRecord({ key, value }: SharePartition, change: ShareChange): ShareRecord {
  const progress = progressAfter(value, change)
  return {
    type: 'ShareUpdate',
    key: createShareUpdateKey(key),
    version: 0,
    value: createShareUpdateValue({
      ...change,
      ...progress,
      snapshotEpoch: value.snapshotEpoch,
      stateBatches: mergeStateBatches(change.stateBatches, progress.startOffset),
    }),
  }
}

export function tombstone(key: SharePartitionKey): ShareRecord {
  return { type: 'ShareSnapshot', key: createShareSnapshotKey(key), version: 0, value: null }
}
