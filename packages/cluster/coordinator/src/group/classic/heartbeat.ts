/** Heartbeat: keeps a session alive, and tells the member if it has to rejoin. */
import { ErrorCode, type HeartbeatRequest } from '@ottla/protocol'
import type { ClassicGroup } from './group.ts'
import { renewSession } from './rebalance.ts'
import type { ClassicScope } from './scope.ts'

/** Returns the error code of the response. */
export function heartbeat(scope: ClassicScope, group: ClassicGroup, request: HeartbeatRequest): number {
  const error = group.validateMember(request.memberId, request.groupInstanceId)
  const member = group.member(request.memberId)
  if (error !== ErrorCode.NONE || member === undefined) return error
  if (request.generationId !== group.generation) return ErrorCode.ILLEGAL_GENERATION
  // Renew the session also during a rebalance: the member is alive, but has not rejoined yet.
  renewSession(scope, group, member)
  return group.state === 'PreparingRebalance' ? ErrorCode.REBALANCE_IN_PROGRESS : ErrorCode.NONE
}
