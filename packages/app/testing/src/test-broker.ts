/** A test broker whose in-memory disk survives kills and restarts. */
import { type Logger, type MetricReader, MetricRegistry, type Network } from '@ottla/base'
import { type TestTime } from '@ottla/io-node'
import { MemoryDisk, ProcessNetwork, type SimBucket, type SimHost } from '@ottla/io-sim'
import { BrokerConfig } from '@ottla/metadata'
import { schemaRules } from '@ottla/registry/enforcement'
import { KafkaNode, NodeClock, NodeNetwork, NodeRandom, nodeSecurity } from '@ottla/server'
import type { RequestInterceptor } from './faults/request-interceptor.ts'
import { type ClusterProperties, isNodeHost } from './properties.ts'

export interface RunningBroker {
  /** `node.id`. */
  readonly id: number
  /** `127.0.0.1:port`, also after a restart. */
  readonly address: string
  readonly isRunning: boolean
  /** @internal Throws an error if the broker does not run. */
  readonly node: KafkaNode
  /** The metrics of this run of the broker, under Kafka's names. Throws an error if the broker does not run. */
  readonly metrics: MetricReader
  /** Kills the broker like `kill -9`. Resolves when its partitions have new leaders. */
  kill(): Promise<void>
  /** Performs a controlled shutdown, like SIGTERM. */
  stop(): Promise<void>
  /** Starts the broker again, with the data that it had. Resolves when it serves clients. */
  start(): Promise<void>
}

export interface TestBrokerOptions {
  readonly id: number
  /** 0: any free port. */
  readonly port: number
  readonly properties: ClusterProperties
  readonly loggerOf: (clock: NodeClock) => Logger
  readonly clusterId: string
  /** This broker's host in the in-memory network. */
  readonly host: SimHost
  readonly bucket: SimBucket
  readonly time: TestTime
  readonly interceptor: RequestInterceptor
  readonly onListening: (port: number) => void
  /** Called after a kill with the epoch that the broker had. */
  readonly onKilled: (brokerEpoch: number) => Promise<void>
}

/** The state of a broker from one start to its stop. */
interface Run {
  readonly node: KafkaNode
  readonly metrics: MetricRegistry
  readonly clock: NodeClock
  readonly networks: readonly ProcessNetwork[]
}

export class TestBroker implements RunningBroker {
  readonly id: number
  readonly #options: TestBrokerOptions
  readonly #disk: MemoryDisk
  #port: number
  #run: Run | null = null
  #skippedLagMs = 0

  constructor(options: TestBrokerOptions) {
    this.id = options.id
    this.#options = options
    this.#port = options.port
    this.#disk = new MemoryDisk(new NodeClock({ time: options.time }))
  }

  get address(): string {
    return `127.0.0.1:${this.#port}`
  }

  get port(): number {
    return this.#port
  }

  get isRunning(): boolean {
    return this.#run !== null
  }

  get node(): KafkaNode {
    return this.#running().node
  }

  get metrics(): MetricRegistry {
    return this.#running().metrics
  }

  async start(): Promise<void> {
    if (this.#run !== null) throw new Error(`broker ${this.id} is already running`)
    const { clusterId, host, properties, loggerOf, time, interceptor } = this.#options
    const config = new BrokerConfig(properties.ofBroker(this.id, this.#port))
    const clock = new NodeClock({ time })
    const logger = loggerOf(clock)
    const networks: ProcessNetwork[] = []
    const owned = (network: Network): Network => networks[networks.push(new ProcessNetwork(network)) - 1]!
    const security = nodeSecurity(config, clock, logger)
    const clients = owned(new NodeNetwork())
    const metrics = new MetricRegistry()
    const node = await KafkaNode.start({
      recordRules: schemaRules,
      config,
      world: {
        clock,
        lagClock: { monotonic: () => clock.monotonic() + this.#skippedLagMs },
        random: new NodeRandom(),
        disk: this.#disk,
        network: properties.hasPeers ? withPeers(clients, host) : clients,
        security: { ...security, tlsNetwork: (listener) => owned(security.tlsNetwork(listener)) },
        logger,
        objectStore: () => this.#options.bucket.connect(clock),
      },
      metrics,
      formatIfEmpty: true,
      clusterId,
      bindControllerListeners: false,
      intercept: (handler) => interceptor.wrap(handler, this.id),
    })
    this.#port = node.addresses.get(config.listeners[0]!.name)!.port
    this.#run = { node, metrics, clock, networks }
    this.#options.onListening(this.#port)
  }

  async stop(): Promise<void> {
    const run = this.#run
    if (run === null) return
    this.#run = null
    this.#options.interceptor.onBrokerStopping(this.id)
    await run.node.stop()
    // A real process would exit now. Work that still waits for another node must not keep the test alive.
    run.clock.stop()
  }

  async kill(): Promise<void> {
    const { node, clock, networks } = this.#running()
    const { brokerEpoch } = node.broker
    this.#run = null
    this.#options.interceptor.onBrokerStopping(this.id)
    for (const network of networks) network.kill()
    this.#options.host.kill()
    clock.stop()
    // Let in-flight writes reach the disk. No broker code runs after that.
    await new Promise<void>((resolve) => new NodeClock().defer(resolve))
    this.#disk.releaseLocks()
    await this.#options.onKilled(brokerEpoch)
  }

  /** Advances the clock with which this broker measures the lag of its followers. */
  advanceLagClock(ms: number): void {
    this.#skippedLagMs += ms
  }

  #running(): Run {
    if (this.#run === null) throw new Error(`broker ${this.id} is not running`)
    return this.#run
  }
}

/** Clients connect over TCP, and nodes over the in-memory network. */
function withPeers(clients: Network, host: SimHost): Network {
  return {
    listen: (address, accept) => (address.host === host.name ? host : clients).listen(address, accept),
    // Other hosts, such as a mirror's source, are reached over TCP.
    connect: (address) => (isNodeHost(address.host) ? host : clients).connect(address),
  }
}
