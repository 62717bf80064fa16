/** RemoveRaftVoter, version 0. Forwarded to the controller. */
import { RemoveRaftVoterRequestType } from '@ottla/protocol'
import { forwardingHandler } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const removeRaftVoterHandler: AnyHandler = forwardingHandler(RemoveRaftVoterRequestType, {
  changesMetadata: false,
})
