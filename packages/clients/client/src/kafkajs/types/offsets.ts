/** The types for offsets in partitions. Offsets are strings, because they have 64 bits. */

export interface TopicPartition {
  topic: string
  partition: number
}
export interface TopicPartitions {
  topic: string
  partitions: number[]
}
export interface PartitionOffset {
  partition: number
  offset: string
}
export type SeekEntry = PartitionOffset
export interface TopicPartitionOffset extends TopicPartition {
  offset: string
}
export interface TopicPartitionOffsetAndMetadata extends TopicPartitionOffset {
  metadata?: string | null
}
export interface TopicOffsets {
  topic: string
  partitions: PartitionOffset[]
}
export interface Offsets {
  topics: TopicOffsets[]
}
export type OffsetsByTopicPartition = Offsets
