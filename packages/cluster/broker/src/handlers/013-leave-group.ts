/**
 * LeaveGroup, versions 0-5 (KIP-345, KIP-800).
 *
 * - The client needs READ on the group.
 * - Below v3 one member leaves, and the response contains its error. Since v3 several members can leave, by member id
 *   or by group.instance.id, and each has its own error.
 * - v5: a reason for each member, which goes into the log.
 */
import { isAllowed } from '@ottla/dispatch'
import {
  createLeaveGroupResponse,
  ErrorCode,
  type LeaveGroupRequest,
  LeaveGroupRequestType,
  type LeaveGroupResponse,
  LeaveGroupResponseType,
} from '@ottla/protocol'
import { groupContext } from '../coordinators/group-context.ts'
import { type AnyHandler, handler } from '../handler.ts'

export const leaveGroupHandler: AnyHandler = handler<LeaveGroupRequest, LeaveGroupResponse>({
  request: LeaveGroupRequestType,
  response: LeaveGroupResponseType,
  handle: (request, call) =>
    isAllowed(call, 'READ', 'GROUP', request.groupId)
      ? call.broker.coordinators.groups.leaveGroup(request, groupContext(call))
      : createLeaveGroupResponse({ errorCode: ErrorCode.GROUP_AUTHORIZATION_FAILED }),
})
