/** Runs a cluster with random events and faults from a seed. Checks the invariants after every step. */
import { assert } from '@ottla/base'
import { SimRandom } from '@ottla/io-sim'
import {
  createAddRaftVoterRequest,
  createAddRaftVoterRequestListener,
  createRemoveRaftVoterRequest,
} from '@ottla/protocol'
import { Cluster, type DriverBug, type SimNode, voterAt } from './cluster.test-support.ts'
import { InvariantsWatcher } from './watcher.test-support.ts'

const VOTERS = [1, 2, 3]
const OBSERVERS = [4, 5]
const ALL = [...VOTERS, ...OBSERVERS]

/** How often each event happens, compared with the others. */
const WEIGHTS = {
  deliver: 600,
  time: 150,
  flush: 150,
  append: 50,
  drop: 15,
  repeat: 10,
  snapshot: 8,
  crash: 4,
  start: 12,
  cut: 3,
  heal: 6,
  changeVoters: 10,
  upgrade: 2,
  resign: 1,
} as const

type Happening = keyof typeof WEIGHTS

export interface RandomRun {
  readonly cluster: Cluster
  /** If no records were committed, the run has tested nothing. */
  readonly committed: number
}

export interface RandomOptions {
  readonly trace?: (line: string) => void
  readonly bug?: DriverBug
}

/** Throws AssertionError with the name of the broken rule. */
export function runRandomly(seed: number, steps: number, options: RandomOptions = {}): RandomRun {
  const random = new SimRandom(seed)
  const watcher = new InvariantsWatcher()
  const cluster = new Cluster({ ...options, seed, watcher })
  watcher.cluster = cluster
  const kind = random.below(4) === 0 ? 'static' : 'dynamic'
  const voters = VOTERS.map((id) => voterAt(id, kind))
  for (const id of ALL) {
    const node = cluster.add(id, kind === 'static' ? voters : [], VOTERS, { autoJoin: id === 5 })
    node.isSlow = true
    node.sendsLittle = random.below(2) === 0
    if (kind === 'dynamic' && VOTERS.includes(id)) {
      node.disk.snapshots.push({ offset: 0, epoch: 0, digest: 0, kraftVersion: 1, voters })
    }
  }
  for (const node of cluster.nodes.values()) cluster.start(node)
  const world = { cluster, random, value: 0 }
  for (let step = 0; step < steps; step++) {
    happenings[pick(random)](world)
    if (step % 50 === 0) watcher.invariants.checkDisks()
  }
  recover(cluster)
  watcher.invariants.checkDisks()
  return { cluster, committed: watcher.invariants.committedOffset }
}

interface World {
  readonly cluster: Cluster
  readonly random: SimRandom
  value: number
}

function pick(random: SimRandom): Happening {
  const names = Object.keys(WEIGHTS) as Happening[]
  let left = random.below(names.reduce((sum, name) => sum + WEIGHTS[name], 0))
  return names.find((name) => (left -= WEIGHTS[name]) < 0)!
}

function oneOf<T>(random: SimRandom, items: readonly T[]): T | undefined {
  return items.length === 0 ? undefined : items[random.below(items.length)]
}

function anyNode({ cluster, random }: World, isMeant: (node: SimNode) => boolean): SimNode | undefined {
  return oneOf(random, [...cluster.nodes.values()].filter(isMeant))
}

const isUp = ({ machine }: SimNode): boolean => machine !== null
const leads = ({ machine, term }: SimNode): boolean => machine !== null && term !== null

