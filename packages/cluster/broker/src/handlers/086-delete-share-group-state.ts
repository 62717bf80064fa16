/**
 * DeleteShareGroupState, version 0 (KIP-932): a share group, or its offsets for some topics, are deleted. The group
 * coordinator sends it to the share coordinator.
 */
import type { AnyHandler } from '../handler.ts'
import { deleteShareState } from '../share/share-state-apis.ts'
import { shareStateHandler } from '../share/share-state-handler.ts'

export const deleteShareGroupStateHandler: AnyHandler = shareStateHandler(deleteShareState)
