import { KafkaError } from '@ottla/client'

/** True if a rebalance caused the commit to be rejected. A later commit covers the same records. */
export function isRebalancing(error: unknown): boolean {
  return error instanceof KafkaError && REBALANCE_ERRORS.has(error.code)
}

/** After these errors, a new member with a new producer can continue at the last commit. */
export function isRecoverable(error: unknown): error is KafkaError {
  return (
    error instanceof KafkaError &&
    (error.retriable || REBALANCE_ERRORS.has(error.code) || FENCED_ERRORS.has(error.code))
  )
}

const REBALANCE_ERRORS: ReadonlySet<string> = new Set([
  'ILLEGAL_GENERATION',
  'REBALANCE_IN_PROGRESS',
  'STALE_MEMBER_EPOCH',
  'UNKNOWN_MEMBER_ID',
])

const FENCED_ERRORS: ReadonlySet<string> = new Set([
  'INVALID_PRODUCER_EPOCH',
  'INVALID_PRODUCER_ID_MAPPING',
  'INVALID_TXN_STATE',
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
  'PRODUCER_FENCED',
  'TRANSACTION_ABORTABLE',
  'UNKNOWN_PRODUCER_ID',
])
