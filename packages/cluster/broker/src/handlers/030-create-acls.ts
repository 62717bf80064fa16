/** CreateAcls, versions 1-3. Forwarded to the controller. */
import { CreateAclsRequestType } from '@ottla/protocol'
import { forwardingHandler } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const createAclsHandler: AnyHandler = forwardingHandler(CreateAclsRequestType, { changesMetadata: true })
