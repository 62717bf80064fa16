/**
 * The reason why an operation has no reply. `errorCode` is a code of Kafka's protocol. An operation may throw this
 * error to refuse a request. Any other error is a bug: it is logged, and only this request fails
 * (`UNKNOWN_SERVER_ERROR`).
 *
 * It has no stack trace. One request can cause 50,000 refusals, and their traces would take most of its time.
 */
export class OperationError extends Error {
  override name = 'OperationError'
  readonly errorCode: number
  constructor(errorCode: number, message: string, options?: ErrorOptions) {
    const { stackTraceLimit } = Error
    Error.stackTraceLimit = 0
    super(message, options)
    Error.stackTraceLimit = stackTraceLimit
    this.errorCode = errorCode
  }
}

/** Duplicated here because this package cannot import the protocol's error codes. */
export const UNKNOWN_SERVER_ERROR = -1
export const MESSAGE_TOO_LARGE = 10
const RECORD_LIST_TOO_LARGE = 18

export function isTooLarge(error: unknown): boolean {
  return error instanceof OperationError && [MESSAGE_TOO_LARGE, RECORD_LIST_TOO_LARGE].includes(error.errorCode)
}
