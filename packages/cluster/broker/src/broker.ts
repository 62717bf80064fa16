/**
 * The state that a broker's request handlers share. Its main components:
 * - `metadata`: the cluster metadata that clients see, and configs.
 * - `replicas`: the partitions of this broker and their logs.
 * - `coordinators`: groups, and everything else that has its state in an internal topic.
 *
 * The broker gets all changes of the cluster as metadata images. It applies them in order.
 */

import {
  type Clock,
  drained,
  type Logger,
  type Metrics,
  Mutex,
  type Network,
  type Random,
  type SecurityContext,
} from '@ottla/base'
import { type ControlResources, DEFAULT_CONTROL_RESOURCES } from '@ottla/base/system-topics'
import type { ActiveController } from '@ottla/controller'
import type { LogManager } from '@ottla/log'
import type { BrokerConfig, MetadataDelta, MetadataImage, MetadataPublisher } from '@ottla/metadata'
import type { Authenticate } from '@ottla/net'
import {
  type AlterUserScramCredentialsRequest,
  type BalancerStatus,
  PRODUCER_ID_FLOOR_CONFIG,
  parseProducerIdFloor,
  type RecordSummarizer,
} from '@ottla/protocol'
import { AutoTopics } from './cluster/auto-topics.ts'
import { BrokerPeers } from './cluster/broker-peers.ts'
import { MetadataUpdate } from './cluster/metadata-update.ts'
import type { MetadataView } from './cluster/metadata-view.ts'
import type { Coordinators } from './coordinators/coordinators.ts'
import { createCoordinators } from './coordinators/create.ts'
import type { FetchKey } from './fetch/context.ts'
import { FetchMemory } from './fetch/memory.ts'
import { Purgatory } from './fetch/purgatory.ts'
import { FetchSessionCache } from './fetch/session.ts'
import { AppendOrder } from './produce/append-order.ts'
import { BatchSummaries } from './produce/batch-summaries.ts'
import { RefusedBatches } from './produce/refused-batches.ts'
import { ClientQuotas } from './quotas/client-quotas.ts'
import { ReplicationQuota } from './quotas/replication-quota.ts'
import type { CheckedTopics } from './record-rules/checked-topics.ts'
import { RecordChecks } from './record-rules/record-checks.ts'
import type { RecordRulesSource } from './record-rules/rules.ts'
import { AlterPartitionManager } from './replication/alter-partition-manager.ts'
import { createReplicationContext } from './replication/context.ts'
import { DataLossMonitor } from './replication/data-loss-monitor.ts'
import type { Partition } from './replication/partition.ts'
import { conditionSamples } from './replication/replica-conditions.ts'
import { ReplicaFetchers } from './replication/replica-fetchers.ts'
import { ReplicaManager, type ReplicaManagerOptions } from './replication/replica-manager.ts'
import { SlowDisks } from './replication/slow-disks.ts'
import { StrayLogs } from './replication/stray-logs.ts'
import { SharePartitionManager } from './share/share-partition-manager.ts'
import { ClientLoad } from './telemetry/client-load.ts'
import { ClientTelemetry } from './telemetry/client-telemetry.ts'
import { ConsumerLag } from './telemetry/consumer-lag.ts'
import type { BrokerEvents } from './telemetry/events.ts'
import { addExporterMetrics } from './telemetry/exporter-metrics.ts'
import { OpenTransactions } from './telemetry/open-transactions.ts'
import { addTopPartitionMetrics } from './telemetry/top-partitions.ts'
import { TopicMetrics } from './telemetry/topic-metrics.ts'
import { AddPartitionsToTxnManager } from './transactions/add-partitions-to-txn-manager.ts'
import { ProducerIds } from './transactions/producer-ids.ts'
import { StateLossGuard } from './transactions/state-loss-guard.ts'

