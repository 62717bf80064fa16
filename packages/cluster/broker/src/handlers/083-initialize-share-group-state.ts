/**
 * InitializeShareGroupState, version 0 (KIP-932): a share group begins to read partitions, or an administrator sets its
 * start offsets. The group coordinator sends it to the share coordinator. A start offset of -1 means that the group's
 * configs decide.
 */
import type { AnyHandler } from '../handler.ts'
import { initializeShareState } from '../share/share-state-apis.ts'
import { shareStateHandler } from '../share/share-state-handler.ts'

export const initializeShareGroupStateHandler: AnyHandler = shareStateHandler(initializeShareState)
