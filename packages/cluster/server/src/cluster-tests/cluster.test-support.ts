/** Several nodes in a simulated world. Each has its own machine, with a disk, a clock and a network address. */

import { assert, type Disk, type Logger, MetricRegistry, parentOf, replaceWhole, silentLogger } from '@ottla/base'
import { Kafka, type KafkaOptions } from '@ottla/client'
import { nodeCryptography } from '@ottla/io-node'
import { ProcessClock, SimBucket, SimClock, SimDisk, SimNetwork, SimRandom } from '@ottla/io-sim'
import { BrokerConfig, type PartitionRegistration } from '@ottla/metadata'
import { formatStorage, KRAFT_VERSIONS, type VoterSet } from '@ottla/raft'
import { schemaRules } from '@ottla/registry/enforcement'
import { KafkaNode } from '../kafka-node.ts'
import { nodeSecurity } from '../security/node-security.ts'
import { createBootstrapRecords } from '../storage/storage.ts'

export const CLUSTER_ID = 'MkU3OEVBNTcwNTJENDM2Qg'
const CONTROLLER_PORT = 9093
const BROKER_PORT = 9092

type Properties = Readonly<Record<string, string>>

export type Roles = 'controller' | 'broker' | 'broker,controller'

interface Identity {
  readonly nodeId: number
  readonly clusterId: string
}

interface Member {
  readonly roles: Roles
  readonly disk: SimDisk
  clock: ProcessClock | null
  /** null while the node starts. */
  node: KafkaNode | null
  metrics?: MetricRegistry
}

export class SimCluster {
  readonly clock: SimClock
  readonly network: SimNetwork
  readonly clusterId: string
  /** For nodes with `remote.log.storage.system.enable=true`. */
  readonly bucket: SimBucket = new SimBucket()
  /** Nodes that are connected to another bucket from their next start on, as with a missing mount. */
  readonly privateBuckets: Map<number, SimBucket> = new Map()
  /** The logger of nodes that are started from now on. */
  logger: Logger = silentLogger
  /** Overrides the memory for the newest records, in nodes that are started from now on. */
  tailBytes: number | null = null
  /** More properties of a node, by its id. Only a listener with the name USERS can have SASL. */
  readonly properties: Map<number, Properties> = new Map()
  readonly #random: SimRandom
  readonly #members = new Map<number, Member>()
  #starts = 0

  private constructor(seed: number, neighbor?: SimCluster) {
    this.clock = neighbor?.clock ?? new SimClock({ barrier: () => new Promise((resolve) => setImmediate(resolve)) })
    this.network = neighbor?.network ?? new SimNetwork({ clock: this.clock, latency: () => 0.5 })
    this.clusterId = neighbor === undefined ? CLUSTER_ID : Buffer.alloc(16, seed).toString('base64url')
    this.#random = new SimRandom(seed)
  }

  /**
   * Formats a disk for each node, as `ottla storage format --initial-controllers` does. `properties` are for all nodes.
   * With `neighbor`, it is another cluster in the same world. Its nodes need other ids.
   */
  static async format(
    seed: number,
    roles: ReadonlyMap<number, Roles>,
    properties: Properties = {},
    neighbor?: SimCluster,
  ): Promise<SimCluster> {
    const cluster = new SimCluster(seed, neighbor)
    for (const [id, role] of roles) {
      cluster.properties.set(id, properties)
      await cluster.#add(id, role, { initialVoters: cluster.#votersOf(roles) })
    }
    return cluster
  }

  /**
   * Formats one more node on a machine of its own. Its files contain `identity`. If it is a controller, it is not a
   * voter.
   */
  async add(id: number, roles: Roles, identity: Partial<Identity> = {}): Promise<void> {
    if (identity.nodeId !== undefined) this.properties.set(id, { 'node.id': String(identity.nodeId) })
    await this.#add(id, roles, identity)
  }

  /** Gives a node that does not run a new disk, formatted as `ottla storage format --no-initial-controllers` does. */
  async replaceDisk(id: number): Promise<void> {
    await this.#add(id, this.#members.get(id)!.roles, {}, `new disk ${this.#starts++}`)
  }

