/** AddRaftVoter, versions 0-1. Forwarded to the controller. */
import { AddRaftVoterRequestType } from '@ottla/protocol'
import { forwardingHandler } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const addRaftVoterHandler: AnyHandler = forwardingHandler(AddRaftVoterRequestType, { changesMetadata: false })
