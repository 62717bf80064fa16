import type { TopicPartition } from '../engine/call-leaders.ts'
import type { Engine } from '../engine/engine.ts'
import { type AdminCallOptions, type OneOrMany, toArray } from './partial.ts'

/** A topic name selects all partitions of the topic. */
export type PartitionSelection = OneOrMany<string | TopicPartition>

/** Returns the selected partitions. Throws a KafkaError for a topic that does not exist. */
export async function resolvePartitions(
  engine: Engine,
  selection: PartitionSelection,
  options: AdminCallOptions = {},
): Promise<TopicPartition[]> {
  const chosen = toArray(selection)
  const names = new Set(chosen.filter((selector): selector is string => typeof selector === 'string'))
  const infos = await engine.currentTopics([...names], options)
  const counts = new Map(infos.map(({ name, partitions }) => [name, partitions.length]))
  return chosen.flatMap((selector) => {
    if (typeof selector !== 'string') return [{ topic: selector.topic, partition: selector.partition }]
    return Array.from({ length: counts.get(selector)! }, (_, partition) => ({ topic: selector, partition }))
  })
}

/** Returns `topic-partition`, the name that Kafka uses. */
export function partitionName({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`
}

/** Groups items by topic. The topics keep the order in which they first appear. */
export function groupByTopic<P extends { readonly topic: string }>(items: readonly P[]): Map<string, P[]> {
  return Map.groupBy(items, ({ topic }) => topic)
}
