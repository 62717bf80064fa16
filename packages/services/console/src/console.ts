import { type Clock, CpuQuota, type Logger, Semaphore } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import { TopicCatalog } from '@ottla/platform'
import type { AuthorizerSettings } from '@ottla/protocol'
import { ReadinessProbe } from '@ottla/service-kit'
import { routes } from './api/routes.ts'
import { AllBrokers } from './brokers/all-brokers.ts'
import type { LocalBroker } from './brokers/own-broker.ts'
import { ConnectClusters } from './connect/clusters.ts'
import { Demo } from './demo/demo.ts'
import { DeclaredTopics } from './flow/declared.ts'
import { TaggedTopics } from './flow/tagged-topics.ts'
import { type Caller, type ConsoleApp, type ConsoleContext, consoleApp, type Rights } from './http/app.ts'
import { authorizeRoute } from './http/authorize.ts'
import { encodeGroupSegment } from './http/group-path.ts'
import type { OperationResult, Operations } from './http/operations.ts'
import type { Call } from './http/route.ts'
import { ReassignmentRunner } from './moves/runner.ts'
import { Leaders } from './records/leaders.ts'
import { ProtoUploads } from './records/proto-uploads.ts'
import type { SearchLimit } from './records/search-limit.ts'
import { VolumeHistograms } from './records/volume.ts'
import { SearchThread } from './search/thread.ts'
import type { ServiceAddress } from './service-address.ts'
import { AlertLog } from './watch/alert-log.ts'
import { Watcher } from './watch/watcher.ts'

const MAX_CONCURRENT_FETCHES = 32
const ALL_RIGHTS: Rights = { maySeeCluster: true, isAdministrator: true }

export interface ConsoleOptions {
  /** Creates a client, which the console closes. */
  readonly connect: (clientId: string) => Kafka
  readonly clock: Clock
  /** Logs every change made through the console. */
  readonly logger: Logger
  /** `host:port` for the examples on the pages. */
  readonly bootstrap: string
  /** How the user invokes the CLI, such as `npx ottla`. */
  readonly command: string
  /** The URL of the schema registry that has the schemas of the records. null: the cluster has none. */
  readonly registry: ServiceAddress | null
  /** True if an operator has named the registry, so that no response means an outage. Default: false. */
  readonly isRegistryConfigured?: boolean
  /** The URL of a worker of Kafka Connect. null if there is no default Connect cluster. */
  readonly worker: ServiceAddress | null
  /** Further Connect clusters, by name. */
  readonly connectClusters?: Readonly<Record<string, ServiceAddress>> | undefined
  /** The URL of a SQL server, with the login of the user. Without it, the console runs no SQL. */
  readonly sql?: ServiceAddress | null
  /** Shared by all consoles of one cluster in this process. */
  readonly searchLimit: SearchLimit
  /** The principal of the console's clients. Absent without authentication. */
  readonly user?: string
  /** Rejects every change, whoever requests it. Default: false. */
  readonly isReadOnly?: boolean
  /** The topics in which services keep their state. While it is empty, roles reserve every compacted topic. */
  readonly serviceTopics?: readonly string[]
  /** The prefix below which browsers see the console, such as `/kafka`. The server strips it from requests. */
  readonly basePath?: string
  /** The broker's authorizer settings. Available only to an embedded console. */
  readonly authorizer?: AuthorizerSettings
  /** The broker that embeds this console. */
  readonly own?: LocalBroker
}

export interface ConsoleRequest<Id extends keyof Operations> {
  /** The path parameters. */
  readonly path: Operations[Id]['path']
  readonly query?: Readonly<Record<string, string>>
  readonly body?: unknown
  /** Abort it after the call, which releases the memory quota of a search. */
  readonly signal: AbortSignal
}

