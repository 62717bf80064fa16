/** AlterUserScramCredentials, version 0. The controller has the details. */
import { AlterUserScramCredentialsRequestType } from '@ottla/protocol'
import { forwarded } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const alterUserScramCredentialsHandler: AnyHandler = forwarded(AlterUserScramCredentialsRequestType, {
  changesMetadata: true,
})
