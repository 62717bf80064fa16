/**
 * EndTxn, versions 0-5 (KIP-98, KIP-890): commits or aborts a transaction.
 *
 * - The client needs WRITE on the transactional id.
 * - The response is sent once the decision is stored. A little later the partitions get their markers. Then consumers
 *   with read_committed see the records.
 * - v5: the response contains a new epoch for the next transaction, and sometimes a new producer id.
 * - A producer with an old epoch gets PRODUCER_FENCED. Below v2 it gets INVALID_PRODUCER_EPOCH instead.
 */
import { isAllowed } from '@ottla/dispatch'
import {
  createEndTxnResponse,
  type EndTxnRequest,
  EndTxnRequestType,
  type EndTxnResponse,
  EndTxnResponseType,
  ErrorCode,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'
import { fencedError } from '../transactions/errors.ts'

const PRODUCER_FENCED_SINCE = 2
const EPOCH_BUMP_SINCE = 5

export const endTxnHandler: AnyHandler = handler<EndTxnRequest, EndTxnResponse>({
  request: EndTxnRequestType,
  response: EndTxnResponseType,
  handle: endTxn,
})

async function endTxn(request: EndTxnRequest, call: Call): Promise<EndTxnResponse> {
  const { transactionalId, committed } = request
  if (!isAllowed(call, 'WRITE', 'TRANSACTIONAL_ID', transactionalId)) {
    return createEndTxnResponse({ errorCode: ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED })
  }
  if (transactionalId === '') return createEndTxnResponse({ errorCode: ErrorCode.INVALID_REQUEST })
  const { transactions } = call.broker.coordinators
  const clientVersion = call.apiVersion >= EPOCH_BUMP_SINCE ? 2 : 0
  const result = await transactions.endTransaction(transactionalId, request, committed, clientVersion)
  const errorCode = fencedError(result.errorCode, call.apiVersion >= PRODUCER_FENCED_SINCE)
  return createEndTxnResponse({ ...result, errorCode })
}
