/**
 * A broker, as its handlers use it. It has three large parts:
 * - `metadata`: the cluster metadata that clients see, and configs.
 * - `replicas`: the partitions of this broker and their logs.
 * - `coordinators`: groups, and everything else that has its state in an internal topic.
 *
 * The broker gets all changes of the cluster as metadata images. It applies them in order, one at a time.
 */
import type { Clock, Logger, Meter, Metrics, Network, Random } from '@ottla/base'
import type { ActiveController } from '@ottla/controller'
import {
  type GroupConfig,
  GroupCoordinator,
  ShareCoordinator,
  type TransactionConfig,
  TransactionCoordinator,
} from '@ottla/coordinator'
import type { Durability, LogManager, PartitionLog } from '@ottla/log'
import type { BrokerConfig, MetadataDelta, MetadataImage, MetadataPublisher } from '@ottla/metadata'
import type { Authenticate } from '@ottla/net'
import type { RecordSummarizer } from '@ottla/protocol'
import { AutoTopics } from './cluster/auto-topics.ts'
import { BrokerPeers } from './cluster/broker-peers.ts'
import { MetadataView } from './cluster/metadata-view.ts'
import { Coordinators } from './coordinators/coordinators.ts'
import { GROUP_TOPIC, SHARE_STATE_TOPIC, TRANSACTION_TOPIC } from './coordinators/internal-topics.ts'
import { memberTimes } from './coordinators/member-times.ts'
import { streamsGroupConfig } from './coordinators/streams-group-config.ts'
import { FetchSessionCache } from './fetch/session.ts'
import { Waiters } from './fetch/waiters.ts'
import { BatchSummaries } from './produce/batch-summaries.ts'
import { ClientQuotas } from './quotas/client-quotas.ts'
import { ReplicationQuota } from './quotas/replication-quota.ts'
import { RecordChecks } from './record-rules/record-checks.ts'
import type { RecordRulesSource } from './record-rules/rules.ts'
import type { ReplicationRules } from './replication/in-sync-replicas.ts'
import { IsrChanges } from './replication/isr-changes.ts'
import type { Partition } from './replication/partition.ts'
import { ReplicaFetchers } from './replication/replica-fetchers.ts'
import { ReplicaManager } from './replication/replica-manager.ts'
import { SharePartitionManager } from './share/share-partition-manager.ts'
import { BrokerShareStateStore } from './share/share-state-store.ts'
import { ClientTelemetry } from './telemetry/client-telemetry.ts'
import { ConsumerLag } from './telemetry/consumer-lag.ts'
import type { BrokerEvents } from './telemetry/events.ts'
import { TopicMetrics } from './telemetry/topic-metrics.ts'
import { TransactionGate } from './transactions/gate.ts'
import { MarkerSender } from './transactions/markers.ts'
import { ProducerIds } from './transactions/producer-ids.ts'

export interface BrokerOptions {
  readonly config: BrokerConfig
  readonly clusterId: string
  readonly durability: Durability
  readonly clock: Clock
  /** The network to other brokers. */
  readonly network: Network
  /** Logs in on connections to other brokers. */
  readonly authenticate?: Authenticate | undefined
  readonly random: Random
  readonly logger: Logger
  readonly metrics: Metrics
  readonly controller: ActiveController
  readonly events: BrokerEvents
  /** See `MetadataViewOptions`. */
  readonly committedMetadataOffset: () => number | Promise<number>
  /** The finalized level of `kraft.version`. Raft stores it in its own records, so it is not in the image. */
  readonly kraftVersion: () => number
  /** Returns the secret of a delegation token. Missing or null if the cluster has no delegation tokens. */
  readonly tokenHmac?: ((tokenId: string) => Buffer) | null
  /** Missing: topics accept all records. */
  readonly recordRules?: RecordRulesSource | undefined
  /** Reads the records of compressed batches in other threads. Missing or null if this broker reads all batches itself. */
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
  readonly coordinators: Coordinators
  readonly fetchSessions: FetchSessionCache
  /** For what followers copy from this broker. */
  readonly replicationQuota: ReplicationQuota
  /** Consumers wait for a partition: its high watermark. Followers wait for its log: records that are written. */
  readonly fetchWaiters: Waiters<Partition | PartitionLog>
  /** DeleteRecords waits until the followers have deleted the records, too. */
  readonly deleteWaiters: Waiters<Partition>
  /** Share groups that read partitions of this broker. */
  readonly shares: SharePartitionManager
  readonly producerIds: ProducerIds
  readonly autoTopics: AutoTopics
  readonly peers: BrokerPeers
  readonly transactionGate: TransactionGate
  readonly topicMetrics: TopicMetrics
  readonly clientQuotas: ClientQuotas
  readonly recordChecks: RecordChecks
  /** null if this broker has no other threads. Then the logs read all batches. */
  readonly batchSummaries: BatchSummaries | null
  /** The metrics that clients report. */
  readonly telemetry: ClientTelemetry
  /** Assigned by the controller at the registration. -1 before that. */
  brokerEpoch = -1
  readonly #options: BrokerOptions
  readonly #applyErrors: Meter
  #replicas: ReplicaManager | null = null
  readonly #fetchers: ReplicaFetchers
  readonly #isrChanges: IsrChanges
  #consumerLag: ConsumerLag | null = null
  #applying: Promise<void> = Promise.resolve()

