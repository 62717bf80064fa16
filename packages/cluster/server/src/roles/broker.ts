/** The broker role of a node: its partitions, its coordinators and its membership in the cluster. */

import { Scheduler } from '@ottla/base'
import {
  Broker,
  BrokerLifecycle,
  CheckedTopics,
  cleanerSettingsOf,
  DirectoryAssignments,
  isCordoned,
  MetadataView,
  mayOpenLater,
  RecoveredPartitions,
  SelfFencing,
  setStraysAside,
} from '@ottla/broker'
import { LogManager } from '@ottla/log'
import type { MetadataImage } from '@ottla/metadata'
import type { RecoveryReport } from '@ottla/protocol'
import { machineOf } from '../config/machine.ts'
import { nodeSettingsOf } from '../config/settings.ts'
import { logWorldOf, type NodeContext } from '../lifecycle/context.ts'
import type { NodeListeners } from '../listeners/listeners.ts'
import { authorizerSettings, controlResourcesOf } from '../security/authorizer.ts'
import { createTokenHmac } from '../security/delegation-tokens.ts'
import { findLockedOutUser, plainUsersOf } from '../security/sasl-settings.ts'
import { DirectoryGenerations } from '../storage/directory-generations.ts'
import { startMetadataCopy } from '../storage/metadata-copies.ts'
import { wasTiered } from '../storage/remote-storage.ts'
import { findLostReplicas, reportMissingSoleReplicas, reportRestoredDirs } from '../storage/stale-directories.ts'
import { hasOtherControllers, type Storage } from '../storage/storage.ts'
import { guardedFromUnknownFeatures } from '../storage/unknown-features.ts'
import { describeHang } from './hanging-disk.ts'
import type { NodeMetadata } from './metadata.ts'
import type { NodeCluster } from './node-cluster.ts'
import { ReplicaCatchUp } from './replica-catch-up.ts'

/** This many logs open within about 100 ms, so a small broker detects any corruption before it is ready. */
const EAGERLY_OPENED_LOGS = 100
/** An entry takes up to about 500 bytes, so the producer state gets a quarter of the heap. */
const HEAP_BYTES_PER_PRODUCER_ID = 2048

export class NodeBroker {
  readonly broker: Broker
  readonly logs: LogManager
  readonly #context: NodeContext
  readonly #storage: Storage
  readonly #cluster: NodeCluster
  readonly #assignments: DirectoryAssignments
  readonly #generations: DirectoryGenerations
  readonly #catchUp: ReplicaCatchUp
  #lifecycle: BrokerLifecycle | null = null
  #selfFencing: SelfFencing | null = null

  private constructor(
    context: NodeContext,
    storage: Storage,
    cluster: NodeCluster,
    broker: Broker,
    assignments: DirectoryAssignments,
    generations: DirectoryGenerations,
  ) {
    this.#context = context
    this.#storage = storage
    this.#cluster = cluster
    this.broker = broker
    this.logs = broker.replicas.logs
    this.#assignments = assignments
    this.#generations = generations
    this.#catchUp = new ReplicaCatchUp(broker.id)
  }

