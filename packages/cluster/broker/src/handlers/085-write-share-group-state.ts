/**
 * WriteShareGroupState, versions 0-1 (KIP-932, KIP-1226): a partition leader persists a share group's state in the
 * share coordinator, which responds once the state is stored.
 *
 * - v1: the number of records after the start offset that the group has finished. It is needed for the lag.
 */
import type { AnyHandler } from '../handler.ts'
import { writeShareState } from '../share/share-state-apis.ts'
import { shareStateHandler } from '../share/share-state-handler.ts'

export const writeShareGroupStateHandler: AnyHandler = shareStateHandler(writeShareState)
