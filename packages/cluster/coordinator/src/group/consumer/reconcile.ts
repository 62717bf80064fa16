/**
 * Moves one member towards its target assignment (KIP-848). First the member revokes partitions and confirms that.
 * Then it gets partitions that no other member has. So a partition never has two readers.
 */
import { isSameSet, type PartitionEpochs, type PartitionKey } from './partitions.ts'

/** Records store these numbers, so they must not change. */
export const MemberState = {
  STABLE: 0,
  /** The member must revoke partitions first. */
  UNREVOKED_PARTITIONS: 1,
  /** The member waits for partitions that other members still have. */
  UNRELEASED_PARTITIONS: 2,
} as const

export interface MemberAssignment {
  readonly epoch: number
  /** The member may repeat a heartbeat with this epoch, because the response may have been lost. */
  readonly previousEpoch: number
  readonly state: number
  readonly assigned: PartitionEpochs
  /** Partitions that the member must revoke. */
  readonly revoking: PartitionEpochs
}

export const NEW_MEMBER: MemberAssignment = {
  epoch: 0,
  previousEpoch: 0,
  state: MemberState.STABLE,
  assigned: new Map(),
  revoking: new Map(),
}

export interface Target {
  readonly epoch: number
  readonly partitions: ReadonlySet<PartitionKey>
}

/**
 * Returns the next assignment, or `member` itself if nothing changes. `owned` holds the partitions that the member
 * reports, or null if unchanged. `isTaken` tests whether any member owns a partition.
 */
export function reconcile(
  member: MemberAssignment,
  target: Target,
  owned: ReadonlySet<PartitionKey> | null,
  isTaken: (partition: PartitionKey) => boolean,
): MemberAssignment {
  const { assigned, revoking } = member
  const stillOwnsAny = (partitions: PartitionEpochs): boolean =>
    owned === null || [...partitions.keys()].some((partition) => owned.has(partition))
  if (member.state === MemberState.UNREVOKED_PARTITIONS && stillOwnsAny(revoking)) return member
  const nextAssigned = new Map([...assigned].filter(([partition]) => target.partitions.has(partition)))
  const toRevoke = new Map([...assigned].filter(([partition]) => !target.partitions.has(partition)))
  if (toRevoke.size > 0 && stillOwnsAny(toRevoke)) {
    return { ...member, state: MemberState.UNREVOKED_PARTITIONS, assigned: nextAssigned, revoking: toRevoke }
  }
  let state: number = MemberState.STABLE
  for (const partition of target.partitions) {
    if (assigned.has(partition)) continue
    // A partition that this member has just given up is free.
    if (isTaken(partition) && !revoking.has(partition)) state = MemberState.UNRELEASED_PARTITIONS
    else nextAssigned.set(partition, target.epoch)
  }
  const next = { epoch: target.epoch, previousEpoch: member.epoch, state, assigned: nextAssigned, revoking: new Map() }
  const isSame = member.epoch === next.epoch && member.state === state && isSameSet(assigned, nextAssigned)
  if (isSame && revoking.size === 0) return member
  return member.epoch === next.epoch ? { ...next, previousEpoch: member.previousEpoch } : next
}

/** Extends a revocation in progress to the topics from which the member has unsubscribed since (KAFKA-19431). */
export function revokeUnsubscribed(
  member: MemberAssignment,
  isSubscribed: (partition: PartitionKey) => boolean,
): MemberAssignment {
  const unsubscribed = [...member.assigned].filter(([partition]) => !isSubscribed(partition))
  if (unsubscribed.length === 0) return member
  const assigned = new Map([...member.assigned].filter(([partition]) => isSubscribed(partition)))
  return { ...member, assigned, revoking: new Map([...member.revoking, ...unsubscribed]) }
}
