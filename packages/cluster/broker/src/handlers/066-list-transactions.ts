/**
 * ListTransactions, versions 0-2 (KIP-664, KIP-994, KIP-1152): the transactional ids whose coordinator is this broker.
 * Ids without DESCRIBE are omitted.
 *
 * - v1: a filter by minimum transaction duration.
 * - v2: a pattern that must match the whole id. It has the syntax of RE2. For an invalid pattern the response is
 *   INVALID_REGULAR_EXPRESSION.
 *
 * With DESCRIBE on the cluster, a tagged field requests a `TransactionReport` instead.
 */
import { Pattern, PatternError } from '@ottla/base/pattern'
import { isAllowedOnCluster } from '@ottla/dispatch'
import {
  createListTransactionsResponse,
  ErrorCode,
  encodeTransactionReport,
  type ListTransactionsRequest,
  ListTransactionsRequestType,
  type ListTransactionsResponse,
  ListTransactionsResponseType,
  type OpenTransaction,
  TRANSACTION_REPORT_TAG,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'

export const listTransactionsHandler: AnyHandler = handler<ListTransactionsRequest, ListTransactionsResponse>({
  request: ListTransactionsRequestType,
  response: ListTransactionsResponseType,
  handle: listTransactions,
})

async function listTransactions(request: ListTransactionsRequest, call: Call): Promise<ListTransactionsResponse> {
  if (request.unknownTags?.some(({ tag }) => tag === TRANSACTION_REPORT_TAG) && isAllowedOnCluster(call, 'DESCRIBE')) {
    const coordinated = await call.broker.coordinators.transactions.report(new Set(request.producerIdFilters))
    const report = {
      ...coordinated,
      open: [...openTransactions(call)],
      long: call.broker.openTransactions.longTransactions(),
    }
    return createListTransactionsResponse({ unknownTags: [encodeTransactionReport(report)] })
  }
  const matches = compileMatcher(request.transactionalIdPattern)
  if (matches === null) return createListTransactionsResponse({ errorCode: ErrorCode.INVALID_REGULAR_EXPRESSION })
  const response = await call.broker.coordinators.transactions.list({ ...request, matches })
  const ids = response.transactionStates.map(({ transactionalId }) => transactionalId)
  const allowed = call.authorize('DESCRIBE', 'TRANSACTIONAL_ID', ids)
  const transactionStates = response.transactionStates.filter(({ transactionalId }) => allowed.has(transactionalId))
  return { ...response, transactionStates }
}

/** Omits mirrors, whose transactions have their coordinators in another cluster. */
function* openTransactions({ broker }: Call): Generator<OpenTransaction> {
  for (const replica of broker.replicas.all()) {
    const { topic, index: partition, log, isLeader } = replica
    if (!isLeader || log === null || log.lastStableOffset === log.highWatermark || replica.isReadOnly) continue
    for (const { producerId, currentTransactionStartOffset: firstOffset } of log.activeProducers()) {
      if (firstOffset >= 0) yield { producerId, topic, partition, firstOffset }
    }
  }
}

/** null if the pattern is not valid. */
function compileMatcher(pattern: string | null): ((transactionalId: string) => boolean) | null {
  if (pattern === null || pattern === '') return () => true
  try {
    const compiled = new Pattern(pattern)
    return (transactionalId) => compiled.matches(transactionalId)
  } catch (error) {
    if (error instanceof PatternError) return null
    throw error
  }
}
