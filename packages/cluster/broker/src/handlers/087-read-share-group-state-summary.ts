/**
 * ReadShareGroupStateSummary, versions 0-1 (KIP-932, KIP-1226): the start offsets of a share group. The group
 * coordinator sends it on behalf of admin clients.
 *
 * - v1: the number of records after the start offset that the group has finished. It is needed for the lag.
 */
import type { AnyHandler } from '../handler.ts'
import { summarizeShareState } from '../share/share-state-apis.ts'
import { shareStateHandler } from '../share/share-state-handler.ts'

export const readShareGroupStateSummaryHandler: AnyHandler = shareStateHandler(summarizeShareState)
