/**
 * A cluster for tests. It has several brokers with their own disks, and one controller that never fails. Network and
 * time are simulated. Clients send their requests through the network.
 */
import { BufferPool, MetricRegistry, NetworkError, silentLogger, sleep } from '@ottla/base'
import {
  type ActiveController,
  bootstrapRecords,
  Controller,
  ControllerShard,
  controllerOptionsOf,
  LocalController,
} from '@ottla/controller'
import { allowEverything, type ConnectionContext, Dispatcher } from '@ottla/dispatch'
import { ProcessClock, SimClock, SimDisk, type SimHost, SimNetwork, SimRandom } from '@ottla/io-sim'
import { LogDir, LogManager, type PartitionLog, writeMetaProperties } from '@ottla/log'
import { BrokerConfig, MetadataLoader, type PartitionRegistration } from '@ottla/metadata'
import { Channel, DEFAULT_CONNECTION_LIMITS, ReadBuffer, ServerListener } from '@ottla/net'
import {
  CreateTopicsRequestType,
  createCreateTopicsRequest,
  createCreateTopicsRequestCreatableReplicaAssignment,
  createCreateTopicsRequestCreatableTopic,
  createCreateTopicsRequestCreatableTopicConfig,
  createProduceRequest,
  createProduceRequestPartitionProduceData,
  createProduceRequestTopicProduceData,
  ErrorCode,
  type MetadataRecord,
  ProduceRequestType,
  type RequestType,
} from '@ottla/protocol'
import type { Decision } from '@ottla/state-machine'
import { Broker } from './broker.ts'
import { BrokerLifecycle } from './cluster/broker-lifecycle.ts'
import { MetadataView } from './cluster/metadata-view.ts'
import { nodeInfoOf } from './cluster/node-info.ts'
import { brokerHandlers } from './handlers/index.ts'
import { batch } from './replication/partition.test-support.ts'
import type { Partition } from './replication/partition.ts'

const CLUSTER_ID = 'MkU3OEVBNTcwNTJENDM2Qg'
const PORT = 9092

type Properties = Readonly<Record<string, string>>

/** The machine of one broker. Its disk keeps its data when the process ends. */
class Machine {
  readonly id: number
  readonly disk: SimDisk
  readonly host: SimHost
  process: Process | null = null
  /** The broker gets no new metadata, and no response from the controller. */
  isCutOff = false
  /** The broker gets no new metadata, but everything else works. */
  isOutdated = false

  constructor(cluster: TestCluster, id: number) {
    this.id = id
    this.disk = new SimDisk({ clock: cluster.clock, random: new SimRandom(id) })
    this.host = cluster.network.host(`broker-${id}`)
  }
}

/** A running broker. */
interface Process {
  readonly clock: ProcessClock
  readonly broker: Broker
  readonly logs: LogManager
  readonly lifecycle: BrokerLifecycle
  readonly loader: MetadataLoader
  published: number
}

export class TestCluster {
  readonly clock: SimClock = new SimClock({ barrier: () => new Promise((resolve) => setImmediate(resolve)) })
  readonly network: SimNetwork = new SimNetwork({ clock: this.clock, latency: () => 1 })
  readonly #random = new SimRandom(7)
  readonly #log: MetadataRecord[] = []
  readonly #machines = new Map<number, Machine>()
  readonly #channels = new Map<number, Channel>()
  readonly #properties: Properties
  readonly #shard: ControllerShard
  readonly #controller: Controller
  readonly #image = new MetadataLoader(silentLogger)

  private constructor(properties: Properties) {
    this.#properties = properties
    const timers = new Map<string, { cancel(): void }>()
    const options = controllerOptionsOf(this.#config(1), {
      clusterId: CLUSTER_ID,
      bootstrapRecords: bootstrapRecords('4.3-IV0')!,
    })
    const host = {
      nextOffset: () => this.#log.length,
      timers: {
        schedule: (key: string, delayMs: number, operation: (now: number) => Decision<MetadataRecord, unknown>) => {
          timers.get(key)?.cancel()
          timers.set(
            key,
            this.clock.schedule(delayMs, () => void this.#run(operation)),
          )
        },
        cancel: (key: string) => timers.get(key)?.cancel(),
      },
    }
    this.#shard = new ControllerShard({ ...options, isCombined: false }, host, this.#random)
    this.#shard.loaded()
    this.#controller = new Controller(this.#shard, { write: async (operation) => this.#run(operation) })
  }

