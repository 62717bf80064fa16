/**
 * DeleteGroups, versions 0-3 (KIP-229).
 *
 * - The client needs DELETE on each group. Other groups are GROUP_AUTHORIZATION_FAILED.
 * - The error is NON_EMPTY_GROUP if the group has members, and GROUP_ID_NOT_FOUND if it does not exist. If the request
 *   contains a group twice, the response contains it once.
 * - The committed offsets of the group are deleted with it. v3: messages.
 */
import {
  createDeleteGroupsResponseDeletableGroupResult,
  type DeleteGroupsRequest,
  DeleteGroupsRequestType,
  type DeleteGroupsResponse,
  DeleteGroupsResponseType,
  ErrorCode,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'

export const deleteGroupsHandler: AnyHandler = handler<DeleteGroupsRequest, DeleteGroupsResponse>({
  request: DeleteGroupsRequestType,
  response: DeleteGroupsResponseType,
  divisible: [{ request: 'groupsNames', response: 'results', distinctBy: (groupId) => groupId }],
  handle: deleteGroups,
})

async function deleteGroups(request: DeleteGroupsRequest, call: Call): Promise<DeleteGroupsResponse> {
  const allowed = call.authorize('DELETE', 'GROUP', request.groupsNames)
  const groupsNames = request.groupsNames.filter((groupId) => allowed.has(groupId))
  const response = await call.broker.coordinators.groups.deleteGroups({ ...request, groupsNames })
  const errorCode = ErrorCode.GROUP_AUTHORIZATION_FAILED
  const denied = new Set(request.groupsNames.filter((groupId) => !allowed.has(groupId)))
  for (const groupId of denied) {
    response.results.push(createDeleteGroupsResponseDeletableGroupResult({ groupId, errorCode }))
  }
  return response
}