  constructor(options: BrokerOptions) {
    const { config, clock, random, logger, metrics, controller } = options
    this.#options = options
    this.id = config.nodeId
    this.clusterId = options.clusterId
    this.config = config
    this.clock = clock
    this.random = random
    this.logger = logger
    this.metrics = metrics
    this.controller = controller
    this.events = options.events
    this.metadata = new MetadataView(options)
    this.peers = new BrokerPeers({ ...options, metadata: this.metadata })
    this.transactionGate = new TransactionGate(this)
    this.coordinators = new Coordinators(
      this.#groupCoordinator(),
      this.#transactionCoordinator(),
      this.#shareCoordinator(),
      logger,
    )
    this.fetchSessions = new FetchSessionCache(
      config.number('max.incremental.fetch.session.cache.slots'),
      random.fork('fetch-sessions'),
      metrics,
    )
    this.fetchWaiters = new Waiters(clock, metrics, 'Fetch')
    this.deleteWaiters = new Waiters(clock, metrics, 'DeleteRecords')
    this.shares = new SharePartitionManager(this)
    this.producerIds = new ProducerIds(controller, () => ({ brokerId: this.id, brokerEpoch: this.brokerEpoch }))
    this.autoTopics = new AutoTopics(this)
    this.topicMetrics = new TopicMetrics(metrics)
    this.recordChecks = new RecordChecks(this, options.recordRules ?? null)
    this.batchSummaries = this.summarizer === null ? null : new BatchSummaries(clock, this.summarizer)
    this.clientQuotas = new ClientQuotas({ config, clock, image: () => this.metadata.newest.clientQuotas })
    const maxBytes = config.number('telemetry.max.bytes')
    this.telemetry = new ClientTelemetry({ clock, metrics, metadata: this.metadata, maxBytes })
    const member = { brokerId: this.id, brokerEpoch: () => this.brokerEpoch }
    const copying = { brokerId: this.id, clock, metadata: this.metadata }
    this.replicationQuota = new ReplicationQuota({ side: 'leader', ...copying })
    const quota = new ReplicationQuota({ side: 'follower', ...copying })
    this.#fetchers = new ReplicaFetchers({ ...options, ...member, metadata: this.metadata, quota })
    this.#isrChanges = new IsrChanges({ ...options, ...member })
    const group = { group: 'kafka.server', type: 'broker-metadata-metrics' }
    this.#applyErrors = metrics.meter({ ...group, name: 'metadata-apply-error-count' })
    metrics.gauge({ ...group, name: 'last-applied-record-offset' }, () => this.metadata.appliedOffset)
  }

  /** The finalized level of `kraft.version`. 0 if the voters are in `controller.quorum.voters`. */
  get kraftVersion(): number {
    return this.#options.kraftVersion()
  }

  get summarizer(): RecordSummarizer | null {
    return this.#options.summarizer ?? null
  }

