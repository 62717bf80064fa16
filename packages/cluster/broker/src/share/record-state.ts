/** The states of a record in a share group. The share coordinator stores the numbers. */
export const RecordState = {
  /** A member can acquire the record. */
  AVAILABLE: 0,
  /** A member holds the acquisition lock. Never persisted. */
  ACQUIRED: 1,
  ACKNOWLEDGED: 2,
  /** The record is undeliverable and is being copied to the dead letter queue. */
  ARCHIVING: 3,
  /** The record was not processed and will not be redelivered. */
  ARCHIVED: 4,
} as const
export type RecordState = (typeof RecordState)[keyof typeof RecordState]

/** How a member acknowledges a record in ShareFetch and ShareAcknowledge. */
export const AcknowledgeType = {
  /** There is no record at this offset. */
  GAP: 0,
  ACCEPT: 1,
  RELEASE: 2,
  REJECT: 3,
  /** The member needs more time. */
  RENEW: 4,
} as const

/** True if the record will not be delivered again. */
export function isTerminal(state: RecordState): boolean {
  return state === RecordState.ACKNOWLEDGED || state === RecordState.ARCHIVED
}
