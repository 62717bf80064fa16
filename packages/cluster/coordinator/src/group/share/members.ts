/** Removes members that leave or that send no heartbeats. */
import { type Removal, removeAfter } from '../member-timers.ts'
import { RebalanceReason } from '../rebalance-log.ts'
import { type GroupRecord, shareRecords } from '../records.ts'
import { topicsHash } from '../topics-hash.ts'
import type { ShareScope } from './scope.ts'
import { epochRecord, memberTombstones, targetEpochRecord } from './share-records.ts'
import type { StoredShareGroup } from './stored-group.ts'

/** Restarts the session timeout of a member. */
export function scheduleSessionTimeout(scope: ShareScope, groupId: string, memberId: string): void {
  const { sessionTimeoutMs } = scope.config.share.settings(groupId)
  const removal: Removal<StoredShareGroup> = {
    type: 'share',
    find: (id) => scope.findShareGroup(id),
    remove: (_groupId, group) => removeMember(scope, groupId, group, memberId),
  }
  const key = `share-session/${groupId}/${memberId}`
  removeAfter(scope, removal, {
    key,
    groupId,
    memberId,
    timeoutMs: sessionTimeoutMs,
    reason: RebalanceReason.SESSION_EXPIRED,
  })
}

/** The next heartbeat of another member computes a new assignment. */
export function removeMember(
  scope: ShareScope,
  groupId: string,
  group: StoredShareGroup,
  memberId: string,
): GroupRecord[] {
  const others = [...group.members].filter(([id]) => id !== memberId)
  const names = others.flatMap(([, { subscribedTopicNames }]) => subscribedTopicNames)
  const epoch = group.epoch + 1
  return shareRecords([
    ...memberTombstones(groupId, memberId),
    epochRecord(groupId, epoch, topicsHash(names, scope.topics)),
    // An empty group's assignment is trivially current. Timestamp 0 exempts the next member from the interval.
    ...(others.length === 0 ? [targetEpochRecord(groupId, epoch, 0)] : []),
  ])
}
