/**
 * DescribeTopicPartitions, version 0 (KIP-966): describes topics in the order of their names, including the replicas
 * that may become leaders. The number of partitions in a response is limited. An empty list in the request means all
 * topics.
 *
 * - The client needs DESCRIBE on each topic. If it requests all topics, the response omits the others. If it requests a
 *   topic by name, the error is TOPIC_AUTHORIZATION_FAILED, even if the topic does not exist.
 * - The client sends a limit. The broker's limit is `max.request.partition.size.limit`. The smaller one wins, but it is
 *   at least 1.
 * - The response contains a cursor: the next request should begin there. If the cursor of a request has a topic that is
 *   not in the list, or a partition below 0, every topic gets the error INVALID_REQUEST.
 * - Without a cursor, an empty topic name leads to UNKNOWN_SERVER_ERROR for the whole request, as in Kafka.
 * - A partition without a leader has leader -1 and no error.
 */

import { pushAll } from '@ottla/base/arrays'
import { allowedOperations } from '@ottla/dispatch'
import type { PartitionRegistration } from '@ottla/metadata'
import {
  createDescribeTopicPartitionsResponse,
  createDescribeTopicPartitionsResponseCursor,
  createDescribeTopicPartitionsResponsePartition,
  createDescribeTopicPartitionsResponseTopic,
  type DescribeTopicPartitionsRequest,
  DescribeTopicPartitionsRequestType,
  type DescribeTopicPartitionsResponse,
  type DescribeTopicPartitionsResponsePartition,
  type DescribeTopicPartitionsResponseTopic,
  DescribeTopicPartitionsResponseType,
  ErrorCode,
} from '@ottla/protocol'
import { hasListener, missingTopicError, offlineReplicas } from '../cluster/topic-metadata.ts'
import { INTERNAL_TOPICS } from '../coordinators/internal-topics.ts'
import { type AnyHandler, type Call, handler } from '../handler.ts'

const NO_LEADER = -1

export const describeTopicPartitionsHandler: AnyHandler = handler<
  DescribeTopicPartitionsRequest,
  DescribeTopicPartitionsResponse
>({
  request: DescribeTopicPartitionsRequestType,
  response: DescribeTopicPartitionsResponseType,
  handle: describeTopicPartitions,
})

function describeTopicPartitions(request: DescribeTopicPartitionsRequest, call: Call): DescribeTopicPartitionsResponse {
  const { topics } = call.broker.metadata.image
  const { cursor } = request
  const all = request.topics.length === 0
  const requested = all ? topics.names() : [...new Set(request.topics.map(({ name }) => name))].sort()
  const isCursorTopicMissing = cursor !== null && !all && !requested.includes(cursor.topicName)
  if (isCursorTopicMissing || (cursor !== null && cursor.partitionIndex < 0)) {
    return errorResponse(request, ErrorCode.INVALID_REQUEST)
  }
  const fromCursor = cursor === null ? requested : requested.filter((name) => name >= cursor.topicName)
  if (cursor === null && fromCursor.includes('')) return errorResponse(request, ErrorCode.UNKNOWN_SERVER_ERROR)
  const allowed = call.authorize('DESCRIBE', 'TOPIC', fromCursor)
  const names = fromCursor.filter((name) => allowed.has(name))
  const operationsOn = allowedOperations(call, 'TOPIC', names)
  const response = createDescribeTopicPartitionsResponse({})
  let remaining = limitOf(request, call)
  for (const name of names) {
    if (remaining === 0) {
      response.nextCursor = createDescribeTopicPartitionsResponseCursor({ topicName: name, partitionIndex: 0 })
      break
    }
    const from = cursor !== null && cursor.topicName === name ? cursor.partitionIndex : 0
    const limit = remaining
    const described = describe(name, from, limit, operationsOn(name), call)
    response.topics.push(described)
    remaining -= described.partitions.length
    // Kafka adds 32-bit numbers here, so the next cursor after a very large one is negative.
    const next = (from + limit) | 0
    if (described.errorCode === ErrorCode.NONE && next < topics.topic(name)!.partitions.size) {
      response.nextCursor = createDescribeTopicPartitionsResponseCursor({ topicName: name, partitionIndex: next })
      break
    }
  }
  if (!all) {
    const errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED
    const denied = fromCursor.filter((name) => !allowed.has(name))
    pushAll(
      response.topics,
      denied.map((name) => createDescribeTopicPartitionsResponseTopic({ name, errorCode })),
    )
  }
  return response
}

function limitOf(request: DescribeTopicPartitionsRequest, { broker }: Call): number {
  const brokerLimit = broker.config.number('max.request.partition.size.limit')
  return Math.max(1, Math.min(brokerLimit, request.responsePartitionLimit))
}

function describe(
  name: string,
  from: number,
  limit: number,
  topicAuthorizedOperations: number,
  call: Call,
): DescribeTopicPartitionsResponseTopic {
  const topic = call.broker.metadata.image.topics.topic(name)
  const described = createDescribeTopicPartitionsResponseTopic({
    name,
    isInternal: INTERNAL_TOPICS.has(name),
    topicAuthorizedOperations,
  })
  if (topic === undefined) {
    described.errorCode = missingTopicError(name)
    return described
  }
  described.topicId = topic.id
  described.partitions = [...topic.partitions]
    .slice(from, from + limit)
    .map(([index, partition]) => describePartition(index, partition, call))
  return described
}

function describePartition(
  partitionIndex: number,
  partition: PartitionRegistration,
  { broker, connection }: Call,
): DescribeTopicPartitionsResponsePartition {
  const { cluster } = broker.metadata.image
  const { listenerName } = connection
  return createDescribeTopicPartitionsResponsePartition({
    partitionIndex,
    leaderId: hasListener(cluster, partition.leader, listenerName) ? partition.leader : NO_LEADER,
    leaderEpoch: partition.leaderEpoch,
    replicaNodes: [...partition.replicas],
    isrNodes: [...partition.isr],
    eligibleLeaderReplicas: [...partition.elr],
    lastKnownElr: [...partition.lastKnownElr],
    offlineReplicas: offlineReplicas(cluster, partition, listenerName),
  })
}

function errorResponse(request: DescribeTopicPartitionsRequest, errorCode: number): DescribeTopicPartitionsResponse {
  const topics = request.topics.map(({ name }) => createDescribeTopicPartitionsResponseTopic({ name, errorCode }))
  return createDescribeTopicPartitionsResponse({ topics })
}
