/**
 * A Produce request may contain a topic or partition several times. Like Kafka, combine topics with the same name. For
 * a repeated partition, store the last readable records, and return the last error if some are unreadable.
 */
import {
  ErrorCode,
  type ProduceRequestPartitionProduceData,
  type ProduceRequestTopicProduceData,
} from '@ottla/protocol'
import { recordsError } from './checks.ts'

/** Returns each topic once, in order of first occurrence. */
export function mergeRepeatedTopics(
  topics: readonly ProduceRequestTopicProduceData[],
  byId: boolean,
): Iterable<ProduceRequestTopicProduceData> {
  if (topics.length < 2) return topics
  const merged = new Map<string, ProduceRequestTopicProduceData>()
  for (const topic of topics) {
    const key = byId ? topic.topicId : topic.name
    const known = merged.get(key)
    // No other code uses the decoded request, so its lists may be changed.
    if (known === undefined) {
      merged.set(key, topic)
    } else {
      for (const data of topic.partitionData) known.partitionData.push(data)
    }
  }
  return merged.values()
}

export interface MergedPartition {
  /** The entry whose result appears in the response. */
  readonly reported: ProduceRequestPartitionProduceData
  /** These records are stored first, without a result in the response. */
  readonly unreported: ProduceRequestPartitionProduceData | null
}

/** Returns each partition once, in order of first occurrence. */
export function mergeRepeatedPartitions(
  partitions: readonly ProduceRequestPartitionProduceData[],
  apiVersion: number,
): readonly MergedPartition[] {
  const isUnique = partitions.length === 1 || new Set(partitions.map(({ index }) => index)).size === partitions.length
  if (isUnique) return partitions.map((reported) => ({ reported, unreported: null }))
  const byIndex = Map.groupBy(partitions, ({ index }) => index)
  return [...byIndex.values()].map((all) => {
    if (all.length === 1) return { reported: all[0]!, unreported: null }
    const isReadable = ({ records }: ProduceRequestPartitionProduceData): boolean =>
      records !== null && recordsError(records, apiVersion) === ErrorCode.NONE
    const unreadable = all.findLast((data) => !isReadable(data))
    if (unreadable === undefined) return { reported: all.at(-1)!, unreported: null }
    return { reported: unreadable, unreported: all.findLast(isReadable) ?? null }
  })
}
