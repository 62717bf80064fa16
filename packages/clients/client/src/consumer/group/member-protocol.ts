/**
 * The messages between members of a group, inside JoinGroup and SyncGroup. The broker passes these bytes on without
 * changes.
 */

import { addToGroup } from '@ottla/base'
import {
  ConsumerProtocolAssignmentType,
  ConsumerProtocolSubscriptionType,
  createConsumerProtocolAssignment,
  createConsumerProtocolSubscription,
  decodeConsumerMessage,
  encodeConsumerMessage,
} from '@ottla/protocol'
import type { TopicPartition } from '../../engine/call-leaders.ts'
import type { GroupMemberInfo, MemberAssignment } from './assignor.ts'

const NEWEST_VERSION = 3

export function encodeSubscription(
  subscription: Omit<GroupMemberInfo, 'memberId' | 'groupInstanceId'>,
  version: number = NEWEST_VERSION,
): Buffer {
  const { topics, owned, generation, rack, userData } = subscription
  const message = createConsumerProtocolSubscription({
    topics: [...topics],
    userData,
    ownedPartitions: byTopic(owned).map((topic) => ({ ...topic, unknownTags: null })),
    generationId: generation,
    rackId: rack,
  })
  return encodeConsumerMessage(ConsumerProtocolSubscriptionType, message, version)
}

/** Throws ProtocolError. */
export function decodeSubscription(bytes: Buffer): Omit<GroupMemberInfo, 'memberId' | 'groupInstanceId'> {
  const message = decodeConsumerMessage(ConsumerProtocolSubscriptionType, bytes)
  return {
    topics: message.topics,
    owned: flattenPartitions(message.ownedPartitions),
    generation: message.generationId,
    rack: message.rackId,
    userData: message.userData === null ? null : Buffer.from(message.userData as Buffer),
  }
}

export function encodeAssignment({ partitions, userData }: MemberAssignment, version: number): Buffer {
  const assignedPartitions = byTopic(partitions).map((topic) => ({ ...topic, unknownTags: null }))
  const message = createConsumerProtocolAssignment({ assignedPartitions, userData })
  return encodeConsumerMessage(ConsumerProtocolAssignmentType, message, version)
}

/** If a member gets no partitions, the assignment may be empty. Throws ProtocolError. */
export function decodeAssignment(bytes: Buffer): MemberAssignment {
  if (bytes.length < 2) return { partitions: [], userData: null }
  const { assignedPartitions, userData } = decodeConsumerMessage(ConsumerProtocolAssignmentType, bytes)
  return { partitions: flattenPartitions(assignedPartitions), userData: userData as Buffer | null }
}

export function byTopic(partitions: readonly TopicPartition[]): { topic: string; partitions: number[] }[] {
  const topics = new Map<string, number[]>()
  for (const { topic, partition } of partitions) addToGroup(topics, topic, partition)
  return Array.from(topics, ([topic, list]) => ({ topic, partitions: list }))
}

function flattenPartitions(
  topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[],
): TopicPartition[] {
  return topics.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })))
}
