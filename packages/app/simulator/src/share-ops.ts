/** Operations of the workers of a share group. */
import type { PartitionRef } from './history.ts'

export type AcknowledgeType = 'accept' | 'release' | 'reject' | 'renew'

/** One record that a worker has got. */
export interface Delivery {
  readonly offset: number
  readonly count: number
  readonly value: string
}

/** One ShareFetch. */
export interface DeliverOp {
  readonly kind: 'deliver'
  readonly topicPartition: PartitionRef
  readonly byName: false
  deliveries: readonly Delivery[]
}

/** One ShareAcknowledge. The broker accepts all its verdicts or none. */
export interface AcknowledgeOp {
  readonly kind: 'acknowledge'
  readonly topicPartition: PartitionRef
  readonly byName: false
  /** By offset. */
  readonly verdicts: ReadonlyMap<number, AcknowledgeType>
}

/** The end of a run, after the last fault: new workers have finished all records. */
export interface WorkOp {
  readonly kind: 'work'
  /** The values of acknowledged records. */
  readonly sent: ReadonlySet<string>
  /** The values of all records, also of those that may not be stored. */
  readonly attempted: ReadonlySet<string>
}

export type ShareOp = DeliverOp | AcknowledgeOp | WorkOp

/** The data of the response, for the trace. */
export function formatShareResponse(op: ShareOp): string {
  if (op.kind === 'work') return `${op.sent.size} ${op.attempted.size}`
  if (op.kind === 'acknowledge') return `${op.topicPartition.partition} ${[...op.verdicts].join(' ')}`
  return `${op.topicPartition.partition} ${op.deliveries.map(({ offset, count }) => `${offset}x${count}`).join(' ')}`
}
