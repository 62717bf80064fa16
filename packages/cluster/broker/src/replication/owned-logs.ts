/** Compares the logs on this broker's disks with the replicas that the metadata assigns to it. */
import type { LogManager, PartitionLog } from '@ottla/log'
import type { TopicsImage } from '@ottla/metadata'

/** See `LogManager.renameStrayLogs`. */
export function setStraysAside(logs: LogManager, topics: TopicsImage, brokerId: number): Promise<string[]> {
  return logs.renameStrayLogs(
    (log) => isReplicaOf(topics, brokerId, log),
    (log) => hasMovedAway(topics, log),
  )
}

/** If the topic id of a log cannot be read, its topic name is used. */
export function isReplicaOf(topics: TopicsImage, brokerId: number, log: PartitionLog): boolean {
  const topic = topics.topic(log.topic)
  if (topic === undefined || (log.topicId !== null && log.topicId !== topic.id)) return false
  return topic.partitions.get(log.partition)?.replicas.includes(brokerId) === true
}

/**
 * For a log that is not a replica: true if its partition was reassigned. That began a new leader epoch, so metadata
 * without one is older than the log, and the log may be the only copy of its records.
 */
export function hasMovedAway(topics: TopicsImage, log: PartitionLog): boolean {
  const topic = topics.topic(log.topic)
  const registration = topic?.id === log.topicId ? topic.partitions.get(log.partition) : undefined
  return registration !== undefined && log.damage === null && log.latestEpoch < registration.leaderEpoch
}

/** The partitions (`topic-partition`) whose replica on this broker could be elected, but has no log. */
export function missingLogs(topics: TopicsImage, brokerId: number, logs: LogManager): string[] {
  return [...topics.topicsById.values()].flatMap(({ name, partitions }) =>
    [...partitions].flatMap(([index, { replicas, isr, elr, lastKnownElr }]) => {
      if (replicas.length === 1 || hasLog(logs, name, index)) return []
      return [isr, elr, lastKnownElr].some((ids) => ids.includes(brokerId)) ? `${name}-${index}` : []
    }),
  )
}

/** The partitions (`topic-partition`) whose only replica is on this broker, but has no log. */
export function missingSoleReplicas(topics: TopicsImage, brokerId: number, logs: LogManager): string[] {
  return [...topics.topicsById.values()].flatMap(({ name, partitions }) =>
    [...partitions]
      .filter(
        ([index, { replicas }]) => replicas.length === 1 && replicas[0] === brokerId && !hasLog(logs, name, index),
      )
      .map(([index]) => `${name}-${index}`),
  )
}

function hasLog(logs: LogManager, topic: string, partition: number): boolean {
  return logs.get(topic, partition) !== null || logs.isUnopened(topic, partition)
}
