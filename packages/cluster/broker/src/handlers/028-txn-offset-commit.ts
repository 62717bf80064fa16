/**
 * TxnOffsetCommit, versions 0-6 (KIP-98, KIP-447, KIP-890): commits offsets of a group as part of a transaction. Nobody
 * sees them until the transaction is committed.
 *
 * - The client needs WRITE on the transactional id, READ on the group and READ on each topic.
 * - v3: the member of the group and its generation, so that a member which has lost its partitions cannot commit.
 * - v4: the response can be TRANSACTION_ABORTABLE.
 * - v5: this request also adds the group to the transaction. Below v5 the client must send AddOffsetsToTxn first.
 * - v6: topics by id, and the errors STALE_MEMBER_EPOCH and GROUP_ID_NOT_FOUND instead of ILLEGAL_GENERATION.
 */
import { GROUP_TOPIC } from '@ottla/base/system-topics'
import { isAllowed } from '@ottla/dispatch'
import {
  createTxnOffsetCommitResponse,
  createTxnOffsetCommitResponsePartition,
  createTxnOffsetCommitResponseTopic,
  ErrorCode,
  type TxnOffsetCommitRequest,
  type TxnOffsetCommitRequestTopic,
  TxnOffsetCommitRequestType,
  type TxnOffsetCommitResponse,
  type TxnOffsetCommitResponseTopic,
  TxnOffsetCommitResponseType,
} from '@ottla/protocol'
import { groupContext } from '../coordinators/group-context.ts'
import { type AnyHandler, type Call, handler } from '../handler.ts'
import { lateWriteError, txnOffsetCommitError } from '../transactions/errors.ts'

const TOPIC_IDS_SINCE = 6
const IMPLICIT_ADD_SINCE = 5

export const txnOffsetCommitHandler: AnyHandler = handler<TxnOffsetCommitRequest, TxnOffsetCommitResponse>({
  request: TxnOffsetCommitRequestType,
  response: TxnOffsetCommitResponseType,
  handle: txnOffsetCommit,
})

async function txnOffsetCommit(request: TxnOffsetCommitRequest, call: Call): Promise<TxnOffsetCommitResponse> {
  const refuseAll = (errorCode: number): TxnOffsetCommitResponse =>
    createTxnOffsetCommitResponse({ topics: request.topics.map((topic) => errorResult(topic, errorCode)) })
  if (!isAllowed(call, 'WRITE', 'TRANSACTIONAL_ID', request.transactionalId)) {
    return refuseAll(ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
  }
  if (!isAllowed(call, 'READ', 'GROUP', request.groupId)) return refuseAll(ErrorCode.GROUP_AUTHORIZATION_FAILED)
  const { broker } = call
  const { topics } = broker.metadata.image
  const nameOf = ({ name, topicId }: TxnOffsetCommitRequestTopic): string | null =>
    call.apiVersion >= TOPIC_IDS_SINCE ? (topics.topicById(topicId)?.name ?? null) : name
  const allowed = call.authorize(
    'READ',
    'TOPIC',
    request.topics.flatMap((topic) => nameOf(topic) ?? []),
  )
  const isDenied = (topic: TxnOffsetCommitRequestTopic): boolean => {
    const name = nameOf(topic)
    return name !== null && !allowed.has(name)
  }
  const denied = request.topics
    .filter(isDenied)
    .map((topic) => errorResult(topic, ErrorCode.TOPIC_AUTHORIZATION_FAILED))
  const rest = { ...request, topics: request.topics.filter((topic) => !isDenied(topic)) }
  if (rest.topics.length === 0) return createTxnOffsetCommitResponse({ topics: denied })
  const verificationError = await verifyTransaction(request, call)
  const error = verificationError()
  const response =
    error === ErrorCode.NONE
      ? await broker.coordinators.groups.txnOffsetCommit(rest, groupContext(call))
      : { topics: rest.topics.map((topic) => errorResult(topic, error)) }
  return createTxnOffsetCommitResponse({ topics: [...denied, ...response.topics] })
}

/**
 * Makes sure that the group's partition belongs to the transaction. Call the returned function directly before the
 * commit. It returns NONE or an error code.
 */
async function verifyTransaction(request: TxnOffsetCommitRequest, { broker, apiVersion }: Call): Promise<() => number> {
  const { transactionalId, groupId, producerId, producerEpoch } = request
  const index = broker.coordinators.groups.partitionFor(groupId)
  const partition = broker.replicas.findByName(GROUP_TOPIC, index)
  if (typeof partition === 'number' || partition.log === null) return () => ErrorCode.NOT_COORDINATOR
  if (partition.log.hasOpenTransaction(producerId, producerEpoch)) return () => ErrorCode.NONE
  const producer = { producerId, producerEpoch }
  const addsPartitions = apiVersion >= IMPLICIT_ADD_SINCE
  const isStillOpen = partition.verificationGuards.begin(producer, addsPartitions)
  const errorOf = await broker.addPartitionsToTxnManager.join({
    transactionalId,
    producer,
    partitions: new Map([[GROUP_TOPIC, [index]]]),
    addsPartitions,
  })
  const error = errorOf(GROUP_TOPIC, index)
  return () =>
    txnOffsetCommitError(isStillOpen() ? error : error || lateWriteError(partition.log, producer), apiVersion)
}

function errorResult(
  { name, topicId, partitions }: TxnOffsetCommitRequestTopic,
  errorCode: number,
): TxnOffsetCommitResponseTopic {
  return createTxnOffsetCommitResponseTopic({
    name,
    topicId,
    partitions: partitions.map(({ partitionIndex }) =>
      createTxnOffsetCommitResponsePartition({ partitionIndex, errorCode }),
    ),
  })
}
