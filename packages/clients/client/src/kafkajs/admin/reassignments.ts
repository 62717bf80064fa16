import {
  AlterPartitionReassignmentsRequestType,
  ErrorCode,
  ListPartitionReassignmentsRequestType,
} from '@ottla/protocol'
import { controller } from '../../engine/destination.ts'
import type { Engine } from '../../engine/engine.ts'
import { brokerError } from '../../errors.ts'
import { KafkaJSAggregateError, KafkaJSAlterPartitionReassignmentsError } from '../errors.ts'
import { protocolError } from '../protocol-errors.ts'
import type { ListPartitionReassignmentsResponse, PartitionReassignment, ReplicaAssignment } from '../types/admin.ts'
import type { TopicPartitions } from '../types/offsets.ts'
import { checkTopics, invalidArgument, isIndex } from './check.ts'

const DEFAULT_TIMEOUT_MS = 5000

/**
 * Moves partitions to other brokers. Resolves when the moves have begun. `listPartitionReassignments` shows those that
 * are not complete.
 */
export async function alterPartitionReassignments(
  engine: Engine,
  { topics, timeout = DEFAULT_TIMEOUT_MS }: { topics: PartitionReassignment[]; timeout?: number },
): Promise<void> {
  checkTopics(topics)
  for (const { topic, partitionAssignment } of topics) checkAssignment(topic, partitionAssignment)
  const body = AlterPartitionReassignmentsRequestType.create({
    timeoutMs: timeout,
    topics: topics.map(({ topic, partitionAssignment }) => ({
      name: topic,
      partitions: partitionAssignment.map(({ partition, replicas }) => ({
        partitionIndex: partition,
        replicas,
        unknownTags: null,
      })),
      unknownTags: null,
    })),
  })
  const { responses } = await engine.call(AlterPartitionReassignmentsRequestType, body, controller)
  const errors = responses.flatMap(({ name, partitions }) =>
    partitions
      .filter(({ errorCode }) => errorCode !== ErrorCode.NONE)
      .map(({ partitionIndex, errorCode, errorMessage }) => {
        const details = { request: 'AlterPartitionReassignments', topic: name, partition: partitionIndex }
        const reason = protocolError(errorCode, brokerError(errorCode, errorMessage, details))
        return new KafkaJSAlterPartitionReassignmentsError(reason, name, partitionIndex)
      }),
  )
  if (errors.length > 0) throw new KafkaJSAggregateError('Errors altering partition reassignments', errors)
}

export async function listPartitionReassignments(
  engine: Engine,
  { topics, timeout = DEFAULT_TIMEOUT_MS }: { topics?: TopicPartitions[]; timeout?: number } = {},
): Promise<ListPartitionReassignmentsResponse> {
  if (topics !== undefined && topics !== null) {
    checkTopics(topics)
    for (const { topic, partitions } of topics) checkPartitions(topic, partitions)
  }
  const requested = topics?.map(({ topic, partitions }) => ({
    name: topic,
    partitionIndexes: partitions,
    unknownTags: null,
  }))
  const body = ListPartitionReassignmentsRequestType.create({ timeoutMs: timeout, topics: requested ?? null })
  const response = await engine.call(ListPartitionReassignmentsRequestType, body, controller)
  return {
    topics: response.topics.map(({ name: topic, partitions }) => ({
      topic,
      partitions: partitions.map(({ partitionIndex, replicas, addingReplicas, removingReplicas }) => ({
        partitionIndex,
        replicas,
        addingReplicas,
        removingReplicas,
      })),
    })),
  }
}

function checkAssignment(topic: string, assignment: unknown): void {
  if (!Array.isArray(assignment)) {
    throw invalidArgument(`Invalid partitions array: ${String(assignment)} for topic: ${topic}`)
  }
  for (const { partition, replicas } of assignment as readonly ReplicaAssignment[]) {
    if (!isIndex(partition)) throw invalidArgument(`Invalid partitions index: ${partition} for topic: ${topic}`)
    const problem = `Invalid replica assignment: ${String(replicas)} for topic: ${topic} on partition: ${partition}`
    if (!Array.isArray(replicas)) throw invalidArgument(problem)
    if (!replicas.every(isIndex)) throw invalidArgument(`${problem}. Replicas must be a non negative number`)
  }
}

function checkPartitions(topic: string, partitions: readonly number[]): void {
  const problem = `Invalid partition array: ${String(partitions)} for topic: ${topic}`
  if (!Array.isArray(partitions)) throw invalidArgument(problem)
  if (!partitions.every(isIndex)) {
    throw invalidArgument(`${problem}. The partition indices have to be a valid number greater than 0.`)
  }
}
