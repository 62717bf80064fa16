/** The data that members of a group exchange through their coordinator: subscriptions, and the leader's assignment. */
import {
  ConsumerProtocolSubscriptionType,
  createConsumerProtocolSubscription,
  encodeConsumerMessage,
} from '@ottla/protocol'
import type { PartitionRef } from '../history.ts'

/** The bytes of a consumer's subscription in version 0. The coordinator reads them. */
export function encodeSubscription(topics: readonly string[]): Buffer {
  const message = createConsumerProtocolSubscription({ topics: [...topics] })
  return encodeConsumerMessage(ConsumerProtocolSubscriptionType, message, 0)
}

/** Assigns the partitions round-robin. */
export function assign(
  members: readonly { readonly memberId: string }[],
  partitions: readonly PartitionRef[],
): Map<string, PartitionRef[]> {
  const shares = new Map<string, PartitionRef[]>(members.map(({ memberId }) => [memberId, []]))
  const lists = [...shares.values()]
  for (const [index, at] of partitions.entries()) lists[index % lists.length]!.push(at)
  return shares
}

/** Only the members read an assignment, so it can contain topic ids. */
export function encodeAssignment(partitions: readonly PartitionRef[]): Buffer {
  return Buffer.from(partitions.map(({ topic, topicId, partition }) => `${topic} ${topicId} ${partition}`).join('\n'))
}

export function decodeAssignment(bytes: Buffer): PartitionRef[] {
  const lines = bytes.toString().split('\n')
  return lines
    .filter((line) => line !== '')
    .map((line) => {
      const [topic, topicId, partition] = line.split(' ')
      return { topic: topic!, topicId: topicId!, partition: Number(partition) }
    })
}
