/**
 * Chooses a leader by comparing logs, when no running replica can prove that it has all committed records.
 *
 * After a crash, a log whose last writes were lost looks exactly like one that never received them (Alagappan et al.,
 * "Protocol-Aware Recovery for Consensus-Based Storage", FAST 2018). If such a replica led, the intact ones would
 * truncate their copies. Only a second replica can tell the two cases apart.
 */
import { DIRECTORY_LOST, directoryOf, isReportedOffline, type PartitionRegistration } from '@ottla/metadata'
import type { ReplicaLogEnd } from '@ottla/protocol'

/** How long an election waits for further replicas, once it could proceed without them. */
export const COMPARISON_TIMEOUT_MS = 30_000
/** The same, if two eligible replicas have reported, so that only faults on several disks could cause a loss. */
const ELIGIBLE_REPLICA_GRACE_MS = 10_000

export interface ReportedLog extends Omit<ReplicaLogEnd, 'currentLeaderEpoch'> {
  readonly brokerId: number
}

export interface ComparisonResult {
  readonly leader: number
  /** True if the leader has at least the records of a replica in the ISR or the ELR. */
  readonly isClean: boolean
}

/**
 * Returns null if the election must wait. `reports` are those of running brokers, in the order of the replicas. With
 * `isForced`, as in an unclean election, the best of them wins at once.
 */
export function compareLogs(
  partition: PartitionRegistration,
  reports: readonly ReportedLog[],
  isForced: boolean,
): ComparisonResult | null {
  const eligibleIds = [...partition.isr, ...partition.elr]
  const usable = reports.filter(({ brokerId }) => !isReportedOffline(partition, brokerId))
  const eligible = usable.filter(({ brokerId }) => eligibleIds.includes(brokerId))
  // Both had every committed record, and one faulty disk cannot have affected both.
  if (eligible.length >= 2) {
    const awaitsOthers =
      absentReplicas(partition, usable).some((id) => eligibleIds.includes(id)) &&
      eligible.some(({ waitedMs }) => waitedMs < ELIGIBLE_REPLICA_GRACE_MS)
    return awaitsOthers && !isForced ? null : { leader: mostCompleteReplica(eligible[0]!, eligible), isClean: true }
  }

  const incumbentIds = eligibleIds.length > 0 ? eligibleIds : partition.lastKnownElr
  const incumbent = usable.find(({ brokerId }) => incumbentIds.includes(brokerId))
  if (incumbent !== undefined) {
    if (!isForced && !hasWaitedEnough(partition, usable)) return null
    return { leader: mostCompleteReplica(incumbent, usable), isClean: eligible.length > 0 }
  }
  const best = mostRecentLog(usable)
  if (best === undefined || !(isForced || mayReplaceLastLeader(partition, reports, best))) return null
  return { leader: best.brokerId, isClean: false }
}

/**
 * A replica that has lost committed records holds a prefix of them, so only a longer log can improve on it. A longer
 * log from an older epoch has diverged instead.
 */
function mostCompleteReplica(incumbent: ReportedLog, logs: readonly ReportedLog[]): number {
  const longer = logs.filter((log) => log.endOffset > incumbent.endOffset && log.lastEpoch >= incumbent.lastEpoch)
  return (mostRecentLog(longer) ?? incumbent).brokerId
}

function mostRecentLog(logs: readonly ReportedLog[]): ReportedLog | undefined {
  return logs.toSorted((a, b) => b.lastEpoch - a.lastEpoch || b.endOffset - a.endOffset)[0]
}

function hasWaitedEnough(partition: PartitionRegistration, usable: readonly ReportedLog[]): boolean {
  const { replicas, isr, elr } = partition
  const absent = absentReplicas(partition, usable)
  if (absent.length === 0) return true
  // Apache Kafka, too, waits indefinitely for the other eligible replicas after a crash.
  const isAlone = absent.length === replicas.length - 1
  if (isAlone && absent.some((id) => isr.includes(id) || elr.includes(id))) return false
  return usable.every(({ waitedMs }) => waitedMs >= COMPARISON_TIMEOUT_MS)
}

/** True if no replica is eligible, the last leader's log is unusable, and `best` is the best that remains. */
function mayReplaceLastLeader(
  partition: PartitionRegistration,
  reports: readonly ReportedLog[],
  best: ReportedLog,
): boolean {
  const { isr, elr, lastKnownElr } = partition
  const [lastLeader] = lastKnownElr
  if (isr.length > 0 || elr.length > 0 || lastLeader === undefined) return false
  if (!isReportedOffline(partition, lastLeader) || absentReplicas(partition, reports).length > 0) return false
  if (directoryOf(partition, lastLeader) !== DIRECTORY_LOST) return true
  // A damaged log may still hold more than a stale replica. That choice is left to an operator.
  const damaged = reports.find(({ brokerId }) => brokerId === lastLeader)
  return damaged !== undefined && best.endOffset >= damaged.endOffset
}

/** The replicas that may have a usable log, but have not reported it. */
function absentReplicas(partition: PartitionRegistration, reports: readonly ReportedLog[]): number[] {
  return partition.replicas.filter(
    (id) => !isReportedOffline(partition, id) && !reports.some(({ brokerId }) => brokerId === id),
  )
}
