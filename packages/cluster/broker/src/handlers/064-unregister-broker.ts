/** UnregisterBroker, version 0. Forwarded to the controller. */
import { UnregisterBrokerRequestType } from '@ottla/protocol'
import { forwardingHandler } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const unregisterBrokerHandler: AnyHandler = forwardingHandler(UnregisterBrokerRequestType, {
  changesMetadata: true,
})
