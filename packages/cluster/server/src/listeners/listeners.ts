/** The listeners of a node. All ports are bound first, and each kind starts serving once its role is ready. */
import { type Address, BufferPool, type Clock, type Metrics, silentLogger, type Uuid } from '@ottla/base'
import { type AdvertisedListener, AuditTopic, type Broker, brokerHandlers } from '@ottla/broker'
import { type ControllerServices, controllerHandlers } from '@ottla/controller'
import {
  type AuditEvent,
  AuditLog,
  type Authentication,
  type ClientEvents,
  type ConnectionContext,
  createSaslMetrics,
  Dispatcher,
  type ListenerKind,
  type NodeInfo,
  type SaslServer,
} from '@ottla/dispatch'
import { type BrokerConfig, type ListenerConfig, MetadataImage } from '@ottla/metadata'
import {
  type ConnectionHandler,
  type ConnectionLimits,
  DEFAULT_CONNECTION_LIMITS,
  ReadBuffer,
  RequestMemory,
  ServerListener,
} from '@ottla/net'
import { bindHostOf, isWildcardAddress, nodeSettingsOf } from '../config/settings.ts'
import type { Intercept, NodeWorld } from '../node-options.ts'
import { createAuthorizer } from '../security/authorizer.ts'
import { createAuthentication, identifiesClients, networkOf, protocolCodeOf } from '../security/listener-security.ts'
import { defaultMaxConnections } from '../storage/open-files.ts'
import { BoundPort } from './bound-port.ts'
import { connectionQuota, type OtherConnections } from './connection-quota.ts'
import { ConnectionRates } from './connection-rates.ts'

/** The grace period for a deleted user's in-flight requests, which may include the deletion itself. */
const DELETED_USER_GRACE_MS = 500

interface BoundListener {
  readonly config: ListenerConfig
  readonly kind: ListenerKind
  readonly port: BoundPort
  readonly authentication: Authentication
  listener: ServerListener<ConnectionContext> | null
}

/** The metadata for authentication. Set before the first connection is accepted. */
interface CurrentMetadata {
  image: () => MetadataImage
}

export interface ServeOptions {
  readonly config: BrokerConfig
  readonly node: NodeInfo
  readonly image: () => MetadataImage
  readonly events: ClientEvents
  /** Only for listeners of the kind `broker`. */
  readonly broker: Broker | null
  /** Only for listeners of the kind `controller`. */
  readonly controller: ControllerServices | null
  /** Returns the reason why a client is not served now, or null. Only for listeners of the kind `broker`. */
  readonly refusal?: (clientId: string) => string | null
  readonly intercept: Intercept | undefined
  readonly world: NodeWorld
  readonly metrics: Metrics
}

export class NodeListeners {
  /** The actual addresses, by the name of the listener. */
  readonly addresses: ReadonlyMap<string, Address>
  /** The audit logs of the serving listeners, by listener kind. */
  readonly audits: Map<ListenerKind, AuditLog> = new Map()
  #auditTopic: AuditTopic | null = null
  readonly #boundListeners: readonly BoundListener[]
  readonly #metadata: CurrentMetadata
  readonly #pool = new BufferPool()
  readonly #memory = new RequestMemory(this.#pool)
  readonly #readBuffer = new ReadBuffer()

  private constructor(bound: readonly BoundListener[], metadata: CurrentMetadata) {
    this.#boundListeners = bound
    this.#metadata = metadata
    this.addresses = new Map(bound.map(({ config, port }) => [config.name, port.address]))
  }

  /** Opens all ports, or none. Rejects with ListenError. */
  static async bind(config: BrokerConfig, world: NodeWorld, withControllers: boolean): Promise<NodeListeners> {
    const bound: BoundListener[] = []
    const metadata: CurrentMetadata = { image: () => MetadataImage.EMPTY }
    try {
      for (const listener of config.listeners) {
        const kind = config.controllerListenerNames.includes(listener.name) ? 'controller' : 'broker'
        if (kind === 'controller' && !withControllers) continue
        const host = bindHostOf(listener, config)
        const network = networkOf(world, config, listener.name)
        const authentication = createAuthentication(config, listener, world, () => metadata.image())
        const port = await BoundPort.bind(network, listener.name, { host, port: listener.port })
        bound.push({ config: listener, kind, port, authentication, listener: null })
      }
    } catch (error) {
      for (const { port } of bound) await port.release()
      throw error
    }
    return new NodeListeners(bound, metadata)
  }

