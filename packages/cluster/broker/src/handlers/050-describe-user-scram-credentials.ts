/**
 * DescribeUserScramCredentials, version 0 (KIP-554): lists the mechanisms and iterations of users, and never their
 * keys. The client needs DESCRIBE on the cluster. A request without users selects all of them.
 */
import { describeUserScramCredentials } from '@ottla/controller'
import {
  type DescribeUserScramCredentialsRequest,
  DescribeUserScramCredentialsRequestType,
  type DescribeUserScramCredentialsResponse,
  DescribeUserScramCredentialsResponseType,
} from '@ottla/protocol'
import { type AnyHandler, handler } from '../handler.ts'

export const describeUserScramCredentialsHandler: AnyHandler = handler<
  DescribeUserScramCredentialsRequest,
  DescribeUserScramCredentialsResponse
>({
  request: DescribeUserScramCredentialsRequestType,
  response: DescribeUserScramCredentialsResponseType,
  handle: (request, call) => describeUserScramCredentials(request, call, call.broker.metadata.image),
})
