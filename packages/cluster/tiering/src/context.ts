import type { Logger } from '@ottla/base'
import type { Broker } from '@ottla/broker'
import type { MetadataTopic } from './metadata/metadata-topic.ts'
import type { TieringMetrics } from './metrics.ts'
import type { SegmentStore } from './store/segment-store.ts'

export interface TieringSettings {
  /** The beginning of each key in the store. */
  readonly keyPrefix: string
  /** `rsm.config.chunk.size`, for the manifests. It decides how Aiven's plug-in reads. */
  readonly chunkBytes: number
  /** The memory for what was downloaded. */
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

/** What all parts of this package share. */
export interface TieringContext {
  readonly broker: Broker
  readonly logger: Logger
  readonly settings: TieringSettings
  readonly store: SegmentStore
  readonly topic: MetadataTopic
  readonly metrics: TieringMetrics
}

/** The current value of a config that may change while the broker runs. */
export function dynamicNumber({ metadata }: Broker, name: string): number {
  return Number(metadata.configs.brokerValue(name))
}
