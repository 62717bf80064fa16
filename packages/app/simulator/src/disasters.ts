/**
 * Faults that last for minutes or hit all nodes. A run has at most one of them. It begins when all replicas are in
 * sync, so no acknowledged record may be lost, and clients must be served while a majority of the nodes is healthy.
 */
import { sleep } from '@ottla/base'
import type { SimDisk, SimRandom } from '@ottla/io-sim'
import { decodeWalFile, parseMarkerFileName } from '@ottla/log/simulation'
import { nextBatch } from '@ottla/protocol'
import { Canary, UnavailableError } from './canary.ts'
import type { Cluster } from './cluster.ts'
import { fillAllDisks } from './full-disks.ts'
import type { NodeProcess } from './node-process.ts'
import type { QuorumChecks } from './quorum/quorum-checks.ts'
import type { ReplicaChecks } from './replication/replica-checks.ts'
import type { Disaster } from './swarm.ts'
import type { World } from './world.ts'

/** The position of the CRC within a batch. Corruption from here on is detectable. */
const CRC_POSITION = 17
/** Demoted replicas return after twelve fast flushes, and an idle disk is probed every ten seconds. */
const SLOW_DISK_RECOVERY_MS = 120_000
const ELECTION_TIMEOUT_MS = 120_000
const SEGMENT_PATH_PATTERN = /^\/kafka\/(?!__cluster_metadata)([^/]+-\d+)\/\d{20}\.log$/

export interface DisasterOptions {
  readonly world: World
  readonly cluster: Cluster
  readonly quorum: QuorumChecks
  readonly replicas: ReplicaChecks
  readonly random: SimRandom
  /** Kills the node or cuts its power. */
  readonly crash: (node: NodeProcess) => void
  readonly restartNode: (node: NodeProcess) => Promise<void>
  readonly untilVoters: (nodes: readonly NodeProcess[]) => Promise<void>
}

export function hitsSeveralNodes(disaster: Disaster): boolean {
  return disaster.startsWith('outage') || disaster === 'all-disks-full' || disaster === 'slow-voter'
}

/** Throws UnavailableError and NodeFailure. */
export async function inflictDisaster(
  disaster: Disaster,
  victim: NodeProcess,
  options: DisasterOptions,
): Promise<void> {
  const { world, cluster, replicas } = options
  const brokers = cluster.brokers.map(({ id }) => id)
  const canary = await Canary.start(world, brokers)
  try {
    await replicas.healed(world)
    if (disaster.startsWith('outage')) await injectOutage(disaster, canary, options)
    else if (disaster === 'long-slow-disk') await injectLongSlowDisk(victim, canary, options)
    else if (disaster === 'all-disks-full') await fillAllDisks(canary, options)
    else if (disaster === 'slow-voter') await injectSlowVoter(canary, options)
    else await injectLongFault(disaster, victim, canary, options)
    await canary.assertAvailable('after the fault')
  } finally {
    canary.close()
  }
}

async function injectLongFault(disaster: Disaster, victim: NodeProcess, canary: Canary, options: DisasterOptions) {
  const { world, random } = options
  const heal = startFault(disaster, victim, options)
  await canary.assertAvailable(`during ${disaster} of node ${victim.id}`)
  if (random.chance(0.2)) {
    await sleep(world.clock, 60_000 + random.float() * 90_000)
    await canary.assertAvailable(`after minutes of ${disaster} of node ${victim.id}`)
  }
  heal()
}

/** Lasts long enough for the victim's replicas to be demoted. Sometimes a broker crashes while they are. */
async function injectLongSlowDisk(victim: NodeProcess, canary: Canary, options: DisasterOptions): Promise<void> {
  const { world, cluster, random } = options
  const delayMs = random.pick([600, 900, 3000])
  const heal = victim.disk.faults.add({ operation: ['sync', 'syncDir'], delayMs, times: Infinity })
  for (let round = 1; round <= 10; round++) {
    await canary.assertAvailable(`in round ${round} with a slow disk on node ${victim.id}`)
    await sleep(world.clock, 4000)
  }
  heal()
  if (random.chance(0.5)) {
    const crashed = random.pick(cluster.brokers)
    options.crash(crashed)
    // One of two replicas is not a majority: if it has lagged out of the ISR, it must not be elected.
    if (cluster.brokers.length > 2) {
      await canary.assertAvailable(`without node ${crashed.id}, after a slow disk on node ${victim.id}`)
    }
    await options.restartNode(crashed)
  }
  await sleep(world.clock, SLOW_DISK_RECOVERY_MS)
}

/** The active controller crashes, so the election needs a voter that stores its vote slower than elections time out. */
async function injectSlowVoter(canary: Canary, options: DisasterOptions): Promise<void> {
  const { world, cluster, random } = options
  await options.untilVoters(cluster.controllers)
  const active = cluster.controllers.find(({ running }) => running?.isActiveController) ?? cluster.controllers[0]!
  const slow = random.pick(cluster.controllers.filter((node) => node !== active))
  const delayMs = random.pick([900, 1500])
  const path = /__cluster_metadata/
  const heal = slow.disk.faults.add({ operation: ['sync', 'syncDir'], path, delayMs, times: Infinity })
  options.crash(active)
  await canary.assertAvailable(`without controller ${active.id}, and with a slow disk on voter ${slow.id}`)
  const deadline = world.clock.monotonic() + ELECTION_TIMEOUT_MS
  while (!cluster.controllers.some(({ running }) => running?.isActiveController)) {
    if (world.clock.monotonic() > deadline) {
      throw new UnavailableError(`voter ${slow.id} is slow, and nobody is elected`)
    }
    await sleep(world.clock, 500)
  }
  heal()
  await options.restartNode(active)
}

