import type { BrokerFacts } from '../api-types.ts'
import type { BrokerSeries } from '../operation-types.ts'
import type { OwnEntry } from '../recorders/recent-audit.ts'

/** What the console of a broker can ask that broker. No Kafka client can ask for that. */
export interface OwnBroker {
  readonly id: number
  readonly facts: () => Promise<Omit<BrokerFacts, 'broker' | 'clusterId'>>
  readonly history: (spanMs: number) => Promise<BrokerSeries>
  readonly audit: () => Promise<readonly OwnEntry[]>
  /** The value of `ottla.audit.topic`. */
  readonly auditTopic: string | null
  /** The header for HTTP requests to the other brokers. null if they do not ask for a login. */
  readonly authorization: string | null
  /** True if that header may go to other machines. The requests have no TLS. */
  readonly allowPlaintextPasswords?: boolean
}
