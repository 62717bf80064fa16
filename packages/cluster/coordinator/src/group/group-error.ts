/** Rejects a group request with a protocol error code. */
export class GroupError extends Error {
  override name = 'GroupError'
  readonly errorCode: number
  /** The member id in the response to JoinGroup. */
  readonly memberId: string

  constructor(errorCode: number, message: string, memberId: string = '') {
    super(message)
    this.errorCode = errorCode
    this.memberId = memberId
  }
}
