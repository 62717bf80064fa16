/**
 * A broker and its controller for tests of handlers, with disks in memory and virtual time. Requests and responses are
 * encoded and decoded in the tested version, so that fields which do not exist in this version are lost.
 */
import { type Logger, MetricRegistry, silentLogger } from '@ottla/base'
import {
  type ActiveController,
  bootstrapRecords,
  Controller,
  type ControllerOptions,
  ControllerShard,
  controllerOptionsOf,
  LocalController,
} from '@ottla/controller'
import {
  type Authorizer,
  allowEverything,
  type ConnectionContext,
  type Handler,
  type NotServed,
  offeredApis,
} from '@ottla/dispatch'
import { MemoryDisk, SimClock, SimNetwork, SimRandom } from '@ottla/io-sim'
import { LogDir, LogManager, writeMetaProperties } from '@ottla/log'
import { BrokerConfig, MetadataLoader } from '@ottla/metadata'
import {
  BrokerHeartbeatRequestType,
  BrokerRegistrationRequestType,
  createBrokerHeartbeatRequest,
  createBrokerRegistrationRequest,
  createBrokerRegistrationRequestListener,
  decodeMessage,
  encodeMessage,
  type MetadataRecord,
  supportedFeatures,
} from '@ottla/protocol'
import type { Decision } from '@ottla/state-machine'
import { Broker } from './broker.ts'
import { MetadataView } from './cluster/metadata-view.ts'
import { nodeInfoOf } from './cluster/node-info.ts'
import type { AnyHandler, BrokerServices, Call } from './handler.ts'
import { brokerHandlers } from './handlers/index.ts'

export const CLUSTER_ID = 'MkU3OEVBNTcwNTJENDM2Qg'
export const BROKER_ID = 1
const DIRECTORY = 'ZuH1bTDpQdGRAxe4S5-sdw'

const PROPERTIES: Readonly<Record<string, string>> = {
  'process.roles': 'broker,controller',
  'node.id': String(BROKER_ID),
  'controller.quorum.voters': '1@localhost:9093',
  'controller.listener.names': 'CONTROLLER',
  listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
  'log.dirs': '/logs',
  'offsets.topic.replication.factor': '1',
}

/** The client's connection. `EXTERNAL` is a listener that only some brokers have. */
export const CONNECTION: ConnectionContext = {
  listenerName: 'PLAINTEXT',
  listenerKind: 'broker',
  principal: 'User:ANONYMOUS',
  sasl: null,
  clientHost: '10.0.0.9',
  clientPort: 50_000,
  localHost: 'host.docker.internal',
  localPort: 19092,
  clientSoftwareName: '',
  clientSoftwareVersion: '',
  client: null,
  onClosed: null,
}

export class TestNode {
  readonly clock: SimClock = new SimClock({ barrier: () => new Promise((resolve) => setImmediate(resolve)) })
  readonly random: SimRandom = new SimRandom(1)
  readonly disk: MemoryDisk = new MemoryDisk(this.clock)
  readonly log: MetadataRecord[] = []
  readonly metrics: MetricRegistry = new MetricRegistry()
  readonly shard: ControllerShard
  readonly controller: ActiveController
  readonly #activeController: Controller
  /** `start` sets it before it returns the node. */
  broker!: Broker
  /** The events that the broker reported. */
  readonly events: string[] = []
  /** The permissions of the client for the next requests. */
  authorizer: Authorizer = allowEverything
  /** Requests for features that Ottla does not have yet. */
  readonly notServed: NotServed[] = []
  /** The fields of the warnings that the broker logged. */
  readonly warnings: Readonly<Record<string, unknown>>[] = []
  /** The fields of the errors that the broker logged. */
  readonly errors: Readonly<Record<string, unknown>>[] = []
  readonly #loader = new MetadataLoader(silentLogger)
  /** If true, brokers get new images only when `publish` is called. */
  isStale = false
  #published = 0

