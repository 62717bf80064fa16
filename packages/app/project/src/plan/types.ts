import type { Kafka } from '@ottla/client'

export interface Target {
  readonly kafka: Kafka
  /** The URLs may have a user name and a password. A service is asked only if the project has its section. */
  readonly registryUrl: string
  readonly connectUrl: string
}

export interface PlanOptions {
  /** Also deletes what the file does not declare. */
  readonly prune?: boolean
  /** The principal of the client, if it is known: `User:alice`. */
  readonly principal?: string | undefined
  /** True for `ottla dev` and tests. Then the number of brokers limits each replication factor. */
  readonly isLocal?: boolean
  /** Updates each connector that has secrets which cannot be compared. */
  readonly resendSecrets?: boolean
}

export interface Change {
  readonly action: 'create' | 'update' | 'delete'
  readonly kind: 'topic' | 'config' | 'catalog' | 'schema' | 'acl' | 'connector'
  readonly name: string
  /** Never a secret. */
  readonly details: readonly string[]
  readonly apply: () => Promise<unknown>
}

export interface Plan {
  /** In the order in which they must be made. */
  readonly changes: readonly Change[]
  /** What the plan leaves out or adapts. */
  readonly notes: readonly string[]
}

/** What the planners share. They add to its lists. */
export interface Draft extends Target, PlanOptions {
  readonly changes: Change[]
  readonly notes: string[]
  readonly problems: string[]
}
