/**
 * DescribeGroups, versions 0-6 (KIP-345, KIP-430, KIP-1043).
 *
 * - The client needs DESCRIBE on each group. Other groups are GROUP_AUTHORIZATION_FAILED.
 * - An unknown group is in state Dead, without an error. Since v6 it is GROUP_ID_NOT_FOUND with a message.
 * - v3: on request, the operations for which the client has permission, as bits. v4: group.instance.id of each member.
 */
import { allowedOperations } from '@ottla/dispatch'
import {
  createDescribeGroupsResponseDescribedGroup,
  type DescribeGroupsRequest,
  DescribeGroupsRequestType,
  type DescribeGroupsResponse,
  DescribeGroupsResponseType,
  ErrorCode,
} from '@ottla/protocol'
import { groupContext } from '../coordinators/group-context.ts'
import { type AnyHandler, type Call, handler } from '../handler.ts'

export const describeGroupsHandler: AnyHandler = handler<DescribeGroupsRequest, DescribeGroupsResponse>({
  request: DescribeGroupsRequestType,
  response: DescribeGroupsResponseType,
  divisible: [{ request: 'groups', response: 'groups' }],
  requestedNames: ({ groups }) => groups,
  handle: describeGroups,
})

async function describeGroups(request: DescribeGroupsRequest, call: Call): Promise<DescribeGroupsResponse> {
  const allowed = call.authorize('DESCRIBE', 'GROUP', request.groups)
  const groups = request.groups.filter((groupId) => allowed.has(groupId))
  const response = await call.broker.coordinators.groups.describeGroups({ ...request, groups }, groupContext(call))
  if (request.includeAuthorizedOperations) {
    const operationsOn = allowedOperations(call, 'GROUP', groups)
    for (const group of response.groups) {
      if (group.errorCode === ErrorCode.NONE) group.authorizedOperations = operationsOn(group.groupId)
    }
  }
  const errorCode = ErrorCode.GROUP_AUTHORIZATION_FAILED
  const denied = request.groups.filter((groupId) => !allowed.has(groupId))
  response.groups = [
    ...denied.map((groupId) => createDescribeGroupsResponseDescribedGroup({ groupId, errorCode })),
    ...response.groups,
  ]
  return response
}