export interface BrokerOptions {
  readonly config: BrokerConfig
  readonly clusterId: string
  readonly clock: Clock
  /** Measures how long followers have been behind. Default: `clock`. */
  readonly lagClock?: Pick<Clock, 'monotonic'> | undefined
  readonly network: Network
  /** Authenticates inter-broker connections. */
  readonly authenticate?: Authenticate | undefined
  readonly random: Random
  readonly logger: Logger
  readonly metrics: Metrics
  readonly controller: ActiveController
  readonly events: BrokerEvents
  /** Created before the broker, because the logs read their configs from it. */
  readonly metadata: MetadataView
  /** The open logs. Their owner closes them after `whenIdle`. */
  readonly logs: LogManager
  /** The finalized level of `kraft.version`. Raft stores it in its own records, so it is not in the image. */
  readonly kraftVersion: () => number
  /** Returns the secret of a delegation token. Missing or null if the cluster has no delegation tokens. */
  readonly tokenHmac?: ((tokenId: string) => Buffer) | null
  /** Resolves to the user that this broker logs in as, if the request would make that login fail. */
  readonly findLockedOutUser?: (request: AlterUserScramCredentialsRequest) => Promise<string | null>
  /** Default: no custom names. */
  readonly controlResources?: ControlResources
  readonly staticUsers?: SecurityContext['staticUsers']
  /** Throws ConfigError if these dynamic configs of the broker name an invalid keystore or truststore. */
  readonly checkSecurityConfigs?: ((dynamic: ReadonlyMap<string, string>) => void) | undefined
  /** If absent, records are not validated. */
  readonly recordRules?: RecordRulesSource | undefined
  /** If absent, all topics reject records until the rules have loaded. */
  readonly checkedTopics?: CheckedTopics
  /** Validates compressed batches in worker threads. If absent, the event loop validates them. */
  readonly summarizer?: RecordSummarizer | null
}

export class Broker implements MetadataPublisher {
  readonly name = 'broker'
  readonly id: number
  readonly clusterId: string
  readonly config: BrokerConfig
  readonly clock: Clock
  readonly random: Random
  readonly logger: Logger
  readonly metrics: Metrics
  readonly controller: ActiveController
  readonly events: BrokerEvents
  readonly metadata: MetadataView
  readonly replicas: ReplicaManager
  readonly slowDisks: SlowDisks
  readonly strayLogs: StrayLogs
  readonly dataLosses: DataLossMonitor
  readonly stateLossGuard: StateLossGuard
  readonly coordinators: Coordinators
  readonly fetchSessions: FetchSessionCache
  /** Throttles the leader side of replication. */
  readonly replicationQuota: ReplicationQuota
  readonly fetchPurgatory: Purgatory<FetchKey>
  readonly fetchMemory: FetchMemory = new FetchMemory()
  /** DeleteRecords waits until the followers have deleted the records, too. */
  readonly deleteRecordsPurgatory: Purgatory<Partition>
  /** The share partitions that this broker leads. */
  readonly shares: SharePartitionManager
  readonly producerIds: ProducerIds
  readonly autoTopics: AutoTopics
  readonly peers: BrokerPeers
  readonly addPartitionsToTxnManager: AddPartitionsToTxnManager
  readonly openTransactions: OpenTransactions
  readonly topicMetrics: TopicMetrics
  readonly clientQuotas: ClientQuotas
  readonly clientLoad: ClientLoad
  readonly recordChecks: RecordChecks
  /** null without worker threads, in which case each log validates its own batches. */
  readonly batchSummaries: BatchSummaries | null
  readonly appendOrder: AppendOrder = new AppendOrder()
  readonly refusedBatches: RefusedBatches = new RefusedBatches(() => this.clock.monotonic())
  /** The metrics that clients report. */
  readonly telemetry: ClientTelemetry
  /** Assigned by the controller at the registration. -1 before that. */
  brokerEpoch = -1
  /** Set by the node once it has loaded the balancer. */
  balancer: { status(): BalancerStatus } | null = null
  readonly #options: BrokerOptions
  #applyErrors = 0
  readonly #fetchers: ReplicaFetchers
  readonly #alterPartitionManager: AlterPartitionManager
  readonly #consumerLag: ConsumerLag
  readonly #imageMutex = new Mutex()
  /** The last update in the mutex's queue, until it begins to be applied. */
  #queuedUpdate: MetadataUpdate | null = null

