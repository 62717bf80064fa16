/**
 * CreateDelegationToken, versions 1-3. Forwarded to the controller. Only this broker knows if the client has
 * authenticated with a token.
 */
import { type Call, mayManageTokens } from '@ottla/dispatch'
import {
  CreateDelegationTokenRequestType,
  type CreateDelegationTokenResponse,
  createCreateDelegationTokenResponse,
  ErrorCode,
} from '@ottla/protocol'
import { forwardingHandler } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

/** As in Apache Kafka, the response contains the client's principal and no timestamps. */
function notAllowedResponse({ principal, apiVersion }: Call): CreateDelegationTokenResponse {
  const [type, name] = principal.split(/:(.*)/s) as [string, string]
  return createCreateDelegationTokenResponse({
    errorCode: ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED,
    principalType: type,
    principalName: name,
    ...(apiVersion < 3 ? {} : { tokenRequesterPrincipalType: type, tokenRequesterPrincipalName: name }),
    issueTimestampMs: -1,
    expiryTimestampMs: -1,
    maxTimestampMs: -1,
  })
}

export const createDelegationTokenHandler: AnyHandler = forwardingHandler(CreateDelegationTokenRequestType, {
  changesMetadata: true,
  refusal: (call) => (mayManageTokens(call) ? null : notAllowedResponse(call)),
})
