/** Checks if the metadata assigns a log on this broker's disks to this broker. */
import type { PartitionLog } from '@ottla/log'
import type { TopicsImage } from '@ottla/metadata'

/** If the topic id of a log cannot be read, its topic name is used. */
export function isReplicaOf(topics: TopicsImage, brokerId: number, log: PartitionLog): boolean {
  const topic = topics.topic(log.topic)
  if (topic === undefined || (log.topicId !== null && log.topicId !== topic.id)) return false
  return topic.partitions.get(log.partition)?.replicas.includes(brokerId) === true
}
