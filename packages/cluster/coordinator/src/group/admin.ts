/** Serves ListGroups and DescribeGroups. */
import {
  createDescribeGroupsResponseDescribedGroup,
  createDescribeGroupsResponseDescribedGroupMember,
  createListGroupsResponseListedGroup,
  type DescribeGroupsResponse,
  ErrorCode,
  type ListGroupsResponse,
} from '@ottla/protocol'
import type { ClassicGroup } from './classic/group.ts'
import type { ClassicMember } from './classic/member.ts'
import { EMPTY_BYTES } from './classic/member.ts'
import type { Group } from './group.ts'

export type ListedGroup = ListGroupsResponse['groups'][number]
export type DescribedGroup = DescribeGroupsResponse['groups'][number]

export function listedGroup(groupId: string, { type, protocolType, state }: Group): ListedGroup {
  return createListGroupsResponseListedGroup({ groupId, protocolType, groupState: state, groupType: type })
}

/**
 * Checks the filters of ListGroups, ignoring upper and lower case. An empty list matches all groups, an unknown word
 * matches none.
 */
export function passesFilters(
  group: ListedGroup,
  statesFilter: readonly string[],
  typesFilter: readonly string[],
): boolean {
  const matches = (filter: readonly string[], value: string): boolean =>
    filter.length === 0 || filter.some((word) => word.trim().toLowerCase() === value.toLowerCase())
  return matches(statesFilter, group.groupState) && matches(typesFilter, group.groupType)
}

/**
 * Describes a classic group. Metadata and assignments are included only in the state Stable, because before that they
 * belong to different generations.
 */
export function describeClassicGroup(group: ClassicGroup): DescribedGroup {
  const stable = group.state === 'Stable'
  return createDescribeGroupsResponseDescribedGroup({
    errorCode: ErrorCode.NONE,
    groupId: group.groupId,
    groupState: group.state,
    protocolType: group.protocolType ?? '',
    protocolData: stable ? (group.protocolName ?? '') : '',
    members: [...group.members].map((member) => describeMember(member, stable ? group.protocolName : null)),
  })
}

function describeMember(member: ClassicMember, protocolName: string | null): DescribedGroup['members'][number] {
  return createDescribeGroupsResponseDescribedGroupMember({
    memberId: member.memberId,
    groupInstanceId: member.groupInstanceId,
    clientId: member.clientId,
    clientHost: member.clientHost,
    memberMetadata: protocolName === null ? EMPTY_BYTES : (member.metadataOf(protocolName) ?? EMPTY_BYTES),
    memberAssignment: member.assignment,
  })
}

/** The response for an unknown group: an error since version 6, the state Dead before (KIP-1043). */
export function describeMissingGroup(groupId: string, apiVersion: number, isOfOtherType: boolean): DescribedGroup {
  const group = createDescribeGroupsResponseDescribedGroup({ groupId, groupState: 'Dead' })
  if (apiVersion < 6) return group
  group.errorCode = ErrorCode.GROUP_ID_NOT_FOUND
  group.errorMessage = isOfOtherType ? `Group ${groupId} is not a classic group.` : `Group ${groupId} not found.`
  return group
}
