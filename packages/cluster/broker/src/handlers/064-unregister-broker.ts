/** UnregisterBroker, version 0. Forwarded to the controller. */
import { UnregisterBrokerRequestType } from '@ottla/protocol'
import { forwarded } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const unregisterBrokerHandler: AnyHandler = forwarded(UnregisterBrokerRequestType, { changesMetadata: true })
