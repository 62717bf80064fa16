/** UpdateFeatures, versions 0-2. The controller has the details. */
import { UpdateFeaturesRequestType } from '@ottla/protocol'
import { forwarded } from '../cluster/forwarded.ts'
import type { AnyHandler } from '../handler.ts'

export const updateFeaturesHandler: AnyHandler = forwarded(UpdateFeaturesRequestType, { changesMetadata: true })
