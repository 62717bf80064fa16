import { ErrorCode } from '@ottla/protocol'

/**
 * Maps a failed append to the error that a coordinator's client sees. Such a client knows nothing about the partition,
 * and can only retry, rediscover the coordinator or fail.
 */
export function coordinatorError(appendError: number): number {
  switch (appendError) {
    case ErrorCode.UNKNOWN_TOPIC_OR_PARTITION:
    case ErrorCode.NOT_ENOUGH_REPLICAS:
    case ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND:
    case ErrorCode.REQUEST_TIMED_OUT:
      return ErrorCode.COORDINATOR_NOT_AVAILABLE
    case ErrorCode.NOT_LEADER_OR_FOLLOWER:
    case ErrorCode.KAFKA_STORAGE_ERROR:
      return ErrorCode.NOT_COORDINATOR
    case ErrorCode.MESSAGE_TOO_LARGE:
    case ErrorCode.RECORD_LIST_TOO_LARGE:
    case ErrorCode.INVALID_FETCH_SIZE:
      return ErrorCode.UNKNOWN_SERVER_ERROR
    default:
      return appendError
  }
}

/**
 * Maps errors for OffsetFetch, which only reads. Consumers before 3.9 do not expect COORDINATOR_NOT_AVAILABLE here and
 * would not retry.
 */
export function coordinatorFetchError(appendError: number): number {
  const error = coordinatorError(appendError)
  return error === ErrorCode.COORDINATOR_NOT_AVAILABLE ? ErrorCode.NOT_COORDINATOR : error
}
