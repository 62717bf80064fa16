import { ErrorCode } from '@ottla/protocol'
import { GroupError } from './group-error.ts'

interface Members<M> {
  readonly members: { get(memberId: string): M | undefined }
  /** Returns the member id of a static member. */
  staticMember(instanceId: string): string | null
}

/**
 * Finds a member for a heartbeat or for leaving. Throws GroupError if it is unknown, or if another client uses its
 * instance id.
 */
export function requireMember<M>(group: Members<M>, groupId: string, memberId: string, instanceId: string | null): M {
  if (instanceId !== null) {
    const staticMemberId = group.staticMember(instanceId)
    if (staticMemberId === null) {
      throw new GroupError(ErrorCode.UNKNOWN_MEMBER_ID, `Instance id ${instanceId} is unknown.`)
    }
    if (staticMemberId !== memberId) {
      throw new GroupError(
        ErrorCode.FENCED_INSTANCE_ID,
        `Static member ${memberId} with instance id ${instanceId} was fenced by member ${staticMemberId}.`,
      )
    }
  }
  const member = group.members.get(memberId)
  if (member === undefined) {
    throw new GroupError(ErrorCode.UNKNOWN_MEMBER_ID, `Member ${memberId} is not a member of group ${groupId}.`)
  }
  return member
}
