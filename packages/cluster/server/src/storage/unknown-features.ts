/** Keeps a broker from opening data that uses unsupported features, which it could corrupt. */
import type { MetadataImage, MetadataPublisher } from '@ottla/metadata'
import { supportedFeatures } from '@ottla/protocol'
import type { NodeContext } from '../lifecycle/context.ts'
import { isTiered } from './remote-storage.ts'
import { StorageError } from './storage.ts'

const MAX_TOPICS_IN_MESSAGE = 5

/** The levels of a feature that brokers implement. Only 0 for an unknown feature. */
export function supportedLevels(name: string): { readonly min: number; readonly max: number } {
  return (
    supportedFeatures.find((feature) => feature.listener === 'broker' && feature.name === name) ?? { min: 0, max: 0 }
  )
}

/** Throws StorageError if the cluster or a local replica uses an unsupported feature. */
export function refuseUnknownFeatures(image: MetadataImage, context: NodeContext): void {
  for (const [name, level] of image.features.all()) {
    if (level <= supportedLevels(name).max) continue
    throw new StorageError(
      `the cluster uses feature ${name} at level ${level}, which this release does not implement. No partition was changed. Run this broker with its previous release`,
    )
  }
  if (context.remoteStorage === null) refuseTieredTopics(image, context.options.config.nodeId)
}

/**
 * Without the store, a replica of a tiered topic could serve only a part of its records, and its disk would fill.
 */
function refuseTieredTopics(image: MetadataImage, brokerId: number): void {
  const tiered = [...image.topics.topicsById.values()].filter(({ name, partitions }) => {
    return isTiered(image, name) && [...partitions.values()].some(({ replicas }) => replicas.includes(brokerId))
  })
  if (tiered.length === 0) return
  const names = tiered.map(({ name }) => name).sort()
  const more = names.length > MAX_TOPICS_IN_MESSAGE ? ` and ${names.length - MAX_TOPICS_IN_MESSAGE} more` : ''
  throw new StorageError(
    `this broker has replicas of topics with remote.storage.enable=true (${names.slice(0, MAX_TOPICS_IN_MESSAGE).join(', ')}${more}), but no store. No partition was changed. Set ottla.remote.storage as on the other brokers`,
  )
}

/**
 * Passes images on to `broker`, until `refuseUnknownFeatures` throws. That can happen while it runs, in a cluster
 * with other releases or settings. Then the node fails with a StorageError, and the broker sees no more images.
 */
export function guardedFromUnknownFeatures(context: NodeContext, broker: MetadataPublisher): MetadataPublisher {
  let isStopped = false
  return {
    name: broker.name,
    onMetadataUpdate: (delta, image, manifest) => {
      try {
        if (!isStopped && (delta.topics !== null || delta.configs !== null)) refuseUnknownFeatures(image, context)
      } catch (error) {
        isStopped = true
        context.failure.report(error as Error)
      }
      if (!isStopped) broker.onMetadataUpdate(delta, image, manifest)
    },
  }
}
