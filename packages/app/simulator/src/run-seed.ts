/** Runs one seed from the first start to the result. */

import { pushAll } from '@ottla/base/arrays'
import { loadOptionalParts } from '@ottla/server'
import { BalancerChecks, withBalancer } from './balancing.ts'
import { UnavailableError } from './canary.ts'
import { type Violation, violationsIn } from './checkers/index.ts'
import { Cluster } from './cluster.ts'
import { CoordinationChecks } from './coordination/coordination-checks.ts'
import { ageTransactionalIds } from './coordination/old-ids.ts'
import { History } from './history.ts'
import { leadershipOf } from './leadership.ts'
import { describeMetadataChanges } from './metadata-changes.ts'
import { Nemesis } from './nemesis.ts'
import { type NodeProcessOptions } from './node-process.ts'
import type { PlantedBug } from './planted.ts'
import { QuorumChecks } from './quorum/quorum-checks.ts'
import { restoreAll } from './replace-method.ts'
import { ReplicaChecks } from './replication/replica-checks.ts'
import { hostsOf } from './shapes.ts'
import { drawSwarm, type Swarm } from './swarm.ts'
import { configFor, createExtraLoad, type ExtraLoad } from './workloads/extra-load.ts'
import { ProduceFetchWorkload } from './workloads/produce-fetch.ts'
import { makeWorld, type World } from './world.ts'

export interface RunOptions {
  readonly seed: number
  readonly operations?: number
  readonly plant?: PlantedBug
  readonly tiered?: boolean
  readonly balancer?: boolean
  /** Replaces drawn values and the values of the plant. */
  readonly swarm?: Partial<Swarm>
  /** The number of trace lines to keep as text. */
  readonly keepLines?: number
  readonly onLine?: (line: string) => void
}

export interface SeedResult {
  readonly seed: number
  readonly swarm: Swarm
  readonly violations: readonly Violation[]
  /** The hash of all disk calls, messages, records and replies. */
  readonly hash: string
  readonly traceEvents: number
  readonly traceLines: readonly string[]
  readonly virtualMs: number
  readonly starts: number
  readonly history: History
}

export const DEFAULT_OPERATIONS = 2_000
/** A single broker reloads its groups when its session expires, which the checkers cannot observe. */
const SINGLE_BROKER_CONFIG: Readonly<Record<string, string>> = { 'broker.session.timeout.ms': '60000' }
/** Virtual ms after which a run counts as hanging. */
const RUN_LIMIT_MS = 900_000

export async function runSeed(options: RunOptions): Promise<SeedResult> {
  const { seed, operations = DEFAULT_OPERATIONS, plant = {}, tiered = false, balancer = false, onLine } = options
  const swarm = swarmOf(options)
  const world = worldOf(options, swarm)
  const { shape, replicationFactor } = world
  if (tiered || balancer) await loadOptionalParts()
  const history: History = new History(() => world.clock.monotonic(), world.trace, {
    brokers: hostsOf(shape, 'broker').length,
    replicationFactor,
    leadershipOf: (op) => leadershipOf(cluster, quorum.image, op),
  })
  const quorum = new QuorumChecks((before, after) => {
    replicas.changed(before, after)
    balancing?.changed(before, after)
    if (onLine === undefined) return
    for (const line of describeMetadataChanges(before, after, world.clock.monotonic())) onLine(line)
  })
  const cluster = new Cluster(world, {
    watch: (node) => quorum.watch(node),
    config: nodeConfigOf(swarm, world, plant),
    ...hooksOf(options),
  })
  const workload = new ProduceFetchWorkload(world, history, {
    clients: swarm.clients,
    thinkMs: swarm.thinkMs,
    operations,
    withoutSequences: plant.withoutSequences ?? false,
  })
  const extra = createExtraLoad(swarm.extraLoad, world, history, swarm.thinkMs)
  const replicas = new ReplicaChecks(cluster, history, quorum)
  const balancing: BalancerChecks | null = balancer ? new BalancerChecks(world, cluster, quorum, swarm) : null
  const nemesis = new Nemesis(world, cluster, { quorum, replicas }, history, swarm)
  const violations: Violation[] = []
  const coordination = new CoordinationChecks(history, swarm.tearBytes)
  const unpatch = restoreAll(plant.patch?.(), replicas.watch(), coordination.watch(), ageTransactionalIds(world.random))
  try {
    const prepared = (): void => {
      for (const { disk } of cluster.nodes) disk.lying = plant.lyingDisk ?? false
    }
    const healed = (): Promise<void> => replicas.healed(world)
    const work = runAll({ world, cluster, workload, extra, nemesis, balancing, swarm, prepared, healed }).finally(
      () => {
        quorum.finish()
        replicas.finish()
      },
    )
    await world.clock.drive(Promise.all([work, quorum.run(world), replicas.run(world)]), RUN_LIMIT_MS)
  } catch (error) {
    violations.push(violationOf(error as Error))
    onLine?.(String((error as Error).stack))
  } finally {
    unpatch()
  }
  for (const checks of [quorum, replicas, coordination, balancing]) pushAll(violations, checks?.violations ?? [])
  pushAll(violations, violationsIn(history))
  return {
    seed,
    swarm,
    violations,
    hash: world.trace.hash(),
    traceEvents: world.trace.events,
    traceLines: world.trace.lines(),
    virtualMs: world.clock.monotonic(),
    starts: cluster.starts,
    history,
  }
}

