/**
 * Decides what a broker reports as the directory of a replica. The controller does not elect a replica whose directory
 * is offline, and removes it from the ISR (KIP-858). So a broker can take one replica offline with Kafka's own
 * protocol:
 *
 * | report | meaning | it ends when |
 * | --- | --- | --- |
 * | `incomplete` | the replica has lost records or is outdated, and is copied again | the leader has added it to the ISR |
 * | `awaited` | the partition has no leader, and the replica's directory was removed | it returns, or there is a leader |
 * | `lost` | the replica is damaged, or its disk is full | it is copied again, or the disk has space |
 * | `online` | the real directory | |
 */
import type { Uuid } from '@ottla/base'
import {
  DIRECTORY_AWAITED,
  DIRECTORY_INCOMPLETE,
  DIRECTORY_UNVERIFIED,
  directoryOf,
  isOnlineDirectory,
  isReportedOffline,
  LEADER_NONE,
  type PartitionRegistration,
} from '@ottla/metadata'

export type ReplicaHealth = 'online' | 'lost' | 'incomplete' | 'awaited'

export interface LocalReplica {
  readonly brokerId: number
  readonly registration: PartitionRegistration
  /** The online directories of this broker. */
  readonly directories: readonly Uuid[]
  readonly minInsyncReplicas: number
  /** The cluster has eligible leader replicas (KIP-966). Without them, the last member of an ISR can never leave it. */
  readonly isElrEnabled: boolean
  /**
   * `unreadable`: the log could not be opened. `damaged`: it has a bad batch, and the rest works. `outdated`: see
   * `Partition.isOutdated`.
   */
  readonly logState: 'good' | 'full' | 'outdated' | 'damaged' | 'unreadable'
  /** True if the log has never held a record. */
  readonly isNew: boolean
  /** The log should have existed at startup, and did not. */
  readonly wasMissing: boolean
  /** The log stands in for one in a directory that may return to `log.dirs`. */
  readonly awaitsDirectory: boolean
  readonly allowsUncleanElection: boolean
}

export function healthOf(replica: LocalReplica): ReplicaHealth {
  const { brokerId, registration, logState } = replica
  if (isAwaited(replica)) return 'awaited'
  // Nothing could replace the only replica.
  if (registration.replicas.length === 1) return 'online'
  if (logState === 'outdated' || isIncomplete(replica)) return 'incomplete'
  if (logState === 'good') return 'online'
  if (logState === 'unreadable') return 'lost'
  if (registration.leader === LEADER_NONE) return isLastResortLeader(replica) ? 'online' : 'lost'
  if (!registration.isr.includes(brokerId)) return 'lost'
  const peers = registration.isr.filter((id) => id !== brokerId && !isReportedOffline(registration, id)).length
  // A follower with one corrupt batch still stores new records, so it stays online while writes depend on it.
  const staysUseful = logState === 'damaged' && registration.leader !== brokerId
  const needed = staysUseful ? Math.min(replica.minInsyncReplicas, registration.replicas.length - 1) : 1
  return peers >= needed ? 'lost' : 'online'
}

/** An incomplete replica has already given up its records, in favor of a leader's. */
function isAwaited({ brokerId, registration, isNew, awaitsDirectory, allowsUncleanElection }: LocalReplica): boolean {
  if (!awaitsDirectory || !isNew || allowsUncleanElection) return false
  return registration.leader === LEADER_NONE && directoryOf(registration, brokerId) !== DIRECTORY_INCOMPLETE
}

function isIncomplete(replica: LocalReplica): boolean {
  const { brokerId, registration, directories, logState, isNew, wasMissing } = replica
  const { leader, isr, elr, lastKnownElr, replicas } = registration
  const directory = directoryOf(registration, brokerId)
  if (wasMissing) return true
  if (directory !== DIRECTORY_INCOMPLETE) {
    if (!isNew || logState === 'unreadable') return false
    if (directory === DIRECTORY_AWAITED) return replica.awaitsDirectory
    const hasNewDisk = directory !== DIRECTORY_UNVERIFIED && !isOnlineDirectory(directory, directories)
    return hasNewDisk || hasLostLastLeader(registration)
  }
  if (leader !== LEADER_NONE) return !isr.includes(brokerId)
  if (hasRejoinedIsr(replica)) return false
  // If all replicas have lost their records, there is nothing to wait for.
  const areAllIncomplete = replicas.every((id) => directoryOf(registration, id) === DIRECTORY_INCOMPLETE)
  return !(areAllIncomplete && [...isr, ...elr, ...lastKnownElr].includes(brokerId))
}

/**
 * For a partition without a leader: true if the leader had added this incomplete replica to the ISR before it stopped.
 * The report `incomplete` can leave an empty replica in the ELR of Apache Kafka's controller, or as the last member of
 * an ISR. But such a replica has had no leader to copy from.
 */
function hasRejoinedIsr({ brokerId, registration, isNew, isElrEnabled }: LocalReplica): boolean {
  const { isr, elr, lastKnownElr } = registration
  if (isr.includes(brokerId)) return !isNew || isElrEnabled
  // The last ISR member was not the leader, which is possible only for an incomplete replica that rejoined.
  const wasLastInIsr = elr.length === 1 && lastKnownElr[0] === LEADER_NONE
  return elr.includes(brokerId) && (!isNew || wasLastInIsr)
}

/**
 * True if no replica is eligible, and the last leader has lost its records. The controller then elects the longest
 * replica that is not incomplete. Empty replicas report themselves as incomplete, and the others report their log ends.
 */
function hasLostLastLeader(registration: PartitionRegistration): boolean {
  const { leader, isr, elr, lastKnownElr } = registration
  if (leader !== LEADER_NONE || isr.length > 0 || elr.length > 0 || lastKnownElr.length !== 1) return false
  return directoryOf(registration, lastKnownElr[0]!) === DIRECTORY_INCOMPLETE
}

/** For a leaderless partition: true if this replica should be elected although it is degraded. */
function isLastResortLeader({ brokerId, registration, logState }: LocalReplica): boolean {
  // A replica on a full disk has all its records, and serves reads.
  if (logState === 'full') return true
  const { isr, elr } = registration
  return [...isr, ...elr].every((id) => id === brokerId || isReportedOffline(registration, id))
}