  /** Starts serving on the listeners of this kind, beginning with the connections queued since `bind`. */
  async serve(kind: ListenerKind, options: ServeOptions): Promise<void> {
    const { config, world, metrics } = options
    const limits = limitsOf(config)
    this.#metadata.image = options.image
    const configs = options.broker?.metadata.configs ?? options.controller!.configs
    const clientListeners = this.#boundListeners.filter((listener) => listener.kind === 'broker').length
    const defaultLimit = defaultMaxConnections(world.disk.maxOpenFiles, clientListeners)
    const rates = new ConnectionRates(config, world.clock)
    const topic = config.properties.get('ottla.audit.topic') ?? ''
    const auditTopic = topic === '' || options.broker === null ? null : new AuditTopic(options.broker, topic)
    if (auditTopic !== null) this.#auditTopic = auditTopic
    const audit = createAuditLog(kind, options, auditTopic)
    if (audit !== null) this.audits.set(kind, audit)
    for (const bound of this.#boundListeners) {
      if (bound.kind !== kind) continue
      const { name } = bound.config
      const isInterBrokerOnly = name === config.interBrokerListenerName && clientListeners > 1
      const handler = createDispatcher(kind, options, limits.maxRequestBytes, bound.authentication, audit, name)
      bound.listener = await ServerListener.listen<ConnectionContext>({
        name,
        network: bound.port.asNetwork(),
        address: bound.port.address,
        clock: world.clock,
        logger: world.logger.child('network'),
        metrics,
        handler: options.intercept?.(handler) ?? handler,
        limits,
        pool: this.#pool,
        memory: this.#memory,
        readBuffer: this.#readBuffer,
        ...connectionQuota(
          configs,
          name,
          this.#connectionsOfOthers(bound),
          isInterBrokerOnly,
          defaultLimit,
          world.logger,
        ),
        admit: (ip) => rates.admit(ip, name, configs, options.image().clientQuotas, isInterBrokerOnly),
      })
    }
  }

  /** The SASL servers of the listeners of this kind, by listener name. */
  saslServers(kind: ListenerKind): Map<string, SaslServer> {
    const found = new Map<string, SaslServer>()
    for (const { config, kind: own, authentication } of this.#boundListeners) {
      if (own === kind && authentication.sasl !== null) found.set(config.name, authentication.sasl)
    }
    return found
  }

  /** Each kind of listener has its own limits, so that clients cannot lock out controllers. */
  #connectionsOfOthers(bound: BoundListener): OtherConnections {
    const others = this.#boundListeners.filter((listener) => listener !== bound && listener.kind === bound.kind)
    const sum = (countOf: (listener: ServerListener<ConnectionContext>) => number): number =>
      others.reduce((total, { listener }) => total + (listener === null ? 0 : countOf(listener)), 0)
    return {
      count: () => sum(({ connectionCount }) => connectionCount),
      from: (ip) => sum((listener) => listener.connectionsFrom(ip)),
    }
  }

  /**
   * Returns the addresses for the registration of the broker: `advertised.listeners`, with the actual port instead of
   * port 0, and with the name of the machine for a listener without a host.
   */
  advertised(config: BrokerConfig, hostname: string): AdvertisedListener[] {
    return config.advertisedListeners
      .filter(({ name }) => !config.controllerListenerNames.includes(name))
      .map(({ name, host, port }) => {
        const bound = this.addresses.get(name)!
        // The machine's name would not reach a listener that only local clients may use.
        const own = host === '' && ['127.0.0.1', '::1', 'localhost'].includes(bound.host) ? bound.host : host
        return {
          name,
          host: isWildcardAddress(own) ? hostname : own,
          port: port === 0 ? bound.port : port,
          securityProtocol: protocolCodeOf(config, name),
        }
      })
  }

  /** Closes all connections of the broker's listeners immediately. The ports stay open. */
  disconnectClients(detail: string): void {
    for (const { kind, listener } of this.#boundListeners) {
      if (kind !== 'broker') continue
      for (const connection of listener?.connections ?? []) connection.close({ kind: 'shutdown', detail })
    }
  }

  /** Drains and closes the connections of deleted users. */
  disconnectDeletedUsers(clock: Clock): void {
    const reason = { kind: 'refused', detail: 'its user or its delegation token was deleted' } as const
    for (const connection of this.#boundListeners.flatMap(({ listener }) => [...(listener?.connections ?? [])])) {
      if (connection.context.sasl?.isDeleted !== true) continue
      connection.closeInOrder(reason)
      if (!connection.closed) clock.schedule(DELETED_USER_GRACE_MS, () => connection.close(reason))
    }
  }

  /** Closes the listeners of this kind. Open requests get `timeoutMs` to finish. Idempotent. */
  async drain(kind: ListenerKind, timeoutMs: number): Promise<void> {
    await Promise.all(
      this.#boundListeners.map(async ({ kind: own, listener, port }) => {
        if (own !== kind) return
        if (listener === null) await port.release()
        else await listener.drain(timeoutMs)
      }),
    )
    this.audits.get(kind)?.transfers?.flush()
    this.audits.get(kind)?.flush()
    if (kind === 'broker') await this.#auditTopic?.whenWritten(timeoutMs)
  }
}

