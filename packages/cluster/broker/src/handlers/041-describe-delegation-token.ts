/**
 * DescribeDelegationToken, versions 1-3 (KIP-48, KIP-373): lists tokens with their secrets. Owners, requesters and
 * renewers see their tokens. Others need DESCRIBE on the token, or DESCRIBE_TOKENS on its owner.
 *
 * - An empty list of owners selects no tokens, and null selects all.
 */
import { describeDelegationToken } from '@ottla/controller'
import {
  type DescribeDelegationTokenRequest,
  DescribeDelegationTokenRequestType,
  type DescribeDelegationTokenResponse,
  DescribeDelegationTokenResponseType,
} from '@ottla/protocol'
import { type AnyHandler, handler } from '../handler.ts'

export const describeDelegationTokenHandler: AnyHandler = handler<
  DescribeDelegationTokenRequest,
  DescribeDelegationTokenResponse
>({
  request: DescribeDelegationTokenRequestType,
  response: DescribeDelegationTokenResponseType,
  handle: (request, call) => describeDelegationToken(request, call, call.broker.metadata.image, call.broker.tokenHmac),
})
