import type { BrokerFacts } from '../api-types.ts'
import type { MetricHistory, RecentAudit } from '../recorders/index.ts'

/** What a console inside a broker knows about it. No Kafka client can ask for that. */
export interface OwnBroker {
  readonly id: number
  readonly facts: () => Omit<BrokerFacts, 'broker' | 'clusterId'>
  readonly history: MetricHistory
  readonly audit: RecentAudit
  /** The value of `ottla.audit.topic`. */
  readonly auditTopic: string | null
  /** The header for HTTP requests to the other brokers. null if they do not ask for a login. */
  readonly authorization: string | null
}
