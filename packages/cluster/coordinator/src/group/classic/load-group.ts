import type { GroupMetadataValue } from '@ottla/protocol'
import { ClassicGroup } from './group.ts'
import { ClassicMember } from './member.ts'

/** Rebuilds the in-memory group from its latest record. `value` is null if the group has only offsets. */
export function loadGroup(groupId: string, value: GroupMetadataValue | null): ClassicGroup {
  const protocolType = value === null || value.protocolType === '' ? null : value.protocolType
  const protocol = value?.protocol ?? null
  return new ClassicGroup({
    groupId,
    generation: value?.generation ?? 0,
    protocolType,
    protocolName: protocol,
    leaderId: value?.leader ?? null,
    stateTimestamp: value === null ? -1 : Number(value.currentStateTimestamp),
    members: (value?.members ?? []).map(
      (member) =>
        new ClassicMember({
          memberId: member.memberId,
          groupInstanceId: member.groupInstanceId,
          clientId: member.clientId,
          clientHost: member.clientHost,
          protocolType: protocolType ?? '',
          // Records of version 0 have no rebalance timeout.
          rebalanceTimeoutMs: member.rebalanceTimeout < 0 ? member.sessionTimeout : member.rebalanceTimeout,
          sessionTimeoutMs: member.sessionTimeout,
          protocols: [{ name: protocol ?? '', metadata: member.subscription }],
          assignment: member.assignment,
        }),
    ),
  })
}
