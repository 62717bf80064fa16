import type { NodeInfo } from '@ottla/dispatch'
import type { Broker } from '../broker.ts'

/** The features in an ApiVersions response, from the metadata that clients see. */
export function nodeInfoOf(broker: Broker): NodeInfo {
  return {
    nodeId: broker.id,
    clusterId: broker.clusterId,
    finalizedFeatures: () => ({
      epoch: broker.metadata.appliedOffset,
      // The quorum keeps `kraft.version` in its own records, so the image does not have it.
      levels: [...broker.metadata.image.features.all(), ['kraft.version', broker.kraftVersion]],
    }),
  }
}
