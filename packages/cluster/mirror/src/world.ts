import type { Logger } from '@ottla/base'
import type { Broker, MetadataView, ReplicaManager } from '@ottla/broker'
import type { Kafka } from '@ottla/client'
import { ConfigResourceType } from '@ottla/metadata'
import { type MirrorConfigs, type MirrorLink, mirrorConfigsOf } from '@ottla/protocol'

/** The broker services that mirrors use. */
export interface MirrorBroker extends Pick<Broker, 'betweenImages' | 'clock' | 'clusterId' | 'id' | 'metrics'> {
  readonly controller: Pick<Broker['controller'], 'send'>
  readonly metadata: Pick<MetadataView, 'caughtUp' | 'configs' | 'image'>
  readonly replicas: Pick<ReplicaManager, 'get' | 'truncateAsLeader'>
}

/** What the mirrors of a broker get from their node. */
export interface MirrorWorld {
  readonly broker: MirrorBroker
  readonly logger: Logger
  /** A client for the broker's own cluster, with the identity that brokers have among each other. */
  readonly local: Kafka
  /** Resolves to a new client for the source. Rejects if the `configFile` of the link is not right. */
  readonly connect: (link: MirrorLink) => Promise<Kafka>
}

const parsed = new WeakMap<object, MirrorConfigs>()

/** The links and marks in the metadata that the partitions of the broker have applied. */
export function configsOf({ broker }: MirrorWorld): MirrorConfigs {
  const defaults = broker.metadata.image.configs.of(ConfigResourceType.BROKER, '')
  if (!parsed.has(defaults)) parsed.set(defaults, mirrorConfigsOf(defaults))
  return parsed.get(defaults)!
}
