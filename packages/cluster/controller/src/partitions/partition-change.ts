/**
 * Decides on the leader, the ISR and the eligible leader replicas (KIP-966) of a partition when brokers start, stop or
 * report, as Kafka's controller does. The result depends only on the arguments.
 */
import type { Uuid } from '@ottla/base'
import { LEADER_NONE, LEADER_RECOVERED, LEADER_RECOVERING, type PartitionRegistration } from '@ottla/metadata'

/**
 * The type of an election. `online` keeps the leader, or elects a replica with all committed records. `preferred`
 * elects the first replica if it has all committed records. `unclean` elects any running replica if there is no better
 * one.
 */
export type Election = 'online' | 'preferred' | 'unclean'

export interface PartitionChangeRequest {
  readonly partition: PartitionRegistration
  readonly isAcceptableLeader: (broker: number) => boolean
  /** False if the replica's directory is offline, missing or reported as unusable. Default: true. */
  readonly isOnline?: (broker: number) => boolean
  /** True if the broker has reported that its replica has lost its records. Default: false for all. */
  readonly isIncomplete?: (broker: number) => boolean
  /** The winner of a log comparison in which no eligible replica took part. It is elected uncleanly. */
  readonly longestReplica?: number
  /** Level of the feature metadata.version. */
  readonly metadataVersion: number
  /** The effective min.insync.replicas. It is at most the number of replicas. */
  readonly minIsr: number
  readonly elrEnabled: boolean
  readonly election: Election
  readonly targetIsr?: readonly number[]
  readonly targetReplicas?: readonly number[]
  readonly targetRemoving?: readonly number[]
  readonly targetAdding?: readonly number[]
  readonly targetLeaderRecoveryState?: number
  /** Brokers that restarted after an unclean shutdown. They may have lost records. */
  readonly uncleanShutdownReplicas?: readonly number[]
  /** The log directories that brokers have reported for their replicas. */
  readonly targetDirectories?: ReadonlyMap<number, Uuid>
  /** Returns the log directory for a replica that has none yet. */
  readonly defaultDirectory: (broker: number) => Uuid
}

/** The fields of a PartitionChangeRecord. A field that is absent does not change. */
export interface PartitionChange {
  isr?: number[]
  leader?: number
  replicas?: number[]
  removingReplicas?: number[]
  addingReplicas?: number[]
  leaderRecoveryState?: number
  directories?: Uuid[]
  eligibleLeaderReplicas?: number[]
  lastKnownElr?: number[]
}

/** 3.6-IV0: from this version on, the leader epoch stays the same when the ISR shrinks. */
const NO_EPOCH_BUMP_ON_SHRINK = 12
/** 3.7-IV2: from this version on, the records of partitions contain the directories of their replicas. */
const DIRECTORIES_SINCE = 17

/** Returns the necessary change, or null if nothing changes. */
export function nextPartitionChange(request: PartitionChangeRequest): PartitionChange | null {
  const { partition } = request
  const target = completedTargets(request)
  const change: PartitionChange = {}
  if (request.elrEnabled) populateElr(request, target)
  elect(request, target, change)
  bumpEpochForRemovedReplicas(partition, target, change)
  updateElr(request, target, change)
  const emptyIsrAllowed = request.elrEnabled
  if (
    change.isr === undefined &&
    (target.isr.length > 0 || emptyIsrAllowed) &&
    !arraysEqual(target.isr, partition.isr)
  ) {
    change.isr = [...target.isr]
  }
  bumpEpochForShrink(request, change)
  updateLastKnownLeader(request, change)
  replaceLastKnownLeader(request, target, change)
  setAssignment(request, target, change)
  const recovery = request.targetLeaderRecoveryState ?? partition.leaderRecoveryState
  if (recovery !== partition.leaderRecoveryState && change.leaderRecoveryState === undefined) {
    change.leaderRecoveryState = recovery
  }
  return Object.keys(change).length === 0 ? null : change
}

interface Targets {
  isr: readonly number[]
  replicas: readonly number[]
  removing: readonly number[]
  adding: readonly number[]
  elr: readonly number[]
}

