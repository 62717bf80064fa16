/**
 * Reading from the nearest replica (KIP-392). A consumer sends its rack, and the leader selects a replica in the same
 * rack. The consumer then fetches from that broker, up to the high watermark that the follower knows.
 */
import type { ClusterImage } from '@ottla/metadata'
import type { Partition } from '../replication/partition.ts'

export const RACK_AWARE_SELECTOR = 'org.apache.kafka.common.replica.RackAwareReplicaSelector'

export interface ClientMetadata {
  readonly rack: string
  /** The listener that the consumer uses. A replica must have it, too. */
  readonly listenerName: string
}

/** Returns the preferred read replica, or null if the consumer should stay with the leader. */
export function preferredReplica(
  partition: Partition,
  fetchOffset: number,
  { rack, listenerName }: ClientMetadata,
  cluster: ClusterImage,
): number | null {
  const { leaderRole, registration } = partition
  if (leaderRole === null || cluster.broker(registration.leader)?.rack === rack) return null
  let best: number | null = null
  let bestEnd = fetchOffset - 1
  for (const id of registration.isr) {
    const broker = cluster.broker(id)
    const isSameRackFollower = id !== registration.leader && broker?.rack === rack && !broker.fenced
    if (!isSameRackFollower || !broker.listeners.has(listenerName)) continue
    const end = leaderRole.isr.followerEndOffset(id)
    if (end <= bestEnd) continue
    best = id
    bestEnd = end
  }
  return best
}
