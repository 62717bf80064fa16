/**
 * Ottla has no tiered storage (KIP-405). If it opened the log of a tiered topic, it would drop the leader epochs below
 * the first local segment. Apache Kafka finds its remote segments by these epochs, and deletes the segments without
 * one.
 */
import { ConfigResourceType, type MetadataImage, type MetadataPublisher } from '@ottla/metadata'
import { StorageError } from './storage.ts'

const NAMED_TOPICS = 5

/** Throws StorageError if the broker has a replica of a tiered topic. Call it before any log is opened. */
export function refuseTieredTopics({ topics, configs }: MetadataImage, brokerId: number): void {
  const tiered = [...topics.topicsById.values()].filter(({ name, partitions }) => {
    const setting = configs.of(ConfigResourceType.TOPIC, name).get('remote.storage.enable')
    if (setting?.trim().toLowerCase() !== 'true') return false
    return [...partitions.values()].some(({ replicas }) => replicas.includes(brokerId))
  })
  if (tiered.length === 0) return
  const names = tiered.map(({ name }) => name).sort()
  const more = names.length > NAMED_TOPICS ? ` and ${names.length - NAMED_TOPICS} more` : ''
  throw new StorageError(
    `this broker has replicas of topics with remote.storage.enable=true (${names.slice(0, NAMED_TOPICS).join(', ')}${more}), and Ottla does not have tiered storage. No partition was changed. Run this broker with Apache Kafka, or first move these replicas to other brokers`,
  )
}

/**
 * Passes images on to `broker`, until it gets a replica of a tiered topic. That can happen while it runs, in a cluster
 * with brokers of Apache Kafka. Then `stop` gets a StorageError, and the broker sees no more images.
 */
export function tieredTopicsGuard(
  brokerId: number,
  broker: MetadataPublisher,
  stop: (error: Error) => void,
): MetadataPublisher {
  let isStopped = false
  return {
    name: broker.name,
    onMetadataUpdate: (delta, image, manifest) => {
      try {
        if (!isStopped && (delta.topics !== null || delta.configs !== null)) refuseTieredTopics(image, brokerId)
      } catch (error) {
        isStopped = true
        stop(error as Error)
      }
      if (!isStopped) broker.onMetadataUpdate(delta, image, manifest)
    },
  }
}
