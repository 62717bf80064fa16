import type { BrokerLocalState } from '../api-types.ts'
import type { BrokerSeries } from '../operation-types.ts'
import type { OwnEntry } from '../recorders/recent-audit.ts'

/** The broker-local state available to an embedded console. The Kafka protocol does not expose it. */
export interface LocalBroker {
  readonly id: number
  readonly localState: () => Promise<Omit<BrokerLocalState, 'broker' | 'clusterId'>>
  readonly history: (spanMs: number) => Promise<BrokerSeries>
  readonly audit: () => Promise<readonly OwnEntry[]>
  /** The value of `ottla.audit.topic`. */
  readonly auditTopic: string | null
  /** Resolves to the `Authorization` header for requests to other brokers. null without authentication. */
  readonly authorization: (() => Promise<string>) | null
  /** True if that header may go to other machines. The requests have no TLS. */
  readonly allowPlaintextPasswords?: boolean
}