/**
 * The target replica sets. A reassignment completes once all added replicas are in the ISR. If it lowers the
 * replication factor, all remaining replicas must be in sync, or the ISR would shrink.
 */
function completedTargets(request: PartitionChangeRequest): Targets {
  const { partition } = request
  const target: Targets = {
    isr: request.targetIsr ?? partition.isr,
    replicas: request.targetReplicas ?? partition.replicas,
    removing: request.targetRemoving ?? partition.removingReplicas,
    adding: request.targetAdding ?? partition.addingReplicas,
    elr: partition.elr,
  }
  if (target.removing.length === 0 && target.adding.length === 0) return target
  const isr = without(target.isr, target.removing)
  const replicas = without(target.replicas, target.removing)
  if (isr.length === 0 || !target.adding.every((broker) => isr.includes(broker))) return target
  const lowersReplicationFactor = target.adding.length < target.removing.length
  if (lowersReplicationFactor && !replicas.every((broker) => isr.includes(broker))) return target
  return { ...target, isr, replicas, removing: [], adding: [] }
}

/**
 * While the ISR is smaller than min.insync.replicas, replicas that leave it stay eligible. The high watermark does not
 * pass their logs in this time, so they have all committed records. A replica that a reassignment removes loses its
 * log.
 */
function populateElr(request: PartitionChangeRequest, target: Targets): void {
  if (target.isr.length >= request.minIsr) {
    target.elr = []
    return
  }
  const unclean = request.uncleanShutdownReplicas ?? []
  const candidates = [...new Set([...target.elr, ...request.partition.isr])].sort((a, b) => a - b)
  target.elr = without(candidates, [...target.isr, ...unclean]).filter((broker) => target.replicas.includes(broker))
}

function elect(request: PartitionChangeRequest, target: Targets, change: PartitionChange): void {
  const { partition } = request
  const { leader, unclean } = chooseLeader(request, target)
  if (leader === partition.leader) return
  if (target.elr.includes(leader)) {
    target.isr = [leader]
    // If the leader alone can commit records, the others do not stay eligible.
    target.elr = request.minIsr > 1 ? without(target.elr, [leader]) : []
  }
  change.leader = leader
  if (!unclean) return
  // Records may be lost. Only the new leader is in the ISR, and it has to recover.
  change.isr = [leader]
  if (partition.leaderRecoveryState === LEADER_RECOVERED) change.leaderRecoveryState = LEADER_RECOVERING
}

function chooseLeader(request: PartitionChangeRequest, target: Targets): { leader: number; unclean: boolean } {
  const { partition, election, isAcceptableLeader } = request
  const isValid = (broker: number) =>
    (target.isr.includes(broker) || (target.isr.length === 0 && target.elr.includes(broker))) &&
    isAcceptableLeader(broker)
  const preferred = target.replicas[0]!
  if (election === 'preferred' && isValid(preferred)) return { leader: preferred, unclean: false }
  if (isValid(partition.leader)) return { leader: partition.leader, unclean: false }
  const online = target.replicas.find(isValid)
  if (online !== undefined) return { leader: online, unclean: false }
  const last = request.longestReplica ?? lastKnownLeader(request, target)
  if (last !== null) return { leader: last, unclean: true }
  if (election === 'unclean') {
    const any = target.replicas.find(isAcceptableLeader)
    if (any !== undefined) return { leader: any, unclean: true }
  }
  return { leader: LEADER_NONE, unclean: false }
}

/**
 * With an empty ISR and ELR, electing the last leader loses the fewest records. If that leader has lost its log, the
 * only remaining replica is chosen instead. A choice between several requires `compareLogs`.
 */
function lastKnownLeader(request: PartitionChangeRequest, target: Targets): number | null {
  const { partition, elrEnabled, isAcceptableLeader, isIncomplete = () => false } = request
  if (!elrEnabled || target.elr.length > 0 || target.isr.length > 0 || partition.lastKnownElr.length !== 1) return null
  const last = partition.lastKnownElr[0]!
  const candidates = isIncomplete(last) ? target.replicas.filter((broker) => !isIncomplete(broker)) : [last]
  const best = candidates.length === 1 ? candidates[0] : undefined
  return best !== undefined && isAcceptableLeader(best) ? best : null
}

