/**
 * The delivery state machine of one share partition (KIP-932). It performs no I/O: its host reads the log, persists
 * changes with the share coordinator, and calls `expire` when a lock times out.
 *
 * Operations that must be persisted return a `Change`, which the host passes to `settle` once the coordinator responds.
 * Until then the records stay locked, so an acknowledged record is not redelivered.
 */
import { ErrorCode } from '@ottla/protocol'
import { type AcquireRequest, acquire } from './acquire.ts'
import { countDeliveries, type Deliveries } from './deliveries.ts'
import { type InFlightRange, InFlightRecords, type OffsetRange } from './in-flight-records.ts'
import { AcknowledgeType, isTerminal, RecordState } from './record-state.ts'

/** The configs `share.*` of the group. They can change at any time. */
export interface ShareLimits {
  readonly lockDurationMs: number
  readonly maxDeliveryCount: number
  /** The maximum size of the in-flight window, in records. */
  readonly maxRecordLocks: number
  readonly allowsRenewal: boolean
  /** True if undeliverable records go to a dead letter queue (KIP-1191). */
  readonly usesDeadLetters: boolean
}

/** Records in the form that the share coordinator stores. */
export interface StateBatch extends OffsetRange {
  readonly state: RecordState
  readonly deliveryCount: number
}

export interface Change {
  readonly batches: readonly StateBatch[]
}

/** Acknowledges a range, with one type for all records or one per record. */
export interface Acknowledgement extends OffsetRange {
  readonly types: readonly number[]
}

export class SharePartitionState {
  readonly #records: InFlightRecords
  readonly #limits: () => ShareLimits