  constructor(options: BrokerOptions) {
    const { config, clock, random, logger, metrics, controller, events, metadata } = options
    const id = config.nodeId
    this.#options = options
    this.id = id
    this.clusterId = options.clusterId
    this.config = config
    this.clock = clock
    this.random = random
    this.logger = logger
    this.metrics = metrics
    this.controller = controller
    this.events = events
    this.metadata = metadata
    const peers = new BrokerPeers(options)
    this.peers = peers
    const member = { brokerId: id, brokerEpoch: () => this.brokerEpoch }
    this.replicationQuota = new ReplicationQuota({ side: 'leader', brokerId: id, clock, metadata })
    const quota = new ReplicationQuota({ side: 'follower', brokerId: id, clock, metadata })
    const isDemoted = (partition: Partition): boolean => this.slowDisks.isDemoted(partition)
    this.topicMetrics = new TopicMetrics(metrics)
    this.#fetchers = new ReplicaFetchers({ ...options, ...member, quota, isDemoted, topicMetrics: this.topicMetrics })
    this.#alterPartitionManager = new AlterPartitionManager({ ...options, ...member })
    this.replicas = new ReplicaManager({
      ...member,
      metadata,
      logs: options.logs,
      rules: createReplicationContext(config, options.lagClock ?? clock, metadata),
      fetchers: this.#fetchers,
      clock,
      logger: logger.child('replicas'),
      metrics,
      listener: this.#partitionListener(),
      runBetweenImages: (work) => this.#awaitBetweenImages(work),
    })
    // Only fully constructed components. Each later component declares its dependencies in its options.
    const deps = { id, config, clock, logger, metrics, controller, events, metadata, peers, replicas: this.replicas }
    this.slowDisks = new SlowDisks(deps)
    this.strayLogs = new StrayLogs({ ...deps, logs: options.logs })
    this.dataLosses = new DataLossMonitor({ ...deps, runBetweenImages: (work) => this.runBetweenImages(work) })
    const autoTopics = new AutoTopics(deps)
    this.autoTopics = autoTopics
    this.producerIds = new ProducerIds(
      controller,
      () => ({ brokerId: id, brokerEpoch: this.brokerEpoch }),
      () => parseProducerIdFloor(metadata.configLayers().dynamicDefault.get(PRODUCER_ID_FLOOR_CONFIG)),
    )
    this.coordinators = createCoordinators({ ...deps, random, autoTopics, producerIds: this.producerIds })
    this.stateLossGuard = new StateLossGuard({ ...deps, dataLosses: this.dataLosses, coordinators: this.coordinators })
    const { transactions } = this.coordinators
    this.addPartitionsToTxnManager = new AddPartitionsToTxnManager({ ...deps, transactions })
    this.shares = new SharePartitionManager({
      ...deps,
      autoTopics,
      controlResources: this.controlResources,
      shareCoordinator: this.coordinators.shares,
    })
    const slots = config.number('max.incremental.fetch.session.cache.slots')
    this.fetchPurgatory = new Purgatory(clock, metrics, 'Fetch')
    this.fetchSessions = new FetchSessionCache(slots, this.fetchPurgatory, random.fork('fetch-sessions'), metrics)
    this.deleteRecordsPurgatory = new Purgatory(clock, metrics, 'DeleteRecords')
    this.recordChecks = new RecordChecks(deps, options.recordRules ?? null, options.checkedTopics ?? null)
    this.batchSummaries = this.summarizer === null ? null : new BatchSummaries(clock, this.summarizer)
    this.clientQuotas = new ClientQuotas({ config, clock, image: () => metadata.newest.clientQuotas })
    this.clientLoad = new ClientLoad(deps, this.clientQuotas)
    this.openTransactions = new OpenTransactions({ ...deps, verifier: this.addPartitionsToTxnManager })
    this.telemetry = new ClientTelemetry({ clock, metrics, metadata, maxBytes: config.number('telemetry.max.bytes') })
    this.#consumerLag = new ConsumerLag(deps)
    this.#registerMetrics(metrics)
  }

  /** The finalized level of `kraft.version`. 0 if the voters are in `controller.quorum.voters`. */
  get kraftVersion(): number {
    return this.#options.kraftVersion()
  }

  get summarizer(): RecordSummarizer | null {
    return this.#options.summarizer ?? null
  }

  get controlResources(): ControlResources {
    return this.#options.controlResources ?? DEFAULT_CONTROL_RESOURCES
  }

  get staticUsers(): SecurityContext['staticUsers'] {
    return this.#options.staticUsers ?? null
  }

  /** Returns the secret of a delegation token. null if the cluster has none. */
  get tokenHmac(): ((tokenId: string) => Buffer) | null {
    return this.#options.tokenHmac ?? null
  }

  /** See `BrokerOptions.findLockedOutUser`. */
  async findLockedOutUser(request: AlterUserScramCredentialsRequest): Promise<string | null> {
    return (await this.#options.findLockedOutUser?.(request)) ?? null
  }

  /** See `BrokerOptions.checkSecurityConfigs`. */
  checkSecurityConfigs(dynamic: ReadonlyMap<string, string>): void {
    this.#options.checkSecurityConfigs?.(dynamic)
  }

  /** Called by the loader for each image, in order. Images that have to wait are applied together. */
  onMetadataUpdate(delta: MetadataDelta, image: MetadataImage): void {
    this.metadata.received(image)
    if (this.#queuedUpdate?.tryMerge(delta, image) === true) return
    const update = new MetadataUpdate(delta, image)
    this.#queuedUpdate = update
    void this.#imageMutex.runExclusive(() => this.#apply(update))
  }

  /** Runs work on the partitions while no image is being applied. Its errors are logged. */
  runBetweenImages(work: () => Promise<void>): void {
    void this.#imageMutex.runExclusive(work).catch((error: unknown) => {
      this.logger.log('error', "failed to update a replica's log", { error })
    })
  }

