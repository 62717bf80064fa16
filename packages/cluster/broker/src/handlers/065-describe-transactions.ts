/**
 * DescribeTransactions, version 0 (KIP-664): the state of transactional ids whose coordinator is this broker. The
 * client needs DESCRIBE on each id. The response names only topics that the client may describe.
 */
import {
  createDescribeTransactionsResponse,
  createDescribeTransactionsResponseTransactionState,
  type DescribeTransactionsRequest,
  DescribeTransactionsRequestType,
  type DescribeTransactionsResponse,
  DescribeTransactionsResponseType,
  ErrorCode,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'

export const describeTransactionsHandler: AnyHandler = handler<
  DescribeTransactionsRequest,
  DescribeTransactionsResponse
>({
  request: DescribeTransactionsRequestType,
  response: DescribeTransactionsResponseType,
  divisible: [{ request: 'transactionalIds', response: 'transactionStates' }],
  requestedNames: ({ transactionalIds }) => transactionalIds,
  handle: describeTransactions,
})

async function describeTransactions(
  { transactionalIds }: DescribeTransactionsRequest,
  call: Call,
): Promise<DescribeTransactionsResponse> {
  const allowed = call.authorize('DESCRIBE', 'TRANSACTIONAL_ID', transactionalIds)
  const denied = transactionalIds.filter((id) => !allowed.has(id))
  const known = await call.broker.coordinators.transactions.describe(transactionalIds.filter((id) => allowed.has(id)))
  const names = known.flatMap(({ topics }) => topics.map(({ topic }) => topic))
  const visible = call.authorize('DESCRIBE', 'TOPIC', names)
  for (const state of known) state.topics = state.topics.filter(({ topic }) => visible.has(topic))
  const errorCode = ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
  return createDescribeTransactionsResponse({
    transactionStates: [
      ...known,
      ...denied.map((transactionalId) =>
        createDescribeTransactionsResponseTransactionState({ transactionalId, errorCode }),
      ),
    ],
  })
}
