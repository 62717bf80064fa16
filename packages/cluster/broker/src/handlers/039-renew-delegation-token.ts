/**
 * RenewDelegationToken, versions 1-2. Forwarded to the controller. Only this broker knows if the client has
 * authenticated with a token.
 */
import { mayManageTokens } from '@ottla/dispatch'
import { createRenewDelegationTokenResponse, ErrorCode, RenewDelegationTokenRequestType } from '@ottla/protocol'
import { forwardingHandler } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

const errorCode = ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED

export const renewDelegationTokenHandler: AnyHandler = forwardingHandler(RenewDelegationTokenRequestType, {
  changesMetadata: true,
  refusal: (call) =>
    mayManageTokens(call) ? null : createRenewDelegationTokenResponse({ errorCode, expiryTimestampMs: -1 }),
})
