/**
 * Ottla's extension of ListTransactions for health checks, as JSON in a tagged field. The standard response silently
 * omits unauthorized ids and unavailable coordinators, so it cannot prove that a transaction hangs.
 */
import { checkJsonSize } from '@ottla/base'
import type { UnknownTag } from './bytes/unknown-tags.ts'

/** Empty on the request. On the response: the broker's `TransactionReport`. */
export const TRANSACTION_REPORT_TAG = 20_330

interface ProducerInPartition {
  readonly producerId: number
  readonly topic: string
  readonly partition: number
}

export interface OpenTransaction extends ProducerInPartition {
  readonly firstOffset: number
}

export interface LongTransaction extends OpenTransaction {
  /** A lower bound on the time for which it has held back the partition's last stable offset. */
  readonly ageMs: number
}

export interface TransactionReport {
  /** The number of partitions of `__transaction_state`. */
  readonly statePartitionCount: number
  /** Those that this broker has loaded. */
  readonly statePartitions: readonly number[]
  /** The markers that they still owe. */
  readonly tracked: readonly ProducerInPartition[]
  /** The current epochs of those producers in the request's `producerIdFilters` that they know. */
  readonly producers: readonly { readonly producerId: number; readonly producerEpoch: number }[]
  /** The open transactions in the partitions that this broker leads. */
  readonly open: readonly OpenTransaction[]
  /** Those that have blocked consumers for so long that the broker has logged a warning. */
  readonly long: readonly LongTransaction[]
}

export function encodeTransactionReport(report: TransactionReport): UnknownTag {
  return { tag: TRANSACTION_REPORT_TAG, data: Buffer.from(JSON.stringify(report)) }
}

/** Returns null if the field is absent. Throws if it is malformed. */
export function decodeTransactionReport(tags: readonly UnknownTag[] | null): TransactionReport | null {
  const field = tags?.find(({ tag }) => tag === TRANSACTION_REPORT_TAG)
  if (field === undefined) return null
  checkJsonSize(field.data)
  const report = JSON.parse(field.data.toString()) as TransactionReport | null
  const hasLists = [report?.statePartitions, report?.tracked, report?.producers, report?.open, report?.long].every(
    Array.isArray,
  )
  if (hasLists && typeof report?.statePartitionCount === 'number') return report
  throw new TypeError('the broker sent a malformed transaction report')
}