function createAuditLog(
  listenerKind: ListenerKind,
  { config, events, world, image }: ServeOptions,
  auditTopic: AuditTopic | null,
): AuditLog | null {
  const publish = (event: AuditEvent): void => {
    auditTopic?.add(event)
    // A controller would report a forwarded request a second time.
    if (listenerKind === 'broker') events.audited?.(event)
  }
  // Without authentication, a log line could not identify the user.
  const { auditsFirstAccess, auditIntervalMs: intervalMs } = nodeSettingsOf(config)
  const auditLogger =
    identifiesClients(config) || (intervalMs > 0 && auditTopic === null) ? world.logger.child('audit') : silentLogger
  const isAudited = auditLogger !== silentLogger || auditTopic !== null || events.audited !== undefined
  if (!isAudited) return null
  const isTopic = (name: string): boolean => image().topics.topic(name) !== undefined
  return new AuditLog({
    clock: world.clock,
    logger: auditLogger,
    publish,
    topicName: (id) => image().topics.topicById(id as Uuid)?.name,
    watchedTopic: auditsFirstAccess ? isTopic : undefined,
    intervalMs,
    topic: auditTopic?.name,
  })
}

function createDispatcher(
  listenerKind: ListenerKind,
  { config, image, node, events, broker, controller, world, metrics, refusal = () => null }: ServeOptions,
  maxRequestBytes: number,
  authentication: Authentication,
  audit: AuditLog | null,
  listenerName: string,
): ConnectionHandler<ConnectionContext> {
  const logger = world.logger.child('requests')
  const { clock } = world
  const authorizer = createAuthorizer(config, image, logger)
  const common = {
    audit,
    node,
    listenerKind,
    authorizer,
    authentication,
    clock,
    events,
    logger,
    metrics,
    saslMetrics: createSaslMetrics(metrics, listenerName),
    maxRequestBytes,
  }
  return listenerKind === 'broker'
    ? new Dispatcher({
        ...common,
        handlers: brokerHandlers,
        services: { broker: broker! },
        refusal,
        clusterSize: () => broker!.metadata.peakSize,
        recordAndGetThrottleMs: (client, cost) => broker!.clientQuotas.recordRequest(client, cost),
        recordUsage: (client, usage) => broker!.clientLoad.record(client, usage),
      })
    : new Dispatcher({ ...common, handlers: controllerHandlers, services: controller! })
}

function limitsOf(config: BrokerConfig): ConnectionLimits {
  const queued = config.number('queued.max.request.bytes')
  return {
    ...DEFAULT_CONNECTION_LIMITS,
    maxRequestBytes: config.number('socket.request.max.bytes'),
    idleTimeoutMs: config.number('connections.max.idle.ms'),
    ...(queued > 0 ? { maxFrameBytesTotal: queued } : {}),
  }
}
