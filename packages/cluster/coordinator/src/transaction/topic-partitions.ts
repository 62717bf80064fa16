/** The partitions of a transaction, by topic. */
export type TopicPartitions = ReadonlyMap<string, readonly number[]>

export const NO_PARTITIONS: TopicPartitions = new Map()

export function union(some: TopicPartitions, others: TopicPartitions): TopicPartitions {
  const all = new Map(some)
  for (const [topic, indexes] of others) all.set(topic, [...new Set([...(all.get(topic) ?? []), ...indexes])])
  return all
}

export function contains(all: TopicPartitions, topic: string, index: number): boolean {
  return all.get(topic)?.includes(index) === true
}

export function containsAll(all: TopicPartitions, some: TopicPartitions): boolean {
  for (const [topic, indexes] of some) {
    if (!indexes.every((index) => contains(all, topic, index))) return false
  }
  return true
}
