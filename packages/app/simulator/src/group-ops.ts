/** Operations of group members for the history. An assignment is a list of strings `topic id/partition`. */

export interface MemberRef {
  readonly group: string
  /** Empty until the coordinator has assigned an id. */
  readonly memberId: string
  readonly instanceId: string | null
}

/** One JoinGroup. */
export interface JoinOp extends MemberRef {
  readonly kind: 'join'
  readonly sessionTimeoutMs: number
  readonly rebalanceTimeoutMs: number
  /** From the response. -1 and empty without a response. */
  generation: number
  assignedId: string
  leader: string
  /** The members to which the leader must assign partitions. */
  members: readonly { readonly memberId: string; readonly instanceId: string | null }[]
}

/** One SyncGroup. */
export interface SyncOp extends MemberRef {
  readonly kind: 'sync'
  readonly generation: number
  /** The leader's assignment by member id. null for other members. */
  readonly sent: ReadonlyMap<string, readonly string[]> | null
  received: readonly string[]
}

export interface HeartbeatOp extends MemberRef {
  readonly kind: 'heartbeat'
  readonly generation: number
}

/** One LeaveGroup, for one member. */
export interface LeaveOp extends MemberRef {
  readonly kind: 'leave'
}

/** The end of a run, after the last fault: new members share the partitions of their topics. */
export interface SettledOp {
  readonly kind: 'settled'
  readonly group: string
  readonly expected: readonly string[]
  /** Partitions without an owner, and other problems. */
  missing: readonly string[]
}

export type GroupOp = JoinOp | SyncOp | HeartbeatOp | LeaveOp | SettledOp

/** The data of the response, for the trace. */
export function formatGroupResponse(op: GroupOp): string {
  switch (op.kind) {
    case 'join':
      return `${op.group} ${op.memberId} ${op.generation} ${op.assignedId} ${op.leader} ${op.members.length}`
    case 'sync':
      return `${op.group} ${op.memberId} ${op.generation} ${op.received.join(',')}`
    case 'heartbeat':
      return `${op.group} ${op.memberId} ${op.generation}`
    case 'leave':
      return `${op.group} ${op.memberId}`
    case 'settled':
      return `${op.group} ${op.missing.join(',')}`
  }
}
