/** All nodes of a run: one combined node, several of them, or controllers and brokers on machines of their own. */
import { formatStorage, KRAFT_VERSIONS, type VoterSet } from '@ottla/raft'
import { createBootstrapRecords } from '@ottla/server'
import { LOG_DIR, NodeProcess, type NodeProcessOptions } from './node-process.ts'
import { CONTROLLER_PORT, hostsOf, SHAPES } from './shapes.ts'
import type { World } from './world.ts'

const CLUSTER_ID = 'c2ltdWxhdGVkLWNsdXN0ZQ'

export class Cluster {
  readonly nodes: readonly NodeProcess[]
  readonly #world: World

  /** `options` apply to all nodes. */
  constructor(world: World, options: Omit<NodeProcessOptions, 'id' | 'roles'> = {}) {
    this.#world = world
    const { shape } = world
    const controllers = hostsOf(shape, 'controller').map((host) => `${host}:${CONTROLLER_PORT}`)
    const config = {
      'controller.quorum.bootstrap.servers': controllers.join(','),
      'controller.quorum.auto.join.enable': 'true',
      ...options.config,
    }
    this.nodes = SHAPES[shape].map(
      (roles, index) => new NodeProcess(world, { ...options, id: index + 1, roles, config }),
    )
  }

  get brokers(): readonly NodeProcess[] {
    return this.nodes.filter(({ roles }) => roles !== 'controller')
  }

  get controllers(): readonly NodeProcess[] {
    return this.nodes.filter(({ roles }) => roles !== 'broker')
  }

  /** The number of starts of all nodes. */
  get starts(): number {
    return this.nodes.reduce((sum, { starts }) => sum + starts, 0)
  }

  /** Formats all disks, as `ottla storage format --initial-controllers` does. */
  async format(): Promise<void> {
    const initialVoters: VoterSet = this.controllers.map(({ id, host }) => ({
      id,
      directoryId: Buffer.from([...Buffer.alloc(15, 7), id]).toString('base64url'),
      endpoints: [{ name: 'CONTROLLER', host, port: CONTROLLER_PORT }],
      kraftVersions: KRAFT_VERSIONS,
    }))
    await Promise.all(this.nodes.map((node) => this.#format(node, initialVoters)))
  }

  /** The node gets an empty disk, formatted as with `--no-initial-controllers`. */
  async replaceDisk(node: NodeProcess): Promise<void> {
    node.disk = this.#world.newDisk(node.host)
    await this.#format(node, null)
  }

  async start(): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.start()))
  }

  /** Stops the brokers first, because they need a controller to move their leaders to other brokers. */
  async stop(): Promise<void> {
    for (const node of this.brokers) await node.stop()
    for (const node of this.controllers) await node.stop()
  }

  async #format(node: NodeProcess, initialVoters: VoterSet | null): Promise<void> {
    const { clock, random } = this.#world
    const { id, roles } = node
    const [formatted] = await formatStorage({
      disk: node.disk,
      clock,
      random: random.fork(initialVoters === null ? `format ${id} ${node.incarnation}` : `format ${id}`),
      logDirs: [LOG_DIR],
      metadataLogDir: LOG_DIR,
      nodeId: id,
      clusterId: CLUSTER_ID,
      controllerEndpoints: null,
      ...(roles === 'broker' || initialVoters === null ? {} : { initialVoters }),
      bootstrapRecords: createBootstrapRecords()!,
    })
    node.directoryId = formatted!.directoryId
  }
}
