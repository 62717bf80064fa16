/** The decisions of `ReplicaFetcher`, as pure functions: what may be fetched, and what a response requires. */
import type { Uuid } from '@ottla/base'
import type { PartitionLog } from '@ottla/log'
import { awaitsCatchUp, isOnlineDirectory } from '@ottla/metadata'
import { EMPTY_BYTES, ErrorCode, type FetchResponsePartitionData, toSingleBuffer } from '@ottla/protocol'

export interface FetchCandidate {
  /** The broker epoch of this process. -1 until it has registered. */
  readonly brokerEpoch: number
  /** This broker's registration in the applied metadata image. */
  readonly broker: { readonly epoch: number; readonly directories: readonly Uuid[] } | undefined
  /** The replica's directory in the same image. */
  readonly directory: Uuid
  /** True if the replica is intact, and is reported as offline only because its disk is slow. */
  readonly isDemoted: boolean
  readonly log: Pick<PartitionLog, 'state' | 'damage' | 'storedOffset' | 'endOffset'>
  /** The end of the backoff after an error, on the monotonic clock. */
  readonly notBeforeMs: number
}

/**
 * A fetch also tells the leader that this replica has stored its whole log, and asks to join the ISR. A full replica
 * fetches too, because only the leader's high watermark and log start let it delete records.
 */
export function mayFetch(candidate: FetchCandidate, nowMs: number): boolean {
  const { brokerEpoch, broker, directory, isDemoted, log, notBeforeMs } = candidate
  // Without the epoch, the controller cannot notice that this broker has restarted, and could add it to the ISR
  // although it lost records (KIP-903).
  if (broker === undefined || broker.epoch !== brokerEpoch) return false
  // A log that was created on a full disk has no files that a response could change.
  const isOnlyFull = log.state === 'full' && log.damage === null && log.endOffset > 0
  if (notBeforeMs > nowMs || (log.state !== 'online' && !isOnlyFull)) return false
  const isIntact = isDemoted || isOnlyFull
  // A new log stays empty until the controller knows that it is incomplete, or a crash would lose that fact.
  if (!isIntact && !awaitsCatchUp(directory) && !isOnlineDirectory(directory, broker.directories)) return false
  // After a leader change, the last records from the old leader may not be stored yet. The new one must not count them.
  return log.storedOffset >= log.endOffset
}

/** The state of a partition when a response arrives. */
export interface ResponseContext {
  /** The leader epoch in the request. */
  readonly requestedEpoch: number
  readonly leaderEpoch: number
  /** True if the follower role that sent the request has ended. */
  readonly hasRoleEnded: boolean
  /** False if the partition was removed from the fetcher. */
  readonly isFollowed: boolean
}

/**
 * True if the response must not change the log. A deposed leader may send records that its successor never had, or
 * request the truncation of records that its successor has committed.
 */
export function isStaleResponse({ requestedEpoch, leaderEpoch, hasRoleEnded, isFollowed }: ResponseContext): boolean {
  return hasRoleEnded || !isFollowed || leaderEpoch !== requestedEpoch
}

interface Retry {
  readonly kind: 'retry'
  readonly errorCode: number
}

export type FetchAction =
  | Retry
  | { readonly kind: 'append'; readonly records: Buffer }
  | { readonly kind: 'truncate'; readonly diverging: { readonly epoch: number; readonly endOffset: number } }
  | { readonly kind: 'reset-offset' }
  | { readonly kind: 'start-from-remote' }

export function decideFetchAction({ errorCode, divergingEpoch, records }: FetchResponsePartitionData): FetchAction {
  if (errorCode === ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE) return { kind: 'start-from-remote' }
  if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE) return { kind: 'reset-offset' }
  if (errorCode !== ErrorCode.NONE) return { kind: 'retry', errorCode }
  const { epoch, endOffset } = divergingEpoch
  if (epoch >= 0) return { kind: 'truncate', diverging: { epoch, endOffset } }
  return { kind: 'append', records: records === null ? EMPTY_BYTES : toSingleBuffer(records) }
}

/** True if the leader cannot read the next batch, because it is damaged or missing. */
export function leaderLacksBatch(action: FetchAction): boolean {
  if (action.kind !== 'retry') return false
  return action.errorCode === ErrorCode.CORRUPT_MESSAGE || action.errorCode === ErrorCode.KAFKA_STORAGE_ERROR
}

/** The leader's response to ListOffsets. */
export interface LeaderOffset {
  readonly errorCode: number
  readonly offset: number
}

export type OffsetReset = Retry | { readonly kind: 'start-at' | 'truncate-to'; readonly offset: number }

/** After OFFSET_OUT_OF_RANGE: the leader has deleted the next records, or was elected with a shorter log. */
export function decideOffsetReset(fetchOffset: number, start: LeaderOffset, end: LeaderOffset): OffsetReset {
  const errorCode = firstError(end, start)
  if (errorCode !== ErrorCode.NONE) return { kind: 'retry', errorCode }
  if (start.offset > fetchOffset) return { kind: 'start-at', offset: start.offset }
  if (end.offset < fetchOffset) return { kind: 'truncate-to', offset: end.offset }
  // The leader's log has grown since the fetch.
  return { kind: 'retry', errorCode: ErrorCode.OFFSET_OUT_OF_RANGE }
}

/**
 * After OFFSET_MOVED_TO_TIERED_STORAGE: NONE if the leader's offsets confirm that the next records exist only in the
 * object store, so that the local log may be discarded. Otherwise the error code with which to retry.
 */
export function checkRemoteStart(fetchOffset: number, start: LeaderOffset, localStart: LeaderOffset): number {
  const errorCode = firstError(start, localStart)
  if (errorCode !== ErrorCode.NONE) return errorCode
  return localStart.offset > Math.max(start.offset, fetchOffset) ? ErrorCode.NONE : ErrorCode.OFFSET_OUT_OF_RANGE
}

function firstError(first: LeaderOffset, second: LeaderOffset): number {
  return first.errorCode === ErrorCode.NONE ? second.errorCode : first.errorCode
}
