/** Runs with `--balancer`: the balancer reacts within seconds, so that its moves overlap with the faults. */
import { sleep, splitList } from '@ottla/base'
import { maxOf } from '@ottla/base/arrays'
import { SimRandom } from '@ottla/io-sim'
import { ConfigResourceType, isReassigning, type MetadataImage, type PartitionRegistration } from '@ottla/metadata'
import { BALANCER_MOVES_CONFIG, balancerMoveKey } from '@ottla/protocol'
import type { Violation } from './checkers/index.ts'
import type { Cluster } from './cluster.ts'
import type { QuorumChecks } from './quorum/quorum-checks.ts'
import { changesOf } from './replication/metadata-rules.ts'
import type { Swarm } from './swarm.ts'
import type { World } from './world.ts'

/** In virtual ms. */
const SETTLE_TIMEOUT_MS = 120_000
const QUIET_MS = 15_000

/** Gives the cluster more brokers than replicas, and turns the balancer on. */
export function withBalancer(swarm: Swarm, seed: number): Swarm {
  const random = new SimRandom(seed).fork('balancer')
  return {
    ...swarm,
    shape: random.pick(['4', '3+4'] as const),
    replicationFactor: 3,
    thinkMs: random.pick([200, 600]),
    faultEveryMs: random.pick([2000, 6000]),
    downMs: random.pick([2000, 8000]),
    nodeConfig: {
      ...swarm.nodeConfig,
      'ottla.balancer.mode': 'on',
      'ottla.balancer.interval.ms': random.pick(['200', '500']),
      'ottla.balancer.dead.broker.timeout.ms': random.pick(['1000', '3000']),
      'ottla.balancer.throttle.bytes.per.second': random.pick(['20000', '50000000']),
    },
  }
}

/** Checks the balancer's invariants on the committed metadata. */
export class BalancerChecks {
  readonly violations: Violation[] = []
  readonly #world: World
  readonly #cluster: Cluster
  readonly #quorum: QuorumChecks
  readonly #hasOperator: boolean
  #lastMoveMs = 0

  constructor(world: World, cluster: Cluster, quorum: QuorumChecks, swarm: Swarm) {
    this.#world = world
    this.#cluster = cluster
    this.#quorum = quorum
    this.#hasOperator = swarm.faults.has('reassign')
  }

  changed(oldImage: MetadataImage, newImage: MetadataImage): void {
    for (const { topicId, name, index, before, after } of changesOf(oldImage, newImage)) {
      if (before.replicas.join() === after.replicas.join()) continue
      this.#lastMoveMs = this.#world.clock.monotonic()
      const key = balancerMoveKey(topicId, index)
      const wasOwned = listedMoves(oldImage).includes(key)
      const isOwned = listedMoves(newImage).includes(key)
      const text = `${name} changes from ${describe(before)} to ${describe(after)}`
      this.#must('balancer-yields-to-operators', !isOwned || wasOwned || !isReassigning(before), text)
      if (this.#hasOperator && !isOwned) continue
      this.#must('balancer-moves-are-throttled', isOwned || !isReassigning(after), text)
      const original = before.replicas.filter((id) => !before.addingReplicas.includes(id))
      const keepsFactor = after.replicas.length - after.removingReplicas.length === original.length
      // Replicas that fail in the same change are not the balancer's doing.
      const inSync = after.replicas.filter((id) => before.isr.includes(id) || after.isr.includes(id))
      const keepsIsr = inSync.length >= original.filter((id) => before.isr.includes(id)).length
      this.#must('balancer-keeps-redundancy', keepsFactor && keepsIsr, text)
    }
  }

  /** After the last fault, one broker dies for long enough to be replaced, and then returns. */
  async replaceAndRefill(): Promise<void> {
    const { brokers } = this.#cluster
    await this.#settle()
    const victim = this.#world.random.fork('dead broker').pick(brokers)
    const movable = (): PartitionRegistration[] =>
      this.#partitions().filter(({ replicas }) => replicas.length < brokers.length)
    const countOn = (id: number): number => movable().filter(({ replicas }) => replicas.includes(id)).length
    victim.kill()
    const isReplaced = await this.#until(() => countOn(victim.id) === 0 && !this.#partitions().some(isReassigning))
    this.#must('balancer-replaces-dead-brokers', isReplaced, `broker ${victim.id} still has replicas`)
    await victim.start()
    await this.#settle()
    const counts = brokers.map(({ id }) => countOn(id))
    const isFilled = countOn(victim.id) >= Math.floor(maxOf(counts) / 2)
    this.#must('balancer-fills-empty-brokers', isFilled, `the brokers have ${counts.join()} replicas`)
  }

  async #settle(): Promise<void> {
    const { clock } = this.#world
    this.#lastMoveMs = clock.monotonic()
    const isQuiet = await this.#until(
      () => clock.monotonic() - this.#lastMoveMs > QUIET_MS && !this.#partitions().some(isReassigning),
    )
    this.#must('balancer-settles', isQuiet, 'partitions are still moving')
    const listed = listedMoves(this.#quorum.image)
    this.#must('balancer-leaves-no-throttle', !isQuiet || listed.length === 0, `${listed.join()} is still throttled`)
  }

  async #until(condition: () => boolean): Promise<boolean> {
    const { clock } = this.#world
    const deadlineMs = clock.monotonic() + SETTLE_TIMEOUT_MS
    while (!condition() && clock.monotonic() < deadlineMs) await sleep(clock, 500)
    return condition()
  }

  #partitions(): PartitionRegistration[] {
    return [...this.#quorum.image.topics.topicsById.values()].flatMap(({ partitions }) => [...partitions.values()])
  }

  #must(invariant: string, holds: boolean, text: string): void {
    if (!holds) this.violations.push({ invariant, text })
  }
}

function listedMoves({ configs }: MetadataImage): readonly string[] {
  return splitList(configs.of(ConfigResourceType.BROKER, '').get(BALANCER_MOVES_CONFIG))
}

function describe({ replicas, addingReplicas, isr }: PartitionRegistration): string {
  return `replicas ${replicas.join()} (adding ${addingReplicas.join()}, ISR ${isr.join()})`
}
