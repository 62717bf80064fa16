/** CreateAcls, versions 1-3. Forwarded to the controller. */
import { CreateAclsRequestType } from '@ottla/protocol'
import { forwarded } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const createAclsHandler: AnyHandler = forwarded(CreateAclsRequestType, { changesMetadata: true })
