/**
 * ReadShareGroupState, version 0 (KIP-932): a new leader of partitions asks the share coordinator how far a share group
 * is. From then on, the share coordinator refuses earlier leaders.
 */
import type { AnyHandler } from '../handler.ts'
import { readShareState } from '../share/share-state-apis.ts'
import { shareStateHandler } from '../share/share-state-handler.ts'

export const readShareGroupStateHandler: AnyHandler = shareStateHandler(readShareState)
