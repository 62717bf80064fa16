/** AlterUserScramCredentials, version 0. Forwarded to the controller, unless it would lock this broker out. */
import { isAllowedOnCluster } from '@ottla/dispatch'
import {
  type AlterUserScramCredentialsRequest,
  AlterUserScramCredentialsRequestType,
  type AlterUserScramCredentialsResponse,
  createAlterUserScramCredentialsResponse,
  createAlterUserScramCredentialsResponseAlterUserScramCredentialsResult,
  ErrorCode,
} from '@ottla/protocol'
import { forwardingHandler } from '../cluster/forwarded.ts'
import type { AnyHandler, Call } from '../handler.ts'

export const alterUserScramCredentialsHandler: AnyHandler = forwardingHandler(AlterUserScramCredentialsRequestType, {
  changesMetadata: true,
  refusal: refuseLockout,
})

/** Apache Kafka accepts such a change, and then cannot replicate. */
async function refuseLockout(
  call: Call,
  request: AlterUserScramCredentialsRequest,
): Promise<AlterUserScramCredentialsResponse | null> {
  // Other callers must not learn the broker's user, or test guesses of its password. The controller refuses them.
  const own = isAllowedOnCluster(call, 'ALTER') ? await call.broker.findLockedOutUser(request) : null
  if (own === null) return null
  const errorMessage = `The brokers log in as "${own}", and could not replicate after this change. First create another super user, put it in their sasl.jaas.config, and restart them one at a time`
  const users = new Set([...request.deletions, ...request.upsertions].map(({ name }) => name))
  return createAlterUserScramCredentialsResponse({
    results: Array.from(users, (user) =>
      createAlterUserScramCredentialsResponseAlterUserScramCredentialsResult({
        user,
        errorCode: ErrorCode.POLICY_VIOLATION,
        errorMessage,
      }),
    ),
  })
}
