/** DeleteAcls, versions 1-3. Forwarded to the controller. */
import { DeleteAclsRequestType } from '@ottla/protocol'
import { forwardingHandler } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const deleteAclsHandler: AnyHandler = forwardingHandler(DeleteAclsRequestType, { changesMetadata: true })
