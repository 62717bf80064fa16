/** A request that fails with an HTTP status. Each service renders it in the error format of its own API. */
export class HttpError extends Error {
  override name = 'HttpError'
  readonly status: number
  /** A stable identifier of the cause, such as `WRONG_PASSWORD`. */
  readonly code: string
  /** Headers for the response, such as `retry-after`. */
  readonly headers: Record<string, string> = {}

  constructor(status: number, message: string, code = 'INVALID_REQUEST') {
    super(message)
    this.status = status
    this.code = code
  }
}
