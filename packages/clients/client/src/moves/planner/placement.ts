/** The assignment that a plan is building, and the constraints on changing it. */
import {
  DEFAULT_MAX_DISK_USAGE,
  DISK_HEADROOM,
  excludeEachOther,
  type OnMachine,
  replicaAssignmentError,
} from '@ottla/protocol'
import { type ClusterLayout, clientTraffic, type MoveReason, type PlacedPartition, type PlanGoals } from '../model.ts'
import { BrokerDisks } from './broker-disks.ts'
import { type Load, LoadTable } from './load-table.ts'

/** Not even a drain fills a disk beyond this. */
const CRITICAL_DISK_USAGE = 0.97
/** Disks whose usage differs by less are equally full, as when brokers share a file system. */
const SIMILAR_DISK_USAGE = 0.01
/** Relative to the counts, whose weight is 1. Client traffic is what saturates a broker's event loop. */
const CLIENT_TRAFFIC_WEIGHT = 8
const REPLICA_TRAFFIC_WEIGHT = 2

export interface BrokerSlot extends OnMachine {
  readonly id: number
  /** Its position in the load tables. */
  readonly index: number
  readonly rack: string | null
  /** Equal for brokers that share a machine, or appear to. */
  readonly location: string
  readonly disks: BrokerDisks
  readonly isAvailable: boolean
  readonly isDrained: boolean
  /** False if the controller rejects every assignment that includes it. */
  readonly isAssignable: boolean
  /** True if it may receive replicas and leaderships. */
  readonly isEligible: boolean
}

/** Only `Placement.assign` changes an entry. */
export interface Entry {
  readonly partition: PlacedPartition
  readonly replicaLoad: Load
  readonly leaderLoad: Load
  target: readonly BrokerSlot[]
  /** The reason for its first change. */
  reason: MoveReason | null
}

export class Placement {
  readonly eligible: readonly BrokerSlot[]
  readonly replicas: LoadTable
  readonly leaders: LoadTable
  readonly maxDiskUsage: number
  readonly #maxBrokerReplicas: number
  readonly #brokers: ReadonlyMap<number, BrokerSlot>

  /** `brokerIds` also includes unregistered brokers that still have replicas. */
  constructor({ brokers }: ClusterLayout, brokerIds: ReadonlySet<number>, goals: PlanGoals) {
    this.maxDiskUsage = goals.maxDiskUsage ?? DEFAULT_MAX_DISK_USAGE
    const registered = new Map(brokers.map((broker) => [broker.id, broker]))
    const slots = [...brokerIds].map((id, index): BrokerSlot => {
      const { rack = null, host = '', machine, directories = [], isAvailable = false } = registered.get(id) ?? {}
      const isDrained = goals.drain?.includes(id) === true
      const isAssignable = replicaAssignmentError([id], (brokerId) => registered.get(brokerId)) === null
      const isEligible = isAvailable && isAssignable && !isDrained
      return {
        id,
        index,
        rack,
        machine,
        location: machine?.name ?? JSON.stringify([rack, host]),
        disks: new BrokerDisks(directories, this.maxDiskUsage),
        isAvailable,
        isDrained,
        isAssignable,
        isEligible,
      }
    })
    this.#brokers = new Map(slots.map((slot) => [slot.id, slot]))
    this.eligible = slots.filter(({ isEligible }) => isEligible)
    this.replicas = new LoadTable(slots.length, this.eligible.length, REPLICA_TRAFFIC_WEIGHT)
    this.leaders = new LoadTable(slots.length, this.eligible.length, CLIENT_TRAFFIC_WEIGHT)
    this.#maxBrokerReplicas = goals.maxBrokerReplicas ?? Infinity
  }

