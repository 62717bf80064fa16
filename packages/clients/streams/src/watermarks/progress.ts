import { minOf } from '@ottla/base/arrays'
import type { PartitionOffset, TopicPartition } from '@ottla/client'
import { combineWatermarks, type Lineage } from './lineage.ts'

export const partitionKey = ({ topic, partition }: TopicPartition): string => `${topic}/${partition}`

/** The last commit of each partition. One without a commit has the offset 0 and the times -1. */
export type Commits = (partition: TopicPartition) => {
  readonly offset: number
  readonly watermark: number
  /** What the watermark would be without a ceiling, once the partition is idle. */
  readonly time: number
  /** True unless a member with watermarks has made the commit. */
  readonly usesStreamTime?: boolean
}

/** The other applications that write source topics. See `Upstream`. */
export interface SourceWriters {
  has(topic: string): boolean
  /** True if they, or a connector, write the topic in transactions whose commit a reader can observe elsewhere. */
  isTransactional(topic: string): boolean
  /** Changes whenever a writer is added or removed. Empty if there is none. */
  idsOf(topic: string): string
  isInterleaved(topic: string): Promise<boolean>
  /** The event time by which they can hold back the records of a topic. */
  delayMs(topic: string): number
  /** Resolves when they have committed the results of all their existing input. Rejects on abort. */
  untilWritten(topic: string, signal: AbortSignal): Promise<void>
}

/** The watermark of a repartition topic, once everything that was written before `commits` has been read from it. */
export function upstreamWatermark(
  lineage: Lineage,
  topic: string,
  partitions: readonly TopicPartition[],
  commits: Commits,
): number {
  return combineWatermarks(lineage.ofTopic(topic), (upstream) =>
    minOf(
      partitions.filter((partition) => partition.topic === upstream).map((partition) => commits(partition).watermark),
    ),
  )
}

/** What the brokers know about an application. The methods reject with KafkaError. */
export interface Progress {
  readonly lineage: Lineage
  readonly writers: SourceWriters
  commits(signal: AbortSignal): Promise<Commits>
  /** Includes open transactions. */
  endOffsets(topics: readonly string[], signal: AbortSignal): Promise<PartitionOffset[]>
}
