/**
 * Chooses the brokers for the replicas of new partitions. Round-robin over racks, and over the brokers of each rack,
 * balances leaders and followers. Unfenced brokers come before fenced ones. The first replica leads and is never on a
 * fenced broker.
 *
 * The order is shuffled for each topic and after each round. With a fixed order, every partition that a broker leads
 * would have the same second replica, which would inherit all of them when that broker fails.
 */
import { type Random } from '@ottla/base'
import { maxOf, shuffle } from '@ottla/base/arrays'
import { ErrorCode } from '@ottla/protocol'
import { ControllerError } from '../controller-error.ts'

export interface UsableBroker {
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
}

/** Selects brokers round-robin, in a random order. */
class Stripe {
  readonly #ids: readonly number[]
  #offset = 0
  #taken = 0

  constructor(ids: readonly number[], random: Random) {
    this.#ids = shuffle(
      ids.toSorted((a, b) => a - b),
      random,
    )
  }

  get size(): number {
    return this.#ids.length
  }

  /**
   * Advances by one broker per partition, which spreads the replicas of small topics too. The rack leads only every
   * `rackCount` partitions, so if that number shares a divisor with the number of brokers, some brokers would never
   * lead. An extra step whenever the pattern would repeat includes them.
   */
  startPartition(index: number, rackCount: number): void {
    if (this.#ids.length === 0) return
    const divisor = greatestCommonDivisor(this.#ids.length, rackCount)
    const period = (this.#ids.length * rackCount) / divisor
    const extraSteps = Math.floor(index / period) % divisor
    this.#taken = 0
    this.#offset = index + extraSteps
  }

  next(): number | null {
    if (this.#taken >= this.#ids.length) return null
    return this.#ids[(this.#offset + this.#taken++) % this.#ids.length]!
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
      const ids = (fenced: boolean) =>
        rackBrokers.filter((broker) => broker.fenced === fenced).map((broker) => broker.id)
      return { unfenced: new Stripe(ids(false), random), fenced: new Stripe(ids(true), random) }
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
    const replicas: number[] = []
    // Take the leader from the next rack that has an unfenced broker.
    while (replicas.length === 0) {
      const leader = this.#racks[at]!.unfenced.next()
      if (leader !== null) replicas.push(leader)
      at = (at + 1) % count
    }
    while (replicas.length < replicationFactor) {
      const rack = this.#racks[at]!
      const broker = rack.unfenced.next() ?? rack.fenced.next()
      if (broker !== null) replicas.push(broker)
      at = (at + 1) % count
    }
    return replicas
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