/** Shows one cluster. It uses only a client, so it works with every Kafka cluster. */
export class Console {
  /** The API and the pages. */
  readonly app: ConsoleApp
  /** Resolves to null if a broker responds, and otherwise to the reason. */
  readonly notReady: () => Promise<string | null>
  readonly #options: ConsoleOptions
  readonly #tools: Pick<
    Call,
    | 'kafka'
    | 'producer'
    | 'watcher'
    | 'alerts'
    | 'thread'
    | 'fetchSlots'
    | 'cpu'
    | 'leaders'
    | 'volumes'
    | 'protoUploads'
    | 'declared'
    | 'tagged'
    | 'catalog'
    | 'demo'
    | 'reassigner'
    | 'brokers'
    | 'connectClusters'
  >

  constructor(options: ConsoleOptions) {
    const { connect, clock, logger, registry, worker, own } = options
    this.#options = options
    const kafka = connect('ottla-console')
    this.notReady = new ReadinessProbe(kafka, clock).notReady
    const backgroundLogger = options.user === undefined ? logger : withUser(logger, options.user)
    const alerts = new AlertLog()
    const watcher: Watcher = new Watcher(kafka, clock, () => alerts.update(watcher, clock.now()))
    const leaders = new Leaders(kafka, watcher.probe)
    this.#tools = {
      kafka,
      producer: kafka.producer({ allowAutoTopicCreation: false }),
      watcher,
      alerts,
      thread: new SearchThread(clock, registry, options.searchLimit.threads, options.user ?? 'User:ANONYMOUS'),
      fetchSlots: new Semaphore(MAX_CONCURRENT_FETCHES),
      cpu: new CpuQuota(clock),
      connectClusters: new ConnectClusters(worker, options.connectClusters),
      leaders,
      volumes: new VolumeHistograms(leaders),
      protoUploads: new ProtoUploads(),
      declared: new DeclaredTopics(),
      tagged: new TaggedTopics(),
      catalog: new TopicCatalog(kafka),
      demo: new Demo(connect, clock, backgroundLogger),
      brokers: own === undefined ? null : new AllBrokers(kafka.admin(), clock, own),
      reassigner: new ReassignmentRunner(kafka.admin(), clock, backgroundLogger),
    }
    this.app = consoleApp(routes, (caller) => this.#createContext(caller), options.basePath ?? '')
  }

  /** Calls the API without HTTP. Rejects with the error that the API would send. */
  async call<Id extends keyof Operations>(operationId: Id, request: ConsoleRequest<Id>): Promise<OperationResult<Id>> {
    const { query = {}, body, signal } = request
    const path: Call['path'] = request.path
    const route = routes.find((candidate) => candidate.operationId === operationId)!
    const named = 'group' in path ? { ...path, group: decodeURIComponent(encodeGroupSegment(path['group'])) } : path
    const context = { ...this.#createContext({}), onChange: () => {} }
    const call = { ...context, path: named, query: new URLSearchParams(query), body, signal }
    await authorizeRoute(call, route)
    return (await route.run(call)) as OperationResult<Id>
  }

  #createContext({ rights = ALL_RIGHTS, person }: Caller): ConsoleContext {
    const options = this.#options
    return {
      ...options,
      ...this.#tools,
      isAdministrator: rights.isAdministrator,
      brokers: rights.maySeeCluster ? this.#tools.brokers : null,
      sql: options.sql ?? null,
      user: person?.principal ?? options.user ?? null,
      displayName: person?.displayName ?? null,
      access: { role: person?.role ?? null, isReadOnly: options.isReadOnly === true },
      logger: person === undefined ? options.logger : withUser(options.logger, person.principal),
      authorizer: options.authorizer ?? null,
    }
  }

  /** Resolves when the reassignments started through this console have ended. */
  async movesEnded(): Promise<void> {
    await this.#tools.reassigner.ended()
  }

  /** Also cancels running reassignments. */
  async close(): Promise<void> {
    const { watcher, thread, demo, reassigner, kafka } = this.#tools
    await reassigner.stop()
    watcher.close()
    thread.close()
    await demo.stop()
    await kafka.close()
  }
}

function withUser(logger: Logger, user: string): Logger {
  return {
    enabled: (level) => logger.enabled(level),
    log: (level, message, fields) => logger.log(level, message, { ...fields, user }),
    child: (name) => withUser(logger.child(name), user),
  }
}