  private constructor(config: BrokerConfig) {
    const options: ControllerOptions = controllerOptionsOf(config, {
      clusterId: CLUSTER_ID,
      bootstrapRecords: bootstrapRecords('4.3-IV0')!,
    })
    const timers = { schedule: () => {}, cancel: () => {} }
    this.shard = new ControllerShard(options, { timers, nextOffset: () => this.log.length }, this.random)
    this.shard.loaded()
    this.#activeController = new Controller(this.shard, { write: async (operation) => this.#run(operation) })
    this.controller = new LocalController({
      nodeId: BROKER_ID,
      clusterId: CLUSTER_ID,
      configs: this.shard.configs.resolver,
      authorizer: {
        authorize: (...question) => this.authorizer.authorize(...question),
        authorizeAny: (...question) => this.authorizer.authorizeAny(...question),
      },
      activeController: () => this.#activeController,
      quorum: {
        leader: { leaderId: BROKER_ID, epoch: 1 },
        describe: () => ({
          leaderId: BROKER_ID,
          epoch: 1,
          highWatermark: this.log.length,
          voters: [],
          observers: [],
          kraftVersion: 1,
        }),
        handle: () => Promise.reject(new Error('this quorum answers no requests')),
        upgradeKRaftVersion: () => Promise.resolve(null),
      },
      image: () => this.#loader.image,
      onNodeContact: () => {},
    })
  }

  /** A node whose broker is registered and unfenced. */
  static async start(properties: Readonly<Record<string, string>> = {}): Promise<TestNode> {
    const config = new BrokerConfig(new Map(Object.entries({ ...PROPERTIES, ...properties })))
    const node = new TestNode(config)
    await node.clock.drive(node.#start(config))
    return node
  }

  async #start(config: BrokerConfig): Promise<void> {
    const { clock, random, disk } = this
    const world = { clock, random, disk, logger: silentLogger, metrics: new MetricRegistry() }
    await world.disk.makeDir('/logs')
    const meta = { version: 1 as const, clusterId: CLUSTER_ID, nodeId: BROKER_ID, directoryId: DIRECTORY }
    await writeMetaProperties(world.disk, '/logs', meta)
    const dir = await LogDir.open({ path: '/logs', world })
    const committedMetadataOffset = (): number => this.log.length
    const metadata = new MetadataView({ config, durability: 'fsync', clock, committedMetadataOffset })
    const logs = await LogManager.open({ dirs: [dir], configFor: (topic) => metadata.topicConfig(topic).log, world })
    const broker = new Broker({
      config,
      clusterId: CLUSTER_ID,
      clock: this.clock,
      network: new SimNetwork({ clock: this.clock }).host('broker-1'),
      random: this.random,
      logger: this.#logger(),
      metrics: this.metrics,
      controller: this.controller,
      events: {
        topicCreated: ({ name, partitions, automatic }) =>
          void this.events.push(`created ${name} ${partitions}${automatic ? ' automatically' : ''}`),
        topicDeleted: (name) => void this.events.push(`deleted ${name}`),
      },
      metadata,
      logs,
      kraftVersion: () => 1,
    })
    this.broker = broker
    this.#loader.addPublisher(broker)
    await this.#activeController.activate()
    broker.brokerEpoch = await this.join(BROKER_ID)
    await broker.metadata.caughtUp()
  }

  /** Registers a broker and unfences it, unless `options` say otherwise. */
  async join(
    id: number,
    options: { readonly listeners?: readonly string[]; readonly rack?: string; readonly fenced?: boolean } = {},
  ): Promise<number> {
    const { listeners = ['PLAINTEXT'], rack = null, fenced = false } = options
    const { brokerEpoch, errorCode } = await this.controller.send(
      BrokerRegistrationRequestType,
      createBrokerRegistrationRequest({
        brokerId: id,
        clusterId: CLUSTER_ID,
        incarnationId: `xL15UVuURUa7vH7MgUJw${id}A`,
        listeners: listeners.map((name, at) =>
          createBrokerRegistrationRequestListener({
            name,
            host: `broker-${id}.${name.toLowerCase()}`,
            port: 9092 + at,
          }),
        ),
        features: supportedFeatures
          .filter(({ listener }) => listener === 'broker')
          .map(({ name, min, max }) => ({
            name,
            minSupportedVersion: min,
            maxSupportedVersion: max,
            unknownTags: null,
          })),
        rack,
        logDirs: [id === BROKER_ID ? DIRECTORY : `ZuH1bTDpQdGRAxe4S5-${id}dw`],
      }),
    )
    if (errorCode !== 0) throw new Error(`broker ${id} cannot register: ${errorCode}`)
    if (!fenced) await this.heartbeat(id, brokerEpoch)
    return brokerEpoch
  }

