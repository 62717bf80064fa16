/** Runs a node in this process until it is stopped, with its HTTP server. */

import {
  type Address,
  type Disk,
  DiskError,
  formatAddress,
  isLoopback,
  type Logger,
  type MetricRegistry,
  NetworkError,
} from '@ottla/base'
import type { BrokerEvents } from '@ottla/broker'
import type { Exchange } from '@ottla/http/light'
import type { BrokerConfig } from '@ottla/metadata'
import { schemaRules } from '@ottla/registry/enforcement'
import {
  addProcessMetrics,
  heapLimitBytes,
  identifiesClients,
  KafkaNode,
  type KafkaNodeOptions,
  ListenError,
  metricsPortOf,
  type NodeClock,
  NodeNetwork,
  NodeRandom,
  type NodeWorld,
  nodeOidcSettingsOf,
  nodeSecurity,
  nodeSettingsOf,
  type RealSecurity,
  SummaryThreads,
} from '@ottla/server'
import { LazyConsole } from '../console/lazy-console.ts'
import { plaintextRefusal, plaintextWarning } from '../http/plaintext-passwords.ts'
import { type FetchHandler, type HttpOptions, type HttpServer, startHttp } from '../http/server.ts'
import { otlpSettings } from '../otlp/settings.ts'
import { CliError, errorText } from '../process/cli-error.ts'
import { ignoreOutputErrors } from '../process/output.ts'
import { ShutdownSignal } from '../process/shutdown-signal.ts'
import type { DevServices } from '../services/dev-services.ts'
import type { LazyService } from '../services/lazy-service.ts'
import { tuneGarbageCollector } from './garbage-collector.ts'

const HTTP_ADDRESS_CONFIG = 'ottla.http.address'

/** The health and metrics of all brokers of a machine. */
export interface MachineStatus {
  readonly notHealthy: () => Promise<string | null>
  readonly notReady: () => Promise<string | null>
  readonly scrape: () => Promise<Buffer[]>
}

/** For a node that another process starts and stops. */
export interface Supervision {
  /** Replaces signals. */
  readonly shutdown: Pick<ShutdownSignal, 'requested' | 'close'>
  /** Runs between the safe shutdown and the node's stop. */
  readonly beforeClose: () => Promise<void>
  /** What the HTTP ports report. null if another broker reports for the machine, and opens the metrics port. */
  readonly status: MachineStatus | null
}

export interface RunOptions {
  readonly supervision?: Supervision | undefined
  readonly config: BrokerConfig
  readonly clock: NodeClock
  readonly disk: Disk
  readonly objectStore?: NodeWorld['objectStore']
  readonly logger: Logger
  /** Logs the changes that users make in the console. Default: `logger`. */
  readonly consoleLogger?: Logger
  readonly metrics: MetricRegistry
  readonly events?: BrokerEvents
  /** null: no HTTP server. */
  readonly http: Address | null
  /** See `HttpOptions.mayUseOtherPort`. */
  readonly mayUseOtherHttpPort?: boolean
  /** Advice appended to the error message when another process holds a port or directory. */
  readonly remedies: { readonly port: (port: number) => string; readonly directory: string }
  /** See `ChildOptions.code`. */
  readonly childCode?: string | undefined
  readonly node: Pick<KafkaNodeOptions, 'formatIfEmpty' | 'bindControllerListeners' | 'hostname' | 'canonicalHostname'>
}

/** The node was stopped before it was ready. */
class StoppedError extends Error {
  override name = 'StoppedError'
}

export class RunningNode {
  readonly node: KafkaNode
  /** The address of the HTTP server; null if there is none. */
  readonly http: Address | null
  readonly #http: HttpServer | null
  readonly #console: LazyConsole
  readonly #fatalError: Promise<Error>
  readonly #shutdownSignal: Supervision['shutdown']
  /** These services are clients of the node, so they must close first. */
  readonly #services: LazyService[] = []
  #metricsPort: HttpServer | null = null
  #supervision: Supervision | undefined
  #stopExport: (() => void) | null = null
  #stopCertificateWatch: (() => void) | null = null

  private constructor(
    node: KafkaNode,
    http: HttpServer | null,
    webConsole: LazyConsole,
    fatal: Promise<Error>,
    stop: Supervision['shutdown'],
  ) {
    this.node = node
    this.#http = http
    this.#console = webConsole
    this.http = http?.address ?? null
    this.#fatalError = fatal
    this.#shutdownSignal = stop
  }

