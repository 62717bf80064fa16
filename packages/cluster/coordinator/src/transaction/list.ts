/** The responses of DescribeTransactions and ListTransactions (KIP-664). */
import {
  createDescribeTransactionsResponseTopicData,
  createDescribeTransactionsResponseTransactionState,
  createListTransactionsResponseTransactionState,
  type DescribeTransactionsResponse,
  type ListTransactionsRequest,
  type ListTransactionsResponse,
} from '@ottla/protocol'
import { TRANSACTION_STATUSES, type Transaction } from './transaction.ts'

type DescribedTransaction = DescribeTransactionsResponse['transactionStates'][number]
type ListedTransaction = ListTransactionsResponse['transactionStates'][number]

export function describeTransaction(transactionalId: string, transaction: Transaction): DescribedTransaction {
  return createDescribeTransactionsResponseTransactionState({
    transactionalId,
    transactionState: transaction.status,
    transactionTimeoutMs: transaction.timeoutMs,
    transactionStartTimeMs: transaction.startMs,
    producerId: transaction.producerId,
    producerEpoch: transaction.producerEpoch,
    topics: Array.from(transaction.partitions, ([topic, partitions]) =>
      createDescribeTransactionsResponseTopicData({ topic, partitions: [...partitions] }),
    ),
  })
}

export type TransactionFilter = Pick<
  ListTransactionsRequest,
  'stateFilters' | 'producerIdFilters' | 'durationFilter'
> & {
  readonly matches: (transactionalId: string) => boolean
}

export function unknownStates(stateFilters: readonly string[]): string[] {
  const known: ReadonlySet<string> = new Set(TRANSACTION_STATUSES)
  return stateFilters.filter((state) => !known.has(state))
}

/**
 * An empty filter matches everything. The duration counts from the start of the last transaction, even if that
 * transaction has ended.
 */
export function listTransactions(
  transactions: Iterable<[string, Transaction]>,
  { stateFilters, producerIdFilters, durationFilter, matches }: TransactionFilter,
  now: number,
): ListedTransaction[] {
  const found: ListedTransaction[] = []
  for (const [transactionalId, { status, producerId, startMs }] of transactions) {
    if (stateFilters.length > 0 && !stateFilters.includes(status)) continue
    if (producerIdFilters.length > 0 && !producerIdFilters.includes(producerId)) continue
    if (durationFilter >= 0 && now - startMs <= durationFilter) continue
    if (!matches(transactionalId)) continue
    found.push(
      createListTransactionsResponseTransactionState({ transactionalId, producerId, transactionState: status }),
    )
  }
  return found
}
