/** A local search for an even load. Every step lowers the imbalance that `LoadTable` defines, so it cannot cycle. */
import { type BrokerSlot, type Entry, ledBy, needsCopy, type Placement, replaced } from './placement.ts'

/** The price of a copy, per share of a broker's load. It favors changes of leadership, which copy nothing. */
const COPY_COST = 0.05
/** Smaller gains are rounding errors. */
const MIN_GAIN = 1e-12

export class LoadSearch {
  readonly #placement: Placement
  readonly #tolerance: number
  readonly #mayCopy: (entry: Entry) => boolean

  /** If `mayCopy` is false for a partition, the search only chooses its leader and redirects its planned copies. */
  constructor(placement: Placement, tolerance: number, mayCopy: (entry: Entry) => boolean) {
    this.#placement = placement
    this.#tolerance = tolerance
    this.#mayCopy = mayCopy
  }

  /** Gives the leadership to the replica where it evens out the load most. Returns false if there is none. */
  transferLeadership(entry: Entry): boolean {
    const { leader, cost } = this.#bestLeader(entry, null)
    if (cost > -MIN_GAIN) return false
    this.#placement.assign(entry, ledBy(entry.target, leader!), 'load')
    return true
  }

  /** Makes the best move of one replica, which may also change the leader. Returns false if none helps. */
  moveReplica(entry: Entry): boolean {
    const { replicas, leaders, eligible } = this.#placement
    const { target, replicaLoad, leaderLoad } = entry
    const sources = target
      .filter((from) => this.#mayLeave(entry, from))
      .map((from) => ({
        from,
        leaveCost: replicas.cost(from.index, replicaLoad, -1, this.#tolerance) - this.#copyCost(entry, from),
        remaining: this.#bestLeader(entry, from),
      }))
    const resignCost = leaders.cost(target[0]!.index, leaderLoad, -1, this.#tolerance)
    let best: BrokerSlot[] | null = null
    let bestCost = -MIN_GAIN
    for (const to of eligible) {
      const joinCost = replicas.cost(to.index, replicaLoad, 1, this.#tolerance)
      const leadCost = resignCost + leaders.cost(to.index, leaderLoad, 1, this.#tolerance)
      for (const { from, leaveCost, remaining } of sources) {
        const loadCost = leaveCost + joinCost + Math.min(leadCost, remaining.cost)
        if (loadCost >= bestCost) continue
        const cost = loadCost + this.#copyCost(entry, to)
        if (cost >= bestCost || !this.#placement.canMove(entry, from, to)) continue
        best = ledBy(replaced(target, from, to), leadCost < remaining.cost ? to : remaining.leader!)
        bestCost = cost
      }
    }
    if (best !== null) this.#placement.assign(entry, best, 'load')
    return best !== null
  }

  /** The leader of `second` takes over `first`, and passes `second` on. Returns false if that does not help. */
  relayLeadership(first: Entry, second: Entry): boolean {
    const { leaders } = this.#placement
    const from = first.target[0]!
    const via = second.target[0]!
    if (from === via || !first.target.includes(via) || !canLead(first, via)) return false
    const viaCost = leaders.exchangeCost(via.index, first.leaderLoad, second.leaderLoad, this.#tolerance)
    for (const to of second.target) {
      if (to === via || !canLead(second, to)) continue
      const endsCost =
        to === from
          ? leaders.exchangeCost(from.index, second.leaderLoad, first.leaderLoad, this.#tolerance)
          : leaders.cost(from.index, first.leaderLoad, -1, this.#tolerance) +
            leaders.cost(to.index, second.leaderLoad, 1, this.#tolerance)
      if (viaCost + endsCost > -MIN_GAIN) continue
      this.#placement.assign(first, ledBy(first.target, via), 'load')
      this.#placement.assign(second, ledBy(second.target, to), 'load')
      return true
    }
    return false
  }

  /** Exchanges the brokers of two replicas, which keep their roles. Returns false if no exchange helps. */
  swapReplicas(first: Entry, second: Entry): boolean {
    const placement = this.#placement
    for (const a of first.target) {
      if (second.target.includes(a) || !this.#mayLeave(first, a)) continue
      for (const b of second.target) {
        if (first.target.includes(b) || !this.#mayLeave(second, b)) continue
        if (this.#swapCost(a, first, b, second) + this.#swapCost(b, second, a, first) > -MIN_GAIN) continue
        if (!placement.canMove(first, a, b) || !placement.canMove(second, b, a)) continue
        placement.assign(first, replaced(first.target, a, b), 'load')
        placement.assign(second, replaced(second.target, b, a), 'load')
        return true
      }
    }
    return false
  }

  /** The cost for `broker` of giving up `lost`, and of taking over `gained` from `peer`. */
  #swapCost(broker: BrokerSlot, lost: Entry, peer: BrokerSlot, gained: Entry): number {
    const { replicas, leaders } = this.#placement
    const { index } = broker
    const copyCost = this.#copyCost(gained, broker) - this.#copyCost(lost, broker)
    const cost = copyCost + replicas.exchangeCost(index, gained.replicaLoad, lost.replicaLoad, this.#tolerance)
    const resigns = lost.target[0] === broker
    const leads = gained.target[0] === peer
    if (resigns && leads) return cost + leaders.exchangeCost(index, gained.leaderLoad, lost.leaderLoad, this.#tolerance)
    if (resigns) return cost + leaders.cost(index, lost.leaderLoad, -1, this.#tolerance)
    return leads ? cost + leaders.cost(index, gained.leaderLoad, 1, this.#tolerance) : cost
  }

  /** The cheapest leader among the replicas that stay. Keeping the current one costs nothing. */
  #bestLeader(entry: Entry, leaving: BrokerSlot | null): { leader: BrokerSlot | null; cost: number } {
    const { leaders } = this.#placement
    const current = entry.target[0]!
    const resignCost = leaders.cost(current.index, entry.leaderLoad, -1, this.#tolerance)
    let best = current === leaving ? { leader: null, cost: Infinity } : { leader: current, cost: 0 }
    for (const leader of entry.target) {
      if (leader === current || leader === leaving || !canLead(entry, leader)) continue
      const cost = resignCost + leaders.cost(leader.index, entry.leaderLoad, 1, this.#tolerance)
      if (cost < best.cost) best = { leader, cost }
    }
    return best
  }

  #mayLeave(entry: Entry, broker: BrokerSlot): boolean {
    return broker.isEligible && (needsCopy(entry, broker) || this.#mayCopy(entry))
  }

  #copyCost(entry: Entry, broker: BrokerSlot): number {
    return needsCopy(entry, broker) ? COPY_COST * this.#placement.replicas.share(entry.replicaLoad) : 0
  }
}

/** A new replica is in sync by the time its move completes. */
function canLead(entry: Entry, broker: BrokerSlot): boolean {
  return broker.isEligible && (entry.partition.isr.includes(broker.id) || needsCopy(entry, broker))
}