  /** Starts the brokers 1 to `count`, and waits until all are unfenced. */
  static async start(count: number, properties: Properties = {}): Promise<TestCluster> {
    const cluster = new TestCluster(properties)
    await cluster.clock.drive(cluster.#controller.activate())
    for (let id = 1; id <= count; id++) {
      const machine = new Machine(cluster, id)
      cluster.#machines.set(id, machine)
      await cluster.clock.drive(cluster.#format(machine))
    }
    for (let id = 1; id <= count; id++) await cluster.startBroker(id)
    return cluster
  }

  async startBroker(id: number): Promise<void> {
    await this.clock.drive(this.#start(this.#machines.get(id)!))
  }

  /** Kills the process of a broker. With `powerCut`, all data is lost that was not flushed. */
  kill(id: number, options: { readonly powerCut?: boolean } = {}): void {
    const machine = this.#machines.get(id)!
    machine.process!.clock.kill()
    machine.host.kill()
    if (options.powerCut === true) machine.disk.powerCut(machine.disk.lying ? { writes: 'none', names: 'all' } : {})
    else machine.disk.kill()
    machine.process = null
  }

  /** Stops the traffic between this broker and all other brokers and clients. The broker still sends heartbeats. */
  pause(id: number): void {
    this.#machines.get(id)!.host.pause()
  }

  resume(id: number): void {
    this.#machines.get(id)!.host.resume()
  }

  /** Stops a broker with a controlled shutdown. */
  async stopBroker(id: number): Promise<void> {
    const machine = this.#machines.get(id)!
    const { lifecycle, broker, logs } = machine.process!
    await this.clock.drive(
      (async () => {
        await lifecycle.shutDown()
        lifecycle.close()
        broker.close()
        await broker.whenIdle()
        await logs.shutdown(broker.brokerEpoch)
      })(),
    )
    this.kill(id)
  }

  /**
   * Cuts the connections of this broker to other brokers and to the controller. Returns a function that restores them.
   */
  cutOff(id: number): () => void {
    const machine = this.#machines.get(id)!
    const name = machine.host.name
    machine.isCutOff = true
    const heal = this.network.partition(
      (from, to) => (from === name) !== (to === name) && from !== CLIENT && to !== CLIENT,
    )
    return () => {
      machine.isCutOff = false
      heal()
      this.#publish()
    }
  }

  /**
   * Cuts the connections between all brokers. They still reach the controller. Returns a function that restores them.
   */
  stopReplication(): () => void {
    return this.network.partition((from, to) => from !== to && from !== CLIENT && to !== CLIENT)
  }

  /** This broker gets no new metadata until the returned function is called. */
  holdMetadata(id: number): () => void {
    const machine = this.#machines.get(id)!
    machine.isOutdated = true
    return () => {
      machine.isOutdated = false
      this.#publish()
    }
  }

  /** Each flush on the disk of this broker takes so long. */
  slowFlushes(id: number, ms: number): void {
    this.#machines.get(id)!.disk.latency = (operation) => (operation === 'sync' ? ms : 0)
  }

  /** If true, the disk of this broker flushes nothing, so that a power cut takes the newest records. */
  losesWrites(id: number, isLossy: boolean): void {
    this.#machines.get(id)!.disk.lying = isLossy
  }

  /** Creates a topic whose partitions all have the same replicas. The first of `replicas` is their leader. */
  async createTopic(
    name: string,
    replicas: readonly number[],
    configs: Properties = {},
    partitions = 1,
  ): Promise<void> {
    const request = createCreateTopicsRequest({
      timeoutMs: 1000,
      topics: [
        createCreateTopicsRequestCreatableTopic({
          name,
          numPartitions: -1,
          replicationFactor: -1,
          assignments: Array.from({ length: partitions }, (_, partitionIndex) =>
            createCreateTopicsRequestCreatableReplicaAssignment({ partitionIndex, brokerIds: [...replicas] }),
          ),
          configs: Object.entries(configs).map(([key, value]) =>
            createCreateTopicsRequestCreatableTopicConfig({ name: key, value }),
          ),
        }),
      ],
    })
    const response = await this.clock.drive(this.#localController().send(CreateTopicsRequestType, request))
    if (response.topics[0]!.errorCode !== 0) throw new Error(`topic ${name}: ${response.topics[0]!.errorMessage}`)
    await this.clock.settle()
  }

  /**
   * Sends one record to a broker, and resolves to the error code. The simulated time does not move, so the caller must
   * do that.
   */
  async produce(id: number, topic: string, value: string, options: ProduceOptions = {}): Promise<number> {
    const { acks = -1, timeoutMs = 1000, copies = 1 } = options
    const records = batch(Array.from({ length: copies }, () => value))
    const response = await this.#channel(id).request(
      ProduceRequestType,
      createProduceRequest({
        acks,
        timeoutMs,
        topicData: [
          createProduceRequestTopicProduceData({
            topicId: this.#image.image.topics.topic(topic)!.id,
            partitionData: [createProduceRequestPartitionProduceData({ index: 0, records })],
          }),
        ],
      }),
    )
    return response.responses[0]!.partitionResponses[0]!.errorCode
  }

  /** Like `produce`, but moves the time until the response comes. */
  async produced(id: number, topic: string, value: string, options: ProduceOptions = {}): Promise<number> {
    return await this.clock.drive(this.produce(id, topic, value, options))
  }

  async ask<Q, S>(id: number, type: RequestType<Q, S>, request: Q): Promise<S> {
    return await this.clock.drive(this.#channel(id).request(type, request))
  }

  /** The controller's state of the partition. */
  registration(topic: string): PartitionRegistration {
    return this.#image.image.topics.topic(topic)!.partitions.get(0)!
  }

  isRunning(id: number): boolean {
    return this.#machines.get(id)!.process !== null
  }

  broker(id: number): Broker {
    return this.#machines.get(id)!.process!.broker
  }

  partition(id: number, topic: string): Partition {
    return this.broker(id).replicas.get(this.#image.image.topics.topic(topic)!.id, 0)!
  }

  log(id: number, topic: string): PartitionLog {
    return this.partition(id, topic).log!
  }

  /** Reads the bytes of the whole log. */
  async bytes(id: number, topic: string, limitOffset: number = Infinity): Promise<Buffer> {
    const log = this.log(id, topic)
    const chunks: Buffer[] = []
    for (let at = log.logStartOffset; at < Math.min(log.writtenOffset, limitOffset);) {
      const limit = Math.min(log.writtenOffset, limitOffset)
      const result = await this.clock.drive(Promise.resolve(log.read(at, 1 << 20, { limitOffset: limit })))
      if (result.errorCode !== ErrorCode.NONE || result.sizeInBytes === 0) throw new Error(`cannot read at ${at}`)
      chunks.push(...result.chunks.map((chunk) => Buffer.from(chunk)))
      at = result.nextOffset
    }
    return Buffer.concat(chunks)
  }

  /** Moves the time until `test` returns true. */
  async until(what: string, test: () => boolean, limitMs = 60_000): Promise<void> {
    const deadline = this.clock.monotonic() + limitMs
    while (!test()) {
      if (this.clock.monotonic() > deadline) throw new Error(`not after ${limitMs} ms: ${what}`)
      await this.clock.runFor(10)
    }
  }

  #config(id: number): BrokerConfig {
    const properties = {
      'process.roles': 'broker',
      'node.id': String(id),
      'broker.rack': `rack-${id}`,
      'controller.quorum.voters': '100@controller:9093',
      'controller.listener.names': 'CONTROLLER',
      listeners: `PLAINTEXT://broker-${id}:${PORT}`,
      'log.dirs': '/logs',
      ...this.#properties,
    }
    return new BrokerConfig(new Map(Object.entries(properties)))
  }

  async #format({ id, disk }: Machine): Promise<void> {
    const mounted = disk.mount()
    await mounted.makeDir('/logs')
    await mounted.syncDir('/')
    const directoryId = directoryOf(id)
    await writeMetaProperties(mounted, '/logs', { version: 1, clusterId: CLUSTER_ID, nodeId: id, directoryId })
  }

  async #start(machine: Machine): Promise<void> {
    const { id, host } = machine
    const clock = new ProcessClock(this.clock)
    const random = this.#random.fork(`broker-${id}`)
    const metrics = new MetricRegistry()
    const config = this.#config(id)
    const committedMetadataOffset = (): number => this.#log.length
    const metadata = new MetadataView({ config, durability: 'fsync', clock, committedMetadataOffset })
    const world = { clock, random, disk: machine.disk.mount(), logger: silentLogger, metrics }
    const dir = await LogDir.open({ path: '/logs', world })
    const logs = await LogManager.open({
      dirs: [dir],
      configFor: (topic) => metadata.topicConfig(topic).log,
      world,
    })
    const broker = new Broker({
      config,
      clusterId: CLUSTER_ID,
      clock,
      network: host,
      random,
      logger: silentLogger,
      metrics,
      controller: this.#controllerOf(machine, clock),
      events: {},
      metadata,
      logs,
      kraftVersion: () => 1,
    })
    const loader = new MetadataLoader(silentLogger)
    loader.addPublisher(broker)
    const lifecycle = new BrokerLifecycle({
      broker,
      random,
      listeners: [{ name: 'PLAINTEXT', host: host.name, port: PORT, securityProtocol: 0 }],
      logDirs: [directoryOf(id)],
      previousBrokerEpoch: dir.cleanShutdown?.brokerEpoch ?? -1,
      offlineLogDirs: () => [],
      cordonedLogDirs: () => [],
      isQuorumLost: () => Promise.resolve(false),
    })
    machine.process = { clock, broker, logs, lifecycle, loader, published: 0 }
    this.#publish()
    await this.#listen(machine, broker, clock, metrics)
    await lifecycle.start()
    logs.start()
  }

  async #listen({ host }: Machine, broker: Broker, clock: ProcessClock, metrics: MetricRegistry): Promise<void> {
    await ServerListener.listen<ConnectionContext>({
      name: 'PLAINTEXT',
      network: host,
      address: { host: host.name, port: PORT },
      clock,
      logger: silentLogger,
      metrics,
      handler: new Dispatcher({
        node: nodeInfoOf(broker),
        listenerKind: 'broker',
        authorizer: allowEverything,
        clock,
        events: {},
        logger: silentLogger,
        metrics,
        maxRequestBytes: DEFAULT_CONNECTION_LIMITS.maxRequestBytes,
        handlers: brokerHandlers,
        services: { broker },
      }),
      limits: DEFAULT_CONNECTION_LIMITS,
      pool: new BufferPool(),
      readBuffer: new ReadBuffer(),
      maxConnections: Infinity,
      maxConnectionsPerIp: Infinity,
    })
  }

  #localController(): ActiveController {
    return new LocalController({
      nodeId: 100,
      clusterId: CLUSTER_ID,
      configs: this.#shard.configs.resolver,
      authorizer: allowEverything,
      activeController: () => this.#controller,
      image: () => this.#image.image,
      onNodeContact: () => {},
      quorum: {
        leader: { leaderId: 100, epoch: 1 },
        describe: () => ({
          leaderId: 100,
          epoch: 1,
          highWatermark: this.#log.length,
          voters: [],
          observers: [],
          kraftVersion: 1,
        }),
        handle: () => Promise.reject(new Error('this quorum answers no requests')),
        upgradeKRaftVersion: () => Promise.resolve(null),
      },
    })
  }

