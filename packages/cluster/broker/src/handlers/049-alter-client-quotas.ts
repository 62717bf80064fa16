/** AlterClientQuotas, versions 0-1. Forwarded to the controller. */
import { AlterClientQuotasRequestType } from '@ottla/protocol'
import { forwarded } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const alterClientQuotasHandler: AnyHandler = forwarded(AlterClientQuotasRequestType, { changesMetadata: true })