function swarmOf({ seed, balancer = false, plant, swarm }: RunOptions): Swarm {
  const drawn = drawSwarm(seed)
  return { ...(balancer ? withBalancer(drawn, seed) : drawn), ...plant?.swarm, ...swarm }
}

function worldOf({ seed, keepLines = 0, tiered = false }: RunOptions, swarm: Swarm): World {
  const { shape, networkMs, diskMs } = swarm
  // A planted bug or the command line may have changed the shape, so there may be fewer brokers than replicas.
  const replicationFactor = Math.min(swarm.replicationFactor, hostsOf(shape, 'broker').length)
  // With two replicas, one broker must be enough, because the other one may be down for long.
  const minIsr = replicationFactor > 2 ? swarm.minIsr : 1
  return makeWorld({ seed, shape, replicationFactor, minIsr, networkMs, diskMs, keepLines, tiered })
}

function hooksOf({ plant = {}, onLine }: RunOptions): Partial<NodeProcessOptions> {
  return {
    ...(plant.wrapDisk === undefined ? {} : { wrapDisk: plant.wrapDisk }),
    ...(plant.wrapClock === undefined ? {} : { wrapClock: plant.wrapClock }),
    ...(plant.misbehave === undefined ? {} : { onUp: plant.misbehave }),
    ...(onLine === undefined ? {} : { onLine }),
  }
}

function nodeConfigOf(swarm: Swarm, world: World, plant: PlantedBug): Record<string, string> {
  return {
    ...swarm.nodeConfig,
    ...world.tiering?.nodeConfig,
    ...configFor(swarm.extraLoad),
    ...(swarm.shape === '1' ? SINGLE_BROKER_CONFIG : {}),
    ...plant.nodeConfig,
  }
}

function violationOf(error: Error): Violation {
  const invariant = error instanceof UnavailableError ? 'a-majority-serves' : 'the-node-lives'
  return { invariant, text: `${error.name}: ${error.message}` }
}

interface RunContext {
  readonly world: World
  readonly cluster: Cluster
  readonly workload: ProduceFetchWorkload
  readonly extra: ExtraLoad | null
  readonly nemesis: Nemesis
  readonly balancing: BalancerChecks | null
  readonly swarm: Swarm
  /** Called when the first topics exist. */
  readonly prepared: () => void
  /** Resolves when all replicas have caught up, or when it is clear that they do not. */
  readonly healed: () => Promise<void>
}

async function runAll({
  world,
  cluster,
  workload,
  extra,
  nemesis,
  balancing,
  swarm,
  prepared,
  healed,
}: RunContext): Promise<void> {
  await cluster.format()
  await cluster.start()
  await workload.prepare()
  await extra?.prepare()
  prepared()
  const done = workload.run().finally(() => {
    nemesis.finish()
    extra?.finish()
  })
  await Promise.all([nemesis.run(), done, extra?.run()])
  // The run ends with the worst restart that the seed allows.
  const last = (['power-cut', 'crash', 'clean-restart'] as const).find((fault) => swarm.faults.has(fault))
  await nemesis.inflict(last ?? 'clean-restart', cluster.nodes)
  world.tiering?.bucket.heal()
  await balancing?.replaceAndRefill()
  await workload.readAll()
  await extra?.readAll()
  await healed()
  await cluster.stop()
}