  /** Binds all ports before it changes anything on disk. Throws errors that `errorText` explains in one line. */
  static async start(options: RunOptions): Promise<RunningNode> {
    ignoreOutputErrors()
    let node: KafkaNode | null = null
    let onFatal: (error: Error) => void = () => {}
    const fatal = new Promise<Error>((resolve) => {
      onFatal = resolve
    })
    // After a signal during startup, the node stops as soon as it can do so cleanly.
    const stop = options.supervision?.shutdown ?? new ShutdownSignal()
    addProcessMetrics(options.metrics)
    const startupAbort = new AbortController()
    // A broker may wait for controllers that never start. A signal ends this wait.
    void stop.requested.then((why) => startupAbort.abort(new StoppedError(why)))
    const { config, clock, logger } = options
    const security = nodeSecurity(config, clock, logger.child('network'))
    const webConsole = createConsole(options, () => node)
    const http = await openHttp(options, () => node, webConsole)
    let metricsPort: HttpServer | null = null
    try {
      metricsPort = await openMetricsPortIfSet(options, () => node, security)
      node = await KafkaNode.start({
        recordRules: schemaRules,
        config: withBoundPort(config, http),
        world: {
          clock: options.clock,
          random: new NodeRandom(),
          disk: options.disk,
          heapBytes: heapLimitBytes(),
          objectStore: options.objectStore,
          network: new NodeNetwork({
            onAcceptError: (error) =>
              options.logger.log('warn', 'failed to accept a connection', { error: error.message }),
          }),
          security,
          logger: options.logger,
          summarizer: new SummaryThreads(options.logger),
        },
        metrics: options.metrics,
        events: webConsole.watch(options.events ?? {}),
        ...options.node,
        signal: startupAbort.signal,
        onFatal,
      })
    } catch (error) {
      for (const server of [http, metricsPort]) await server?.close()
      if (error instanceof StoppedError) {
        options.logger.log('info', 'stopped before the node was ready', { why: error.message })
        process.exit(0)
      }
      throw withRemedy(error, options)
    }
    tuneGarbageCollector()
    if (http !== null && config.isBroker) webConsole.recordMetrics()
    const port = options.http?.port ?? 0
    if (http !== null && port !== 0 && http.address.port !== port) {
      options.logger.log('warn', `port ${port} is in use, so the HTTP server uses port ${http.address.port}`)
    }
    const running = new RunningNode(node, http, webConsole, fatal, stop)
    running.#metricsPort = metricsPort
    running.#supervision = options.supervision
    running.#stopCertificateWatch = security.watchCertificates(options.metrics)
    running.#stopExport = await startExport(options, node)
    return running
  }

