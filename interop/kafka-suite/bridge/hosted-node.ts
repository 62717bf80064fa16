import { readFile } from 'node:fs/promises'
import { dirname } from 'node:path'
import { type MetricId, MetricRegistry, type MetricSample } from '@ottla/base'
import type { Broker } from '@ottla/broker'
import { BrokerConfig, ConfigResourceType, limitOfClient, MetadataImage, type QuotaKey } from '@ottla/metadata'
import { encodeMetadataRecord, metadataRecord } from '@ottla/protocol'
import { writeBootstrapCheckpoint } from '@ottla/raft'
import { schemaRules } from '@ottla/registry/enforcement'
import {
  type Intercept,
  KafkaNode,
  lineLogger,
  NodeClock,
  NodeDisk,
  NodeNetwork,
  NodeRandom,
  nodeSecurity,
  SummaryThreads,
  withJaasFile,
} from '@ottla/server'
import { adaptProperties } from './properties.ts'

interface StartOptions {
  readonly properties: Record<string, string>
  /** What the test's principal builder returns, by listener. */
  readonly principals: Record<string, string>
  /** Empty if the test has none. */
  readonly jaasFile: string
  /** If not empty, these feature levels replace those that the directory was formatted with. */
  readonly features: Record<string, number>
}

/** The results of the getters of one of Kafka's classes, by their names. */
type Getters = Record<string, unknown>

const clock = new NodeClock()
const summarizer = new SummaryThreads(lineLogger(clock, 'warn', console.error))

/** A node with real sockets, files and time, across its restarts. The Java side calls the public methods by name. */
export class HostedNode {
  readonly #log: (line: string) => void
  #abort = new AbortController()
  #starting: Promise<KafkaNode> | undefined
  /** Kept after a shutdown, because tests inspect stopped brokers. */
  #node: KafkaNode | undefined
  #metrics = new MetricRegistry()
  #quorum = { leaderId: -1, epoch: 0, kraftVersion: 0 }

  constructor(log: (line: string) => void) {
    this.#log = log
  }

  async start(options: StartOptions): Promise<void> {
    this.#abort = new AbortController()
    this.#metrics = new MetricRegistry()
    this.#starting = this.#open(options)
    this.#node = await this.#starting
  }

  async stop(): Promise<void> {
    this.#abort.abort(new Error('stopped during startup'))
    // `start` reports a failed startup.
    const node = await this.#starting?.catch(() => undefined)
    await node?.stop()
  }

  async #open({ properties, principals, jaasFile, features }: StartOptions): Promise<KafkaNode> {
    const environment = jaasFile === '' ? {} : { KAFKA_OPTS: `-Djava.security.auth.login.config=${jaasFile}` }
    const fileConfig = new BrokerConfig(adaptProperties(properties, Object.values(principals)), process.cwd())
    const config = await withJaasFile(fileConfig, environment, (path) => readFile(path, 'utf8'))
    const logger = lineLogger(clock, 'info', (line) => this.#log(`node ${config.nodeId} ${line}`))
    const disk = new NodeDisk()
    const bootstrap = Object.entries(features).map(([name, featureLevel]) =>
      metadataRecord('FeatureLevelRecord', 0, { name, featureLevel, unknownTags: null }),
    )
    if (bootstrap.length > 0) await writeBootstrapCheckpoint(disk, clock, config.metadataLogDir, bootstrap)
    const security = nodeSecurity(config, clock, logger)
    return await KafkaNode.start({
      config,
      world: { clock, logger, summarizer, disk, security, random: new NodeRandom(), network: new NodeNetwork({}) },
      metrics: this.#metrics,
      recordRules: schemaRules,
      hostname: 'localhost',
      signal: this.#abort.signal,
      intercept: assignPrincipals(principals),
      quorumWatcher: {
        performing: () => {},
        stepped: (_work, { leaderId, epoch, kraftVersion }) => {
          this.#quorum = { leaderId, epoch, kraftVersion }
        },
      },
      onFatal: () => void this.stop(),
    })
  }

  get runningBroker(): Broker | null {
    return this.#node?.config.isBroker && !this.#abort.signal.aborted ? this.#node.broker : null
  }

  get #broker(): Broker {
    if (this.#node === undefined) throw new Error('the node has not started')
    return this.#node.broker
  }