const happenings: Readonly<Record<Happening, (world: World) => void>> = {
  deliver: ({ cluster, random }) => {
    // Messages mostly arrive in order, as on one connection.
    const packet = random.below(4) > 0 ? cluster.packets[0] : oneOf(random, cluster.packets)
    if (packet !== undefined) cluster.deliver(packet)
  },
  time: ({ cluster, random }) => {
    const ms = random.below(8) === 0 ? random.below(1000) : random.below(30)
    for (const node of cluster.nodes.values()) cluster.advance(node, node.nowMs + ms + random.below(3))
  },
  flush: (world) => {
    const node = anyNode(world, (one) => isUp(one) && one.disk.flushedOffset < one.disk.endOffset)
    if (node !== undefined) world.cluster.flush(node)
  },
  append: (world) => {
    const node = anyNode(world, leads)
    if (node === undefined) return
    world.value++
    world.cluster.append(node, world.random.below(2) === 0 ? [`v${world.value}`] : [`v${world.value}`, 'and more'])
  },
  drop: ({ cluster, random }) => {
    const lost = oneOf(random, cluster.packets)
    cluster.packets = cluster.packets.filter((packet) => packet !== lost)
  },
  repeat: ({ cluster, random }) => {
    const packet = oneOf(random, cluster.packets)
    if (packet !== undefined) cluster.packets.push({ ...packet })
  },
  snapshot: (world) => {
    const node = anyNode(world, isUp)
    if (node !== undefined) world.cluster.takeSnapshot(node, world.random.below(2) === 0)
  },
  crash: (world) => {
    const node = anyNode(world, isUp)
    if (node !== undefined) world.cluster.crash(node, world.random.below(3))
  },
  start: (world) => {
    const node = anyNode(world, (one) => !isUp(one))
    if (node !== undefined) world.cluster.start(node)
  },
  cut: ({ cluster, random }) => {
    const id = oneOf(random, ALL)!
    const others = random.below(3) === 0 ? [oneOf(random, ALL)!] : ALL
    for (const other of others) {
      cluster.cuts.add(`${id} ${other}`)
      if (random.below(4) > 0) cluster.cuts.add(`${other} ${id}`)
    }
  },
  heal: ({ cluster }) => cluster.cuts.clear(),
  changeVoters: (world) => {
    const leader = anyNode(world, leads)
    const node = anyNode(world, () => true)!
    if (leader === undefined) return
    const { id: voterId, directoryId: voterDirectoryId } = node.key
    const isIn = leader.machine!.describe().voters.some(({ id }) => id === voterId)
    // Keep at least three voters, so that the quorum still works without one of them.
    if (isIn && leader.machine!.describe().voters.length <= 3) return
    const listeners = node.options.endpoints.map((one) => createAddRaftVoterRequestListener(one))
    const request = isIn
      ? ({
          api: 'RemoveRaftVoter',
          body: createRemoveRaftVoterRequest({ clusterId: null, voterId, voterDirectoryId }),
        } as const)
      : ({
          api: 'AddRaftVoter',
          body: createAddRaftVoterRequest({ clusterId: null, voterId, voterDirectoryId, listeners }),
        } as const)
    world.cluster.request(leader, request)
  },
  upgrade: (world) => {
    const node = anyNode(world, leads)
    if (node !== undefined) world.cluster.step(node, { type: 'upgradeKRaftVersion', version: 1, validateOnly: false })
  },
  resign: (world) => {
    const node = anyNode(world, leads)
    if (node !== undefined) world.cluster.step(node, { type: 'resign', epoch: node.term! })
  },
}

/** Ends all faults. Then there must be a leader, and all nodes must have all its records. */
function recover(cluster: Cluster): void {
  const nodes = [...cluster.nodes.values()]
  cluster.cuts.clear()
  for (const node of nodes) {
    node.isSlow = false
    if (node.machine === null) cluster.start(node)
    else cluster.flush(node)
  }
  settle(cluster, 10_000)
  const leader = nodes.find(leads)
  assert(leader !== undefined, 'a leader is elected when everything works again')
  cluster.append(leader, ['the last'])
  settle(cluster, 5000)
  const ends = nodes.map(({ applied }) => applied)
  const isWhole = ends.every((end) => end === leader.disk.endOffset)
  assert(
    isWhole,
    `all nodes catch up: they are at ${ends.join(', ')}, and the leader's log ends at ${leader.disk.endOffset}`,
  )
}

function settle(cluster: Cluster, ms: number): void {
  for (let passedMs = 0; passedMs < ms; passedMs += 20) {
    for (let count = 0; cluster.packets.length > 0; count++) {
      assert(count < 2000, 'the nodes come to rest')
      cluster.deliver(cluster.packets[0]!)
    }
    for (const node of cluster.nodes.values()) cluster.advance(node, node.nowMs + 20)
  }
}
