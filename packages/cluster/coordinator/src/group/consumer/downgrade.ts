import { ClassicGroup } from '../classic/group.ts'
import { ClassicMember } from '../classic/member.ts'
import { selectProtocol } from '../classic/protocol-vote.ts'
import { CONSUMER_PROTOCOL_TYPE } from '../classic/subscription.ts'
import { classicGroupRecord, consumerRecords, type GroupRecord } from '../records.ts'
import { encodeAssignment } from './embedded-protocol.ts'
import type { ConsumerScope } from './scope.ts'
import type { StoredConsumerGroup } from './stored-group.ts'
import type { Members } from './subscriptions.ts'

/**
 * The records that convert a consumer group to a classic group. Returns null unless all `remaining` members use the
 * classic protocol and the configuration allows the downgrade.
 */
export function downgrade(
  scope: ConsumerScope,
  groupId: string,
  group: StoredConsumerGroup,
  remaining: Members & { readonly size: number },
  now: number,
): { readonly records: GroupRecord[]; readonly protocolName: string } | null {
  const { config, topics } = scope
  const { migrationPolicy } = config.consumer
  if (remaining.size === 0 || remaining.size > config.maxSize) return null
  if (migrationPolicy !== 'bidirectional' && migrationPolicy !== 'downgrade') return null
  const members: ClassicMember[] = []
  const assignments = new Map<string, Buffer>()
  for (const [memberId, member] of remaining) {
    const { classicMemberMetadata: classic } = member
    if (classic === null || classic.supportedProtocols.length === 0) return null
    const assignment = encodeAssignment(group.targetOf(memberId), classic.supportedProtocols[0]!.metadata, topics)
    assignments.set(memberId, assignment)
    members.push(
      new ClassicMember({
        memberId,
        groupInstanceId: member.instanceId,
        clientId: member.clientId,
        clientHost: member.clientHost,
        protocolType: CONSUMER_PROTOCOL_TYPE,
        rebalanceTimeoutMs: member.rebalanceTimeoutMs,
        sessionTimeoutMs: classic.sessionTimeoutMs,
        protocols: classic.supportedProtocols,
        assignment,
      }),
    )
  }
  const protocolName = selectProtocol(members)
  if (protocolName === null) return null
  const classic = new ClassicGroup({
    groupId,
    generation: group.epoch,
    protocolType: CONSUMER_PROTOCOL_TYPE,
    protocolName,
    leaderId: members[0]!.memberId,
    stateTimestamp: now,
    members,
  })
  scope.onDowngrade(groupId)
  const records = [...consumerRecords(group.tombstones(groupId)), classicGroupRecord(classic, assignments)]
  return { records, protocolName }
}

/**
 * Finds the groups in a log that have not rebalanced since their downgrade. Such a group looks stable, but nobody owns
 * the partitions of the member that left. The record format has no field for this, so a downgrade is recognized by its
 * position: directly after the tombstone of the consumer group.
 */
export class UnfinishedDowngrades {
  readonly groupIds: Set<string> = new Set<string>()
  #tombstone: { readonly groupId: string; readonly offset: number } | null = null

  replay(offset: number, record: GroupRecord): void {
    const { group: groupId } = record
    if (record.kind === 'consumer') {
      const { type, value } = record.record
      if (type === 'ConsumerGroupMetadata' && value === null) this.#tombstone = { groupId, offset }
    } else if (record.kind === 'classic') {
      const followsTombstone = this.#tombstone?.groupId === groupId && this.#tombstone.offset === offset - 1
      if (followsTombstone && record.value !== null && record.value.members.length > 0) this.groupIds.add(groupId)
      else this.groupIds.delete(groupId)
    }
  }
}