  /** Restarts a broker with one more log directory. */
  async addLogDir(id: number, path: string): Promise<void> {
    await this.stop(id)
    const { clock, clusterId } = this
    const logDirs = ['/kafka', path]
    this.properties.set(id, { ...this.properties.get(id), 'log.dirs': logDirs.join() })
    const place = { disk: this.disk(id), logDirs, metadataLogDir: '/kafka', controllerEndpoints: null }
    const rest = { random: this.#random.fork(path), bootstrapRecords: createBootstrapRecords()!, ignoreFormatted: true }
    await clock.drive(formatStorage({ clock, clusterId, nodeId: id, ...place, ...rest }))
    await clock.drive(this.start(id))
  }

  /** Resolves when the node is ready. Drive the clock, or await another start that this one waits for. */
  async start(id: number): Promise<KafkaNode> {
    const member = this.#members.get(id)
    assert(member !== undefined && member.clock === null, 'the node is formatted and does not run')
    const clock = new ProcessClock(this.clock)
    const metrics = new MetricRegistry()
    member.clock = clock
    member.metrics = metrics
    const config = new BrokerConfig(this.#propertiesOf(id, member.roles))
    const hasSasl = config.securityProtocols.get('USERS') === 'SASL_PLAINTEXT'
    const node = await KafkaNode.start({
      recordRules: schemaRules,
      ...(this.tailBytes !== null && { tailBytes: this.tailBytes }),
      config,
      world: {
        clock,
        random: this.#random.fork(`start ${this.#starts++}`),
        disk: member.disk.mount() as Disk,
        network: this.network.host(hostOf(id)),
        logger: this.logger,
        objectStore: () => (this.privateBuckets.get(id) ?? this.bucket).connect(clock),
        ...(hasSasl && { security: nodeSecurity(config, clock, this.logger) }),
      },
      metrics,
    })
    if (member.clock === clock) member.node = node
    return node
  }

  async startAll(): Promise<void> {
    await this.clock.drive(Promise.all([...this.#members.keys()].map((id) => this.start(id))))
  }

  /** Ends the process of a node, like SIGKILL. */
  kill(id: number): void {
    const member = this.#members.get(id)!
    member.clock?.kill()
    member.clock = null
    member.node = null
    this.network.host(hostOf(id)).kill()
    member.disk.kill()
  }

  /** SIGSTOP, or an event loop that is blocked. */
  pause(id: number): void {
    this.#members.get(id)!.clock?.pause()
    this.network.host(hostOf(id)).pause()
  }

  resume(id: number): void {
    this.#members.get(id)!.clock?.resume()
    this.network.host(hostOf(id)).resume()
  }

  /** SIGTERM, and the end of the process. */
  async stop(id: number): Promise<void> {
    await this.clock.drive(this.node(id).stop())
    this.kill(id)
  }

  async stopAll(): Promise<void> {
    const running = [...this.#members.values()].filter(({ node }) => node !== null)
    // Stop the brokers first, because they need a controller for that.
    for (const { node } of running.toSorted((a, b) => (a.roles < b.roles ? -1 : 1))) {
      await this.clock.drive(node!.stop())
    }
  }

  node(id: number): KafkaNode {
    const node = this.#members.get(id)?.node
    assert(node !== null && node !== undefined, `node ${id} runs`)
    return node
  }

  metrics(id: number): MetricRegistry {
    return this.#members.get(id)!.metrics!
  }

  disk(id: number): SimDisk {
    return this.#members.get(id)!.disk
  }

  /** A client on a machine of its own. Drive the clock until its calls have a response. */
  client(options: Partial<KafkaOptions> = {}): Kafka {
    const brokers = [...this.#members].filter(([, { roles }]) => roles !== 'controller')
    return new Kafka({
      brokers: brokers.map(([id]) => `${hostOf(id)}:${BROKER_PORT}`),
      world: {
        clock: this.clock,
        random: this.#random.fork('client'),
        network: this.network.host('client'),
        cryptography: nodeCryptography,
        logger: silentLogger,
      },
      ...options,
    })
  }

  /** The leader of partition 0, as a node knows it that runs. */
  leaderOf(topic: string): number {
    return this.#firstPartitionOf(topic).leader
  }

  /** All replicas of partition 0 are in the ISR. */
  isInSync(topic: string): boolean {
    const { isr, replicas } = this.#firstPartitionOf(topic)
    return isr.length === replicas.length
  }

  /** Lets time pass until something is true. */
  async until(test: () => boolean): Promise<void> {
    for (let ms = 0; !test(); ms += 10) {
      if (ms > 60_000) throw new Error('not after 60 s')
      await this.clock.runFor(10)
    }
  }

  /** Id of the node with the active controller; null while there is none. */
  get activeController(): number | null {
    for (const [id, { node }] of this.#members) {
      if (node?.isActiveController === true) return id
    }
    return null
  }

  /** Moves the time until a controller is active. Resolves to its id. */
  async elected(): Promise<number> {
    await this.until(() => this.activeController !== null)
    return this.activeController!
  }

  #firstPartitionOf(topic: string): PartitionRegistration {
    const { node } = [...this.#members.values()].find((member) => member.node !== null)!
    return node!.metadataImage.topics.topic(topic)!.partitions.get(0)!
  }

  #votersOf(roles: ReadonlyMap<number, Roles>): VoterSet {
    return [...roles].flatMap(([id, role]) => {
      if (role === 'broker') return []
      const endpoints = [{ name: 'CONTROLLER', host: hostOf(id), port: CONTROLLER_PORT }]
      const directoryId = Buffer.from([...Buffer.alloc(15, 7), id]).toString('base64url')
      return { id, directoryId, endpoints, kraftVersions: KRAFT_VERSIONS }
    })
  }

  async #add(
    id: number,
    roles: Roles,
    { initialVoters, ...identity }: Partial<Identity> & { readonly initialVoters?: VoterSet },
    formatName = `format ${id}`,
  ): Promise<void> {
    const { clock } = this
    const disk = new SimDisk({ clock, random: this.#random.fork(`disk ${id}`), latency: () => 0.5 })
    this.#members.set(id, { roles, disk, clock: null, node: null })
    const format = formatStorage({
      disk,
      clock,
      random: this.#random.fork(formatName),
      logDirs: ['/kafka'],
      metadataLogDir: '/kafka',
      nodeId: id,
      clusterId: this.clusterId,
      ...identity,
      controllerEndpoints: null,
      ...(roles === 'broker' || initialVoters === undefined ? {} : { initialVoters }),
      bootstrapRecords: createBootstrapRecords()!,
    })
    await clock.drive(format)
  }

  #propertiesOf(id: number, roles: Roles): Map<string, string> {
    const controllers = [...this.#members].filter(([, member]) => member.roles !== 'broker')
    const listeners = [
      ...(roles === 'controller' ? [] : [`PLAINTEXT://${hostOf(id)}:${BROKER_PORT}`]),
      ...(roles === 'broker' ? [] : [`CONTROLLER://${hostOf(id)}:${CONTROLLER_PORT}`]),
    ]
    return new Map([
      ['process.roles', roles],
      ['node.id', String(id)],
      ['log.dirs', '/kafka'],
      ['listeners', listeners.join(',')],
      ['controller.listener.names', 'CONTROLLER'],
      [
        'controller.quorum.bootstrap.servers',
        controllers.map(([one]) => `${hostOf(one)}:${CONTROLLER_PORT}`).join(','),
      ],
      ['ottla.allow.remote.plaintext', 'true'],
      ['offsets.topic.replication.factor', '1'],
      ...Object.entries(this.properties.get(id) ?? {}),
    ])
  }
}

export function hostOf(id: number): string {
  return `node${id}`
}

/** Returns a function that puts the copy back, by default in its old place. */
export function takeSnapshot(cluster: SimCluster, id: number, dir: string): (target?: string) => Promise<void> {
  const { clock } = cluster
  const disk = cluster.disk(id)
  const paths = disk.paths().filter((path) => path.startsWith(`${dir}/`))
  const files = new Map(paths.map((path) => [path.slice(dir.length), Buffer.from(disk.peek(path)!)]))
  return async (target = dir) => {
    await clock.drive(cluster.disk(id).removeDir(target))
    for (const [name, bytes] of files) {
      await clock.drive(cluster.disk(id).makeDir(parentOf(target + name)))
      await clock.drive(replaceWhole(cluster.disk(id), target + name, bytes))
    }
  }
}
