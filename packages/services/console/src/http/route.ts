/** Route declarations. The same table serves requests and documents the API. */

import type { Clock, CpuQuota, Logger, Semaphore } from '@ottla/base'
import type { Kafka, Producer } from '@ottla/client'
import type { RouteSpec } from '@ottla/http'
import { HttpError } from '@ottla/http/light'
import type { TopicCatalog } from '@ottla/platform'
import type { AuthorizerSettings } from '@ottla/protocol'
import type { Access, Permission } from '../api-types.ts'
import type { AllBrokers } from '../brokers/all-brokers.ts'
import type { ConnectClusters } from '../connect/clusters.ts'
import type { Demo } from '../demo/demo.ts'
import type { DeclaredTopics } from '../flow/declared.ts'
import type { TaggedTopics } from '../flow/tagged-topics.ts'
import type { ReassignmentRunner } from '../moves/runner.ts'
import type { Plan } from '../plan-types.ts'
import type { Leaders } from '../records/leaders.ts'
import type { ProtoUploads } from '../records/proto-uploads.ts'
import type { SearchLimit } from '../records/search-limit.ts'
import type { VolumeHistograms } from '../records/volume.ts'
import type { SearchThread } from '../search/thread.ts'
import type { ServiceAddress } from '../service-address.ts'
import type { AlertLog } from '../watch/alert-log.ts'
import type { Watcher } from '../watch/watcher.ts'
import type { Operations } from './operations.ts'

export interface Call {
  readonly kafka: Kafka
  readonly producer: Producer
  readonly watcher: Watcher
  readonly alerts: AlertLog
  readonly thread: SearchThread
  readonly searchLimit: SearchLimit
  /** Limits this user's concurrent fetches, and so the debt in `searchLimit` that other users wait for. */
  readonly fetchSlots: Semaphore
  /** This user's share of the event loop for parsing SQL and processing schemas. */
  readonly cpu: CpuQuota
  readonly leaders: Leaders
  readonly volumes: VolumeHistograms
  readonly protoUploads: ProtoUploads
  readonly serviceTopics?: readonly string[]
  readonly declared: DeclaredTopics
  readonly tagged: TaggedTopics
  readonly catalog: TopicCatalog
  readonly demo: Demo
  readonly reassigner: ReassignmentRunner
  /** null if this console does not manage connectors. */
  readonly connectClusters: ConnectClusters
  /** The logged-in principal. null without authentication. */
  readonly user: string | null
  readonly displayName: string | null
  readonly access: Access
  /** Announces a change to the audit log, which adds the user and the outcome. */
  readonly onChange: (
    api: string,
    resourceType: string,
    resourceName: string | undefined,
    outcome?: Promise<string | null>,
  ) => void
  /** True without a login, and if the sender of this request has the permission ALTER for the cluster. */
  readonly isAdministrator: boolean
  /** null if the console is not inside a broker. */
  readonly authorizer: AuthorizerSettings | null
  /** null if the console is not inside a broker, or if the sender of this request may not see the cluster. */
  readonly brokers: AllBrokers | null
  readonly clock: Clock
  /** Logs every change. */
  readonly logger: Logger
  /** `host:port` for clients. */
  readonly bootstrap: string
  /** How the user invokes the CLI, such as `npx ottla`. */
  readonly command: string
  /** The URL of the schema registry. null if the cluster has none. */
  readonly registry: ServiceAddress | null
  readonly isRegistryConfigured?: boolean
  /** The URL of a SQL server, with the login of the user. null if the cluster has none. */
  readonly sql: ServiceAddress | null
  /** The path parameters. */
  readonly path: Readonly<Record<string, string>>
  readonly query: URLSearchParams
  /** The JSON of the request. undefined for GET. */
  readonly body: unknown
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal
  /** The bounds of the plan that this request confirms. */
  readonly ends?: Preview['ends']
}

export interface Preview extends Partial<Omit<Plan, 'token'>> {
  /** The facts that must be the same when the plan is confirmed, as JSON. */
  readonly basis?: unknown
  /** The change covers only the records before these offsets, which are indexed by partition. */
  readonly ends?: readonly number[]
}

export type Route = RouteDefinition & ({ readonly operationId?: never } | TypedOperation)

type TypedOperation = {
  [Id in keyof Operations]: { readonly operationId: Id; readonly run: (call: Call) => Operations[Id]['result'] }
}[keyof Operations]

interface RouteDefinition extends RouteSpec {
  readonly permission: Permission
  readonly summary: string
  /** The name of the type that it returns, from api-types.ts or another file whose name ends with -types.ts. */
  readonly responseType: string
  /** True if `run` returns an async iterable. */
  readonly isStream?: boolean
  /** An async iterable is streamed as NDJSON. Its string items are sent verbatim, as CSV lines. */
  readonly run: (call: Call) => Promise<object> | AsyncIterable<object | string>
  /** Describes what `run` would do. Both must respect the call's `ends`. */
  readonly plan?: (call: Call) => Promise<Preview>
}

/** An error that the user can correct. */
export class ApiError extends HttpError {
  constructor(status: number, code: string, message: string) {
    super(status, message, code)
  }
}

export function throwInvalid(message: string): never {
  throw new ApiError(400, 'INVALID_REQUEST', message)
}

/** A rejected SQL statement. */
export class StatementError extends ApiError {
  /** The character offset in the submitted statements, if it is known. */
  readonly offset: number | null

  constructor(message: string, offset: number | null) {
    super(400, 'SQL_REFUSED', message)
    this.offset = offset
  }
}