  /** Returns the secret of a delegation token. null if the cluster has none. */
  get tokenHmac(): ((tokenId: string) => Buffer) | null {
    return this.#options.tokenHmac ?? null
  }

  /** Available after `attachLogs`. */
  get replicas(): ReplicaManager {
    return this.#replicas!
  }

  /** Gives the broker its open logs. From now on it applies images. */
  attachLogs(logs: LogManager): void {
    this.#replicas = new ReplicaManager({
      brokerId: this.id,
      metadata: this.metadata,
      logs,
      rules: this.#replicationRules(),
      fetchers: this.#fetchers,
      clock: this.clock,
      logger: this.logger.child('replicas'),
      metrics: this.metrics,
      listener: {
        moved: (partition) => {
          this.fetchWaiters.wake(partition)
          this.deleteWaiters.wake(partition)
          this.shares.waiters.wake(partition)
        },
        written: ({ log }) => {
          if (log !== null) this.fetchWaiters.wake(log)
        },
        isrProposed: (partition) => this.#isrChanges.add(partition),
        elected: (partition) => this.coordinators.elected(partition),
        resigned: (partition) => {
          this.coordinators.resigned(partition)
          this.shares.partitions.resigned(partition)
        },
      },
    })
    this.#consumerLag = new ConsumerLag(this)
  }

  /** Called by the loader for each image, in order. The image is applied after the previous one. */
  onMetadataUpdate(delta: MetadataDelta, image: MetadataImage): void {
    this.metadata.received(image)
    this.#applying = this.#applying.then(() => this.#apply(delta, image))
  }

  /** Resolves when all images so far are applied. After `close`, also waits until replication does not use the logs any more. */
  async whenIdle(): Promise<void> {
    await this.#applying
    await this.#replicas?.whenClosed()
  }

  /**
   * Call this when the node stops and accepts no more requests. Waiting fetches and group members get an answer now. Producers do
   * not, because their records will be acknowledged in a moment. If they got an error, they would send the records again. After
   * its next start the node remembers only the last batch of each producer, so it might not recognize them.
   */
  answerWaiting(): void {
    this.coordinators.close()
    this.recordChecks.close()
    this.fetchWaiters.expireAll()
    this.deleteWaiters.expireAll()
    this.shares.waiters.expireAll()
  }

  /** Answers all waiting requests and closes the partitions. The owner of the logs closes the logs. */
  close(): void {
    this.answerWaiting()
    this.#isrChanges.close()
    this.#consumerLag?.close()
    this.shares.partitions.close()
    this.telemetry.close()
    this.peers.close()
    this.#replicas?.close()
    this.metadata.close()
  }

  async #apply(delta: MetadataDelta, image: MetadataImage): Promise<void> {
    const { metadata, replicas } = this
    try {
      if (delta.configs !== null) {
        for (const topic of metadata.forgetTopicConfigs()) replicas.logs.updateConfig(topic)
      }
      if (delta.topics !== null) await replicas.apply(delta.topics)
      if (delta.cluster !== null) this.#fetchers.refresh()
    } catch (error) {
      // Clients see the image anyway. The failed partitions answer with errors.
      this.#applyErrors.mark(1)
      this.logger.log('error', 'a metadata change could not be applied to all partitions', { error })
    }
    const deleted = deletedTopics(delta)
    for (const topic of deleted) this.topicMetrics.forget(topic)
    metadata.show(image, deleted)
    this.recordChecks.onMetadataUpdate()
    this.coordinators.onMetadataUpdate(delta, image)
  }

  #replicationRules(): ReplicationRules {
    const { clock, metadata } = this
    return {
      now: () => clock.monotonic(),
      lagTimeMaxMs: this.config.number('replica.lag.time.max.ms'),
      isEligible: (id, epoch) => {
        const known = metadata.newest.cluster.broker(id)
        if (known === undefined || known.fenced || known.inControlledShutdown) return false
        return epoch === -1 || epoch === known.epoch
      },
    }
  }

  #groupCoordinator(): GroupCoordinator {
    const { config, clock, random, logger, metrics, events } = this.#options
    const topics = () => this.metadata.image.topics
    return new GroupCoordinator({
      config: groupConfigOf(config, () => this.metadata),
      clock,
      random: random.fork('groups'),
      logger: logger.child('groups'),
      metrics,
      onGroupStable: (groupId, generation, members) => events.groupStable?.(groupId, generation, members),
      topics: {
        nameOf: (id) => topics().topicById(id)?.name ?? null,
        idOf: (name) => topics().topic(name)?.id ?? null,
        partitionCountOf: (name) => topics().topic(name)?.partitions.size ?? null,
        names: () => topics().names(),
      },
      partitionCount: () => topics().topic(GROUP_TOPIC)?.partitions.size ?? 0,
      shareState: new BrokerShareStateStore(this),
    })
  }

  #transactionCoordinator(): TransactionCoordinator {
    const { config, clock, logger } = this.#options
    return new TransactionCoordinator({
      config: transactionConfigOf(config),
      clock,
      logger: logger.child('transactions'),
      partitionCount: () => this.metadata.image.topics.topic(TRANSACTION_TOPIC)?.partitions.size ?? 0,
      transactionVersion: () => this.metadata.newest.features.finalized.get('transaction.version') ?? 0,
      newProducerId: () => this.producerIds.next(),
      writeMarkers: new MarkerSender(this).write,
    })
  }

  #shareCoordinator(): ShareCoordinator {
    const { config, clock, logger } = this.#options
    return new ShareCoordinator({
      config: {
        updatesPerSnapshot: config.number('share.coordinator.snapshot.update.records.per.snapshot'),
        coldSnapshotIntervalMs: config.number('share.coordinator.cold.partition.snapshot.interval.ms'),
        pruneIntervalMs: config.number('share.coordinator.state.topic.prune.interval.ms'),
      },
      clock,
      logger: logger.child('shares'),
      partitionCount: () => this.metadata.image.topics.topic(SHARE_STATE_TOPIC)?.partitions.size ?? 0,
      partitionExists: (topicId, partition) =>
        this.metadata.image.topics.topicById(topicId)?.partitions.has(partition) ?? false,
      prune: (index, offset) => this.#pruneShareState(index, offset),
    })
  }

  #pruneShareState(index: number, offset: number): void {
    const partition = this.replicas.findByName(SHARE_STATE_TOPIC, index)
    if (typeof partition === 'number') return
    partition.deleteRecordsTo(offset).catch((error: unknown) => {
      this.logger.log('warn', 'old records of share groups could not be deleted; trying again later', { index, error })
    })
  }
}

