import {
  type ConsumerGroupHeartbeatRequest,
  type ConsumerGroupHeartbeatResponse,
  createConsumerGroupHeartbeatResponse,
} from '@ottla/protocol'
import { requireMember } from '../member-of.ts'
import { logRebalance, RebalanceReason } from '../rebalance-log.ts'
import { consumerRecords, type GroupRecord } from '../records.ts'
import { assignmentRecord } from './consumer-records.ts'
import { removeMembers } from './expiry.ts'
import { LEAVE_GROUP_STATIC_MEMBER_EPOCH } from './heartbeat.ts'
import { NEW_MEMBER } from './reconcile.ts'
import type { ConsumerScope } from './scope.ts'
import type { StoredConsumerGroup } from './stored-group.ts'

/**
 * A member leaves. A static member may leave temporarily. Then it keeps its partitions until its session ends.
 * Throws GroupError.
 */
export function leave(
  scope: ConsumerScope,
  group: StoredConsumerGroup,
  request: ConsumerGroupHeartbeatRequest,
  now: number,
): { readonly records: readonly GroupRecord[]; readonly response: ConsumerGroupHeartbeatResponse } {
  const { groupId, memberId, memberEpoch, instanceId } = request
  requireMember(group, groupId, memberId, instanceId)
  const response = createConsumerGroupHeartbeatResponse({ memberId, memberEpoch })
  if (memberEpoch !== LEAVE_GROUP_STATIC_MEMBER_EPOCH) {
    logRebalance(scope.logger, {
      type: 'consumer',
      groupId,
      epoch: group.epoch + 1,
      reason: RebalanceReason.LEFT,
      memberId,
      member: group.members.get(memberId),
    })
    return { records: removeMembers(scope, groupId, group, [memberId], now), response }
  }
  const assignment = group.assignments.get(memberId) ?? NEW_MEMBER
  // The member will rejoin with epoch 0, so reset the assignment epochs of its partitions to 0.
  const assigned = new Map([...assignment.assigned.keys()].map((partition) => [partition, 0]))
  const leftAssignment = {
    ...assignment,
    epoch: LEAVE_GROUP_STATIC_MEMBER_EPOCH,
    assigned,
    revoking: new Map<string, number>(),
  }
  return { records: consumerRecords([assignmentRecord(groupId, memberId, leftAssignment)]), response }
}
