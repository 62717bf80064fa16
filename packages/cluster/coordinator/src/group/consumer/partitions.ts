/** Partitions are encoded as `topicId/partition` strings, so that they can be used in maps and sets. */
import type { Uuid } from '@ottla/base'

export type PartitionKey = string

/** The partitions of a member. The value is the member epoch in which it got the partition. */
export type PartitionEpochs = ReadonlyMap<PartitionKey, number>

interface TopicPartitions {
  readonly topicId: Uuid
  readonly partitions: readonly number[]
  readonly assignmentEpochs?: readonly number[] | null
}

export function partitionKey(topicId: Uuid, partition: number): PartitionKey {
  return `${topicId}/${partition}`
}

export function topicOf(key: PartitionKey): Uuid {
  return key.slice(0, key.indexOf('/'))
}

export function partitionOf(key: PartitionKey): number {
  return Number(key.slice(key.indexOf('/') + 1))
}

/** Apache Kafka before 4.3 writes no epochs. Then all partitions get `epoch`. */
export function partitionEpochs(topics: readonly TopicPartitions[], epoch: number): PartitionEpochs {
  const result = new Map<PartitionKey, number>()
  for (const { topicId, partitions, assignmentEpochs } of topics) {
    for (const [i, partition] of partitions.entries()) {
      result.set(partitionKey(topicId, partition), assignmentEpochs?.[i] ?? epoch)
    }
  }
  return result
}

export function partitionSet(topics: readonly TopicPartitions[]): Set<PartitionKey> {
  return new Set(
    topics.flatMap(({ topicId, partitions }) => partitions.map((partition) => partitionKey(topicId, partition))),
  )
}

/** Groups the partitions by topic, as protocol messages do. */
export function groupByTopic(
  keys: Iterable<PartitionKey>,
): { topicId: Uuid; partitions: number[]; unknownTags: null }[] {
  const topics = new Map<Uuid, number[]>()
  for (const key of keys) {
    const topicId = topicOf(key)
    const partitions = topics.get(topicId) ?? []
    topics.set(topicId, partitions)
    partitions.push(partitionOf(key))
  }
  return Array.from(topics, ([topicId, partitions]) => ({
    topicId,
    partitions: partitions.sort((a, b) => a - b),
    unknownTags: null,
  }))
}

export function isSameSet(a: ReadonlyMap<PartitionKey, unknown>, b: ReadonlyMap<PartitionKey, unknown>): boolean {
  return a.size === b.size && [...a.keys()].every((key) => b.has(key))
}
