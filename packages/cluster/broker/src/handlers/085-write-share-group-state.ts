/**
 * WriteShareGroupState, versions 0-1 (KIP-932, KIP-1226): the leader of partitions tells the share coordinator how far
 * a share group is. The response comes when this is stored.
 *
 * - v1: the number of records after the start offset that the group has finished. It is needed for the lag.
 */
import type { AnyHandler } from '../handler.ts'
import { writeShareState } from '../share/share-state-apis.ts'
import { shareStateHandler } from '../share/share-state-handler.ts'

export const writeShareGroupStateHandler: AnyHandler = shareStateHandler(writeShareState)