/** Returns the function that ends the fault. */
function startFault(
  disaster: Disaster,
  { disk, host }: NodeProcess,
  { world, cluster, random }: DisasterOptions,
): () => void {
  if (disaster === 'hanging-disk') return disk.faults.hang(random.pick([/./, /./, /^(?!.*__cluster_metadata)/]))
  if (disaster === 'long-full-disk') {
    disk.capacityBytes = disk.usedBytes
    return () => {
      disk.capacityBytes = Infinity
    }
  }
  const hosts = new Set(cluster.nodes.map((node) => node.host))
  return world.network.partition((from, to) => hosts.has(from) && hosts.has(to) && (from === host) !== (to === host))
}

/** All nodes crash. One broker may lose its disk, a bit or its last writes, and one broker comes back late. */
async function injectOutage(disaster: Disaster, canary: Canary, options: DisasterOptions): Promise<void> {
  const { world, cluster, quorum, replicas, random, restartNode } = options
  const [damagedBroker, lateBroker] = [random.pick(cluster.brokers), random.pick(cluster.brokers)]
  await options.untilVoters(cluster.controllers)
  for (const node of cluster.nodes) options.crash(node)
  if (disaster === 'outage-lost-disk') {
    quorum.diskLost(damagedBroker)
    replicas.damagedReplicas.diskLost(damagedBroker)
    await cluster.replaceDisk(damagedBroker)
  } else if (disaster === 'outage-flipped-bit') {
    flipBit(damagedBroker, options)
  } else if (disaster === 'outage-lost-writes') {
    loseWrites(damagedBroker, options)
  }
  const early = Promise.all(cluster.nodes.filter((node) => node !== lateBroker).map(restartNode))
  const lateStart = async (): Promise<void> => {
    // If the late broker has the only whole replica that the others may trust, they must wait for it. And one of
    // two replicas is not a majority: it has no other log to be compared with.
    if (cluster.brokers.length > 2 && (disaster === 'outage' || lateBroker === damagedBroker)) {
      await early.then(() => canary.assertAvailable(`without node ${lateBroker.id}`))
    } else {
      await sleep(world.clock, random.float() * random.pick([0, 15_000]))
    }
    await restartNode(lateBroker)
  }
  await Promise.all([early, lateStart()])
  await options.untilVoters(cluster.controllers)
}

/** Damages one flushed batch of one partition, in its segment or in the write-ahead log. */
function flipBit(node: NodeProcess, { random, replicas }: DisasterOptions): void {
  const {
    partition,
    path,
    position: at,
    size,
  } = random.pick([...batchesInSegments(node.disk), ...batchesInWal(node.disk)])
  const position = at + CRC_POSITION + random.below(size - CRC_POSITION)
  node.disk.flipBit(path, 8 * position + random.below(8))
  replicas.damagedReplicas.bitFlipped(node, partition, path, position)
}

/** Erases the end of the newest WAL file, or of a partition's last segment, although it was flushed. */
function loseWrites(node: NodeProcess, { random, replicas }: DisasterOptions): void {
  const { disk } = node
  disk.powerCut({ writes: 'none' })
  const journaled = [...batchesInWal(disk)]
  const logs = [...Map.groupBy(batchesInSegments(disk), ({ partition }) => partition).values()]
  const batches = journaled.length > 0 && (logs.length === 0 || random.chance(0.7)) ? journaled : random.pick(logs)
  const { path, partition } = batches.at(-1)!
  const { position } = random.pick(batches.filter((batch) => batch.path === path).slice(-10))
  const harm = random.pick(['zero', 'zero', 'truncate', 'delete'])
  if (harm === 'zero') disk.corrupt(path, (bytes) => bytes.fill(0, position))
  else if (harm === 'truncate') disk.truncateAtRest(path, position)
  else disk.deleteAtRest(path)
  // If the active segment is empty, the zeros are in a sealed one, which startup does not read.
  const isSealed =
    SEGMENT_PATH_PATTERN.test(path) &&
    disk.paths().some((next) => next > path && SEGMENT_PATH_PATTERN.exec(next)?.[1] === partition)
  if (harm === 'zero' && isSealed) replicas.damagedReplicas.bitFlipped(node, partition, path, position + CRC_POSITION)
  replicas.writesLost(node)
}

interface FlushedBatch {
  readonly partition: string
  readonly path: string
  readonly position: number
  readonly size: number
}

function* batchesInSegments(disk: SimDisk): Generator<FlushedBatch> {
  for (const path of disk.paths().filter((path) => SEGMENT_PATH_PATTERN.test(path))) {
    const bytes = disk.peekDurable(path)!
    for (let at = 0; nextBatch(bytes, at) > 0; at += nextBatch(bytes, at)) {
      yield { partition: SEGMENT_PATH_PATTERN.exec(path)![1]!, path, position: at, size: nextBatch(bytes, at) }
    }
  }
}

function* batchesInWal(disk: SimDisk): Generator<FlushedBatch> {
  const files = disk.paths().map((path) => ({ path, dir: path.split('/').at(-2)!, name: path.split('/').at(-1)! }))
  const partitions = new Map(files.map(({ dir, name }) => [parseMarkerFileName(name)?.id, dir]))
  for (const { path, name } of files.filter(({ name }) => name.endsWith('.wal'))) {
    const bytes = disk.peekDurable(path)!
    for (const { markerId, chunks, length } of decodeWalFile(bytes, Number.parseInt(name, 10)).entries) {
      const partition = partitions.get(markerId)
      if (partition !== undefined) {
        yield { partition, path, position: chunks[0]!.byteOffset - bytes.byteOffset, size: length }
      }
    }
  }
}
