/**
 * SaslAuthenticate, versions 0-2 (KIP-152, KIP-368): one message of the login that SaslHandshake has started. After a
 * failed login, the connection closes.
 *
 * - v1: the last response contains the session lifetime, within which the client must reauthenticate.
 * - ILLEGAL_SASL_STATE: no login has started.
 */

import { THROTTLED } from '@ottla/base'
import {
  createSaslAuthenticateResponse,
  ErrorCode,
  type SaslAuthenticateRequest,
  SaslAuthenticateRequestType,
  type SaslAuthenticateResponse,
  SaslAuthenticateResponseType,
} from '@ottla/protocol'
import { type AnyHandler, type BaseCall, handler } from '../handler.ts'

export const saslAuthenticateHandler: AnyHandler = handler<SaslAuthenticateRequest, SaslAuthenticateResponse>({
  request: SaslAuthenticateRequestType,
  response: SaslAuthenticateResponseType,
  handle: authenticate,
})

async function authenticate({ authBytes }: SaslAuthenticateRequest, call: BaseCall): Promise<SaslAuthenticateResponse> {
  const { connection } = call
  const result = (await connection.sasl?.evaluate(authBytes)) ?? null
  if (result === null) {
    return createSaslAuthenticateResponse({
      errorCode: ErrorCode.ILLEGAL_SASL_STATE,
      errorMessage: 'SaslAuthenticate request received after successful authentication',
    })
  }
  if (result === THROTTLED) {
    // Clients treat SASL_AUTHENTICATION_FAILED as fatal, but the password may be correct, so just disconnect.
    call.frame.connection.close({ kind: 'refused', detail: 'too many failed logins from this address' })
    return createSaslAuthenticateResponse({ errorCode: ErrorCode.NETWORK_EXCEPTION })
  }
  if ('error' in result) {
    call.frame.connection.closeInOrder({ kind: 'refused', detail: result.error })
    return createSaslAuthenticateResponse({
      errorCode: ErrorCode.SASL_AUTHENTICATION_FAILED,
      errorMessage: result.error,
    })
  }
  const { challenge, user, sessionMs } = result
  if (user !== null) {
    connection.principal = `User:${user}`
    call.frame.connection.authenticated(connection.principal)
  }
  return createSaslAuthenticateResponse({ authBytes: challenge, sessionLifetimeMs: sessionMs })
}
