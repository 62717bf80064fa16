/** The changes that take precedence over an even load. */
import { nameOf, type PlanProblem } from '../model.ts'
import {
  type BrokerSlot,
  type Entry,
  needsCopy,
  type Placement,
  replaced,
  Separation,
  separation,
} from './placement.ts'

/** A full disk is relieved to this far below the limit, so that it does not exceed it again at once. */
const RELIEF_MARGIN = 0.05

/**
 * Gives a partition `factor` replicas, none of them lost or on a drained broker. If it returns a problem, it has at
 * most replaced some dead replicas.
 */
export function reassignReplicas(placement: Placement, entry: Entry, factor: number): PlanProblem | null {
  const { partition } = entry
  const isDown = ({ id, isAvailable }: BrokerSlot): boolean => !isAvailable && !partition.isr.includes(id)
  const mustLeave = ({ id, isDrained }: BrokerSlot): boolean =>
    isDrained || partition.lostReplicas?.includes(id) === true
  // An earlier attempt may still be waiting for a destination that has since failed.
  const failed = entry.target.filter((broker) => needsCopy(entry, broker) && isDown(broker))
  const isDrained =
    entry.target.some(mustLeave) || (failed.length > 0 && partition.replicas.some((id) => placement.isDrained(id)))
  if (!isDrained && factor === entry.target.length) return null
  if (partition.leader < 0) {
    return {
      kind: 'offline',
      message: `${nameOf(partition)} is offline, and cannot move until one of its replicas returns`,
    }
  }
  // The controller completes a reduction only once all remaining replicas are in sync, so lagging ones go first.
  const surplus = Math.max(0, entry.target.length - factor)
  const allowed = entry.target.filter((broker) => broker.isAssignable && !mustLeave(broker) && !failed.includes(broker))
  const lagging = allowed.filter(({ id }) => !partition.isr.includes(id)).slice(0, surplus)
  const target = allowed.filter((broker) => !lagging.includes(broker))
  while (target.length > factor) target.splice(target.indexOf(mostDispensable(placement, entry, target)), 1)
  while (target.length < factor) {
    const candidates = placement.eligible.filter(
      (broker) => !target.includes(broker) && placement.canHold(entry, broker),
    )
    const broker = bestDestination(placement, entry, target, candidates)
    if (broker === null) break
    target.push(broker)
  }
  const missing = factor - target.length
  if (missing === 0) {
    placement.assign(entry, target, isDrained ? 'drain' : 'replication-factor')
    return null
  }
  const shortage = `${nameOf(partition)} needs ${factor} ${factor === 1 ? 'broker' : 'brokers'}, but only ${target.length} can hold it`
  const message = `${shortage}. Add a broker, or check for brokers that are down, cordoned or full`
  const dead = entry.target.filter(
    (broker) => mustLeave(broker) && broker.isAssignable && isDown(broker) && !failed.includes(broker),
  )
  if (surplus > 0 || dead.length < missing) return { kind: 'no-broker', message }
  // One more live replica can make the partition writable again. The dead ones that stay preserve its factor.
  if (target.some((broker) => !entry.target.includes(broker))) {
    placement.assign(entry, [...target, ...dead.slice(0, missing)], 'drain')
  }
  return { kind: 'unreplaced', message }
}

/** Moves replicas that share a rack or a machine, if another one is free. */
export function separateReplicas(placement: Placement, entry: Entry): void {
  // Replicas on one machine get the first choice. Followers go before the leader, whose move clients would notice.
  for (const level of [Separation.SHARED_MACHINE, Separation.SHARED_RACK]) {
    for (const from of entry.target.toReversed()) {
      if (separation(from, entry.target) !== level) continue
      const others = entry.target.filter((broker) => broker !== from)
      const candidates = placement.eligible.filter(
        (broker) => separation(broker, others) > level && placement.canMove(entry, from, broker),
      )
      const to = bestDestination(placement, entry, others, candidates)
      if (to !== null) placement.assign(entry, replaced(entry.target, from, to), 'rack')
    }
  }
}

/** Moves replicas off the disks that exceed the limit. */
export function* relieveDisks(placement: Placement, entries: readonly Entry[]): Generator<void, PlanProblem[]> {
  const isFull = (broker: BrokerSlot): boolean => placement.finalDiskUsage(broker) > placement.maxDiskUsage
  const full = new Set(placement.eligible.filter(isFull))
  if (full.size === 0) return []
  for (const entry of entries) {
    for (const from of entry.target) {
      if (!full.has(from) || entry.partition.bytes === 0) continue
      const others = entry.target.filter((broker) => broker !== from)
      const candidates = placement.eligible.filter(
        (broker) => placement.hasHeadroom(entry, broker) && placement.canMove(entry, from, broker),
      )
      const to = bestDestination(placement, entry, others, candidates)
      if (to !== null) placement.assign(entry, replaced(entry.target, from, to), 'disk')
      if (placement.finalDiskUsage(from) <= placement.maxDiskUsage - RELIEF_MARGIN) full.delete(from)
    }
    yield
  }
  return [...full].filter(isFull).map(({ id }) => ({
    kind: 'disk-full',
    message: `the disk of broker ${id} stays more than ${Math.round(placement.maxDiskUsage * 100)}% full, because no other broker can take its replicas. Add capacity or lower retention`,
  }))
}

function bestDestination(
  placement: Placement,
  entry: Entry,
  others: readonly BrokerSlot[],
  candidates: readonly BrokerSlot[],
): BrokerSlot | null {
  return lowestRanked(candidates, (broker) => [
    -separation(broker, others),
    Number(!placement.hasHeadroom(entry, broker)),
    placement.replicas.cost(broker.index, entry.replicaLoad, 1, 0),
  ])
}

function mostDispensable(placement: Placement, entry: Entry, replicas: readonly BrokerSlot[]): BrokerSlot {
  const { leader } = entry.partition
  return lowestRanked(replicas, (broker) => [
    separation(broker, replicas),
    Number(broker.id === leader),
    placement.replicas.cost(broker.index, entry.replicaLoad, -1, 0),
  ])!
}

/** Compares ranks lexicographically. */
function lowestRanked(brokers: readonly BrokerSlot[], rankOf: (broker: BrokerSlot) => number[]): BrokerSlot | null {
  let best: BrokerSlot | null = null
  let bestRank: number[] = []
  for (const broker of brokers) {
    const rank = rankOf(broker)
    const index = rank.findIndex((value, position) => value !== bestRank[position])
    if (best !== null && (index < 0 || rank[index]! > bestRank[index]!)) continue
    best = broker
    bestRank = rank
  }
  return best
}