  /**
   * `stored` is the state from the share coordinator, in ascending order. Records that are missing there were never
   * finished.
   */
  constructor(startOffset: number, stored: readonly StateBatch[], limits: () => ShareLimits) {
    this.#records = new InFlightRecords(startOffset)
    this.#limits = limits
    for (const { first, last, state, deliveryCount } of stored) {
      if (first > this.#records.end) this.#records.extend(first - 1, RecordState.AVAILABLE, 0)
      if (last >= this.#records.end) this.#records.extend(last, state, deliveryCount)
    }
    this.#advanceStartOffset()
  }

  /** The first offset that is not in a terminal state. */
  get startOffset(): number {
    return this.#records.start
  }

  /** The number of finished records above `startOffset`. The coordinator needs it for the lag of the group. */
  get deliveryCompleteCount(): number {
    let count = 0
    for (const { first, last, state, pending } of this.#records.ranges) {
      if (isTerminal(pending?.state ?? state)) count += last - first + 1
    }
    return count
  }

  get inFlightRecords(): number {
    return this.#records.end - this.#records.start
  }

  get deliveries(): Deliveries[] {
    return countDeliveries(this.#records.ranges)
  }

  get inFlightBatches(): number {
    return this.#records.ranges.length
  }

  /** The offset at which the host must read next. null if no more records can be acquired now. */
  get nextFetchOffset(): number | null {
    const available = this.#records.ranges.find(isAvailable)
    if (available !== undefined) return available.first
    return this.inFlightRecords < this.#limits().maxRecordLocks ? this.#records.end : null
  }

  /** When the next lock expires, or null. */
  get nextExpiry(): number | null {
    let next: number | null = null
    for (const range of this.#records.ranges) {
      if (isLocked(range) && (next === null || range.lockedUntil < next)) next = range.lockedUntil
    }
    return next
  }

  /** Locks records for a member. */
  acquire(request: AcquireRequest, now: number): StateBatch[] {
    const acquired = acquire(this.#records, request, this.#limits(), now)
    this.#advanceStartOffset()
    return acquired.map(batchOf)
  }

  /** Returns an error code unless the member holds all the records. On error, only lock renewals take effect. */
  acknowledge(memberId: string, acknowledgements: readonly Acknowledgement[], now: number): Change | number {
    const change = { batches: [] }
    for (const acknowledgement of acknowledgements) {
      const error = this.#acknowledge(memberId, acknowledgement, change, now)
      if (error === ErrorCode.NONE) continue
      this.settle(change, false)
      return error
    }
    return change
  }

  /** Releases the records of a member that has left. */
  release(memberId: string): Change {
    const change = { batches: [] }
    for (const range of this.#records.ranges) {
      if (isLocked(range) && range.memberId === memberId) this.#beginTransition(range, RecordState.AVAILABLE, change)
    }
    return change
  }

  /** Commits or rolls back a change once the coordinator responds. After a rollback the member keeps its locks. */
  settle(change: Change, isStored: boolean): void {
    for (const range of this.#records.ranges) {
      if (range.pending?.change !== change) continue
      if (isStored) moveTo(range, range.pending.state)
      range.pending = null
    }
    this.#advanceStartOffset()
  }

  /** Releases expired locks, with immediate effect. The result must be persisted, but not settled. */
  expire(now: number): readonly StateBatch[] {
    const expired = this.#records.ranges.filter((range) => isLocked(range) && range.lockedUntil <= now)
    for (const range of expired) moveTo(range, this.#stateAfterRelease(range))
    const batches = expired.map(batchOf)
    this.#advanceStartOffset()
    return batches
  }

  /**
   * The records that must be copied to the dead letter queue now. When that is done, the host must store the change and
   * call `settle`. A second call does not return them again.
   */
  archiveDeadLetters(): Change {
    const change = { batches: [] }
    for (const range of this.#records.ranges) {
      const isDead = range.state === RecordState.ARCHIVING && range.pending === null
      if (isDead) this.#beginTransition(range, RecordState.ARCHIVED, change)
    }
    return change
  }

  /** The log has deleted all records below the offset. */
  logStartMoved(offset: number): void {
    this.#records.removeBelow(offset)
    this.#advanceStartOffset()
  }

  #acknowledge(memberId: string, { first, last, types }: Acknowledgement, change: MutableChange, now: number): number {
    const records = this.#records
    if (last < records.start) return ErrorCode.NONE
    if (records.ranges.length === 0) return ErrorCode.INVALID_RECORD_STATE
    if (last >= records.end) return ErrorCode.INVALID_REQUEST
    const typeAt = (offset: number): number => types[types.length === 1 ? 0 : offset - first]!
    let offset = Math.max(first, records.start)
    while (offset <= last) {
      const range = records.at(offset)
      if (!isLocked(range) || range.memberId !== memberId) return ErrorCode.INVALID_RECORD_STATE
      const type = typeAt(offset)
      const limit = Math.min(last, range.last)
      let end = offset
      while (end < limit && typeAt(end + 1) === type) end++
      const acknowledged = records.isolate(offset, end)
      if (type === AcknowledgeType.RENEW) {
        const { allowsRenewal, lockDurationMs } = this.#limits()
        if (!allowsRenewal) return ErrorCode.INVALID_RECORD_STATE
        acknowledged.lockedUntil = now + lockDurationMs
      } else {
        this.#beginTransition(
          acknowledged,
          type === AcknowledgeType.REJECT ? this.#undeliverableState() : STATE_BY_ACKNOWLEDGE_TYPE.get(type)!,
          change,
        )
      }
      offset = end + 1
    }
    return ErrorCode.NONE
  }

  #beginTransition(range: InFlightRange, targetState: RecordState, change: MutableChange): void {
    const state = targetState === RecordState.AVAILABLE ? this.#stateAfterRelease(range) : targetState
    range.pending = { change, state }
    change.batches.push({ ...batchOf(range), state })
  }

  /** A record that has reached the delivery limit is not redelivered. */
  #stateAfterRelease({ deliveryCount }: InFlightRange): RecordState {
    return deliveryCount >= this.#limits().maxDeliveryCount ? this.#undeliverableState() : RecordState.AVAILABLE
  }

  #undeliverableState(): RecordState {
    return this.#limits().usesDeadLetters ? RecordState.ARCHIVING : RecordState.ARCHIVED
  }

  #advanceStartOffset(): void {
    const first = this.#records.ranges.find(({ state }) => !isTerminal(state))
    this.#records.removeBelow(first?.first ?? this.#records.end)
  }
}

interface MutableChange {
  readonly batches: StateBatch[]
}

const STATE_BY_ACKNOWLEDGE_TYPE: ReadonlyMap<number, RecordState> = new Map([
  [AcknowledgeType.GAP, RecordState.ARCHIVED],
  [AcknowledgeType.ACCEPT, RecordState.ACKNOWLEDGED],
  [AcknowledgeType.RELEASE, RecordState.AVAILABLE],
])

function batchOf({ first, last, state, deliveryCount }: InFlightRange): StateBatch {
  return { first, last, state, deliveryCount }
}

function isAvailable({ state }: InFlightRange): boolean {
  return state === RecordState.AVAILABLE
}

function isLocked({ state, pending }: InFlightRange): boolean {
  return state === RecordState.ACQUIRED && pending === null
}

function moveTo(range: InFlightRange, state: RecordState): void {
  range.state = state
  range.memberId = ''
}