/** Bumps the leader epoch, by repeating the leader in the record, so that a removed replica stops. */
function bumpEpochForRemovedReplicas(partition: PartitionRegistration, target: Targets, change: PartitionChange): void {
  if (change.leader !== undefined) return
  if (!partition.replicas.every((broker) => target.replicas.includes(broker))) change.leader = partition.leader
}

function bumpEpochForShrink(request: PartitionChangeRequest, change: PartitionChange): void {
  const { isr } = change
  if (request.metadataVersion >= NO_EPOCH_BUMP_ON_SHRINK || change.leader !== undefined || isr === undefined) return
  if (!request.partition.isr.every((broker) => isr.includes(broker))) change.leader = request.partition.leader
}

function updateElr(request: PartitionChangeRequest, target: Targets, change: PartitionChange): void {
  const unclean = change.isr !== undefined
  if (unclean || !request.elrEnabled) target.elr = []
  if (!arraysEqual(target.elr, request.partition.elr)) change.eligibleLeaderReplicas = [...target.elr]
}

/** While a partition is leaderless, `lastKnownElr` holds its last leader. */
function updateLastKnownLeader(request: PartitionChangeRequest, change: PartitionChange): void {
  const { partition } = request
  if (!request.elrEnabled) return
  const { lastKnownElr } = partition
  if (change.isr?.length === 0 && (lastKnownElr.length !== 1 || lastKnownElr[0] !== partition.leader)) {
    change.lastKnownElr = [partition.leader]
    return
  }
  const leader = change.leader ?? partition.leader
  if (leader >= 0 && lastKnownElr.length > 0) change.lastKnownElr = []
}

/**
 * The last leader may return with an empty disk, leaving no record of which replicas were in sync. An eligible replica
 * that restarts uncleanly with its directory intact therefore becomes the last known leader, unless the last leader has
 * already returned in the same way.
 */
function replaceLastKnownLeader(request: PartitionChangeRequest, target: Targets, change: PartitionChange): void {
  const { partition, elrEnabled, uncleanShutdownReplicas = [], isOnline = () => true } = request
  const [restarted] = uncleanShutdownReplicas
  const [last] = change.lastKnownElr ?? partition.lastKnownElr
  if (!elrEnabled || restarted === undefined || last === undefined || restarted === last) return
  const wasEligible = partition.isr.includes(restarted) || partition.elr.includes(restarted)
  if (wasEligible && isOnline(restarted) && (target.elr.includes(last) || !isOnline(last))) {
    change.lastKnownElr = [restarted]
  }
}

function setAssignment(request: PartitionChangeRequest, target: Targets, change: PartitionChange): void {
  const { partition } = request
  if (request.metadataVersion >= DIRECTORIES_SINCE) {
    const directories = target.replicas.map((broker) => {
      const target = request.targetDirectories?.get(broker)
      if (target !== undefined) return target
      const at = partition.replicas.indexOf(broker)
      return (at < 0 ? undefined : partition.directories[at]) ?? request.defaultDirectory(broker)
    })
    if (!arraysEqual(directories, partition.directories)) change.directories = directories
  }
  if (!arraysEqual(target.replicas, partition.replicas)) change.replicas = [...target.replicas]
  if (!arraysEqual(target.removing, partition.removingReplicas)) change.removingReplicas = [...target.removing]
  if (!arraysEqual(target.adding, partition.addingReplicas)) change.addingReplicas = [...target.adding]
}

function arraysEqual<T>(a: readonly T[], b: readonly T[]): boolean {
  return a.length === b.length && a.every((value, index) => value === b[index])
}

function without(brokers: readonly number[], removed: readonly number[]): number[] {
  return brokers.filter((broker) => !removed.includes(broker))
}
