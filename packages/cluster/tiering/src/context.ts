import type { Clock, Logger, Random } from '@ottla/base'
import type { MetadataView, Partition, ReplicaManager } from '@ottla/broker'
import type { BrokerConfig } from '@ottla/metadata'
import type { MetadataTopic } from './metadata/metadata-topic.ts'
import type { TieringMetrics } from './metrics.ts'
import type { SegmentStore } from './store/segment-store.ts'

export interface TieringSettings {
  readonly keyPrefix: string
  /** `rsm.config.chunk.size`, recorded in manifests. It sets the read size of Aiven's plug-in. */
  readonly chunkBytes: number
  /** The size of the download cache. */
  readonly cacheBytes: number
  /** `rsm.config.upload.rate.limit.bytes.per.second`, or Infinity. */
  readonly uploadBytesPerSecond: number
  readonly metadataTopic: {
    readonly partitions: number
    readonly replicationFactor: number
    readonly minIsr: number
    readonly retentionMs: number
  }
}

/** The static and dynamic configuration of the broker. */
export interface ConfigSource {
  readonly config: Pick<BrokerConfig, 'number'>
  readonly metadata: { readonly configs: Pick<MetadataView['configs'], 'brokerValue'> }
}

/** The broker services that uploads, retention, deletions and reads use. */
export interface TieringBroker extends ConfigSource {
  readonly id: number
  readonly clock: Clock
  readonly random: Random
  readonly metadata: Pick<MetadataView, 'configs' | 'image' | 'isCurrent' | 'newest' | 'topicConfig'>
  readonly replicas: Pick<ReplicaManager, 'all' | 'get' | 'logs' | 'truncateAsLeader'>
  readonly runBetweenImages: (work: () => Promise<void>) => void
  readonly fetchPurgatory: { readonly wake: (partition: Partition) => void }
  readonly shares: { readonly wake: (partition: Partition) => void }
}

export interface TieringContext {
  readonly broker: TieringBroker
  readonly logger: Logger
  readonly settings: TieringSettings
  readonly store: SegmentStore
  readonly topic: MetadataTopic
  readonly metrics: TieringMetrics
}

/** The current value of a config that may change while the broker runs. */
export function dynamicNumber({ metadata }: ConfigSource, name: string): number {
  return Number(metadata.configs.brokerValue(name))
}
