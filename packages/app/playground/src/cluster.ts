/** Three nodes. Each is a broker and a controller, so a kill can also cause an election in the quorum. */

import { MetricRegistry, randomUuid, silentLogger } from '@ottla/base'
import { SCHEMAS_TOPIC } from '@ottla/base/system-topics'
import { NodeClock, NodeRandom } from '@ottla/io-node'
import { MemoryDisk, ProcessNetwork, SimNetwork } from '@ottla/io-sim'
import { BrokerConfig } from '@ottla/metadata'
import { formatStorage } from '@ottla/raft'
import { createBootstrapRecords, KafkaNode } from '@ottla/server/portable'

const DATA_DIR = '/data'
const NODE_IDS = [1, 2, 3]
export const BOOTSTRAP: readonly string[] = NODE_IDS.map((id) => `broker-${id}:9092`)

function configOf(id: number): BrokerConfig {
  const properties = {
    'node.id': id,
    'process.roles': 'broker,controller',
    listeners: `PLAINTEXT://broker-${id}:9092,CONTROLLER://broker-${id}:9093`,
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.voters': NODE_IDS.map((nodeId) => `${nodeId}@broker-${nodeId}:9093`).join(','),
    'log.dirs': DATA_DIR,
    'ottla.allow.remote.plaintext': true,
    'default.replication.factor': 3,
    'min.insync.replicas': 2,
    'offsets.topic.num.partitions': 3,
    'transaction.state.log.num.partitions': 3,
    'group.initial.rebalance.delay.ms': 0,
    'leader.imbalance.check.interval.seconds': 15,
    // The disks are in memory, and a tab may stay open for days.
    'log.segment.bytes': 1024 * 1024,
    'log.retention.bytes': 4 * 1024 * 1024,
    'log.retention.check.interval.ms': 10_000,
  }
  return new BrokerConfig(new Map(Object.entries(properties).map(([name, value]) => [name, String(value)])))
}

const NO_RULES = {
  topic: SCHEMAS_TOPIC,
  marker: 'ottla',
  configuredBy: () => null,
  open: () => Promise.reject(new Error('the playground has no schema registry')),
}

export class PlaygroundBroker {
  readonly id: number
  /** null while the broker is dead or starting. */
  node: KafkaNode | null = null
  readonly #cluster: Cluster
  readonly #disk = new MemoryDisk(new NodeClock())
  #process: { readonly clock: NodeClock; readonly network: ProcessNetwork } | null = null

  constructor(id: number, cluster: Cluster) {
    this.id = id
    this.#cluster = cluster
  }

  get isDead(): boolean {
    return this.#process === null
  }

  async format(): Promise<void> {
    await formatStorage({
      disk: this.#disk,
      clock: new NodeClock(),
      random: new NodeRandom(),
      logDirs: [DATA_DIR],
      metadataLogDir: DATA_DIR,
      nodeId: this.id,
      clusterId: this.#cluster.id,
      controllerEndpoints: null,
      bootstrapRecords: createBootstrapRecords()!,
    })
  }

  /** Resolves when the broker serves clients, which needs a majority of the controllers. */
  async start(): Promise<void> {
    if (this.#process !== null) return
    const incarnation = {
      clock: new NodeClock(),
      network: new ProcessNetwork(this.#cluster.network.host(`broker-${this.id}`)),
    }
    this.#process = incarnation
    this.#disk.releaseLocks()
    try {
      const node = await KafkaNode.start({
        config: configOf(this.id),
        world: { ...incarnation, disk: this.#disk, random: new NodeRandom(), logger: silentLogger },
        metrics: new MetricRegistry(),
        recordRules: NO_RULES,
      })
      if (this.#process === incarnation) this.node = node
    } catch (error) {
      if (this.#process === incarnation) this.kill()
      throw error
    }
  }

  /** Like `kill -9`: drops connections and halts the broker, but keeps its disk. */
  kill(): void {
    this.#process?.network.kill()
    this.#process?.clock.stop()
    this.#process = null
    this.node = null
  }
}

export class Cluster {
  readonly id: string = randomUuid(new NodeRandom())
  readonly network: SimNetwork = new SimNetwork({ clock: new NodeClock() })
  readonly brokers: readonly PlaygroundBroker[] = NODE_IDS.map((id) => new PlaygroundBroker(id, this))
}
