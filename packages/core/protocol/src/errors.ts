/** The error codes of responses, and how clients react to them. */

import { errorInfos } from './generated/errors.ts'

export { ErrorCode } from './generated/errors.ts'

export interface ErrorInfo {
  readonly code: number
  /** Kafka's name, for example `UNKNOWN_TOPIC_OR_PARTITION`. */
  readonly name: string
  /** True if the same request may succeed later. */
  readonly retriable: boolean
  /** The information that the client fetches again before it retries. */
  readonly refresh: 'none' | 'metadata' | 'refresh'
  /** The name of the exception in Kafka's Java client. `-` if there is none. */
  readonly exception: string
  readonly text: string
}

const unknownError: ErrorInfo = errorInfos.get(-1)!

/** The entry for an error code. For an unknown code, the entry for UNKNOWN_SERVER_ERROR. */
export function errorInfo(code: number): ErrorInfo {
  return errorInfos.get(code) ?? unknownError
}
