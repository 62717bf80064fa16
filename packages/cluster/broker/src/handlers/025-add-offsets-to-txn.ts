/**
 * AddOffsetsToTxn, versions 0-4 (KIP-98): the offsets of a group become part of a transaction. This adds the group's
 * partition of `__consumer_offsets`. Clients with `transaction.version` 2 do not send it.
 *
 * - The client needs WRITE on the transactional id and READ on the group.
 * - A producer with an old epoch gets PRODUCER_FENCED. Below v2 it gets INVALID_PRODUCER_EPOCH instead.
 */
import { GROUP_TOPIC } from '@ottla/base/system-topics'
import { isAllowed } from '@ottla/dispatch'
import {
  type AddOffsetsToTxnRequest,
  AddOffsetsToTxnRequestType,
  type AddOffsetsToTxnResponse,
  AddOffsetsToTxnResponseType,
  createAddOffsetsToTxnResponse,
  ErrorCode,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'
import { fencedError } from '../transactions/errors.ts'

const PRODUCER_FENCED_SINCE = 2

export const addOffsetsToTxnHandler: AnyHandler = handler<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>({
  request: AddOffsetsToTxnRequestType,
  response: AddOffsetsToTxnResponseType,
  handle: async (request, call) => createAddOffsetsToTxnResponse({ errorCode: await addOffsets(request, call) }),
})

async function addOffsets(request: AddOffsetsToTxnRequest, call: Call): Promise<number> {
  const { transactionalId, groupId } = request
  if (!isAllowed(call, 'WRITE', 'TRANSACTIONAL_ID', transactionalId)) {
    return ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
  }
  if (!isAllowed(call, 'READ', 'GROUP', groupId)) return ErrorCode.GROUP_AUTHORIZATION_FAILED
  if (transactionalId === '') return ErrorCode.INVALID_REQUEST
  const { broker } = call
  const { groups, transactions } = broker.coordinators
  if (groups.partitionFor(groupId) < 0) await broker.autoTopics.create([GROUP_TOPIC])
  const partition = groups.partitionFor(groupId)
  if (partition < 0) return ErrorCode.COORDINATOR_NOT_AVAILABLE
  const partitions = new Map([[GROUP_TOPIC, [partition]]])
  const error = await transactions.addPartitions(transactionalId, request, partitions, 0)
  return fencedError(error, call.apiVersion >= PRODUCER_FENCED_SINCE)
}
