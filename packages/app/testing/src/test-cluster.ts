/**
 * Several brokers in this process, and one controller. The controller lives as long as the cluster, so a test can kill
 * any brokers, also all of them. It learns of a kill at once: a test need not wait until a session runs out, and a slow
 * test does not lose a broker.
 */

import { type Logger, MetricRegistry, randomUuid } from '@ottla/base'
import { MemoryDisk, SimNetwork } from '@ottla/io-sim'
import { BrokerConfig } from '@ottla/metadata'
import { Channel } from '@ottla/net'
import { BrokerHeartbeatRequestType, createBrokerHeartbeatRequest } from '@ottla/protocol'
import { schemaRules } from '@ottla/registry/enforcement'
import { devProperties, KafkaNode, NodeClock, NodeRandom } from '@ottla/server'
import { TestBroker } from './test-broker.ts'

export interface TestClusterOptions {
  readonly brokers: number
  /** More keys of server.properties, for all nodes. */
  readonly config: Readonly<Record<string, string>>
  /** Port of the first broker; the others have the next ones. 0: any free ports. */
  readonly port: number
  readonly loggerOf: (clock: NodeClock) => Logger
}

const CONTROLLER = { host: 'controller', port: 9093 }
const MAX_COPIES = 3
/** So long that no test reaches it, also with a debugger. */
const SESSION_MS = 86_400_000

export class TestCluster {
  readonly brokers: readonly TestBroker[]
  readonly #controller: KafkaNode
  readonly #toController: Channel
  readonly #clock: NodeClock

  private constructor(brokers: readonly TestBroker[], controller: KafkaNode, toController: Channel, clock: NodeClock) {
    this.brokers = brokers
    this.#controller = controller
    this.#toController = toController
    this.#clock = clock
  }

  /** Resolves when all brokers serve clients. */
  static async start(options: TestClusterOptions): Promise<TestCluster> {
    const clock = new NodeClock()
    const random = new NodeRandom()
    const network = new SimNetwork({ clock })
    const id = randomUuid(random)
    const controller = await KafkaNode.start({
      recordRules: schemaRules,
      config: new BrokerConfig(controllerProperties(options)),
      world: {
        clock,
        random,
        disk: new MemoryDisk(clock),
        network: network.host(CONTROLLER.host),
        logger: options.loggerOf(clock),
      },
      metrics: new MetricRegistry(),
      formatIfEmpty: true,
      clusterId: id,
    })
    const toController = new Channel({
      network: network.host('test'),
      address: CONTROLLER,
      clock,
      random,
      clientId: 'test',
      softwareName: 'ottla',
      softwareVersion: '0',
    })
    const brokers = Array.from({ length: options.brokers }, (_, at) => {
      const host = network.host(`broker-${at + 1}`)
      return new TestBroker({
        id: at + 1,
        port: options.port === 0 ? 0 : options.port + at,
        propertiesOf: (port) => brokerProperties(at + 1, port, options),
        loggerOf: options.loggerOf,
        cluster: { id, host },
        onKilled: async (brokerEpoch) => await cluster.#fence(at + 1, brokerEpoch),
      })
    })
    const cluster = new TestCluster(brokers, controller, toController, clock)
    const starts = await Promise.allSettled(brokers.map(async (broker) => await broker.start()))
    const failed = starts.find((one) => one.status === 'rejected')
    if (failed === undefined) return cluster
    await cluster.stop()
    throw failed.reason
  }

  async stop(): Promise<void> {
    await Promise.all(this.brokers.map(async (broker) => await broker.stop()))
    this.#toController.close()
    await this.#controller.stop()
    this.#clock.stop()
  }

  /** Tells the controller that a broker is gone. Resolves when the other brokers know the new leaders. */
  async #fence(brokerId: number, brokerEpoch: number): Promise<void> {
    const request = createBrokerHeartbeatRequest({ brokerId, brokerEpoch, wantFence: true, wantShutDown: true })
    await this.#toController.request(BrokerHeartbeatRequestType, request)
    const others = this.brokers.filter(({ isRunning }) => isRunning)
    await Promise.all(others.map(async ({ node }) => await node.broker.metadata.caughtUp()))
  }
}

function controllerProperties({ brokers, config }: TestClusterOptions): Map<string, string> {
  return devProperties({
    logDir: '/kafka',
    kafkaPort: 0,
    copies: copiesOf(brokers),
    config: {
      ...sharedKeys,
      'process.roles': 'controller',
      'node.id': '1000',
      listeners: `CONTROLLER://${CONTROLLER.host}:${CONTROLLER.port}`,
      'broker.session.timeout.ms': String(SESSION_MS),
      ...config,
    },
  })
}

function brokerProperties(id: number, port: number, { brokers, config }: TestClusterOptions): Map<string, string> {
  return devProperties({
    logDir: '/kafka',
    kafkaPort: port,
    copies: copiesOf(brokers),
    config: {
      ...sharedKeys,
      'process.roles': 'broker',
      'node.id': String(id),
      listeners: `PLAINTEXT://127.0.0.1:${port},PEERS://broker-${id}:9092`,
      'inter.broker.listener.name': 'PEERS',
      ...config,
    },
  })
}

const sharedKeys = {
  'controller.quorum.bootstrap.servers': `${CONTROLLER.host}:${CONTROLLER.port}`,
  'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,PEERS:PLAINTEXT,CONTROLLER:PLAINTEXT',
  // The names of the nodes are not those of other machines: they exist only in this process.
  'ottla.allow.remote.plaintext': 'true',
}

function copiesOf(brokers: number): number {
  return Math.min(brokers, MAX_COPIES)
}