  add(partition: PlacedPartition): Entry {
    const { topic, bytes, bytesInPerSecond = 0, replicas, movingTo = replicas } = partition
    const entry: Entry = {
      partition,
      replicaLoad: this.replicas.createLoad(topic, bytes, bytesInPerSecond),
      leaderLoad: this.leaders.createLoad(topic, 0, clientTraffic(partition)),
      target: movingTo.map((id) => this.#brokers.get(id)!),
      reason: null,
    }
    this.#account(entry, 1)
    return entry
  }

  assign(entry: Entry, target: readonly BrokerSlot[], reason: MoveReason): void {
    this.#account(entry, -1)
    entry.target = target
    entry.reason ??= reason
    this.#account(entry, 1)
  }

  isDrained(brokerId: number): boolean {
    return this.#brokers.get(brokerId)!.isDrained
  }

  /** True if the broker can store the replica at all. */
  canHold(entry: Entry, broker: BrokerSlot): boolean {
    if (this.replicas.count(broker.index) >= this.#maxBrokerReplicas) return false
    return peakUsage(entry, broker) <= CRITICAL_DISK_USAGE
  }

  /** True if the broker stays well below the limit with the replica, and the replica's directory does not exceed it. */
  hasHeadroom(entry: Entry, broker: BrokerSlot): boolean {
    if (peakUsage(entry, broker) > this.maxDiskUsage - DISK_HEADROOM) return false
    return peakDirectoryUsage(entry, broker) <= this.maxDiskUsage
  }

  /** True if a move that is merely desirable harms neither fault tolerance nor the destination's disk. */
  canMove(entry: Entry, from: BrokerSlot, to: BrokerSlot): boolean {
    if (entry.target.includes(to) || isLagging(entry, to) || !this.canHold(entry, to)) return false
    if (entry.target.some((other) => other !== from && excludeEachOther(other, to))) return false
    const isNoFuller = peakDirectoryUsage(entry, to) <= from.disks.finalUsage() + SIMILAR_DISK_USAGE
    if (!isNoFuller && !this.hasHeadroom(entry, to)) return false
    return separation(to, entry.target, from) >= separation(from, entry.target)
  }

  #account(entry: Entry, sign: 1 | -1): void {
    const { partition, target, replicaLoad, leaderLoad } = entry
    this.leaders.update(target[0]!.index, leaderLoad, sign)
    for (const broker of target) {
      this.replicas.update(broker.index, replicaLoad, sign)
      if (needsCopy(entry, broker)) broker.disks.countIncoming(partition, sign)
    }
    for (const id of partition.replicas) {
      const broker = this.#brokers.get(id)!
      if (!target.includes(broker)) broker.disks.countOutgoing(partition, sign)
    }
  }
}

function peakUsage(entry: Entry, broker: BrokerSlot): number {
  return broker.disks.peakUsage(needsCopy(entry, broker) ? entry.partition.bytes : 0)
}

/** Of the directory that would hold the replica. One that returns to its broker within a plan stays where it is. */
function peakDirectoryUsage(entry: Entry, broker: BrokerSlot): number {
  const { disks } = broker
  const current = needsCopy(entry, broker) ? undefined : disks.directoryOf(entry.partition)
  return current === undefined ? disks.peakDestinationUsage(entry.partition.bytes) : disks.peakUsageOf(current)
}

export const Separation = { SHARED_MACHINE: 0, SHARED_RACK: 1, OWN_RACK: 2 } as const

/** How independently a broker fails from the other replicas, not counting one that is `leaving`. Higher is better. */
export function separation(broker: BrokerSlot, replicas: readonly BrokerSlot[], leaving?: BrokerSlot): number {
  let result: number = Separation.OWN_RACK
  for (const other of replicas) {
    if (other === broker || other === leaving) continue
    if (other.location === broker.location) return Separation.SHARED_MACHINE
    if (other.rack === broker.rack) result = Separation.SHARED_RACK
  }
  return result
}

export function needsCopy({ partition }: Entry, { id }: BrokerSlot): boolean {
  return !partition.replicas.includes(id)
}

/** True if the broker already has a replica, which is out of sync. */
export function isLagging(entry: Entry, broker: BrokerSlot): boolean {
  return !needsCopy(entry, broker) && !entry.partition.isr.includes(broker.id)
}

export function replaced(replicas: readonly BrokerSlot[], from: BrokerSlot, to: BrokerSlot): BrokerSlot[] {
  return replicas.map((broker) => (broker === from ? to : broker))
}

export function ledBy(replicas: readonly BrokerSlot[], leader: BrokerSlot): BrokerSlot[] {
  return [leader, ...replicas.filter((broker) => broker !== leader)]
}
