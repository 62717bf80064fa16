/** The input and output of the move planner. */
import { type OnMachine } from '@ottla/protocol'
import type { TopicPartition } from '../engine/call-leaders.ts'

export interface PlanBroker extends OnMachine {
  readonly id: number
  readonly rack: string | null
  /** Without a declared machine, the plan prefers to separate brokers that have the same rack and host. */
  readonly host: string
  /** False if it is fenced, shutting down, or has a slow disk. It then receives no replicas or leaderships. */
  readonly isAvailable: boolean
  readonly isCordoned: boolean
  /** The online log directories whose size is known. */
  readonly directories: readonly PlanDirectory[]
}

export interface PlanDirectory {
  readonly path: string
  /** Both sizes describe its file system. */
  readonly totalBytes: number
  readonly usedBytes: number
  readonly isCordoned: boolean
  /** The size of each replica in it, by `nameOf`. */
  readonly replicaBytes: ReadonlyMap<string, number>
}

export interface PlacedPartition extends TopicPartition {
  /** The first one is the preferred leader. While the partition moves, these are its old brokers. */
  readonly replicas: readonly number[]
  /** -1 if the partition is offline. */
  readonly leader: number
  readonly isr: readonly number[]
  /** The size of one replica. */
  readonly bytes: number
  /** The traffic of producers and consumers. Apache Kafka's brokers do not report it. */
  readonly bytesInPerSecond?: number
  readonly bytesOutPerSecond?: number
  /** The target replicas of a reassignment already in progress. */
  readonly movingTo?: readonly number[]
  /** Unavailable brokers that have lost this replica with a log directory. It leaves them as if they were drained. */
  readonly lostReplicas?: readonly number[]
  /** Its load counts, but it moves only to leave a drained broker or to change its replication factor. */
  readonly isPinned?: boolean
}

export interface ClusterLayout {
  /** All registered brokers. */
  readonly brokers: readonly PlanBroker[]
  readonly partitions: readonly PlacedPartition[]
}

export interface PlanGoals {
  /** The brokers that must give up all their replicas. */
  readonly drain?: readonly number[]
  /** New replication factors, by topic. */
  readonly replicationFactors?: ReadonlyMap<string, number>
  /**
   * Also separates replicas, relieves full disks and evens out the load. `coarse` ignores differences that
   * fluctuating load could explain, so it finds nothing to do after a `fine` plan until the load has really changed.
   */
  readonly balance?: 'fine' | 'coarse'
  /** The fraction of a disk above which a log directory sheds replicas. Default: 0.8. */
  readonly maxDiskUsage?: number
  /** The number of replicas at which a broker receives no more. Default: no limit. */
  readonly maxBrokerReplicas?: number
}

export interface Move extends PlacedPartition {
  /** The brokers after the move. */
  readonly target: readonly number[]
}

/** In order of urgency. */
export const MOVE_REASONS = ['drain', 'replication-factor', 'disk', 'rack', 'load', 'leader'] as const
export type MoveReason = (typeof MOVE_REASONS)[number]

export interface PlannedMove extends Move {
  readonly reason: MoveReason
}

/** Something that the goals call for, but that the plan does not achieve. */
export interface PlanProblem {
  /** `unreplaced`: too few brokers remain to replace all the dead replicas of a partition. */
  readonly kind: 'no-broker' | 'unreplaced' | 'offline' | 'disk-full' | 'missing-rack' | 'unmovable'
  /** Describes the first case of this kind, and counts the others. */
  readonly message: string
}

export interface Plan {
  /** The most urgent first. They are safe to execute in any order, or only in part. */
  readonly moves: readonly PlannedMove[]
  readonly problems: readonly PlanProblem[]
}

/** `orders-0`. */
export function nameOf({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`
}

/** `log directory /data of broker 1`. */
export function directoryName(brokerId: number, { path }: PlanDirectory): string {
  return `log directory ${path} of broker ${brokerId}`
}

/** The used fraction of the directory's file system. */
export function diskUsage({ usedBytes, totalBytes }: PlanDirectory): number {
  return usedBytes / totalBytes
}

/** The brokers that have to copy the partition. */
export function addedReplicas({ replicas, target }: Pick<Move, 'replicas' | 'target'>): number[] {
  return target.filter((id) => !replicas.includes(id))
}

/** Bytes that the new brokers of a partition have to copy. */
export function copiedBytes(move: Move): number {
  return move.bytes * addedReplicas(move).length
}

/** The bytes per second that the partition's leader exchanges with clients. */
export function clientTraffic({ bytesInPerSecond = 0, bytesOutPerSecond = 0 }: PlacedPartition): number {
  return bytesInPerSecond + bytesOutPerSecond
}

/** The partitions with the replicas and leaders that the moves give them. */
export function afterMoves(partitions: readonly PlacedPartition[], moves: readonly Move[]): PlacedPartition[] {
  const targets = new Map(moves.map((move) => [nameOf(move), move.target]))
  return partitions.map((partition) => {
    const replicas = targets.get(nameOf(partition))
    return replicas === undefined ? partition : { ...partition, replicas, leader: replicas[0]! }
  })
}