  #awaitBetweenImages(work: () => Promise<void>): Promise<void> {
    this.runBetweenImages(work)
    return drained(this.#imageMutex)
  }

  /** Resolves when all received images are applied. After `close`, also waits for replication to release the logs. */
  async whenIdle(): Promise<void> {
    await drained(this.#imageMutex)
    await this.replicas.whenClosed()
  }

  /**
   * Completes delayed fetches and group requests once the node has stopped accepting requests. Produce requests are
   * left to finish: an error would cause a retry, and after a restart the node knows only the last batch of each
   * producer, so it might not detect the duplicate.
   */
  completeDelayedRequests(): void {
    this.coordinators.close()
    this.recordChecks.close()
    this.fetchPurgatory.expireAll()
    this.deleteRecordsPurgatory.expireAll()
    this.shares.purgatory.expireAll()
  }

  /** Completes all delayed requests and closes the partitions, but not their logs. */
  close(): void {
    this.completeDelayedRequests()
    this.#alterPartitionManager.close()
    this.#consumerLag.close()
    this.dataLosses.close()
    this.strayLogs.close()
    this.shares.partitions.close()
    this.telemetry.close()
    this.clientLoad.close()
    this.openTransactions.close()
    this.peers.close()
    this.replicas.close()
    this.metadata.close()
  }

  /** Partitions exist only after the first image, so no event fires during construction. */
  #partitionListener(): ReplicaManagerOptions['listener'] {
    return {
      moved: (partition) => {
        this.fetchPurgatory.wake(partition)
        if (partition.log !== null) this.fetchPurgatory.wake(partition.log)
        this.deleteRecordsPurgatory.wake(partition)
        this.shares.wake(partition)
      },
      written: ({ log }) => {
        if (log !== null) this.fetchPurgatory.wake(log)
      },
      isrProposed: (partition) => this.#alterPartitionManager.add(partition),
      elected: (partition) => this.stateLossGuard.elected(partition),
      resigned: (partition) => {
        this.coordinators.resigned(partition)
        this.shares.partitions.resigned(partition)
      },
    }
  }

  async #apply(update: MetadataUpdate): Promise<void> {
    if (this.#queuedUpdate === update) this.#queuedUpdate = null
    const { image, topics, changedConfigs } = update
    const { metadata, replicas } = this
    try {
      for (const topic of metadata.invalidateTopicConfigs(changedConfigs)) {
        // A deleted topic has lost its configs, but its logs must not fall back to the defaults while they are served.
        if (metadata.newest.topics.topic(topic) !== undefined) await replicas.logs.updateConfig(topic)
      }
      if (topics !== null) await replicas.apply(topics)
      if (changedConfigs.length > 0 && !replicas.waiting.isEmpty) await replicas.applyConfigs()
      if (update.hasClusterChanged) this.#fetchers.refresh()
    } catch (error) {
      // The image is published anyway. The failed partitions return errors.
      this.#applyErrors++
      this.logger.log('error', 'failed to apply a metadata change to some partitions', { error })
    }
    const deleted = deletedTopics(update)
    for (const topic of deleted) this.topicMetrics.forget(topic)
    metadata.publish(image, deleted)
    this.dataLosses.onMetadataUpdate(update)
    this.recordChecks.onMetadataUpdate()
    this.coordinators.onMetadataUpdate(update, image)
  }

  #registerMetrics(metrics: Metrics): void {
    addExporterMetrics(this.id, { metrics, metadata: this.metadata, replicas: this.replicas })
    const group = { group: 'kafka.server', type: 'broker-metadata-metrics' }
    metrics.gauge({ ...group, name: 'metadata-apply-error-count' }, () => this.#applyErrors)
    metrics.gauge({ ...group, name: 'last-applied-record-offset' }, () => this.metadata.appliedOffset)
    metrics.source(() => conditionSamples(this))
    addTopPartitionMetrics(metrics, this.replicas, this.clock)
  }
}

function deletedTopics({ topics }: MetadataUpdate): string[] {
  if (topics === null) return []
  return [...topics.deletedTopicIds].flatMap((id) => topics.image.topicById(id)?.name ?? [])
}