  /** Waits for a signal or a fatal error, stops the node, and resolves to the exit code. */
  async untilStopped(onStopping: (why: string) => void): Promise<number> {
    const why = await Promise.race([this.#shutdownSignal.requested, this.#fatalError])
    const failed = why instanceof Error
    onStopping(failed ? errorText(why) : why)
    const outcome = failed ? why : await Promise.race([this.node.awaitSafeShutdown(), this.#fatalError])
    await this.#supervision?.beforeClose()
    await this.close()
    return outcome instanceof Error ? 1 : 0
  }

  /** Connects the console to these services. Their changes go to the audit log of the first node to call this. */
  useServices(services: DevServices): void {
    const { registry, gateway, connect, sql } = services
    services.audit ??= this.node.audit
    this.#services.push(sql, registry, gateway, connect)
    this.#console.registry = registry.url
    this.#console.worker = connect.url
    this.#console.sql = sql.url
  }

  async close(): Promise<void> {
    this.#shutdownSignal.close()
    this.#stopExport?.()
    this.#stopCertificateWatch?.()
    // Close the console first, because its demo needs the registry to delete its schema.
    await this.#console.close()
    await Promise.all(this.#services.map((service) => service.close()))
    await this.node.stop()
    await this.#http?.close()
    await this.#metricsPort?.close()
  }
}

/** Invalid variables do not stop the node, because platforms often set them for all their programs. */
async function startExport({ metrics, clock, logger }: RunOptions, node: KafkaNode): Promise<(() => void) | null> {
  const settings = otlpSettings(process.env)
  if (settings === null) return null
  if (typeof settings === 'string') {
    logger.log('error', `OpenTelemetry metrics export is disabled: ${settings}`)
    return null
  }
  const { exportMetrics } = await import('../otlp/export.ts')
  return exportMetrics({ ...settings, node, metrics, clock, logger: logger.child('otlp') })
}

function withRemedy(error: unknown, { remedies }: RunOptions): unknown {
  const remedy =
    error instanceof ListenError && error.code === 'EADDRINUSE'
      ? remedies.port(error.address.port)
      : error instanceof DiskError && error.code === 'ELOCKED'
        ? remedies.directory
        : null
  return remedy === null ? error : new CliError(`${errorText(error)}. ${remedy}`, { cause: error })
}

function probesOf(
  supervision: Supervision | undefined,
  startedNode: () => KafkaNode | null,
): Pick<HttpOptions, 'notHealthy' | 'notReady' | 'scrape'> {
  const status = supervision?.status
  if (status != null) return { notHealthy: status.notHealthy, notReady: status.notReady, scrape: status.scrape }
  return {
    notHealthy: () => startedNode()?.notHealthy() ?? null,
    notReady: () => {
      const node = startedNode()
      return node === null ? 'starting' : node.notReady()
    },
  }
}

async function openMetricsPortIfSet(
  { config, clock, logger, metrics, supervision }: RunOptions,
  startedNode: () => KafkaNode | null,
  security: RealSecurity,
): Promise<HttpServer | null> {
  const settings = metricsPortOf(config)
  if (settings === null || supervision?.status === null) return null
  const { openMetricsPort } = await import('./metrics-port.ts')
  return await openMetricsPort({ ...settings, ...probesOf(supervision, startedNode), clock, logger, metrics, security })
}

async function openHttp(
  options: RunOptions,
  startedNode: () => KafkaNode | null,
  webConsole: LazyConsole,
): Promise<HttpServer | null> {
  const { http, metrics, config, logger } = options
  if (http === null) return null
  const reservedPorts = new Set(config.listeners.map((listener) => listener.port))
  const onKafkaClient = (port: number): void => {
    const right = kafkaPort(config, startedNode())
    logger.log('warn', `a Kafka client connected to port ${port}, which serves HTTP; the Kafka port is ${right}`)
  }
  try {
    // Without a login, the console is only for this machine.
    const { login } = webConsole
    const hasConsole = config.isBroker && (login !== null || isLoopback(http.host))
    const { allowPlaintextPasswords } = nodeSettingsOf(config)
    if (login !== null && !isLoopback(http.host)) logger.log('warn', plaintextWarning(allowPlaintextPasswords))
    const refusal = login === null || allowPlaintextPasswords ? () => null : plaintextRefusal
    const fallback = async (): Promise<FetchHandler> => {
      const app = await webConsole.app()
      return { fetch: (request, env) => refusal((env as Exchange).incoming) ?? app.fetch(request, env) }
    }
    return await startHttp({
      host: http.host,
      port: http.port,
      metrics,
      clock: options.clock,
      ...probesOf(options.supervision, startedNode),
      reservedPorts,
      mayUseOtherPort: options.mayUseOtherHttpPort,
      onKafkaClient,
      publicUrls: login?.oidc == null ? [] : [login.oidc.publicUrl],
      basePath: login?.oidc?.basePath ?? '',
      isBehindProxy: nodeSettingsOf(config).trustedProxies.length > 0,
      ...(login === null
        ? {}
        : { checkReader: async (request) => refusal(request) ?? (await login.checkReader(request)) }),
      ...(hasConsole ? { fallback } : {}),
    })
  } catch (error) {
    if (!(error instanceof NetworkError)) throw error
    if (error.code === 'EADDRINUSE') throw new CliError(`${HTTP_ADDRESS_CONFIG}: ${error.message}`)
    throw new CliError(`HTTP: cannot listen on ${formatAddress(http)}: ${error.code}`)
  }
}

function createConsole(options: RunOptions, node: () => KafkaNode | null): LazyConsole {
  const { config, clock, logger } = options
  const oidc = nodeOidcSettingsOf(config)
  if (oidc !== null && options.http === null) throw new CliError(`single sign-on requires ${HTTP_ADDRESS_CONFIG}`)
  return new LazyConsole({
    clock,
    logger: options.consoleLogger ?? logger,
    childCode: options.childCode,
    metrics: options.metrics,
    node,
    hasLogin: identifiesClients(config),
    oidc,
    address: (started) => clientAddress(config, started),
  })
}

/** Other brokers discover this console with DescribeConfigs, so the config must contain the bound port. */
function withBoundPort(config: BrokerConfig, http: HttpServer | null): BrokerConfig {
  const given = config.properties.get(HTTP_ADDRESS_CONFIG)?.trim()
  if (http === null || given === undefined) return config
  const bound = given.replace(/\d+$/, String(http.address.port))
  return bound === given ? config : config.withOverrides(new Map([[HTTP_ADDRESS_CONFIG, bound]]))
}

function kafkaPort(config: BrokerConfig, node: KafkaNode | null): number {
  const { name, port } = clientListener(config)
  return node?.addresses.get(name)?.port ?? port
}

/** `host:port` for clients on this machine. */
function clientAddress(config: BrokerConfig, node: KafkaNode): string {
  const { host, port } = node.addresses.get(clientListener(config).name)!
  const isWildcard = host === '' || host === '0.0.0.0' || host === '::'
  return formatAddress({ host: isWildcard ? '127.0.0.1' : host, port })
}

/** A node that is only a controller has just its controller listener. */
function clientListener({ listeners, controllerListenerNames }: BrokerConfig): BrokerConfig['listeners'][number] {
  return listeners.find((listener) => !controllerListenerNames.includes(listener.name)) ?? listeners[0]!
}
