/** Reads and writes the messages that consumers with the classic protocol put into JoinGroup and SyncGroup. */
import {
  ConsumerProtocolAssignmentType,
  type ConsumerProtocolSubscription,
  ConsumerProtocolSubscriptionType,
  createConsumerProtocolAssignment,
  decodeConsumerMessage,
  encodeConsumerMessage,
  type MessageType,
  ProtocolError,
} from '@ottla/protocol'
import type { TopicResolver } from '../context.ts'
import { groupByTopic, type PartitionKey, partitionKey } from './partitions.ts'

interface NamedPartitions {
  readonly topic: string
  readonly partitions: readonly number[]
}

/** Returns null if the bytes are not a subscription. */
export function readSubscription(metadata: Buffer): ConsumerProtocolSubscription | null {
  return tryDecode(ConsumerProtocolSubscriptionType, metadata)
}

/**
 * Returns null if the bytes are not an assignment. Also returns null if a custom assignor has added data, because that
 * data would be lost.
 */
export function readAssignment(bytes: Buffer, topics: TopicResolver): Set<PartitionKey> | null {
  // A member that has never sent a SyncGroup has no assignment.
  if (bytes.length === 0) return new Set()
  const assignment = tryDecode(ConsumerProtocolAssignmentType, bytes)
  if (assignment === null || (assignment.userData?.length ?? 0) > 0) return null
  return partitionsOf(assignment.assignedPartitions, topics)
}

/** Deleted topics are left out. */
export function partitionsOf(named: readonly NamedPartitions[], topics: TopicResolver): Set<PartitionKey> {
  return new Set(
    named.flatMap(({ topic, partitions }) => {
      const id = topics.idOf(topic)
      return id === null ? [] : partitions.map((partition) => partitionKey(id, partition))
    }),
  )
}

/** Encodes an assignment in the version of the member's `subscription`. */
export function encodeAssignment(
  partitions: Iterable<PartitionKey>,
  subscription: Buffer,
  topics: TopicResolver,
): Buffer {
  const assignedPartitions = groupByTopic(partitions).flatMap(({ topicId, partitions: numbers }) => {
    const topic = topics.nameOf(topicId)
    return topic === null ? [] : { topic, partitions: numbers, unknownTags: null }
  })
  const message = createConsumerProtocolAssignment({ assignedPartitions })
  return encodeConsumerMessage(ConsumerProtocolAssignmentType, message, subscription.readInt16BE(0))
}

function tryDecode<T>(type: MessageType<T>, bytes: Buffer): T | null {
  try {
    return decodeConsumerMessage(type, bytes)
  } catch (error) {
    if (error instanceof ProtocolError) return null
    throw error
  }
}
