/**
 * SaslAuthenticate, versions 0-2 (KIP-152, KIP-368): one message of the login that SaslHandshake has started. After a
 * failed login, the connection closes.
 *
 * - v1: the last response has the length of the session. The client must authenticate again before its end.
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
    // Clients give up after SASL_AUTHENTICATION_FAILED, but the password may be right. So the connection only closes.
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
