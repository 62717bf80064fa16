import { errorCodeOf, statusOfCode } from '@ottla/service-kit'

/** `code` is the `error_code` of Confluent's REST Proxy. Its first three digits are the HTTP status. */
export class GatewayError extends Error {
  override name = 'GatewayError'
  readonly code: number

  constructor(code: number, message: string) {
    super(message)
    this.code = code
  }

  /** The body of a response. */
  get json(): string {
    return JSON.stringify({ error_code: this.code, message: this.message })
  }

  get status(): number {
    return statusOfCode(this.code)
  }
}

export function gatewayError(error: unknown): GatewayError {
  if (error instanceof GatewayError) return error
  return new GatewayError(errorCodeOf(error), error instanceof Error ? error.message : String(error))
}
