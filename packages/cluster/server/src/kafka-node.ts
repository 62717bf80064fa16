/**
 * A Kafka node: a broker, a controller or both. It also runs in the simulator, so it must not import Node modules.
 *
 * Startup opens the components in this order, and shutdown closes them in reverse:
 *
 * 1. Bind the ports, so that a port conflict fails before anything has changed.
 * 2. Validate and lock the directories.
 * 3. Open the metadata log, join the quorum, and serve the controller listeners, which other nodes may need for an
 *    election. A controller-only node is now ready.
 * 4. Wait for an active controller and load the metadata.
 * 5. Open the logs, register the broker and wait until it is unfenced.
 * 6. Serve the broker listeners.
 */
import type { Address } from '@ottla/base'
import { type Broker, nodeInfoOf } from '@ottla/broker'
import type { AuditLog, SaslServer } from '@ottla/dispatch'
import { type BrokerConfig, ConfigResourceType, effectiveBrokerConfigs, type MetadataImage } from '@ottla/metadata'
import type { Tiering } from '@ottla/tiering'
import { remoteStorageOf, requireStore } from './config/remote-storage.ts'
import { checkSupported, nodeSettingsOf } from './config/settings.ts'
import { Closers } from './lifecycle/closers.ts'
import { logWorldOf, type NodeContext } from './lifecycle/context.ts'
import { FaultHandler } from './lifecycle/failure.ts'
import { NodeListeners } from './listeners/listeners.ts'
import type { KafkaNodeOptions } from './node-options.ts'
import { addControllerMetrics } from './observability/controller-metrics.ts'
import { NodeBroker } from './roles/broker.ts'
import { openController } from './roles/controller.ts'
import { registerController } from './roles/controller-registration.ts'
import { describeHang, watchForHangs } from './roles/hanging-disk.ts'
import { NodeMetadata } from './roles/metadata.ts'
import { NodeCluster } from './roles/node-cluster.ts'
import { balancerOnDemand, mirrorsOnDemand, type OnDemand, tieringOnDemand } from './roles/on-demand.ts'
import { watchForSlowDisks } from './roles/slow-disk.ts'
import { createAuthorizer } from './security/authorizer.ts'
import { followSecurity } from './security/follow-metadata.ts'
import { refuseIgnoredSecuritySettings, refuseIgnoredStoredConfigs } from './security/ignored-settings.ts'
import { accessToBrokers, accessToControllers } from './security/listener-security.ts'
import { createScramServer } from './security/sasl-settings.ts'
import { NodeUsers } from './security/users.ts'
import { withDescriptorLimit } from './storage/open-files.ts'
import { checkStore, hasRemoteSegments } from './storage/remote-storage.ts'
import { formatIfEmpty, openStorage } from './storage/storage.ts'
import { refuseUnknownFeatures } from './storage/unknown-features.ts'
import { WatchedDisk } from './storage/watched-disk.ts'

/** The grace period for in-flight requests at shutdown. */
const DRAIN_TIMEOUT_MS = 5_000

/** The components that the node uses after startup. */
interface NodeComponents {
  readonly clusterId: string
  readonly formatted: boolean
  readonly listeners: NodeListeners
  readonly metadata: NodeMetadata
  /** null on a controller-only node. */
  readonly broker: NodeBroker | null
  readonly tiering: OnDemand<Tiering> | null
}

export class KafkaNode {
  readonly config: BrokerConfig
  readonly clusterId: string
  /** True if the directories were formatted during this startup. */
  readonly formatted: boolean
  /** Authenticates HTTP users. null if this node has no SASL credentials to check. */
  readonly users: NodeUsers | null
  readonly #context: NodeContext
  readonly #components: NodeComponents
  #stopping: Promise<void> | null = null

  private constructor(context: NodeContext, components: NodeComponents) {
    this.#context = context
    this.#components = components
    this.config = context.options.config
    this.clusterId = components.clusterId
    this.formatted = components.formatted
    this.users = usersOf(context.options, components)
  }

