/** The assignment that a plan is building, and the constraints on changing it. */
import { replicaAssignmentError } from '@ottla/base'
import {
  type ClusterLayout,
  clientTraffic,
  type MoveReason,
  type PlacedPartition,
  type PlanBroker,
  type PlanGoals,
} from '../model.ts'
import { type Load, LoadTable } from './load-table.ts'

const DEFAULT_MAX_DISK_USAGE = 0.8
/** A disk stops receiving replicas this far below the limit, so that it does not have to shed them again soon. */
const DISK_HEADROOM = 0.1
/** Not even a drain fills a disk beyond this. */
const CRITICAL_DISK_USAGE = 0.97
/** Disks whose usage differs by less are equally full, as when brokers share a file system. */
const SIMILAR_DISK_USAGE = 0.01
/** Relative to the counts, whose weight is 1. Client traffic is what saturates a broker's event loop. */
const CLIENT_TRAFFIC_WEIGHT = 8
const REPLICA_TRAFFIC_WEIGHT = 2

export interface BrokerSlot {
  readonly id: number
  /** Its position in the load tables. */
  readonly index: number
  readonly rack: string | null
  readonly machine: string
  readonly disk: PlanBroker['disk']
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
  readonly #incomingBytes: Float64Array
  readonly #outgoingBytes: Float64Array

  /** `brokerIds` also includes unregistered brokers that still have replicas. */
  constructor({ brokers }: ClusterLayout, brokerIds: ReadonlySet<number>, goals: PlanGoals) {
    const registered = new Map(brokers.map((broker) => [broker.id, broker]))
    const slots = [...brokerIds].map((id, index): BrokerSlot => {
      const { rack = null, host = '', disk = null, isAvailable = false } = registered.get(id) ?? {}
      const isDrained = goals.drain?.includes(id) === true
      const isAssignable = replicaAssignmentError([id], (brokerId) => registered.get(brokerId)) === null
      const isEligible = isAvailable && isAssignable && !isDrained
      return {
        id,
        index,
        rack,
        machine: JSON.stringify([rack, host]),
        disk,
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
    this.maxDiskUsage = goals.maxDiskUsage ?? DEFAULT_MAX_DISK_USAGE
    this.#maxBrokerReplicas = goals.maxBrokerReplicas ?? Infinity
    this.#incomingBytes = new Float64Array(slots.length)
    this.#outgoingBytes = new Float64Array(slots.length)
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
    return this.#peakDiskUsage(entry, broker) <= CRITICAL_DISK_USAGE
  }

  /** True if the broker's disk stays well below the limit with the replica. */
  hasHeadroom(entry: Entry, broker: BrokerSlot): boolean {
    return this.#peakDiskUsage(entry, broker) <= this.maxDiskUsage - DISK_HEADROOM
  }

  /** True if a move that is merely desirable harms neither fault tolerance nor the destination's disk. */
  canMove(entry: Entry, from: BrokerSlot, to: BrokerSlot): boolean {
    if (entry.target.includes(to) || !this.canHold(entry, to)) return false
    const isNoFuller = this.#peakDiskUsage(entry, to) <= this.finalDiskUsage(from) + SIMILAR_DISK_USAGE
    if (!isNoFuller && !this.hasHeadroom(entry, to)) return false
    return separation(to, entry.target, from) >= separation(from, entry.target)
  }

  /** The used fraction of the disk once all moves are complete. 0 if unknown. */
  finalDiskUsage({ disk, index }: BrokerSlot): number {
    if (disk === null) return 0
    return (disk.usedBytes + this.#incomingBytes[index]! - this.#outgoingBytes[index]!) / disk.totalBytes
  }

  /** Space that other moves will free does not count, because they may run later or never. */
  #peakDiskUsage(entry: Entry, broker: BrokerSlot): number {
    const { disk, index } = broker
    if (disk === null) return 0
    const bytes = needsCopy(entry, broker) ? entry.partition.bytes : 0
    return (disk.usedBytes + this.#incomingBytes[index]! + bytes) / disk.totalBytes
  }

  #account(entry: Entry, sign: 1 | -1): void {
    const { partition, target, replicaLoad, leaderLoad } = entry
    this.leaders.update(target[0]!.index, leaderLoad, sign)
    for (const broker of target) {
      this.replicas.update(broker.index, replicaLoad, sign)
      if (needsCopy(entry, broker)) this.#incomingBytes[broker.index]! += sign * replicaLoad.bytes
    }
    for (const id of partition.replicas) {
      const broker = this.#brokers.get(id)!
      if (!target.includes(broker)) this.#outgoingBytes[broker.index]! += sign * replicaLoad.bytes
    }
  }
}

export const Separation = { SHARED_MACHINE: 0, SHARED_RACK: 1, OWN_RACK: 2 } as const

/** How independently a broker fails from the other replicas, not counting one that is `leaving`. Higher is better. */
export function separation(broker: BrokerSlot, replicas: readonly BrokerSlot[], leaving?: BrokerSlot): number {
  let result: number = Separation.OWN_RACK
  for (const other of replicas) {
    if (other === broker || other === leaving || other.rack !== broker.rack) continue
    if (other.machine === broker.machine) return Separation.SHARED_MACHINE
    result = Separation.SHARED_RACK
  }
  return result
}

export function needsCopy({ partition }: Entry, { id }: BrokerSlot): boolean {
  return !partition.replicas.includes(id)
}

export function replaced(replicas: readonly BrokerSlot[], from: BrokerSlot, to: BrokerSlot): BrokerSlot[] {
  return replicas.map((broker) => (broker === from ? to : broker))
}

export function ledBy(replicas: readonly BrokerSlot[], leader: BrokerSlot): BrokerSlot[] {
  return [leader, ...replicas.filter((broker) => broker !== leader)]
}
