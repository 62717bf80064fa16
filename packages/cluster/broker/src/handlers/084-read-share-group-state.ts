/**
 * ReadShareGroupState, version 0 (KIP-932): a new partition leader loads a share group's state from the share
 * coordinator, which then fences earlier leaders.
 */
import type { AnyHandler } from '../handler.ts'
import { readShareState } from '../share/share-state-apis.ts'
import { shareStateHandler } from '../share/share-state-handler.ts'

export const readShareGroupStateHandler: AnyHandler = shareStateHandler(readShareState)
