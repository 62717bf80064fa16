/** A broker that does not understand how its data is stored could harm it. So it refuses to touch it. */
import { ConfigResourceType, type MetadataImage, type MetadataPublisher } from '@ottla/metadata'
import { supportedFeatures } from '@ottla/protocol'
import { StorageError } from './storage.ts'

const NAMED_TOPICS = 5

/** Throws StorageError if the cluster or a replica of this broker uses something that Ottla does not implement. */
export function refuseUnknownFeatures(image: MetadataImage, brokerId: number): void {
  for (const [name, level] of image.features.all()) {
    const known = supportedFeatures.find((feature) => feature.listener === 'broker' && feature.name === name)
    if (level <= (known?.max ?? 0)) continue
    throw new StorageError(
      `the cluster uses the feature ${name} at level ${level}, which this release does not implement. No partition was changed. Run this broker with the release that it had before`,
    )
  }
  refuseTieredTopics(image, brokerId)
}

/**
 * Ottla has no tiered storage (KIP-405). If it opened the log of a tiered topic, it would drop the leader epochs below
 * the first local segment. Apache Kafka finds its remote segments by these epochs, and deletes the segments without
 * one.
 */
function refuseTieredTopics({ topics, configs }: MetadataImage, brokerId: number): void {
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
 * Passes images on to `broker`, until `refuseUnknownFeatures` throws. That can happen while it runs, in a cluster
 * with nodes of Apache Kafka. Then `stop` gets a StorageError, and the broker sees no more images.
 */
export function guardedFromUnknownFeatures(
  brokerId: number,
  broker: MetadataPublisher,
  stop: (error: Error) => void,
): MetadataPublisher {
  let isStopped = false
  return {
    name: broker.name,
    onMetadataUpdate: (delta, image, manifest) => {
      try {
        if (!isStopped && (delta.topics !== null || delta.configs !== null)) refuseUnknownFeatures(image, brokerId)
      } catch (error) {
        isStopped = true
        stop(error as Error)
      }
      if (!isStopped) broker.onMetadataUpdate(delta, image, manifest)
    },
  }
}
