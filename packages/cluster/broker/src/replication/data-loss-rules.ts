/** The decisions of `DataLossMonitor`. They depend only on the partition's metadata. */
import type { Uuid } from '@ottla/base'
import {
  awaitsCatchUp,
  DIRECTORY_INCOMPLETE,
  DIRECTORY_LOST,
  directoryOf,
  isOnlineDirectory,
  isReportedOffline,
  LEADER_NONE,
  LEADER_RECOVERING,
  type PartitionRegistration,
} from '@ottla/metadata'

/** What has become of records that this broker's recovery found to be missing. */
export function judgeSuspectedLoss(
  partition: PartitionRegistration,
  brokerId: number,
  isElrEnabled: boolean,
): 'pending' | 'restored' | 'lost' {
  const { replicas, leader, isr, leaderRecoveryState } = partition
  if (replicas.length === 1) return 'lost'
  if (leader === LEADER_NONE || !isr.includes(brokerId)) return 'pending'
  if (leader !== brokerId) return 'restored'
  // A suspect replica leaves the ELR, so it wins a clean election only with all the records of an eligible one.
  return isElrEnabled && leaderRecoveryState !== LEADER_RECOVERING ? 'restored' : 'lost'
}

/** True if no other replica can take over from this damaged one without an operator's consent. */
export function isBeyondRepair(partition: PartitionRegistration, brokerId: number): boolean {
  const { leader, isr, elr, lastKnownElr } = partition
  if (leader !== LEADER_NONE) return leader === brokerId && isr.length === 1
  const eligible = [...isr, ...elr]
  const candidates = eligible.length > 0 ? eligible : lastKnownElr
  return candidates.every((id) => id === brokerId || id === LEADER_NONE || isReportedOffline(partition, id))
}

/** True if the replica is assigned to a directory that is not among the broker's `directories`. */
export function hasLostDisk(partition: PartitionRegistration, brokerId: number, directories: readonly Uuid[]): boolean {
  const directory = directoryOf(partition, brokerId)
  return directory !== DIRECTORY_LOST && !awaitsCatchUp(directory) && !isOnlineDirectory(directory, directories)
}

/** True if this broker was elected in place of the last in-sync replica, whose log is gone. */
export function succeedsLostLeader(
  before: PartitionRegistration,
  after: PartitionRegistration,
  brokerId: number,
): boolean {
  const isElected = before.leader === LEADER_NONE && after.leader === brokerId
  if (!isElected || after.leaderRecoveryState !== LEADER_RECOVERING) return false
  return before.lastKnownElr.some((id) => id !== brokerId && directoryOf(after, id) === DIRECTORY_INCOMPLETE)
}

/** True if this broker was elected without the replicas that last had all committed records. */
export function bypassesAbsentReplicas(
  before: PartitionRegistration,
  after: PartitionRegistration,
  brokerId: number,
  isReachable: (replicaId: number) => boolean,
): boolean {
  const isElected = before.leader !== brokerId && after.leader === brokerId
  if (!isElected || after.leaderRecoveryState !== LEADER_RECOVERING) return false
  const eligible = [...before.isr, ...before.elr]
  // After a quorum recovery, nothing tells which replicas or disks last had all committed records.
  if (eligible.length === 0 && before.lastKnownElr.length === 0) return true
  const incumbents = eligible.length > 0 ? eligible : before.lastKnownElr.filter((id) => id !== LEADER_NONE)
  return incumbents.length > 0 && !incumbents.some((id) => id === brokerId || isReachable(id))
}
