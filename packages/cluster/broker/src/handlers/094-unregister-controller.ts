/** UnregisterController, version 0. Forwarded to the controller. */
import { UnregisterControllerRequestType } from '@ottla/protocol'
import { forwardingHandler } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const unregisterControllerHandler: AnyHandler = forwardingHandler(UnregisterControllerRequestType, {
  changesMetadata: true,
})