  /**
   * Opens the logs that cannot be deferred. The metadata must be loaded, because logs of unknown partitions are treated
   * as stray. `replaceStorageCloser` replaces the function that closes the storage, because the logs still write to it
   * at the end. Throws DiskError.
   */
  static async open(
    context: NodeContext,
    storage: Storage,
    metadata: NodeMetadata,
    cluster: NodeCluster,
    replaceStorageCloser: (replacement: () => Promise<void>) => void,
  ): Promise<NodeBroker> {
    const { options, closers, toBrokers } = context
    const { config, world, metrics, events = {} } = options
    const { log, loader } = metadata
    const view = new MetadataView({
      config,
      durability: nodeSettingsOf(config).durability,
      clock: world.clock,
      committedMetadataOffset: () => cluster.committedOffset(),
    })
    const checkedTopics = await CheckedTopics.open(world.disk, config.metadataLogDir, world.logger)
    // Changes that precede the registration are reported once it completes.
    let assignments: DirectoryAssignments | null = null
    const logs = await openLogs(context, storage, view, loader.image, (partition) => assignments?.changed(partition))
    const broker = new Broker({
      config,
      clusterId: storage.clusterId,
      clock: world.clock,
      lagClock: world.lagClock,
      ...toBrokers!,
      random: world.random.fork('broker'),
      logger: world.logger.child('broker'),
      metrics,
      controller: cluster.controller,
      events,
      metadata: view,
      logs,
      kraftVersion: () => log.voters.kraftVersion,
      controlResources: controlResourcesOf(config.properties),
      staticUsers: {
        superUsers: config.hasAuthorizer ? [...authorizerSettings(config).superUsers] : [],
        plainUsers: plainUsersOf(config),
      },
      tokenHmac: createTokenHmac(config, world),
      findLockedOutUser: (request) => findLockedOutUser(config, world, request),
      checkSecurityConfigs: world.security?.checkConfigs,
      recordRules: context.options.recordRules,
      checkedTopics,
      summarizer: world.summarizer ?? null,
    })
    replaceStorageCloser(() => closeLogs(logs, storage, broker, assignments?.hasUnreportedLoss === true))
    const { topics } = loader.image
    const strays = await setStraysAside(logs, topics, config.nodeId)
    await reportMissingSoleReplicas(broker, loader.image, strays)
    const generations = await compareDirectories(context, storage, logs, metadata)
    copyMetadata(context, storage, metadata)
    const missing = findLostReplicas(broker, loader.image, storage, generations.restoredDirs)
    // These replicas will be reported as incomplete, while the others stay eligible. Their logs are about to be
    // recreated, so after a crash the next startup could not detect that they were missing.
    if (missing.length > 0) await logs.flushMarkers.remove()
    assignments = new DirectoryAssignments(broker, storage.idOf, missing)
    const reporters = [new RecoveredPartitions(broker), assignments]
    const publishers = [guardedFromUnknownFeatures(context, broker), ...reporters]
    for (const publisher of publishers) loader.addPublisher(publisher)
    closers.add('broker', async () => {
      for (const publisher of publishers) loader.removePublisher(publisher)
      for (const reporter of reporters) reporter.close()
      broker.close()
      await broker.whenIdle()
      await checkedTopics.whenIdle()
    })
    return new NodeBroker(context, storage, cluster, broker, assignments, generations)
  }

