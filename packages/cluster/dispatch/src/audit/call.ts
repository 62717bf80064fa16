import { ApiKey, apiInfo, ErrorCode, type SaslAuthenticateResponse } from '@ottla/protocol'
import type { ActiveCall } from '../active-call.ts'
import type { AuditLog } from './audit-log.ts'
import { type Fields, isChange } from './changes.ts'

/** A placeholder response for a request that failed unexpectedly, possibly after partial execution. */
export const UNKNOWN_ERROR_RESPONSE: object = { errorCode: ErrorCode.UNKNOWN_SERVER_ERROR }

/** Records the events of a finished request. `response` is null if the client gets none. */
export function auditCall(audit: AuditLog, call: ActiveCall, request: object, response: object | null): void {
  const steps = auditSteps(audit, call, request, response)
  if (steps !== null) Array.from(steps)
}

/** Like `auditCall`, but the caller runs the remaining steps. null if there are none. */
export function auditSteps(
  audit: AuditLog,
  call: ActiveCall,
  request: object,
  response: object | null,
): Generator<void> | null {
  const { frame, connection, principal, clientHost: host, denials } = call
  const { apiKey } = frame
  if (apiKey === ApiKey.SaslAuthenticate) {
    const { errorCode, errorMessage } = response as SaslAuthenticateResponse
    const { sasl } = connection
    if (errorCode === ErrorCode.SASL_AUTHENTICATION_FAILED) {
      audit.loginFailed('SaslAuthenticate', sasl!.failedUser, host, errorMessage ?? '')
    } else if (errorCode === ErrorCode.NONE && sasl!.admits(ApiKey.SaslHandshake)) {
      // A session accepts a new handshake only once authentication is complete.
      audit.loggedIn('SaslAuthenticate', connection.principal, host)
    }
    return null
  }
  const isMutation = isChange(apiKey, request as Fields, call.clientId)
  if (!isMutation && denials.length === 0) return null
  const audited = { apiKey, api: apiInfo(apiKey)!.name, request, response, principal, host, denials }
  if (isMutation) return audit.recordChanges({ ...audited, response: response ?? UNKNOWN_ERROR_RESPONSE })
  return audit.recordDenials(audited)
}
