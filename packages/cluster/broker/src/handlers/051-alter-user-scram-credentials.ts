/** AlterUserScramCredentials, version 0. Forwarded to the controller. */
import { AlterUserScramCredentialsRequestType } from '@ottla/protocol'
import { forwarded } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const alterUserScramCredentialsHandler: AnyHandler = forwarded(AlterUserScramCredentialsRequestType, {
  changesMetadata: true,
})
