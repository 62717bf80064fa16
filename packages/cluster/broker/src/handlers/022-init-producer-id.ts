/**
 * InitProducerId, versions 0-6 (KIP-98, KIP-360, KIP-939).
 *
 * - The client needs WRITE on the transactional id. Without one it needs IDEMPOTENT_WRITE on the cluster or WRITE on
 *   any topic.
 * - Without a transactional id the response is always a new producer id with epoch 0.
 * - v3: the client may send its id and epoch. If only one of them is set, the error is INVALID_REQUEST.
 * - With a transactional id, the producer gets a new epoch, and older producers with this id are fenced. Their error is
 *   INVALID_PRODUCER_EPOCH below v4, and PRODUCER_FENCED since v4.
 * - v6: two-phase commit (KIP-939) is not supported. The error is TRANSACTIONAL_ID_AUTHORIZATION_FAILED, as in a
 *   cluster without `transaction.two.phase.commit.enable`.
 */
import { isAllowed, isAllowedOnCluster } from '@ottla/dispatch'
import {
  createInitProducerIdResponse,
  ErrorCode,
  type InitProducerIdRequest,
  InitProducerIdRequestType,
  type InitProducerIdResponse,
  InitProducerIdResponseType,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'
import { fencedError } from '../transactions/errors.ts'

const UNSET = -1
const PRODUCER_FENCED_SINCE = 4

export const initProducerIdHandler: AnyHandler = handler<InitProducerIdRequest, InitProducerIdResponse>({
  request: InitProducerIdRequestType,
  response: InitProducerIdResponseType,
  handle: initProducerId,
})

async function initProducerId(request: InitProducerIdRequest, call: Call): Promise<InitProducerIdResponse> {
  const { transactionalId, producerId, producerEpoch } = request
  if ((producerId === UNSET) !== (producerEpoch === UNSET)) return errorResponse(ErrorCode.INVALID_REQUEST)
  if (transactionalId === '') return errorResponse(ErrorCode.INVALID_REQUEST)
  if (transactionalId !== null) return await initTransactions(transactionalId, request, call)
  if (!isAllowedOnCluster(call, 'IDEMPOTENT_WRITE') && !call.authorizeAny('WRITE', 'TOPIC')) {
    return errorResponse(ErrorCode.CLUSTER_AUTHORIZATION_FAILED)
  }
  const next = await call.broker.producerIds.next()
  if ('errorCode' in next) return errorResponse(next.errorCode)
  return createInitProducerIdResponse({ producerId: next.producerId, producerEpoch: 0 })
}

async function initTransactions(
  transactionalId: string,
  request: InitProducerIdRequest,
  call: Call,
): Promise<InitProducerIdResponse> {
  if (!isAllowed(call, 'WRITE', 'TRANSACTIONAL_ID', transactionalId) || request.enable2Pc) {
    return errorResponse(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
  }
  const { transactionTimeoutMs, producerId, producerEpoch } = request
  const expected = producerId === UNSET ? null : { producerId, producerEpoch }
  const { transactions } = call.broker.coordinators
  const result = await transactions.initProducerId(transactionalId, transactionTimeoutMs, expected)
  const errorCode = fencedError(result.errorCode, call.apiVersion >= PRODUCER_FENCED_SINCE)
  return createInitProducerIdResponse({ ...result, errorCode })
}

function errorResponse(errorCode: number): InitProducerIdResponse {
  return createInitProducerIdResponse({ errorCode, producerId: -1, producerEpoch: -1 })
}