  /**
   * Resolves when a broker serves clients, or when a controller takes part in the quorum. Throws ConfigError,
   * ListenError, StorageError, DiskError, RegistrationError, DamagedMetadataError, NotFormattedError and NotVoterError.
   * Then everything is closed again.
   */
  static async start(options: KafkaNodeOptions): Promise<KafkaNode> {
    // Plain JavaScript callers get no compile-time check.
    if ((options as Partial<KafkaNodeOptions>).recordRules == null) {
      throw new TypeError('KafkaNode.start requires the option `recordRules`: pass `schemaRules`')
    }
    const { config, world } = options
    const settings = nodeSettingsOf(config)
    options.metrics.hasPartitionSeries = settings.hasPartitionSeries
    refuseIgnoredSecuritySettings(config)
    checkSupported(config)
    const remoteStorage = config.isBroker ? remoteStorageOf(config) : null
    if (world.objectStore === undefined) requireStore(remoteStorage)
    const toBrokers = config.isBroker ? await accessToBrokers(world, config) : null
    const toControllers = await accessToControllers(world, config)
    options.signal?.throwIfAborted()
    const { logger } = world
    const disk = new WatchedDisk(world.disk, world.clock, settings.diskTimeoutMs)
    const context: NodeContext = {
      options: { ...options, world: withDescriptorLimit({ ...world, disk }) },
      disk,
      closers: new Closers(logger),
      failure: new FaultHandler(logger, options.onFatal),
      toBrokers,
      toControllers,
      remoteStorage,
    }
    context.closers.add('disk watchdog', () => disk.close())
    const { signal } = options
    const interrupt = (): void => context.failure.interrupt(signal?.reason as Error)
    signal?.addEventListener('abort', interrupt)
    try {
      return new KafkaNode(context, await (world.disk.whileStarting?.(() => open(context)) ?? open(context)))
    } catch (error) {
      await context.closers.close()
      throw error
    } finally {
      signal?.removeEventListener('abort', interrupt)
    }
  }

  /** Throws an error on a controller-only node. */
  get broker(): Broker {
    const { broker } = this.#components
    if (broker === null) throw new Error(`node ${this.nodeId} is not a broker: process.roles=controller`)
    return broker.broker
  }

  /** The audit log of the broker's listeners. null if auditing is off. */
  get audit(): AuditLog | null {
    return this.#components.listeners.audits.get(this.config.isBroker ? 'broker' : 'controller') ?? null
  }

  get nodeId(): number {
    return this.config.nodeId
  }

  /** The address of each listener, by its name. */
  get addresses(): ReadonlyMap<string, Address> {
    return this.#components.listeners.addresses
  }

  /** True if this node is the quorum leader and its controller serves requests. */
  get isActiveController(): boolean {
    return this.#components.metadata.quorum.term !== null
  }

  /** The newest committed metadata of the cluster that this node has. */
  get metadataImage(): MetadataImage {
    return this.#components.metadata.loader.image
  }

  /**
   * Returns the reason why the node cannot work, or null. For liveness probes. It never depends on other nodes, because
   * a restart of this node would not help then.
   */
  notHealthy(): string | null {
    return this.#context.failure.error?.message ?? describeHang(this.#context.disk)
  }

