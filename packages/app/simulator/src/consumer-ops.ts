/** Operations of the members of a group with the consumer protocol (KIP-848). */

/** The session timeout, which also serves as the rebalance timeout. */
export const CONSUMER_SESSION_MS = 3_000

/** One ConsumerGroupHeartbeat. */
export interface ConsumerHeartbeatOp {
  readonly kind: 'consumer-heartbeat'
  readonly group: string
  readonly memberId: string
  /** 0 to join, below 0 to leave. */
  readonly epoch: number
  /** From the response. -1 without a response. */
  assignedEpoch: number
}

/** A member has a partition. The operation ends when the member gives it up. */
export interface HoldOp {
  readonly kind: 'hold'
  readonly group: string
  readonly memberId: string
  /** The epoch of the member when it got the partition. */
  readonly epoch: number
  /** The string `topic id/partition`. */
  readonly partition: string
  /** After this time in virtual ms, the group may have removed the member without its knowledge. */
  untilMs: number
}

export type ConsumerOp = ConsumerHeartbeatOp | HoldOp

/** The data of the response, for the trace. */
export function formatConsumerResponse(op: ConsumerOp): string {
  if (op.kind === 'hold') return `${op.memberId} ${op.partition}`
  return `${op.memberId} ${op.epoch} ${op.assignedEpoch}`
}
