/**
 * ExpireDelegationToken, versions 1-2. Forwarded to the controller. Only this broker knows if the client has
 * authenticated with a token.
 */
import { mayManageTokens } from '@ottla/dispatch'
import { createExpireDelegationTokenResponse, ErrorCode, ExpireDelegationTokenRequestType } from '@ottla/protocol'
import { forwardingHandler } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

const errorCode = ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED

export const expireDelegationTokenHandler: AnyHandler = forwardingHandler(ExpireDelegationTokenRequestType, {
  changesMetadata: true,
  refusal: (call) =>
    mayManageTokens(call) ? null : createExpireDelegationTokenResponse({ errorCode, expiryTimestampMs: -1 }),
})
