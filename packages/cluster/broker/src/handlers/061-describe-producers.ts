/**
 * DescribeProducers, version 0 (KIP-664): lists the producers that have written to a partition, with their open
 * transactions. The client needs READ on each topic. Every replica responds, because a transaction may be stuck on only
 * one of them.
 */
import {
  createDescribeProducersResponse,
  createDescribeProducersResponsePartitionResponse,
  createDescribeProducersResponseProducerState,
  createDescribeProducersResponseTopicResponse,
  type DescribeProducersRequest,
  DescribeProducersRequestType,
  type DescribeProducersResponse,
  type DescribeProducersResponsePartitionResponse,
  DescribeProducersResponseType,
  ErrorCode,
  errorInfo,
} from '@ottla/protocol'
import type { Broker } from '../broker.ts'
import { missingTopicError } from '../cluster/topic-metadata.ts'
import { type AnyHandler, type Call, handler, withOpenLogs } from '../handler.ts'

export const describeProducersHandler: AnyHandler = handler<DescribeProducersRequest, DescribeProducersResponse>({
  request: DescribeProducersRequestType,
  response: DescribeProducersResponseType,
  divisible: [{ request: 'topics', response: 'topics' }],
  requestedNames: ({ topics }) =>
    topics.flatMap(({ name, partitionIndexes }) => partitionIndexes.map((index) => `${index}:${name}`)),
  handle: withOpenLogs(({ topics }) => topics, describeProducers),
})

function describeProducers({ topics }: DescribeProducersRequest, call: Call): DescribeProducersResponse {
  const names = topics.map(({ name }) => name)
  const allowed = call.authorize('READ', 'TOPIC', names)
  const denied = ErrorCode.TOPIC_AUTHORIZATION_FAILED
  return createDescribeProducersResponse({
    topics: topics.map(({ name, partitionIndexes }) =>
      createDescribeProducersResponseTopicResponse({
        name,
        partitions: partitionIndexes.map((index) =>
          allowed.has(name) ? describe(call.broker, name, index) : errorResult(index, denied),
        ),
      }),
    ),
  })
}

function errorResult(partitionIndex: number, errorCode: number): DescribeProducersResponsePartitionResponse {
  const errorMessage = errorInfo(errorCode).text
  return createDescribeProducersResponsePartitionResponse({ partitionIndex, errorCode, errorMessage })
}

function describe(broker: Broker, topic: string, partitionIndex: number): DescribeProducersResponsePartitionResponse {
  const partition = broker.replicas.findByName(topic, partitionIndex)
  const log = typeof partition === 'number' ? null : partition.log
  if (log === null) {
    const missing =
      partition === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION && broker.metadata.image.topics.topic(topic) === undefined
    const errorCode = missing
      ? missingTopicError(topic)
      : typeof partition === 'number'
        ? partition
        : ErrorCode.KAFKA_STORAGE_ERROR
    return errorResult(partitionIndex, errorCode)
  }
  return createDescribeProducersResponsePartitionResponse({
    partitionIndex,
    activeProducers: log.activeProducers().map((producer) =>
      createDescribeProducersResponseProducerState({
        producerId: producer.producerId,
        producerEpoch: producer.producerEpoch,
        lastSequence: producer.lastSequence,
        lastTimestamp: producer.lastTimestamp,
        coordinatorEpoch: producer.coordinatorEpoch,
        currentTxnStartOffset: producer.currentTransactionStartOffset,
      }),
    ),
  })
}
