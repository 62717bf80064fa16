/**
 * The nodes of a test cluster. A single broker is its own controller. Multiple brokers share a dedicated controller, so
 * a test can kill any or all of them. The controller is notified of kills directly, so tests neither wait for session
 * timeouts nor lose brokers to them.
 */

import { type Logger, MetricRegistry, randomUuid } from '@ottla/base'
import { publishTime, type TestTime } from '@ottla/io-node'
import { MemoryDisk, SimBucket, SimNetwork } from '@ottla/io-sim'
import { BrokerConfig } from '@ottla/metadata'
import { Channel } from '@ottla/net'
import { BrokerHeartbeatRequestType, createBrokerHeartbeatRequest } from '@ottla/protocol'
import { schemaRules } from '@ottla/registry/enforcement'
import { KafkaNode, NodeClock, NodeRandom } from '@ottla/server'
import { NetworkPartitions } from './faults/cuts.ts'
import { RequestFaults } from './faults/faults.ts'
import { INTERNAL_HOST, RequestInterceptor } from './faults/request-interceptor.ts'
import { type ClusterProperties, CONTROLLER, hostOf } from './properties.ts'
import { TestBroker } from './test-broker.ts'

export interface TestClusterOptions {
  readonly brokers: number
  readonly properties: ClusterProperties
  /** The first of consecutive broker ports, or 0 for ephemeral ports. */
  readonly port: number
  readonly loggerOf: (clock: NodeClock) => Logger
}

export class TestCluster {
  readonly options: TestClusterOptions
  readonly time: TestTime = { offsetMs: 0, alarms: new Set() }
  readonly clock: NodeClock = new NodeClock({ time: this.time })
  readonly network: SimNetwork = new SimNetwork({ clock: this.clock })
  readonly brokers: readonly TestBroker[]
  readonly faults: RequestFaults
  readonly cuts: NetworkPartitions
  readonly interceptor: RequestInterceptor
  readonly #id = randomUuid(new NodeRandom())
  readonly #unpublish: (() => void)[] = []
  #controller: { readonly node: KafkaNode; readonly channel: Channel } | null = null

  constructor(options: TestClusterOptions) {
    const { brokers, port, properties, loggerOf } = options
    const { clock, time, network } = this
    this.options = options
    this.faults = new RequestFaults(brokers)
    this.cuts = new NetworkPartitions({ brokers, network, clock, fence: (id) => this.#fenceCutOff(id) })
    this.interceptor = new RequestInterceptor({
      clock,
      faults: this.faults,
      cuts: this.cuts,
      properties,
      brokers: () => this.running,
    })
    const bucket = new SimBucket('memory')
    this.brokers = Array.from({ length: brokers }, (_, index) => {
      const id = index + 1
      return new TestBroker({
        id,
        port: port === 0 ? 0 : port + index,
        properties,
        loggerOf,
        clusterId: this.#id,
        host: network.host(hostOf(id)),
        bucket,
        time,
        interceptor: this.interceptor,
        onListening: (bound) => this.#unpublish.push(publishTime(bound, time)),
        onKilled: (brokerEpoch) => this.#fence(id, brokerEpoch, true),
      })
    })
  }

  get running(): TestBroker[] {
    return this.brokers.filter(({ isRunning }) => isRunning)
  }

  /** The running brokers that reach the controller. */
  get connected(): TestBroker[] {
    return this.running.filter(({ id }) => !this.cuts.isCut(id, 'controller'))
  }

  /** Resolves when all brokers serve clients. Call `stop` even if it rejects. */
  async start(): Promise<void> {
    if (this.brokers.length > 1) await this.#startController()
    const starts = await Promise.allSettled(this.brokers.map(async (broker) => await broker.start()))
    for (const start of starts) {
      if (start.status === 'rejected') throw start.reason
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.brokers.map(async (broker) => await broker.stop()))
    this.#controller?.channel.close()
    await this.#controller?.node.stop()
    this.clock.stop()
    for (const unpublish of this.#unpublish) unpublish()
  }

  /** Resolves when the connected brokers have the newest metadata. */
  async caughtUp(): Promise<void> {
    await Promise.all(this.connected.map(async ({ node }) => await node.broker.metadata.caughtUp()))
  }

  async #startController(): Promise<void> {
    const { clock, network } = this
    const random = new NodeRandom()
    const node = await KafkaNode.start({
      recordRules: schemaRules,
      config: new BrokerConfig(this.options.properties.ofController()),
      world: {
        clock,
        random,
        disk: new MemoryDisk(clock),
        network: network.host(CONTROLLER.host),
        logger: this.options.loggerOf(clock),
      },
      metrics: new MetricRegistry(),
      formatIfEmpty: true,
      clusterId: this.#id,
      intercept: (handler) => this.interceptor.wrap(handler, null),
    })
    const names = { clientId: 'test', softwareName: 'ottla', softwareVersion: '0' }
    const channel = new Channel({ network: network.host(INTERNAL_HOST), address: CONTROLLER, clock, random, ...names })
    this.#controller = { node, channel }
  }

  async #fenceCutOff(brokerId: number): Promise<void> {
    const broker = this.running.find(({ id }) => id === brokerId)
    if (broker === undefined) return
    await this.#fence(brokerId, broker.node.broker.brokerEpoch, false)
    // A real broker also fences itself, unless no other broker can take over.
    if (this.connected.length > 0) this.interceptor.selfFence(brokerId)
  }

  /** Has the controller fence a broker. Resolves when the other brokers know the new leaders. */
  async #fence(brokerId: number, brokerEpoch: number, wantShutDown: boolean): Promise<void> {
    const request = createBrokerHeartbeatRequest({ brokerId, brokerEpoch, wantFence: true, wantShutDown })
    await this.#controller?.channel.request(BrokerHeartbeatRequestType, request)
    await this.caughtUp()
  }
}