  /** The image that clients see. A broker publishes it only after it has updated its replicas. */
  get #image(): MetadataImage {
    if (this.#node === undefined) return MetadataImage.EMPTY
    return this.#node.config.isBroker ? this.#broker.metadata.image : this.#node.metadataImage
  }

  /** The effective configs of a topic. */
  topicConfigs(topic: string): Record<string, string | null> {
    const values = this.#broker.metadata.configs.topicValues(this.#image.configs.of(ConfigResourceType.TOPIC, topic))
    return Object.fromEntries([...values].filter(([, value]) => value !== null))
  }

  /** null if no quota applies. */
  clientQuota(key: QuotaKey, user: string, clientId: string): number | null {
    return limitOfClient(this.#image.clientQuotas.entities, key, user, clientId)?.limit ?? null
  }

  metric(id: MetricId): number {
    return this.#metrics.sample(id)!.value
  }

  /** The metrics that Kafka's selectors report, for each listener. */
  socketMetrics(): MetricSample[] {
    return [...this.#metrics.samples()].filter(({ id }) => id.type === 'socket-server-metrics')
  }

  brokerEpoch(): number {
    return this.#broker.brokerEpoch
  }

  isActiveController(): boolean {
    return this.#node?.isActiveController === true && !this.#abort.signal.aborted
  }

  quorum(): Getters {
    return this.#quorum
  }

  metadataOffset(): number {
    return this.#image.provenance.lastContainedOffset
  }

  committedMetadataOffset(): number {
    return this.#node?.metadataImage.provenance.lastContainedOffset ?? -1
  }

  /** The image as a snapshot of Base64 records, or null if it is still at `knownOffset`. */
  metadataIfChanged(knownOffset: number): { offset: number; records: string[] } | null {
    const offset = this.metadataOffset()
    if (offset === knownOffset) return null
    return {
      offset,
      records: Array.from(this.#image.toRecords(), (record) => encodeMetadataRecord(record).toString('base64')),
    }
  }

  onlineLogDirs(): string[] {
    return this.#broker.replicas.logs.dirs.filter((dir) => dir.online).map((dir) => dir.path)
  }

  /** Kafka's `Partition`. */
  partition(topic: string, index: number): Getters | null {
    const replicas = [...(this.runningBroker?.replicas.all() ?? [])]
    const partition = replicas.find((replica) => replica.topic === topic && replica.index === index)
    if (partition?.log == null) return null
    return {
      isLeader: partition.isLeader,
      getLeaderEpoch: partition.leaderEpoch,
      leaderIdIfLocal: partition.isLeader ? this.#broker.id : null,
      leaderReplicaIdOpt: partition.registration.leader,
      inSyncReplicaIds: partition.registration.isr,
    }
  }

  /** Kafka's `UnifiedLog`. */
  log(topic: string, index: number): Getters | null {
    const log = this.#node?.broker.replicas.logs.get(topic, index)
    if (log == null) return null
    return {
      dir: log.dir,
      parentDir: dirname(log.dir),
      logStartOffset: log.logStartOffset,
      localLogStartOffset: log.localStartOffset,
      logEndOffset: log.endOffset,
      highWatermark: log.highWatermark,
      lastStableOffset: log.lastStableOffset,
      size: log.sizeInBytes,
      numberOfSegments: log.segmentCount,
    }
  }

  /** The `UnifiedLog` at the destination of a move between log directories. */
  futureLog(topic: string, index: number): Getters | null {
    const move = [...this.#broker.replicas.logs.moving()].find((log) => log.topic === topic && log.partition === index)
    return move === undefined ? null : { parentDir: move.dir.path, size: move.copiedBytes }
  }

  cleanedOffset(topic: string, index: number): number {
    return this.#broker.replicas.logs.get(topic, index)?.cleanedOffset ?? -1
  }

  async flushLog(topic: string, index: number): Promise<void> {
    await this.#broker.replicas.logs.get(topic, index)!.flush()
  }

  rollLog(topic: string, index: number): void {
    this.#broker.replicas.logs.get(topic, index)!.roll()
  }
}

function assignPrincipals(principals: StartOptions['principals']): Intercept {
  return (handler) => {
    const open = handler.open.bind(handler)
    handler.open = (connection) => {
      const context = open(connection)
      context.principal = principals[context.listenerName] ?? context.principal
      return context
    }
    return handler
  }
}
