import type { Logger } from '@ottla/base'
import type { Broker, MetadataView, ReplicaManager } from '@ottla/broker'
import type { Kafka } from '@ottla/client'
import { ConfigResourceType } from '@ottla/metadata'
import { type ControlResources, type MirrorConfigs, type MirrorLink, mirrorConfigsOf } from '@ottla/protocol'

/** The broker services that mirrors use. */
export interface MirrorBroker
  extends Pick<Broker, 'runBetweenImages' | 'clock' | 'clusterId' | 'controlResources' | 'id' | 'metrics'> {
  readonly controller: Pick<Broker['controller'], 'send'>
  readonly metadata: Pick<MetadataView, 'caughtUp' | 'configs' | 'image'>
  readonly replicas: Pick<ReplicaManager, 'get' | 'truncateAsLeader'>
}

/** The dependencies that a node provides to its mirrors. */
export interface MirrorWorld {
  readonly broker: MirrorBroker
  readonly logger: Logger
  /** null if patterns also match control topics and groups in this cluster. */
  readonly controlResources: ControlResources | null
  /** A client for the local cluster, authenticated as the inter-broker principal. */
  readonly local: Kafka
  /** Creates a client for the source. Rejects if the link's `configFile` is invalid. */
  readonly connect: (link: MirrorLink) => Promise<Kafka>
}

const configsCache = new WeakMap<object, MirrorConfigs>()

/** The mirror configuration in the metadata image that the broker's partitions have applied. */
export function configsOf({ broker }: MirrorWorld): MirrorConfigs {
  const defaults = broker.metadata.image.configs.of(ConfigResourceType.BROKER, '')
  if (!configsCache.has(defaults)) configsCache.set(defaults, mirrorConfigsOf(defaults))
  return configsCache.get(defaults)!
}