  /**
   * Returns the reason why new clients or a rolling restart should not rely on this node, or null. For readiness
   * probes.
   */
  notReady(): string | null {
    if (this.#stopping !== null) return 'stopping'
    const fault = this.notHealthy()
    if (fault !== null) return fault
    const { broker, metadata } = this.#components
    if (broker === null) return metadata.quorum.leader.leaderId < 0 ? 'no controller is active' : null
    return broker.notReady()
  }

  /** For a test that has advanced the clock. Resolves when the uploads and deletions that are due have been tried. */
  async runTiering(): Promise<void> {
    await (await this.#components.tiering?.current())?.runNow()
  }

  /**
   * Keeps serving until this broker can leave without taking a partition below `min.insync.replicas`, for at most
   * `ottla.safe.shutdown.timeout.ms`. The shutdown may then have begun, so `stop` must follow.
   */
  async awaitSafeShutdown(): Promise<void> {
    await this.#components.broker?.awaitSafeShutdown()
  }

  /** Drains requests, transfers leaderships, flushes the logs and closes the node. Idempotent, and safe under load. */
  stop(): Promise<void> {
    this.#stopping ??= this.#context.closers.close()
    return this.#stopping
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop()
  }
}

function usersOf({ config, world }: KafkaNodeOptions, { listeners, metadata }: NodeComponents): NodeUsers | null {
  if (world.security === undefined) return null
  const image = (): MetadataImage => metadata.loader.image
  const kind = config.isBroker ? 'broker' : 'controller'
  const saslServers = new Map<string | null, SaslServer>(listeners.saslServers(kind))
  // A controller-only node has no listener for clients, but it knows their passwords.
  if (!config.isBroker) saslServers.set(null, createScramServer(config, world, image))
  return saslServers.size === 0
    ? null
    : new NodeUsers(saslServers, createAuthorizer(config, image), listeners.audits.get(kind) ?? null, world)
}

async function open(context: NodeContext): Promise<NodeComponents> {
  const { options, closers, failure } = context
  const { config, world, metrics, events = {}, bindControllerListeners = true } = options
  const listeners = await NodeListeners.bind(config, world, bindControllerListeners)
  closers.add('ports', async () => {
    await listeners.drain('broker', 0)
    await listeners.drain('controller', 0)
  })
  await world.security?.loadTokenKeys()
  const formatted = options.formatIfEmpty === true && (await formatIfEmpty(options))
  const storage = await openStorage(config, logWorldOf(options))
  const { clusterId } = storage
  const replaceStorageCloser = closers.add('log directories', () => storage.release())

  const metadata = await NodeMetadata.open(context, storage)
  watchForHangs(context, metadata)
  const controller = await openController(context, storage, metadata)
  if (config.isController) {
    const isActive = (): boolean => controller.services.activeController() !== null
    addControllerMetrics(metrics, metadata.loader, isActive)
  }
  const cluster = new NodeCluster(context, metadata, controller)
  followSecurity(context, metadata, listeners)
  await metadata.follow()
  const common = { config, world, metrics, events, intercept: options.intercept, image: () => metadata.loader.image }
  const node = metadata.nodeInfo(clusterId)
  await listeners.serve('controller', { ...common, node, broker: null, controller: controller.services })
  await metadata.quorum.start()
  if (config.isController) closers.add('wait for stopping brokers', () => cluster.whenOtherBrokersStopped())
  if (config.isController) registerController(context, cluster, listeners)
  if (!config.isBroker) {
    watchForSlowDisks(context, storage, metadata, null)
    return { clusterId, formatted, listeners, metadata, broker: null, tiering: null }
  }

  // With stale metadata, the broker would treat the logs of its newest partitions as stray.
  await failure.race(cluster.caughtUp())
  await checkBrokerPrerequisites(context, metadata.loader.image)
  const broker = await NodeBroker.open(context, storage, metadata, cluster, replaceStorageCloser)
  const selfFencing = await broker.join(listeners, metadata)
  watchForSlowDisks(context, storage, metadata, broker)
  await listeners.serve('broker', {
    ...common,
    node: nodeInfoOf(broker.broker),
    broker: broker.broker,
    controller: null,
    refusal: (clientId) => selfFencing.refusal(clientId),
  })
  closers.add('clients', async () => {
    await broker.transferLeaderships()
    // Drain requests while this broker still leads. A producer that got an error would retry, possibly after a restart,
    // when the broker can no longer detect every duplicate.
    const drained = listeners.drain('broker', DRAIN_TIMEOUT_MS)
    broker.broker.completeDelayedRequests()
    await drained
  })
  const tiering = tieringOnDemand(context, broker.broker, metadata.loader.removedTopicIds)
  for (const component of [
    tiering,
    mirrorsOnDemand(context, broker.broker),
    balancerOnDemand(context, broker.broker),
  ]) {
    metadata.loader.addPublisher(component)
    closers.add(component.name, () => {
      metadata.loader.removePublisher(component)
      component.close()
    })
  }
  return { clusterId, formatted, listeners, metadata, broker, tiering }
}

/** Throws if the cluster's features, stored configs or remote segments prevent this broker from starting. */
async function checkBrokerPrerequisites(context: NodeContext, image: MetadataImage): Promise<void> {
  const { config, world } = context.options
  refuseUnknownFeatures(image, context)
  const dynamicConfigsOf = (name: string) => image.configs.of(ConfigResourceType.BROKER, name)
  refuseIgnoredStoredConfigs(config, new Map([...dynamicConfigsOf(''), ...dynamicConfigsOf(String(config.nodeId))]))
  if (!nodeSettingsOf(config).ignoresStoredSecurityConfigs) {
    world.security?.checkConfigs(effectiveBrokerConfigs(dynamicConfigsOf(String(config.nodeId)), true))
  }
  for (const name of ['', String(config.nodeId)]) {
    const effective = effectiveBrokerConfigs(dynamicConfigsOf(name), name !== '')
    const ignored = [...dynamicConfigsOf(name).keys()].filter((key) => !effective.has(key))
    if (ignored.length === 0) continue
    world.logger.log('warn', 'ignoring stored broker configs that are invalid or cannot be set dynamically', {
      broker: name || 'default',
      configs: ignored.join(),
    })
  }
  if (context.remoteStorage !== null) await checkStore(world, context.remoteStorage, hasRemoteSegments(image))
}
