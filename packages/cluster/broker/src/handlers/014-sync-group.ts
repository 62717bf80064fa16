/**
 * SyncGroup, versions 0-5 (KIP-345, KIP-559).
 *
 * - The client needs READ on the group.
 * - Members wait for the assignment that the group's leader sends. All responses wait until the assignment is
 *   committed.
 * - A member without an assignment gets empty bytes. v3: group.instance.id.
 * - v5: request and response contain the protocol. If the group uses another one, the error is
 *   INCONSISTENT_GROUP_PROTOCOL.
 */
import { isAllowed } from '@ottla/dispatch'
import {
  createSyncGroupResponse,
  ErrorCode,
  type SyncGroupRequest,
  SyncGroupRequestType,
  type SyncGroupResponse,
  SyncGroupResponseType,
} from '@ottla/protocol'
import { groupContext } from '../coordinators/group-context.ts'
import { type AnyHandler, handler } from '../handler.ts'

export const syncGroupHandler: AnyHandler = handler<SyncGroupRequest, SyncGroupResponse>({
  request: SyncGroupRequestType,
  response: SyncGroupResponseType,
  handle: (request, call) =>
    isAllowed(call, 'READ', 'GROUP', request.groupId)
      ? call.broker.coordinators.groups.syncGroup(request, groupContext(call))
      : createSyncGroupResponse({ errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED }),
})
