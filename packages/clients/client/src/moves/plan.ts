/**
 * Decides which partitions move to which brokers. Brokers get the same number of replicas, about the same number of
 * bytes and the same number of preferred leaders. The replicas of a partition stay on as many racks as before, or get
 * more.
 */
import { KafkaError } from '../errors.ts'

export interface PlanBroker {
  readonly id: number
  readonly rack: string | null
}

export interface PlacedPartition {
  readonly topic: string
  readonly partition: number
  /** The first one is the preferred leader. While the partition moves, these are its old brokers. */
  readonly replicas: readonly number[]
  readonly leader: number
  readonly isr: readonly number[]
  /** The size of one replica. */
  readonly bytes: number
  /** The target replicas of a reassignment already in progress. */
  readonly movingTo?: readonly number[]
}

export interface Move extends PlacedPartition {
  /** The brokers after the move. */
  readonly target: readonly number[]
}

/** The tolerated relative deviation of a broker's bytes from the average. Less is not worth the copying. */
const BYTES_TOLERANCE = 0.1

/** Plans the moves that drain a broker. Throws KafkaError if too few brokers remain. */
export function planDrain(brokers: readonly PlanBroker[], partitions: readonly PlacedPartition[], id: number): Move[] {
  const plan = new Plan(
    brokers.filter((broker) => broker.id !== id),
    partitions,
  )
  for (const entry of plan.entries) {
    if (entry.target.includes(id)) plan.replace(entry, id)
  }
  plan.balanceLeaders((entry) => entry.replicas.includes(id))
  return plan.moves()
}

/** Plans the moves that balance the brokers. */
export function planRebalance(brokers: readonly PlanBroker[], partitions: readonly PlacedPartition[]): Move[] {
  const plan = new Plan(brokers, partitions)
  plan.spreadOverRacks()
  plan.balanceReplicas()
  plan.balanceBytes()
  plan.balanceLeaders(() => true)
  return plan.moves(needsElection)
}

interface PlanEntry extends PlacedPartition {
  target: number[]
}

/** True if the preferred leader is in sync, but another broker is the leader. */
function needsElection({ leader, isr, target }: Move): boolean {
  return leader !== target[0] && isr.includes(target[0]!)
}

interface BrokerLoad {
  readonly id: number
  readonly entries: Set<PlanEntry>
  bytes: number
}

class Plan {
  readonly entries: readonly PlanEntry[]
  readonly #racks: ReadonlyMap<number, string | null>
  readonly #loads: ReadonlyMap<number, BrokerLoad>

  constructor(brokers: readonly PlanBroker[], partitions: readonly PlacedPartition[]) {
    this.entries = partitions.map((partition) => ({
      ...partition,
      target: [...(partition.movingTo ?? partition.replicas)],
    }))
    this.#racks = new Map(brokers.map(({ id, rack }) => [id, rack]))
    this.#loads = new Map(brokers.map(({ id }) => [id, { id, entries: new Set(), bytes: 0 }]))
    for (const entry of this.entries) {
      for (const id of entry.target) this.#updateLoad(id, entry, 1)
    }
  }

  moves(alsoInclude: (move: Move) => boolean = () => false): Move[] {
    return this.entries.filter(
      (entry) =>
        entry.target.length !== entry.replicas.length ||
        entry.target.some((id, index) => id !== entry.replicas[index]) ||
        alsoInclude(entry),
    )
  }

