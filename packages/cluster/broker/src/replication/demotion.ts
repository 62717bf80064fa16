/** Decides whether a replica on a slow disk gives up leadership and leaves the ISR. See `SlowDisks`. */

import { maxOf } from '@ottla/base/arrays'
import { isReportedOffline, LEADER_NONE, type PartitionRegistration } from '@ottla/metadata'
import type { DiskSpeed } from '@ottla/protocol'

/** Equally saturated disks differ too, and removing the slowest would only add to the load of the others. */
const MIN_SPEEDUP = 4
/** Even if `min.insync.replicas` is 1, latency is not worth leaving acknowledged records on a single disk. */
const MIN_REMAINING_REPLICAS = 2

/** Another broker's disks, compared with a slow local one. Apache Kafka does not report speeds, and is `unknown`. */
export type PeerSpeed = 'faster' | 'similar' | 'unknown'

/** A peer is judged by its slowest directory. Once faster, it stays so until it reports a slow disk of its own. */
export function comparePeer(
  local: DiskSpeed,
  peerDirs: readonly DiskSpeed[],
  previous: PeerSpeed,
  thresholdMs: number,
): PeerSpeed {
  if (peerDirs.length === 0) return 'unknown'
  if (peerDirs.some(({ isSlow }) => isSlow)) return 'similar'
  if (previous === 'faster') return 'faster'
  const latenciesMs = peerDirs.flatMap(({ flushLatencyMs }) => flushLatencyMs ?? [])
  // An idle disk may be just as slow.
  if (latenciesMs.length === 0) return 'similar'
  // A peer above the threshold is about to find that it is slow too.
  const limitMs = Math.min(thresholdMs, (local.flushLatencyMs ?? 0) / MIN_SPEEDUP)
  return maxOf(latenciesMs) < limitMs ? 'faster' : 'similar'
}

export interface SlowReplica {
  readonly brokerId: number
  readonly registration: PartitionRegistration
  readonly minInsyncReplicas: number
  /** True if the log has never held a record. */
  readonly isNew: boolean
  /** By broker id. */
  readonly peers: ReadonlyMap<number, PeerSpeed>
}

/** Only faster peers count toward `min.insync.replicas`, so two slow replicas never rely on each other to stay. */
export function shouldDemote({ brokerId, registration, minInsyncReplicas, isNew, peers }: SlowReplica): boolean {
  // An empty log that is reported offline looks like one that has lost its records, and would rejoin as incomplete.
  if (isNew || registration.leader === LEADER_NONE || isAwaitedByReassignment(registration, brokerId)) return false
  const speeds = registration.isr
    .filter((id) => id !== brokerId && !isReportedOffline(registration, id))
    .map((id) => peers.get(id) ?? 'unknown')
  // As the leader, Apache Kafka would add the replica back whenever it catches up.
  if (speeds.includes('unknown')) return false
  return speeds.filter((speed) => speed === 'faster').length >= Math.max(minInsyncReplicas, MIN_REMAINING_REPLICAS)
}

/** A reassignment waits for the added replicas, and for all remaining ones if it lowers the replication factor. */
function isAwaitedByReassignment(
  { addingReplicas, removingReplicas }: PartitionRegistration,
  brokerId: number,
): boolean {
  if (addingReplicas.includes(brokerId)) return true
  return addingReplicas.length < removingReplicas.length && !removingReplicas.includes(brokerId)
}
