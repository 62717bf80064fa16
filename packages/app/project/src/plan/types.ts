import type { RegistryConnection } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import type { SqlClient } from '@ottla/sql/client'
import type { DeclaredAddress } from '../read/project.ts'

type Props = Readonly<Record<string, string>>

/** What a sink's topics are taken for, to check the sink before their format is known. */
export type AssumedKind = 'table' | 'stream'

/** Resolves to the whole config of a connector, after inspecting the address. `settings` override the derived ones. */
export type AddressPlanner = (
  name: string,
  address: DeclaredAddress,
  settings: Props,
  assumed?: AssumedKind,
) => Promise<Props>

export interface Target {
  readonly kafka: Kafka
  /** URLs may include credentials. A service is contacted only if the project has its section. */
  readonly registryUrl: string
  /** The connection with the user's own credentials. Default: one to `registryUrl`. */
  readonly registry?: RegistryConnection
  readonly connectUrl: string
  /** The URL of the SQL server, or a function that connects to it with the user's own credentials. */
  readonly sql: string | (() => Promise<SqlClient>)
  /** Without it, each connector needs a `connector.class`. */
  readonly addressPlanner?: () => Promise<AddressPlanner>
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
  /** Receives the warnings of statements and deferred sinks, while the plan is applied. */
  readonly onWarning?: (message: string) => void
}

export interface Change {
  readonly action: 'create' | 'update' | 'delete'
  readonly kind: 'topic' | 'config' | 'catalog' | 'schema' | 'acl' | 'connector' | 'stream' | 'table'
  readonly name: string
  /** Never contains secrets. */
  readonly details: readonly string[]
  readonly apply: () => Promise<unknown>
  /** Runs after all changes. Resolves to a problem if this one has not had its effect. */
  readonly verify?: () => Promise<string | null>
}

export interface Plan {
  /** In execution order. */
  readonly changes: readonly Change[]
  /** What the plan omits or adapts. */
  readonly notes: readonly string[]
}

/** The plan under construction, to which each planner appends. */
export interface Draft extends Target, PlanOptions {
  readonly changes: Change[]
  readonly notes: string[]
  readonly problems: string[]
}
