import { errorInfo } from '@ottla/protocol'

/** The peer rejected the credentials, or failed to prove its identity. */
export class AuthenticationError extends Error {
  override readonly name = 'AuthenticationError'
  readonly errorCode: number
  /** Kafka's name of the error, for example `SASL_AUTHENTICATION_FAILED`. */
  readonly code: string
  /** The rejected request and the peer's `host:port`. Undefined if the client itself aborted the authentication. */
  readonly refused: { readonly request: string; readonly address: string } | undefined

  constructor(errorCode: number, message: string, refused?: AuthenticationError['refused']) {
    super(message)
    const info = errorInfo(errorCode)
    this.errorCode = errorCode
    this.code = info.code === errorCode ? info.name : `ERROR_${errorCode}`
    this.refused = refused
  }
}
