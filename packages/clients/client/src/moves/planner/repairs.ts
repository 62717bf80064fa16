/** The changes that take precedence over an even load. */
import { excludeEachOther, SHARED_REPLICAS_ADVICE } from '@ottla/protocol'
import { directoryName, nameOf, type PlanDirectory, type PlanProblem } from '../model.ts'
import {
  type BrokerSlot,
  type Entry,
  isLagging,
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
  const hasRoom = (broker: BrokerSlot): boolean => !target.includes(broker) && placement.canHold(entry, broker)
  while (target.length < factor) {
    const candidates = placement.eligible.filter((broker) => hasRoom(broker) && canJoin(broker, target))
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
  const message = placement.eligible.some(hasRoom)
    ? `${shortage} on different machines. Add a machine. ${SHARED_REPLICAS_ADVICE}`
    : `${shortage}. Add a broker, or check for brokers that are down, cordoned or full`
  const dead = entry.target.filter(
    (broker) => mustLeave(broker) && broker.isAssignable && isDown(broker) && !failed.includes(broker),
  )
  if (surplus > 0 || dead.length < missing) return { kind: 'no-broker', message }
  // One more live replica can make the partition writable again. The dead ones that stay preserve its factor.
  const added = target.filter((broker) => !entry.target.includes(broker))
  const staying = dead.filter((broker) => canJoin(broker, added)).slice(0, missing)
  if (added.length > 0 && staying.length === missing) placement.assign(entry, [...target, ...staying], 'drain')
  return { kind: 'unreplaced', message }
}

function canJoin(broker: BrokerSlot, replicas: readonly BrokerSlot[]): boolean {
  return !replicas.some((other) => excludeEachOther(other, broker))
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

/**
 * Moves replicas out of the log directories that exceed the limit. Replicas on a completely full disk have left the
 * ISR. Replacing them restores redundancy, whereas the in-sync replicas of such a partition stay where they are.
 */
export function* relieveDisks(placement: Placement, entries: readonly Entry[]): Generator<void, PlanProblem[]> {
  const { eligible, maxDiskUsage } = placement
  const fullDirectoriesOf = ({ disks }: BrokerSlot): PlanDirectory[] =>
    disks.directories.filter((directory) => disks.finalUsageOf(directory) > maxDiskUsage)
  const full = new Set(eligible.flatMap(fullDirectoriesOf))
  if (full.size === 0) return []
  for (const entry of entries) {
    const lagging = laggingReplicas(entry)
    const worthMoving = lagging.length > 0 || entry.partition.bytes === 0 ? lagging : entry.target
    for (const from of worthMoving) {
      const directory = from.disks.directoryOf(entry.partition)
      if (directory === undefined || !full.has(directory)) continue
      const others = entry.target.filter((broker) => broker !== from)
      const candidates = eligible.filter(
        (broker) => placement.hasHeadroom(entry, broker) && placement.canMove(entry, from, broker),
      )
      const to = bestDestination(placement, entry, others, candidates)
      if (to !== null) placement.assign(entry, replaced(entry.target, from, to), 'disk')
      if (from.disks.finalUsageOf(directory) <= maxDiskUsage - RELIEF_MARGIN) full.delete(directory)
    }
    yield
  }
  return eligible.flatMap((broker) =>
    fullDirectoriesOf(broker).map((directory) => unrelieved(broker, directory, maxDiskUsage)),
  )
}

function unrelieved({ id, disks }: BrokerSlot, directory: PlanDirectory, maxUsage: number): PlanProblem {
  const state = `${directoryName(id, directory)} stays more than ${Math.round(maxUsage * 100)}% full`
  if (directory.replicaBytes.size === 0) {
    return { kind: 'disk-full', message: `${state}, although it holds no replicas. Free space on its disk` }
  }
  const sibling = disks.directories.find((other) => !other.isCordoned && disks.finalUsageOf(other) <= maxUsage)
  const remedy = sibling === undefined ? 'add capacity' : `move replicas to ${sibling.path}`
  return {
    kind: 'disk-full',
    message: `${state}, because too little of its data can move to other brokers. Free space, lower retention, or ${remedy}`,
  }
}

/** The existing replicas in the target that are out of sync. */
export function laggingReplicas(entry: Entry): BrokerSlot[] {
  return entry.target.filter((broker) => isLagging(entry, broker))
}

function bestDestination(
  placement: Placement,
  entry: Entry,
  others: readonly BrokerSlot[],
  candidates: readonly BrokerSlot[],
): BrokerSlot | null {
  return lowestRanked(candidates, (broker) => [
    Number(isLagging(entry, broker)),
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
