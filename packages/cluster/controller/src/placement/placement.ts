/**
 * Chooses the brokers for the replicas of new partitions. Round-robin over racks, and over the brokers of each rack,
 * balances leaders and followers. Unfenced brokers come before fenced ones. The first replica leads and is never on a
 * fenced broker. A broker is skipped if its machine already has a replica, unless it allows that and no other is left.
 *
 * The order is shuffled for each topic and after each round. With a fixed order, every partition that a broker leads
 * would have the same second replica, which would inherit all of them when that broker fails.
 */
import { type Random } from '@ottla/base'
import { maxOf, shuffle } from '@ottla/base/arrays'
import {
  ErrorCode,
  excludeEachOther,
  maxReplicationFactor,
  type OnMachine,
  SHARED_REPLICAS_ADVICE,
} from '@ottla/protocol'
import { ControllerError } from '../controller-error.ts'

export interface UsableBroker extends OnMachine {
  readonly id: number
  readonly rack: string | null
  readonly fenced: boolean
}

/**
 * Returns the replicas of each new partition. The preferred leader is the first one. Throws ControllerError:
 * INVALID_REPLICATION_FACTOR.
 */
export function placeReplicas(
  partitions: number,
  replicationFactor: number,
  brokers: readonly UsableBroker[],
  random: Random,
): number[][] {
  checkReplicationFactor(replicationFactor, brokers)
  let round = new Round(brokers, random)
  return Array.from({ length: partitions }, () => {
    if (round.isComplete) round = new Round(brokers, random)
    return round.place(replicationFactor)
  })
}

function checkReplicationFactor(replicationFactor: number, brokers: readonly UsableBroker[]): void {
  const refuse = (message: string): never => {
    throw new ControllerError(ErrorCode.INVALID_REPLICATION_FACTOR, message)
  }
  if (replicationFactor <= 0) {
    refuse(`Invalid replication factor ${replicationFactor}: the replication factor must be positive.`)
  }
  if (brokers.every((broker) => broker.fenced)) {
    refuse('All brokers are currently fenced, or have all their log directories cordoned.')
  }
  if (replicationFactor > brokers.length) {
    refuse(
      `The target replication factor of ${replicationFactor} cannot be reached because only ${brokers.length} broker(s) are registered or some brokers have all their log directories cordoned.`,
    )
  }
  if (replicationFactor > maxReplicationFactor(brokers)) {
    const machines = new Set(brokers.map(machineKeyOf)).size
    refuse(
      `The target replication factor of ${replicationFactor} cannot be reached because the usable brokers run on only ${machines} machine(s). ${SHARED_REPLICAS_ADVICE}.`,
    )
  }
}

function machineKeyOf({ id, machine }: UsableBroker): string | number {
  return machine?.name ?? id
}

/** Takes one broker from each machine in turn, so that skipping a used machine favors no broker. */
function alternateMachines(brokers: readonly UsableBroker[]): UsableBroker[] {
  return [...Map.groupBy(brokers, machineKeyOf).values()]
    .flatMap((machine) => machine.map((broker, turn) => ({ broker, turn })))
    .sort((a, b) => a.turn - b.turn)
    .map(({ broker }) => broker)
}

/** Selects brokers round-robin, in a random order. */
class Stripe {
  readonly #brokers: readonly UsableBroker[]
  #offset = 0

  constructor(brokers: readonly UsableBroker[], random: Random) {
    const sorted = brokers.toSorted((a, b) => a.id - b.id)
    this.#brokers = alternateMachines(shuffle(sorted, random))
  }

  get size(): number {
    return this.#brokers.length
  }

  /**
   * Advances by one broker per partition, which spreads the replicas of small topics too. The rack leads only every
   * `rackCount` partitions, so if that number shares a divisor with the number of brokers, some brokers would never
   * lead. An extra step whenever the pattern would repeat includes them.
   */
  startPartition(index: number, rackCount: number): void {
    if (this.size === 0) return
    const divisor = greatestCommonDivisor(this.size, rackCount)
    const period = (this.size * rackCount) / divisor
    const extraSteps = Math.floor(index / period) % divisor
    this.#offset = index + extraSteps
  }

  next(isAllowed: (broker: UsableBroker) => boolean): UsableBroker | null {
    for (let step = 0; step < this.size; step++) {
      const broker = this.#brokers[(this.#offset + step) % this.size]!
      if (isAllowed(broker)) return broker
    }
    return null
  }
}

interface Rack {
  readonly unfenced: Stripe
  readonly fenced: Stripe
}

/** One order of the racks and brokers, which lasts until every unfenced broker has had its turn to lead. */
class Round {
  readonly #racks: readonly Rack[]
  readonly #length: number
  #placedPartitions = 0

  constructor(brokers: readonly UsableBroker[], random: Random) {
    const byRack = Map.groupBy(brokers, ({ rack }) => rack)
    this.#racks = shuffle([...byRack.keys()].sort(byName), random).map((name) => {
      const rackBrokers = byRack.get(name)!
      const stripe = (isFenced: boolean) =>
        new Stripe(
          rackBrokers.filter(({ fenced }) => fenced === isFenced),
          random,
        )
      return { unfenced: stripe(false), fenced: stripe(true) }
    })
    this.#length = this.#racks.length * maxOf(this.#racks.map(({ unfenced }) => unfenced.size))
  }

  get isComplete(): boolean {
    return this.#placedPartitions === this.#length
  }

  place(replicationFactor: number): number[] {
    const count = this.#racks.length
    const index = this.#placedPartitions++
    for (const rack of this.#racks) {
      rack.unfenced.startPartition(index, count)
      rack.fenced.startPartition(index, count)
    }
    let at = index % count
    const replicas: UsableBroker[] = []
    let maxPerMachine = 1
    const isAllowed = (broker: UsableBroker): boolean => {
      const neighbors = replicas.filter((other) => machineKeyOf(other) === machineKeyOf(broker))
      return (
        neighbors.length < maxPerMachine &&
        !neighbors.some((other) => other === broker || excludeEachOther(other, broker))
      )
    }
    // Take the leader from the next rack that has an unfenced broker.
    while (replicas.length === 0) {
      const leader = this.#racks[at]!.unfenced.next(isAllowed)
      if (leader !== null) replicas.push(leader)
      at = (at + 1) % count
    }
    // This ends, because `checkReplicationFactor` has counted enough brokers that do not exclude each other.
    let exhaustedRacks = 0
    while (replicas.length < replicationFactor) {
      const rack = this.#racks[at]!
      const broker = rack.unfenced.next(isAllowed) ?? rack.fenced.next(isAllowed)
      if (broker !== null) replicas.push(broker)
      exhaustedRacks = broker === null ? exhaustedRacks + 1 : 0
      if (exhaustedRacks === count) [maxPerMachine, exhaustedRacks] = [maxPerMachine + 1, 0]
      at = (at + 1) % count
    }
    return replicas.map(({ id }) => id)
  }
}

function greatestCommonDivisor(a: number, b: number): number {
  return b === 0 ? a : greatestCommonDivisor(b, a % b)
}

/** Brokers without a rack come first. */
function byName(a: string | null, b: string | null): number {
  if (a === null || b === null) return a === b ? 0 : a === null ? -1 : 1
  return a < b ? -1 : a > b ? 1 : 0
}
