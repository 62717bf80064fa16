/**
 * ListGroups, versions 0-5 (KIP-518, KIP-848).
 *
 * - A client that has DESCRIBE on the cluster sees all groups. Other clients see the groups on which they have
 *   DESCRIBE.
 * - The response contains the groups of every partition of `__consumer_offsets` that this broker leads. While one of
 *   these partitions loads, the response is COORDINATOR_LOAD_IN_PROGRESS.
 * - v4: a filter by state. v5: a filter by type. Both ignore case. An unknown value matches no group.
 */
import { isAllowedOnCluster } from '@ottla/dispatch'
import {
  type ListGroupsRequest,
  ListGroupsRequestType,
  type ListGroupsResponse,
  ListGroupsResponseType,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'

export const listGroupsHandler: AnyHandler = handler<ListGroupsRequest, ListGroupsResponse>({
  request: ListGroupsRequestType,
  response: ListGroupsResponseType,
  handle: listGroups,
})

async function listGroups(request: ListGroupsRequest, call: Call): Promise<ListGroupsResponse> {
  const response = await call.broker.coordinators.groups.listGroups(request)
  if (isAllowedOnCluster(call, 'DESCRIBE')) return response
  const ids = response.groups.map(({ groupId }) => groupId)
  const allowed = call.authorize('DESCRIBE', 'GROUP', ids)
  return { ...response, groups: response.groups.filter(({ groupId }) => allowed.has(groupId)) }
}
