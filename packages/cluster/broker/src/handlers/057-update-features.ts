/** UpdateFeatures, versions 0-2. Forwarded to the controller. */
import { UpdateFeaturesRequestType } from '@ottla/protocol'
import { forwardingHandler } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const updateFeaturesHandler: AnyHandler = forwardingHandler(UpdateFeaturesRequestType, { changesMetadata: true })
