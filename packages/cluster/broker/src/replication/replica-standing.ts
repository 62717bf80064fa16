/**
 * Decides what a broker reports as the directory of a replica. The controller does not elect a replica whose directory
 * is offline, and removes it from the ISR (KIP-858). So a broker can withdraw one replica with Kafka's own protocol:
 *
 * | report | meaning | it ends when |
 * | --- | --- | --- |
 * | `incomplete` | the replica has lost its records, and copies them again | the leader has added it to the ISR |
 * | `lost` | the replica is damaged, or its disk is full | it is copied again, or the disk has space |
 * | `online` | the real directory | |
 */
import type { Uuid } from '@ottla/base'
import {
  DIRECTORY_INCOMPLETE,
  DIRECTORY_LOST,
  directoryOf,
  isOnlineDirectory,
  LEADER_NONE,
  type PartitionRegistration,
} from '@ottla/metadata'

export type ReplicaStanding = 'online' | 'lost' | 'incomplete'

export interface ReplicaFacts {
  readonly brokerId: number
  readonly registration: PartitionRegistration
  /** The online directories of this broker. */
  readonly directories: readonly Uuid[]
  readonly minInsyncReplicas: number
  /** `unreadable`: the log could not be opened. `damaged`: it has a bad batch, and the rest works. */
  readonly condition: 'good' | 'full' | 'damaged' | 'unreadable'
  /** The log has never had a record. */
  readonly isNew: boolean
  /** The log should have existed at the start, and did not. */
  readonly wasMissing: boolean
}

export function standingOf(facts: ReplicaFacts): ReplicaStanding {
  const { brokerId, registration, condition } = facts
  // Nothing could replace the only replica.
  if (registration.replicas.length === 1) return 'online'
  if (isIncomplete(facts)) return 'incomplete'
  if (condition === 'good') return 'online'
  if (condition === 'unreadable') return 'lost'
  if (registration.leader === LEADER_NONE) return isNeeded(facts) ? 'online' : 'lost'
  if (!registration.isr.includes(brokerId)) return 'lost'
  const peers = registration.isr.filter((id) => id !== brokerId && !isWithdrawn(registration, id)).length
  // A follower with one bad batch still stores new records. It stays while writes depend on it.
  const staysUseful = condition === 'damaged' && registration.leader !== brokerId
  const needed = staysUseful ? Math.min(facts.minInsyncReplicas, registration.replicas.length - 1) : 1
  return peers >= needed ? 'lost' : 'online'
}

/** True if the broker of this replica has reported it as lost or incomplete. */
export function isWithdrawn(registration: PartitionRegistration, brokerId: number): boolean {
  const directory = directoryOf(registration, brokerId)
  return directory === DIRECTORY_LOST || directory === DIRECTORY_INCOMPLETE
}

function isIncomplete({ brokerId, registration, directories, condition, isNew, wasMissing }: ReplicaFacts): boolean {
  const { leader, isr, elr, lastKnownElr, replicas } = registration
  const directory = directoryOf(registration, brokerId)
  if (directory !== DIRECTORY_INCOMPLETE) {
    return wasMissing || (isNew && condition !== 'unreadable' && !isOnlineDirectory(directory, directories))
  }
  if (leader !== LEADER_NONE) return !isr.includes(brokerId)
  // If all replicas have lost their records, there is nothing to wait for.
  const isAllGone = replicas.every((id) => directoryOf(registration, id) === DIRECTORY_INCOMPLETE)
  return !(isAllGone && [...isr, ...elr, ...lastKnownElr].includes(brokerId))
}

/** For a partition without a leader: true if this replica should be elected although it cannot do everything. */
function isNeeded({ brokerId, registration, condition }: ReplicaFacts): boolean {
  // A replica on a full disk has all its records, and serves reads.
  if (condition === 'full') return true
  const { isr, elr } = registration
  return [...isr, ...elr].every((id) => id === brokerId || isWithdrawn(registration, id))
}
