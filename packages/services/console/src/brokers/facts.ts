import type { TopicPartition } from '@ottla/client'
import type { BrokerFacts } from '../api-types.ts'
import type { MetricHistory, RecentAudit } from '../recorders/index.ts'

/** Whole batches in the broker's own memory. They are valid until `release`, which the reader must call once. */
export interface HeldBatches {
  readonly chunks: readonly Buffer[]
  release(): void
}

/** What a console inside a broker knows about it. No Kafka client can ask for that. */
export interface OwnBroker {
  readonly id: number
  readonly facts: () => Omit<BrokerFacts, 'broker' | 'clusterId'>
  readonly history: MetricHistory
  readonly audit: RecentAudit
  /** The value of `ottla.audit.topic`. */
  readonly auditTopic: string | null
  /** The number of records that producers have written to this broker. */
  readonly writes: () => number
  /**
   * Reads whole batches from the broker's log, which costs its main thread much less than a fetch. Resolves to null if only a fetch can
   * give the answer. It checks no permission.
   */
  readonly read: (place: TopicPartition, offset: number, maxBytes: number) => Promise<HeldBatches | null>
  /** The header for HTTP requests to the other brokers. null if they do not ask for a login. */
  readonly authorization: string | null
}