  async heartbeat(id: number, brokerEpoch: number, wantFence = false): Promise<void> {
    const currentMetadataOffset = this.log.length - 1
    await this.controller.send(
      BrokerHeartbeatRequestType,
      createBrokerHeartbeatRequest({
        brokerId: id,
        brokerEpoch,
        currentMetadataOffset,
        wantFence,
        cordonedLogDirs: [],
      }),
    )
  }

  /** Adds metadata records, as if a controller had written them. */
  async replay(...records: readonly MetadataRecord[]): Promise<void> {
    this.#run(() => ({ records, reply: undefined }))
    await this.clock.drive(this.broker.metadata.caughtUp())
  }

  /** Sends an encoded request to its handler and returns the decoded response. */
  async ask<Q, S extends object>(
    any: AnyHandler,
    request: Q,
    apiVersion: number,
    connection: Partial<ConnectionContext> = {},
    clientId = 'test',
  ): Promise<S> {
    const handler = any as unknown as Handler<Q, S, BrokerServices>
    const decoded = decodeMessage(handler.request, encodeMessage(handler.request, request, apiVersion), apiVersion)
    const call = this.call(apiVersion, connection, clientId)
    const response = await this.clock.drive(Promise.resolve(handler.handle(decoded, call)))
    if (response === null) throw new Error('no response')
    return decodeMessage(handler.response, encodeMessage(handler.response, response, apiVersion), apiVersion)
  }

  /**
   * The call object for tests that call a handler directly. A complete connection is used itself, so handlers can set
   * its `onClosed`.
   */
  call(apiVersion: number, connection: Partial<ConnectionContext> = {}, clientId = 'test'): Call {
    const context = isComplete(connection) ? connection : { ...CONNECTION, ...connection }
    return {
      broker: this.broker,
      node: nodeInfoOf(this.broker),
      clock: this.clock,
      connection: context,
      principal: context.principal,
      clientHost: context.clientHost,
      authorize: (operation, kind, names) => this.authorizer.authorize(context, operation, kind, names),
      authorizeAny: (operation, kind) => this.authorizer.authorizeAny(context, operation, kind),
      isControlTopic: (name) => this.authorizer.isControlTopic?.(name) === true,
      notServed: (what) => void this.notServed.push(what),
      apis: offeredApis(brokerHandlers, 'broker'),
      apiVersion,
      clientId,
      // Produce uses the frame for its memory and to allow the next request. Tests have no frame.
      frame: { allowNext: () => {}, buffer: null } as never,
      onSent: () => {},
      createdTopic: () => {},
      transferred: () => {},
      refuse: (detail) => {
        throw new Error(`refused: ${detail}`)
      },
    }
  }

  /** Waits until background work is done. */
  async settle(): Promise<void> {
    await this.clock.settle()
  }

  #logger(): Logger {
    return {
      enabled: () => true,
      log: (level, message, fields) => {
        if (level === 'warn') this.warnings.push({ message, ...fields })
        if (level === 'error') this.errors.push({ message, ...fields })
      },
      child: () => this.#logger(),
    }
  }

  #run<T>(operation: (now: number) => Decision<MetadataRecord, T>): T {
    const { records, reply, onCommitted } = operation(this.clock.now())
    const baseOffset = this.log.length
    records.forEach((record, at) => {
      this.shard.timeline.advance(baseOffset + at)
      this.shard.replay(baseOffset + at, record)
    })
    this.log.push(...records)
    this.shard.timeline.commitTo(this.log.length)
    onCommitted?.()
    if (!this.isStale) this.publish()
    return reply
  }

  /** Sends all committed metadata to the broker. */
  publish(): void {
    const records = this.log.slice(this.#published)
    if (records.length === 0) return
    this.#loader.loadBatches([
      {
        baseOffset: this.#published,
        lastOffset: this.log.length - 1,
        epoch: 1,
        appendTimestamp: 0,
        sizeInBytes: 0,
        records,
      },
    ])
    this.#published = this.log.length
  }
}

function isComplete(connection: Partial<ConnectionContext>): connection is ConnectionContext {
  return Object.keys(CONNECTION).every((name) => name in connection)
}