function transactionConfigOf(config: BrokerConfig): TransactionConfig {
  return {
    maxTimeoutMs: config.number('transaction.max.timeout.ms'),
    idExpirationMs: config.number('transactional.id.expiration.ms'),
    abortIntervalMs: config.number('transaction.abort.timed.out.transaction.cleanup.interval.ms'),
    expiryIntervalMs: config.number('transaction.remove.expired.transaction.cleanup.interval.ms'),
  }
}

function deletedTopics({ topics }: MetadataDelta): string[] {
  if (topics === null) return []
  return [...topics.deletedTopicIds].flatMap((id) => topics.image.topicById(id)?.name ?? [])
}

function groupConfigOf(config: BrokerConfig, metadata: () => MetadataView): GroupConfig {
  return {
    minSessionTimeoutMs: config.number('group.min.session.timeout.ms'),
    maxSessionTimeoutMs: config.number('group.max.session.timeout.ms'),
    initialRebalanceDelayMs: config.number('group.initial.rebalance.delay.ms'),
    maxSize: config.number('group.max.size'),
    consumer: {
      settings: memberTimes('consumer', metadata),
      maxSize: config.number('group.consumer.max.size'),
      migrationPolicy: config.text('group.consumer.migration.policy')!.toLowerCase(),
      assignors: config.list('group.consumer.assignors'),
    },
    share: { maxSize: config.number('group.share.max.size'), settings: memberTimes('share', metadata) },
    streams: streamsGroupConfig(config, metadata),
    offsetMetadataMaxBytes: config.number('offset.metadata.max.bytes'),
    offsetsRetentionMs: config.number('offsets.retention.minutes') * 60_000,
    offsetsRetentionCheckIntervalMs: config.number('offsets.retention.check.interval.ms'),
  }
}