  /** Moves a replica off a broker, preferring rack diversity and then low load. */
  replace(entry: PlanEntry, from: number): void {
    const others = entry.target.filter((id) => id !== from)
    const candidates = [...this.#loads.values()].filter(({ id }) => !entry.target.includes(id))
    if (candidates.length === 0) {
      const { topic, partition, target } = entry
      throw new KafkaError(
        'INVALID_ARGUMENT',
        `cannot plan the reassignment: ${topic}-${partition} has ${target.length} ${target.length === 1 ? 'replica' : 'replicas'}, and no other broker can take over the replica on broker ${from}. Add a broker first`,
      )
    }
    const racks = ({ id }: BrokerLoad): number => this.#rackCount([...others, id])
    const [best] = candidates.sort(
      (a, b) => racks(b) - racks(a) || a.entries.size - b.entries.size || a.bytes - b.bytes || a.id - b.id,
    )
    this.#move(entry, from, best!.id)
  }

  /** No two replicas of a partition share a rack as long as another rack is free. */
  spreadOverRacks(): void {
    const racks = new Set(this.#racks.values()).size
    for (const entry of this.entries) {
      for (const id of [...entry.target].reverse()) {
        if (this.#rackCount(entry.target) >= Math.min(racks, entry.target.length)) break
        const rack = this.#racks.get(id)
        if (entry.target.some((other) => other !== id && this.#racks.get(other) === rack)) this.replace(entry, id)
      }
    }
  }

  balanceReplicas(): void {
    for (;;) {
      const loads = [...this.#loads.values()].sort((a, b) => b.entries.size - a.entries.size || b.bytes - a.bytes)
      if (!this.#moveOneReplica(loads)) return
    }
  }

  /** Moves one replica to a less loaded broker. Returns false if no move improves the balance. */
  #moveOneReplica(loads: readonly BrokerLoad[]): boolean {
    for (const heavier of loads) {
      for (const lighter of loads.toReversed()) {
        if (heavier.entries.size - lighter.entries.size < 2) break
        const ideal = Math.max(0, (heavier.bytes - lighter.bytes) / 2)
        const entry = closest(
          [...heavier.entries].filter((entry) => this.#canMove(entry, heavier.id, lighter.id)),
          (partition) => partition.bytes,
          ideal,
        )
        if (entry === null) continue
        this.#move(entry, heavier.id, lighter.id)
        return true
      }
    }
    return false
  }

  /** Exchanges large replicas for small ones, so that the number of replicas stays the same. */
  balanceBytes(): void {
    const total = [...this.#loads.values()].reduce((sum, { bytes }) => sum + bytes, 0)
    const tolerance = (BYTES_TOLERANCE * total) / this.#loads.size
    // Bound the iterations, because each swap may improve the balance only slightly.
    for (let left = this.entries.length; left > 0; left--) {
      const loads = [...this.#loads.values()].sort((a, b) => b.bytes - a.bytes)
      const heavier = loads[0]
      const lighter = loads.at(-1)
      if (heavier === undefined || lighter === undefined || heavier.bytes - lighter.bytes <= tolerance) return
      if (!this.#exchange(heavier, lighter, tolerance)) return
    }
  }

  #exchange(heavier: BrokerLoad, lighter: BrokerLoad, tolerance: number): boolean {
    const gap = heavier.bytes - lighter.bytes
    const small = [...lighter.entries]
      .filter((entry) => this.#canMove(entry, lighter.id, heavier.id))
      .sort((a, b) => a.bytes - b.bytes)
      .slice(0, 100)
    const pairs = [...heavier.entries]
      .filter((entry) => entry.bytes > tolerance / 2 && this.#canMove(entry, heavier.id, lighter.id))
      .flatMap((large) => small.map((partition) => ({ large, small: partition, bytes: large.bytes - partition.bytes })))
      .filter(({ bytes }) => bytes > 0 && bytes < gap)
    const best = closest(pairs, (pair) => pair.bytes, gap / 2)
    if (best === null) return false
    this.#move(best.large, heavier.id, lighter.id)
    this.#move(best.small, lighter.id, heavier.id)
    return true
  }

  /** Balances preferred leaders by reordering replicas, which copies no data. */
  balanceLeaders(mayChange: (entry: PlanEntry) => boolean): void {
    const ledByBroker = new Map([...this.#loads.keys()].map((id) => [id, new Set<PlanEntry>()]))
    for (const entry of this.entries) ledByBroker.get(entry.target[0]!)?.add(entry)
    const lead = (entry: PlanEntry, to: number): void => {
      ledByBroker.get(entry.target[0]!)?.delete(entry)
      ledByBroker.get(to)!.add(entry)
      entry.target = [to, ...entry.target.filter((id) => id !== to)]
    }
    for (let isEven = false; !isEven; ) {
      isEven = true
      for (const [id, entries] of [...ledByBroker].sort(([, a], [, b]) => b.size - a.size)) {
        const path = this.#findLeaderTransferPath(ledByBroker, id, entries.size - 2, mayChange)
        if (path === null) continue
        for (const { entry, to } of path) lead(entry, to)
        isEven = false
        break
      }
    }
  }

  /**
   * Finds a chain of partitions from a broker with many leaders to a broker with at most `limit`. Each partition in the
   * chain gets the next broker as its leader, so only the first and the last broker have a different number of leaders
   * after this.
   */
  #findLeaderTransferPath(
    ledByBroker: ReadonlyMap<number, ReadonlySet<PlanEntry>>,
    from: number,
    limit: number,
    mayChange: (entry: PlanEntry) => boolean,
  ): { entry: PlanEntry; to: number }[] | null {
    const reached = new Map<number, { entry: PlanEntry; to: number; before: number } | null>([[from, null]])
    for (const id of reached.keys()) {
      if (id !== from && ledByBroker.get(id)!.size <= limit) return pathTo(reached, id)
      for (const entry of ledByBroker.get(id)!) {
        if (!mayChange(entry)) continue
        for (const to of entry.target) {
          if (ledByBroker.has(to) && !reached.has(to)) reached.set(to, { entry, to, before: id })
        }
      }
    }
    return null
  }

  #canMove(entry: PlanEntry, from: number, to: number): boolean {
    if (entry.target.includes(to)) return false
    const after = entry.target.map((id) => (id === from ? to : id))
    return this.#rackCount(after) >= this.#rackCount(entry.target)
  }

  #rackCount(brokers: readonly number[]): number {
    return new Set(brokers.map((id) => this.#racks.get(id) ?? null)).size
  }

  #move(entry: PlanEntry, from: number, to: number): void {
    entry.target = entry.target.map((id) => (id === from ? to : id))
    this.#updateLoad(from, entry, -1)
    this.#updateLoad(to, entry, 1)
  }

  #updateLoad(id: number, entry: PlanEntry, sign: 1 | -1): void {
    const load = this.#loads.get(id)
    if (load === undefined) return
    load.bytes += sign * entry.bytes
    if (sign > 0) load.entries.add(entry)
    else load.entries.delete(entry)
  }
}

function pathTo(
  reached: ReadonlyMap<number, { entry: PlanEntry; to: number; before: number } | null>,
  end: number,
): { entry: PlanEntry; to: number }[] {
  const path: { entry: PlanEntry; to: number }[] = []
  for (let step = reached.get(end) ?? null; step !== null; step = reached.get(step.before) ?? null) path.unshift(step)
  return path
}

function closest<T>(all: readonly T[], valueOf: (item: T) => number, ideal: number): T | null {
  let best: T | null = null
  for (const partition of all) {
    if (best === null || Math.abs(valueOf(partition) - ideal) < Math.abs(valueOf(best) - ideal)) best = partition
  }
  return best
}

/** `orders-0`. */
export function nameOf({ topic, partition }: { readonly topic: string; readonly partition: number }): string {
  return `${topic}-${partition}`
}

/** The brokers that have to copy the partition. */
export function addedReplicas({ replicas, target }: Move): number[] {
  return target.filter((id) => !replicas.includes(id))
}
