/**
 * Causes the faults that the swarm allows, one after the other, and ends each of them. All nodes run between two
 * faults. A fault hits one node, several or all.
 */
import { sleep } from '@ottla/base'
import type { PowerCutOptions, SimRandom } from '@ottla/io-sim'
import { Admin } from './client/admin.ts'
import { Client } from './client/client.ts'
import type { Cluster } from './cluster.ts'
import { hitsSeveralNodes, inflictDisaster } from './disasters.ts'
import type { History } from './history.ts'
import type { NodeProcess } from './node-process.ts'
import type { QuorumChecks } from './quorum/quorum-checks.ts'
import { reassign } from './reassignments.ts'
import type { ReplicaChecks } from './replication/replica-checks.ts'
import { type Disaster, type Fault, faultsIn, isDisaster, type Swarm } from './swarm.ts'
import type { World } from './world.ts'

const HOUR_MS = 3_600_000
/** The deadline, in virtual ms, for a removed or reformatted controller to become a voter again. */
const REJOIN_TIMEOUT_MS = 120_000

/** A node did not start, did not stop, or gave up. */
export class NodeFailure extends Error {
  override name = 'NodeFailure'
}

interface Checks {
  readonly quorum: QuorumChecks
  readonly replicas: ReplicaChecks
}

export class Nemesis {
  readonly #world: World
  readonly #cluster: Cluster
  readonly #quorum: QuorumChecks
  readonly #replicas: ReplicaChecks
  readonly #history: History
  readonly #swarm: Swarm
  readonly #random: SimRandom
  readonly #faults: readonly Exclude<Fault, Disaster>[]
  /** The disaster of this run, until it has happened. */
  #disaster: Disaster | null
  #isFinished = false

  constructor(world: World, cluster: Cluster, { quorum, replicas }: Checks, history: History, swarm: Swarm) {
    this.#world = world
    this.#cluster = cluster
    this.#quorum = quorum
    this.#replicas = replicas
    this.#history = history
    this.#swarm = swarm
    this.#random = world.random.fork('nemesis')
    const faults = faultsIn(world).filter((fault) => swarm.faults.has(fault))
    const disasters = faults.filter(isDisaster)
    this.#faults = faults.filter((fault) => !isDisaster(fault))
    this.#disaster = disasters.length === 0 ? null : this.#random.pick(disasters)
  }

