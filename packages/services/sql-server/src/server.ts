import { join } from 'node:path'
import { type CpuQuota, CpuQuotas, type MetricRegistry } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import type { App } from '@ottla/http'
import { Caller, type ImpersonationOptions } from '@ottla/service-kit'
import { TaskPool } from '@ottla/sql'
import { sqlApp } from './http/app.ts'
import { DEFAULT_LIMITS, type Limits } from './limits.ts'
import { Peers } from './queries/peers.ts'
import { QueryAuthorizer } from './queries/query-authorizer.ts'
import { Runners } from './queries/runners.ts'
import { StateBudget } from './queries/state-budget.ts'
import { StateDirectory } from './queries/state-directory.ts'
import { TransientQueries } from './queries/transient-queries.ts'
import { CommandLog } from './statements/command-log.ts'

const SESSION_TIMEOUT_MS = 10_000

/** `kafka` and `clients` must have the option `registry`. */
export interface SqlServerOptions extends ImpersonationOptions {
  /** See the `Environment` of SQL. */
  readonly isRegistryConfigured?: boolean | undefined
  /** The account of the server. It stores the commands, and runs the persistent queries. `close` closes it. */
  readonly kafka: Kafka
  /** The URL advertised to other servers, without a trailing slash. */
  readonly ownUrl: string
  /** If a server dies, the others take over its work after this time, in ms. Default 10 s. */
  readonly sessionTimeoutMs?: number | undefined
  /**
   * Where persistent queries keep their state. Default: in memory. If the directory cannot be used, the server fails
   * to start, unless `onUnavailable` is set: it then receives the reason, and the state stays in memory.
   */
  readonly stateDir?:
    | {
        readonly path: string
        /** True if no other server or cluster uses the directory. */
        readonly isExclusive?: boolean
        readonly onUnavailable?: (reason: string) => void
      }
    | undefined
  /** The number of other servers that keep a copy of each partition's state. Default 0. */
  readonly numStandbyReplicas?: number | undefined
  /** Builds the response of `/metrics`. */
  readonly renderMetrics: (metrics: MetricRegistry) => Response
  readonly limits?: Partial<Limits> | undefined
}

export class SqlServer {
  readonly app: Pick<App, 'fetch'>
  readonly options: SqlServerOptions
  readonly clusterId: string
  readonly limits: Limits
  readonly log: CommandLog
  readonly peers: Peers
  readonly runners: Runners
  readonly selects: TransientQueries
  readonly #cpuQuotas: CpuQuotas
  #health: Promise<boolean> | null = null

  /** Resolves when the stored queries have been started. Rejects with KafkaError. */
  static async start(options: SqlServerOptions): Promise<SqlServer> {
    let server: SqlServer | undefined
    try {
      const { clusterId } = await options.kafka.admin().cluster.describe()
      server = new SqlServer(options, clusterId, await openStateDirectory(options, clusterId))
      await server.log.start()
      await server.runners.deleteOrphanedState()
      return server
    } catch (error) {
      await (server ?? options.kafka).close()
      throw error
    }
  }

  private constructor(options: SqlServerOptions, clusterId: string, directory: StateDirectory | null) {
    const { kafka, ownUrl, clock, sessionTimeoutMs = SESSION_TIMEOUT_MS } = options
    this.options = options
    this.#cpuQuotas = new CpuQuotas(options.clock)
    this.clusterId = clusterId
    this.limits = { ...DEFAULT_LIMITS, ...options.limits }
    const own = new Caller(null, kafka)
    const log = new CommandLog(own)
    const environment = () => ({ kafka, registry: own.registry!, isRegistryConfigured: options.isRegistryConfigured })
    this.log = log
    this.peers = new Peers(ownUrl, log, clock)
    this.runners = new Runners({
      environment,
      clock: own.clock,
      logger: own.logger,
      random: own.random,
      log,
      peers: this.peers,
      sessionTimeoutMs,
      numStandbyReplicas: options.numStandbyReplicas ?? 0,
      directory,
      taskPool: new TaskPool(),
      memory: new StateBudget('memory', this.limits.stateBytes),
      disk: new StateBudget('disk', this.limits.stateDiskBytes),
      authorizer: new QueryAuthorizer(own, log, options.clients.passwordMechanism),
      cpuOf: (principal) => this.cpuOf(principal),
    })
    this.selects = new TransientQueries(this.limits)
    this.app = sqlApp(this)
    log.onChange = () => this.runners.reconcile()
  }

  /** Without authentication there is only one user, who needs no quota. */
  cpuOf(principal: string): CpuQuota | undefined {
    return principal === '' ? undefined : this.#cpuQuotas.of(principal)
  }

  /** True if the cluster and the command topic are reachable. Concurrent calls share one check. */
  isHealthy(): Promise<boolean> {
    this.#health ??= this.log
      .catchUp()
      .then(
        () => true,
        () => false,
      )
      .finally(() => (this.#health = null))
    return this.#health
  }

  notReady(): Promise<string | null> {
    return this.options.notReady()
  }

  /** The persistent queries commit, and the other servers take over. */
  async close(): Promise<void> {
    await this.options.close()
    await this.runners.close()
    await this.log.close()
    await this.options.kafka.close()
  }
}

/** Servers on one machine get separate subdirectories, because each deletes the state that it does not need. */
async function openStateDirectory(
  { stateDir, ownUrl }: SqlServerOptions,
  clusterId: string,
): Promise<StateDirectory | null> {
  if (stateDir === undefined) return null
  try {
    const name = `${encodeURIComponent(clusterId)}-${new URL(ownUrl).port}`
    return await StateDirectory.open(stateDir.isExclusive === true ? stateDir.path : join(stateDir.path, name))
  } catch (error) {
    if (stateDir.onUnavailable === undefined) throw error
    stateDir.onUnavailable((error as Error).message)
    return null
  }
}