  /** The controller for this broker. It does not answer while the broker is cut off. */
  #controllerOf(machine: Machine, clock: ProcessClock): ActiveController {
    const controller = this.#localController()
    const reach = async (): Promise<void> => {
      if (!machine.isCutOff) return
      await sleep(clock, 500)
      throw new NetworkError('the controller is not responding', 'ETIMEDOUT')
    }
    return {
      send: async (type, request) => {
        await reach()
        return await controller.send(type, request)
      },
      forward: async (type, request, client) => {
        await reach()
        return await controller.forward(type, request, client)
      },
    }
  }

  #channel(id: number): Channel {
    let channel = this.#channels.get(id)
    if (channel === undefined) {
      channel = new Channel({
        network: this.network.host(CLIENT),
        address: { host: `broker-${id}`, port: PORT },
        clock: this.clock,
        random: this.#random,
        clientId: 'test',
        softwareName: 'test',
        softwareVersion: '1',
      })
      this.#channels.set(id, channel)
    }
    return channel
  }

  #run<T>(operation: (now: number) => Decision<MetadataRecord, T>): T {
    const { records, reply, onCommitted } = operation(this.clock.now())
    const baseOffset = this.#log.length
    records.forEach((record, at) => {
      this.#shard.timeline.advance(baseOffset + at)
      this.#shard.replay(baseOffset + at, record)
    })
    this.#log.push(...records)
    this.#shard.timeline.commitTo(this.#log.length)
    load(this.#image, this.#log, baseOffset)
    onCommitted?.()
    this.#publish()
    return reply
  }

  #publish(): void {
    for (const { process, isCutOff, isOutdated } of this.#machines.values()) {
      if (process === null || isCutOff || isOutdated) continue
      const from = process.published
      process.published = this.#log.length
      load(process.loader, this.#log, from)
    }
  }
}

export interface ProduceOptions {
  /** The batch has the record so many times. */
  readonly copies?: number
  readonly acks?: number
  readonly timeoutMs?: number
}

const CLIENT = 'client'

function directoryOf(id: number): string {
  return `ZuH1bTDpQdGRAxe4S5-${id}dw`
}

function load(loader: MetadataLoader, log: readonly MetadataRecord[], from: number): void {
  if (from === log.length) return
  loader.loadBatches([
    {
      baseOffset: from,
      lastOffset: log.length - 1,
      epoch: 1,
      appendTimestamp: 0,
      sizeInBytes: 0,
      records: log.slice(from),
    },
  ])
}
