/** AlterUserScramCredentials, version 0. Forwarded to the controller. */
import { AlterUserScramCredentialsRequestType } from '@ottla/protocol'
import { forwardingHandler } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const alterUserScramCredentialsHandler: AnyHandler = forwardingHandler(AlterUserScramCredentialsRequestType, {
  changesMetadata: true,
})
