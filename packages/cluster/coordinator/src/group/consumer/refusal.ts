/** Rejects a group request with a protocol error code. */
export class Refusal extends Error {
  override name = 'Refusal'
  readonly errorCode: number
  /** The member id in the response to JoinGroup. */
  readonly memberId: string

  constructor(errorCode: number, message: string, memberId: string = '') {
    super(message)
    this.errorCode = errorCode
    this.memberId = memberId
  }
}
