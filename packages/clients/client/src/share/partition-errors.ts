import { ErrorCode, errorInfo } from '@ottla/protocol'

/** Brokers report these while a share partition is being loaded or moved. */
const TRANSIENT_PARTITION_ERRORS: ReadonlySet<number> = new Set([
  ErrorCode.FENCED_LEADER_EPOCH,
  ErrorCode.FENCED_STATE_EPOCH,
  ErrorCode.OFFSET_OUT_OF_RANGE,
  ErrorCode.UNKNOWN_SERVER_ERROR,
])

/** For a partition of a ShareFetch response. CORRUPT_MESSAGE is retriable only for producers. */
export function isPermanentPartitionError(errorCode: number): boolean {
  if (errorCode === ErrorCode.NONE || TRANSIENT_PARTITION_ERRORS.has(errorCode)) return false
  return errorCode === ErrorCode.CORRUPT_MESSAGE || !errorInfo(errorCode).retriable
}
