/**
 * DescribeDelegationToken, versions 1-3 (KIP-48, KIP-373): lists tokens with their secrets. Owners, requesters and
 * renewers see their tokens. Others need DESCRIBE on the token, or DESCRIBE_TOKENS on its owner.
 *
 * - An empty list of owners selects no tokens, and null selects all.
 */
import { isAllowed, mayManageTokens } from '@ottla/dispatch'
import { type DelegationToken, splitPrincipal } from '@ottla/metadata'
import {
  createDescribeDelegationTokenResponse,
  createDescribeDelegationTokenResponseDescribedDelegationToken,
  createDescribeDelegationTokenResponseDescribedDelegationTokenRenewer,
  type DescribeDelegationTokenRequest,
  DescribeDelegationTokenRequestType,
  type DescribeDelegationTokenResponse,
  DescribeDelegationTokenResponseType,
  ErrorCode,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'

export const describeDelegationTokenHandler: AnyHandler = handler<
  DescribeDelegationTokenRequest,
  DescribeDelegationTokenResponse
>({
  request: DescribeDelegationTokenRequestType,
  response: DescribeDelegationTokenResponseType,
  handle: describe,
})

function describe({ owners }: DescribeDelegationTokenRequest, call: Call): DescribeDelegationTokenResponse {
  const refused = (errorCode: number) => createDescribeDelegationTokenResponse({ errorCode })
  if (!mayManageTokens(call)) return refused(ErrorCode.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED)
  const { tokenHmac, metadata } = call.broker
  if (tokenHmac === null) return refused(ErrorCode.DELEGATION_TOKEN_AUTH_DISABLED)
  const requestedOwners = owners?.map(({ principalType, principalName }) => `${principalType}:${principalName}`) ?? null
  const tokens = [...metadata.image.delegationTokens.tokens.values()].filter(
    (token) =>
      (requestedOwners === null || requestedOwners.some((user) => involvesUser(token, user))) && isVisible(token, call),
  )
  return createDescribeDelegationTokenResponse({
    tokens: tokens.map((token) => {
      const [principalType, principalName] = splitPrincipal(token.owner)
      const [tokenRequesterPrincipalType, tokenRequesterPrincipalName] = splitPrincipal(token.requester)
      return createDescribeDelegationTokenResponseDescribedDelegationToken({
        principalType,
        principalName,
        ...(call.apiVersion < 3 ? {} : { tokenRequesterPrincipalType, tokenRequesterPrincipalName }),
        issueTimestamp: token.issueTimestamp,
        expiryTimestamp: token.expirationTimestamp,
        maxTimestamp: token.maxTimestamp,
        tokenId: token.tokenId,
        hmac: tokenHmac(token.tokenId),
        renewers: token.renewers.map((renewer) => {
          const [type, name] = splitPrincipal(renewer)
          return createDescribeDelegationTokenResponseDescribedDelegationTokenRenewer({
            principalType: type,
            principalName: name,
          })
        }),
      })
    }),
  })
}

function involvesUser({ owner, requester, renewers }: DelegationToken, user: string): boolean {
  return owner === user || requester === user || renewers.includes(user)
}

function isVisible(token: DelegationToken, call: Call): boolean {
  return (
    involvesUser(token, call.principal) ||
    isAllowed(call, 'DESCRIBE', 'DELEGATION_TOKEN', token.tokenId) ||
    isAllowed(call, 'DESCRIBE_TOKENS', 'USER', token.owner)
  )
}
