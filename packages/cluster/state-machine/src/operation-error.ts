/**
 * The reason why an operation has no reply. `errorCode` is a code of Kafka's protocol. An operation may throw this
 * error to refuse a request. Any other error is a bug: it is logged, and only this request fails
 * (`UNKNOWN_SERVER_ERROR`).
 */
export class OperationError extends Error {
  override name = 'OperationError'
  readonly errorCode: number
  constructor(errorCode: number, message: string, options?: ErrorOptions) {
    super(message, options)
    this.errorCode = errorCode
  }
}

/** Kafka's code for unexpected errors. This package cannot import the table of errors. */
export const UNKNOWN_SERVER_ERROR = -1
