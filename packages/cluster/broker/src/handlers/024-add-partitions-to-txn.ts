/**
 * AddPartitionsToTxn, versions 0-5 (KIP-98, KIP-890): partitions become part of a transaction before their first
 * record.
 *
 * - v0-v3 come from producers. The client needs WRITE on the transactional id and on each topic.
 * - If a topic is rejected or unknown, nothing is added, and the other partitions get OPERATION_NOT_ATTEMPTED.
 * - Since v4, only brokers send it. They need CLUSTER_ACTION. A request can have several transactions. With
 *   `verifyOnly`, nothing is added. Then the response for a partition that is not part of the transaction is
 *   TRANSACTION_ABORTABLE.
 * - A producer with an old epoch gets PRODUCER_FENCED. Below v2 it gets INVALID_PRODUCER_EPOCH instead.
 */
import { contains, type TopicPartitions } from '@ottla/coordinator'
import { isAllowed, isAllowedOnCluster } from '@ottla/dispatch'
import {
  type AddPartitionsToTxnRequest,
  type AddPartitionsToTxnRequestAddPartitionsToTxnTopic,
  type AddPartitionsToTxnRequestAddPartitionsToTxnTransaction,
  AddPartitionsToTxnRequestType,
  type AddPartitionsToTxnResponse,
  type AddPartitionsToTxnResponseAddPartitionsToTxnTopicResult,
  AddPartitionsToTxnResponseType,
  createAddPartitionsToTxnResponse,
  createAddPartitionsToTxnResponseAddPartitionsToTxnPartitionResult,
  createAddPartitionsToTxnResponseAddPartitionsToTxnResult,
  createAddPartitionsToTxnResponseAddPartitionsToTxnTopicResult,
  ErrorCode,
} from '@ottla/protocol'
import { type AnyHandler, type Call, handler } from '../handler.ts'
import { fencedError } from '../transactions/errors.ts'

const INTER_BROKER_SINCE = 4
const PRODUCER_FENCED_SINCE = 2

type Topics = readonly AddPartitionsToTxnRequestAddPartitionsToTxnTopic[]
type Results = AddPartitionsToTxnResponseAddPartitionsToTxnTopicResult[]

export const addPartitionsToTxnHandler: AnyHandler = handler<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>({
  request: AddPartitionsToTxnRequestType,
  response: AddPartitionsToTxnResponseType,
  handle: async (request, call) =>
    call.apiVersion < INTER_BROKER_SINCE
      ? await handleFromProducer(request, call)
      : await handleFromBroker(request, call),
})

async function handleFromProducer(request: AddPartitionsToTxnRequest, call: Call): Promise<AddPartitionsToTxnResponse> {
  const transactionalId = request.v3AndBelowTransactionalId
  const topics = request.v3AndBelowTopics
  const buildResponse = (errorOf: (topic: string, index: number) => number): AddPartitionsToTxnResponse =>
    createAddPartitionsToTxnResponse({ resultsByTopicV3AndBelow: results(topics, errorOf) })
  if (!isAllowed(call, 'WRITE', 'TRANSACTIONAL_ID', transactionalId)) {
    return buildResponse(() => ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED)
  }
  const names = topics.map(({ name }) => name)
  const allowed = call.authorize('WRITE', 'TOPIC', names)
  const { broker } = call
  const refusal = (topic: string, index: number): number => {
    if (!allowed.has(topic)) return ErrorCode.TOPIC_AUTHORIZATION_FAILED
    if (!isKnown(call, topic, index)) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
    return broker.metadata.mirrorRefusal(topic) === null ? ErrorCode.NONE : ErrorCode.POLICY_VIOLATION
  }
  const isRefused = topics.some(({ name, partitions }) =>
    partitions.some((index) => refusal(name, index) !== ErrorCode.NONE),
  )
  if (isRefused) return buildResponse((topic, index) => refusal(topic, index) || ErrorCode.OPERATION_NOT_ATTEMPTED)
  if (transactionalId === '') return buildResponse(() => ErrorCode.INVALID_REQUEST)
  const producer = {
    producerId: request.v3AndBelowProducerId,
    producerEpoch: request.v3AndBelowProducerEpoch,
  }
  const { transactions } = broker.coordinators
  const error = await transactions.addPartitions(transactionalId, producer, partitionsOf(topics), 0)
  return buildResponse(() => fencedError(error, call.apiVersion >= PRODUCER_FENCED_SINCE))
}

async function handleFromBroker(request: AddPartitionsToTxnRequest, call: Call): Promise<AddPartitionsToTxnResponse> {
  if (!isAllowedOnCluster(call, 'CLUSTER_ACTION')) {
    return createAddPartitionsToTxnResponse({ errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED })
  }
  const resultsByTransaction = await Promise.all(
    request.transactions.map(async (transaction) =>
      createAddPartitionsToTxnResponseAddPartitionsToTxnResult({
        transactionalId: transaction.transactionalId,
        topicResults: await addOrVerify(transaction, call),
      }),
    ),
  )
  return createAddPartitionsToTxnResponse({ resultsByTransaction })
}

async function addOrVerify(
  transaction: AddPartitionsToTxnRequestAddPartitionsToTxnTransaction,
  call: Call,
): Promise<Results> {
  const { transactionalId, verifyOnly, topics } = transaction
  const { transactions } = call.broker.coordinators
  if (transactionalId === '') return results(topics, () => ErrorCode.INVALID_REQUEST)
  if (topics.some(({ name, partitions }) => partitions.some((index) => !isKnown(call, name, index)))) {
    return results(topics, (topic, index) =>
      isKnown(call, topic, index) ? ErrorCode.OPERATION_NOT_ATTEMPTED : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
    )
  }
  const partitions = partitionsOf(topics)
  if (!verifyOnly) {
    const error = await transactions.addPartitions(transactionalId, transaction, partitions, 2, false)
    return results(topics, () => error)
  }
  const missing = await transactions.verifyPartitions(transactionalId, transaction, partitions)
  if (typeof missing === 'number') return results(topics, () => missing)
  return results(topics, (topic, index) =>
    contains(missing, topic, index) ? ErrorCode.TRANSACTION_ABORTABLE : ErrorCode.NONE,
  )
}

function isKnown({ broker }: Call, topic: string, index: number): boolean {
  return broker.metadata.image.topics.topic(topic)?.partitions.has(index) === true
}

function partitionsOf(topics: Topics): TopicPartitions {
  return new Map(topics.map(({ name, partitions }) => [name, partitions]))
}

function results(topics: Topics, errorOf: (topic: string, index: number) => number): Results {
  return topics.map(({ name, partitions }) =>
    createAddPartitionsToTxnResponseAddPartitionsToTxnTopicResult({
      name,
      resultsByPartition: partitions.map((partitionIndex) =>
        createAddPartitionsToTxnResponseAddPartitionsToTxnPartitionResult({
          partitionIndex,
          partitionErrorCode: errorOf(name, partitionIndex),
        }),
      ),
    }),
  )
}
