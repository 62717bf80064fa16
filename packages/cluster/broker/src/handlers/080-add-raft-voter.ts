/** AddRaftVoter, versions 0-1. The controller has the details. */
import { AddRaftVoterRequestType } from '@ottla/protocol'
import { forwarded } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const addRaftVoterHandler: AnyHandler = forwarded(AddRaftVoterRequestType, { changesMetadata: false })
