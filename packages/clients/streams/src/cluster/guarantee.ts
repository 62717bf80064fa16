import { KafkaError } from '@ottla/client'
import type { KafkaStreamsOptions } from './options.ts'
import { RECORD_ERRORS } from './record-collector.ts'

const DEFAULT_TRANSACTION_TIMEOUT_MS = 60_000
const AT_LEAST_ONCE = "`processingGuarantee: 'at_least_once'`, with which results can be wrong after a crash"

export function isExactlyOnce({ processingGuarantee = 'exactly_once_v2' }: KafkaStreamsOptions): boolean {
  return processingGuarantee === 'exactly_once_v2'
}

export function transactionTimeoutOf({ transactionTimeoutMs }: KafkaStreamsOptions): number {
  return transactionTimeoutMs ?? DEFAULT_TRANSACTION_TIMEOUT_MS
}

/** `followsCommits` is true if tasks learn of each other's progress through their commits. */
export function commitIntervalOf(options: KafkaStreamsOptions, followsCommits: boolean): number {
  if (!isExactlyOnce(options)) return options.commitIntervalMs ?? (followsCommits ? 100 : 30_000)
  // Otherwise every transaction could time out, and nothing would ever commit.
  return Math.min(options.commitIntervalMs ?? 100, transactionTimeoutOf(options) / 2)
}

/** Adds the remedy to an error that only transactions cause, because the application may never have asked for them. */
export function withTransactionAdvice(error: unknown, options: KafkaStreamsOptions): unknown {
  if (!(error instanceof KafkaError) || !isExactlyOnce(options)) return error
  const advice = adviceFor(error.code, options)
  if (advice === null) return error
  const { code, message, errorCode, topic, partition } = error
  const details = { errorCode, topic: topic ?? undefined, partition: partition ?? undefined, cause: error }
  return new KafkaError(code, `${message} ${advice} ${AT_LEAST_ONCE}.`, details)
}

function adviceFor(code: string, options: KafkaStreamsOptions): string | null {
  const { applicationId, productionExceptionHandler = 'fail' } = options
  if (code === 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED') {
    return `Allow WRITE for the transactional ids with the prefix "${applicationId}-", or set`
  }
  if (RECORD_ERRORS.has(code) && productionExceptionHandler !== 'fail') {
    return 'A rejected record ends its transaction, so `productionExceptionHandler` can skip it only with'
  }
  return null
}