  /** The reason why new clients or a rolling restart should not rely on this broker, or null. */
  notReady(): string | null {
    const problem = this.#selfFencing?.problem ?? null
    if (problem !== null) return problem
    if (this.#lifecycle?.fenced !== false) return 'the broker is fenced'
    const count = this.#catchUp.count(this.broker.metadata.newest)
    return count === 0 ? null : `replicas that are still catching up: ${count}`
  }

  /** Reports every replica whose condition differs from what the controller knows. */
  reportReplicas(): void {
    void this.#assignments.allChanged()
  }

  async awaitSafeShutdown(): Promise<void> {
    const { safeShutdownTimeoutMs } = nodeSettingsOf(this.#context.options.config)
    if (safeShutdownTimeoutMs > 0 && this.#hasOtherBrokers()) {
      await this.#lifecycle?.awaitSafeShutdown(safeShutdownTimeoutMs)
    }
  }

  /** Registers with the active controller, and resolves when clients may use this broker. Throws RegistrationError. */
  async join(listeners: NodeListeners, { quorum, log, loader }: NodeMetadata): Promise<SelfFencing> {
    const { options, closers, failure, disk } = this.#context
    const { config, world, hostname, canonicalHostname = hostname } = options
    const { logDirs, idOf } = this.#storage
    const registered = logDirs.filter((dir) => dir.online)
    const lifecycle = new BrokerLifecycle({
      broker: this.broker,
      random: world.random.fork('lifecycle'),
      listeners: listeners.advertised(config, canonicalHostname ?? 'localhost'),
      logDirs: registered.map(idOf),
      machine: machineOf(config),
      previousBrokerEpoch: this.logs.flushMarkers.intactEpoch,
      recovery: recoveryReportOf(this.logs),
      registered: async () => {
        if (await this.#assignments.registered()) await this.logs.flushMarkers.write(this.broker.brokerEpoch)
      },
      offlineLogDirs: () => registered.filter((dir) => !dir.online).map(idOf),
      directoryGeneration: () => this.#generations.storedBy(registered),
      // Without other brokers, fencing would only stop the reads that still work.
      wantFence: () => (describeHang(disk) !== null || log.isFull) && this.#hasOtherBrokers(),
      isQuorumLost: () => quorum.isLost(),
      cordonedLogDirs: () =>
        registered.filter((dir) => isCordoned(config, this.broker.metadata.configs, dir.path)).map(idOf),
    })
    this.#lifecycle = lifecycle
    closers.add('heartbeats', () => lifecycle.close())
    await failure.race(lifecycle.start())
    closers.add('cluster membership', () => this.#leave())
    this.logs.start(() => this.broker.brokerEpoch)
    this.broker.strayLogs.start()
    void this.broker.replicas.waiting.openAll()
    const publisher = { name: 'cordoned directories', onMetadataUpdate: () => lifecycle.reportCordonedDirs() }
    loader.addPublisher(publisher)
    closers.add(publisher.name, () => loader.removePublisher(publisher))
    const selfFencing = new SelfFencing({
      broker: this.broker,
      lifecycle,
      storageFault: () => describeHang(disk),
      isMetadataDiskFull: () => log.isFull,
      disconnectClients: (reason) => listeners.disconnectClients(reason),
    })
    this.#selfFencing = selfFencing
    closers.add('self-fencing', () => selfFencing.close())
    return selfFencing
  }

  #hasOtherBrokers(): boolean {
    return this.broker.metadata.newest.cluster.aliveBrokers().some(({ id }) => id !== this.broker.id)
  }

  /** Transfers leaderships to other replicas. This broker stays reachable meanwhile, so no request stalls. */
  async transferLeaderships(): Promise<void> {
    const all = [...this.broker.replicas.all()]
    if (all.some(({ registration }) => registration.replicas.length > 1)) await this.#leave()
  }

  async #leave(): Promise<void> {
    // If the metadata log is lost, there is no controller that could choose other leaders.
    if (this.#context.failure.error !== null || this.#lifecycle === null) return
    // If a whole cluster stops, the last brokers have no controller.
    await Promise.race([this.#lifecycle.shutDown(), this.#cluster.whenLeaderless()])
  }
}

async function compareDirectories(
  { options, closers }: NodeContext,
  storage: Storage,
  logs: LogManager,
  { loader }: NodeMetadata,
): Promise<DirectoryGenerations> {
  const { config, hostname, world } = options
  const registration = loader.image.cluster.broker(config.nodeId) ?? { directories: [], directoryGeneration: 0 }
  // The only controller's metadata would be restored together with the logs.
  const witness = hasOtherControllers(config, hostname) ? registration : null
  const generations = await DirectoryGenerations.load(world.disk, storage, witness)
  await reportRestoredDirs(logs, loader.image, config.nodeId, generations.restoredDirs)
  const stop = generations.start(new Scheduler(world), () => loader.image.provenance.lastContainedOffset + 1)
  closers.add('directory generations', stop)
  return generations
}

function copyMetadata({ options, closers }: NodeContext, storage: Storage, { loader }: NodeMetadata): void {
  if (hasOtherControllers(options.config, options.hostname)) return
  for (const dir of storage.logDirs.filter((dir) => dir !== storage.metadataDir)) {
    const stop = startMetadataCopy(options.world, dir, () => loader.image)
    closers.add('metadata copy', stop)
  }
}

function recoveryReportOf(logs: LogManager): RecoveryReport | null {
  const { flushedEpoch, hasCrashed, suspectPartitions: suspect } = logs.flushMarkers
  if (!hasCrashed && suspect.length === 0) return null
  const corrupt = [...logs.logs()].filter(({ state }) => state === 'corrupt')
  return {
    flushedEpoch,
    hasCrashed,
    suspect,
    unreadable: corrupt.map(({ topic, partition }) => `${topic}-${partition}`),
  }
}

async function openLogs(
  { options, failure }: NodeContext,
  storage: Storage,
  metadata: MetadataView,
  image: MetadataImage,
  onChanged: DirectoryAssignments['changed'],
): Promise<LogManager> {
  const { config, tailBytes } = options
  let { logsAtStart = EAGERLY_OPENED_LOGS } = options
  return await LogManager.open({
    dirs: storage.logDirs,
    configFor: (topic) => metadata.topicConfig(topic).log,
    isTiered: (topic) => wasTiered(image, topic),
    registeredEpoch: image.cluster.broker(config.nodeId)?.epoch,
    registeredDirs: image.cluster.broker(config.nodeId)?.directories,
    assignmentOf: ({ topic, partition }) => {
      const found = image.topics.topic(topic)
      const replicas = found?.partitions.get(partition)?.replicas ?? []
      return replicas.includes(config.nodeId) ? { topicId: found!.id, isSoleReplica: replicas.length === 1 } : null
    },
    mayOpenLater: ({ topic, partition }) => {
      const registration = image.topics.topic(topic)?.partitions.get(partition)
      if (logsAtStart-- > 0 || registration === undefined || wasTiered(image, topic)) return false
      return mayOpenLater(topic, registration, config.nodeId)
    },
    cleaner: () => cleanerSettingsOf(metadata.configs),
    isCordoned: (dir) => isCordoned(config, metadata.configs, dir.path),
    maxDiskUsage: () => metadata.balancerConfig.settings.maxDiskPercent / 100,
    world: logWorldOf(options),
    ...(tailBytes === undefined ? {} : { tailBytes }),
    walLimits: options.walLimits,
    maxProducerIds:
      nodeSettingsOf(config).maxProducerIds ??
      Math.floor((options.world.heapBytes ?? Infinity) / HEAP_BYTES_PER_PRODUCER_ID),
    retentionCheckIntervalMs: config.number('log.retention.check.interval.ms'),
    recoveryPointCheckpointIntervalMs: config.number('log.flush.offset.checkpoint.interval.ms'),
    logStartCheckpointIntervalMs: config.number('log.flush.start.offset.checkpoint.interval.ms'),
    highWatermarkCheckpointIntervalMs: config.number('replica.high.watermark.checkpoint.interval.ms'),
    moveBytesPerSecond: () => Number(metadata.configs.brokerValue('replica.alter.log.dirs.io.max.bytes.per.second')),
    onChanged,
    scrubBytesPerSecond: nodeSettingsOf(config).scrubBytesPerSecond,
    onDirFailure: (_dir, error) => {
      if (storage.logDirs.every((dir) => !dir.online)) failure.report(error)
    },
  })
}

async function closeLogs(
  logs: LogManager,
  storage: Storage,
  { brokerEpoch }: Broker,
  hasUnreportedLoss: boolean,
): Promise<void> {
  const { metadataDir, logDirs } = storage
  // If the broker never registered, the next run must report what this one would have.
  const { hasCrashed, intactEpoch } = logs.flushMarkers
  const previousEpoch = hasCrashed ? -1 : intactEpoch
  const epoch = brokerEpoch < 0 ? previousEpoch : brokerEpoch
  // Missing logs have been recreated empty, so the next startup would take them for complete.
  await logs.shutdown(hasUnreportedLoss ? -1 : epoch)
  if (!logDirs.includes(metadataDir)) await metadataDir.close()
}
