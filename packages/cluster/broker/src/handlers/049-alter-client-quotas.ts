/** AlterClientQuotas, versions 0-1. Forwarded to the controller. */
import { AlterClientQuotasRequestType } from '@ottla/protocol'
import { forwardingHandler } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const alterClientQuotasHandler: AnyHandler = forwardingHandler(AlterClientQuotasRequestType, {
  changesMetadata: true,
})