  /**
   * Causes faults until `finish` is called. Resolves when the last fault has ended and all nodes run. Throws
   * NodeFailure and UnavailableError.
   */
  async run(): Promise<void> {
    while (!this.#isFinished && this.#faults.length > 0) {
      await sleep(this.#world.clock, this.#random.float() * this.#swarm.faultEveryMs)
      for (const { id, fatal } of this.#cluster.nodes) {
        if (fatal !== null) throw new NodeFailure(`node ${id} stopped after a fatal error: ${fatal.message}`)
      }
      if (this.#disaster !== null && this.#random.chance(0.3)) await this.#inflictDisaster()
      else if (!this.#isFinished) await this.inflict(this.#random.pick(this.#faults), this.#pickVictims())
    }
    await this.#inflictDisaster()
  }

  async #inflictDisaster(): Promise<void> {
    const fault = this.#disaster
    if (fault === null) return
    this.#disaster = null
    const victim = this.#random.pick(this.#cluster.nodes)
    const nodes = hitsSeveralNodes(fault) ? this.#cluster.nodes.map(({ id }) => id) : [victim.id]
    const op = this.#history.begin('nemesis', { kind: 'fault', fault, nodes })
    await inflictDisaster(fault, victim, {
      world: this.#world,
      cluster: this.#cluster,
      quorum: this.#quorum,
      replicas: this.#replicas,
      random: this.#random,
      crash: (node) => (this.#random.chance(0.5) ? node.kill() : node.powerCut(this.#powerCutOptions())),
      restartNode: (node) => this.#restart(node),
      untilVoters: (voters) => this.#untilVoters(voters),
    })
    this.#history.end(op, 'ok')
  }

  finish(): void {
    this.#isFinished = true
  }

  /** Causes one fault and ends it. Network faults hit only the first victim. Some faults choose a node themselves. */
  async inflict(fault: Exclude<Fault, Disaster>, victims: readonly NodeProcess[]): Promise<void> {
    const op = this.#history.begin('nemesis', { kind: 'fault', fault, nodes: victims.map(({ id }) => id) })
    const forEachVictim = async (injectFault: (node: NodeProcess) => Promise<void>): Promise<void> => {
      await Promise.all(victims.map(injectFault))
    }
    switch (fault) {
      case 'crash':
        for (const node of victims) node.kill()
        await forEachVictim((node) => this.#restart(node))
        break
      case 'power-cut':
        for (const node of victims) node.powerCut(this.#powerCutOptions())
        await forEachVictim((node) => this.#restart(node))
        break
      case 'clean-restart':
        await forEachVictim((node) => this.#stopCleanly(node))
        await forEachVictim((node) => this.#restart(node))
        break
      case 'slow-disk':
        await forEachVictim((node) => this.#slowDisk(node))
        break
      case 'full-disk':
        await forEachVictim((node) => this.#fullDisk(node))
        break
      case 'failing-flush':
        await forEachVictim((node) => this.#failingFlush(node))
        break
      case 'pause':
        await forEachVictim((node) => this.#pause(node))
        break
      case 'reset':
        this.#reset(victims[0]!)
        break
      case 'partition':
        await this.#partition(victims[0]!)
        break
      case 'cut-off':
        await this.#cutOff(victims[0]!)
        break
      case 'slow-network':
        await this.#slowNetwork(victims[0]!)
        break
      case 'lost-disk':
        await this.#loseDisk()
        break
      case 'change-voters':
        await this.#changeVoters()
        break
      case 'reassign':
        await reassign(this.#world, this.#quorum.image, this.#random, op.invoked)
        break
      case 'wall-jump':
        for (const node of victims) {
          node.jumpWall(Math.floor((this.#random.float() - 0.5) * 2 * this.#random.pick([10, 60_000, 48 * HOUR_MS])))
        }
        break
    }
    this.#history.end(op, 'ok')
  }

  /** Usually picks one node, and occasionally several or all. */
  #pickVictims(): NodeProcess[] {
    const { nodes } = this.#cluster
    const first = this.#random.pick(nodes)
    if (nodes.length === 1 || this.#random.chance(0.75)) return [first]
    const share = this.#random.pick([0.5, 1])
    return [first, ...nodes.filter((node) => node !== first && this.#random.chance(share))]
  }

  #powerCutOptions(): PowerCutOptions {
    return {
      writes: this.#random.pick(['none', 'prefix', 'any', 'any', 'all'] as const),
      names: this.#random.pick(['none', 'prefix', 'any', 'any', 'all'] as const),
      tearBytes: this.#swarm.tearBytes,
    }
  }

  /** Starts the node after a while. Sometimes the node is killed again during the start. */
  async #restart(node: NodeProcess): Promise<void> {
    const { clock } = this.#world
    await sleep(clock, this.#random.float() * this.#swarm.downMs)
    for (;;) {
      const dies = this.#random.chance(this.#swarm.crashWhileStarting)
      if (dies) {
        clock.schedule(this.#random.float() * 200, () => {
          if (this.#swarm.faults.has('power-cut') && this.#random.chance(0.5)) node.powerCut(this.#powerCutOptions())
          else node.kill()
        })
      }
      const result = await this.#start(node)
      // If the node will still be killed, wait for that before going on.
      if (dies && result === 'up') await sleep(clock, 250)
      if (node.up) return
    }
  }

  async #start(node: NodeProcess): Promise<string> {
    try {
      return await node.start()
    } catch (error) {
      throw new NodeFailure(`node ${node.id} failed to start: ${(error as Error).message}`, { cause: error })
    }
  }

  async #stopCleanly(node: NodeProcess): Promise<void> {
    try {
      await node.stop()
    } catch (error) {
      throw new NodeFailure(`node ${node.id} failed to stop: ${(error as Error).message}`, { cause: error })
    }
  }

  async #slowDisk({ disk }: NodeProcess): Promise<void> {
    const { latency } = disk
    const factor = this.#random.pick([5, 50, 500])
    const maxMs = this.#random.pick([50, 500, 3_000])
    disk.latency = (operation, bytes) => Math.min(maxMs, factor * latency(operation, bytes))
    await sleep(this.#world.clock, this.#random.float() * 2_000)
    disk.latency = latency
  }

  /** Writes fail until there is room again. Sometimes the node dies before that. */
  async #fullDisk(node: NodeProcess): Promise<void> {
    const { disk } = node
    disk.capacityBytes = disk.usedBytes + this.#random.below(5_000)
    await sleep(this.#world.clock, this.#random.float() * 2_000)
    const dies = this.#random.chance(0.3)
    if (dies) node.kill()
    disk.capacityBytes = Infinity
    if (dies) await this.#restart(node)
  }

  /**
   * A flush fails, and the kernel marks the unwritten pages as clean. The node must not acknowledge any unflushed data.
   * A supervisor may restart the process on the same page cache, where those pages still read as valid.
   */
  async #failingFlush(node: NodeProcess): Promise<void> {
    const heal = node.disk.faults.add({
      operation: 'sync',
      path: this.#random.pick([/__cluster_metadata/, /\.log$/, /./]),
      code: 'EIO',
      skip: this.#random.below(20),
      times: 1 + this.#random.below(3),
    })
    await sleep(this.#world.clock, this.#random.float() * 1_000)
    heal()
    if (this.#random.chance(0.5)) {
      node.kill()
      await this.#restart(node)
      await sleep(this.#world.clock, this.#random.float() * 1_000)
    }
    node.powerCut(this.#powerCutOptions())
    await this.#restart(node)
  }

  /**
   * A controller gets an empty disk. It votes again when it has copied everything, so a majority of the disks always
   * survives.
   */
  async #loseDisk(): Promise<void> {
    const node = this.#random.pick(this.#cluster.nodes.filter(({ roles }) => roles === 'controller'))
    // A removal whose request timed out may have been committed since. Of two voters, none may lose its disk.
    await this.#untilVoters(this.#cluster.controllers)
    node.kill()
    this.#quorum.diskLost(node)
    await this.#cluster.replaceDisk(node)
    await this.#restart(node)
    await this.#untilVoters([node])
  }

  /** An operator removes two controllers from the quorum at the same time. They add themselves again. */
  async #changeVoters(): Promise<void> {
    const { controllers } = this.#cluster
    const first = this.#random.below(controllers.length)
    const removed = [controllers[first]!, controllers[(first + 1) % controllers.length]!]
    const client = new Client(this.#world, 'operator')
    const admin = new Admin(client, this.#history)
    await Promise.all(removed.map((node) => admin.removeVoter(node.id, node.directoryId)))
    client.close()
    await this.#untilVoters(removed)
  }

  async #untilVoters(nodes: readonly NodeProcess[]): Promise<void> {
    const { clock } = this.#world
    const deadline = clock.monotonic() + REJOIN_TIMEOUT_MS
    while (!nodes.every((node) => this.#quorum.votes(node))) {
      const ids = nodes.map(({ id }) => id).join(', ')
      if (clock.monotonic() > deadline) throw new NodeFailure(`timed out waiting for controllers ${ids} to vote again`)
      await sleep(clock, 100)
    }
  }

  async #pause(node: NodeProcess): Promise<void> {
    node.pause()
    await sleep(this.#world.clock, this.#random.float() * this.#random.pick([200, 2_000, 12_000]))
    node.resume()
  }

  /** The host of a client, or of another node. */
  #peerOf(node: NodeProcess): string {
    const others = this.#cluster.nodes.filter((other) => other !== node)
    if (others.length > 0 && this.#random.chance(0.5)) return this.#random.pick(others).host
    return `client-${this.#random.below(this.#swarm.clients)}`
  }

  #reset(node: NodeProcess): void {
    const peer = this.#peerOf(node)
    const after = this.#random.chance(0.5) ? null : this.#random.below(2_000)
    if (this.#random.chance(0.5)) this.#world.network.reset(peer, node.host, after)
    else this.#world.network.reset(node.host, peer, after)
  }

  /** Cuts the network between two machines, in one direction or in both. */
  async #partition(node: NodeProcess): Promise<void> {
    const peer = this.#peerOf(node)
    const oneWay = this.#random.chance(0.5)
    await this.#cut(
      (from, to) => (from === peer && to === node.host) || (!oneWay && from === node.host && to === peer),
      4_000,
    )
  }

  /** Isolates one node from all others, in one or both directions. Clients may still reach it. */
  async #cutOff({ host }: NodeProcess): Promise<void> {
    const hosts = new Set(this.#cluster.nodes.map((node) => node.host))
    const direction = this.#random.pick(['in', 'out', 'both', 'both'] as const)
    const withClients = this.#random.chance(0.3)
    const isCut = (from: string, to: string): boolean => {
      if (from === to || (!withClients && !(hosts.has(from) && hosts.has(to)))) return false
      return (direction !== 'out' && to === host) || (direction !== 'in' && from === host)
    }
    await this.#cut(isCut, this.#random.pick([1_000, 4_000, 15_000]))
  }

  async #cut(isCut: (from: string, to: string) => boolean, maxMs: number): Promise<void> {
    const heal = this.#world.network.partition(isCut)
    await sleep(this.#world.clock, this.#random.float() * maxMs)
    heal()
  }

  /** Simulates packet loss with TCP retransmission, which delays segments and reorders them across connections. */
  async #slowNetwork({ host }: NodeProcess): Promise<void> {
    const { network, clock } = this.#world
    const { latency } = network
    const lossRate = this.#random.pick([0.02, 0.1, 0.4])
    network.latency = (from, to, bytes) => {
      const isLost = (from === host || to === host) && this.#random.chance(lossRate)
      return latency(from, to, bytes) + (isLost ? 200 * 2 ** this.#random.below(4) : 0)
    }
    await sleep(clock, this.#random.float() * 5_000)
    network.latency = latency
  }
}
