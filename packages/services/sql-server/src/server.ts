import { type CpuQuota, CpuQuotas } from '@ottla/base'
import type { Kafka } from '@ottla/client'
import type { App } from '@ottla/http'
import { Caller, type ImpersonationOptions } from '@ottla/service-kit'
import { sqlApp } from './http/app.ts'
import { DEFAULT_LIMITS, type Limits } from './limits.ts'
import { Peers } from './queries/peers.ts'
import { QueryAuthorizer } from './queries/query-authorizer.ts'
import { Runners } from './queries/runners.ts'
import { StateMemory } from './queries/state-memory.ts'
import { TransientQueries } from './queries/transient-queries.ts'
import { CommandLog } from './statements/command-log.ts'

const SESSION_TIMEOUT_MS = 10_000

/** `kafka` and `clients` must have the option `registry`. */
export interface SqlServerOptions extends ImpersonationOptions {
  /** The account of the server. It stores the commands, and runs the persistent queries. `close` closes it. */
  readonly kafka: Kafka
  /** The URL advertised to other servers, without a trailing slash. */
  readonly ownUrl: string
  /** If a server dies, the others take over its work after this time, in ms. Default 10 s. */
  readonly sessionTimeoutMs?: number | undefined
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
      server = new SqlServer(options, (await options.kafka.admin().cluster.describe()).clusterId)
      await server.log.start()
      return server
    } catch (error) {
      await (server ?? options.kafka).close()
      throw error
    }
  }

  private constructor(options: SqlServerOptions, clusterId: string) {
    const { kafka, ownUrl, clock, sessionTimeoutMs = SESSION_TIMEOUT_MS } = options
    this.options = options
    this.#cpuQuotas = new CpuQuotas(options.clock)
    this.clusterId = clusterId
    this.limits = { ...DEFAULT_LIMITS, ...options.limits }
    const log = new CommandLog(kafka)
    const own = new Caller(null, kafka)
    const environment = () => ({ kafka, registry: own.registry! })
    this.log = log
    this.peers = new Peers(ownUrl, log, clock)
    this.runners = new Runners({
      environment,
      log,
      peers: this.peers,
      sessionTimeoutMs,
      memory: new StateMemory(this.limits.stateBytes),
      authorizer: new QueryAuthorizer(kafka, log, options.clients.passwordMechanism),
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
